/**
 * A TCP port of the substitute for ZooKeeper. Each connection carries one request and its response.
 * Anyone may connect, so the number, size and duration of connections are limited.
 */

import { createServer, type Server, type Socket } from 'node:net';
import { deriveKey, SET_SECRET_HINT, TLS_WITH_SECRET } from './secret';

const MAX_CONNECTION_MS = 30_000;
/** The first byte of a TLS connection: the record type `handshake` (RFC 5246). */
const TLS_HANDSHAKE = 0x16;
/** Matches the start of a JSON or HTTP request, which is read up to its first line break. */
const LINE_REQUEST = /^(\{|GET |HEAD)/;
/** The length of ZooKeeper's commands, such as `ruok`. They need no line break. */
export const COMMAND_LENGTH = 4;

/** The sender of a request. */
export interface Peer {
  readonly socket: Socket;
  /** Whether the peer has proven in a TLS handshake that it knows the secret. */
  readonly hasSecret: boolean;
}

interface PortOptions {
  /** The limit for open connections, and separately for requests that await their response. */
  readonly maxConnections: number;
  readonly maxRequestBytes: number;
  /** If this is set, the port also accepts TLS from peers that know the secret. */
  readonly secret: string | undefined;
  /** Returns the response to a line or to a four-letter command. Must not reject. */
  readonly respond: (text: string, peer: Peer) => string | Promise<string>;
}

/** Returns a server that is not listening yet. */
export function createRequestServer(options: PortOptions): Server {
  const connections = new Connections(options);
  // `nc` closes its side after it has sent the command.
  return createServer({ allowHalfOpen: true }, (socket) => connections.accept(socket));
}

class Connections {
  readonly #options: PortOptions;
  /** Takes over connections that start with a handshake. Undefined if there is no secret. */
  readonly #tlsServer: Server | undefined;
  /** The open connections, oldest first. */
  readonly #sockets = new Set<Socket>();
  /** Requests are counted apart from sockets, because one can outlive its connection. */
  #pendingRequestCount = 0;

  constructor(options: PortOptions) {
    this.#options = options;
    if (options.secret !== undefined) this.#tlsServer = this.#createTlsServer(options.secret);
  }

  accept(socket: Socket): void {
    this.#dropOldestIfFull();
    this.#sockets.add(socket);

    const close = () => socket.destroy();
    const timer = setTimeout(close, MAX_CONNECTION_MS).unref();
    socket.on('error', close);
    socket.on('end', close);
    socket.on('close', () => {
      clearTimeout(timer);
      this.#sockets.delete(socket);
    });

    socket.once('data', (firstChunk) => {
      // A peer that has sent something may close its side and still wait for the response.
      socket.off('end', close);
      // The first byte reveals the protocol, whose reader must see the chunk again.
      socket.pause();
      socket.unshift(firstChunk);
      if (firstChunk[0] === TLS_HANDSHAKE) this.#startTls(socket);
      else this.#serveRequest({ socket, hasSecret: false });
    });
  }

  /** If the newest connection were dropped instead, idle ones could keep the brokers out. */
  #dropOldestIfFull(): void {
    const [oldest] = this.#sockets;
    if (oldest === undefined || this.#sockets.size < this.#options.maxConnections) return;
    oldest.destroy();
    this.#sockets.delete(oldest);
  }

  #createTlsServer(secret: string): Server {
    // Most containers have no secret, and start faster without this module.
    const tls: typeof import('node:tls') = require('node:tls');
    const options = { ...TLS_WITH_SECRET, pskCallback: () => deriveKey('TLS', secret) };
    return tls.createServer(options, (socket) => this.#serveRequest({ socket, hasSecret: true }));
  }

  #startTls(socket: Socket): void {
    if (this.#tlsServer !== undefined) {
      this.#tlsServer.emit('connection', socket);
      return;
    }
    // Any text makes the handshake fail, which tells the client that the secrets differ.
    socket.resume();
    socket.end(SET_SECRET_HINT);
  }

  #serveRequest(peer: Peer): void {
    const { maxRequestBytes, maxConnections } = this.#options;
    const { socket } = peer;
    let text = '';
    let receivedBytes = 0;
    let isComplete = false;

    socket.on('error', () => socket.destroy());
    socket.on('end', () => {
      if (!isComplete) socket.end();
    });
    socket.on('data', (chunk: string) => {
      // The limits also apply to bytes after the request, which are discarded.
      receivedBytes += Buffer.byteLength(chunk);
      const isOverloaded = this.#pendingRequestCount >= maxConnections;
      if (receivedBytes > maxRequestBytes || isOverloaded) socket.destroy();
      if (isComplete || socket.destroyed) return;

      text += chunk;
      isComplete = LINE_REQUEST.test(text) ? chunk.includes('\n') : text.length >= COMMAND_LENGTH;
      if (isComplete) void this.#sendResponse(text, peer);
    });
    socket.setEncoding('utf8');
    socket.resume();
  }

  async #sendResponse(request: string, peer: Peer): Promise<void> {
    this.#pendingRequestCount++;
    try {
      peer.socket.end(await this.#options.respond(request, peer));
    } finally {
      this.#pendingRequestCount--;
    }
  }
}

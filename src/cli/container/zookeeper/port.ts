/** A port of the substitute. Each connection carries one request and response, within limits. */
import { createServer, type Server, type Socket } from 'node:net';
import { keyFor, SET_SECRET, TLS_WITH_SECRET } from './secret';

const MAX_CONNECTION_MS = 30_000;
const TLS_HANDSHAKE = 0x16;

export interface PortOptions {
  readonly maxConnections: number;
  readonly maxRequestBytes: number;
  /** If this is set, the port also accepts TLS from peers that know the secret. */
  readonly secret: string | undefined;
  /** `text` is a line, or else a four-letter command. Must not reject. */
  readonly respond: (text: string, socket: Socket, hasSecret: boolean) => string | Promise<string>;
}

/** Returns a server that is not listening yet. */
export function createRequestServer({
  maxConnections,
  maxRequestBytes,
  secret,
  respond,
}: PortOptions): Server {
  const open = new Set<Socket>();
  // A request can wait for others long after its connection has closed.
  let unanswered = 0;

  function read(socket: Socket, hasSecret: boolean): void {
    let text = '';
    let bytes = 0;
    let isComplete = false;
    socket.on('error', () => socket.destroy()).on('end', () => isComplete || socket.end());
    socket.on('data', async (part: string) => {
      bytes += Buffer.byteLength(part);
      if (bytes > maxRequestBytes || unanswered >= maxConnections) socket.destroy();
      if (isComplete || socket.destroyed) return;
      text += part;
      isComplete = /^(\{|GET |HEAD)/.test(text) ? part.includes('\n') : text.length >= 4;
      if (!isComplete) return;
      unanswered++;
      socket.end(await respond(text, socket, hasSecret));
      unanswered--;
    });
    socket.setEncoding('utf8').resume();
  }

  const tls =
    secret === undefined ? undefined : createPskServer(secret, (peer) => read(peer, true));
  // `nc` closes its side after it has sent the command.
  return createServer({ allowHalfOpen: true }, (socket) => {
    // If the newest were dropped instead, idle connections could keep the brokers out.
    const [oldest] = open;
    if (oldest !== undefined && open.size >= maxConnections) open.delete(oldest.destroy());
    open.add(socket);
    const close = () => socket.destroy();
    const timer = setTimeout(close, MAX_CONNECTION_MS).unref();
    socket.on('error', close).on('end', close);
    socket.on('close', () => {
      clearTimeout(timer);
      open.delete(socket);
    });
    socket.once('data', (first) => {
      socket.off('end', close).pause().unshift(first);
      if (first[0] !== TLS_HANDSHAKE) read(socket, false);
      else if (tls !== undefined) tls.emit('connection', socket);
      // Any text makes the handshake fail, which tells the client that the secrets differ.
      else socket.resume().end(SET_SECRET);
    });
  });
}

function createPskServer(secret: string, accept: (socket: Socket) => void): Server {
  const tls: typeof import('node:tls') = require('node:tls');
  return tls.createServer({ ...TLS_WITH_SECRET, pskCallback: () => keyFor('TLS', secret) }, accept);
}

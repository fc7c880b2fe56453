/** Limits the number of a server's connections, and the time and memory that they use together. */
import type http from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { invariant } from '../../base/invariant';
import type { TakeTurn } from '../../base/shared-turns';
import type { Logger } from '../../platform/platform';
import { PacedSocket } from './paced-socket';

/** How many requests a client may send before it has the responses to the earlier ones. */
const MAX_PIPELINED_REQUESTS = 16;
/**
 * The limit for connections that are idle, are still sending their request, or do not read their
 * response. Anyone can hold them, and one turn of the event loop can read 64 KiB from each. A new
 * one replaces the oldest.
 */
const MAX_UNSERVED_CONNECTIONS = 600;
/**
 * With more connections, each response closes its connection. Otherwise the pool of a busy client
 * would grow until idle connections are closed, and the client would lose the requests that it
 * sends on them.
 */
const MAX_KEEP_ALIVE_CONNECTIONS = 200;
/** Checking the memory sorts all connections, so it happens only after this much new data. */
const CHECK_MEMORY_AFTER_BYTES = 1024 * 1024;

export interface ConnectionOptions {
  /** Beyond this number, a new connection replaces the oldest one that is not being served. */
  readonly maxConnections: number;
  /**
   * The memory for the requests and unsent responses of all connections. The connection that holds
   * the most does not count, so a single response can have any size.
   */
  readonly maxHeldBytes: number;
  readonly takeTurn: TakeTurn;
  readonly log: Logger;
}

/**
 * Enforces the limits, and calls `handle` for each connection's requests, one after another. Under
 * Bun, it only passes the requests on, and no limit applies.
 */
export function serveConnections(
  server: http.Server,
  options: ConnectionOptions,
  handle: http.RequestListener,
): void {
  // Bun's HTTP server reads its sockets in native code, so the socket cannot be wrapped.
  if (process.versions.bun !== undefined) {
    server.on('connection', (socket) => socket.unref());
    server.on('request', handle);
    return;
  }

  const limiter = new ConnectionLimiter(options);
  // Node's own listener starts the HTTP parser, and accepts any stream in place of the socket.
  const [startParser] = server.listeners('connection');
  invariant(startParser !== undefined, 'An HTTP server listens to its own connections.');
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    socket.unref();
    const connection = limiter.add(socket);
    startParser.call(server, connection);
    limiter.limitConnections();
  });

  server.on('request', (request, response) => {
    const isAdmitted = limiter.admit(request, response);
    if (!isAdmitted) return;
    // A pipelined request waits until its response has the socket. Before that, the response
    // would not notice that the client has disconnected.
    if (response.socket === null) response.once('socket', () => handle(request, response));
    else handle(request, response);
  });
}

class ConnectionLimiter {
  /** The open connections, oldest first. */
  readonly #connections = new Set<PacedSocket>();
  #bytesSinceMemoryCheck = 0;

  constructor(private readonly options: ConnectionOptions) {}

  add(socket: Socket): PacedSocket {
    const connection = new PacedSocket(socket, this.options.takeTurn, (addedBytes) =>
      this.#limitMemory(addedBytes),
    );
    connection.once('close', () => this.#connections.delete(connection));
    this.#connections.add(connection);
    return connection;
  }

  /** Tracks a request until its response ends. Returns false if its connection is now closed. */
  admit(request: http.IncomingMessage, response: http.ServerResponse): boolean {
    const connection: Duplex = request.socket;
    invariant(connection instanceof PacedSocket, 'The parser reads only from paced sockets.');
    if (connection.destroyed) return false;

    const isServerCrowded = this.#connections.size > MAX_KEEP_ALIVE_CONNECTIONS;
    connection.onRequest(request, { isServerCrowded });
    if (connection.openRequestCount > MAX_PIPELINED_REQUESTS) {
      this.#closeWithWarning(
        connection,
        `send at most ${MAX_PIPELINED_REQUESTS} requests before their responses`,
      );
      return false;
    }

    if (isServerCrowded) response.setHeader('connection', 'close');
    response.once('close', () => {
      connection.onResponded(request);
      this.limitConnections();
    });
    return true;
  }

  /** Closes the oldest connection that is not being served, if there are too many. */
  limitConnections(): void {
    const { maxConnections } = this.options;
    const openCount = this.#connections.size;
    if (openCount <= Math.min(maxConnections, MAX_UNSERVED_CONNECTIONS)) return;

    const unserved = [...this.#connections].filter(({ isBeingServed }) => !isBeingServed);
    const isOverLimit = openCount > maxConnections || unserved.length > MAX_UNSERVED_CONNECTIONS;
    if (isOverLimit && unserved[0] !== undefined) this.#close(unserved[0]);
  }

  /** Closes the connections that exceed `maxHeldBytes`, and spares those that hold the least. */
  #limitMemory(addedBytes: number): void {
    this.#bytesSinceMemoryCheck += addedBytes;
    if (this.#bytesSinceMemoryCheck < CHECK_MEMORY_AFTER_BYTES) return;
    this.#bytesSinceMemoryCheck = 0;

    const smallestFirst = [...this.#connections].sort((a, b) => a.heldBytes - b.heldBytes);
    const allButLargest = smallestFirst.slice(0, -1);
    let heldBytes = 0;
    for (const connection of allButLargest) {
      heldBytes += connection.heldBytes;
      if (heldBytes <= this.options.maxHeldBytes) continue;
      this.#closeWithWarning(
        connection,
        'send fewer large requests at once, and read all responses',
      );
    }
  }

  #closeWithWarning(connection: PacedSocket, fix: string): void {
    // The last argument gives each fix its own warning per minute.
    this.options.log.warnOncePerMinute(
      'closed the connection of an HTTP client that sent too much at once',
      { fix },
      fix,
    );
    this.#close(connection);
  }

  #close(connection: PacedSocket): void {
    this.#connections.delete(connection);
    connection.destroy();
  }
}

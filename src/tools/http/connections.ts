/** Limits the number of a server's connections, and the time and memory that they use together. */
import type http from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TakeTurn } from '../../base/shared-turns';
import type { Logger } from '../../platform/platform';
import { PacedSocket } from './paced-socket';

/** How many requests a client may send before it has the responses to the earlier ones. */
const MAX_PIPELINED = 16;
/**
 * Connections that are idle, are still sending their request, or do not read their response. Anyone
 * can hold them, and one turn can read 64 KiB from each. A new one replaces the oldest.
 */
const MAX_UNSERVED = 600;
/**
 * With more connections, each response closes its connection. Otherwise the pool of a busy client
 * would grow until idle connections are closed, and the client would lose the requests that it
 * sends on them.
 */
const MAX_KEPT_ALIVE = 200;
const CHECK_MEMORY_AFTER_BYTES = 1024 * 1024;

type Handler = (request: http.IncomingMessage, response: http.ServerResponse) => void;

export interface ConnectionLimits {
  /** A new connection replaces the oldest one that is not being served. */
  readonly maxConnections: number;
  /**
   * For the requests and unsent responses of all connections. The one that has the most does not
   * count, so a single response can have any size.
   */
  readonly maxHeldBytes: number;
  readonly takeTurn: TakeTurn;
  readonly log: Logger;
}

/** Calls `handle` for the requests of each connection, one after another. */
export function serveConnections(server: http.Server, limits: ConnectionLimits, handle: Handler) {
  // Bun's HTTP server reads its sockets in native code, so the socket cannot be wrapped.
  if (process.versions.bun !== undefined) {
    server.on('connection', (socket) => socket.unref()).on('request', handle);
    return;
  }
  const { maxConnections, maxHeldBytes, takeTurn, log } = limits;
  const open = new Set<PacedSocket>();
  const close = (connection: PacedSocket): void => {
    open.delete(connection);
    connection.destroy();
  };
  const reject = (connection: PacedSocket, fix: string): void => {
    log.warnOncePerMinute(
      'closed the connection of an HTTP client that sent too much at once',
      { fix },
      fix,
    );
    close(connection);
  };

  const limitConnections = (): void => {
    if (open.size <= Math.min(maxConnections, MAX_UNSERVED)) return;
    const unserved = [...open].filter(({ isServed }) => !isServed);
    const isOver = open.size > maxConnections || unserved.length > MAX_UNSERVED;
    if (isOver && unserved[0] !== undefined) close(unserved[0]);
  };

  let uncheckedBytes = 0;
  const limitMemory = (addedBytes: number): void => {
    uncheckedBytes += addedBytes;
    if (uncheckedBytes < CHECK_MEMORY_AFTER_BYTES) return;
    uncheckedBytes = 0;
    let heldBytes = 0;
    for (const connection of [...open].sort((a, b) => a.heldBytes - b.heldBytes).slice(0, -1)) {
      heldBytes += connection.heldBytes;
      if (heldBytes <= maxHeldBytes) continue;
      reject(connection, 'send fewer large requests at once, and read all responses');
    }
  };

  // Node's own listener accepts any stream in place of the socket.
  const [parse] = server.listeners('connection') as [(stream: Duplex) => void];
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    const connection = new PacedSocket(socket.unref(), takeTurn, limitMemory);
    open.add(connection.once('close', () => open.delete(connection)));
    parse.call(server, connection);
    limitConnections();
  });

  server.on('request', (request, response) => {
    const connection = request.socket as Duplex as PacedSocket;
    if (connection.destroyed) return;
    connection.onRequest(request);
    if (connection.requests.size > MAX_PIPELINED) {
      return reject(connection, `send at most ${MAX_PIPELINED} requests before their responses`);
    }
    connection.isOneOfMany = open.size > MAX_KEPT_ALIVE;
    if (connection.isOneOfMany) response.setHeader('connection', 'close');
    response.once('close', () => {
      connection.onResponded(request);
      limitConnections();
    });
    // A pipelined request waits until its response has the socket. Before that, the response
    // would not notice that the client has disconnected.
    if (response.socket === null) response.once('socket', () => handle(request, response));
    else handle(request, response);
  });
}

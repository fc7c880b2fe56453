/** Keeps idle and slow clients from using up the connections, which would fail health checks. */
import type http from 'node:http';
import type { Socket } from 'node:net';

/** How many requests a client may send before it has the responses to the earlier ones. */
const MAX_PIPELINED = 16;

type Handler = (request: http.IncomingMessage, response: http.ServerResponse) => void;

/**
 * Calls `handle` for the requests of each connection, one after another. A connection beyond
 * `limit` replaces the oldest one that is idle, still sends its request, or does not take its
 * response.
 */
export function serveConnections(server: http.Server, limit: number, handle: Handler): void {
  /** The requests that have no complete response yet. */
  const open = new Map<Socket, Set<http.IncomingMessage>>();
  server.on('connection', (socket) => {
    open.set(socket, new Set());
    socket.unref().once('close', () => open.delete(socket));
    if (open.size <= limit) return;
    for (const [other, [request]] of open) {
      if (request?.complete === true && other.writableLength === 0) continue;
      open.delete(other);
      other.destroy();
      return;
    }
  });
  server.on('request', (request, response) => {
    const requests = open.get(request.socket);
    if (requests === undefined || requests.add(request).size > MAX_PIPELINED) {
      request.socket.destroy();
      return;
    }
    response.once('close', () => requests.delete(request));
    // A pipelined request waits until its response has the socket. Before that, the response
    // would not notice that the client has left.
    if (response.socket === null) response.once('socket', () => handle(request, response));
    else handle(request, response);
  });
}

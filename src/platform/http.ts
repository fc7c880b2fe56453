/** A small HTTP server and client. A module of its own, because Node's HTTP loads slowly. */
import http from 'node:http';
import type { AddressInfo } from 'node:net';

const MAX_CONNECTIONS = 1000;

export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** Reads the body. Undefined if it is longer than `maxBytes`. */
  text(maxBytes: number): Promise<string | undefined>;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly text: string;
}

/**
 * Listens on 127.0.0.1, and does not keep the process alive. Port 0 chooses a free port. If
 * `respond` rejects, the connection is closed.
 */
export async function listenOnLoopback(
  port: number,
  respond: (request: HttpRequest) => Promise<HttpResponse>,
): Promise<{ port: number; close(): Promise<void> }> {
  const server = http.createServer((request, response) => {
    const { method = '', url: path = '', headers } = request;
    respond({ method, path, headers, text: (maxBytes) => readText(request, maxBytes) }).then(
      ({ status, headers, text }) => {
        response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(text) });
        response.end(text);
      },
      () => response.destroy(),
    );
  });
  server.maxConnections = MAX_CONNECTIONS;
  // Clients do not repeat a POST if the server closes an idle connection at the same moment.
  server.keepAliveTimeout = 0;
  server.on('connection', (socket) => socket.unref());
  await new Promise<void>((resolve, reject) => {
    server.on('error', reject).listen(port, '127.0.0.1', resolve);
  });
  server.unref();
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** Sends one request on a new connection. Rejects with Node's error if there is no response. */
export function post(
  url: string,
  headers: Readonly<Record<string, string>>,
  text: string,
): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const request = http.request(url, { method: 'POST', headers, agent: false }, (response) => {
      const status = response.statusCode ?? 0;
      readText(response, Infinity).then((text = '') => resolve({ status, text }), reject);
    });
    request.on('error', reject).end(text);
  });
}

async function readText(body: http.IncomingMessage, maxBytes: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length <= maxBytes) chunks.push(chunk);
  }
  return length <= maxBytes ? Buffer.concat(chunks).toString() : undefined;
}

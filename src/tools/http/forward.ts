/** The HTTP client with which `ottla cluster` probes its nodes and forwards requests to them. */
import http from 'node:http';
import { invariant } from '../../base/invariant';
import { HttpError, type HttpRequest, type HttpResponse } from './types';

/** The response of a node. Reading its body throws an HttpError if the node fails meanwhile. */
export type ForwardedResponse = HttpResponse & { readonly body: AsyncIterable<Uint8Array> };

/**
 * Sends the query, the token and the body of a request to `url`, which must have no query. It drops
 * all other headers, so the caller must have checked the host, the origin and that there is a
 * token. Rejects with status 503 if the node does not respond.
 */
export function forward(
  method: 'GET' | 'POST',
  url: string,
  { query, headers, body, signal }: Pick<HttpRequest, 'query' | 'headers' | 'body' | 'signal'>,
): Promise<ForwardedResponse> {
  const authorization = String(headers.authorization);
  return new Promise((resolve, reject) => {
    http
      .request(`${url}?${query}`, { method, signal, agent: false, headers: { authorization } })
      .on('error', ({ message }) => {
        const problem = signal.aborted ? 'it does not respond' : message;
        reject(new HttpError(503, `A node has failed: ${problem}.`));
      })
      .on('response', (response) => {
        invariant(response.statusCode !== undefined, 'A response has a status.');
        resolve({
          status: response.statusCode,
          headers: { 'content-type': response.headers['content-type'] ?? '' },
          body: readChunks(response),
        });
      })
      .end(body);
  });
}

async function* readChunks(response: http.IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch {
    // The server would log any other type of error as a bug.
    throw new HttpError(503, 'A node has failed during its response.');
  }
}

/** Sends a GET to `url`. Resolves with true if a status below 500 arrives in time. */
export function probeHealth(url: string, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    http
      .get(url, { agent: false, signal: AbortSignal.timeout(timeoutMs) })
      .on('error', () => resolve(false))
      .on('response', (response) => {
        // Discarding the body frees the socket.
        response.resume();
        resolve(Number(response.statusCode) < 500);
      });
  });
}

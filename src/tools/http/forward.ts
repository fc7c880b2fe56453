/** Forwards a request to another HTTP server of ottla. */
import http from 'node:http';
import { HttpError, type HttpRequest, type HttpResponse } from './types';

export type Forwarded = HttpResponse & { readonly body: AsyncIterable<Uint8Array> };

/**
 * `url` has no query. Only the token and the body are forwarded, so the caller must have checked
 * the host and the origin. Rejects with status 503 if the server does not respond.
 */
export function forward(
  method: string,
  url: string,
  { query, headers, body, signal }: Pick<HttpRequest, 'query' | 'headers' | 'body' | 'signal'>,
): Promise<Forwarded> {
  const authorization = String(headers.authorization);
  return new Promise((resolve, reject) => {
    http
      .request(`${url}?${query}`, { method, signal, agent: false, headers: { authorization } })
      .on('error', ({ message }) => {
        const problem = signal.aborted ? 'it does not respond' : message;
        reject(new HttpError(503, `A node has failed: ${problem}.`));
      })
      .on('response', (response) => {
        const {
          statusCode: status = 503,
          headers: { 'content-type': type = '' },
        } = response;
        resolve({ status, headers: { 'content-type': type }, body: chunksOf(response) });
      })
      .end(body);
  });
}

async function* chunksOf(response: http.IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch {
    throw new HttpError(503, 'A node has failed during its response.');
  }
}

/** Whether a GET gets a response in time, and the server reports no problem of its own. */
export const isHealthy = (url: string, timeoutMs: number): Promise<boolean> =>
  new Promise((resolve) => {
    http
      .get(url, { agent: false, signal: AbortSignal.timeout(timeoutMs) })
      .on('error', () => resolve(false))
      .on('response', (response) => resolve(Number(response.resume().statusCode) < 500));
  });

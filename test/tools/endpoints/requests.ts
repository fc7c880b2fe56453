/** Sends HTTP requests with any headers, which `fetch` does not allow. It also works in jsdom. */
import http from 'node:http';
import { extractToken } from '../../../src/tools/console/link';

export interface TestResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** Of a stream, only the first chunk. */
  readonly body: string;
}

interface Options {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
}

export const bearer = (token: string) => ({ authorization: `Bearer ${token}` });

/** If `link` has a token, the request has it too. */
export function sendRequest(link: string | undefined, path: string, options: Options = {}) {
  const { hostname, port, hash } = new URL(String(link));
  const { method = 'GET', body } = options;
  const headers = { ...(hash !== '' && bearer(extractToken(hash))), ...options.headers };
  return new Promise<TestResponse>((resolve, reject) => {
    const request = http.request({ hostname, port, path, method, headers, agent: false });
    request.on('error', reject).on('response', (response) => {
      let text = '';
      const end = () => {
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: text });
        request.destroy();
      };
      response.setEncoding('utf8').on('error', reject).on('end', end);
      response.on('data', (piece: string) => {
        text += piece;
        if (response.headers['content-type'] === 'application/x-ndjson') end();
      });
    });
    request.end(body);
  });
}

export const statusOf = async (...request: Parameters<typeof sendRequest>): Promise<number> =>
  (await sendRequest(...request)).status;

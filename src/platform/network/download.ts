/** Downloads small files over HTTP. A separate module, because Node's HTTP client loads slowly. */
import http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import timers from 'node:timers';
import type { DownloadOptions } from '../platform';
import { StatusError } from './status-error';

/** `connecting` is called with the new socket. */
export function download(
  url: string,
  { maxBytes, timeoutMs, request: custom }: DownloadOptions,
  connecting: (socket: Socket) => void,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => {
      reject(new Error(reason));
      request.destroy();
    };
    const client = /^https:/i.test(url) ? https : http;
    const options = custom && { method: custom.method, headers: custom.headers };
    // Without an agent, the connection closes after the response.
    const request = client.request(url, { ...options, agent: false }, (response) => {
      response.on('error', reject);
      const chunks: Buffer[] = [];
      let length = 0;
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        length += chunk.length;
        if (length > maxBytes) fail(`the file is larger than ${maxBytes} bytes`);
      });
      response.on('end', () => {
        const { statusCode = 0, headers } = response;
        const body = Buffer.concat(chunks);
        if (statusCode === 200) resolve(body);
        else reject(new StatusError(statusCode, body, headers.location));
      });
    });
    const timer = timers.setTimeout(() => fail(`no response within ${timeoutMs} ms`), timeoutMs);
    timer.unref();
    request.on('socket', connecting);
    request.on('error', reject);
    request.on('close', () => timers.clearTimeout(timer));
    request.end(custom?.body);
  });
}

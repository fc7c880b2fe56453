/**
 * Downloads small files over HTTP. A module of its own, because Node's HTTP client loads slowly.
 */
import http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import timers from 'node:timers';
import type { DownloadOptions } from './platform';

/** `connecting` is called with the new socket. */
export function download(
  url: string,
  { maxBytes, timeoutMs, post }: DownloadOptions,
  connecting: (socket: Socket) => void,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => {
      reject(new Error(reason));
      request.destroy();
    };
    const client = /^https:/i.test(url) ? https : http;
    const options = post && { method: 'POST', headers: post.headers };
    // Without an agent, the connection closes after the response.
    const request = client.request(url, { ...options, agent: false }, (response) => {
      response.on('error', reject);
      const { statusCode, headers } = response;
      if (statusCode !== 200) {
        const target =
          headers.location === undefined ? '' : ` and redirects to ${headers.location}`;
        fail(`the server responded with status ${statusCode}${target}`);
        return;
      }
      const chunks: Buffer[] = [];
      let length = 0;
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        length += chunk.length;
        if (length > maxBytes) fail(`the file is larger than ${maxBytes} bytes`);
      });
      response.on('end', () => resolve(Buffer.concat(chunks)));
    });
    const timer = timers.setTimeout(() => fail(`no response within ${timeoutMs} ms`), timeoutMs);
    timer.unref();
    request.on('socket', connecting);
    request.on('error', reject);
    request.on('close', () => timers.clearTimeout(timer));
    request.end(post?.body);
  });
}

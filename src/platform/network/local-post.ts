/**
 * Sends a POST request to ottla's own HTTP server, in a way that HTTP mocks do not notice.
 *
 * Tests use nock or msw to forbid all requests that they have not mocked. These libraries replace
 * `node:http` and `fetch`, so this file uses a plain socket. That needs no real HTTP parser,
 * because our server always sends the length of the body and then closes the connection.
 */
import { Socket } from 'node:net';

/** Uses a new connection. Rejects if there is no complete response. */
export async function postLocally(
  url: string,
  token: string,
  json: string,
): Promise<{ status: number; text: string }> {
  const { host, hostname, port, pathname } = new URL(url);
  if (/\s/.test(token)) throw new Error('the token contains a space or a line break');
  const request = [
    // The newest mocks also watch sockets, and take over those that start with an HTTP method.
    // So we start with an empty line, which servers ignore (RFC 9112 §2.2).
    '',
    `POST ${pathname} HTTP/1.1`,
    `host: ${host}`,
    `authorization: Bearer ${token}`,
    'content-type: application/json',
    `content-length: ${Buffer.byteLength(json)}`,
    'connection: close',
    '',
    json,
  ];
  const response = await new Promise<Buffer>((resolve, reject) => {
    const chunks: Buffer[] = [];
    const socket = new Socket();
    socket.on('data', (chunk) => chunks.push(chunk));
    socket.on('error', reject).on('close', () => resolve(Buffer.concat(chunks)));
    const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80) };
    connectBypassingMocks(() => socket.connect(address));
    socket.write(request.join('\r\n'));
  });
  const bodyStart = response.indexOf('\r\n\r\n') + 4;
  const head = response.toString('latin1', 0, bodyStart);
  const [, status, length] = /^HTTP\/1\.1 (\d+).*\ncontent-length: (\d+)/is.exec(head) ?? [];
  if (Number(length) !== response.length - bodyStart) throw new Error('the connection was closed');
  return { status: Number(status), text: response.toString('utf8', bodyStart) };
}

/**
 * nock 15 and msw 3 let a socket pass only after a timer, which never fires under fake timers. They
 * skip that for their own connections, so we use the same mechanism if it is available.
 */
function connectBypassingMocks(connect: () => void): void {
  const { __MSW_INTERNAL_CONNECTION_CONTEXT: context } = globalThis as {
    readonly __MSW_INTERNAL_CONNECTION_CONTEXT?: { run(connect: () => void): void };
  };
  if (context === undefined) connect();
  else context.run(connect);
}

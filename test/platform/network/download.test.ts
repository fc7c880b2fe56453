import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLogger } from '../../../src/platform/logging/logger';
import { nodeNetwork } from '../../../src/platform/network/node-network';

const network = nodeNetwork({ log: silentLogger, keepsProcessAlive: true });
let server: Server | undefined;

afterEach(() => {
  server?.closeAllConnections();
  server?.close();
});

/** Downloads from a server that responds like this. */
async function download(respond: RequestListener, timeoutMs = 30_000): Promise<string> {
  const started = createServer(respond);
  server = started;
  await new Promise<void>((resolve) => void started.listen(0, '127.0.0.1', resolve));
  const { port } = started.address() as AddressInfo;
  const body = await network.download(`http://127.0.0.1:${port}/`, { maxBytes: 10, timeoutMs });
  return body.toString();
}

describe('a download', () => {
  test('returns the body', async () => {
    await expect(download((_, response) => response.end('0123456789'))).resolves.toBe('0123456789');
  });

  test('fails if the body is too large', async () => {
    await expect(download((_, response) => response.end('0123456789a'))).rejects.toThrow(
      'the file is larger than 10 bytes',
    );
  });

  test('fails on a redirect, and says where the file is', async () => {
    const redirect: RequestListener = (_, response) =>
      response.writeHead(302, { location: 'https://elsewhere' }).end();
    await expect(download(redirect)).rejects.toThrow('status 302 and redirects to https://elsewh');
  });

  test('does not show the query that a redirect repeats', async () => {
    const redirect: RequestListener = (_, response) =>
      response.writeHead(301, { location: 'https://elsewhere/keys?token=secret' }).end();
    await expect(download(redirect)).rejects.toThrow(/redirects to https:\/\/elsewhere\/keys\?…$/);
  });

  test('fails if the server does not respond in time', async () => {
    await expect(download(() => undefined, 20)).rejects.toThrow('no response within 20 ms');
  });

  test('fails if the connection is closed before the end', async () => {
    const half: RequestListener = (_, response) => {
      response.writeHead(200, { 'content-length': '10' });
      response.write('012', () => response.destroy());
    };
    await expect(download(half)).rejects.toThrow('aborted');
  });

  test('fails if nobody listens', async () => {
    const limits = { maxBytes: 10, timeoutMs: 30_000 };
    await expect(network.download('http://127.0.0.1:1/', limits)).rejects.toThrow('ECONNREFUSED');
  });
});

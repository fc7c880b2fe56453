import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { wallMs } from '../../../src/base/times';
import { nodePlatform } from '../../../src/platform/node';
import { tokenLogin } from '../../../src/security/sasl/oauthbearer/token-login';
import { testSettings } from '../../support/settings';
import { unsignedToken } from '../../support/tokens';

/** Returns a function for the token with which a node logs in at a time, in seconds. */
function loginAt(url: string) {
  const real = nodePlatform({ keepsProcessAlive: false });
  let nowMs = 0;
  const clock = { ...real.clock, wallMs: () => wallMs(nowMs) };
  const files = { readFile: () => Buffer.from(`file-${nowMs}\n`) };
  const settings = testSettings({ 'sasl.oauthbearer.token.endpoint.url': url }).ofListener('NODES');
  const options = new Map(
    Object.entries({ clientId: 'node', clientSecret: 'secret', scope: 'kafka' }),
  );
  const createClient = tokenLogin(settings, 'sasl.jaas.config', options, { ...real, clock, files });
  return async (seconds: number) => {
    nowMs = seconds * 1000;
    return /Bearer ([\w.-]+)/.exec(String(await createClient().respond(Buffer.alloc(0))))?.[1];
  };
}

test('a node renews its token in time, and keeps it while the provider is down', async () => {
  const tokens = [100, 200].map((exp) => unsignedToken({ exp }));
  const requests: string[] = [];
  const provider = createServer(async (request, response) => {
    const token = tokens[requests.length];
    requests.push(`${request.method} ${request.headers.authorization} ${await text(request)}`);
    response.writeHead(token === undefined ? 503 : 200).end(`{"access_token":"${token}"}`);
  });
  await new Promise<void>((resolve) => void provider.listen(0, '127.0.0.1', resolve).unref());
  const tokenAt = loginAt(`http://127.0.0.1:${(provider.address() as AddressInfo).port}/token`);
  expect([await tokenAt(0), await tokenAt(79)]).toEqual([tokens[0], tokens[0]]);
  expect(requests).toEqual([
    `POST Basic ${btoa('node:secret')} grant_type=client_credentials&scope=kafka`,
  ]);
  expect([await tokenAt(80), await tokenAt(190)]).toEqual([tokens[1], tokens[1]]);
  await expect(tokenAt(200)).rejects.toThrow(/^http.* sent no token.*status 503/);
  provider.close();
});

test('a node reads the file with its token for each login', async () => {
  const tokenAt = loginAt('file:///C:/token');
  expect([await tokenAt(0), await tokenAt(1)]).toEqual(['file-0', 'file-1000']);
});

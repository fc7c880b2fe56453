import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { wallMs } from '../../../src/base/times';
import { nodePlatform } from '../../../src/platform/node';
import type { Network } from '../../../src/platform/platform';
import { tokenLogin } from '../../../src/security/sasl/oauthbearer/token-login';
import { testSettings } from '../../support/settings';
import { unsignedToken } from '../../support/tokens';

/** Returns a function for the token with which a node logs in at a time, in seconds. */
function loginAt(url: string, network?: Network, properties = {}) {
  const real = nodePlatform({ keepsProcessAlive: false });
  let nowMs = 0;
  const clock = { ...real.clock, wallMs: () => wallMs(nowMs) };
  const files = { readFile: () => Buffer.from(`file-${nowMs}\n`) };
  const settings = testSettings({
    'sasl.oauthbearer.token.endpoint.url': url,
    ...properties,
  }).ofListener('NODES');
  const options = new Map(
    Object.entries({ clientId: 'node', clientSecret: 'secret', scope: 'kafka' }),
  );
  const platform = { network: network ?? real.network, clock, files };
  const createClient = tokenLogin(settings, 'sasl.jaas.config', options, platform);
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

test('connections share a request for a token, and pause after a failure', async () => {
  const token = unsignedToken({ exp: 100 });
  const download = jest.fn().mockRejectedValueOnce(new Error('it is down'));
  download.mockResolvedValue(Buffer.from(JSON.stringify({ access_token: token })));
  const tokenAt = loginAt('https://identity.test/token', { download } as unknown as Network);
  await expect(tokenAt(0)).rejects.toThrow('it is down');
  await expect(tokenAt(0.5)).rejects.toThrow('it is down');
  expect(await Promise.all([tokenAt(1), tokenAt(1)])).toEqual([token, token]);
  expect(download).toHaveBeenCalledTimes(2);
});

test('the settings for the provider win over the options of the login module', async () => {
  const download = jest.fn().mockResolvedValue(Buffer.from('{}'));
  const tokenAt = loginAt('https://identity.test/token', { download } as unknown as Network, {
    'sasl.oauthbearer.client.credentials.client.id': 'id',
    'sasl.oauthbearer.client.credentials.client.secret': 'key',
    'sasl.oauthbearer.scope': 'other',
  });
  await expect(tokenAt(0)).rejects.toThrow('the response has no access_token');
  expect(download.mock.calls[0][1].request).toMatchObject({
    headers: { authorization: `Basic ${btoa('id:key')}` },
    body: 'grant_type=client_credentials&scope=other',
  });
});

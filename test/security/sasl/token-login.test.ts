import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { wallMs } from '../../../src/base/times';
import { nodePlatform } from '../../../src/platform/node';
import type { Network } from '../../../src/platform/platform';
import { nodeLogin } from '../../../src/security/sasl/node-login';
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
  const tokenAt = loginAt(
    `http://127.0.0.1:${(provider.address() as AddressInfo).port}/token?key=secret`,
  );
  expect([await tokenAt(0), await tokenAt(79)]).toEqual([tokens[0], tokens[0]]);
  expect(requests).toEqual([
    `POST Basic ${btoa('node:secret')} grant_type=client_credentials&scope=kafka`,
  ]);
  expect([await tokenAt(80), await tokenAt(190)]).toEqual([tokens[1], tokens[1]]);
  await expect(tokenAt(200)).rejects.toThrow(/^http.*\/token\?… sent no token.*status 503/);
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

test("the error for missing credentials does not show the login in the provider's URL", () => {
  const url = 'https://node:secret@identity.test/token';
  const settings = testSettings({ 'sasl.oauthbearer.token.endpoint.url': url }).ofListener('NODES');
  const logIn = () => tokenLogin(settings, 'sasl.jaas.config', new Map(), {} as never);
  expect(logIn).toThrow('must log in at https://…@identity.test/token: set sasl.');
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

describe('the login of a broker', () => {
  function setUp(prefix: string) {
    const settings = testSettings({
      'listener.security.protocol.map': 'NODES:SASL_SSL',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
      [`${prefix}sasl.oauthbearer.token.endpoint.url`]: 'https://identity.test/token',
      [`${prefix}sasl.oauthbearer.client.credentials.client.id`]: 'node',
      [`${prefix}sasl.oauthbearer.client.credentials.client.secret`]: 'a~b+c/=',
      [`${prefix}sasl.oauthbearer.scope`]: 'api://kafka/.default',
      [`${prefix}sasl.login.refresh.window.factor`]: '0.6',
    });
    const body = JSON.stringify({ access_token: unsignedToken({ exp: 100 }) });
    const download = jest.fn().mockResolvedValue(Buffer.from(body));
    let nowMs = 0;
    const platform = { network: { download }, clock: { wallMs: () => nowMs } };
    const createClient = nodeLogin(settings, 'NODES', platform as never);
    /** Logs in at this time, and resolves with the number of tokens requested so far. */
    async function logInAt(seconds: number): Promise<number> {
      nowMs = seconds * 1000;
      await createClient?.().respond(Buffer.alloc(0));
      return download.mock.calls.length;
    }
    return { settings, download, logInAt };
  }

  test.each(['', 'listener.name.nodes.', 'listener.name.nodes.oauthbearer.'])(
    'requests and renews tokens as the settings with the prefix "%s" say',
    async (prefix) => {
      const { download, logInAt } = setUp(prefix);
      expect([await logInAt(0), await logInAt(59), await logInAt(60)]).toEqual([1, 1, 2]);
      const [url, { request }] = download.mock.calls[0];
      expect(url).toBe('https://identity.test/token');
      expect(request.headers.authorization).toBe(`Basic ${btoa('node:a~b+c/=')}`);
      expect(new URLSearchParams(request.body).get('scope')).toBe('api://kafka/.default');
    },
  );

  test('follows a dynamic change of sasl.login.refresh.window.factor', async () => {
    const { settings, logInAt } = setUp('');
    await logInAt(0);
    settings.applyDynamic(new Map([['sasl.login.refresh.window.factor', '0.5']]), new Map());
    expect(await logInAt(50)).toBe(2);
  });
});

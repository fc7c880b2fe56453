/** Follows each setting of the HTTP ports from the properties to what a client sees. */
import { type RunningBroker, type StartBrokerOptions, startBroker } from '../../../src';
import { skipUnlessLinux } from '../../support/skip';
import { basic, callRegistry } from './registry';
import { bearer, statusOf } from './requests';

const started: RunningBroker[] = [];
afterEach(() => Promise.all(started.splice(0).map((broker) => broker.stop())));

async function start(settings: Record<string, string>, options: StartBrokerOptions = {}) {
  const broker = await startBroker({ ...options, settings });
  started.push(broker);
  return broker;
}

const register = (broker: RunningBroker, subject: string, schema: unknown) =>
  callRegistry(broker, `POST /subjects/${subject}/versions`, { schema: JSON.stringify(schema) });

test.each(['true', 'TRUE '])(
  'ottla.console.enable=%s opens the port and the console, even with logins',
  async (value) => {
    const { consoleUrl } = await start({ 'ottla.console.enable': value }, { users: ['alice'] });
    expect(await statusOf(consoleUrl, '/api/topics')).toBe(200);
  },
);

test('ottla.console.enable=false leaves only the metrics and the health checks', async () => {
  const { httpUrl } = await start({
    'ottla.http.port': '0',
    'ottla.console.enable': 'false',
    'ottla.console.token': 'secret',
  });
  const statuses = ['/', '/api/topics', '/metrics', '/readyz'].map((path) =>
    statusOf(httpUrl, path, { headers: bearer('secret') }),
  );
  expect(await Promise.all(statuses)).toEqual([404, 404, 200, 200]);
});

test('ottla.http.port=-1 keeps the port closed, even if the console is enabled', async () => {
  const { httpUrl } = await start({ 'ottla.http.port': '-1', 'ottla.console.enable': 'true' });
  expect(httpUrl).toBeUndefined();
});

describe.each(['http', 'registry'] as const)('ottla.%s.host', (kind) => {
  skipUnlessLinux('only Linux is sure to have more than one loopback address').test.each([
    [undefined, []],
    ['127.0.0.2', ['127.0.0.2']],
    ['0.0.0.0', ['127.0.0.2', '127.0.0.3']],
    ['', ['127.0.0.2', '127.0.0.3']],
  ])('with %j, the port is open on these other addresses: %j', async (host, open: string[]) => {
    const broker = await start({
      [`ottla.${kind}.port`]: '0',
      ...(host !== undefined && { [`ottla.${kind}.host`]: host }),
    });
    const { port } = new URL(String(broker[`${kind}Url`]));
    for (const address of ['127.0.0.2', '127.0.0.3']) {
      const status = statusOf(`http://${address}:${port}`, kind === 'http' ? '/livez' : '/');
      if (open.includes(address)) await expect(status).resolves.toBe(200);
      else await expect(status).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    }
  });
});

test('the registry takes no other port than ottla.registry.port', async () => {
  const { port } = await start({}, { host: '127.0.0.1' });
  await expect(start({ 'ottla.registry.port': `${port}` })).rejects.toThrow(
    `${port}: it is in use`,
  );
});

test.each([
  ['FORWARD', 200],
  ['FULL_TRANSITIVE', 409],
])('with ottla.registry.compatibility.level=%s, a narrower type gets %i', async (level, status) => {
  const broker = await start({ 'ottla.registry.compatibility.level': level }, { registry: true });
  await register(broker, 'orders', 'long');
  expect((await register(broker, 'orders', 'int')).status).toBe(status);
});

test('the registry rejects schemas above ottla.registry.max.bytes', async () => {
  const broker = await start({ 'ottla.registry.max.bytes': '16384' }, { registry: true });
  expect((await register(broker, 'small', 'int')).status).toBe(200);
  const large = { type: 'record', name: 'Order', doc: 'x'.repeat(20_000), fields: [] };
  await register(broker, 'large', large);
  expect((await register(broker, 'next', 'long')).body.message).toMatch('ottla.registry.max.bytes');
});

test('the console reads from ottla.registry.url, with the password in it', async () => {
  const other = await start({}, { registry: true, users: { alice: 'p@ss' } });
  const schema = { schema: '"int"' };
  await callRegistry(other, 'POST /subjects/orders/versions', schema, basic('alice:p@ss'));
  const url = `http://alice:p%40ss@${new URL(String(other.registryUrl)).host}`;
  const { consoleUrl } = await start({ 'ottla.registry.url': url }, { console: true });
  expect(await statusOf(consoleUrl, '/api/schemas/sample?subject=orders')).toBe(200);
});

import { ConfigResourceTypes, Kafka, logLevel } from 'kafkajs';
import {
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
  startCluster,
} from '../../../src';
import { Settings } from '../../../src/settings/settings';
import { extractToken } from '../../../src/tools/console/link';
import { isProtected } from '../../../src/tools/endpoints/options';
import { eventually } from '../../support/eventually';
import { bearer, sendRequest, statusOf } from './requests';

const started: { stop(): Promise<void> }[] = [];
afterEach(() => Promise.all(started.splice(0).map((broker) => broker.stop())));

async function start(options: StartBrokerOptions): Promise<RunningBroker> {
  const broker = await startBroker(options);
  started.push(broker);
  return broker;
}

const readiness = async (url: string | undefined) =>
  JSON.parse((await sendRequest(url, '/readyz')).body);

test('a broker has no HTTP port unless it is enabled', async () => {
  expect(await start({})).toMatchObject({ consoleUrl: undefined, httpUrl: undefined });
});

test('the link stays valid when the broker is killed and restarted, until it is stopped', async () => {
  const broker = await start({ console: true });
  const { consoleUrl, httpUrl, bootstrapServers } = broker;
  expect(consoleUrl).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#token=\w{48}$/);
  const info = JSON.parse((await sendRequest(consoleUrl, '/api/info')).body);
  expect(info).toMatchObject({ bootstrapServers, hasControls: false, isReadOnly: false });
  const page = await sendRequest(httpUrl, '/', { headers: { 'accept-encoding': 'gzip, br' } });
  expect(page.headers['content-encoding']).toBe('gzip');
  expect((await sendRequest(httpUrl, '/')).body).toContain('<script');

  await broker.pause();
  expect(await readiness(httpUrl)).toEqual({ error: 'This node is paused.' });
  await broker.kill();
  expect(await statusOf(httpUrl, '/readyz', { method: 'HEAD' })).toBe(503);
  expect(await statusOf(httpUrl, '/metrics')).toBe(503);
  await broker.restart();
  expect(await readiness(httpUrl)).toEqual({ status: 'ready' });
  expect(await statusOf(consoleUrl, '/api/topics')).toBe(200);
  await broker.stop();
  await expect(sendRequest(httpUrl, '/livez')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

test('the console of a cluster outlives its node, and a node without a quorum says why it waits', async () => {
  const cluster = await startCluster({ console: true });
  started.push(cluster);
  const [first, second, third] = cluster.nodes;
  expect(cluster.consoleUrl).toContain(first?.httpUrl);
  first?.kill();
  expect(await statusOf(cluster.consoleUrl, '/api/topics')).toBe(200);
  expect(await statusOf(second?.httpUrl, '/readyz')).toBe(200);

  second?.kill();
  third?.kill();
  const restarted = first?.restart();
  await eventually(async () =>
    /No active controller/.test((await readiness(first?.httpUrl)).error),
  );
  expect(await statusOf(first?.httpUrl, '/livez')).toBe(200);
  await Promise.all([restarted, second?.restart(), third?.restart()]);
  expect(await statusOf(first?.httpUrl, '/readyz')).toBe(200);
});

test('with logins, the console is off and metrics need a token, but health does not', async () => {
  const settings = { 'ottla.http.port': 0, 'ottla.console.token': 'secret' };
  const { consoleUrl, httpUrl } = await start({ users: ['alice'], settings });
  expect(consoleUrl).toBeUndefined();
  const refusal = await sendRequest(httpUrl, '/api/info', { headers: bearer('secret') });
  expect(refusal).toMatchObject({ status: 404, body: expect.stringContaining('console.enable') });
  expect(await statusOf(httpUrl, '/metrics')).toBe(401);
  expect(await statusOf(httpUrl, '/readyz')).toBe(200);
});

test('with logins, the console works if it is enabled, and the metrics take their token', async () => {
  const settings = { 'ottla.metrics.token': 'metrics', 'ottla.console.token': 'a+b/c=&#' };
  const { consoleUrl, httpUrl } = await start({ users: ['alice'], console: true, settings });
  expect(extractToken(String(consoleUrl))).toBe('a+b/c=&#');
  expect(await statusOf(consoleUrl, '/api/topics')).toBe(200);
  expect(await statusOf(httpUrl, '/metrics', { headers: bearer('metrics') })).toBe(200);
});

test('a listener with logins that is added later turns the console off, and guards the metrics', async () => {
  const jaas = 'org.apache.kafka.common.security.scram.ScramLoginModule required;';
  const { consoleUrl, httpUrl, bootstrapServers } = await start({
    settings: {
      'ottla.http.port': 0,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
      'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config': jaas,
    },
  });
  const settings = JSON.parse((await sendRequest(consoleUrl, '/api/cluster/settings?node=1')).body);
  const { value } = settings.find(({ name }: { name: string }) => name === 'listeners');
  const admin = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING }).admin();
  const configEntries = [{ name: 'listeners', value: `${value},SASL_PLAINTEXT://127.0.0.1:0` }];
  const resources = [{ type: ConfigResourceTypes.BROKER, name: '1', configEntries }];
  await admin.alterConfigs({ validateOnly: false, resources }).finally(admin.disconnect);
  await eventually(async () => (await statusOf(consoleUrl, '/api/info')) === 404);
  expect(await statusOf(httpUrl, '/metrics')).toBe(401);
});

test('the console shows no secret in the settings of a broker, not even inside a URL', async () => {
  const settings = {
    'ssl.key.password': 'hidden-1',
    'ottla.metrics.token': 'hidden-2',
    'sasl.oauthbearer.jwks.endpoint.url':
      'https://me:hidden-3@localhost/keys?a=hidden-4&b=hidden-5',
  };
  const { consoleUrl } = await start({ console: true, settings });
  const { body } = await sendRequest(consoleUrl, '/api/cluster/settings?node=1');
  expect(body).toContain('https://…@localhost/keys?a=…&b=…');
  expect(body).not.toContain('hidden-');
});

test.each([
  [false, {}],
  [false, { 'listener.security.protocol.map': 'A:SSL,C:SASL_SSL' }],
  [true, { 'listener.security.protocol.map': 'A:SASL_PLAINTEXT,C:PLAINTEXT' }],
  [
    true,
    {
      'listener.security.protocol.map': 'A:SSL,C:SSL',
      'listener.name.a.ssl.client.auth': 'required',
    },
  ],
  [
    true,
    {
      'listener.security.protocol.map': 'C:SASL_SSL',
      'process.roles': 'controller',
      listeners: 'C://:2',
    },
  ],
  [true, { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }],
])('a node counts as protected (%s) with %j', (expected, own) => {
  const properties = Object.entries({
    'node.id': '1',
    'process.roles': 'broker,controller',
    'controller.listener.names': 'C',
    listeners: 'A://:1,C://:2',
    'listener.security.protocol.map': 'A:PLAINTEXT,C:PLAINTEXT',
    ...own,
  });
  expect(isProtected({ settings: new Settings(new Map(properties)), listeners: [] })).toBe(
    expected,
  );
});

test('the console accepts any port, and the host names and proxies that are allowed', async () => {
  const allowed = 'kafka,https://ui.example.com';
  const { consoleUrl } = await start({
    console: true,
    settings: { 'ottla.http.allowed.hosts': allowed },
  });
  const status = (host: string, origin = `http://${host}`) =>
    statusOf(consoleUrl, '/api/info', { headers: { host, origin } });
  expect(await status('localhost:18080')).toBe(200);
  expect(await status('kafka:8080')).toBe(200);
  expect(await status('kafka:8080', 'https://ui.example.com')).toBe(200);
  expect(await status('ui.example.com', 'https://ui.example.com')).toBe(200);
  expect(await status('kafka:8080', 'http://kafka:8081')).toBe(403);
  expect(await status('kafka.evil.example')).toBe(403);
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' };
  expect(await statusOf(consoleUrl, '/', { headers: link })).toBe(200);
  for (const path of ['/../package.json', '/%2e%2e/index.js', '//api/info', '/%61pi/info', '/%']) {
    expect(await statusOf(consoleUrl, path)).toBe(404);
  }
});

test('a port in use and a wrong token fail the startup, with messages that have no token', async () => {
  const { port } = await start({ host: '127.0.0.1' });
  const failure = (settings: Record<string, string | number>) =>
    expect(start({ console: true, settings })).rejects;
  await failure({ 'ottla.http.port': port }).toThrow(`HTTP port 127.0.0.1:${port}: it is in use`);
  await failure({ 'ottla.console.token': 'my secret' }).toThrow(/^(?!.*secret).*without spaces/);
  const same = { 'ottla.console.token': 'secret', 'ottla.metrics.token': 'secret' };
  await failure(same).toThrow(/^(?!.*secret).*would also open the console/);
});

/** The schema registry in brokers for tests, presets and commands. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { dirname } from 'node:path';
import { freePort } from '../../../compat-tests/support/free-port';
import { run } from '../../../compat-tests/support/process';
import { connectBroker, startBroker, startCluster } from '../../../src';
import { createAcls } from '../../../src/tools/admin/acls';
import { listTopics } from '../../../src/tools/admin/topics';
import { COMMAND, ENV, Sandbox } from '../../cli/command';
import { eventually } from '../../support/eventually';
import { adminOf, basic, callRegistry, STANDARD_AUTHORIZER } from './registry';

type Registry = Parameters<typeof callRegistry>[0];

const ON_SCHEMAS = {
  resourceType: 'topic',
  name: '_schemas',
  patternType: 'literal',
  host: '*',
  operation: 'all',
} as const;

const opened: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of opened.splice(0).reverse()) await close();
});

async function started<Broker extends { stop(): Promise<void> }>(starting: Promise<Broker>) {
  const broker = await starting;
  opened.push(broker.stop);
  return broker;
}

function newPlace(): Sandbox {
  const place = new Sandbox();
  opened.push(() => place.end());
  return place;
}

const get = async (at: Registry, path: string) => (await callRegistry(at, `GET ${path}`)).body;
const register = async (at: Registry, subject: string, type: string) =>
  (await callRegistry(at, `POST /subjects/${subject}/versions`, { schema: `"${type}"` })).body.id;

describe('startBroker', () => {
  test('has no registry unless it is enabled, and says what is wrong with the option', async () => {
    const broker = await started(startBroker());
    expect([broker.registryUrl, broker.env.SCHEMA_REGISTRY_URL]).toEqual([undefined, undefined]);
    await broker.reset({ deleteSubjects: true });
    await expect(startBroker({ registry: { port: 1 } as never })).rejects.toThrow('true or false');
    await expect(startBroker({ registryPort: 70_000 })).rejects.toThrow('from 0 to 65535');
    await expect(startBroker({ registryUrl: 'localhost:8081' })).rejects.toThrow(
      'like http://localhost:8081',
    );
    await expect(startBroker({ registryPort: broker.port })).rejects.toThrow(
      /in use.*--registry-port/,
    );
  });

  test('keeps the URL and the schemas when it is killed, and closes the port at the end', async () => {
    const port = await freePort();
    const broker = await started(startBroker({ registryPort: port, control: true }));
    const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
    const url = `http://127.0.0.1:${port}`;
    expect(remote).toMatchObject({ registryUrl: url, env: { SCHEMA_REGISTRY_URL: url } });
    expect(await register(remote, 'a', 'int')).toBe(1);
    await broker.kill();
    await broker.restart();
    expect([await register(remote, 'b', 'long'), await register(remote, 'c', 'int')]).toEqual([
      2, 1,
    ]);
    await broker.stop();
    await expect(get(broker, '/subjects')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  });

  test('reset, restore and advanceTime keep subjects; deleteSubjects keeps only ids', async () => {
    const broker = await started(startBroker({ registry: true, control: true }));
    const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
    const before = await broker.snapshot();
    await register(broker, 'a', 'int');
    const between = await broker.snapshot();
    await register(broker, 'b', 'long');
    await callRegistry(broker, 'PUT /config/empty', { compatibility: 'NONE' });
    await callRegistry(broker, 'PUT /config', { compatibility: 'FULL' });
    await callRegistry(broker, 'PUT /mode/b', { mode: 'READONLY' });
    const stored = async () => (await broker.messages('_schemas')).map(({ offset }) => offset);
    const offsets = await stored();
    await broker.restore(between);
    await broker.restore(before);
    await broker.reset({ deleteTopics: true });
    expect(await stored()).toEqual(offsets);
    await broker.advanceTime('400d');
    expect(await get(broker, '/subjects')).toEqual(['a', 'b']);

    await remote.reset({ deleteTopics: true, deleteSubjects: 'own' });
    expect(await get(broker, '/subjects')).toEqual([]);
    expect(await get(broker, '/config')).toEqual({ compatibilityLevel: 'BACKWARD' });
    expect((await get(broker, '/config/empty')).error_code).toBe(40408);
    expect((await get(broker, '/schemas/ids/2')).schema).toBe('"long"');
    expect(await register(broker, 'b', 'string')).toBe(3);
  });

  test('never deletes the subjects of an external registry', async () => {
    const options = { registryUrl: 'http://127.0.0.1:1' };
    const broker = await started(startBroker(options));
    expect(broker.env.SCHEMA_REGISTRY_URL).toBe(options.registryUrl);
    await expect(broker.reset({ deleteSubjects: true })).rejects.toThrow('external registry');
    await broker.reset({ deleteSubjects: 'own' });
  });
});

test('the registry of a cluster leaves no trace, is not hit by faults and outlives its node', async () => {
  const cluster = await started(startCluster({ registry: true }));
  await cluster.inject({ latency: 1, optional: true });
  const ids = [];
  for (const node of cluster.nodes) ids.push(await register(node, `s${node.nodeId}`, 'int'));
  expect(ids).toEqual([1, 1, 1]);
  const traces = [cluster.requests(), cluster.faults(), cluster.groups()];
  expect(await Promise.all(traces)).toEqual([[], [], []]);
  await cluster.reset();
  const admin = adminOf(cluster);
  expect(await listTopics(admin).finally(() => admin.close())).toEqual([]);

  cluster.node(1).kill();
  await eventually(async () => (await register(cluster, 'late', 'long')) === 2);
  await cluster.reset({ deleteSubjects: true });
  for (const node of cluster.nodes) expect(await get(node, '/subjects')).toEqual([]);
});

test('the registry of a killed node rejects a user whose ACL was deleted since', async () => {
  const settings = { ...STANDARD_AUTHORIZER, 'super.users': 'User:admin' };
  const users = { admin: 'a', bob: 'b' };
  const cluster = await started(startCluster({ registry: true, users, settings, controllers: 1 }));
  const admin = adminOf({ ...cluster, bootstrapServers: String(cluster.brokers[0]) });
  opened.push(() => admin.close());
  const status = async () =>
    (await callRegistry(cluster.node(3), 'GET /subjects', undefined, basic('bob:b'))).status;
  await createAcls(admin, [{ ...ON_SCHEMAS, principal: 'User:bob', permission: 'allow' }]);
  expect(await status()).toBe(200);
  await cluster.node(3).stop();
  await createAcls(admin, [{ ...ON_SCHEMAS, principal: 'User:bob', permission: 'deny' }]);
  expect(await status()).toBe(403);
});

test('ottla start prints the URL, and does not start if the port is in use', async () => {
  const place = newPlace();
  const server = await place.start('--memory', '--port=0', '--registry-port=0');
  await server.until(/Registry http\S+\n/);
  const registryUrl = /Registry (\S+)/.exec(server.stdout)?.[1];
  expect(await register({ registryUrl }, 'a', 'int')).toBe(1);
  const other = createServer().listen(0, '127.0.0.1');
  opened.push(() => other.close());
  await once(other, 'listening');
  const flag = `--registry-port=${(other.address() as AddressInfo).port}`;
  for (const command of ['start', 'cluster']) {
    const { exitCode, stderr } = await place.run(command, '--port=0', flag);
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/in use.*--registry-port/)]);
  }
});

test('ottla exec and a preset give SCHEMA_REGISTRY_URL to the application', async () => {
  const script = (name: string) =>
    `fetch(process.env.${name} + '/subjects').then((response) => response.text()).then(console.log)`;
  const flags = ['--registry', '--export=OWN={registry}'];
  const both = `${script('OWN')}; ${script('SCHEMA_REGISTRY_URL')}`;
  const { stdout } = await newPlace().run('exec', ...flags, '--', process.execPath, '-e', both);
  expect(stdout).toMatch(/^\[\]\s+\[\]\s+$/);
  const preset = `require(${JSON.stringify(`${dirname(COMMAND)}/testing/runners/node-test.js`)})
    .useBroker({ registry: true }).then(() => ${script('SCHEMA_REGISTRY_URL')})`;
  expect((await run(process.execPath, ['-e', preset], { env: ENV })).stdout).toMatch(/^\[\]$/m);
});

test('ottla cluster serves every node and a lasting URL, though its nodes may not use _schemas', async () => {
  const place = newPlace();
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  const settings = {
    ...STANDARD_AUTHORIZER,
    'allow.everyone.if.no.acl.found': true,
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config': `${module} required username="node" password="n" user_node="n" user_bob="b";`,
  };
  const flags = Object.entries(settings).map((entry) => `--set=${entry.join('=')}`);
  const server = await place.cluster('--port=0', '--registry-port=0', '--json', ...flags);
  const cluster = JSON.parse(server.stdout);
  const admin = adminOf({ ...cluster, security: { users: { bob: 'b' } } });
  const acl = { ...ON_SCHEMAS, principal: 'User:bob', permission: 'allow' } as const;
  const ofNodes = { resourceType: 'cluster', name: 'kafka-cluster', principal: 'User:*' } as const;
  await createAcls(admin, [acl, { ...acl, ...ofNodes, operation: 'clusterAction' }]).finally(() =>
    admin.close(),
  );
  const add = async (at: Registry, subject: string) => {
    const request = `POST /subjects/${subject}/versions`;
    return (await callRegistry(at, request, { schema: '"int"' }, basic('bob:b'))).body;
  };
  for (const node of cluster.nodes) expect(await add(node, 'a%2Fb')).toMatchObject({ id: 1 });
  expect((await get(cluster, '/subjects')).error_code).toBe(401);

  process.kill(cluster.nodes[0].pid, 'SIGKILL');
  await eventually(() => server.stderr.includes('node 1 stopped unexpectedly'));
  await eventually(async () => (await add(cluster, 'c%2Fd')).id === 1);
});

import { freePort } from '../../../compat-tests/support/free-port';
import { run, Server } from '../../../compat-tests/support/process';
import { type RunningBroker, startBroker } from '../../../src';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { LeaveGroup } from '../../../src/protocol/apis/leave-group';
import { Errors } from '../../../src/protocol/errors';
import { checkResult } from '../../../src/tools/admin/cluster-client';
import { adminOf, callRegistry } from '../../tools/endpoints/registry';
import { COMMAND, ENV } from '../command';

jest.setTimeout(120_000);

let broker: RunningBroker | undefined;
let server: Server | undefined;
afterEach(async () => {
  await server?.stop('SIGKILL');
  await broker?.stop();
});

const REGISTER = ['POST /subjects/orders-value/versions', { schema: '"int"' }] as const;

const variablesFor = (port: number, password: string) => ({
  ...ENV,
  SCHEMA_REGISTRY_LISTENERS: 'http://127.0.0.1:0',
  SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: `SASL_PLAINTEXT://localhost:${port}`,
  SCHEMA_REGISTRY_HOST_NAME: 'own.example.com',
  OTTLA_HTTP_ALLOWED_HOSTS: 'allowed.example.com',
  SCHEMA_REGISTRY_KAFKASTORE_TOPIC: 'schemas',
  SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
  SCHEMA_REGISTRY_KAFKASTORE_SASL_MECHANISM: 'PLAIN',
  SCHEMA_REGISTRY_KAFKASTORE_SASL_JAAS_CONFIG: `a.PlainLoginModule required username="a" password="${password}";`,
  SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: 'none',
});

test("the container of Confluent's registry waits for Kafka, logs in and uses its topic", async () => {
  const port = await freePort();
  server = new Server(process.execPath, [COMMAND, 'container'], variablesFor(port, 'right'));
  await server.until(/Retrying/);
  broker = await startBroker({ port, users: { a: 'right' } });
  await server.until(/Server started, listening for requests/);
  const registry = { registryUrl: /http:\/\/[\d.:]+/.exec(server.stdout)?.[0] };
  expect((await callRegistry(registry, ...REGISTER)).body).toMatchObject({ id: 1 });
  expect((await callRegistry(registry, 'GET /config')).body.compatibilityLevel).toBe('NONE');
  const under = async (host: string) =>
    (await callRegistry(registry, 'GET /subjects', undefined, { host })).body;
  expect(await under('own.example.com:8081')).toEqual(['orders-value']);
  expect(await under('allowed.example.com')).toEqual(['orders-value']);
  expect((await under('other.example.com')).message).toContain('OTTLA_HTTP_ALLOWED_HOSTS');
  expect(await broker.messages('schemas')).not.toEqual([]);
  await server.stop();
  expect(server.exitCode).toBe(0);

  const env = variablesFor(port, 'wrong');
  const { exitCode, stderr } = await run(process.execPath, [COMMAND, 'container'], { env });
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/cannot use Kafka.*password/)]);
});

test('a node changes no schemas while the registry of another product owns the topic', async () => {
  const settings = { 'ottla.registry.compatibility.level': 'FULL' };
  broker = await startBroker({ registry: true, settings });
  await callRegistry(broker, 'POST /subjects/first/versions', { schema: '"string"' });
  // This is how Confluent's registry starts.
  await broker.produce('_schemas', [{ key: '{"keytype":"NOOP","magic":0}', value: null }]);
  const client = adminOf(broker);
  const groupId = 'schema-registry';
  const join = (memberId: string) =>
    client.sendToCoordinator('group', groupId, JoinGroup, {
      ...{ groupId, memberId, sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000 },
      ...{ protocolType: 'sr', protocols: [{ name: 'v0', metadata: Buffer.from('{}') }] },
    });
  try {
    const { memberId } = await client.retry(async () => {
      const response = await join('');
      if (response.errorCode === Errors.MEMBER_ID_REQUIRED) return response;
      return checkResult(response, 'the group');
    });
    await join(memberId);
    expect(await callRegistry(broker, ...REGISTER)).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining('Another schema registry owns _schemas') },
    });
    expect((await callRegistry(broker, 'GET /subjects')).body).toEqual(['first']);
    await client.sendToCoordinator('group', groupId, LeaveGroup, {
      groupId,
      members: [{ memberId }],
    });
    expect((await callRegistry(broker, ...REGISTER)).body).toMatchObject({ id: 2 });
    expect((await callRegistry(broker, 'GET /config')).body.compatibilityLevel).toBe('FULL');
  } finally {
    client.close();
  }
});

import { startNode } from '../../src/broker/start-node';
import { workerFile } from '../../src/broker/worker-file';
import { runAdmin } from '../../src/cli/admin/run';
import { TOPICS } from '../../src/cli/admin/topics';
import type { StartFlags } from '../../src/cli/commands/start-options';
import { formatBanner } from '../../src/cli/start/banner';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { createLogger } from '../../src/platform/logging/logger';
import { nodePlatform } from '../../src/platform/node';
import { readListeners } from '../../src/settings/listeners';
import { Settings } from '../../src/settings/settings';
import { Sandbox } from './command';
import { propertiesOf } from './properties';

// No name of a container resolves, whatever the DNS of this machine says.
jest.mock('node:dns/promises', () => ({ lookup: () => Promise.reject(new Error('ENOTFOUND')) }));

const place = new Sandbox();
afterAll(() => place.end());

let warnings: object[] = [];
const log = createLogger((level, event, fields) => {
  if (level === 'warn') warnings.push({ event, ...fields });
});

async function read(options: StartFlags, variables: NodeJS.ProcessEnv = {}) {
  warnings = [];
  return Object.fromEntries(await propertiesOf(options, variables, log));
}

function fileWith(...lines: readonly string[]): string {
  place.write('server.properties', lines.join('\n'));
  return place.path('server.properties');
}

const APACHE = {
  CLUSTER_ID: 'kraftCluster',
  KAFKA_NODE_ID: '1',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@broker:29093',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_LISTENERS: 'PLAINTEXT://broker:29092,CONTROLLER://broker:29093,HOST://0.0.0.0:9092',
  KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker:29092,HOST://localhost:9092,',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT',
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
};
const CONFLUENT_WITH_ZOOKEEPER = {
  KAFKA_BROKER_ID: '7',
  KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
  KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9093,HOST://localhost:9092',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT',
  KAFKA_JMX_PORT: '9101',
  KAFKA_PORT: 'tcp://10.0.0.1:9092',
};
const BITNAMI = {
  KAFKA_BROKER_ID: '1',
  KAFKA_CFG_NODE_ID: '0',
  KAFKA_CFG_PROCESS_ROLES: 'controller,broker',
  KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'kafka:9093',
  KAFKA_CFG_LISTENERS: 'HOST://:9092,CONTROLLER://:9093',
  KAFKA_CFG_ADVERTISED_LISTENERS: 'HOST://:9092',
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,HOST:SASL_PLAINTEXT',
  KAFKA_CLIENT_USERS: 'bob,alice',
  KAFKA_CLIENT_PASSWORDS: 'other,se}c//ret',
};
const WITH_JAAS_FILE = {
  KAFKA_ADVERTISED_LISTENERS: 'HOST://localhost:9092',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'HOST:SASL_PLAINTEXT',
  KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
  KAFKA_OPTS: `-Xss1m -Djava.security.auth.login.config=${place.path('jaas.conf')}`,
};
place.write(
  'jaas.conf',
  'KafkaServer {\n ScramLoginModule required;\n PlainLoginModule required\n user_alice="se}c//ret";\n};\n' +
    '// KafkaServer { old };\nClient {};',
);
const login = (mechanism: string): string =>
  `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=${mechanism}\n` +
  'sasl.username=alice\nsasl.password=se}c//ret';

test.each([
  ['apache/kafka', APACHE, '', { clusterId: 'kraftCluster' }],
  ['cp-kafka with ZooKeeper', CONFLUENT_WITH_ZOOKEEPER, '', { nodeId: 7 }],
  ['bitnami/kafka with PLAIN', BITNAMI, login('PLAIN'), { nodeId: 0 }],
  ['bitnami/kafka with SCRAM', BITNAMI, login('SCRAM-SHA-512'), { nodeId: 0 }],
  ['apache/kafka with a JAAS file', WITH_JAAS_FILE, login('PLAIN'), { nodeId: 1 }],
  [
    'apache/kafka with a JAAS file and a login that Kafka ignores',
    { ...WITH_JAAS_FILE, KAFKA_SASL_JAAS_CONFIG: 'PlainLoginModule required user_bob="other";' },
    login('PLAIN'),
    { nodeId: 1 },
  ],
])('clients can use a node with the variables of %s', async (_name, variables, client, ids) => {
  const properties = await propertiesOf({ env: true, memory: true, port: '0' }, variables, log);
  const platform = { ...nodePlatform({ workerFile }), disk: memoryDisk() };
  const node = await startNode({ platform, properties, localHost: () => 'localhost' });
  try {
    expect({ nodeId: node.nodeId, clusterId: node.clusterId }).toMatchObject(ids);
    place.write('client.properties', client);
    const args = {
      topics: ['orders'],
      bootstrapServer: `localhost:${node.listeners.find(({ name }) => name === 'HOST')?.port}`,
      commandConfig: place.path('client.properties'),
    };
    const write = jest.fn();
    await runAdmin(TOPICS.create, args, { input: jest.fn(), write });
    expect(write).toHaveBeenCalledWith('Created topic orders.\n');
  } finally {
    await node.stop();
  }
});

test('variables count only with --env', async () => {
  expect(await read({}, APACHE)).toEqual(await read({}));
});

test('flags override --set, which overrides variables, which override the file', async () => {
  const file = fileWith('node.id=2');
  const sources = [{ file }, { env: true }, { set: ['node.id=4'] }, { 'node-id': '5' }];
  for (const [index] of sources.entries()) {
    const options: StartFlags = Object.assign({}, ...sources.slice(0, index + 1));
    const properties = await propertiesOf(options, { KAFKA_BROKER_ID: '3' }, log);
    expect(new Settings(properties).nodeId).toBe(2 + index);
  }
});

test('two underscores mean one, three mean a dash, and KAFKA_CFG_ wins only for Bitnami', async () => {
  const variables = {
    KAFKA_LISTENER_NAME_A__B_SCRAM___SHA___256_SASL_JAAS_CONFIG: 'x',
    KAFKA_CFG_NUM_PARTITIONS: '3',
    KAFKA_NUM_PARTITIONS: '2',
  };
  expect(await read({ env: true }, variables)).toMatchObject({
    'listener.name.a_b.scram-sha-256.sasl.jaas.config': 'x',
    'num.partitions': '2',
  });
  const ofBitnami = { ...variables, KAFKA_CFG_ZOOKEEPER_CONNECT: 'zookeeper:2181' };
  expect(await read({ env: true }, ofBitnami)).toMatchObject({ 'num.partitions': '3' });
});

test('one warning names the variables that are not settings', async () => {
  await read({ env: true }, { ...CONFLUENT_WITH_ZOOKEEPER, KAFKA_BROKERS: 'x' });
  expect(warnings).toMatchObject([{ variables: ['KAFKA_BROKERS'] }]);
});

test('a listener uses the port that Docker published, and localhost for the container', async () => {
  const advertised = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker:1,HOST://localhost:39092' };
  expect((await read({ env: true }, { ...APACHE, ...advertised })).listeners).toBe(
    'PLAINTEXT://localhost:29092,CONTROLLER://localhost:29093,HOST://0.0.0.0:39092',
  );
});

test('a node of a cluster keeps its listeners and the replication factors of Kafka', async () => {
  const voters = { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@broker:29093,2@other:29093' };
  const properties = await read({ env: true }, { ...APACHE, ...voters });
  expect(properties.listeners).toBe(APACHE.KAFKA_LISTENERS);
  expect(properties['offsets.topic.replication.factor']).toBeUndefined();
  expect(warnings).toMatchObject([{ hosts: ['broker', 'other'] }]);
});

test.each<[StartFlags, string, string]>([
  [{ port: '5' }, 'PLAINTEXT://:1,OUT://:5,CONTROLLER://:3', 'localhost:5'],
  [{ port: '3' }, 'PLAINTEXT://:1,OUT://:3,CONTROLLER://:0', 'localhost:3'],
  [{ host: '::1' }, 'PLAINTEXT://[::1]:1,OUT://[::1]:2,CONTROLLER://[::1]:3', '[::1]:2'],
  [{ 'advertised-host': 'ci' }, 'PLAINTEXT://:1,OUT://:2,CONTROLLER://:3', 'ci:2'],
])('%j changes the listener of a file that applications use', async (flags, listeners, address) => {
  const file = fileWith(
    ...['process.roles=broker,controller', 'node.id=1', 'controller.listener.names=CONTROLLER'],
    'listeners=PLAINTEXT://:1,OUT://:2,CONTROLLER://:3',
    'advertised.listeners=PLAINTEXT://kafka:1,OUT://localhost:2',
  );
  expect(await read({ file, ...flags })).toMatchObject({
    listeners,
    'advertised.listeners': `PLAINTEXT://kafka:1,OUT://${address}`,
  });
});

test('a file from the ZooKeeper era works without the lines that the error names', async () => {
  const kept = ['broker.id=0', '# zookeeper.x=1', 'listeners=PLAINTEXT://:9092'];
  const file = fileWith(
    ...kept,
    'zookeeper.connect = zk:2181',
    'inter.broker.protocol.version=2.8',
  );
  await expect(read({ file })).rejects.toThrow(
    /these lines:\n {2}line 4: zookeeper\.connect\n {2}line 5: inter\.broker\.protocol\.version\nThen/,
  );
  const settings = new Settings(await propertiesOf({ file: fileWith(...kept) }, {}, log));
  expect(readListeners(settings, () => 'here').map(({ port }) => port)).toEqual([9092, 0]);
});

test('the startup banner names the directory, and commands with the address of the broker', async () => {
  const settings = new Settings(await propertiesOf({ port: '1234' }, {}, log));
  const listeners = readListeners(settings, () => 'here');
  expect(formatBanner({ listeners, dirs: ['/data'], files: undefined, command: 'ottla' })).toMatch(
    /\/data\n.*Ctrl-C\n.*echo hello \| ottla produce greetings -b localhost:1234\n/s,
  );
});

test.each<[string, () => StartFlags, string | undefined]>([
  ['no source', () => ({}), '0'],
  ['a file with a few settings', () => ({ file: fileWith('num.partitions=3') }), '0'],
  ['--strict', () => ({ strict: true }), undefined],
  ['ottla.strict in a file', () => ({ file: fileWith('ottla.strict=TRUE') }), undefined],
  ['the variables of an image', () => ({ env: true }), undefined],
])("with %s, the first rebalance has its delay or Kafka's", async (_name, options, delay) => {
  const properties = await read(options(), APACHE);
  expect(properties['group.initial.rebalance.delay.ms']).toBe(delay);
  expect(properties['offsets.topic.replication.factor']).toBe('1');
});

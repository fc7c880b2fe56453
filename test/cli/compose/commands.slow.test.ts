/** `ottla start` and `ottla exec` with compose files that have several nodes. */
import { Kafka, type KafkaConfig, logLevel } from 'kafkajs';
import { freePorts } from '../../../compat-tests/support/free-port';
import { connectBroker } from '../../../src';
import { wallMs } from '../../../src/base/times';
import { generateCertificate } from '../../../src/platform/crypto/generate-certificate';
import { ComposeFiles } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());
jest.setTimeout(180_000);

const init = {
  command: 'kafka-topics --bootstrap-server a:9092 --create --topic orders --replication-factor 2',
};

async function describeCluster(port: number, security: Partial<KafkaConfig> = {}) {
  const brokers = [`localhost:${port}`];
  const admin = new Kafka({ ...security, brokers, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  try {
    const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] });
    const nodes = (await admin.describeCluster()).brokers;
    return {
      brokers: Object.fromEntries(nodes.map(({ nodeId, port }) => [nodeId, port])),
      replicas: topics[0]?.partitions[0]?.replicas.length,
    };
  } finally {
    await admin.disconnect();
  }
}

test('brokers with a separate controller keep their data, and the test helpers work', async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const shared = {
    KAFKA_CONTROLLER_QUORUM_VOTERS: '9@controller:9093',
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT',
  };
  const node = (id: number, roles: string, more: object) => ({
    image: 'apache/kafka',
    environment: { ...shared, KAFKA_NODE_ID: id, KAFKA_PROCESS_ROLES: roles, ...more },
  });
  const broker = (name: string, id: number, port: number) => ({
    ...node(id, 'broker', {
      KAFKA_LISTENERS: 'PLAINTEXT://:9092,OUT://:9094',
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${name}:9092,OUT://localhost:${port}`,
    }),
    ports: [`${port}:9094`],
  });
  const controller = node(9, 'controller', { KAFKA_LISTENERS: 'CONTROLLER://controller:9093' });
  const file = place.file({
    services: { controller, a: broker('a', 4, first), b: broker('b', 5, second), init },
  });
  const start = async () => {
    const server = await place.start(file, '--json', '--control');
    const { controlUrl, controlToken, nodes } = JSON.parse(server.stdout);
    expect(nodes[2]).toEqual({ service: 'controller', nodeId: 9, isController: true });
    return { server, helpers: await connectBroker(controlUrl, { token: controlToken }) };
  };

  const before = await start();
  expect(await describeCluster(first)).toEqual({ brokers: { 4: first, 5: second }, replicas: 2 });
  await before.helpers.produce('orders', [{ value: 'kept' }]);
  await before.server.stop();
  // On Windows, a signal kills the process.
  if (process.platform !== 'win32') expect(before.server.exitCode).toBe(0);

  const { server, helpers } = await start();
  expect(await helpers.waitForMessages('orders', 1, { timeout: 60_000 })).toHaveLength(1);
  await helpers.reset();
  expect(await helpers.messages('orders')).toEqual([]);
  await helpers.createTopics(['invoices']);
  expect(await helpers.messages('invoices')).toEqual([]);
  expect(helpers.security.users).toEqual({});
  await server.stop();
});

test('brokers of the ZooKeeper era keep TLS, SASL and their authorizer', async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const { key, certificate, authority } = generateCertificate(['a', 'b'], wallMs(Date.now()));
  place.file(key + certificate, 'secrets/key.pem');
  place.file(authority, 'secrets/ca.pem');
  place.file(
    `KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required
      username="admin" password="a" user_admin="a" user_guest="g"; };`,
    'secrets/jaas.conf',
  );
  const broker = (name: string, id: number, port: number) => ({
    image: 'confluentinc/cp-kafka:7.6.0',
    ports: [`${port}:9092`],
    volumes: ['./secrets:/etc/kafka/secrets'],
    environment: {
      KAFKA_BROKER_ID: id,
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ADVERTISED_LISTENERS: `SASL_SSL://${name}:9092`,
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SASL_SSL',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
      KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf',
      KAFKA_SSL_KEYSTORE_TYPE: 'PEM',
      KAFKA_SSL_KEYSTORE_LOCATION: '/etc/kafka/secrets/key.pem',
      KAFKA_SSL_TRUSTSTORE_TYPE: 'PEM',
      KAFKA_SSL_TRUSTSTORE_LOCATION: '/etc/kafka/secrets/ca.pem',
      KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer',
      KAFKA_SUPER_USERS: 'User:admin',
      KAFKA_MIN_INSYNC_REPLICAS: 2,
    },
  });
  const file = place.file({
    services: { a: broker('a', 1, first), b: broker('b', 2, second), init },
  });
  const server = await place.start(file, '--memory');
  const as = (username: string, password: string): Partial<KafkaConfig> => ({
    ssl: { ca: authority, checkServerIdentity: () => undefined },
    sasl: { mechanism: 'plain', username, password },
  });
  expect(await describeCluster(second, as('admin', 'a'))).toEqual({
    brokers: { 1: first, 2: second },
    replicas: 2,
  });
  await expect(describeCluster(second, as('guest', 'g'))).rejects.toThrow(/authoriz/i);
  // Both replicas must have the record, so the brokers have logged in to each other.
  const producer = new Kafka({
    ...as('admin', 'a'),
    brokers: [`localhost:${first}`],
    logLevel: logLevel.NOTHING,
  }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }], acks: -1 });
  await producer.disconnect();
  await server.stop();
});

test('exec gives its command all brokers, and says who cannot reach them', async () => {
  const ports = await freePorts(2);
  const [a, b] = ports.map((port) => ({
    image: 'wurstmeister/kafka',
    ports: [`${port}:9092`],
    environment: {
      KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
      KAFKA_ADVERTISED_HOST_NAME: 'localhost',
      KAFKA_ADVERTISED_PORT: port,
    },
  }));
  const file = place.file({ services: { a, b, init, ui: { depends_on: ['a'] } } });
  expect(
    await place.run('exec', file, '--', process.execPath, '-p', 'process.env.KAFKA_BROKERS'),
  ).toMatchObject({
    exitCode: 0,
    stdout: `localhost:${ports[0]},localhost:${ports[1]}\n`,
    stderr: expect.stringMatching(/^ottla: ui cannot reach .*\n$/),
  });
});

test.each([1, 2])(
  'a mistake that only the start finds names its service, among %i',
  async (count) => {
    const [first, second] = await freePorts(2);
    place.file('no key store', 'broken.jks');
    const broker = (port: number | undefined, protocol: string) => ({
      image: 'apache/kafka',
      ports: [`${port}:9092`],
      volumes: ['./broken.jks:/a.jks'],
      environment: {
        KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
        KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9092',
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `PLAINTEXT:${protocol}`,
        KAFKA_SSL_KEYSTORE_LOCATION: '/a.jks',
      },
    });
    const good = count === 2 ? { good: broker(first, 'PLAINTEXT') } : {};
    const file = place.file({ services: { ...good, bad: broker(second, 'SSL') } });
    for (const args of [
      ['start', file, '--memory'],
      ['exec', file, '--', process.execPath, '-p', '1'],
    ]) {
      expect(await place.run(...args)).toMatchObject({
        exitCode: 2,
        stderr: expect.stringMatching(/^ottla: service bad: The TLS settings/m),
      });
    }
  },
);

test('start and exec stop if only a script knows the listeners', async () => {
  const script = 'echo listeners=SASL_PLAINTEXT://:9094 > /tmp/a; kafka-server-start.sh /tmp/a';
  const kafka = { image: 'apache/kafka', command: ['sh', '-c', script] };
  const file = place.file({ services: { kafka } });
  for (const args of [
    ['exec', file, '--', process.execPath, '-p', '1'],
    ['start', file, '--memory'],
  ]) {
    expect(await place.run(...args)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/service kafka: .*use the image for this file/),
    });
  }
});

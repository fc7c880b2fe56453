import { parseScramUser } from '../../../src/broker/format/format';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { passwordClient, type SaslClient } from '../../../src/security/sasl/sasl-client';
import { BrokerCluster, type ClusterOptions, hostOf } from '../../support/broker-cluster';

const MODULES = 'org.apache.kafka.common.security';
const random = { bytes: (length: number) => Buffer.alloc(length, 1) };
const login = (): SaslClient =>
  passwordClient('PLAIN', { username: 'node', password: 'node-secret' }, random) as SaslClient;

const startCluster = (
  settings: Readonly<Record<string, string>> = {},
  options: Partial<ClusterOptions> = {},
) =>
  BrokerCluster.start({
    roles: ['broker,controller', 'broker,controller', 'broker,controller'],
    sasl: login,
    settings: {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'sasl.mechanism.controller.protocol': 'PLAIN',
      'sasl.jaas.config':
        `${MODULES}.plain.PlainLoginModule required username="node" password="node-secret" ` +
        'user_node="node-secret";',
      ...settings,
    },
    ...options,
  });

const rejections = (cluster: BrokerCluster) =>
  cluster.lines.filter(({ event }) => /authentication failed|connection closed/.test(event));

/** The response to a record that all nodes must have. */
async function writeToAllNodes(cluster: BrokerCluster): Promise<number | undefined> {
  const configs = [{ name: 'min.insync.replicas', value: '3' }];
  const topic = {
    name: 'orders',
    numPartitions: 1,
    replicationFactor: 3,
    assignments: [],
    configs,
  };
  await cluster.ask(1, CreateTopics, { topics: [topic], timeoutMs: 30_000 });
  const { image } = cluster.activeController.quorum.metadata;
  const { id = '', partitions } = image.topicByName('orders') ?? {};
  const leader = partitions?.get(0)?.leader ?? -1;
  const records = buildBatch([{ timestamp: 1, value: 'an order' }]);
  const { responses } = await cluster.ask(leader, Produce, {
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name: 'orders', topicId: id, partitionData: [{ index: 0, records }] }],
  });
  return responses[0]?.partitionResponses[0]?.errorCode;
}

test('brokers and controllers register their listeners with the security protocol', async () => {
  const cluster = await startCluster();
  const image = () => cluster.broker(1).quorum.metadata.image;
  await cluster.until(() => image().controllers.has(1));
  const [ofBroker, ofController] = [image().broker(1), image().controllers.get(1)];
  expect(ofBroker?.endpoints).toMatchObject([{ securityProtocol: 'SASL_PLAINTEXT' }]);
  expect(ofController?.endpoints).toMatchObject([{ securityProtocol: 'SASL_PLAINTEXT' }]);
});

test('brokers log in to the share coordinators of other brokers', async () => {
  const cluster = await startCluster({ 'share.coordinator.state.topic.num.partitions': '1' });
  await writeToAllNodes(cluster);
  const topicId = cluster.broker(1).services.image().topicByName('orders')?.id ?? '';
  for (const { services } of cluster.running) {
    const stored = services.share.persister.initialize(
      { groupId: 'g', topicId, partition: 0 },
      1,
      0,
    );
    expect(await cluster.outcome(stored)).toEqual({ isStored: true });
  }
});

test('nodes log in to each other with PLAIN', async () => {
  const cluster = await startCluster();
  expect(await writeToAllNodes(cluster)).toBe(Errors.NONE);
  expect(rejections(cluster)).toEqual([]);
});

test('brokers log in to each other with SCRAM', async () => {
  const user = 'SCRAM-SHA-512=[name=broker,password=broker-secret]';
  const login = `${MODULES}.scram.ScramLoginModule required username="broker" password="broker-secret";`;
  const cluster = await startCluster(
    {
      'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
      'listener.name.plaintext.scram-sha-512.sasl.jaas.config': login,
    },
    { scramUsers: [parseScramUser(user, random, () => '')] },
  );
  expect(await writeToAllNodes(cluster)).toBe(Errors.NONE);
  expect(rejections(cluster)).toEqual([]);
});

test('nodes log in to each other with OAUTHBEARER, also after their first token', async () => {
  const cluster = await startCluster({
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
    'sasl.mechanism.controller.protocol': 'OAUTHBEARER',
    // Like the section of a JAAS file, with a module for each mechanism.
    'sasl.jaas.config':
      `${MODULES}.plain.PlainLoginModule required user_node="node-secret"; ` +
      `${MODULES}.oauthbearer.OAuthBearerLoginModule required ` +
      'unsecuredLoginStringClaim_sub="node" unsecuredLoginLifetimeSeconds="10";',
  });
  await cluster.advance(20_000);
  expect(await writeToAllNodes(cluster)).toBe(Errors.NONE);
  expect(rejections(cluster)).toEqual([]);
});

test('nodes authenticate again before their session ends', async () => {
  const cluster = await startCluster({ 'connections.max.reauth.ms': '2000' });
  await cluster.advance(20_000);
  expect(await writeToAllNodes(cluster)).toBe(Errors.NONE);
  expect(rejections(cluster)).toEqual([]);
});

test.each(['controller', 'plaintext'])(
  'a node without a password for %s does not start',
  async (listener) => {
    const setting = `listener.name.${listener}.plain.sasl.jaas.config`;
    const started = startCluster({ [setting]: `${MODULES}.plain.PlainLoginModule required;` });
    await expect(started).rejects.toThrow(`add them to ${setting}`);
  },
);

test.each(['GSSAPI', 'SCRAM-SHA-256', 'plain'])(
  'brokers do not start if their listener does not offer their mechanism %s',
  async (mechanism) => {
    const started = startCluster({ 'sasl.mechanism.inter.broker.protocol': mechanism });
    await expect(started).rejects.toThrow(`sasl.mechanism.inter.broker.protocol is ${mechanism}`);
  },
);

test('both nodes log why one cannot log in to the other', async () => {
  const wrong =
    `${MODULES}.plain.PlainLoginModule required username="node" password="old-secret" ` +
    'user_node="node-secret";';
  const settings = { 'listener.name.plaintext.plain.sasl.jaas.config': wrong };
  const cluster = await startCluster(settings);
  const configs: never[] = [];
  const topic = {
    name: 'orders',
    numPartitions: 3,
    replicationFactor: 3,
    assignments: [],
    configs,
  };
  await cluster.ask(1, CreateTopics, { topics: [topic], timeoutMs: 30_000 });
  await cluster.advance(1_000);
  const linesOf = (event: string) => cluster.lines.filter((line) => line.event === event);
  expect(linesOf('authentication failed')[0]?.fields).toMatchObject({
    user: 'node',
    reason: 'wrong password',
  });
  const [line] = linesOf('security settings prevent a connection to another node');
  expect(line?.fields.reason).toMatch(
    /rejected this node's SASL credentials: .*Invalid username or password/,
  );
  expect(JSON.stringify(cluster.lines)).not.toContain('-secret');
});

test('security.inter.broker.protocol chooses the listener on which brokers log in', async () => {
  const settingsOf = (host: string) => ({
    listeners: `PLAINTEXT://${host}:9092,CONTROLLER://${host}:9093,SASL_PLAINTEXT://${host}:9094`,
  });
  const cluster = await startCluster(
    {
      'security.inter.broker.protocol': 'SASL_PLAINTEXT',
      'listener.security.protocol.map':
        'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
      // Brokers have no login for the default listener.
      'listener.name.plaintext.plain.sasl.jaas.config': `${MODULES}.plain.PlainLoginModule required user_node="node-secret";`,
    },
    { settingsOfNodes: Object.fromEntries([1, 2, 3].map((id) => [id, settingsOf(hostOf(id))])) },
  );
  expect(await writeToAllNodes(cluster)).toBe(Errors.NONE);
});

describe('a dynamic change of the login between brokers', () => {
  /** Resolves with the error message. */
  async function alter(cluster: BrokerCluster, id: number, name: string, value: string) {
    const configs = [{ name, value, configOperation: 0 }];
    const resources = [{ resourceType: 4, resourceName: `${id}`, configs }];
    const request = { resources, validateOnly: false };
    return (await cluster.ask(id, IncrementalAlterConfigs, request)).responses[0]?.errorMessage;
  }

  test.each([
    {
      'sasl.jaas.config': `${MODULES}.plain.PlainLoginModule required username="node" password="new" user_node="new";`,
    },
    {
      'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
    },
  ])('applies to new connections: %j', async (changes) => {
    const cluster = await startCluster({
      'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
      'listener.name.plaintext.oauthbearer.sasl.jaas.config': `${MODULES}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="node";`,
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    });
    // Each broker uses its old login for one leader, and later needs a connection to the other.
    const assignments = [1, 2, 3].map((id, partitionIndex) => ({
      partitionIndex,
      brokerIds: [id, (id % 3) + 1],
    }));
    const topic = {
      name: 'old',
      numPartitions: -1,
      replicationFactor: -1,
      assignments,
      configs: [],
    };
    await cluster.ask(1, CreateTopics, { topics: [topic], timeoutMs: 30_000 });
    await cluster.advance(1_000);
    for (const [name, value] of Object.entries(changes)) {
      for (const id of cluster.ids) expect(await alter(cluster, id, name, value)).toBeNull();
    }
    expect(await writeToAllNodes(cluster)).toBe(Errors.NONE);
    expect(rejections(cluster)).toEqual([]);
  });

  test('is refused if the listener would not offer the mechanism of the brokers', async () => {
    const cluster = await startCluster();
    expect(await alter(cluster, 1, 'sasl.enabled.mechanisms', 'SCRAM-SHA-512')).toMatch(
      'sasl.mechanism.inter.broker.protocol is PLAIN',
    );
  });
});

test('a single broker with a separate controller needs no login of its own, as in Kafka 4.4', async () => {
  const users = `${MODULES}.plain.PlainLoginModule required user_node="node-secret";`;
  const cluster = await startCluster(
    { 'listener.name.plaintext.plain.sasl.jaas.config': users },
    { roles: ['controller', 'broker'] },
  );
  expect(cluster.broker(2).services.image().broker(2)).toBeDefined();
});

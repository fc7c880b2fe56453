import { parseScramUser } from '../../../src/broker/format/format';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { passwordClient, type SaslClient } from '../../../src/security/sasl/sasl-client';
import { BrokerCluster, type ClusterOptions } from '../../support/broker-cluster';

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

test('a node without a password does not start', async () => {
  const settings = {
    'listener.name.controller.plain.sasl.jaas.config': `${MODULES}.plain.PlainLoginModule required;`,
  };
  await expect(startCluster(settings)).rejects.toThrow(
    'add them to listener.name.controller.plain.sasl.jaas.config',
  );
});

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

/** Each difference that `strict` turns off, in both modes. The compiler demands a case for each. */
import { type RunningBroker, startBroker, startCluster } from '../../src';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import {
  AlterUserScramCredentials,
  ApiVersions,
  ConsumerGroupHeartbeat,
  CreateTopics,
  DescribeConfigs,
  FindCoordinator,
  Heartbeat,
  InitProducerId,
  JoinGroup,
  Metadata,
  OffsetFetch,
  SaslAuthenticate,
  StreamsGroupHeartbeat,
  SyncGroup,
  TxnOffsetCommit,
  UpdateFeatures,
} from '../../src/protocol/apis';
import { errorName } from '../../src/protocol/errors';
import {
  clientProof,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
} from '../../src/security/sasl/scram-credentials';
import { FAST_DEFAULTS, type Leniency } from '../../src/settings/differences';
import { startSaslNode } from '../server/support/sasl-node';
import { ShareGroupNode } from '../server/support/share-group-node';
import { WholeNode } from '../server/support/whole-node';
import { BrokerCluster } from '../support/broker-cluster';
import { streamsJoin } from '../support/topologies';
import { ask, connect } from '../testing/embed/cluster-requests';

type Texts = Readonly<Record<string, string>>;

interface Case {
  /** Starts nodes with these settings, and returns what a client sees. */
  readonly observe: (settings: Texts) => Promise<unknown>;
  readonly usual: unknown;
  readonly strict: unknown;
}

const groupId = 'g';
const nameOf = (answer?: { readonly errorCode: number }) => errorName(answer?.errorCode ?? -1);

async function withGroups(settings: Texts): Promise<WholeNode> {
  const node = await WholeNode.start({
    'offsets.topic.num.partitions': '1',
    'group.initial.rebalance.delay.ms': '0',
    ...settings,
  });
  await node.createTopic('t');
  await node.ask(FindCoordinator, 3, { key: groupId });
  return node;
}

const CLASSIC_JOIN = {
  groupId,
  memberId: '',
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 30_000,
  protocolType: 'other',
  protocols: [{ name: 'p', metadata: Buffer.alloc(0) }],
};

const CONSUMER_JOIN = {
  groupId,
  memberId: 'A',
  memberEpoch: 0,
  rebalanceTimeoutMs: 1000,
  subscribedTopicNames: ['t'],
  topicPartitions: [],
};

const threeNodes = (settings: Texts) =>
  BrokerCluster.start({ roles: ['broker,controller', 'broker', 'broker'], settings });

async function withBroker<T>(settings: Texts, use: (broker: RunningBroker) => Promise<T>) {
  const broker = await startBroker({ topics: ['t'], settings });
  try {
    await ask(broker.port, FindCoordinator, { coordinatorKeys: [groupId] });
    await isLoaded(broker);
    return await use(broker);
  } finally {
    await broker.stop();
  }
}

const OFFSET_FETCH = { groups: [{ groupId, topics: null }] };

async function isLoaded({ port }: RunningBroker): Promise<void> {
  while ((await ask(port, OffsetFetch, OFFSET_FETCH)).groups[0]?.errorCode !== 0);
}

const CASES: Readonly<Record<Leniency, Case>> = {
  'new-topic-at-once': {
    async observe(settings) {
      const node = await WholeNode.start(settings);
      const request = { topics: [{ name: 't' }], allowAutoTopicCreation: true };
      const next = async () => nameOf((await node.ask(Metadata, 6, request)).topics[0]);
      return [await next(), await next()];
    },
    usual: ['NONE', 'NONE'],
    strict: ['UNKNOWN_TOPIC_OR_PARTITION', 'NONE'],
  },
  'coordinator-at-once': {
    async observe(settings) {
      const node = await WholeNode.start(settings);
      const next = async (keyType: number) =>
        nameOf(await node.ask(FindCoordinator, 3, { key: 'a', keyType }));
      return [await next(0), await next(0), await next(1), await next(1)];
    },
    usual: ['NONE', 'NONE', 'NONE', 'NONE'],
    strict: ['COORDINATOR_NOT_AVAILABLE', 'NONE', 'COORDINATOR_NOT_AVAILABLE', 'NONE'],
  },
  'changes-visible-at-once': {
    async observe(settings) {
      const cluster = await threeNodes(settings);
      cluster.pause(3);
      const startMs = cluster.simulation.nowMs;
      const topics = [
        { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
      ];
      const response = await cluster.ask(2, CreateTopics, { topics, timeoutMs: 30_000 });
      return [nameOf(response.topics[0]), cluster.simulation.nowMs - startMs >= 1000];
    },
    usual: ['NONE', true],
    strict: ['NONE', false],
  },
  'producer-ids-at-startup': {
    async observe(settings) {
      const disk = memoryDisk();
      const unused = await WholeNode.start(settings, disk);
      await unused.world.outcome(unused.node.stop());
      const node = await WholeNode.start(settings, disk);
      await node.ask(FindCoordinator, 3, { key: 'tx', keyType: 1 });
      const nextId = async (transactionalId: string | null) => {
        const request = { transactionalId, transactionTimeoutMs: 60_000 };
        return Number((await node.ask(InitProducerId, 4, request)).producerId);
      };
      return [await nextId('tx'), await nextId(null)];
    },
    usual: [1000, 1001],
    strict: [0, 1],
  },
  'crash-detection': {
    async observe(settings) {
      const cluster = await threeNodes({ ...settings, 'broker.session.timeout.ms': '9000' });
      cluster.kill(3);
      const isFenced = () => cluster.broker(1).services.image().broker(3)?.isFenced === true;
      return (await cluster.until(isFenced)) < 2000 ? 'at once' : 'after the session';
    },
    usual: 'at once',
    strict: 'after the session',
  },
  'regex-at-once': {
    async observe(settings) {
      const node = await withGroups(settings);
      const join = { ...CONSUMER_JOIN, subscribedTopicNames: [], subscribedTopicRegex: 'u.*' };
      let { memberEpoch } = await node.ask(ConsumerGroupHeartbeat, 1, join);
      await node.createTopic('u');
      const isAssigned = async () => {
        const request = { groupId, memberId: 'A', memberEpoch };
        const response = await node.ask(ConsumerGroupHeartbeat, 1, request);
        memberEpoch = response.memberEpoch;
        return response.assignment?.topicPartitions.length === 1;
      };
      if (await isAssigned()) return 'at once';
      await node.world.advance(10_000);
      await isAssigned();
      return (await isAssigned()) ? 'later' : 'never';
    },
    usual: 'at once',
    strict: 'later',
  },
  'hidden-unknown-group': {
    observe: (settings) =>
      withBroker(settings, async (broker) => {
        const { memberEpoch } = await ask(broker.port, ConsumerGroupHeartbeat, CONSUMER_JOIN);
        await broker.advanceTime('8d', { sessions: true });
        const heartbeat = { groupId, memberId: 'A', memberEpoch };
        return nameOf(await ask(broker.port, ConsumerGroupHeartbeat, heartbeat));
      }),
    usual: expect.stringMatching(/UNKNOWN_MEMBER_ID|FENCED_MEMBER_EPOCH/),
    strict: 'GROUP_ID_NOT_FOUND',
  },
  'static-member-rejoins': {
    async observe(settings) {
      const node = await withGroups(settings);
      const join = () => node.ask(ConsumerGroupHeartbeat, 1, { ...CONSUMER_JOIN, instanceId: 'i' });
      return [nameOf(await join()), nameOf(await join())];
    },
    usual: ['NONE', 'NONE'],
    strict: ['NONE', 'UNRELEASED_INSTANCE_ID'],
  },
  'lost-heartbeat-response': {
    async observe(settings) {
      const node = await withGroups(settings);
      const heartbeatAfterReconnect = (memberEpoch: number) => {
        node.reconnect();
        return node.ask(ConsumerGroupHeartbeat, 1, { groupId, memberId: 'A', memberEpoch });
      };
      const { memberEpoch } = await node.ask(ConsumerGroupHeartbeat, 1, CONSUMER_JOIN);
      const { assignment } = await heartbeatAfterReconnect(memberEpoch);
      // A second member raises the epoch, and the first one ignores the response that says so.
      await node.ask(ConsumerGroupHeartbeat, 1, { ...CONSUMER_JOIN, memberId: 'B' });
      await heartbeatAfterReconnect(memberEpoch);
      const withPreviousEpoch = nameOf(await heartbeatAfterReconnect(memberEpoch));
      return { repeatsAssignment: assignment !== null, withPreviousEpoch };
    },
    usual: { repeatsAssignment: true, withPreviousEpoch: 'NONE' },
    strict: { repeatsAssignment: false, withPreviousEpoch: 'FENCED_MEMBER_EPOCH' },
  },
  'share-assignment-at-once': {
    async observe(settings) {
      const group = await ShareGroupNode.start(settings);
      const responses = [await group.join(), await group.heartbeat('A', 2)];
      return responses.map((one) => [one.memberEpoch, one.assignment?.topicPartitions.length]);
    },
    // biome-ignore format: a table
    usual: [[2, 1], [2, undefined]],
    // biome-ignore format: a table
    strict: [[2, 0], [3, 1]],
  },
  'share-start-at-assignment': {
    async observe(settings) {
      const group = await ShareGroupNode.start(settings);
      await group.write(1);
      await group.join();
      await group.write(2);
      return group.offsets();
    },
    usual: ['t-0: start 1, lag 2'],
    strict: ['t-0: start -1, lag -1'],
  },
  'internal-topics-at-once': {
    async observe(settings) {
      const node = await withGroups({
        ...settings,
        'group.streams.initial.rebalance.delay.ms': '0',
      });
      const next = async () => {
        const { status } = await node.ask(StreamsGroupHeartbeat, 1, streamsJoin('t,+store'));
        return status?.[0]?.statusDetail ?? 'ready';
      };
      return [await next(), await next()];
    },
    usual: ['ready', 'ready'],
    strict: ['Internal topics are missing: store', 'ready'],
  },
  'tasks-again': {
    async observe(settings) {
      const node = await withGroups({
        ...settings,
        'group.streams.initial.rebalance.delay.ms': '0',
      });
      const join = streamsJoin('t');
      const { memberEpoch } = await node.ask(StreamsGroupHeartbeat, 1, join);
      const withoutTasks = { ...join, memberEpoch, topology: null };
      return (await node.ask(StreamsGroupHeartbeat, 1, withoutTasks)).activeTasks !== null;
    },
    usual: true,
    strict: false,
  },
  'late-source-topics': {
    async observe(settings) {
      const node = await withGroups({
        ...settings,
        'group.streams.heartbeat.interval.ms': '100',
        'group.streams.min.heartbeat.interval.ms': '100',
      });
      return (await node.ask(StreamsGroupHeartbeat, 1, streamsJoin('late'))).heartbeatIntervalMs;
    },
    usual: 5000,
    strict: 100,
  },
  'slow-sync': {
    async observe(settings) {
      const node = await withGroups(settings);
      const join = { ...CLASSIC_JOIN, rebalanceTimeoutMs: 100 };
      const { memberId, generationId } = await node.ask(JoinGroup, 3, join);
      return nameOf(await node.ask(SyncGroup, 3, { groupId, memberId, generationId }));
    },
    usual: 'NONE',
    strict: 'UNKNOWN_MEMBER_ID',
  },
  'unused-member-ids': {
    async observe(settings) {
      const node = await withGroups(settings);
      await node.ask(JoinGroup, 5, CLASSIC_JOIN);
      const { memberId } = await node.ask(JoinGroup, 5, CLASSIC_JOIN);
      await node.ask(JoinGroup, 5, { ...CLASSIC_JOIN, memberId });
      const protocols = [{ name: 'p', metadata: Buffer.from('changed') }];
      node.client.send(JoinGroup, 5, { ...CLASSIC_JOIN, memberId, protocols });
      await node.world.advance(5000);
      return node.client.responses().length === 0 ? 'waits' : 'has joined';
    },
    usual: 'has joined',
    strict: 'waits',
  },
  'large-assignments': {
    async observe(settings) {
      const node = await withGroups({ ...settings, 'message.max.bytes': '10000' });
      const { memberId, generationId } = await node.ask(JoinGroup, 3, CLASSIC_JOIN);
      const assignments = [{ memberId, assignment: Buffer.alloc(20_000) }];
      return nameOf(await node.ask(SyncGroup, 3, { groupId, memberId, generationId, assignments }));
    },
    usual: 'NONE',
    strict: 'UNKNOWN_SERVER_ERROR',
  },
  'intervals-beyond-limits': {
    observe: (settings) =>
      WholeNode.start({ ...settings, 'group.consumer.heartbeat.interval.ms': '100' }).then(
        () => 'starts',
        (error: Error) => error.message,
      ),
    usual: 'starts',
    strict: expect.stringContaining('group.consumer.min.heartbeat.interval.ms is 5000'),
  },
  'move-spares-offset-fetch': {
    observe: (settings) =>
      withBroker(settings, async (broker) => {
        const channel = await connect(broker.port);
        await channel.request(Heartbeat, 4, { groupId, memberId: 'A', generationId: 1 });
        await broker.moveCoordinator({ group: groupId });
        const { groups } = await channel.request(OffsetFetch, 8, OFFSET_FETCH);
        channel.close();
        return nameOf(groups[0]);
      }),
    usual: 'NONE',
    strict: 'NOT_COORDINATOR',
  },
  'retention-from-append': {
    async observe(settings) {
      const broker = await startBroker({ settings, topics: ['t'] });
      await broker.produce('t', [{ value: 'old', timestamp: 1 }]);
      await broker.advanceTime('1m');
      const { length } = await broker.messages('t');
      await broker.stop();
      return length;
    },
    usual: 1,
    strict: 0,
  },
  'removed-versions': {
    async observe(settings) {
      const node = await WholeNode.start(settings);
      const { apiKeys } = await node.ask(ApiVersions, 2, {});
      node.client.send(DescribeConfigs, 0, { resources: [] });
      await node.world.advance(2000);
      const { hasEnded, isClosed } = node.client;
      return { firstFetch: apiKeys[1]?.minVersion, isClosed: hasEnded || isClosed };
    },
    usual: { firstFetch: 0, isClosed: false },
    strict: { firstFetch: 4, isClosed: true },
  },
  'removed-topic-settings': {
    async observe(settings) {
      const node = await WholeNode.start(settings);
      return errorName((await node.createTopic('t', { 'message.format.version': '2.4' })) ?? -1);
    },
    usual: 'NONE',
    strict: 'INVALID_CONFIG',
  },
  'offsets-without-transaction': {
    async observe(settings) {
      const node = await withGroups(settings);
      await node.ask(FindCoordinator, 1, { key: 'tx', keyType: 1 });
      const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: null }];
      const producer = { transactionalId: 'tx', producerId: 999n, producerEpoch: 9 };
      const request = { ...producer, groupId, topics: [{ name: 't', partitions }] };
      return nameOf((await node.ask(TxnOffsetCommit, 2, request)).topics[0]?.partitions[0]);
    },
    usual: 'NONE',
    strict: 'INVALID_PRODUCER_ID_MAPPING',
  },
  'null-error-message': {
    async observe(settings) {
      const node = await withGroups(settings);
      const resources = [{ resourceType: 2, resourceName: 't', configurationKeys: null }];
      return (await node.ask(DescribeConfigs, 2, { resources })).results[0]?.errorMessage;
    },
    usual: null,
    strict: '',
  },
  'upgrade-to-older-level': {
    async observe(settings) {
      const node = await WholeNode.start(settings);
      const featureUpdates = [{ feature: 'share.version', maxVersionLevel: 1 }];
      return nameOf(await node.ask(UpdateFeatures, 2, { featureUpdates }));
    },
    usual: 'NONE',
    strict: 'INVALID_UPDATE_VERSION',
  },
  'repeated-nonce': {
    async observe(settings) {
      const mechanisms = { 'listener.name.sasl.sasl.enabled.mechanisms': 'SCRAM-SHA-256' };
      const { world, connect } = await startSaslNode({ ...mechanisms, ...settings });
      const salt = Buffer.from('salt');
      const salted = saltedPassword(SCRAM_MECHANISMS[0] as ScramMechanism, 'secret', salt, 4096);
      const user = { name: 'u', mechanism: 1, iterations: 4096, salt, saltedPassword: salted };
      (await connect(9092)).send(AlterUserScramCredentials, 0, {
        deletions: [],
        upsertions: [user],
      });
      await world.advance(1000);
      const client = await connect();
      client.handshake('SCRAM-SHA-256');
      await world.advance(1000);
      client.responses();
      const say = async (message: string) => {
        client.authenticate(message);
        await world.advance(1000);
        return client.response(SaslAuthenticate, 2);
      };
      const first = Buffer.from((await say('n,,n=u,r=own')).authBytes).toString();
      const final = `c=biws,r=own${first.slice(2, first.indexOf(','))}`;
      const proof = clientProof('sha256', salted, `n=u,r=own,${first},${final}`);
      return nameOf(await say(`${final},p=${proof.toString('base64')}`));
    },
    usual: 'NONE',
    strict: 'SASL_AUTHENTICATION_FAILED',
  },
};

describe.each(Object.entries(CASES))('%s', (_name, { observe, usual, strict }) => {
  test('is lenient by default', async () => {
    expect(await observe({})).toEqual(usual);
  });

  test('is as in Kafka on a strict node', async () => {
    expect(await observe({ 'ottla.strict': 'true' })).toEqual(strict);
  });
});

test('a new connection does not repeat the assignment of a share or streams group', async () => {
  const share = await ShareGroupNode.start({ 'ottla.strict': 'true' });
  const assigned = await share.heartbeat('A', (await share.join()).memberEpoch);
  share.node.reconnect();
  const shareResponse = await share.heartbeat('A', assigned.memberEpoch);
  expect(shareResponse).toMatchObject({ errorCode: 0, assignment: null });

  const node = await withGroups({
    'ottla.strict': 'true',
    'group.streams.initial.rebalance.delay.ms': '0',
  });
  const { memberId, memberEpoch } = await node.ask(StreamsGroupHeartbeat, 1, streamsJoin('t'));
  node.reconnect();
  const response = await node.ask(StreamsGroupHeartbeat, 1, { groupId, memberId, memberEpoch });
  expect(response).toMatchObject({ errorCode: 0, activeTasks: null });
});

describe('the defaults that make tests fast', () => {
  const KAFKA = {
    'group.initial.rebalance.delay.ms': '3000',
    'group.streams.initial.rebalance.delay.ms': '3000',
    'group.consumer.heartbeat.interval.ms': '5000',
    'group.consumer.assignment.interval.ms': '1000',
    'group.share.heartbeat.interval.ms': '5000',
    'group.share.assignment.interval.ms': '1000',
    'group.streams.heartbeat.interval.ms': '5000',
    'group.streams.assignment.interval.ms': '1000',
    'ottla.fetch.max.wait.ms': '2147483647',
    'offsets.topic.num.partitions': '50',
    'transaction.state.log.num.partitions': '50',
    'share.coordinator.state.topic.num.partitions': '50',
    'metadata.max.retention.bytes': '104857600',
  };
  const FAST = Object.fromEntries(FAST_DEFAULTS.map(({ setting, value }) => [setting, value]));

  async function valuesOf(started: Promise<{ brokers: string[]; stop(): Promise<void> }>) {
    const broker = await started;
    const port = Number(broker.brokers[0]?.split(':')[1]);
    const resource = { resourceType: 4, resourceName: '1', configurationKeys: Object.keys(FAST) };
    const { results } = await ask(port, DescribeConfigs, { resources: [resource] });
    await broker.stop();
    return Object.fromEntries(results[0]?.configs.map(({ name, value }) => [name, value]) ?? []);
  }

  test('apply to startBroker() and, with large internal topics, to startCluster()', async () => {
    expect(await valuesOf(startBroker())).toEqual(FAST);
    expect(await valuesOf(startCluster({ nodes: 2 }))).toEqual({
      ...FAST,
      'metadata.max.retention.bytes': '104857600',
      'offsets.topic.num.partitions': '50',
      'transaction.state.log.num.partitions': '50',
      'share.coordinator.state.topic.num.partitions': '50',
    });
  });

  test("give way to Kafka's with the option strict", async () => {
    expect(await valuesOf(startBroker({ strict: true }))).toEqual(KAFKA);
    expect(await valuesOf(startCluster({ nodes: 1, strict: true }))).toEqual(KAFKA);
  });

  test('give way to a setting, in both modes', async () => {
    const settings = { 'group.initial.rebalance.delay.ms': '7' };
    expect(await valuesOf(startBroker({ settings }))).toEqual({ ...FAST, ...settings });
    expect(await valuesOf(startBroker({ settings, strict: true }))).toEqual({
      ...KAFKA,
      ...settings,
    });
  });
});

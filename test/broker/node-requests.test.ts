/**
 * Every request that a node sends to another one, with all its fields, in a cluster of real nodes.
 * Each request first fails in every way after which it must be sent again.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../src/base/ids';
import { FEATURES_TO_REGISTER } from '../../src/metadata/features';
import type { PartitionRegistration } from '../../src/metadata/image/topics';
import type { AnyApi } from '../../src/protocol/api';
import { AddPartitionsToTxn } from '../../src/protocol/apis/add-partitions-to-txn';
import { AllocateProducerIds } from '../../src/protocol/apis/allocate-producer-ids';
import { AlterPartition } from '../../src/protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../../src/protocol/apis/alter-partition-reassignments';
import { AssignReplicasToDirs } from '../../src/protocol/apis/assign-replicas-to-dirs';
import { BrokerHeartbeat } from '../../src/protocol/apis/broker-heartbeat';
import { BrokerRegistration } from '../../src/protocol/apis/broker-registration';
import { ControllerRegistration } from '../../src/protocol/apis/controller-registration';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DeleteRecords } from '../../src/protocol/apis/delete-records';
import { EndTxn } from '../../src/protocol/apis/end-txn';
import { Envelope } from '../../src/protocol/apis/envelope';
import { Fetch } from '../../src/protocol/apis/fetch';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { ListOffsets } from '../../src/protocol/apis/list-offsets';
import { Produce } from '../../src/protocol/apis/produce';
import { WriteTxnMarkers } from '../../src/protocol/apis/write-txn-markers';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { decodePrincipal } from '../../src/server/forwarding/envelope';
import { BrokerCluster } from '../support/broker-cluster';
import { ROOT } from '../support/root';
import { decodeFrame, type Fault, type SentRequest, SentRequests } from './sent-requests';

/** This broker never stops. It leads the replicated partitions and coordinates transactions. */
const STEADY = 3;
/** This broker restarts, and has two log directories. */
const OTHER = 4;
/** This controller is no voter, so it can restart without an election. */
const STANDBY = 2;

const SETTINGS = {
  'broker.heartbeat.interval.ms': '300',
  'broker.session.timeout.ms': '2000',
  'request.timeout.ms': '21000',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '2',
  'offsets.topic.segment.bytes': '3000000',
  'transaction.state.log.num.partitions': '7',
  'transaction.state.log.replication.factor': '2',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.segment.bytes': '4000000',
  'replica.fetch.wait.max.ms': '450',
  'replica.fetch.min.bytes': '3',
  'replica.fetch.max.bytes': '70000',
  'replica.fetch.response.max.bytes': '900000',
  'replica.fetch.backoff.ms': '60',
};

let sent: SentRequests;
let cluster: BrokerCluster;

beforeAll(async () => {
  sent = new SentRequests();
  cluster = await BrokerCluster.start({
    roles: ['controller', 'controller', 'broker', 'broker'],
    isDynamic: true,
    joining: [STANDBY],
    settings: SETTINGS,
    settingsOfNodes: { [OTHER]: { 'log.dirs': '/data,/more', 'broker.rack': 'east' } },
  });
  await createTopic(TRANSACTIONS_TOPIC, [OTHER, STEADY]);
  await createTopic('replicated', [OTHER, STEADY]);
  // The restart moves both partitions, so that their leader epoch is not 0.
  await restart(OTHER);
});

afterAll(() => jest.restoreAllMocks());

const image = () => cluster.activeController.quorum.metadata.image;
const topicIdOf = (topic: string) => image().topicByName(topic)?.id ?? '';
const epochOf = (brokerId: number) => image().broker(brokerId)?.epoch;
const directoriesOf = (id: number) => cluster.broker(id).logs.dirs.map((dir) => dir.directoryId);
const toBroker = (id: number, body: unknown) => ({ to: `host-${id}:9092`, body });
const toController = (body: unknown) => ({
  to: `host-${cluster.activeController.nodeId}:9093`,
  body,
});

function partitionOf(topic: string) {
  const partition = image().topicByName(topic)?.partitions.get(0);
  if (partition === undefined) throw new Error(`${topic} does not exist`);
  return partition;
}

/** Waits until every replica is in sync and in a known directory, and both brokers know that. */
async function untilSettled(): Promise<void> {
  const directories = [STEADY, OTHER].flatMap(directoriesOf);
  const isSettled = (partition: PartitionRegistration) =>
    partition.isr.length === partition.replicas.length &&
    partition.directories.every((id) => directories.includes(id));
  const isCurrent = (id: number) =>
    cluster.broker(id).quorum.metadata.appliedOffset === image().offset;
  const partitions = () =>
    [...image().topics()].flatMap((topic) => [...topic.partitions.entries()]);
  await cluster.until(
    () => partitions().every(([, one]) => isSettled(one)) && [STEADY, OTHER].every(isCurrent),
  );
}

async function restart(id: number): Promise<void> {
  await cluster.stop(id);
  await cluster.outcome(cluster.boot(id));
  await untilSettled();
}

/** Creates a topic with one partition for each list of replicas. */
async function createTopic(name: string, ...replicas: number[][]) {
  const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
  const request = { topics, timeoutMs: 9_000, validateOnly: false };
  const response = await cluster.ask(STEADY, CreateTopics, request);
  expect(response.topics).toMatchObject([{ name, errorCode: Errors.NONE }]);
  return request;
}

async function produce(leader: number, topic: string, index = 0, producer?: Producer) {
  const options = producer && { ...producer, baseSequence: 0, isTransactional: true };
  const records = buildBatch([{ timestamp: 1, value: 'value' }], options);
  const { responses } = await cluster.ask(leader, Produce, {
    transactionalId: producer?.transactionalId ?? null,
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name: topic, topicId: topicIdOf(topic), partitionData: [{ index, records }] }],
  });
  expect(responses[0]?.partitionResponses).toMatchObject([{ errorCode: Errors.NONE }]);
}

type Producer = Awaited<ReturnType<typeof initProducer>>;

/** The producer has epoch 4, which differs from the other numbers in its markers. */
async function initProducer(transactionalId: string) {
  // This takes the producer id 0.
  await cluster.ask(STEADY, InitProducerId, { transactionalId: null, transactionTimeoutMs: 1 });
  const request = { transactionalId, transactionTimeoutMs: 60_000 };
  for (let epoch = 0; epoch < 4; epoch++) await cluster.ask(STEADY, InitProducerId, request);
  const { producerId, producerEpoch } = await cluster.ask(STEADY, InitProducerId, request);
  expect(producerEpoch).toBe(4);
  return { transactionalId, producerId, producerEpoch };
}

async function reassign(name: string, replicas: number[]): Promise<void> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  await cluster.ask(STEADY, AlterPartitionReassignments, { timeoutMs: 5_000, topics });
  await untilSettled();
}

interface Row {
  readonly api: AnyApi;
  /** The request is sent again after each of these, one after the other. */
  readonly faults: readonly Fault[];
  /**
   * Makes a node send the request, and checks its effect. `record` starts the recording and the
   * faults for a client id. Returns what each attempt must contain.
   */
  cause(record: (clientId: string) => readonly SentRequest[]): Promise<SentRequest>;
}

const REQUESTS: readonly Row[] = [
  {
    api: WriteTxnMarkers,
    faults: [
      'disconnect',
      'NOT_LEADER_OR_FOLLOWER',
      'NOT_ENOUGH_REPLICAS',
      'REQUEST_TIMED_OUT',
      'KAFKA_STORAGE_ERROR',
    ],
    async cause(record) {
      await createTopic('marked', [STEADY], [OTHER], [OTHER]);
      const producer = await initProducer('marking');
      await produce(OTHER, 'marked', 1, producer);
      await produce(OTHER, 'marked', 2, producer);
      record(`broker-${STEADY}-transaction-markers`);
      const producerId = BigInt(producer.producerId);
      await cluster.ask(STEADY, EndTxn, { ...producer, producerId, committed: true });
      const { replicas } = cluster.broker(OTHER);
      await cluster.until(() => [1, 2].every((at) => replicas.get('marked', at)?.endOffset === 2));
      const marker = {
        producerId: producer.producerId,
        producerEpoch: 5,
        transactionResult: true,
        topics: [{ name: 'marked', partitionIndexes: [1, 2] }],
        coordinatorEpoch: 1,
        transactionVersion: 2,
      };
      return toBroker(OTHER, { markers: [marker] });
    },
  },
  {
    api: AddPartitionsToTxn,
    // After other errors, the producer sends its records again.
    faults: [],
    async cause(record) {
      await createTopic('added', [STEADY], [OTHER]);
      const producer = await initProducer('adding');
      record(`broker-${OTHER}-transaction-checks`);
      await produce(OTHER, 'added', 1, producer);
      const transaction = {
        ...producer,
        producerId: BigInt(producer.producerId),
        verifyOnly: false,
        topics: [{ name: 'added', partitions: [1] }],
      };
      return toBroker(STEADY, expect.objectContaining({ transactions: [transaction] }));
    },
  },
  {
    api: BrokerRegistration,
    faults: [
      'disconnect',
      'NOT_CONTROLLER',
      'DUPLICATE_BROKER_REGISTRATION',
      'REQUEST_TIMED_OUT',
      'BROKER_NOT_AVAILABLE',
    ],
    async cause(record) {
      const previous = image().broker(OTHER);
      record(`broker-${OTHER}-to-controller`);
      await restart(OTHER);
      const incarnationId = image().broker(OTHER)?.incarnationId;
      expect(incarnationId).not.toBe(previous?.incarnationId);
      return toController({
        brokerId: OTHER,
        clusterId: cluster.activeController.clusterId,
        incarnationId,
        listeners: [{ name: 'PLAINTEXT', host: 'host-4', port: 9092, securityProtocol: 0 }],
        features: FEATURES_TO_REGISTER,
        rack: 'east',
        isMigratingZkBroker: false,
        logDirs: directoriesOf(OTHER),
        previousBrokerEpoch: previous?.epoch,
      });
    },
  },
  {
    api: BrokerHeartbeat,
    faults: ['disconnect', 'NOT_CONTROLLER', 'REQUEST_TIMED_OUT'],
    async cause(record) {
      await untilSettled();
      const requests = record(`broker-${OTHER}-to-controller`);
      await cluster.until(() => requests.length > this.faults.length);
      return toController({
        brokerId: OTHER,
        brokerEpoch: epochOf(OTHER),
        currentMetadataOffset: image().offset,
        wantFence: false,
        wantShutDown: false,
        offlineLogDirs: [],
        cordonedLogDirs: null,
      });
    },
  },
  {
    api: AllocateProducerIds,
    faults: ['disconnect', 'NOT_CONTROLLER'],
    async cause(record) {
      const { nextProducerId } = image();
      record(`broker-${OTHER}-to-controller`);
      await restart(OTHER);
      expect(cluster.broker(OTHER).brokerRole.producerIds.nextIfAvailable()).toBe(nextProducerId);
      return toController({ brokerId: OTHER, brokerEpoch: epochOf(OTHER) });
    },
  },
  {
    api: ControllerRegistration,
    faults: ['disconnect', 'NOT_CONTROLLER', 'UNKNOWN_SERVER_ERROR'],
    async cause(record) {
      const incarnationId = () => image().controllers.get(STANDBY)?.incarnationId;
      const previous = incarnationId();
      record(`broker-${STANDBY}-to-controller`);
      await restart(STANDBY);
      await cluster.until(() => incarnationId() !== previous);
      return toController({
        controllerId: STANDBY,
        incarnationId: incarnationId(),
        zkMigrationReady: false,
        listeners: [{ name: 'CONTROLLER', host: 'host-2', port: 9093, securityProtocol: 0 }],
        features: FEATURES_TO_REGISTER,
      });
    },
  },
  {
    api: AlterPartition,
    faults: ['disconnect', 'NOT_CONTROLLER', 'STALE_BROKER_EPOCH', 'UNKNOWN_SERVER_ERROR'],
    async cause(record) {
      await createTopic('expanded', [OTHER]);
      await untilSettled();
      record(`broker-${OTHER}-to-controller`);
      await reassign('expanded', [OTHER, STEADY]);
      const partition = {
        partitionIndex: 0,
        leaderEpoch: 0,
        newIsr: [],
        newIsrWithEpochs: [OTHER, STEADY].map((id) => ({ brokerId: id, brokerEpoch: epochOf(id) })),
        leaderRecoveryState: 0,
        partitionEpoch: 2,
      };
      return toController({
        brokerId: OTHER,
        brokerEpoch: epochOf(OTHER),
        topics: [{ topicName: '', topicId: topicIdOf('expanded'), partitions: [partition] }],
      });
    },
  },
  {
    api: AssignReplicasToDirs,
    faults: ['disconnect', 'NOT_CONTROLLER', 'STALE_BROKER_EPOCH'],
    async cause(record) {
      record(`broker-${OTHER}-to-controller`);
      await createTopic('assigned', [OTHER]);
      await untilSettled();
      const { dirs } = cluster.broker(OTHER).logs;
      const dir = dirs.find(({ path }) => cluster.diskOf(OTHER).exists(`${path}/assigned-0`));
      const topics = [{ topicId: topicIdOf('assigned'), partitions: [{ partitionIndex: 0 }] }];
      return toController({
        brokerId: OTHER,
        brokerEpoch: epochOf(OTHER),
        directories: [{ id: dir?.directoryId, topics }],
      });
    },
  },
  {
    api: Envelope,
    faults: ['disconnect', 'NOT_CONTROLLER'],
    async cause(record) {
      const requests = record(`broker-${STEADY}-to-controller`);
      const request = await createTopic('forwarded', [STEADY]);
      const envelope = requests[0]?.body as { requestData: Buffer; requestPrincipal: Buffer };
      const { requestData, requestPrincipal } = envelope;
      expect(decodeFrame(requestData)).toMatchObject({ clientId: 'client', body: request });
      expect(decodePrincipal(requestPrincipal)).toEqual({ type: 'User', name: 'ANONYMOUS' });
      return toController({ requestData, requestPrincipal, clientHostAddress: expect.anything() });
    },
  },
  {
    api: CreateTopics,
    faults: ['disconnect', 'NOT_CONTROLLER'],
    async cause(record) {
      record(`broker-${STEADY}-to-controller`);
      await cluster.ask(STEADY, FindCoordinator, { keyType: 0, coordinatorKeys: ['group'] });
      expect(partitionOf(OFFSETS_TOPIC).replicas).toHaveLength(2);
      const configs = [
        { name: 'cleanup.policy', value: 'compact' },
        { name: 'compression.type', value: 'producer' },
        { name: 'segment.bytes', value: '3000000' },
      ];
      const topic = { name: OFFSETS_TOPIC, numPartitions: 1, replicationFactor: 2, configs };
      const topics = [{ ...topic, assignments: [] }];
      return toController({ topics, timeoutMs: 21_000, validateOnly: false });
    },
  },
  {
    api: Fetch,
    // Each of these ends the fetch session, so the next request has all partitions.
    faults: ['disconnect', 'FETCH_SESSION_ID_NOT_FOUND', 'INVALID_FETCH_SESSION_EPOCH'],
    async cause(record) {
      // Until the session has a new partition, the follower sends extra requests for it.
      await cluster.advance(500);
      for (let count = 0; count < 3; count++) await produce(STEADY, 'replicated');
      const reset = sent.record(Fetch, `broker-${OTHER}-fetcher-0`, ['disconnect']);
      await cluster.until(() => reset.length > 0);
      const requests = record(`broker-${OTHER}-fetcher-0`);
      await cluster.until(() => requests.length > this.faults.length);
      const partition = expect.objectContaining({
        partition: 0,
        currentLeaderEpoch: 1,
        fetchOffset: 3n,
        lastFetchedEpoch: 1,
        logStartOffset: 0,
        partitionMaxBytes: 70_000,
      });
      const topic = { topic: '', topicId: topicIdOf('replicated'), partitions: [partition] };
      const fields = {
        replicaState: { replicaId: OTHER, replicaEpoch: epochOf(OTHER) },
        maxWaitMs: 450,
        minBytes: 3,
        maxBytes: 900_000,
        isolationLevel: 0,
        sessionEpoch: 0,
        topics: expect.arrayContaining([topic]),
      };
      return toBroker(STEADY, expect.objectContaining(fields));
    },
  },
  {
    api: ListOffsets,
    faults: ['NOT_LEADER_OR_FOLLOWER', 'FENCED_LEADER_EPOCH'],
    async cause(record) {
      await createTopic('trimmed', [STEADY]);
      await produce(STEADY, 'trimmed');
      const topics = [{ name: 'trimmed', partitions: [{ partitionIndex: 0, offset: 1n }] }];
      await cluster.ask(STEADY, DeleteRecords, { topics, timeoutMs: 5_000 });
      record(`broker-${OTHER}-fetcher-0`);
      await reassign('trimmed', [STEADY, OTHER]);
      expect(cluster.broker(OTHER).replicas.get('trimmed', 0)?.log?.startOffset).toBe(1);
      // One request asks for the start of the log, and one for its end.
      const partition = expect.objectContaining({ partitionIndex: 0, currentLeaderEpoch: 0 });
      const fields = {
        replicaId: OTHER,
        isolationLevel: 0,
        topics: [{ name: 'trimmed', partitions: [partition] }],
      };
      return toBroker(STEADY, expect.objectContaining(fields));
    },
  },
];

for (const row of REQUESTS) {
  const { api, faults } = row;
  test(`${api.name} has the right fields in each attempt`, async () => {
    let requests: readonly SentRequest[] = [];
    const expected = await row.cause((clientId) => {
      requests = sent.record(api, clientId, faults);
      return requests;
    });
    const attempts = faults.length + 1;
    expect(requests.slice(0, attempts)).toEqual(Array(attempts).fill(expected));
  });
}

/** A node sends these before it is ready, and `initial-access.test.ts` has their fields. */
const OF_INITIAL_ACCESS = ['AlterUserScramCredentials', 'CreateAcls', 'DeleteAcls'];

test('the table has every request that the code sends', () => {
  const call = /\.(?:sendAsNode|sendToController|request)\(\s*(?:[\w.']+,\s*)*?([A-Z][a-z]\w+),/g;
  // The quorum has test/raft/wire/, and share groups have test/broker/share/.
  const apis = ['broker', 'replication', 'server'].flatMap((module) => {
    const dir = join(ROOT, 'src', module);
    return readdirSync(dir, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts') && !path.startsWith('share'))
      .flatMap((path) => [...readFileSync(join(dir, path), 'utf8').matchAll(call)])
      .map(([, name]) => name);
  });
  const tested = [...REQUESTS.map(({ api }) => api.name), ...OF_INITIAL_ACCESS];
  expect(new Set(apis)).toEqual(new Set(tested));
});

test('the topic for transactions never loses records to an unclean election', () => {
  expect(cluster.broker(STEADY).brokerRole.ensureTransactions().coordinator.topic).toEqual({
    name: TRANSACTIONS_TOPIC,
    numPartitions: 7,
    replicationFactor: 2,
    configs: [
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'compression.type', value: 'uncompressed' },
      { name: 'min.insync.replicas', value: '1' },
      { name: 'segment.bytes', value: '4000000' },
      { name: 'unclean.leader.election.enable', value: 'false' },
    ],
  });
});

// The last two tests damage the cluster.
test('a heartbeat reports a cordoned or failed log directory at once', async () => {
  const { logs } = cluster.broker(OTHER);
  const [, second] = directoriesOf(OTHER);
  const requests = sent.record(BrokerHeartbeat, `broker-${OTHER}-to-controller`);
  const configs = [{ name: 'cordoned.log.dirs', value: '/more', configOperation: 0 }];
  const resources = [{ resourceType: 4, resourceName: `${OTHER}`, configs }];
  await cluster.ask(OTHER, IncrementalAlterConfigs, { resources, validateOnly: false });
  await cluster.advance(10);
  expect(requests.at(-1)?.body).toMatchObject({ cordonedLogDirs: [second], offlineLogDirs: [] });
  logs.dirs[1]?.fail('writing', new Error('the disk is broken'));
  await cluster.advance(10);
  expect(requests.at(-1)?.body).toMatchObject({ offlineLogDirs: [second], wantFence: false });
});

test('a broker that cannot reach the controller knows when its session has ended', async () => {
  const { brokerRole, quorum } = cluster.broker(OTHER);
  cluster.cutOff(OTHER);
  await cluster.advance(1_500);
  expect(brokerRole.hasSession).toBe(true);
  await cluster.advance(600);
  expect(quorum.metadata.image.broker(OTHER)?.isFenced).toBe(false);
  expect(brokerRole.hasSession).toBe(false);
  cluster.networks.heal();
});

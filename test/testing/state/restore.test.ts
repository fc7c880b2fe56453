/** What `reset`, `restore` and `advanceTime` do to the logs, the metadata and the transactions. */

import { OFFSETS_TOPIC } from '../../../src/base/ids';
import { invariant } from '../../../src/base/invariant';
import { sum } from '../../../src/base/sum';
import { randomUuid } from '../../../src/broker/format/random-uuid';
import { tokenRecord } from '../../../src/metadata/records/conversion';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { CreateTopics, DeleteRecords, Fetch, Produce } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { findBlocker, findRestoreBlocker } from '../../../src/testing/state/part';
import { createParts } from '../../../src/testing/state/parts';
import { isInTransaction, LogsPart } from '../../../src/testing/state/parts/logs';
import { RunningNodes } from '../../../src/testing/state/running-nodes';
import { createAcls } from '../../../src/tools/admin/acls';
import { alterConfigs } from '../../../src/tools/admin/configs';
import { updateFeatures } from '../../../src/tools/admin/features';
import { alterQuotas } from '../../../src/tools/admin/quotas';
import { addPartitions, deleteTopic } from '../../../src/tools/admin/topics';
import { setPassword } from '../../../src/tools/admin/users';
import { getObserver } from '../../../src/tools/observer/observer';
import type { SimulatedBroker } from '../idle/simulated-broker';
import {
  clientOf,
  commit,
  contents,
  fetchFrom,
  listLogs,
  offsetsOf,
  producerOf,
  startOneNode,
  startTwoNodes,
  transactionStateOf,
  write,
} from './simulated-clients';

const HOUR_MS = 3_600_000;

/** The start offset, high watermark and end offset of each replica. */
const rangesOf = (broker: SimulatedBroker, partition = 0) =>
  listLogs(broker, partition).map((log) => [log.startOffset, log.highWatermark, log.endOffset]);
/** A follower learns the high watermark only when its next Fetch ends. */
const waitForFollowers = ({ clock }: SimulatedBroker) => clock.sleep(600);
const onBothNodes = <T>(value: T) => [value, value];

const imagesOf = ({ cluster }: SimulatedBroker) =>
  cluster.runningBrokers.map(({ services }) => services.image());

async function crash({ cluster }: SimulatedBroker): Promise<void> {
  cluster.node(1).kill();
  await cluster.node(1).restart();
}

/** Clients could create a token only after a login. */
async function addToken({ cluster, clock }: SimulatedBroker, tokenId: string, lifetimeMs: number) {
  const expiryMs = BigInt(clock.wallMs() + lifetimeMs);
  const owners = { owner: 'User:a', requester: 'User:b', renewers: ['User:c'] };
  const times = { issueTimestampMs: 1n, maxTimestampMs: expiryMs, expirationTimestampMs: expiryMs };
  cluster.runningQuorums[0]?.controller?.write([tokenRecord({ tokenId, ...owners, ...times })]);
  await clock.sleep(10);
}

describe('the logs', () => {
  test('that nobody reads start again at 0, or at the snapshot, on every replica', async () => {
    const broker = await startTwoNodes();
    await write(broker, 'ab');
    await write(broker, 'c', 1);
    const snapshot = await broker.snapshot();
    await write(broker, 'de');
    await broker.reset();
    expect([rangesOf(broker, 0), rangesOf(broker, 1)]).toEqual(onBothNodes(onBothNodes([0, 0, 0])));

    for (const value of 'fg') {
      await broker.restore(snapshot);
      expect(rangesOf(broker, 0)).toEqual(onBothNodes([0, 2, 2]));
      expect(rangesOf(broker, 1)).toEqual(onBothNodes([0, 1, 1]));
      await write(broker, value);
      expect((await contents(broker)).sort()).toEqual(['0:a', '0:c', '1:b', `2:${value}`]);
    }
  });

  test('that a client reads keep their offsets, and it skips the removed records', async () => {
    const broker = await startTwoNodes({ settings: { 'ottla.fetch.max.wait.ms': 50_000 } });
    await write(broker, 'ab');
    const snapshot = await broker.snapshot();
    await write(broker, 'cde');
    const reader = clientOf(broker);
    await fetchFrom(reader, 1);
    const settings = listLogs(broker).map((log) => log.settings);

    await broker.reset();
    expect(rangesOf(broker)).toEqual(onBothNodes([5, 5, 5]));
    expect(listLogs(broker).map((log) => log.settings)).toEqual(settings);
    expect(listLogs(broker).map((log) => log.latestEpoch)).toContain(0);
    await write(broker, 'f');
    expect(await fetchFrom(reader, 1)).toEqual(['5:f']);

    await broker.restore(snapshot);
    expect(rangesOf(broker)).toEqual(onBothNodes([0, 6, 6]));
    expect(listLogs(broker).flatMap((log) => log.activeProducers())).toEqual([]);
    expect(await fetchFrom(reader, 1)).toEqual(['1:b']);
    await write(broker, 'g');
    await broker.moveLeader('t', 0);
    expect(await contents(broker)).toEqual(['0:a', '1:b', '6:g']);
  });

  test('report no start offset in a Fetch that a restore could lower', async () => {
    const broker = await startOneNode();
    const channel = await broker.connect();
    const fetchStartOffset = async () => {
      const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
      const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] };
      const { responses } = await channel.request(Fetch, 11, request);
      return responses[0]?.partitions[0]?.logStartOffset;
    };
    await write(broker, 'ab');
    expect(await fetchStartOffset()).toBe(0);
    await broker.reset();
    expect(await fetchStartOffset()).toBe(2);

    await write(broker, 'c');
    await broker.snapshot();
    await broker.reset();
    expect(await fetchStartOffset()).toBe(-1);
  });

  test('wake a waiting Fetch when a restore brings records back', async () => {
    const broker = await startOneNode({ settings: { 'ottla.fetch.max.wait.ms': 50_000 } });
    await write(broker, 'ab');
    const snapshot = await broker.snapshot();
    await broker.reset();
    await write(broker, 'c');
    const onFetched = jest.fn();
    const fetching = fetchFrom(clientOf(broker), 1, 50_000).then(onFetched);
    await broker.clock.sleep(10);
    await broker.restore(snapshot);
    await broker.clock.sleep(10);
    expect(onFetched).toHaveBeenCalledWith(['1:b']);
    await fetching;
  });

  test('keep the start offset and the outcome of each transaction, also in a crash', async () => {
    const broker = await startOneNode();
    await write(broker, ['deleted', 'kept']);
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1n }] }];
    await clientOf(broker).sendToAny(DeleteRecords, { topics, timeoutMs: 1000 });
    const producer = await producerOf(broker, 'a');
    for (const outcome of ['abort', 'commit'] as const) {
      await producer.send(outcome);
      await producer.end(outcome);
    }
    await producer.send('open');
    const snapshot = await broker.snapshot();
    await producer.send('dropped');
    await broker.reset();

    const [log] = listLogs(broker);
    invariant(log !== undefined, 'the node has a replica');
    const writeCheckpoints = log.dir.checkpointsCleaned.bind(log.dir);
    const onCheckpoint = jest.fn();
    jest
      .spyOn(log.dir, 'checkpointsCleaned')
      .mockImplementation(() => broker.clock.sleep(200).then(writeCheckpoints).then(onCheckpoint));
    await broker.restore(snapshot);
    expect(onCheckpoint).toHaveBeenCalled();
    expect(listLogs(broker)[0]?.activeProducers()).toEqual([]);
    await crash(broker);
    await write(broker, ['later']);
    expect(await contents(broker)).toEqual(['1:kept', '4:commit', '8:later']);
  });

  test('keep their offsets while a producer waits for the followers', async () => {
    const broker = await startTwoNodes({ topics: ['t'] });
    const { cluster, clock } = broker;
    await broker.moveLeader('t', 0, { to: 1 });
    cluster.node(2).pause();
    const writing = write(broker, 'ab');
    await clock.sleep(10);
    const logs = new LogsPart(new RunningNodes(() => cluster.runningBrokers, clock), cluster);
    await logs.restore(logs.initial);
    expect(rangesOf(broker)).toEqual([[2, 2, 2]]);
    cluster.node(2).resume();
    await writing;
  });

  test('free their memory at once, whether they are replaced, continued or deleted', async () => {
    const broker = await startOneNode({ topics: ['t', 'unread'] });
    const { memory } = broker.cluster;
    invariant(memory !== undefined, 'the broker is in memory');
    const add = jest.spyOn(memory, 'add');
    const value = Buffer.alloc(500_000);
    for (const topic of ['t', 'unread', 'new']) await broker.produce(topic, [{ value }]);
    await fetchFrom(clientOf(broker), 1);
    const [deletedLog] = listLogs(broker, 0, 'new');
    await broker.reset({ deleteTopics: true });
    // Only a data directory has this delay.
    expect(deletedLog?.settings.fileDeleteDelayMs).toBe(0);
    await broker.clock.sleep(10);
    expect(sum(add.mock.calls.map(([bytes]) => bytes))).toBeLessThan(value.length / 2);
  });
});

describe('the transactions', () => {
  test('of running producers continue without their records and offsets', async () => {
    const broker = await startTwoNodes();
    const client = clientOf(broker);
    const producer = await producerOf(broker, 'a');
    await producer.send('saved');
    await producer.end('commit');
    const snapshot = await broker.snapshot();
    await producer.send('old');
    for (const groupId of 'ab') await producer.sendOffset(groupId, 7n);

    await broker.restore(snapshot);
    await write(broker, ['plain']);
    expect(await contents(broker)).toEqual(['0:saved', '2:plain']);
    const offsetLogs = [0, 1].flatMap((index) => listLogs(broker, index, OFFSETS_TOPIC));
    expect(offsetLogs.flatMap((log) => log.activeProducers().filter(isInTransaction))).toEqual([]);
    // The marker is the first thing that the new log sees of the producer.
    await producer.end('commit');
    await producer.send('next');
    await producer.end('commit');
    expect(await contents(broker)).toEqual(['0:saved', '2:plain', '4:next']);
    expect([await offsetsOf(client, 'a'), await offsetsOf(client, 'b')]).toEqual([{}, {}]);

    // Those of disconnected producers end, on each coordinator and without markers.
    for (const other of [producer, await producerOf(broker, 'b')]) {
      await other.send('open');
      await other.disconnect();
    }
    await broker.reset();
    const stateLogs = [0, 1].flatMap((index) => listLogs(broker, index, '__transaction_state'));
    const endOffsets = stateLogs.map(({ endOffset }) => endOffset);
    expect([endOffsets[0], endOffsets[2]]).toEqual([endOffsets[1], endOffsets[3]]);
    for (const id of 'ab') expect(await transactionStateOf(broker, id)).toBe('CompleteAbort');
    expect(rangesOf(broker)).toEqual(onBothNodes([0, 0, 0]));
    expect(listLogs(broker).flatMap((log) => log.activeProducers())).toEqual([]);
  });

  test('time out when their time has passed, on each coordinator', async () => {
    const broker = await startTwoNodes();
    for (const id of 'ab') await (await producerOf(broker, id)).send('open');
    await write(broker, ['behind']);
    await broker.advanceTime('9m');
    expect(await contents(broker)).toEqual([]);
    await broker.advanceTime('1m');
    expect(await contents(broker)).toEqual(['2:behind']);
    for (const id of 'ab') expect(await transactionStateOf(broker, id)).toBe('CompleteAbort');
  });

  test('expire seven days after their producers have stopped', async () => {
    const broker = await startOneNode();
    const expectExpiryAfter = async (id: string, durationMs: number) => {
      await broker.advanceTime(durationMs - HOUR_MS, { sessions: true });
      await transactionStateOf(broker, id);
      await broker.advanceTime(2 * HOUR_MS, { sessions: true });
      await expect(transactionStateOf(broker, id)).rejects.toThrow('TRANSACTIONAL_ID_NOT_FOUND');
    };
    await producerOf(broker, 'running');
    await (await producerOf(broker, 'stopped')).disconnect();
    await broker.advanceTime('8d');
    await expect(transactionStateOf(broker, 'stopped')).rejects.toThrow('NOT_FOUND');

    // The reset takes back the time, also that of the last use.
    await broker.reset();
    await expectExpiryAfter('running', 7 * 24 * HOUR_MS);

    // The id begins to age when the transaction times out, and not at the end of the call.
    const producer = await producerOf(broker, 'open');
    await producer.send('a');
    await producer.disconnect();
    await expectExpiryAfter('open', 7 * 24 * HOUR_MS);
  });
});

describe('the metadata', () => {
  /** Everything that a reset restores, as each node has it. */
  const describeMetadata = (broker: SimulatedBroker) =>
    imagesOf(broker).map((image) => ({
      topics: Array.from(image.topics(), ({ name, id, partitions }) => {
        const replicas = Array.from(partitions.entries(), ([, partition]) => partition.replicas);
        return `${name} ${id} ${replicas.join(' ')}`;
      }).sort(),
      settings: new Map(image.overridesByResource),
      features: new Map(image.features),
      quotas: new Map(image.quotasByEntity),
      acls: new Map(image.aclsById),
      users: new Map(image.scramByKey),
      tokens: new Map(image.tokensById),
    }));

  test('returns to the start or to the snapshot, on every node', async () => {
    const broker = await startTwoNodes({
      topics: [
        { topic: 't', settings: { 'retention.ms': 5, 'segment.ms': 6 } },
        { topic: 'grown', settings: { 'segment.ms': 7 } },
        'deleted',
        'recreated',
      ],
      settings: {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:ANONYMOUS',
      },
    });
    const initial = describeMetadata(broker);
    await broker.cluster.createTopics([{ topic: 'new', settings: { 'segment.ms': 8 } }]);
    await broker.reset({ deleteTopics: true });
    expect(broker.warnings).toEqual([]);

    const client = clientOf(broker);
    await client.fetchMetadata([]);
    await addPartitions(client, 'grown', 3);
    for (const topic of ['deleted', 'recreated']) await deleteTopic(client, topic);
    await broker.cluster.createTopics(['new:2', 'recreated']);
    const changes = Object.entries({ 'retention.ms': '9', 'segment.ms': null, 'flush.ms': '8' });
    await alterConfigs(client, { type: 'topic', name: 't' }, new Map(changes));
    const maxBytes = new Map([['message.max.bytes', '9000']]);
    await alterConfigs(client, { type: 'broker', name: 'default' }, maxBytes);
    await updateFeatures(client, new Map([['streams.version', 0]]), { type: 'safe downgrade' });
    await alterQuotas(client, { user: 'a' }, new Map([['producer_byte_rate', 77]]));
    const resource = { resourceType: 'topic', name: 't', patternType: 'literal' } as const;
    const rule = {
      principal: 'User:a',
      host: '*',
      operation: 'read',
      permission: 'allow',
    } as const;
    await createAcls(client, [{ ...resource, ...rule }]);
    await setPassword(client, 'a', { mechanism: 'SCRAM-SHA-256', password: 'secret' });
    await addToken(broker, 'token', HOUR_MS);
    const changed = describeMetadata(broker);
    for (const [name, value] of Object.entries(initial[0] ?? {})) {
      expect(changed[0]).not.toHaveProperty(name, value);
    }
    const snapshot = await broker.snapshot();
    await broker.restore(snapshot);
    expect(broker.warnings).toEqual([]);

    for (const _ of [1, 2]) {
      await broker.reset({ deleteTopics: true });
      expect(describeMetadata(broker)).toEqual(initial);
      await broker.restore(snapshot);
      expect(describeMetadata(broker)).toEqual(changed);
    }
    expect(broker.warnings).toEqual([expect.stringContaining('a reset removes the ACLs')]);
  });

  test('gives a topic that it creates again a higher leader epoch, and empty logs', async () => {
    const broker = await startTwoNodes();
    const getPartition = () => imagesOf(broker)[0]?.topicByName('t')?.partitions.get(0);
    await write(broker, 'a');
    const { replicas = [] } = getPartition() ?? {};
    await broker.moveLeader('t', 0);
    const leaderEpoch = getPartition()?.leaderEpoch ?? Infinity;
    await addPartitions(clientOf(broker), 't', 3);
    await broker.reset();
    expect(getPartition()).toMatchObject({ leader: replicas[0], isr: replicas });
    expect(getPartition()?.leaderEpoch).toBeGreaterThan(leaderEpoch);
    expect(rangesOf(broker)).toEqual(onBothNodes([0, 0, 0]));
  });

  test('replaces a topic that a client creates while the reset has deleted it', async () => {
    const broker = await startOneNode();
    const initial = describeMetadata(broker);
    await addPartitions(clientOf(broker), 't', 2);
    const controller = broker.cluster.runningQuorums[0]?.controller;
    invariant(controller !== undefined, 'the node is a controller');
    const writeRecords = controller.write.bind(controller);
    const intruder = metadataRecord('TopicRecord', 0, {
      name: 't',
      topicId: randomUuid(broker.cluster.platform.random),
    });
    jest
      .spyOn(controller, 'write')
      // The metadata log rejects the first attempt.
      .mockImplementationOnce(() => undefined)
      .mockImplementationOnce((records) => writeRecords([...records, intruder]));
    await broker.reset();
    expect(describeMetadata(broker)).toEqual(initial);
  });

  test('keeps the topics that clients read, unless a snapshot has another id', async () => {
    const broker = await startOneNode({ topics: ['t', 'other'] });
    const getTopic = (name: string) => imagesOf(broker)[0]?.topicByName(name);
    const savedId = getTopic('t')?.id;
    const snapshot = await broker.snapshot();
    const client = clientOf(broker);
    await client.fetchMetadata([]);
    await deleteTopic(client, 't');
    await addPartitions(client, 'other', 2);
    await broker.cluster.createTopics(['t', { topic: 'new', settings: { 'segment.ms': 8 } }]);
    await (await broker.connectConsumer('g', 'reader')).fetch(['t', 'new', 'other']);
    const before = describeMetadata(broker);

    await broker.reset({ deleteTopics: true });
    expect(describeMetadata(broker)).toEqual(before);
    await expect(broker.cluster.createTopics(['new'])).rejects.toThrow('(client "reader")');
    await broker.restore(snapshot);
    expect(getTopic('t')?.id).toBe(savedId);
    expect(getTopic('other')?.partitions.length).toBe(2);
  });
});

test('a reset clears the counters and the history of every node', async () => {
  const broker = await startTwoNodes();
  const nodes = broker.cluster.runningBrokers;
  const quotaResets = nodes.map((node) => jest.spyOn(node, 'resetQuotaUsage'));
  const counterResets = nodes.map(({ services }) => jest.spyOn(services.counters, 'reset'));
  for (const partition of [0, 1]) await write(broker, 'a', partition);
  for (const { quorum } of nodes) quorum.uncleanElections = 3;
  await broker.reset();
  for (const reset of [...quotaResets, ...counterResets]) expect(reset).toHaveBeenCalledTimes(1);
  const left = nodes.map((node) => [
    node.quorum.uncleanElections,
    getObserver(node.services).writes.size,
  ]);
  expect(left).toEqual(onBothNodes([0, 0]));
});

describe('what a client has used of its quota does not count after a reset', () => {
  /** Each sends a large or a small request, and returns whether the broker has throttled it. */
  const REQUESTS = {
    async producer_byte_rate(broker: SimulatedBroker, isLarge: boolean) {
      const value = Buffer.alloc(isLarge ? 50_000 : 1);
      const records = buildBatch([{ timestamp: broker.clock.wallMs(), key: null, value }], {});
      const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
      const channel = await broker.connect('me');
      const response = await channel.request(Produce, 7, { acks: 1, timeoutMs: 1000, topicData });
      return response.throttleTimeMs > 0;
    },
    async controller_mutation_rate(broker: SimulatedBroker, isLarge: boolean) {
      const create = async (name: string, numPartitions: number) => {
        const topic = { name, numPartitions, replicationFactor: 1, assignments: [], configs: [] };
        const channel = await broker.connect('me');
        return channel.request(CreateTopics, 7, { topics: [topic], timeoutMs: 1000 });
      };
      // The request that exceeds this quota succeeds. Only the next one has to wait.
      if (isLarge) await create('large', 5);
      const response = await create('small', 1);
      return response.throttleTimeMs > 0;
    },
  };

  test.each([
    ['producer_byte_rate', 1000],
    ['controller_mutation_rate', 0.1],
  ] as const)('%s', async (key, value) => {
    const broker = await startOneNode();
    const setQuota = () =>
      alterQuotas(clientOf(broker), { 'client-id': 'me' }, new Map([[key, value]]));
    await setQuota();
    expect(await REQUESTS[key](broker, true)).toBe(true);
    await broker.reset();
    await setQuota();
    expect(await REQUESTS[key](broker, false)).toBe(false);
  });
});

test('each part says when it is not ready, also on the second node', async () => {
  const broker = await startTwoNodes();
  const { cluster, clock } = broker;
  const parts = createParts(new RunningNodes(() => cluster.runningBrokers, clock), cluster);
  const producer = await producerOf(broker, 'a');
  await producer.send('a');
  await commit(clientOf(broker), 'a', 1);
  const [, node] = cluster.runningBrokers;
  const [, log] = listLogs(broker);
  const [leaderLog] = new RunningNodes(() => cluster.runningBrokers, clock).usedTopicLogs;
  invariant(node !== undefined && log !== undefined, 'two nodes are running');
  invariant(leaderLog !== undefined, 'the topic has a record');
  expect(node.services.share.coordinator).toBeDefined();
  const groups = node.brokerRole.ensureGroups();
  const transactions = node.brokerRole.ensureTransactions();
  const share = node.brokerRole.loadedShare;
  invariant(share !== undefined, 'the first use has loaded the code of share groups');

  /** Asks the parts while `value` hides a getter of the object's class. */
  const findWith = <T extends object>(
    find: typeof findBlocker,
    object: T,
    name: keyof T & string,
    value: unknown,
  ) => {
    Object.defineProperty(object, name, { value, configurable: true });
    const blocker = find(parts);
    Reflect.deleteProperty(object, name);
    return blocker;
  };
  expect(findRestoreBlocker(parts)).toBeUndefined();
  expect([
    findWith(findBlocker, groups, 'isLoaded', false),
    findWith(findBlocker, transactions.coordinator, 'isLoaded', false),
    findWith(findBlocker, share.coordinator, 'isLoaded', false),
    findWith(findBlocker, node.quorum.metadata, 'image', { offset: 0 }),
    findWith(findBlocker, leaderLog, 'highWatermark', -1),
    findWith(findRestoreBlocker, log, 'reportedEndOffset', 0),
    findWith(findRestoreBlocker, share.leader, 'isIdle', false),
    findWith(findRestoreBlocker, share.persister, 'isIdle', false),
    findWith(findRestoreBlocker, share.groupStates, 'isIdle', false),
  ]).toEqual([
    'node 2 is loading its groups',
    'node 2 is loading its transactions',
    'node 2 is loading the state of share groups',
    'node 2 has not caught up with the metadata',
    'the new leader of t-0 waits for its followers',
    't-0 is being written',
    ...Array(3).fill('node 2 is storing the state of share groups'),
  ]);

  await broker.moveCoordinator({ transactionalId: 'b', to: 1 });
  await broker.moveCoordinator({ transactionalId: 'a', to: 1 });
  const ending = await producerOf(broker, 'b');
  await ending.send('b');
  cluster.node(2).pause();
  const ended = ending.end('commit');
  await clock.sleep(5);
  const blockers = parts.map((part) => part.findBlocker?.()).filter(Boolean);
  expect(blockers).toEqual([
    'the transaction of b is ending',
    expect.stringMatching(/^\w+-\d has no running leader$/),
  ]);
  cluster.node(2).resume();
  await ended;
});

describe('when time passes', () => {
  test('records age from their append on every replica, until a restore or a reset', async () => {
    const broker = await startTwoNodes();
    const { time } = broker.cluster;
    await write(broker, ['old']);
    await broker.advanceTime('5d');
    await write(broker, ['new']);
    await waitForFollowers(broker);
    const snapshot = await broker.snapshot();
    for (const _ of ['before', 'after the restore']) {
      await broker.advanceTime('1d 23h');
      expect(rangesOf(broker)).toEqual(onBothNodes([0, 2, 2]));
      await broker.advanceTime('2h');
      expect(rangesOf(broker)).toEqual(onBothNodes([1, 2, 2]));
      await broker.restore(snapshot);
      expect(time.aheadMs).toBe(5 * 24 * HOUR_MS);
    }
    await broker.reset();
    expect(time.aheadMs).toBe(0);
  });

  test('every replica is compacted, and a restore gives a tombstone no more time', async () => {
    const settings = { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': 24 * HOUR_MS };
    const broker = await startTwoNodes({ topics: [{ topic: 't', settings }] });
    await write(broker, 'ab');
    await broker.produce('t', [{ key: 'a', value: null }]);
    await waitForFollowers(broker);
    const snapshot = await broker.snapshot();
    await broker.advanceTime('23h');
    expect(await contents(broker)).toEqual(['0:a', '1:b', '2:null']);
    await broker.advanceTime('24h');
    expect(await contents(broker)).toEqual(['1:b', '2:null']);
    const dirtyOffsets = () => listLogs(broker).map(({ segments }) => segments.firstDirtyOffset);
    expect(dirtyOffsets()).toEqual(onBothNodes(3));
    await broker.restore(await broker.snapshot());
    expect(dirtyOffsets()).toEqual(onBothNodes(3));

    await broker.restore(snapshot);
    await broker.advanceTime('49h');
    expect(await contents(broker)).toEqual(['1:b']);
  });

  test('delegation tokens and the state of producers expire', async () => {
    const broker = await startOneNode();
    await addToken(broker, 'short', 20 * HOUR_MS);
    await addToken(broker, 'long', 30 * HOUR_MS);
    const producer = await producerOf(broker, 'a');
    await producer.send('a');
    await producer.end('commit');
    const countBoth = () => [
      imagesOf(broker)[0]?.tokensById.size,
      listLogs(broker)[0]?.activeProducers().length,
    ];
    await broker.advanceTime('13h');
    expect(countBoth()).toEqual([2, 1]);
    await broker.advanceTime('13h');
    expect(countBoth()).toEqual([1, 0]);
  });
});

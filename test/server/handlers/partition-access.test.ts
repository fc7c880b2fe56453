/** How Produce, Fetch and ListOffsets use partitions, files and the worker thread. */
import { deferred } from '../../../src/base/deferred';
import { ZERO_UUID } from '../../../src/base/ids';
import { wallMs } from '../../../src/base/times';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import type { Disk } from '../../../src/platform/platform';
import type { RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { DeleteRecords } from '../../../src/protocol/apis/delete-records';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { OffsetForLeaderEpoch } from '../../../src/protocol/apis/offset-for-leader-epoch';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { walkBatches } from '../../../src/protocol/records/batches';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';
import { readAllRecords } from '../../../src/protocol/records/record';
import { appendTransactionMarker } from '../../../src/replication/partition/transaction-marker';
import { Change } from '../../../src/replication/purgatory';
import { LATEST_TIMESTAMP } from '../../../src/storage/log/log';
import { DataFile } from '../../../src/storage/segment/data-file';
import { coldDisk } from '../../storage/cold-disk';
import { message, messages, TIME, VALUES } from '../../support/message-sets';
import { testSettings } from '../../support/settings';
import { DataBroker, idOf, type TopicSpec } from '../support/data-broker';

type FetchRequest = RequestDraft<typeof Fetch>;
type Wanted = Partial<FetchRequest['topics'][number]['partitions'][number]>;

const TOPIC_ID = idOf(5);
const REPLICATED = { replicas: [1, 2] };
const FOLLOWER = { replicaState: { replicaId: 2, replicaEpoch: 12 } };
/** The worker thread validates and searches a batch that has this value compressed. */
const LONG_VALUE = 'x'.repeat(1_100_000);

const batchOf = (values: readonly (string | null)[], options?: BatchOptions): Buffer =>
  buildBatch(
    values.map((value) => ({ timestamp: TIME, key: 'k', value })),
    options,
  );

function valuesIn(records: Buffer | null | undefined): string[] {
  const bytes = records ?? Buffer.alloc(0);
  const values: string[] = [];
  walkBatches(bytes, 0, bytes.length, (position) => {
    values.push(...readAllRecords(bytes, position).map(({ value }) => `${value}`.slice(0, 5)));
  });
  return values;
}

const fetchRequest = (wanted: readonly Wanted[], more: Partial<FetchRequest> = {}) => ({
  maxWaitMs: 0,
  minBytes: 1,
  topics: [
    {
      topic: 't',
      topicId: TOPIC_ID,
      partitions: wanted.map((one) => ({
        partition: 0,
        fetchOffset: 0n,
        partitionMaxBytes: 1e6,
        ...one,
      })),
    },
  ],
  ...more,
});

/** A broker with the topic `t`. */
async function start(topic: Partial<TopicSpec> = {}, disk?: Disk) {
  const broker = await DataBroker.start([{ name: 't', id: TOPIC_ID, ...topic }], disk);
  Object.assign(broker.services, { unsentBytes: () => broker.server.unsentBytes });
  const client = await broker.connect();
  const partition = broker.replicas.get('t', 0);
  if (partition === undefined) throw new Error('the partition is missing');
  return {
    broker,
    client,
    partition,
    useSettings(settings: Record<string, string | number>): void {
      Object.assign(broker.services, { settings: testSettings(settings) });
    },
    /** Sends all batches in one request. */
    async produce(batches: readonly Buffer[]) {
      const partitionData = batches.map((records) => ({ index: 0, records }));
      const topicData = [{ name: 't', topicId: ZERO_UUID, partitionData }];
      const request = { transactionalId: null, acks: 1, timeoutMs: 1000, topicData };
      return (await broker.ask(client, Produce, 12, request)).responses[0]?.partitionResponses;
    },
    async fetch(version: number, wanted: readonly Wanted[], more?: Partial<FetchRequest>) {
      const response = await broker.ask(client, Fetch, version, fetchRequest(wanted, more), 200);
      return response.responses.flatMap(({ partitions }) => partitions);
    },
    async findOffset(timestamp: number, replicaId = -1, currentLeaderEpoch = -1) {
      const partitions = [{ partitionIndex: 0, currentLeaderEpoch, timestamp: BigInt(timestamp) }];
      const request = { replicaId, topics: [{ name: 't', partitions }] };
      return (await broker.ask(client, ListOffsets, 7, request)).topics[0]?.partitions[0];
    },
    changeLeader: (leader: number) =>
      broker.publishImage([
        metadataRecord('PartitionChangeRecord', 0, { topicId: TOPIC_ID, partitionId: 0, leader }),
      ]),
  };
}

// A slice that is not released keeps its file open forever.
const slice = jest.spyOn(DataFile.prototype, 'slice');
const sliceReleased = jest.spyOn(DataFile.prototype, 'sliceReleased');

afterEach(() => {
  const counts = [slice, sliceReleased].map((spy) => spy.mock.calls.length);
  jest.clearAllMocks();
  expect(counts[1]).toBe(counts[0]);
});

describe('Produce', () => {
  test('keeps the order of the batches if the worker thread validates one of them', async () => {
    const { broker, produce, fetch } = await start();
    const offload = jest.spyOn(broker.machine.offload, 'run');
    const large = batchOf([LONG_VALUE], { compression: 'gzip' });
    expect(await produce([batchOf(['first']), large, batchOf(['last'])])).toMatchObject(
      [0, 1, 2].map((baseOffset) => ({ errorCode: Errors.NONE, baseOffset })),
    );
    expect(offload).toHaveBeenCalledTimes(2);
    expect(valuesIn((await fetch(12, [{}]))[0]?.records)).toEqual(['first', 'xxxxx', 'last']);
  });

  test('with acks=1 responds only after a required flush, whatever its timeout', async () => {
    const { broker, client, partition } = await start();
    const ackResult = jest.spyOn(partition, 'leaderAckResult').mockReturnValue(undefined);
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(['a', 'b']) }] }];
    client.send(Produce, 12, { transactionalId: null, acks: 1, timeoutMs: 1, topicData });
    await broker.world.advance(5000);
    expect(client.responses()).toEqual([]);
    expect(ackResult).toHaveBeenLastCalledWith(1);
    ackResult.mockRestore();
    partition.watchers.changed(Change.flushed);
    await broker.world.advance(10);
    expect(client.response(Produce, 12).responses).toMatchObject([
      { partitionResponses: [{ errorCode: Errors.NONE, baseOffset: 0 }] },
    ]);
  });

  test('with acks=all fails as soon as another broker becomes the leader', async () => {
    const { broker, client, changeLeader } = await start(REPLICATED);
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
    client.send(Produce, 12, { transactionalId: null, acks: -1, timeoutMs: 9000, topicData });
    await broker.world.advance(10);
    await changeLeader(2);
    await broker.world.advance(10);
    expect(client.response(Produce, 12).responses).toMatchObject([
      { partitionResponses: [{ errorCode: Errors.NOT_LEADER_OR_FOLLOWER }] },
    ]);
  });
});

describe('Produce with acks=all', () => {
  const requestFor = (indexes: readonly number[], acks = -1) => {
    const partitionData = indexes.map((index) => ({ index, records: batchOf(['a', 'b']) }));
    const topicData = [{ name: 't', partitionData }];
    return { transactionalId: null, acks, timeoutMs: 1000, topicData };
  };
  const codesIn = ({ responses }: ResponseOf<typeof Produce>) =>
    responses.flatMap((topic) => topic.partitionResponses.map(({ errorCode }) => errorCode));

  test('waits for each partition, and times out only for those that lag', async () => {
    const { broker, fetch } = await start({ ...REPLICATED, partitions: 2 });
    const producer = await broker.connect();
    producer.send(Produce, 12, requestFor([0, 9, 1]));
    await broker.world.advance(10);
    await fetch(17, [{ partition: 1, fetchOffset: 2n }], FOLLOWER);
    expect(producer.responses()).toEqual([]);
    await broker.world.advance(1000);
    expect(codesIn(producer.response(Produce, 12))).toEqual([
      Errors.REQUEST_TIMED_OUT,
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
      Errors.NONE,
    ]);
  });

  test('lets the next request append, and stops waiting if the connection closes', async () => {
    const { broker, client, partition } = await start(REPLICATED);
    client.send(Produce, 12, requestFor([0]));
    client.send(Produce, 12, requestFor([0]));
    await broker.world.advance(10);
    expect([partition.endOffset, broker.services.purgatory.count]).toEqual([4, 2]);
    client.link.destroy();
    await broker.world.advance(10);
    expect(broker.services.purgatory.count).toBe(0);
  });

  test('fails if the topic is deleted while it waits', async () => {
    const { broker, client } = await start(REPLICATED);
    client.send(Produce, 12, requestFor([0]));
    await broker.world.advance(10);
    await broker.publishImage([metadataRecord('RemoveTopicRecord', 0, { topicId: TOPIC_ID })]);
    await broker.world.advance(10);
    expect(codesIn(client.response(Produce, 12))).toEqual([Errors.UNKNOWN_TOPIC_OR_PARTITION]);
  });

  test('fails if the ISR shrinks during the validation, whereas acks=1 succeeds', async () => {
    const settings = { 'min.insync.replicas': '2' };
    const { broker, client, partition } = await start({ ...REPLICATED, settings });
    const { offload } = broker.machine;
    const run = offload.run.bind(offload);
    const released = deferred();
    jest.spyOn(offload, 'run').mockImplementation(async (task, input) => {
      await released.promise;
      return run(task, input);
    });
    const partitionData = [{ index: 0, records: batchOf([LONG_VALUE], { compression: 'gzip' }) }];
    client.send(Produce, 12, { ...requestFor([]), topicData: [{ name: 't', partitionData }] });
    await broker.world.advance(10);
    const change = { topicId: TOPIC_ID, partitionId: 0, isr: [1] };
    await broker.publishImage([metadataRecord('PartitionChangeRecord', 0, change)]);
    released.resolve();
    await broker.world.advance(100);
    expect(codesIn(client.response(Produce, 12))).toEqual([Errors.NOT_ENOUGH_REPLICAS]);
    expect(partition.endOffset).toBe(0);
    expect(codesIn(await broker.ask(client, Produce, 12, requestFor([0], 1)))).toEqual([0]);
  });
});

describe('the Fetch of a follower', () => {
  test('reports its progress once, even if it waits', async () => {
    const { broker, partition, produce, fetch, changeLeader } = await start(REPLICATED);
    for (const leader of [2, 1]) await changeLeader(leader);
    await produce([batchOf(['a', 'b', 'c'])]);
    const read = jest.spyOn(partition, 'readForFollower');
    const position = { fetchOffset: 3n, currentLeaderEpoch: 2, lastFetchedEpoch: 2 };
    await fetch(17, [{ ...position, logStartOffset: 1 }], { ...FOLLOWER, maxWaitMs: 50 });
    const expected = {
      fetchOffset: 3n,
      leaderEpoch: 2,
      lastFetchedEpoch: 2,
      startOffset: 1,
      brokerEpoch: 12,
      isLeaderRequired: true,
      maxBytes: 1e6,
      isAtLeastOneBatch: true,
      upTo: 'end',
    };
    expect(read.mock.calls).toEqual([
      [2, { ...expected, isFirstRead: true }],
      [2, { ...expected, isFirstRead: false }],
    ]);
    expect(broker.replicas.get('t', 0)?.highWatermark).toBe(3);
  });

  test('learns at once where its log diverges', async () => {
    const { produce, fetch } = await start(REPLICATED);
    await produce([batchOf(['a', 'b'])]);
    const wanted = { fetchOffset: 5n, lastFetchedEpoch: 0 };
    expect(await fetch(17, [wanted], { ...FOLLOWER, maxWaitMs: 9000 })).toMatchObject([
      { errorCode: Errors.NONE, divergingEpoch: { epoch: 0, endOffset: 2 } },
    ]);
  });

  test('counts as replication', async () => {
    const { broker, produce, fetch } = await start(REPLICATED);
    const records = batchOf(['a']);
    await produce([records]);
    await fetch(17, [{}], FOLLOWER);
    expect(broker.services.counters.topics.get('t')).toMatchObject({
      bytesOut: 0,
      replicationBytesOut: records.length,
    });
  });
});

describe('a consumer in the rack of a follower', () => {
  async function startWithRacks(isFenced = false) {
    const node = await start(REPLICATED);
    const selector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';
    node.useSettings({ 'replica.selector.class': selector });
    await node.produce([batchOf(['a', 'b'])]);
    await node.fetch(17, [{ fetchOffset: 2n, logStartOffset: 0 }], FOLLOWER);
    const registration = metadataRecord('RegisterBrokerRecord', 3, {
      brokerId: 2,
      brokerEpoch: 12,
      incarnationId: idOf(2),
      endPoints: [{ name: 'PLAINTEXT', host: 'other', port: 9092, securityProtocol: 0 }],
      features: [],
      rack: 'east',
      fenced: isFenced,
      logDirs: [idOf(99)],
    });
    await node.broker.publishImage([registration]);
    return node;
  }
  const inRack = { rackId: 'east', maxWaitMs: 9000 };

  test('is sent there at once, without records', async () => {
    const { fetch } = await startWithRacks();
    const [result] = await fetch(12, [{}], inRack);
    expect(result).toMatchObject({ errorCode: 0, preferredReadReplica: 2, highWatermark: 2 });
    expect(valuesIn(result?.records)).toEqual([]);
    expect(await fetch(12, [{ currentLeaderEpoch: 4 }], inRack)).toMatchObject([
      { errorCode: Errors.UNKNOWN_LEADER_EPOCH, preferredReadReplica: -1 },
    ]);
  });

  test.each(['the follower is fenced', 'there is no selector'])(
    'reads from the leader if %s',
    async (reason) => {
      const { fetch, useSettings } = await startWithRacks(reason === 'the follower is fenced');
      if (reason === 'there is no selector') useSettings({});
      const [result] = await fetch(12, [{}], inRack);
      expect([result?.preferredReadReplica, valuesIn(result?.records)]).toEqual([-1, ['a', 'b']]);
    },
  );
});

describe('the Fetch of a consumer', () => {
  test.each([12, 13])('in version %i removes partitions from its session', async (version) => {
    const { broker, client, produce, fetch } = await start({ partitions: 2 });
    const first = fetchRequest([{}, { partition: 1 }], { sessionEpoch: 0 });
    const { sessionId } = await broker.ask(client, Fetch, version, first);
    await produce([batchOf(['a'])]);
    const forgottenTopicsData = [{ topic: 't', topicId: TOPIC_ID, partitions: [0] }];
    const next = { sessionId, sessionEpoch: 1, forgottenTopicsData };
    const response = await broker.ask(client, Fetch, version, fetchRequest([], next));
    expect(response).toMatchObject({ errorCode: Errors.NONE, sessionId, responses: [] });
    const again = await fetch(version, [{}], { sessionId, sessionEpoch: 2 });
    expect(again.map(({ records }) => valuesIn(records))).toEqual([['a']]);
  });

  test('is limited by fetch.max.bytes and ottla.fetch.max.wait.ms', async () => {
    const { produce, fetch, useSettings } = await start();
    useSettings({ 'fetch.max.bytes': 1024, 'ottla.fetch.max.wait.ms': 50 });
    expect(await fetch(12, [{}], { maxWaitMs: 9000 })).toMatchObject([{ highWatermark: 0 }]);
    await produce(['a', 'b'].map((letter) => batchOf([letter.repeat(800)])));
    expect(valuesIn((await fetch(12, [{}]))[0]?.records)).toEqual(['aaaaa']);
  });

  test('releases what it has read before it waits for more', async () => {
    const { produce, fetch } = await start();
    await produce([batchOf(['a'])]);
    const [result] = await fetch(12, [{}], { minBytes: 5000, maxWaitMs: 50 });
    expect(valuesIn(result?.records)).toEqual(['a']);
    expect(slice).toHaveBeenCalledTimes(2);
  });

  test('releases what it has read if it exceeds its quota', async () => {
    const { broker, client, produce } = await start();
    await produce([batchOf(['x'.repeat(5000)])]);
    const entity = [{ entityType: 'user', entityName: 'ANONYMOUS' }];
    const quota = { entity, key: 'consumer_byte_rate', value: 10, remove: false };
    await broker.publishImage([metadataRecord('ClientQuotaRecord', 0, quota)]);
    const response = await broker.ask(client, Fetch, 12, fetchRequest([{}]));
    expect(response.responses).toEqual([]);
    expect(slice).toHaveBeenCalledTimes(1);
  });

  test('needs the leader only before version 11', async () => {
    const { fetch, changeLeader } = await start(REPLICATED);
    await changeLeader(2);
    expect(await fetch(10, [{}])).toMatchObject([{ errorCode: Errors.NOT_LEADER_OR_FOLLOWER }]);
    expect(await fetch(11, [{}])).toMatchObject([{ errorCode: Errors.NONE }]);
  });
});

describe('an old consumer', () => {
  test('gets messages in the format of its version, from its offset on', async () => {
    const { produce, fetch } = await start();
    await produce([batchOf(VALUES)]);
    for (const [version, magic] of [0, 0, 1, 1].entries()) {
      expect(await fetch(version, [{}])).toMatchObject([{ records: messages(magic) }]);
    }
    expect(await fetch(3, [{ fetchOffset: 2n }])).toMatchObject([{ records: message(1, 2, 'c') }]);
  });

  test('gets past a transaction marker that fills its limit', async () => {
    const { partition, produce, fetch } = await start();
    const marker = { producerId: 7, producerEpoch: 1, coordinatorEpoch: 0, transactionVersion: 2 };
    appendTransactionMarker(partition, { ...marker, outcome: 'abort' }, wallMs(TIME));
    await produce([batchOf(['a'])]);
    expect(await fetch(3, [{ partitionMaxBytes: 80 }])).toMatchObject([
      { errorCode: Errors.NONE, records: message(1, 1, 'a') },
    ]);
  });

  test('gets its messages at once if another partition has only a marker', async () => {
    const { broker, produce, fetch } = await start({ partitions: 2 });
    await produce([batchOf(['a'])]);
    const other = broker.replicas.get('t', 1);
    if (other === undefined) throw new Error('the partition is missing');
    const marker = { producerId: 7, producerEpoch: 1, coordinatorEpoch: 0, transactionVersion: 2 };
    appendTransactionMarker(other, { ...marker, outcome: 'abort' }, wallMs(TIME));
    expect(await fetch(3, [{}, { partition: 1 }], { maxWaitMs: 9000 })).toMatchObject([
      { partitionIndex: 0, records: message(1, 0, 'a') },
      { partitionIndex: 1, errorCode: Errors.NONE, records: Buffer.alloc(0) },
    ]);
  });

  test('gets an error if the topic forbids the conversion', async () => {
    const settings = { 'message.downconversion.enable': 'false' };
    const { produce, fetch } = await start({ settings });
    await produce([batchOf(['a'])]);
    expect(await fetch(3, [{}])).toMatchObject([{ errorCode: Errors.UNSUPPORTED_VERSION }]);
  });

  test('gets nothing while unsent responses take too much memory', async () => {
    const { broker, produce, fetch } = await start();
    await produce([batchOf(['a'])]);
    Object.assign(broker.services, { unsentBytes: () => 129 * 1024 * 1024 });
    expect(await fetch(3, [{}])).toMatchObject([{ errorCode: 0, records: Buffer.alloc(0) }]);
  });
});

test('Fetch and ListOffsets load records that are not in the page cache', async () => {
  const { disk, state, evict } = coldDisk();
  const { broker, produce, fetch, findOffset } = await start({}, disk);
  await produce([batchOf(['a']), batchOf(['b'])]);
  const forget = async () => {
    await broker.world.advance(3000);
    evict();
  };
  await forget();
  expect(await findOffset(TIME)).toMatchObject({ errorCode: Errors.NONE, offset: 0 });
  await produce([batchOf(['c'])]);
  await forget();
  expect(valuesIn((await fetch(12, [{}]))[0]?.records)).toEqual(['a', 'b', 'c']);
  expect(state.blockingReads).toEqual([]);
});

describe('ListOffsets', () => {
  test('searches a large batch on the worker thread, and skips its deleted records', async () => {
    const { broker, client, produce, findOffset } = await start();
    const records = [10, 30, 20].map((timestamp) => ({ timestamp, value: 'x'.repeat(400_000) }));
    await produce([
      buildBatch(records, { compression: 'gzip' }),
      buildBatch([{ timestamp: 40, value: 'later' }]),
    ]);
    expect(await findOffset(25)).toMatchObject({ errorCode: 0, offset: 1, timestamp: 30n });
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 2n }] }];
    await broker.ask(client, DeleteRecords, 2, { topics, timeoutMs: 1000 });
    expect(await findOffset(25)).toMatchObject({ errorCode: 0, offset: 3, timestamp: 40n });
  });

  test('shows only replicas the records above the high watermark', async () => {
    const { produce, findOffset } = await start(REPLICATED);
    await produce([batchOf(['a', 'b'])]);
    expect(await findOffset(LATEST_TIMESTAMP)).toMatchObject({ offset: 0 });
    expect(await findOffset(LATEST_TIMESTAMP, 2)).toMatchObject({ offset: 2 });
  });

  test('returns no latest offset until a new leader has a current high watermark', async () => {
    const { broker, client, produce, fetch, findOffset, changeLeader } = await start(REPLICATED);
    await produce([batchOf(['a', 'b'])]);
    await changeLeader(2);
    // Only a debugging consumer may ask a follower.
    expect(await findOffset(LATEST_TIMESTAMP, -2)).toMatchObject({ errorCode: 0, offset: 2 });
    await changeLeader(1);
    const partitions = [{ partitionIndex: 0, timestamp: BigInt(LATEST_TIMESTAMP) }];
    const request = { replicaId: -1, topics: [{ name: 't', partitions }] };
    const latest = async (version: number) =>
      (await broker.ask(client, ListOffsets, version, request)).topics[0]?.partitions[0];
    expect(await latest(4)).toMatchObject({ errorCode: Errors.LEADER_NOT_AVAILABLE });
    expect(await latest(5)).toMatchObject({ errorCode: Errors.OFFSET_NOT_AVAILABLE });
    await fetch(17, [{ fetchOffset: 2n }], FOLLOWER);
    expect(await latest(4)).toMatchObject({ errorCode: 0, offset: 2, leaderEpoch: 2 });
  });
});

test('ListOffsets and OffsetForLeaderEpoch need the leader and its current epoch', async () => {
  const { broker, client, findOffset, changeLeader } = await start(REPLICATED);
  const errorCodesFor = async (currentLeaderEpoch: number) => {
    const partitions = [{ partition: 0, currentLeaderEpoch, leaderEpoch: 0 }];
    const request = { topics: [{ topic: 't', partitions }] };
    const { topics } = await broker.ask(client, OffsetForLeaderEpoch, 4, request);
    const found = await findOffset(LATEST_TIMESTAMP, -1, currentLeaderEpoch);
    return [topics[0]?.partitions[0]?.errorCode, found?.errorCode];
  };
  await changeLeader(2);
  expect(await errorCodesFor(1)).toEqual(Array(2).fill(Errors.NOT_LEADER_OR_FOLLOWER));
  await changeLeader(1);
  expect(await errorCodesFor(1)).toEqual(Array(2).fill(Errors.FENCED_LEADER_EPOCH));
  expect(await errorCodesFor(2)).toEqual(Array(2).fill(Errors.NONE));
  expect(await errorCodesFor(3)).toEqual(Array(2).fill(Errors.UNKNOWN_LEADER_EPOCH));
});

test('DeleteRecords responds as soon as the follower has deleted the records too', async () => {
  const { broker, produce, fetch } = await start(REPLICATED);
  await produce([batchOf(['a', 'b', 'c'])]);
  await fetch(17, [{ fetchOffset: 3n, logStartOffset: 0 }], FOLLOWER);
  const admin = await broker.connect();
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 2n }] }];
  admin.send(DeleteRecords, 2, { topics, timeoutMs: 9000 });
  await fetch(17, [{ fetchOffset: 3n, logStartOffset: 1 }], FOLLOWER);
  expect(admin.responses()).toEqual([]);
  await fetch(17, [{ fetchOffset: 3n, logStartOffset: 2 }], FOLLOWER);
  expect(admin.response(DeleteRecords, 2).topics).toEqual([
    { name: 't', partitions: [{ partitionIndex: 0, lowWatermark: 2, errorCode: Errors.NONE }] },
  ]);
});

test('OffsetForLeaderEpoch returns the latest epoch that is not newer than the given', async () => {
  const { broker, client, produce, changeLeader } = await start(REPLICATED);
  await produce([batchOf(['a', 'b', 'c'])]);
  for (const leader of [2, 1]) await changeLeader(leader);
  await produce([batchOf(['d'])]);
  const partitions = [{ partition: 0, currentLeaderEpoch: 2, leaderEpoch: 1 }];
  const request = { topics: [{ topic: 't', partitions }] };
  const { topics } = await broker.ask(client, OffsetForLeaderEpoch, 4, request);
  expect(topics[0]?.partitions).toMatchObject([{ errorCode: 0, leaderEpoch: 0, endOffset: 3 }]);
});

test('DeleteRecords waits for each partition, and fails if its leader changes', async () => {
  const { broker, client, fetch, changeLeader } = await start({ ...REPLICATED, partitions: 2 });
  const partitionData = [0, 1].map((index) => ({ index, records: batchOf(['a', 'b']) }));
  const topicData = [{ name: 't', partitionData }];
  await broker.ask(client, Produce, 12, {
    transactionalId: null,
    acks: 1,
    timeoutMs: 1,
    topicData,
  });
  const atEnd = { fetchOffset: 2n, logStartOffset: 0 };
  await fetch(17, [atEnd, { ...atEnd, partition: 1 }], FOLLOWER);
  const admin = await broker.connect();
  const partitions = [0, 1, 9].map((partitionIndex) => ({ partitionIndex, offset: 1n }));
  admin.send(DeleteRecords, 2, { topics: [{ name: 't', partitions }], timeoutMs: 9000 });
  await broker.world.advance(10);
  expect(await fetch(17, [{ ...atEnd, partition: 1, logStartOffset: 1 }], FOLLOWER)).toMatchObject([
    { logStartOffset: 1, highWatermark: 2 },
  ]);
  expect(admin.responses()).toEqual([]);
  await changeLeader(2);
  await broker.world.advance(10);
  expect(admin.response(DeleteRecords, 2).topics[0]?.partitions).toEqual([
    { partitionIndex: 0, lowWatermark: -1, errorCode: Errors.NOT_LEADER_OR_FOLLOWER },
    { partitionIndex: 1, lowWatermark: 1, errorCode: Errors.NONE },
    { partitionIndex: 9, lowWatermark: -1, errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION },
  ]);
});

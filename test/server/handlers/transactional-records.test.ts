/** Transactional records in Produce, Fetch and ListOffsets (KIP-98, KIP-890). */
import { deferred } from '../../../src/base/deferred';
import { ZERO_UUID } from '../../../src/base/ids';
import { wallMs } from '../../../src/base/times';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import type { RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { DescribeProducers } from '../../../src/protocol/apis/describe-producers';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { Produce } from '../../../src/protocol/apis/produce';
import { type ErrorCode, Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { readAllRecords } from '../../../src/protocol/records/record';
import { appendTransactionMarker } from '../../../src/replication/partition/transaction-marker';
import { LATEST_TIMESTAMP } from '../../../src/storage/log/log';
import { testSettings } from '../../support/settings';
import { useTinyTurns } from '../../support/tiny-turns';
import { DataBroker } from '../support/data-broker';
import type { RawClient } from '../support/raw-client';

const LATEST = 12;
const PRODUCER_ID = 7;

interface BatchSpec {
  readonly sequence?: number;
  readonly epoch?: number;
  readonly producerId?: number;
  readonly indexes?: readonly number[];
}

const recordsOf = ({ sequence = 0, epoch = 0, producerId = PRODUCER_ID }: BatchSpec): Buffer =>
  buildBatch([{ timestamp: 1000 + sequence, value: `${producerId}:${sequence}` }], {
    producerId,
    producerEpoch: epoch,
    baseSequence: sequence,
    isTransactional: true,
  });

const requestOf = (sent: BatchSpec): RequestDraft<typeof Produce> => ({
  transactionalId: 'orders',
  acks: -1,
  timeoutMs: 1000,
  topicData: [
    {
      name: 't',
      topicId: ZERO_UUID,
      partitionData: (sent.indexes ?? [0]).map((index) => ({ index, records: recordsOf(sent) })),
    },
  ],
});

const responsesOf = (response: ResponseOf<typeof Produce>) =>
  response.responses.flatMap(({ partitionResponses }) => partitionResponses);

async function broker(): Promise<{ node: DataBroker; client: RawClient }> {
  const node = await DataBroker.start([{ name: 't', partitions: 3 }]);
  return { node, client: await node.connect() };
}

async function produce(node: DataBroker, client: RawClient, sent: BatchSpec, version = LATEST) {
  const [first] = responsesOf(await node.ask(client, Produce, version, requestOf(sent), 500));
  return first;
}

/** Writes a transaction marker, as the coordinator does. */
function end(node: DataBroker, outcome: 'commit' | 'abort', epoch: number, producerId = 7) {
  const partition = node.replicas.get('t', 0);
  if (partition === undefined) throw new Error('the partition is missing');
  const marker = { producerId, producerEpoch: epoch, outcome, coordinatorEpoch: 0 };
  const ended = appendTransactionMarker(
    partition,
    { ...marker, transactionVersion: 2 },
    wallMs(5000),
  );
  expect(ended).toMatchObject({ kind: 'appended' });
}

const fetchRequest = (more: Partial<RequestDraft<typeof Fetch>> = {}, fetchOffset = 0n) => ({
  maxWaitMs: 0,
  minBytes: 1,
  isolationLevel: 1,
  topics: [
    {
      topic: 't',
      topicId: ZERO_UUID,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1e6 }],
    },
  ],
  ...more,
});

async function fetchPartition(
  node: DataBroker,
  client: RawClient,
  isolationLevel: number,
  from = 0n,
) {
  const request = fetchRequest({ isolationLevel }, from);
  const response = await node.ask(client, Fetch, LATEST, request);
  return response.responses?.[0]?.partitions[0];
}

describe('the first batch of a transaction in a partition', () => {
  test.each([
    [3, 'verify'],
    [11, 'verify'],
    [12, 'add'],
  ] as const)('makes Produce %i %s the partition at the coordinator', async (version, how) => {
    const { node, client } = await broker();
    const response = await node.ask(client, Produce, version, requestOf({ indexes: [0, 2] }), 500);
    expect(responsesOf(response)).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }]);
    const producer = { transactionalId: 'orders', producerId: PRODUCER_ID, producerEpoch: 0 };
    expect(node.coordinator.calls).toEqual([{ how, producer, partitions: ['t-0', 't-2'] }]);
  });

  test('is the only one that needs the coordinator', async () => {
    const { node, client } = await broker();
    await produce(node, client, { sequence: 0 });
    await produce(node, client, { sequence: 1 });
    expect(node.coordinator.calls).toHaveLength(1);
    await node.ask(client, Produce, LATEST, requestOf({ sequence: 0, indexes: [1] }), 500);
    expect(node.coordinator.calls.map(({ partitions }) => partitions)).toEqual([['t-0'], ['t-1']]);
    end(node, 'commit', 1);
    await produce(node, client, { sequence: 0, epoch: 1 });
    expect(node.coordinator.calls).toHaveLength(3);
  });

  test.each([
    ['without this partition', Errors.TRANSACTION_ABORTABLE, 10, Errors.INVALID_TXN_STATE],
    ['without this partition', Errors.TRANSACTION_ABORTABLE, 11, Errors.TRANSACTION_ABORTABLE],
    ['without this partition', Errors.TRANSACTION_ABORTABLE, 12, Errors.TRANSACTION_ABORTABLE],
    ['fenced', Errors.PRODUCER_FENCED, 12, Errors.INVALID_PRODUCER_EPOCH],
    ['unknown', Errors.INVALID_PRODUCER_ID_MAPPING, 9, Errors.INVALID_PRODUCER_ID_MAPPING],
    ['on an unreachable coordinator', Errors.NETWORK_EXCEPTION, 12, Errors.NOT_ENOUGH_REPLICAS],
    [
      'on a loading coordinator',
      Errors.COORDINATOR_LOAD_IN_PROGRESS,
      9,
      Errors.NOT_ENOUGH_REPLICAS,
    ],
    ['on another coordinator', Errors.NOT_COORDINATOR, 12, Errors.NOT_ENOUGH_REPLICAS],
    ['on no coordinator', Errors.COORDINATOR_NOT_AVAILABLE, 11, Errors.NOT_ENOUGH_REPLICAS],
    ['still ending', Errors.CONCURRENT_TRANSACTIONS, 11, Errors.NOT_ENOUGH_REPLICAS],
    ['still ending', Errors.CONCURRENT_TRANSACTIONS, 12, Errors.CONCURRENT_TRANSACTIONS],
  ] satisfies readonly (readonly [string, ErrorCode, number, ErrorCode])[])(
    'is not appended if the transaction is %s (error %i); Produce %i returns %i',
    async (_, coordinatorError, version, errorCode) => {
      const { node, client } = await broker();
      node.coordinator.says = () => coordinatorError;
      expect(await produce(node, client, {}, version)).toMatchObject({
        errorCode,
        baseOffset: -1,
      });
      expect(node.replicas.get('t', 0)?.endOffset).toBe(0);
      // The broker retries every 20 ms for 100 ms, and only if the client cannot.
      const isRetried = errorCode === Errors.CONCURRENT_TRANSACTIONS;
      expect(node.coordinator.calls).toHaveLength(isRetried ? 6 : 1);
    },
  );

  test('gets the reason why the coordinator cannot verify its transaction', async () => {
    const { node, client } = await broker();
    node.coordinator.says = () => Errors.NOT_COORDINATOR;
    expect(await produce(node, client, {})).toMatchObject({
      errorMessage: 'The coordinator cannot verify the transaction yet: NOT_COORDINATOR.',
    });
  });

  test('can be rejected for one partition and appended to another', async () => {
    const { node, client } = await broker();
    node.coordinator.says = (_, partition) =>
      partition === 't-1' ? Errors.TRANSACTION_ABORTABLE : Errors.NONE;
    const response = await node.ask(client, Produce, LATEST, requestOf({ indexes: [0, 1] }), 500);
    expect(responsesOf(response)).toMatchObject([
      { errorCode: Errors.NONE, baseOffset: 0 },
      { errorCode: Errors.TRANSACTION_ABORTABLE, baseOffset: -1 },
    ]);
  });

  test('waits if the previous transaction of the producer is still ending', async () => {
    const { node, client } = await broker();
    node.coordinator.says = (_, partition) =>
      partition === 't-1' && node.coordinator.calls.length < 3
        ? Errors.CONCURRENT_TRANSACTIONS
        : Errors.NONE;
    const response = await node.ask(client, Produce, LATEST, requestOf({ indexes: [0, 1] }), 500);
    expect(responsesOf(response)).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }]);
    expect(node.coordinator.calls.map(({ partitions }) => partitions)).toEqual(
      Array(3).fill(['t-0', 't-1']),
    );
  });

  describe('while the response of the coordinator is on its way', () => {
    const abortWith = (epoch: number) => async (node: DataBroker) => end(node, 'abort', epoch);
    const moveLeader = (node: DataBroker) => {
      const change = { topicId: node.idOf('t'), partitionId: 0, leader: 2 };
      return node.publishImage([metadataRecord('PartitionChangeRecord', 0, change)]);
    };
    const recreate = async (node: DataBroker) => {
      const removal = metadataRecord('RemoveTopicRecord', 0, { topicId: node.idOf('t') });
      await node.publishImage([removal]);
      await node.createTopics([{ name: 't' }]);
    };

    test.each([
      ['its transaction is aborted', 11, 'INVALID_TXN_STATE', abortWith(0)],
      ['its transaction is aborted', 12, 'INVALID_PRODUCER_EPOCH', abortWith(1)],
      ['the previous transaction ends', 12, 'NONE', abortWith(0)],
      ['the leader changes', 12, 'NOT_LEADER_OR_FOLLOWER', moveLeader],
      ['the topic is recreated', 12, 'INVALID_TXN_STATE', recreate],
      ['the topic is recreated', 13, 'UNKNOWN_TOPIC_ID', recreate],
    ] as const)('if %s, Produce %i returns %s', async (_, version, error, change) => {
      const { node, client } = await broker();
      const released = deferred();
      node.coordinator.waitsFor = released.promise;
      const partitionData = [{ index: 0, records: recordsOf({}) }];
      const topicData = [{ name: 't', topicId: node.idOf('t'), partitionData }];
      client.send(Produce, version, { ...requestOf({}), topicData });
      await node.world.advance(10);
      expect(node.coordinator.calls).toHaveLength(1);
      await change(node);
      released.resolve();
      await node.world.advance(10);
      const [first] = responsesOf(client.response(Produce, version));
      expect(first).toMatchObject({ errorCode: Errors[error] });
    });
  });

  test.each([
    ['nothing happens', Errors.NONE],
    ['the transaction is aborted', Errors.INVALID_TXN_STATE],
  ])('that the worker thread validates while %s gets the error %i', async (event, errorCode) => {
    const { node, client } = await broker();
    const { offload } = node.machine;
    const run = offload.run.bind(offload);
    const offloaded = jest.spyOn(offload, 'run').mockImplementation((task, input) => {
      if (event === 'the transaction is aborted') end(node, 'abort', 0);
      return run(task, input);
    });
    const records = buildBatch([{ timestamp: 1000, value: 'x'.repeat(1_100_000) }], {
      producerId: PRODUCER_ID,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional: true,
      compression: 'gzip',
    });
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    const response = await node.ask(client, Produce, 11, { ...requestOf({}), topicData });
    expect(responsesOf(response)).toMatchObject([{ errorCode }]);
    expect(offloaded).toHaveBeenCalledTimes(1);
  });

  test('cannot be overtaken by the second batch if its verification fails', async () => {
    const { node, client } = await broker();
    node.coordinator.says = () => Errors.COORDINATOR_LOAD_IN_PROGRESS;
    await produce(node, client, { sequence: 4 }, 11);
    node.coordinator.says = () => Errors.NONE;
    const outOfOrder = { errorCode: Errors.OUT_OF_ORDER_SEQUENCE_NUMBER };
    expect(await produce(node, client, { sequence: 5 }, 11)).toMatchObject(outOfOrder);
    expect(await produce(node, client, { sequence: 4 }, 11)).toMatchObject({ errorCode: 0 });
    // With transaction version 2, each transaction starts with the sequence 0.
    expect(await produce(node, client, { sequence: 4, indexes: [1] })).toMatchObject(outOfOrder);
  });

  test('is verified without the partitions that this broker does not lead', async () => {
    const { node, client } = await broker();
    const change = { topicId: node.idOf('t'), partitionId: 1, leader: 2 };
    await node.publishImage([metadataRecord('PartitionChangeRecord', 0, change)]);
    const response = await node.ask(client, Produce, LATEST, requestOf({ indexes: [9, 1, 2] }));
    expect(responsesOf(response).map(({ errorCode }) => errorCode)).toEqual([
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
      Errors.NOT_LEADER_OR_FOLLOWER,
      Errors.NONE,
    ]);
    expect(node.coordinator.calls.map(({ partitions }) => partitions)).toEqual([['t-2']]);
  });

  test('does not make the broker add partitions with other or with invalid batches', async () => {
    const { node, client } = await broker();
    const producer = { producerId: PRODUCER_ID, producerEpoch: 0, baseSequence: 0 };
    const partitionData = [
      recordsOf({}),
      buildBatch([{ timestamp: 1000, value: 'idempotent' }], producer),
      Buffer.concat([recordsOf({}), recordsOf({ sequence: 1 })]),
    ].map((records, index) => ({ index, records }));
    const topicData = [{ name: 't', partitionData }];
    await node.ask(client, Produce, LATEST, { ...requestOf({}), topicData });
    expect(node.coordinator.calls.map(({ partitions }) => partitions)).toEqual([['t-0']]);
  });

  test('is rejected if it cannot be added, even without verification', async () => {
    const { node, client } = await broker();
    const settings = testSettings({ 'transaction.partition.verification.enable': false });
    Object.assign(node.services, { settings });
    node.coordinator.says = () => Errors.PRODUCER_FENCED;
    const response = await produce(node, client, {});
    expect(response).toMatchObject({ errorCode: Errors.INVALID_PRODUCER_EPOCH });
  });

  test('keeps its place before later batches while the coordinator responds', async () => {
    const { node, client } = await broker();
    let respond = (): void => undefined;
    node.coordinator.waitsFor = new Promise((resolve) => {
      respond = resolve;
    });
    for (const sequence of [0, 1, 2]) client.send(Produce, LATEST, requestOf({ sequence }));
    await node.world.advance(10);
    respond();
    await node.world.advance(10);
    expect(client.responses()).toHaveLength(3);
    expect(node.replicas.get('t', 0)?.endOffset).toBe(3);
    expect(node.coordinator.calls).toHaveLength(1);
  });

  const OTHERS: readonly BatchSpec[] = [{ producerId: 8 }, { epoch: 1 }];

  test.each(OTHERS)('is rejected beside a batch with %j', async (sent) => {
    const { node, client } = await broker();
    const one = requestOf({ indexes: [0, 1] });
    const other = { index: 1, records: recordsOf(sent) };
    const topicData = one.topicData.map((topic) => ({
      ...topic,
      partitionData: topic.partitionData.map((each) => (each.index === 1 ? other : each)),
    }));
    const response = await node.ask(client, Produce, LATEST, { ...one, topicData });
    expect(responsesOf(response).map(({ errorCode }) => errorCode)).toEqual([
      Errors.INVALID_PRODUCER_ID_MAPPING,
      Errors.INVALID_PRODUCER_ID_MAPPING,
    ]);
    expect(node.coordinator.calls).toEqual([]);
  });

  test('is rejected without asking the coordinator if the producer is fenced in the partition', async () => {
    const { node, client } = await broker();
    await produce(node, client, { epoch: 3 });
    end(node, 'commit', 4);
    const response = await produce(node, client, { epoch: 3, sequence: 1 });
    expect(response).toMatchObject({ errorCode: Errors.INVALID_PRODUCER_EPOCH });
    expect(node.coordinator.calls).toHaveLength(1);
  });
});

describe('a read_committed consumer', () => {
  test('gets only records before the first open transaction', async () => {
    const { node, client } = await broker();
    await produce(node, client, { producerId: 8 });
    await produce(node, client, { sequence: 0 });
    end(node, 'commit', 1, 8);
    const committed = await fetchPartition(node, client, 1);
    expect(committed).toMatchObject({ lastStableOffset: 1, highWatermark: 3 });
    expect(committed?.abortedTransactions).toEqual([]);
    expect(committed?.records?.length).toBe(recordsOf({ producerId: 8 }).length);
    const uncommitted = await fetchPartition(node, client, 0);
    expect(uncommitted).toMatchObject({ lastStableOffset: 1, abortedTransactions: null });
    expect(uncommitted?.records?.length).toBeGreaterThan(committed?.records?.length ?? 0);
  });

  test('gets the aborted transactions, ordered by their first offset', async () => {
    const { node, client } = await broker();
    await produce(node, client, { producerId: 8 });
    await produce(node, client, { sequence: 0 });
    await produce(node, client, { sequence: 1 });
    end(node, 'abort', 1);
    end(node, 'abort', 1, 8);
    await produce(node, client, { sequence: 0, epoch: 1 });
    end(node, 'commit', 2);
    expect((await fetchPartition(node, client, 1))?.abortedTransactions).toEqual([
      { producerId: 8, firstOffset: 0 },
      { producerId: 7, firstOffset: 1 },
    ]);
    // The transactions began before the fetch offset, but have records after it.
    expect((await fetchPartition(node, client, 1, 2n))?.abortedTransactions).toHaveLength(2);
    expect((await fetchPartition(node, client, 1, 5n))?.abortedTransactions).toEqual([]);
  });

  test('gets a response when a transaction ends, if it waits', async () => {
    const { node, client } = await broker();
    await produce(node, client, {});
    client.send(Fetch, LATEST, fetchRequest({ maxWaitMs: 10_000 }));
    await node.world.advance(100);
    expect(client.responses()).toEqual([]);
    end(node, 'commit', 1);
    await node.world.advance(10);
    const response = client.response(Fetch, LATEST);
    expect(response.responses?.[0]?.partitions[0]).toMatchObject({ lastStableOffset: 2 });
  });

  test('gets the last stable offset as latest offset', async () => {
    const { node, client } = await broker();
    await produce(node, client, {});
    end(node, 'commit', 1);
    await produce(node, client, { epoch: 1 });
    const latest = async (isolationLevel: number, timestamp: number) => {
      const partition = { partitionIndex: 0, timestamp: BigInt(timestamp) };
      const topics = [{ name: 't', partitions: [partition] }];
      const request = { replicaId: -1, isolationLevel, topics };
      const response = await node.ask(client, ListOffsets, 7, request);
      return response.topics[0]?.partitions[0]?.offset;
    };
    expect(await latest(1, LATEST_TIMESTAMP)).toBe(2);
    expect(await latest(0, LATEST_TIMESTAMP)).toBe(3);
  });
});

test('DescribeProducers returns the start offset of an open transaction', async () => {
  const { node, client } = await broker();
  await produce(node, client, {});
  const describe = async () => {
    const request = { topics: [{ name: 't', partitionIndexes: [0] }] };
    const response = await node.ask(client, DescribeProducers, 0, request);
    return response.topics[0]?.partitions[0]?.activeProducers;
  };
  expect(await describe()).toMatchObject([
    { producerId: 7, producerEpoch: 0, currentTxnStartOffset: 0, coordinatorEpoch: -1 },
  ]);
  end(node, 'abort', 1);
  expect(await describe()).toMatchObject([
    { producerId: 7, producerEpoch: 1, currentTxnStartOffset: -1, coordinatorEpoch: 0 },
  ]);
});

test.each([
  [
    'transactional records without a transactional id',
    { transactionalId: null },
    [{}],
    /TRANSACTIONAL_ID/,
  ],
  ['records of two producers', {}, [{}, { producerId: 8 }], /INVALID_PRODUCER_ID_MAPPING/],
])('with acks=0, %s close the connection', async (_, changed, sent, why) => {
  const { node, client } = await broker();
  const partitionData = sent.map((each, index) => ({ index, records: recordsOf(each) }));
  const topicData = [{ name: 't', topicId: ZERO_UUID, partitionData }];
  client.send(Produce, LATEST, { ...requestOf({}), acks: 0, topicData, ...changed });
  await node.world.advance(100);
  expect(client.responses()).toEqual([]);
  expect(client.isClosed).toBe(true);
  const reasons = node.machine.lines.map(({ fields }) => `${fields.reason}`);
  expect(reasons.filter((reason) => /acks=0/.test(reason))).toEqual([expect.stringMatching(why)]);
});

describe('a Produce request that takes several turns appends each batch unchanged', () => {
  test.each([
    { kind: 'outside a transaction', transactionalId: null, earlierCount: 0 },
    { kind: 'that starts a transaction', transactionalId: 'orders', earlierCount: 0 },
    { kind: 'that continues a transaction', transactionalId: 'orders', earlierCount: 1 },
  ])('$kind', async ({ transactionalId, earlierCount }) => {
    const { node, client } = await broker();
    const indexes = [2, 0, 1];
    if (earlierCount > 0) await produce(node, client, { indexes });
    useTinyTurns(node.machine.clock);
    const producer = { producerId: PRODUCER_ID, producerEpoch: 0, baseSequence: earlierCount };
    const options = { ...producer, isTransactional: transactionalId !== null };
    const partitionData = indexes.map((index) => ({
      index,
      records: buildBatch([{ timestamp: 1000, value: `for ${index}` }], options),
    }));
    const request = {
      ...requestOf({}),
      transactionalId,
      topicData: [{ name: 't', partitionData }],
    };
    const response = await node.ask(client, Produce, LATEST, request);
    expect(responsesOf(response)).toMatchObject(
      indexes.map((index) => ({ index, errorCode: Errors.NONE, baseOffset: earlierCount })),
    );

    const fetchOffset = BigInt(earlierCount);
    const partitions = indexes.map((partition) => ({
      partition,
      fetchOffset,
      partitionMaxBytes: 1e6,
    }));
    const fetch = fetchRequest({ isolationLevel: 0, topics: [{ topic: 't', partitions }] });
    const { responses } = await node.ask(client, Fetch, LATEST, fetch);
    const values = responses[0]?.partitions.map(({ records }) =>
      readAllRecords(records as Buffer).map(({ value }) => String(value)),
    );
    expect(values).toEqual([['for 2'], ['for 0'], ['for 1']]);
  });
});

/** What the transaction coordinator and its brokers make of each response and each failure. */
import { deferred } from '../../../src/base/deferred';
import { AddPartitionsToTxnManager } from '../../../src/broker/coordination/add-partitions-to-txn-manager';
import { MarkerSender } from '../../../src/broker/coordination/marker-sender';
import {
  type ProducerIdBlock,
  RpcProducerIdManager,
} from '../../../src/broker/coordination/producer-id-manager';
import { ChannelError } from '../../../src/client/channel';
import { type MetadataRecord, metadataRecord } from '../../../src/metadata/records/metadata-record';
import { silentLogger } from '../../../src/platform/logging/logger';
import { AddPartitionsToTxn } from '../../../src/protocol/apis/add-partitions-to-txn';
import { WriteTxnMarkers } from '../../../src/protocol/apis/write-txn-markers';
import { Errors } from '../../../src/protocol/errors';
import type { TransactionCoordinator } from '../../../src/server/coordinators';
import type { Marker, SendResult } from '../../../src/state-machine/machine';
import { imageOf, partition, registered, topic, uuid } from '../../metadata/record-builders';
import { settled } from '../../support/manual-context';

const SELF = 1;
const DISCONNECTED = new ChannelError('closed', 'the connection was closed');

/** The metadata with the topics `a` and `b`. The leaders of their partitions are 1, 2, 2 and 3. */
function cluster() {
  const topics = ['a', 'b'].flatMap((name, id) => [
    topic(name, id),
    ...[1, 2, 2, 3].map((leader, index) => partition(id, index, [1, 2, 3], { leader })),
  ]);
  let image = imageOf([registered(1), registered(2), registered(3), ...topics]);
  const change = (record: MetadataRecord) => {
    image = imageOf([record], image);
  };
  const elect = (partitionId: number, leader: number) =>
    change(metadataRecord('PartitionChangeRecord', 0, { topicId: uuid(0), partitionId, leader }));
  return { image: () => image, change, elect, client: { request: jest.fn() } };
}

describe('transaction markers', () => {
  const COMMIT: Marker = {
    producerId: 70,
    producerEpoch: 5,
    outcome: 'commit',
    coordinatorEpoch: 9,
    transactionVersion: 2,
  };
  const ABORT: Marker = { producerId: 80, producerEpoch: 6, outcome: 'abort', coordinatorEpoch: 8 };
  const responded = (errorCode: number) => ({
    kind: 'response',
    response: { kind: 'response', errorCode },
  });

  function setUp() {
    const { image, elect, client } = cluster();
    client.request.mockResolvedValue({ markers: [] });
    const writer = { write: jest.fn().mockResolvedValue(Errors.NONE) };
    const laterTurns: (() => void)[] = [];
    const clock = {
      afterTurn: queueMicrotask,
      nextTurn: (run: () => void) => laterTurns.push(run),
    };
    const sender = new MarkerSender({ nodeId: SELF, clock, image, writer, client });
    const send = (request: Marker, topic: string, partition: number) =>
      new Promise<SendResult>((done) => {
        const to = { kind: 'partition-leader', topic, partition } as const;
        sender.send({ kind: 'send', id: 'id', to, request }, done);
      });
    return { send, elect, client, writer, laterTurns };
  }

  test('of one turn share a request for each leader, grouped by transaction', async () => {
    const { send, client } = setUp();
    await Promise.all([
      send(COMMIT, 'a', 1),
      send(ABORT, 'a', 1),
      send(COMMIT, 'b', 2),
      send(COMMIT, 'a', 2),
      send(ABORT, 'b', 3),
    ]);
    const commit = {
      producerId: 70,
      producerEpoch: 5,
      transactionResult: true,
      topics: [
        { name: 'a', partitionIndexes: [1, 2] },
        { name: 'b', partitionIndexes: [2] },
      ],
      coordinatorEpoch: 9,
      transactionVersion: 2,
    };
    const abort = (name: string, index: number) => ({
      producerId: 80,
      producerEpoch: 6,
      transactionResult: false,
      topics: [{ name, partitionIndexes: [index] }],
      coordinatorEpoch: 8,
      transactionVersion: 0,
    });
    expect(client.request.mock.calls).toEqual([
      [2, WriteTxnMarkers, { markers: [commit, abort('a', 1)] }],
      [3, WriteTxnMarkers, { markers: [abort('b', 3)] }],
    ]);
  });

  test('get the error of their own producer and partition, or fail if there is none', async () => {
    const { send, client } = setUp();
    const topicWith = (name: string, ...codes: number[]) => ({
      name,
      partitions: codes.map((errorCode, index) => ({ partitionIndex: index + 1, errorCode })),
    });
    client.request.mockResolvedValue({
      markers: [
        { producerId: 80, topics: [topicWith('a', Errors.INVALID_PRODUCER_EPOCH)] },
        {
          producerId: 70,
          topics: [
            topicWith('b', Errors.KAFKA_STORAGE_ERROR),
            topicWith('a', Errors.NONE, Errors.NOT_ENOUGH_REPLICAS),
          ],
        },
      ],
    });
    const results = await Promise.all([
      send(COMMIT, 'a', 1),
      send(COMMIT, 'a', 2),
      send(COMMIT, 'b', 1),
      send(COMMIT, 'b', 2),
      send(ABORT, 'a', 1),
    ]);
    expect(results).toEqual([
      responded(Errors.NONE),
      responded(Errors.NOT_ENOUGH_REPLICAS),
      responded(Errors.KAFKA_STORAGE_ERROR),
      responded(Errors.UNKNOWN_SERVER_ERROR),
      responded(Errors.INVALID_PRODUCER_EPOCH),
    ]);
  });

  test('all fail with their connection, and are then sent to the current leader', async () => {
    const { send, client, elect } = setUp();
    client.request.mockRejectedValueOnce(DISCONNECTED);
    const results = await Promise.all([send(COMMIT, 'a', 1), send(ABORT, 'a', 2)]);
    expect(results.map(({ kind }) => kind)).toEqual(['failed', 'failed']);
    elect(1, 3);
    await send(COMMIT, 'a', 1);
    expect(client.request.mock.calls.map(([leader]) => leader)).toEqual([2, 3]);
  });

  test('for this broker are written without a request, and report how that ended', async () => {
    const { send, client, writer } = setUp();
    writer.write.mockResolvedValueOnce(Errors.NOT_ENOUGH_REPLICAS).mockRejectedValueOnce('broken');
    expect(await send(COMMIT, 'a', 0)).toEqual(responded(Errors.NOT_ENOUGH_REPLICAS));
    expect(await send(ABORT, 'b', 0)).toEqual({ kind: 'failed', reason: 'broken' });
    expect(writer.write.mock.calls).toEqual([
      [COMMIT, { topic: 'a', partition: 0 }],
      [
        { ...ABORT, transactionVersion: 0 },
        { topic: 'b', partition: 0 },
      ],
    ]);
    expect(client.request).not.toHaveBeenCalled();
  });

  test('fail for a partition without a leader, and are not needed for a deleted one', async () => {
    const { send, elect, client } = setUp();
    elect(1, -1);
    expect(await send(COMMIT, 'a', 1)).toMatchObject({ kind: 'failed' });
    const deleted = { kind: 'response', response: { kind: 'deleted' } };
    expect(await send(COMMIT, 'gone', 0)).toEqual(deleted);
    expect(client.request).not.toHaveBeenCalled();
  });

  test('beyond the first 500 are written in a later turn', async () => {
    const { send, writer, laterTurns } = setUp();
    for (let count = 0; count < 501; count++) void send(COMMIT, 'a', 0);
    await settled();
    expect(writer.write).toHaveBeenCalledTimes(500);
    laterTurns.pop()?.();
    expect(writer.write).toHaveBeenCalledTimes(501);
    expect(laterTurns).toEqual([]);
  });
});

describe('a broker that asks the coordinator on another broker about partitions', () => {
  const PRODUCER = { transactionalId: 'tx', producerId: 70, producerEpoch: 5 };
  const PARTITIONS = [
    { topic: 'a', partition: 3 },
    { topic: 'b', partition: 3 },
    { topic: 'a', partition: 1 },
  ];
  const forAll = (errorCode: number) => PARTITIONS.map(() => errorCode);

  /** The partition `a`-1 coordinates the transaction. */
  function setUp() {
    const { image, client, ...changes } = cluster();
    client.request.mockResolvedValue({ errorCode: Errors.NONE, resultsByTransaction: [] });
    const coordinator = { topic: { name: 'a' }, partitionFor: () => 1 };
    const manager = new AddPartitionsToTxnManager({
      nodeId: SELF,
      logger: silentLogger,
      image,
      coordinator: coordinator as unknown as TransactionCoordinator,
      client,
    });
    const ask = (mode: 'add' | 'verify' = 'add') => manager.addOrVerify(mode, PRODUCER, PARTITIONS);
    return { ask, client, ...changes };
  }

  test('sends the producer, the partitions and the mode to the current coordinator', async () => {
    const { ask, client, elect } = setUp();
    await ask('add');
    elect(1, 3);
    await ask('verify');
    const topics = [
      { name: 'a', partitions: [3, 1] },
      { name: 'b', partitions: [3] },
    ];
    const transaction = { ...PRODUCER, producerId: 70n, topics };
    expect(client.request.mock.calls).toEqual([
      [2, AddPartitionsToTxn, { transactions: [{ ...transaction, verifyOnly: false }] }],
      [3, AddPartitionsToTxn, { transactions: [{ ...transaction, verifyOnly: true }] }],
    ]);
  });

  test('returns the error of each partition, and fails those without a result', async () => {
    const { ask, client } = setUp();
    const resultsByPartition = [
      { partitionIndex: 1, partitionErrorCode: Errors.NONE },
      { partitionIndex: 3, partitionErrorCode: Errors.PRODUCER_FENCED },
    ];
    const resultsByTransaction = [{ topicResults: [{ name: 'a', resultsByPartition }] }];
    client.request.mockResolvedValue({ errorCode: Errors.NONE, resultsByTransaction });
    expect(await ask()).toEqual([Errors.PRODUCER_FENCED, Errors.UNKNOWN_SERVER_ERROR, Errors.NONE]);
  });

  test.each([
    ['NOT_COORDINATOR', 'NOT_COORDINATOR'],
    ['CLUSTER_AUTHORIZATION_FAILED', 'INVALID_TXN_STATE'],
  ] as const)('reports %s for the whole request as %s', async (received, reported) => {
    const { ask, client } = setUp();
    client.request.mockResolvedValue({ errorCode: Errors[received], resultsByTransaction: [] });
    expect(await ask()).toEqual(forAll(Errors[reported]));
  });

  test('reports a lost connection as NETWORK_EXCEPTION', async () => {
    const { ask, client } = setUp();
    client.request.mockRejectedValue(DISCONNECTED);
    expect(await ask()).toEqual(forAll(Errors.NETWORK_EXCEPTION));
  });

  test('sends nothing if the coordinator is fenced, or if there is none', async () => {
    const { ask, client, change, elect } = setUp();
    change(registered(2, { fenced: true }));
    expect(await ask()).toEqual(forAll(Errors.COORDINATOR_NOT_AVAILABLE));
    elect(1, -1);
    expect(await ask()).toEqual(forAll(Errors.COORDINATOR_NOT_AVAILABLE));
    expect(client.request).not.toHaveBeenCalled();
  });
});

describe('producer ids', () => {
  function setUp() {
    const requests: ReturnType<typeof deferred<ProducerIdBlock>>[] = [];
    const ids = new RpcProducerIdManager(() => {
      const request = deferred<ProducerIdBlock>();
      requests.push(request);
      return request.promise;
    });
    const allocate = (first: number, length: number) => {
      requests.at(-1)?.resolve({ first, length });
      return settled();
    };
    const take = (count: number) => Array.from({ length: count }, () => ids.nextIfAvailable());
    return { ids, requests, allocate, take };
  }

  test('use up a block, while the next one is requested before it is needed', async () => {
    const { ids, requests, allocate, take } = setUp();
    void ids.fetchFirstBlock();
    await allocate(100, 20);
    expect(take(17).at(-1)).toBe(116);
    expect(requests).toHaveLength(1);
    expect(take(1)).toEqual([117]);
    expect(requests).toHaveLength(2);
    await allocate(500, 20);
    expect(take(2)).toEqual([118, 119]);
    expect(ids.ready()).toBeUndefined();
    expect(ids.next()).toEqual({ producerId: 500, producerEpoch: 0 });
    expect(requests).toHaveLength(2);
  });

  test('are distinct for callers that wait, also if they need several blocks', async () => {
    const { ids, requests, allocate } = setUp();
    const waiting = Promise.all([ids.next(), ids.next(), ids.next()]);
    expect(requests).toHaveLength(1);
    await allocate(100, 2);
    await allocate(500, 2);
    expect((await waiting).map(({ producerId }) => producerId)).toEqual([100, 101, 500]);
  });

  test('are requested again after a failed request, which fails those who waited', async () => {
    const { ids, requests, allocate, take } = setUp();
    const waiting = Promise.allSettled([ids.next(), ids.ready()]);
    requests[0]?.reject(DISCONNECTED);
    expect(await waiting).toMatchObject([{ reason: DISCONNECTED }, { reason: DISCONNECTED }]);
    expect(take(1)).toEqual([undefined]);
    await allocate(100, 1);
    expect(take(2)).toEqual([100, undefined]);
  });
});

import { deferred } from '../../../src/base/deferred';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { AddPartitionsToTxn } from '../../../src/protocol/apis/add-partitions-to-txn';
import { DescribeTransactions } from '../../../src/protocol/apis/describe-transactions';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { ListTransactions } from '../../../src/protocol/apis/list-transactions';
import { WriteTxnMarkers } from '../../../src/protocol/apis/write-txn-markers';
import { type ErrorCode, Errors } from '../../../src/protocol/errors';
import { testSettings } from '../../support/settings';
import { idOf } from '../support/data-broker';
import { GroupBroker, OFFSETS_TOPIC } from '../support/group-broker';
import { decodeRawResponse } from '../support/raw-client';
import { fetchValues, storedOffset, TransactionClient } from '../support/transaction-client';

const TRANSACTIONS_TOPIC = '__transaction_state';
const READ = { name: 'read', partitions: 2, id: idOf(7) };
const TOPICS = [
  READ,
  { name: 't', partitions: 2 },
  { name: OFFSETS_TOPIC, partitions: 4 },
  { name: TRANSACTIONS_TOPIC, partitions: 4 },
];

/** Starts a node with this level of `transaction.version`. */
async function start(level = 2, disk = memoryDisk()) {
  const node = await GroupBroker.start(TOPICS, disk);
  const feature = { name: 'transaction.version', featureLevel: level };
  await node.broker.publishImage([metadataRecord('FeatureLevelRecord', 0, feature)]);
  return node;
}

async function startProducer(node: GroupBroker, transactionalId?: string) {
  const client = new TransactionClient(node, transactionalId);
  expect(await client.init()).toMatchObject({ errorCode: 0 });
  return client;
}

function setVerification({ broker }: GroupBroker, isEnabled: boolean): void {
  const settings = testSettings({ 'transaction.partition.verification.enable': isEnabled });
  Object.assign(broker.services, { settings });
}

describe('FindCoordinator', () => {
  test('creates __transaction_state and returns a coordinator that is ready', async () => {
    const node = await GroupBroker.start([READ]);
    const client = new TransactionClient(node);
    expect(await client.findCoordinator()).toMatchObject({ errorCode: 0, nodeId: 1, port: 9092 });
    expect(await client.init()).toMatchObject({ errorCode: 0, producerEpoch: 0 });
    const topic = node.broker.publisher.image.topicByName(TRANSACTIONS_TOPIC);
    expect(topic?.partitions.length).toBe(4);
    expect(node.transactions.coordinator.topic.configs).toEqual([
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'compression.type', value: 'uncompressed' },
      { name: 'min.insync.replicas', value: '1' },
      { name: 'segment.bytes', value: '104857600' },
      { name: 'unclean.leader.election.enable', value: 'false' },
    ]);
  });

  test('finds several coordinators at once since version 4', async () => {
    const node = await start();
    const found = await node.ask(FindCoordinator, 6, { keyType: 1, coordinatorKeys: ['a', 'b'] });
    expect(found.coordinators).toMatchObject([
      { key: 'a', nodeId: 1, errorCode: 0 },
      { key: 'b', nodeId: 1, errorCode: 0 },
    ]);
  });

  test('other requests return NOT_COORDINATOR before __transaction_state exists', async () => {
    const client = new TransactionClient(await GroupBroker.start([READ]));
    expect(await client.init()).toMatchObject({ errorCode: Errors.NOT_COORDINATOR });
    expect(await client.end(4, true)).toMatchObject({ errorCode: Errors.NOT_COORDINATOR });
  });
});

describe('InitProducerId while no controller allocates producer ids', () => {
  test('works for a known transactional id, and fails for a new one until a controller is active', async () => {
    const node = await start();
    const client = await startProducer(node);
    node.givesProducerIds = false;
    while (node.producerIds.nextIfAvailable() !== undefined);
    const { producerId } = client;
    expect(await client.init()).toMatchObject({ errorCode: 0, producerId, producerEpoch: 1 });
    const other = new TransactionClient(node, 'other');
    expect(await other.init()).toMatchObject({ errorCode: Errors.COORDINATOR_NOT_AVAILABLE });
    node.givesProducerIds = true;
    expect(await other.init()).toMatchObject({ errorCode: 0, producerEpoch: 0 });
    expect(node.failures).toEqual([]);
  });
});

describe('a transaction of version 1', () => {
  test('is visible after the commit', async () => {
    const node = await start(1);
    const client = await startProducer(node);
    expect(await client.add(3, 't', [0, 1])).toEqual([0, 0]);
    expect(await client.produce(11, 't', 0, 'a')).toBe(0);
    expect((await fetchValues(node, 't', 1)).values).toEqual([]);
    expect(await client.end(4, true)).toMatchObject({ errorCode: 0, producerId: -1 });
    expect(await fetchValues(node, 't', 1)).toEqual({ values: ['a', 'marker'], aborted: [] });
  });

  test('is in the list of aborted transactions after an abort', async () => {
    const node = await start(1);
    const client = await startProducer(node);
    await client.add(3, 't', [0]);
    await client.produce(11, 't', 0, 'a');
    expect(await client.end(4, false)).toMatchObject({ errorCode: 0 });
    const { producerId } = client;
    expect((await fetchValues(node, 't', 1)).aborted).toEqual([{ producerId, firstOffset: 0 }]);
  });

  test('commits consumer offsets', async () => {
    const node = await start(1);
    const client = await startProducer(node);
    expect(await client.addOffsets(3, 'g')).toBe(0);
    expect(await client.commitOffset(3, 'g', 5n)).toBe(0);
    expect(await storedOffset(node, 'g')).toBe(-1n);
    expect(await storedOffset(node, 'g', true)).toBe(Errors.UNSTABLE_OFFSET_COMMIT);
    await client.end(4, true);
    expect(await storedOffset(node, 'g', true)).toBe(5n);
  });

  test('rejects partitions and groups that were not added', async () => {
    const client = await startProducer(await start(1));
    expect(await client.produce(10, 't', 0, 'a')).toBe(Errors.INVALID_TXN_STATE);
    expect(await client.produce(11, 't', 0, 'a')).toBe(Errors.TRANSACTION_ABORTABLE);
    expect(await client.commitOffset(3, 'g', 5n)).toBe(Errors.INVALID_TXN_STATE);
    expect(await client.commitOffset(4, 'g', 5n)).toBe(Errors.TRANSACTION_ABORTABLE);
  });
});

describe('a transaction of version 2', () => {
  test('adds partitions by itself, and its end gives the producer a new epoch', async () => {
    const node = await start();
    const client = await startProducer(node);
    expect(await client.produce(12, 't', 0, 'a')).toBe(0);
    expect(await client.commitOffset(5, 'g', 5n)).toBe(0);
    expect(await client.end(5, true)).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    expect((await fetchValues(node, 't', 1)).values).toEqual(['a', 'marker']);
    expect(await storedOffset(node, 'g', true)).toBe(5n);
    expect(await client.produce(12, 't', 0, 'b')).toBe(0);
    expect(await client.commitOffset(6, 'g', 7n)).toBe(0);
    expect(await client.end(5, false)).toMatchObject({ errorCode: 0, producerEpoch: 2 });
    expect((await fetchValues(node, 't', 1)).aborted).toMatchObject([{ firstOffset: 2 }]);
    expect(await storedOffset(node, 'g', true)).toBe(5n);
  });

  test('rejects requests of the producer with the old epoch', async () => {
    const node = await start();
    const client = await startProducer(node);
    await client.produce(12, 't', 0, 'a');
    const late = await startProducer(node, 'other');
    Object.assign(late, { producerId: client.producerId, transactionalId: 'tx' });
    await client.end(5, true);
    late.producerEpoch = 0;
    expect(await late.produce(12, 't', 0, 'late')).toBe(Errors.INVALID_PRODUCER_EPOCH);
    expect(await late.produce(12, 't', 1, 'late')).toBe(Errors.INVALID_PRODUCER_EPOCH);
    expect(await late.commitOffset(5, 'g', 9n)).toBe(Errors.INVALID_PRODUCER_EPOCH);
    expect((await fetchValues(node, 't', 0)).values).toEqual(['a', 'marker']);
  });
});

describe('offsets in a transaction', () => {
  test('are rejected if the member or the generation is wrong', async () => {
    const node = await start();
    const client = await startProducer(node);
    const { memberId, generationId } = await node.member('g');
    const as = (memberId: string, generationIdOrMemberEpoch: number) => ({
      memberId,
      generationIdOrMemberEpoch,
    });
    const commit = (more: object) => client.commitOffset(5, 'g', 5n, more);
    expect(await commit(as(memberId, generationId + 1))).toBe(Errors.ILLEGAL_GENERATION);
    expect(await commit(as('nobody', generationId))).toBe(Errors.UNKNOWN_MEMBER_ID);
    expect(await commit(as(memberId, generationId))).toBe(0);
    expect(await client.commitOffset(5, '', 5n)).toBe(Errors.INVALID_GROUP_ID);
    expect(await client.commitOffset(5, 'none', 5n, as('m', 3))).toBe(Errors.ILLEGAL_GENERATION);
    expect(await client.commitOffset(6, 'none', 5n, as('m', 3))).toBe(Errors.GROUP_ID_NOT_FOUND);
  });

  test.each([true, false])(
    'are rejected with a negative epoch (verification: %s)',
    async (isVerified) => {
      const node = await start();
      setVerification(node, isVerified);
      const client = await startProducer(node);
      for (const producerEpoch of [-1, -5, -32_768]) {
        client.producerEpoch = producerEpoch;
        for (const version of [0, 2, 3, 4, 5, 6]) {
          const response = await client.commitOffset(version, 'g', 5n);
          expect(response).toBe(Errors.INVALID_PRODUCER_EPOCH);
        }
      }
      expect(await storedOffset(node, 'g', true)).toBe(-1n);
      expect(node.failures).toEqual([]);
    },
  );

  test('are rejected if the topic does not exist', async () => {
    const client = await startProducer(await start());
    const of = (name: string, topicId: string, partitionIndex = 0) => ({
      topics: [
        {
          name,
          topicId,
          partitions: [{ partitionIndex, committedOffset: 1n, committedMetadata: null }],
        },
      ],
    });
    const commit = (version: number, more: object) => client.commitOffset(version, 'g', 1n, more);
    const unknown = Errors.UNKNOWN_TOPIC_OR_PARTITION;
    expect(await commit(5, of('none', idOf(9)))).toBe(unknown);
    expect(await commit(5, of('read', READ.id, 9))).toBe(unknown);
    expect(await commit(6, of('read', idOf(9)))).toBe(Errors.UNKNOWN_TOPIC_ID);
    expect(await commit(6, of('', READ.id, 9))).toBe(unknown);
  });

  test('are rejected if the producer id does not exist', async () => {
    const client = await startProducer(await start());
    const mapping = Errors.INVALID_PRODUCER_ID_MAPPING;
    expect(await client.commitOffset(5, 'g', 1n, { producerId: -1n })).toBe(mapping);
    expect(await client.commitOffset(5, 'g', 1n, { producerId: 2n ** 60n })).toBe(mapping);
    expect(await client.commitOffset(5, 'g', 1n, { producerId: 77n })).toBe(mapping);
  });
});

describe('a fenced producer gets an error code that its version knows', () => {
  async function fenced() {
    const node = await start(1);
    const client = await startProducer(node);
    await new TransactionClient(node).init();
    return client;
  }

  test.each([3, 4])('InitProducerId %i', async (version) => {
    const client = await fenced();
    const expected = version < 4 ? Errors.INVALID_PRODUCER_EPOCH : Errors.PRODUCER_FENCED;
    const { producerId, producerEpoch } = client;
    const again = { producerId: BigInt(producerId), producerEpoch };
    // A wrong producer id is rejected, too.
    expect(await client.init(version, { ...again, producerId: 5n })).toMatchObject({
      errorCode: expected,
    });
    expect(await client.init(version, again)).toMatchObject({ errorCode: expected });
  });

  test.each([1, 2])('AddPartitionsToTxn and AddOffsetsToTxn %i', async (version) => {
    const client = await fenced();
    const expected = version < 2 ? Errors.INVALID_PRODUCER_EPOCH : Errors.PRODUCER_FENCED;
    expect(await client.add(version, 't', [0, 1])).toEqual([expected, expected]);
    expect(await client.addOffsets(version, 'g')).toBe(expected);
  });

  test.each([1, 2])('EndTxn %i', async (version) => {
    const client = await fenced();
    const expected = version < 2 ? Errors.INVALID_PRODUCER_EPOCH : Errors.PRODUCER_FENCED;
    expect(await client.end(version, true)).toMatchObject({ errorCode: expected });
  });
});

describe('AddPartitionsToTxn', () => {
  test('adds nothing if one of the partitions does not exist', async () => {
    const client = await startProducer(await start());
    const codes = [Errors.OPERATION_NOT_ATTEMPTED, Errors.UNKNOWN_TOPIC_OR_PARTITION];
    expect(await client.add(3, 't', [0, 9])).toEqual(codes);
    expect(await client.end(4, true)).toMatchObject({ errorCode: Errors.INVALID_TXN_STATE });
  });

  test('rejects internal topics', async () => {
    const client = await startProducer(await start());
    const refused = [Errors.TOPIC_AUTHORIZATION_FAILED];
    expect(await client.add(3, TRANSACTIONS_TOPIC, [0])).toEqual(refused);
    expect(await client.add(3, OFFSETS_TOPIC, [0])).toEqual(refused);
  });

  test('adds or verifies the partitions of several transactions for brokers', async () => {
    const node = await start();
    const [one, two] = [await startProducer(node, 'one'), await startProducer(node, 'two')];
    const transaction = (client: TransactionClient, verifyOnly: boolean, partitions: number[]) => ({
      ...client.identity,
      verifyOnly,
      topics: [{ name: 't', partitions }],
    });
    const ask = async (transactions: object[]) => {
      const request = { transactions } as never;
      const response = await node.ask(AddPartitionsToTxn, 5, request);
      expect(response.errorCode).toBe(0);
      return response.resultsByTransaction.map(({ transactionalId, topicResults }) => [
        transactionalId,
        ...(topicResults[0]?.resultsByPartition.map((result) => result.partitionErrorCode) ?? []),
      ]);
    };
    expect(await ask([transaction(one, false, [0]), transaction(two, true, [0])])).toEqual([
      ['one', 0],
      ['two', Errors.TRANSACTION_ABORTABLE],
    ]);
    expect(await ask([transaction(one, true, [0, 1]), transaction(two, false, [1])])).toEqual([
      ['one', 0, Errors.TRANSACTION_ABORTABLE],
      ['two', 0],
    ]);
    expect(await ask([transaction(one, false, [9])])).toEqual([
      ['one', Errors.UNKNOWN_TOPIC_OR_PARTITION],
    ]);
    const twice = [transaction(one, true, [0]), transaction(one, true, [1])];
    const refused = await node.ask(AddPartitionsToTxn, 5, { transactions: twice });
    expect(refused.errorCode).toBe(Errors.INVALID_REQUEST);
  });
});

describe('WriteTxnMarkers', () => {
  test('ends a hanging transaction', async () => {
    const node = await start();
    const client = await startProducer(node);
    await client.produce(12, 't', 0, 'a');
    const write = async (topic: string, partition: number) => {
      const { markers } = await node.ask(WriteTxnMarkers, 1, {
        markers: [
          {
            producerId: client.producerId,
            producerEpoch: client.producerEpoch,
            transactionResult: false,
            coordinatorEpoch: -1,
            topics: [{ name: topic, partitionIndexes: [partition] }],
          },
        ],
      });
      return markers[0]?.topics[0]?.partitions[0]?.errorCode;
    };
    expect(await write('t', 0)).toBe(0);
    expect((await fetchValues(node, 't', 1)).aborted).toMatchObject([{ firstOffset: 0 }]);
    expect(await write('t', 9)).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    expect(await write('none', 0)).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    expect(await write(TRANSACTIONS_TOPIC, 0)).toBe(Errors.INVALID_TOPIC_EXCEPTION);
    expect(await write(OFFSETS_TOPIC, 0)).toBe(0);
    expect(node.failures).toEqual([]);
  });
});

describe('WriteTxnMarkers with an invalid producer', () => {
  test.each([
    [-1, 0],
    [7, -1],
    [-1, -1],
    [-5, -5],
  ])('is rejected: id %i, epoch %i', async (producerId, producerEpoch) => {
    const node = await start();
    const client = await startProducer(node);
    await client.produce(12, 't', 0, 'a');
    const { markers } = await node.ask(WriteTxnMarkers, 2, {
      markers: [
        {
          producerId,
          producerEpoch,
          transactionResult: true,
          coordinatorEpoch: 0,
          topics: [
            { name: 't', partitionIndexes: [0, 1] },
            { name: OFFSETS_TOPIC, partitionIndexes: [0] },
          ],
        },
      ],
    });
    const codes = markers.flatMap(({ topics }) =>
      topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode)),
    );
    expect(codes).toEqual([Errors.INVALID_REQUEST, Errors.INVALID_REQUEST, Errors.INVALID_REQUEST]);
    expect((await fetchValues(node, 't', 0)).values).toEqual(['a']);
    expect(node.failures).toEqual([]);
  });
});

describe('DescribeTransactions and ListTransactions', () => {
  test('return the state of one transaction', async () => {
    const node = await start();
    const client = await startProducer(node);
    await client.produce(12, 't', 1, 'a');
    const request = { transactionalIds: ['tx', 'none', ''] };
    const { transactionStates } = await node.ask(DescribeTransactions, 0, request);
    expect(transactionStates).toMatchObject([
      {
        errorCode: 0,
        transactionState: 'Ongoing',
        transactionTimeoutMs: 60_000,
        producerId: client.producerId,
        topics: [{ topic: 't', partitions: [1] }],
      },
      { errorCode: Errors.TRANSACTIONAL_ID_NOT_FOUND, transactionalId: 'none' },
      { errorCode: Errors.INVALID_REQUEST, transactionalId: '' },
    ]);
  });

  test('list all transactions, or filter them', async () => {
    const node = await start();
    for (const id of ['order-1', 'order-2', 'payment-1']) await startProducer(node, id);
    await (await startProducer(node, 'order-2')).produce(12, 't', 1, 'a');
    const list = async (version: number, more: object) => {
      const request = { stateFilters: [], producerIdFilters: [], ...more };
      const response = await node.ask(ListTransactions, version, request);
      const ids = response.transactionStates.map(({ transactionalId }) => transactionalId).sort();
      return { ...response, ids };
    };
    expect((await list(0, {})).ids).toEqual(['order-1', 'order-2', 'payment-1']);
    expect((await list(0, { stateFilters: ['Ongoing'] })).ids).toEqual(['order-2']);
    expect(await list(1, { stateFilters: ['Wrong'], durationFilter: 5n })).toMatchObject({
      ids: [],
      unknownStateFilters: ['Wrong'],
    });
    const matching = async (transactionalIdPattern: string) =>
      (await list(2, { transactionalIdPattern })).ids;
    expect(await matching('order-.*')).toEqual(['order-1', 'order-2']);
    expect(await matching('.*1')).toEqual(['order-1', 'payment-1']);
    expect(await matching('order')).toEqual([]);
    expect(await matching('')).toHaveLength(3);
    const wrong = await list(2, { transactionalIdPattern: '(' });
    expect(wrong.errorCode).toBe(Errors.INVALID_REGULAR_EXPRESSION);
  });

  test('handle a pattern that would take exponential time with backtracking', async () => {
    const node = await start();
    await startProducer(node, `${'a'.repeat(200)}!`);
    const response = await node.ask(ListTransactions, 2, {
      stateFilters: [],
      producerIdFilters: [],
      transactionalIdPattern: '(a*)*b',
    });
    expect(response.transactionStates).toEqual([]);
  });
});

describe('a coordinator', () => {
  test('continues with the open transactions when it becomes leader again', async () => {
    const node = await start();
    const client = await startProducer(node);
    await client.produce(12, 't', 0, 'a');
    const topicId = node.broker.idOf(TRANSACTIONS_TOPIC);
    const lead = (leader: number) =>
      node.broker.publishImage(
        [0, 1, 2, 3].map((partitionId) =>
          metadataRecord('PartitionChangeRecord', 0, { topicId, partitionId, leader }),
        ),
      );
    await lead(2);
    expect(await client.end(5, true)).toMatchObject({ errorCode: Errors.NOT_COORDINATOR });
    await lead(1);
    expect(await client.end(5, true)).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    expect((await fetchValues(node, 't', 1)).values).toEqual(['a', 'marker']);
  });

  test('aborts a transaction after its timeout', async () => {
    const node = await start();
    const client = new TransactionClient(node);
    await client.init(5, { transactionTimeoutMs: 5_000 });
    await client.produce(12, 't', 0, 'a');
    await node.broker.world.advance(20_000);
    expect((await fetchValues(node, 't', 1)).aborted).toMatchObject([{ firstOffset: 0 }]);
    expect(await client.produce(12, 't', 0, 'b')).toBe(Errors.INVALID_PRODUCER_EPOCH);
  });
});

test('without verification, only clients of version 2 make the broker ask', async () => {
  const node = await start();
  setVerification(node, false);
  const client = await startProducer(node);
  const addOrVerify = jest.spyOn(node.transactions.verifier, 'addOrVerify');
  expect([await client.produce(11, 't', 0, 'a'), await client.commitOffset(4, 'g', 5n)]).toEqual([
    0, 0,
  ]);
  expect(addOrVerify).not.toHaveBeenCalled();
  expect([await client.produce(12, 't', 1, 'b'), await client.commitOffset(5, 'h', 6n)]).toEqual([
    0, 0,
  ]);
  const producer = { transactionalId: 'tx', producerId: client.producerId, producerEpoch: 0 };
  expect(addOrVerify.mock.calls).toEqual([
    ['add', producer, [{ topic: 't', partition: 1 }]],
    ['add', producer, [{ topic: OFFSETS_TOPIC, partition: node.groups.partitionFor('h') }]],
  ]);
});

test('TxnOffsetCommit reports a failed verification in a way that the client knows', async () => {
  const node = await start();
  const client = await startProducer(node);
  const addOrVerify = jest.spyOn(node.transactions.verifier, 'addOrVerify');
  for (const [version, failure, expected] of [
    [1, Errors.NETWORK_EXCEPTION, Errors.COORDINATOR_NOT_AVAILABLE],
    [2, Errors.NETWORK_EXCEPTION, Errors.COORDINATOR_LOAD_IN_PROGRESS],
    [3, Errors.TRANSACTION_ABORTABLE, Errors.INVALID_TXN_STATE],
    [4, Errors.TRANSACTION_ABORTABLE, Errors.TRANSACTION_ABORTABLE],
    [5, Errors.PRODUCER_FENCED, Errors.INVALID_PRODUCER_EPOCH],
  ] as const) {
    addOrVerify.mockResolvedValue([failure]);
    expect([version, await client.commitOffset(version, 'g', 5n)]).toEqual([version, expected]);
  }
  expect(await storedOffset(node, 'g', true)).toBe(-1n);
});

test('WriteTxnMarkers passes on all fields, and does not delay the next request', async () => {
  const node = await start();
  const replicated = deferred<ErrorCode>();
  const write = jest
    .spyOn(node.transactions.markers, 'write')
    .mockResolvedValueOnce(Errors.NOT_ENOUGH_REPLICAS)
    .mockResolvedValueOnce(Errors.NONE)
    .mockReturnValue(replicated.promise);
  const commit = { producerId: 7, producerEpoch: 3, coordinatorEpoch: 5, transactionVersion: 2 };
  const abort = { producerId: 8, producerEpoch: 4, coordinatorEpoch: 6, transactionVersion: 1 };
  node.client.send(WriteTxnMarkers, 2, {
    markers: [
      { ...commit, transactionResult: true, topics: [{ name: 't', partitionIndexes: [1, 0] }] },
      { ...abort, transactionResult: false, topics: [{ name: 'read', partitionIndexes: [1] }] },
    ],
  });
  node.client.send(WriteTxnMarkers, 2, {
    markers: [
      { ...abort, transactionResult: false, topics: [{ name: 't', partitionIndexes: [0] }] },
    ],
  });
  await node.broker.world.advance(10);
  const written = write.mock.calls.map(([marker, partition]) => ({ ...marker, ...partition }));
  expect(written).toEqual([
    { ...commit, outcome: 'commit', topic: 't', partition: 1 },
    { ...commit, outcome: 'commit', topic: 't', partition: 0 },
    { ...abort, outcome: 'abort', topic: 'read', partition: 1 },
    { ...abort, outcome: 'abort', topic: 't', partition: 0 },
  ]);
  expect(node.client.responses()).toEqual([]);

  replicated.resolve(Errors.NOT_LEADER_OR_FOLLOWER);
  await node.broker.world.advance(10);
  const [first] = node.client.responses().map((raw) => decodeRawResponse(WriteTxnMarkers, 2, raw));
  const ofCommit = [
    { partitionIndex: 1, errorCode: Errors.NOT_ENOUGH_REPLICAS },
    { partitionIndex: 0, errorCode: Errors.NONE },
  ];
  const ofAbort = [{ partitionIndex: 1, errorCode: Errors.NOT_LEADER_OR_FOLLOWER }];
  expect(first?.markers).toEqual([
    { producerId: 7, topics: [{ name: 't', partitions: ofCommit }] },
    { producerId: 8, topics: [{ name: 'read', partitions: ofAbort }] },
  ]);
});

test('ListTransactions filters by producer id and by duration', async () => {
  const node = await start();
  const [old, recent] = [await startProducer(node, 'old'), await startProducer(node, 'recent')];
  await old.produce(12, 't', 0, 'a');
  await node.broker.world.advance(2000);
  await recent.produce(12, 't', 0, 'b');
  const list = async (producerIdFilters: bigint[], durationFilter: bigint) => {
    const request = { stateFilters: [], producerIdFilters, durationFilter };
    const { transactionStates } = await node.ask(ListTransactions, 1, request);
    return transactionStates.map(({ transactionalId }) => transactionalId);
  };
  expect(await list([BigInt(recent.producerId)], -1n)).toEqual(['recent']);
  expect(await list([], 1500n)).toEqual(['old']);
});

test('AddOffsetsToTxn creates __consumer_offsets if nobody has needed it yet', async () => {
  const node = await GroupBroker.start(TOPICS.filter(({ name }) => name !== OFFSETS_TOPIC));
  const client = await startProducer(node);
  expect(await client.addOffsets(3, 'g')).toBe(Errors.NONE);
  const described = await node.ask(DescribeTransactions, 0, { transactionalIds: ['tx'] });
  expect(described.transactionStates[0]?.topics).toEqual([
    { topic: OFFSETS_TOPIC, partitions: [node.groups.partitionFor('g')] },
  ]);
});

/**
 * The anomalies that Jepsen found in Kafka's transactions in 2024 (KAFKA-17754): requests that
 * arrive late or twice because the client timed out and retried. With transaction.version 2
 * (KIP-890) they change nothing. With version 1 they do the same as in Kafka
 * (docs/reference/differences.md).
 */
import { deferred } from '../../../src/base/deferred';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { EndTxn } from '../../../src/protocol/apis/end-txn';
import { TxnOffsetCommit } from '../../../src/protocol/apis/txn-offset-commit';
import { Errors } from '../../../src/protocol/errors';
import { GroupBroker, OFFSETS_TOPIC } from '../support/group-broker';
import { fetchValues, storedOffset, TransactionClient } from '../support/transaction-client';

const TOPICS = [
  { name: 'read' },
  { name: 't', partitions: 2 },
  { name: 'u' },
  { name: OFFSETS_TOPIC, partitions: 4 },
  { name: '__transaction_state', partitions: 4 },
];

async function setUp(version: 1 | 2) {
  const node = await GroupBroker.start(TOPICS);
  const feature = { name: 'transaction.version', featureLevel: version };
  await node.broker.publishImage([metadataRecord('FeatureLevelRecord', 0, feature)]);
  const client = new TransactionClient(node);
  await client.init();
  const write = async (topic: string, value: string): Promise<number> => {
    if (version === 1) await client.add(3, topic, [0]);
    return client.produce(version === 1 ? 11 : 12, topic, 0, value);
  };
  /** Returns a function that sends this EndTxn later, like a slow network. */
  const endLater = (committed: boolean) => {
    const request = { ...client.identity, committed };
    return () => node.ask(EndTxn, version === 1 ? 4 : 5, request);
  };
  const end = (committed: boolean) => client.end(version === 1 ? 4 : 5, committed);
  const read = async (topic: string) => {
    const { values, aborted } = await fetchValues(node, topic, 1);
    return { values: values.filter((value) => value !== 'marker'), aborted: aborted.length };
  };
  return { node, client, write, end, endLater, read };
}

describe('a repeated commit that arrives during the next transaction', () => {
  test('changes nothing with version 2', async () => {
    const { write, end, endLater, read } = await setUp(2);
    await write('t', 'one');
    const late = endLater(true);
    await end(true);
    await write('t', 'two');
    expect(await late()).toMatchObject({ errorCode: Errors.PRODUCER_FENCED });
    expect(await write('u', 'three')).toBe(0);
    expect(await read('t')).toEqual({ values: ['one'], aborted: 0 });
    await end(false);
    expect(await read('t')).toEqual({ values: ['one', 'two'], aborted: 1 });
  });

  test('commits the first part of that transaction with version 1', async () => {
    const { write, end, endLater, read } = await setUp(1);
    await write('t', 'one');
    const late = endLater(true);
    await end(true);
    await write('t', 'two');
    expect(await late()).toMatchObject({ errorCode: 0 });
    expect(await write('u', 'three')).toBe(0);
    await end(false);
    expect(await read('t')).toEqual({ values: ['one', 'two'], aborted: 0 });
    expect(await read('u')).toEqual({ values: ['three'], aborted: 1 });
  });
});

describe('a repeated abort that arrives during the next transaction', () => {
  test('changes nothing with version 2', async () => {
    const { write, end, endLater, read } = await setUp(2);
    await write('t', 'one');
    const late = endLater(false);
    await end(false);
    await write('t', 'two');
    expect(await late()).toMatchObject({ errorCode: Errors.PRODUCER_FENCED });
    await write('u', 'three');
    await end(true);
    expect(await read('t')).toEqual({ values: ['one', 'two'], aborted: 1 });
    expect(await read('u')).toEqual({ values: ['three'], aborted: 0 });
  });

  test('aborts the first part of that transaction with version 1', async () => {
    const { write, end, endLater, read } = await setUp(1);
    await write('t', 'one');
    const late = endLater(false);
    await end(false);
    await write('t', 'two');
    expect(await late()).toMatchObject({ errorCode: 0 });
    await write('u', 'three');
    expect(await end(true)).toMatchObject({ errorCode: 0 });
    expect(await read('t')).toEqual({ values: ['one', 'two'], aborted: 2 });
    expect(await read('u')).toEqual({ values: ['three'], aborted: 0 });
  });
});

describe('a write that arrives after the end of its transaction', () => {
  /** A copy of the producer that keeps its current epoch. */
  function copyOf(client: TransactionClient): TransactionClient {
    const late = new TransactionClient(client.node);
    const { producerId, producerEpoch } = client;
    return Object.assign(late, { producerId, producerEpoch });
  }

  test('is rejected with version 2, whether another transaction is open or not', async () => {
    const { client, write, end, read } = await setUp(2);
    const late = copyOf(client);
    await write('t', 'one');
    await end(false);
    expect(await late.produce(12, 't', 0, 'late')).toBe(Errors.INVALID_PRODUCER_EPOCH);
    expect(await late.produce(12, 'u', 0, 'late')).toBe(Errors.INVALID_PRODUCER_EPOCH);
    await write('u', 'two');
    expect(await late.produce(12, 't', 0, 'late')).toBe(Errors.INVALID_PRODUCER_EPOCH);
    expect(await late.produce(12, 'u', 0, 'late')).toBe(Errors.INVALID_PRODUCER_EPOCH);
    await end(true);
    expect(await read('u')).toEqual({ values: ['two'], aborted: 0 });
  });

  test('is rejected with version 1 if no transaction is open, so that no transaction hangs', async () => {
    const { client, write, end } = await setUp(1);
    const late = copyOf(client);
    await write('t', 'one');
    await end(false);
    expect(await late.produce(11, 'u', 0, 'late')).toBe(Errors.TRANSACTION_ABORTABLE);
    expect(await late.produce(10, 'u', 0, 'late')).toBe(Errors.INVALID_TXN_STATE);
  });

  test('becomes part of the next transaction with version 1', async () => {
    const { client, write, end, read } = await setUp(1);
    await write('t', 'one');
    await end(false);
    const late = copyOf(client);
    await client.add(3, 'u', [0]);
    expect(await late.produce(11, 'u', 0, 'late')).toBe(0);
    await end(true);
    expect(await read('u')).toEqual({ values: ['late'], aborted: 0 });
    expect(await write('u', 'two')).toBe(0);
  });
});

describe('offsets that arrive after the end of their transaction', () => {
  test('are rejected with version 2', async () => {
    const { node, client, end } = await setUp(2);
    const { producerId, producerEpoch } = client;
    const late = { producerId: BigInt(producerId), producerEpoch };
    expect(await client.commitOffset(5, 'g', 5n)).toBe(0);
    await end(true);
    expect(await client.commitOffset(5, 'g', 1n, late)).toBe(Errors.INVALID_PRODUCER_EPOCH);
    expect(await client.commitOffset(5, 'g', 7n)).toBe(0);
    expect(await client.commitOffset(5, 'g', 1n, late)).toBe(Errors.INVALID_PRODUCER_EPOCH);
    await end(true);
    expect(await storedOffset(node, 'g', true)).toBe(7n);
  });

  test('are rejected with version 1 if no transaction is open', async () => {
    const { node, client, end } = await setUp(1);
    await client.addOffsets(3, 'g');
    expect(await client.commitOffset(4, 'g', 5n)).toBe(0);
    await end(true);
    expect(await client.commitOffset(4, 'g', 1n)).toBe(Errors.TRANSACTION_ABORTABLE);
    expect(await storedOffset(node, 'g', true)).toBe(5n);
  });
});

describe('offsets that wait for the response of the transaction coordinator', () => {
  /** Sends offsets. The coordinator accepts them, but its response waits for `release`. */
  async function commitSlowly(version: number) {
    const producer = await setUp(version < 5 ? 1 : 2);
    const { node, client } = producer;
    if (version < 5) await client.addOffsets(3, 'g');
    const { verifier } = node.transactions;
    const addOrVerify = verifier.addOrVerify.bind(verifier);
    const released = deferred();
    jest.spyOn(verifier, 'addOrVerify').mockImplementationOnce(async (...args) => {
      const codes = await addOrVerify(...args);
      await released.promise;
      return codes;
    });
    const connection = await node.broker.connect();
    const partitions = [{ partitionIndex: 0, committedOffset: 9n, committedMetadata: null }];
    const topics = [{ name: 'read', partitions }];
    connection.send(TxnOffsetCommit, version, { ...client.identity, groupId: 'g', topics });
    await node.broker.world.advance(10);
    const release = async () => {
      released.resolve();
      await node.broker.world.advance(10);
      return connection.response(TxnOffsetCommit, version).topics[0]?.partitions[0]?.errorCode;
    };
    return { ...producer, release };
  }

  test.each([
    [3, true, Errors.INVALID_TXN_STATE],
    [4, false, Errors.INVALID_TXN_STATE],
    [5, false, Errors.INVALID_PRODUCER_EPOCH],
  ])(
    'are rejected if the transaction ends meanwhile (version %i, commit: %s)',
    async (version, committed, errorCode) => {
      const { node, end, release } = await commitSlowly(version);
      expect(await end(committed)).toMatchObject({ errorCode: Errors.NONE });
      expect(await release()).toBe(errorCode);
      expect(await storedOffset(node, 'g', true)).toBe(-1n);
      expect(node.failures).toEqual([]);
    },
  );

  test('are accepted if the marker of the previous transaction arrives meanwhile', async () => {
    const { node, client, end, release } = await commitSlowly(5);
    const { producerEpoch } = client;
    const marker = { producerId: client.producerId, producerEpoch, coordinatorEpoch: 0 };
    const written = node.transactions.markers.write(
      { ...marker, outcome: 'commit', transactionVersion: 2 },
      { topic: OFFSETS_TOPIC, partition: node.groups.partitionFor('g') ?? -1 },
    );
    await node.broker.world.advance(10);
    expect([await written, await release()]).toEqual([Errors.NONE, Errors.NONE]);
    await end(true);
    expect(await storedOffset(node, 'g', true)).toBe(9n);
  });

  test('are rejected if the group coordinator moves meanwhile, as are later ones', async () => {
    const { node, client, release } = await commitSlowly(5);
    await node.setLeader(2);
    expect(await release()).toBe(Errors.NOT_COORDINATOR);
    expect(await client.commitOffset(5, 'g', 9n)).toBe(Errors.NOT_COORDINATOR);
  });
});

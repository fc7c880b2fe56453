/**
 * The anomalies that Jepsen found in Kafka's transactions in 2024 (KAFKA-17754): requests that
 * arrive late or twice because the client timed out and retried. With transaction.version 2
 * (KIP-890) they change nothing. With version 1 they do the same as in Kafka
 * (docs/reference/differences.md).
 */
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { EndTxn } from '../../../src/protocol/apis/end-txn';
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

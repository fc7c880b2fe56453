import type { Fault } from '../../../src';
import { Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { COMPRESSION_TYPES } from '../../../src/protocol/records/batch';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';
import { PLUMBING } from '../../../src/testing/plumbing';
import { sampleVariants } from '../../support/variants';
import {
  atEnd,
  LONG_TIMEOUT,
  oneBroker,
  producerOf,
  type Target,
  threeBrokers,
  withDir,
} from '../state/support';
import { channelTo } from './support';

jest.setTimeout(180_000);

const DUPLICATE = { topic: 't', duplicate: true } as const;
const messagesOf = (letters: string) => [...letters].map((value) => ({ value }));
const inSequence = (baseSequence: number) => ({ producerId: 7, producerEpoch: 0, baseSequence });

async function contents(broker: Target, topic = 't'): Promise<string> {
  const messages = await broker.messages(topic, { as: 'string', ...LONG_TIMEOUT });
  return messages.map(({ value }) => value).join('');
}

/** Returns a function that sends one batch, always on the same connection. */
async function senderTo(broker: Parameters<typeof channelTo>[0]) {
  const channel = await channelTo(broker);
  atEnd(() => channel.close());
  return async (values: Iterable<string>, options: BatchOptions) => {
    const records = buildBatch(
      [...values].map((value) => ({ timestamp: Date.now(), value })),
      options,
    );
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    const request = { acks: -1, timeoutMs: LONG_TIMEOUT.timeout, topicData };
    const { responses } = await channel.request(Produce, 9, request);
    return responses[0]?.partitionResponses[0];
  };
}

test('produce() writes adjacent copies to that topic until the fault is removed', async () => {
  const broker = await oneBroker({ topics: ['t', 'other'] });
  const fault = await broker.inject(DUPLICATE);
  const positions = await broker.produce('t', messagesOf('abc'));
  await broker.produce('other', messagesOf('x'));
  await fault.remove();
  await broker.produce('t', messagesOf('d'));
  expect([await contents(broker), await contents(broker, 'other')]).toEqual(['aabbccd', 'x']);
  expect(positions.map(({ offset }) => offset)).toEqual([0, 2, 4]);
  expect(await fault.hits()).toBe(3);
  expect(await broker.faults()).toMatchObject([{ description: 'duplicate: 3 records in t' }]);
});

test.each(['CreateTime', 'LogAppendTime'])(
  'with %s, copies differ only in their offsets',
  async (type) => {
    const broker = await oneBroker({ settings: { 'log.message.timestamp.type': type } });
    await broker.inject(DUPLICATE);
    const message = { key: 'k', value: null, headers: { trace: '1' } };
    const timestamp = Date.now() - 60_000;
    await broker.produce('t', [{ ...message, timestamp }]);
    const [first, second] = await broker.messages('t', { as: 'string' });
    expect(first).toMatchObject(message);
    expect(first?.timestamp === timestamp).toBe(type === 'CreateTime');
    expect(second).toEqual({ ...first, offset: 1 });
  },
);

test.each(sampleVariants(COMPRESSION_TYPES, 2))(
  'small and large batches with compression %s are duplicated',
  async (compression) => {
    const broker = await oneBroker(withDir());
    await broker.inject(DUPLICATE);
    const send = await senderTo(broker);
    await send('abc', { compression });
    await send('de'.repeat(15_000), { compression });
    expect(await contents(broker)).toBe(`aabbcc${'ddee'.repeat(15_000)}`);
  },
);

test('five pipelined batches can be retried, also after a crash and after the fault', async () => {
  const broker = await oneBroker(withDir());
  const fault = await broker.inject(DUPLICATE);
  const sendAll = async () => {
    const send = await senderTo(broker);
    const batches = ['ab', 'cd', 'ef', 'gh', 'ij'];
    const results = await Promise.all(batches.map((one, at) => send(one, inSequence(2 * at))));
    expect(results).toMatchObject(batches.map(() => ({ errorCode: Errors.NONE })));
    expect(await contents(broker)).toBe('aabbccddeeffgghhiijj');
    return results.map((result) => result?.baseOffset);
  };
  expect(await sendAll()).toEqual([0, 4, 8, 12, 16]);
  await sendAll();
  await broker.kill();
  await broker.restart();
  await sendAll();
  await fault.remove();
  await sendAll();
  expect(await fault.hits()).toBe(10);
});

test('a batch that is out of sequence is rejected, and leaves no copy', async () => {
  const broker = await oneBroker();
  await broker.inject(DUPLICATE);
  const send = await senderTo(broker);
  await send('a', inSequence(0));
  expect((await send('c', inSequence(2)))?.errorCode).toBe(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
  expect(await contents(broker)).toBe('aa');
});

test('an idempotent producer can retry at a new leader, and outlives the fault', async () => {
  const cluster = await threeBrokers();
  const producer = await producerOf(cluster);
  const send = (letters: string) => producer.send({ topic: 't', messages: messagesOf(letters) });
  await send('a');
  const fault = await cluster.inject(DUPLICATE);
  await cluster.inject({ api: 'Produce', nth: 1, loseResponse: true });
  const retry = await cluster.hold({ api: 'Produce', nth: 2 });
  const sent = send('bcd');
  await retry.waitForRequests(1, LONG_TIMEOUT);
  await cluster.moveLeader('t', 0, LONG_TIMEOUT);
  await retry.release();
  await sent;
  await send('e');
  await fault.remove();
  await send('f');
  expect(await contents(cluster)).toBe('abbccddeef');
});

test('records with acks=0 are duplicated', async () => {
  const broker = await oneBroker();
  await broker.inject(DUPLICATE);
  const producer = await producerOf(broker, { idempotent: false });
  await producer.send({ topic: 't', acks: 0, messages: messagesOf('ab') });
  await broker.waitForMessages('t', 4, LONG_TIMEOUT);
  expect(await contents(broker)).toBe('aabb');
});

test('transactions and internal topics are untouched, so the faults count as unused', async () => {
  const broker = await oneBroker();
  await broker.inject(DUPLICATE);
  await broker.inject({ topic: '__transaction_state', duplicate: true });
  const producer = await producerOf(broker, { transactionalId: 'id' });
  const transaction = await producer.transaction();
  await transaction.send({ topic: 't', messages: messagesOf('ab') });
  await transaction.commit();
  await broker.waitForMessages('t', 2, LONG_TIMEOUT);
  expect(await contents(broker)).toBe('ab');
  await expect(broker[PLUMBING].checkFaults()).rejects.toThrow(
    /outside of transactions.*\n.*__transaction_state/,
  );
});

test.each<[Fault, string]>([
  [{ duplicate: true }, 'topic'],
  [{ ...DUPLICATE, nth: 2 }, 'nth'],
  [{ ...DUPLICATE, clientId: 'shop' }, 'clientId'],
  [{ ...DUPLICATE, api: 'Fetch' }, 'Produce'],
])('the fault %j is rejected', async (fault, word) => {
  const broker = await oneBroker();
  await expect(broker.inject(fault)).rejects.toThrow(word);
});

describe('with segments of 1 MiB', () => {
  const settings = { 'log.segment.bytes': 2 ** 20, 'message.max.bytes': 2 ** 22 };
  const valuesOf = (sizesInKib: number[]) =>
    sizesInKib.map((size, index) => String(index).repeat(size * 1024));
  const firstCharacters = async (broker: Target) => {
    const messages = await broker.messages('t', { as: 'string', ...LONG_TIMEOUT });
    return messages.map(({ value }) => value?.[0]).join('');
  };

  test.each([
    { sizesInKib: [1, 600], errorCode: Errors.NONE, expected: '0011' },
    { sizesInKib: [600, 1], errorCode: Errors.NONE, expected: '0011' },
    { sizesInKib: [300, 300, 300], errorCode: Errors.NONE, expected: '001122' },
    { sizesInKib: [1, 1100], errorCode: Errors.RECORD_LIST_TOO_LARGE, expected: '' },
    { sizesInKib: [1100, 1], errorCode: Errors.RECORD_LIST_TOO_LARGE, expected: '' },
  ])(
    'records of $sizesInKib KiB are all duplicated, or all rejected as without the fault',
    async ({ sizesInKib, errorCode, expected }) => {
      const broker = await oneBroker(withDir({ settings }));
      const fault = await broker.inject({ ...DUPLICATE, optional: true });
      for (let attempt = 0; attempt < 2; attempt++) {
        const send = await senderTo(broker);
        const response = await send(valuesOf(sizesInKib), inSequence(0));
        expect(await firstCharacters(broker)).toBe(expected);
        expect(response?.errorCode).toBe(errorCode);
        await broker.kill();
        await broker.restart();
      }
      expect(await fault.hits()).toBe(expected.length / 2);
    },
  );

  test('followers get copies that are larger than a segment', async () => {
    const cluster = await threeBrokers({ settings });
    await cluster.inject(DUPLICATE);
    const producer = await producerOf(cluster);
    await producer.send({ topic: 't', messages: valuesOf([1, 600]).map((value) => ({ value })) });
    await cluster.moveLeader('t', 0, LONG_TIMEOUT);
    expect(await firstCharacters(cluster)).toBe('0011');
  });
});

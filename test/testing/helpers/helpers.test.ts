import { CompressionTypes } from 'kafkajs';
import { connectBroker, type RunningBroker, startBroker, type TestHelpers } from '../../../src';
import { PLUMBING } from '../../../src/testing/plumbing';
import { groupOf } from '../../support/groups';
import { consume, LONG_TIMEOUT, ONCE, producerOf, valuesOf, withValues } from './support';

let broker: RunningBroker;
let topic = '';
let count = 0;

beforeAll(async () => {
  broker = await startBroker({
    control: true,
    tls: true,
    users: { alice: 'a-secret' },
    settings: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:alice',
      'offsets.topic.num.partitions': 2,
      'transaction.state.log.num.partitions': 1,
    },
  });
});
afterAll(() => broker.stop());
beforeEach(() => {
  topic = `t${++count}`;
  return broker[PLUMBING].startTest();
});

describe.each(['in this process', 'over the control port'])('%s, with TLS and ACLs', (where) => {
  let helpers: TestHelpers;
  beforeAll(async () => {
    helpers =
      where === 'in this process'
        ? broker
        : await connectBroker(broker.controlUrl, { token: broker.controlToken });
  });

  test('messages come back with all their bytes and fields', async () => {
    const bytes = Buffer.from([0, 255, 128]);
    const first = { key: bytes, value: bytes, headers: { a: bytes, b: null }, timestamp: 5 };
    expect(await helpers.produce(topic, [first, { value: null }, { value: '' }])).toEqual(
      [0, 1, 2].map((offset) => ({ partition: 0, offset })),
    );
    expect(await helpers.messages(topic)).toMatchObject([
      { ...first, partition: 0, offset: 0 },
      { key: null, value: null },
      { value: Buffer.alloc(0) },
    ]);
    expect(await helpers.requests({ topic })).toEqual([]);
  });

  test('a wait sees a topic that is created later, decodes JSON and filters', async () => {
    const waiting = helpers.waitForMessages(topic, 2, {
      ...LONG_TIMEOUT,
      as: 'json',
      where: ({ value }) => value.n > 1,
    });
    for (const n of [1, 2, 3]) await helpers.produce(topic, [{ key: 'ä', value: { n, m: 0 } }]);
    expect(await waiting).toMatchObject([2, 3].map((n) => ({ key: 'ä', value: { n } })));
    await helpers.produce(topic, withValues('poison'));
    const where = { key: 'ä', value: { n: 2 } };
    expect(await helpers.messages(topic, { as: 'json', where })).toMatchObject([{ offset: 1 }]);
    await expect(helpers.messages(topic, { as: 'json' })).rejects.toThrow(
      `offset 3 of ${topic}-0 is not JSON`,
    );
  });

  test('only committed messages count, unless told otherwise', async () => {
    await broker.createTopics([topic]);
    const producer = await producerOf(broker, { transactionalId: topic });
    for (const end of ['abort', 'commit', 'open'] as const) {
      const transaction = await producer.transaction();
      await transaction.send({
        topic,
        messages: withValues(end),
        compression: CompressionTypes.GZIP,
      });
      if (end !== 'open') await transaction[end]();
    }
    expect(valuesOf(await helpers.waitForMessages(topic, 1, LONG_TIMEOUT))).toEqual(['commit']);
    expect(valuesOf(await helpers.messages(topic, { isolation: 'read_uncommitted' }))).toEqual([
      'abort',
      'commit',
      'open',
    ]);
    await expect(helpers.waitForMessages(topic, 2, ONCE)).rejects.toThrow(
      '1 more in or behind an open',
    );
  });

  test('a wait that times out reports the last state', async () => {
    await expect(helpers.waitForMessages(topic, 1, ONCE)).rejects.toThrow(
      `0 of 1 message; topic ${topic} does not exist`,
    );
    await helpers.produce(topic, withValues('a', 'b'));
    await consume(broker, 'billing', topic);
    await expect(helpers.waitForMessages(topic, 3, { timeout: 20 })).rejects.toThrow(
      '2 of 3 messages; group billing has 1 member',
    );
    await expect(helpers.waitForGroup('billing', { members: 2, ...ONCE })).rejects.toMatchObject({
      name: 'TimeoutError',
      message: expect.stringContaining('has 1 member, state Stable'),
    });
    await expect(helpers.waitForIdle('biling', ONCE)).rejects.toThrow(
      'group biling does not exist (existing groups: billing)',
    );
  });

  test('a fault ends when its handle is removed, and never hits the helpers', async () => {
    await broker.createTopics([topic]);
    const producer = await producerOf(broker);
    const send = () => producer.send({ topic, messages: withValues('client') });
    const fault = await helpers.inject({ api: 'Produce', error: 'MESSAGE_TOO_LARGE' });
    await expect(send()).rejects.toMatchObject({ type: 'MESSAGE_TOO_LARGE' });
    await helpers.produce(topic, withValues('helper'));
    await fault.remove();
    await helpers.inject({ api: 'Produce', error: 'MESSAGE_TOO_LARGE', optional: true }).remove();
    await helpers.inject({ api: 'Produce', nth: 1, resetConnection: true });
    await send();
    expect(valuesOf(await helpers.messages(topic))).toEqual(['helper', 'client']);
  });

  test.each<[keyof TestHelpers, unknown[], string]>([
    ['produce', ['a', { value: 'x' }], 'messages must be an array'],
    ['produce', ['a', ['x']], "messages[0] must be an object like { value: 'a' }, not 'x'"],
    ['produce', ['a', [{ vaule: 'x' }]], "Did you mean 'value'?"],
    ['produce', ['a', [{ value: Promise.resolve(1) }]], 'messages[0].value must be'],
    ['produce', ['a', [{ value: 'x', key: new Map() }]], 'messages[0].key must be'],
    ['produce', ['a', [{ key: 'x' }]], 'messages[0].value must be'],
    ['produce', ['a', [{ value: 'x', partition: 1 }]], 'topic a has 1 partition'],
    ['produce', ['a b', [{ value: 'x' }]], 'INVALID_TOPIC_EXCEPTION'],
    ['messages', ['missing'], 'topic missing does not exist'],
    ['messages', ['a', { as: 'JSON' }], "the closest is 'json'"],
    ['waitForMessages', ['a'], 'count must be an integer'],
    ['waitForGroup', ['a', 2], 'options must be an object'],
    ['waitForIdle', ['a', { timeoutMs: 1 }], "Did you mean 'timeout'?"],
    ['waitForIdle', ['a', 5000], 'options must be an object'],
    ['requests', [{ api: 'fetch' }], "the closest is 'Fetch'"],
    ['inject', [{ api: 'Fetch' }], 'exactly one of'],
    ['inject', [{ error: 'NOT_COORDINATOR' }], 'needs an api'],
    ['inject', [{ api: 'Fetch', error: 'NOT_CORDINATOR' }], "'NOT_COORDINATOR'"],
    ['inject', [{ api: 'Fetch', group: 'a', latency: 1 }], 'Fetch requests contain no group'],
    ['inject', [{ node: 7, latency: 1 }], 'no node 7'],
    ['moveCoordinator', [{ group: 'a', to: 2 }], 'has replicas only on nodes 1'],
  ])('%s%j is rejected with an explanation', async (name, values, text) => {
    await expect(Reflect.apply(helpers[name], undefined, values)).rejects.toThrow(text);
  });
});

test('a key goes to the same partition as with a real producer', async () => {
  await broker.createTopics([{ topic, partitions: 7 }]);
  const messages = Array.from({ length: 20 }, (_, n) => ({ key: `${'k'.repeat(n)}é`, value: '' }));
  await (await producerOf(broker)).send({ topic, messages });
  await broker.produce(topic, messages);
  const all = await broker.messages(topic);
  expect(new Set(all.map(({ key, partition }) => `${key} ${partition}`)).size).toBe(20);
});

test('more messages than fit into a batch or a read stay in order', async () => {
  await broker.createTopics([{ topic, settings: { 'max.message.bytes': 100_000 } }]);
  const values = Array.from({ length: 600 }, (_, n) => String(n).padEnd(1000));
  await broker.produce(topic, withValues(...values));
  expect(valuesOf(await broker.messages(topic))).toEqual(values);
  await expect(broker.produce(topic, [{ value: Buffer.alloc(100_000) }])).rejects.toThrow(
    'MESSAGE_TOO_LARGE',
  );
});

test('messages that are too large for one batch cause no warning with default settings', async () => {
  const lines: string[] = [];
  const own = await startBroker({ logLevel: 'warn', onLog: (line) => void lines.push(line) });
  try {
    const values = Array.from({ length: 3 }, () => 'x'.repeat(600_000));
    expect(await own.produce(topic, withValues(...values))).toHaveLength(3);
  } finally {
    await own.stop();
  }
  expect(lines.filter((line) => line.includes('too large'))).toEqual([]);
});

test('a stable group has its assignment, and gets what is produced next', async () => {
  await broker.createTopics([{ topic, partitions: 2 }]);
  const both = await Promise.all([1, 2].map(() => consume(broker, topic, topic)));
  const { members } = await broker.waitForGroup(topic, { members: 2, ...LONG_TIMEOUT });
  expect(members.map(({ assignment }) => assignment[topic]).sort()).toEqual([[0], [1]]);
  await broker.produce(topic, withValues('a', 'b'));
  await broker.waitForIdle(topic, LONG_TIMEOUT);
  expect(both.map(({ values }) => values).sort()).toEqual([['a'], ['b']]);
  await Promise.all(both.map(({ consumer }) => consumer.disconnect()));
  expect(await broker.waitForGroup(topic, { members: 0, ...LONG_TIMEOUT })).toMatchObject({
    lag: 0,
  });
});

describe('lag', () => {
  test('is unknown until the group fetches, even if another with its client id does', async () => {
    await broker.createTopics([topic]);
    await consume(broker, 'active', topic);
    await groupOf(broker, 'active');
    const { consumer } = await consume(broker, topic, topic, { isPaused: true });
    expect(await broker.waitForGroup(topic, { timeout: 300 })).toMatchObject({
      partitions: [{ unread: null, unknownReason: expect.stringContaining('not fetched yet') }],
    });
    consumer.resume([{ topic }]);
    expect(await groupOf(broker, topic)).toMatchObject({ unread: 0 });
  });

  test('counts from the first fetch, also for groups that start together', async () => {
    await broker.produce(topic, withValues('a', 'b', 'c'));
    const groups = ['early', 'late'];
    await Promise.all(
      groups.map((id) =>
        consume(broker, id, topic, { autoCommit: false, fromBeginning: id === 'early' }),
      ),
    );
    const lags = () => Promise.all(groups.map(async (id) => (await groupOf(broker, id)).unread));
    expect(await lags()).toEqual([3, 0]);
    await broker.produce(topic, withValues('d'));
    expect(await lags()).toEqual([4, 1]);
  });

  test('counts neither markers nor aborted messages', async () => {
    await broker.createTopics([topic]);
    const producer = await producerOf(broker, { transactionalId: topic });
    for (const end of ['commit', 'abort'] as const) {
      const transaction = await producer.transaction();
      await transaction.send({ topic, messages: withValues('a', 'b') });
      await transaction[end]();
    }
    const { consumer } = await consume(broker, topic, topic, { autoCommit: false });
    for (const offset of [1, 2]) {
      await consumer.commitOffsets([{ topic, partition: 0, offset: String(offset) }]);
      expect((await groupOf(broker, topic)).unread).toBe(2 - offset);
    }
  });
});

test('the journal has the requests of clients, but no credentials and no records', async () => {
  await broker.createTopics([topic]);
  await (await producerOf(broker)).send({ topic, messages: withValues('a-secret') });
  expect(await broker.requests({ api: 'Produce', topic })).toMatchObject([
    { clientId: 'shop', node: 1, topics: [topic], error: null },
  ]);
  const text = JSON.stringify(await broker.requests());
  expect(text).toContain('SaslAuthenticate');
  expect(text).not.toMatch(/a-secret|Buffer/);
});

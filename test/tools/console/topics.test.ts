import { type RunningBroker, startBroker } from '../../../src';
import { callerOf, commitFor } from './topics-support';

let broker: RunningBroker;
let call: ReturnType<typeof callerOf>;

beforeAll(async () => {
  broker = await startBroker({ console: true, topics: ['orders:2', 'empty'] });
  call = callerOf(broker.consoleUrl);
  await broker.produce(
    'orders',
    [0, 0, 1].map((partition) => ({ partition, value: 'abc' })),
  );
});
afterAll(() => broker.stop());

const rowOf = async (topic: string) =>
  (await call.lines('/topics')).flatMap(({ topics }) => topics).find((one) => one.topic === topic);
const settingOf = async (topic: string, name: string) =>
  (await call.get('/topics/settings', { topic })).body.find(
    (one: { name: string }) => one.name === name,
  );

test('the list has the statistics of each topic', async () => {
  const orders = await rowOf('orders');
  expect(orders).toMatchObject({
    partitions: 2,
    replicas: 1,
    messages: 3,
    offline: 0,
    isInternal: false,
  });
  expect(orders.bytes).toBeGreaterThan(0);
  expect(orders.traffic).toMatchObject({ messagesIn: 3 });
  expect(await rowOf('empty')).toMatchObject({ messages: 0, bytes: 0 });
});

test('the detail has the statistics of each partition', async () => {
  const { body } = await call.get('/topics/detail', { topic: 'orders' });
  expect(body.partitions).toMatchObject([
    { partition: 0, leader: 1, replicas: [1], isr: [1], start: 0, end: 2 },
    { partition: 1, end: 1 },
  ]);
  expect(body.summary.bytes).toBe(body.partitions[0].bytes + body.partitions[1].bytes);
});

test('viewing creates no topic', async () => {
  for (const path of ['/topics/detail', '/topics/settings']) {
    expect(await call.get(path, { topic: 'missing' })).toMatchObject({ status: 404 });
  }
  await call.lines('/topics/readers', { topic: 'missing' });
  expect(await rowOf('missing')).toBeUndefined();
});

test('the readers of a topic are the groups with offsets in it, with their lag', async () => {
  await commitFor(broker, 'billing', 'orders', 1);
  await commitFor(broker, 'other', 'empty', 0);
  const lines = await call.lines('/topics/readers', { topic: 'orders' });
  expect(lines.flatMap(({ readers }) => readers)).toEqual([
    { topic: 'orders', group: 'billing', state: 'Empty', unread: { count: 2, isExact: false } },
  ]);
  expect(lines.map(({ isComplete }) => isComplete)).not.toContain(false);
});

test('a topic is created, grows, changes a setting, and is deleted', async () => {
  const topic = 'life';
  const name = 'retention.ms';
  const settings = [{ name, value: '9223372036854775807' }];
  await call.post('/topics/create', { topic, partitions: 2, settings });
  expect(await settingOf(topic, name)).toMatchObject({
    value: '9223372036854775807',
    source: 'topic',
    defaultValue: '604800000',
    documentation: expect.stringMatching(/\w+/),
  });
  await call.post('/topics/add-partitions', { topic, partitions: 3 });
  expect(await rowOf(topic)).toMatchObject({ partitions: 3 });
  await call.post('/topics/change-setting', { topic, name: 'cleanup.policy', value: 'compact' });
  expect(await settingOf(topic, 'cleanup.policy')).toMatchObject({
    value: 'compact',
    defaultValue: 'delete',
  });
  await call.post('/topics/change-setting', { topic, name });
  expect(await settingOf(topic, name)).toMatchObject({ value: '604800000', source: 'default' });
  await call.post('/topics/delete', { topic });
  expect(await rowOf(topic)).toBeUndefined();
});

test.each<[string, object, number, string?]>([
  ['create', { topic: 'orders' }, 409, 'TOPIC_ALREADY_EXISTS'],
  ['create', { topic: '<script>' }, 409, 'INVALID_TOPIC_EXCEPTION'],
  ['create', { topic: 'a'.repeat(250) }, 409, 'INVALID_TOPIC_EXCEPTION'],
  ['create', { topic: 'a', replicas: 2 }, 409, 'INVALID_REPLICATION_FACTOR'],
  ['create', { topic: 'a', partitions: 2 ** 31 - 1 }, 409, 'POLICY_VIOLATION'],
  ['create', { topic: 'a', settings: [{ name: 'no', value: '1' }] }, 409, 'INVALID_CONFIG'],
  ['create', { topic: 'a', partitions: 0 }, 400],
  ['create', { topic: 'a', replicas: 2 ** 15 }, 400],
  ['create', { topic: 'a', settings: [null] }, 400],
  ['add-partitions', { topic: 'orders', partitions: 1 }, 409, 'INVALID_PARTITIONS'],
  ['add-partitions', { topic: 'missing', partitions: 2 }, 404],
  ['change-setting', { topic: 'orders', name: 'retention.ms', value: 'x' }, 409, 'INVALID_CONFIG'],
  ['change-setting', { topic: 'orders', name: 'retention.ms', value: 1 }, 400],
  ['delete', { topic: 'missing' }, 404],
  ['delete', {}, 400],
])('%s rejects %j with status %d', async (path, body, status, kafkaError = undefined) => {
  const answer = await call.post(`/topics/${path}`, body);
  expect([answer.status, answer.body.kafkaError]).toEqual([status, kafkaError]);
});

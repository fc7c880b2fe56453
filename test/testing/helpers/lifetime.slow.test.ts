import { connectBroker, startBroker } from '../../../src';
import {
  ConsumerGroupHeartbeat,
  Fetch,
  FindCoordinator,
  Metadata,
} from '../../../src/protocol/apis';
import { channelTo, consume, fetchOf, LONG_TIMEOUT, withValues } from './support';

const OPTIONS = { topics: ['orders'], settings: { 'offsets.topic.num.partitions': 1 } };
let printed: jest.SpyInstance;

beforeEach(() => {
  printed = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
});
afterEach(() => printed.mockRestore());

test('an empty Fetch does not wait for an hour, and a clean stop prints nothing', async () => {
  const broker = await startBroker(OPTIONS);
  const channel = await channelTo(broker);
  expect((await channel.request(Fetch, 12, fetchOf('orders'))).responses).toHaveLength(1);
  channel.close();
  await broker.stop();
  expect(printed).not.toHaveBeenCalled();
});

test('stop() names the connected clients once, ends waits, and makes KafkaJS give up', async () => {
  const broker = await startBroker(OPTIONS);
  const { consumer } = await consume(broker, 'billing', 'orders');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  const crash = new Promise((resolve) => consumer.on('consumer.crash', resolve));
  const waiting = broker.waitForMessages('orders', 1, LONG_TIMEOUT).catch(String);
  await Promise.all([broker.stop(), broker.stop()]);
  expect(printed.mock.calls).toEqual([
    [expect.stringMatching(/^ottla: .*"shop" \(group "billing"\).*\n$/)],
  ]);
  expect(await crash).toMatchObject({ payload: { restart: false } });
  expect(await waiting).toContain('has been stopped');
});

test('the journal keeps only the latest requests, and fewer if they are large', async () => {
  const broker = await startBroker({ settings: { 'ottla.request.journal.size': 3 } });
  const channel = await channelTo(broker);
  const ask = (name: string) =>
    channel.request(Metadata, 9, { topics: [{ name }], allowAutoTopicCreation: false });
  for (const name of 'abcdefgh') await ask(name);
  for (const topic of 'fgh') expect(await broker.requests({ topic })).toHaveLength(1);
  await expect(broker.requests({ topic: 'e' })).rejects.toThrow('has dropped');
  await ask('x'.repeat(1000));
  expect(await broker.requests({ topic: 'x'.repeat(1000) })).toHaveLength(1);
  await expect(broker.requests({ topic: 'h' })).rejects.toThrow('has dropped');
  await broker.stop();
});

test('a journal that is off says so instead of being empty', async () => {
  const broker = await startBroker({ settings: { 'ottla.request.journal.size': 0 } });
  await expect(broker.requests()).rejects.toThrow('Set ottla.request.journal.size');
  await broker.stop();
});

test('a KIP-848 group has a lag from its first fetch on, also after a restart', async () => {
  const broker = await startBroker({ ...OPTIONS, control: true });
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  const channel = await channelTo(broker);
  await broker.produce('orders', withValues('a', 'b'));
  await channel.request(FindCoordinator, 0, { key: 'billing' });
  expect(await broker.groups(LONG_TIMEOUT)).toEqual([]);
  await channel.request(ConsumerGroupHeartbeat, 1, {
    groupId: 'billing',
    memberId: 'a',
    memberEpoch: 0,
    rebalanceTimeoutMs: 30_000,
    subscribedTopicNames: ['orders'],
    topicPartitions: [],
  });
  expect(await broker.groups(LONG_TIMEOUT)).toMatchObject([{ type: 'consumer', unread: null }]);
  await channel.request(Fetch, 12, fetchOf('orders'));
  await remote.kill(1);
  await expect(broker.messages('orders', { timeout: 0 })).rejects.toThrow('no broker is running');
  const waiting = broker.waitForGroup('billing', LONG_TIMEOUT);
  await remote.restart(1);
  expect(await waiting).toMatchObject({ unread: 2, members: [{ assignment: { orders: [0] } }] });
  await broker.stop();
  expect(printed).not.toHaveBeenCalled();
});

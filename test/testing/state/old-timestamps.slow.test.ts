/** On a broker for tests, the default retention counts from the append. */
import { completeSingleNode, withDefaultListener } from '../../../src/broker/plan/complete-plans';
import { planOf } from '../../../src/broker/plan/node-plan';
import { runEmbedded } from '../../../src/cli/start/run-embedded';
import { nodePlatform } from '../../../src/platform/node';
import { IncrementalAlterConfigs, ListOffsets, Produce } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { eventually } from '../../support/eventually';
import { ask, connect } from '../embed/cluster-requests';
import { atEnd, contents, oneBroker, TARGETS, type Target } from './support';

const DAY_MS = 86_400_000;
const OLD = Date.UTC(2020, 0, 1);

const write = (target: Target, value: string, timestamp = OLD, topic = 't') =>
  target.produce(topic, [{ key: value, value, timestamp }]);

test.each(TARGETS)('on %s, an old record stays for 7 days after its append', async (_, start) => {
  const target = await start({});
  await write(target, 'first');
  await target.advanceTime('5d');
  await write(target, 'second', 0);
  const snapshot = await target.snapshot();
  for (const _ of ['before', 'after the restore']) {
    await target.advanceTime('1d 23h');
    expect(await contents(target)).toEqual(['0:first', '1:second']);
    await target.advanceTime('1h');
    expect(await contents(target)).toEqual(['1:second']);
    await target.advanceTime('5d');
    expect(await contents(target)).toEqual([]);
    await target.restore(snapshot);
  }
  await target.reset();
  await write(target, 'third');
  await target.advanceTime('6d');
  expect(await contents(target)).toEqual(['0:third']);
});

test('the periodic check skips old records, also in a segment that has rolled', async () => {
  const broker = await oneBroker({
    topics: ['t', { topic: 'short', settings: { 'retention.ms': DAY_MS } }],
    settings: { 'log.retention.check.interval.ms': 10 },
  });
  await write(broker, 'old');
  await write(broker, 'new', Date.now());
  // The second deletion proves that a whole check has run since the appends.
  for (const value of ['a', 'b']) {
    await write(broker, value, OLD, 'short');
    await eventually(async () => (await contents(broker, 'short')).length === 0);
  }
  expect(await contents(broker)).toEqual(['0:old', '1:new']);
});

test('a restart changes neither the age nor the rule, also with compact,delete', async () => {
  const settings = { 'cleanup.policy': 'compact,delete' };
  const broker = await oneBroker({ topics: [{ topic: 't', settings }] });
  await write(broker, 'old');
  await broker.advanceTime('4d');
  await broker.kill();
  await broker.restart();
  await broker.advanceTime('2d');
  expect(await contents(broker)).toEqual(['0:old']);
  await broker.advanceTime('2d');
  expect(await contents(broker)).toEqual([]);
});

test('a record from the future stays as long as in Kafka', async () => {
  const broker = await oneBroker({
    settings: { 'log.message.timestamp.after.max.ms': 9 * DAY_MS },
  });
  await write(broker, 'future', Date.now() + 3 * DAY_MS);
  await broker.advanceTime('9d');
  expect(await contents(broker)).toEqual(['0:future']);
  await broker.advanceTime('2d');
  expect(await contents(broker)).toEqual([]);
});

test.each([
  { topics: [{ topic: 't', settings: { 'retention.ms': 7 * DAY_MS } }] },
  { settings: { 'log.retention.ms': 7 * DAY_MS } },
  { settings: { 'log.retention.minutes': 10_080 } },
  { settings: { 'log.retention.hours': 168 } },
  { strict: true },
])('with %j, retention counts from the timestamp', async (options) => {
  const broker = await oneBroker(options);
  await write(broker, 'old');
  await broker.advanceTime(1);
  expect(await contents(broker)).toEqual([]);
});

test.each([
  ['the topic', 2, 't', 'retention.ms'],
  ['the broker', 4, '1', 'log.retention.ms'],
  ['all brokers', 4, '', 'log.retention.ms'],
])(
  'a dynamic retention of %s counts from the timestamp until it is removed',
  async (_, resourceType, resourceName, name) => {
    const broker = await oneBroker();
    const [SET, DELETE] = [0, 1];
    for (const [configOperation, expected] of [
      [SET, []],
      [DELETE, ['1:old']],
    ] as const) {
      const configs = [{ name, configOperation, value: `${7 * DAY_MS}` }];
      const resources = [{ resourceType, resourceName, configs }];
      await ask(broker.port, IncrementalAlterConfigs, { resources, validateOnly: false });
      await write(broker, 'old');
      await broker.advanceTime(1);
      expect(await contents(broker)).toEqual(expected);
    }
  },
);

test('embedded nodes without the test helpers count from the timestamp', async () => {
  const settings = new Map([
    ['log.dirs', '/ottla'],
    ['log.retention.check.interval.ms', '10'],
  ]);
  const open = planOf(settings, [{ topic: 't' }]);
  const plan = completeSingleNode(withDefaultListener(open, { host: 'localhost', port: 0 }));
  const options = { isForTests: false, isInMemory: true };
  const setup = { plan, localHost: () => 'localhost' };
  const running = await runEmbedded([[setup]], options, nodePlatform());
  atEnd(() => running.stop());
  const port = Number(running.clusters[0]?.[0]?.address?.split(':')[1]);
  const records = buildBatch([{ timestamp: OLD, value: Buffer.from('old') }]);
  const channel = await connect(port);
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  await channel.request(Produce, 12, { acks: -1, timeoutMs: 30_000, topicData });
  channel.close();
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -2n }] }];
  await eventually(async () => {
    const response = await ask(port, ListOffsets, { replicaId: -1, topics });
    return response.topics[0]?.partitions[0]?.offset === 1;
  });
});

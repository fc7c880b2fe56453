/** Where dead letters go, and when a record gets none. */
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { Produce } from '../../../src/protocol/apis/produce';
import { walkBatches } from '../../../src/protocol/records/batches';
import { buildBatch } from '../../../src/protocol/records/builder';
import { type BatchRecord, readAllRecords } from '../../../src/protocol/records/record';
import type { DeadLetterRange } from '../../../src/share/persister';
import { shareCluster } from './support';

const ENABLED = { 'errors.deadletterqueue.group.enable': 'true' };
const AUTO_CREATE = { 'errors.deadletterqueue.auto.create.topics.enable': 'true' };
const LOST = 'records are archived without a dead letter';

const range = (firstOffset: number, lastOffset: number): DeadLetterRange => ({
  firstOffset,
  lastOffset,
  deliveryCount: 5,
  cause: 'delivery-limit',
});

/** Partition 1 of the source topic has the values 0 to 1199, in batches of 400. */
async function setUp(brokers: number, settings = {}) {
  const { cluster, key: first, servicesOf, createTopic } = await shareCluster(brokers, settings);
  const key = { ...first, partition: 1 };
  for (const from of [0, 400, 800]) {
    const values = Array.from({ length: 400 }, (_, at) => String(from + at));
    const records = buildBatch(values.map((value) => ({ timestamp: -1, value })));
    const topicData = [{ topicId: key.topicId, partitionData: [{ index: 1, records }] }];
    await cluster.ask(1, Produce, { acks: -1, timeoutMs: 5_000, topicData });
  }
  const { deadLetters } = servicesOf(1).share;
  return {
    cluster,
    createTopic,
    deadLetters,
    services: servicesOf(1),
    write: (...ranges: DeadLetterRange[]) => deadLetters.write(key, ranges),
    async configure(topic: string) {
      const configs = Object.entries({ 'topic.name': topic, 'copy.record.enable': 'true' }).map(
        ([name, value]) => ({ name: `errors.deadletterqueue.${name}`, value, configOperation: 0 }),
      );
      const resources = [{ resourceType: 32, resourceName: key.groupId, configs }];
      await cluster.ask(1, IncrementalAlterConfigs, { resources, validateOnly: false });
    },
    lettersIn(nodeId: number, topic: string, index: number) {
      const log = servicesOf(nodeId).replicas.get(topic, index)?.log;
      const read = log?.readBytes(0, { maxBytes: 1e7, until: log.endOffset });
      const bytes = read?.bytes ?? Buffer.alloc(0);
      const letters: BatchRecord[] = [];
      walkBatches(bytes, 0, bytes.length, (at) => letters.push(...readAllRecords(bytes, at)));
      return letters;
    },
  };
}

const valuesOf = (letters: BatchRecord[]) => letters.map(({ value }) => Number(String(value)));

test('many dead letters arrive once and in order, in batches that the topic accepts', async () => {
  const { cluster, createTopic, configure, write, lettersIn, services } = await setUp(1);
  const configs = { ...ENABLED, 'max.message.bytes': '20000', 'compression.type': 'gzip' };
  await createTopic('dlq.t', [[1], [1]], configs);
  await configure('dlq.t');
  const writes = [write(range(0, 0)), write(range(700, 1199)), write(range(1, 699), range(5, 6))];
  await cluster.outcome(Promise.all(writes));
  const letters = lettersIn(1, 'dlq.t', 1);
  expect(valuesOf(letters)).toEqual([...Array(1200).keys()]);
  const message = String(letters[0]?.headers.at(-1)?.value);
  expect(message).toBe('Offset delivery count exceeded the threshold.');
  const counted = { deadLetters: 1200, lostDeadLetters: 0 };
  expect(services.counters.deliveries).toMatchObject(counted);
});

test('dead letters reach a partition on another broker, also while its leader freezes', async () => {
  const { cluster, createTopic, configure, write, lettersIn } = await setUp(3);
  await createTopic('dlq.t', [[2, 3]], ENABLED);
  await configure('dlq.t');
  await cluster.outcome(write(range(3, 4)));
  expect(valuesOf(lettersIn(3, 'dlq.t', 0))).toEqual([3, 4]);
  cluster.pause(2);
  await cluster.outcome(write(range(9, 9)));
  expect(valuesOf(lettersIn(3, 'dlq.t', 0))).toEqual([3, 4, 9]);
});

test('the broker creates a missing topic if it may', async () => {
  const { cluster, configure, write, lettersIn, services, deadLetters } = await setUp(
    1,
    AUTO_CREATE,
  );
  expect(deadLetters.isEnabled('g')).toBe(false);
  await configure('dlq.new');
  expect(deadLetters.isEnabled('g')).toBe(true);
  await cluster.outcome(write(range(2, 2)));
  expect(valuesOf(lettersIn(1, 'dlq.new', 0))).toEqual([2]);
  const configs = services.image().configOf({ type: 'topic', name: 'dlq.new' });
  expect(Object.fromEntries(configs)).toEqual({
    ...ENABLED,
    'message.timestamp.type': 'CreateTime',
  });
});

test.each([
  ['other', ENABLED, 'must start with dlq.'],
  ['dlq.t', {}, 'needs errors.deadletterqueue.group.enable=true'],
  ['dlq.t', undefined, 'the topic is missing'],
  ['dlq.?', undefined, 'not allowed'],
  ['dlq.t', { ...ENABLED, 'cleanup.policy': 'compact' }, 'INVALID_RECORD'],
  ['dlq.t', { ...ENABLED, 'max.message.bytes': '100' }, 'MESSAGE_TOO_LARGE'],
])(
  'the topic %s with %j gets no dead letters, and the log says: %s',
  async (name, configs, reason) => {
    const { cluster, createTopic, configure, write, lettersIn, services } = await setUp(1);
    if (configs !== undefined) await createTopic(name, [[1]], configs);
    await configure(name);
    await cluster.outcome(write(range(0, 2), range(5, 5)));
    expect(lettersIn(1, name, 0)).toEqual([]);
    const { fields } = cluster.lines.find(({ event }) => event === LOST) ?? {};
    expect(fields).toMatchObject({
      groupId: 'g',
      count: 4,
      reason: expect.stringContaining(reason),
    });
    expect(services.counters.deliveries.lostDeadLetters).toBe(4);
  },
);

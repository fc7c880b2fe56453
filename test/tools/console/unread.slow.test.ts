/** The console, the metrics and the commands count records in the same way. */
import { Readable } from 'node:stream';
import { type RunningBroker, startBroker } from '../../../src';
import type { AdminCommand } from '../../../src/cli/admin/command';
import { GROUPS } from '../../../src/cli/admin/groups';
import { runAdmin } from '../../../src/cli/admin/run';
import { TOPICS } from '../../../src/cli/admin/topics';
import { nodePlatform } from '../../../src/platform/node';
import { ApiError, Errors } from '../../../src/protocol/errors';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { describeConfigs } from '../../../src/tools/admin/configs';
import { emptyTopic } from '../../../src/tools/admin/empty-topic';
import { POLLING_BUDGET, RecordCounter } from '../../../src/tools/admin/record-counter';
import { LagHistory } from '../../../src/tools/console/groups/lag-history';
import { eventually } from '../../support/eventually';
import { producerOf } from '../../testing/helpers/support';
import { scrape, valuesOf } from '../metrics/scrape';
import { GroupClient, LONG_SESSIONS, records } from './groups-support';
import { callerOf } from './topics-support';

let broker: RunningBroker;
let api: ReturnType<typeof callerOf>;
let groups: GroupClient;

beforeAll(async () => {
  const settings = {
    ...LONG_SESSIONS,
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    'share.coordinator.state.topic.num.partitions': 1,
    'log.cleaner.backoff.ms': 20,
  };
  broker = await startBroker({ console: true, settings });
  api = callerOf(broker.consoleUrl);
  groups = new GroupClient(broker);
});
afterAll(async () => {
  groups[Symbol.dispose]();
  await broker.stop();
});

const exactly = (count: number) => ({ count, isExact: true });
const upTo = (count: number) => ({ count, isExact: false });
const summaryOf = async (topic: string) =>
  (await api.get('/topics/detail', { topic })).body.summary;

async function run<Args>(command: AdminCommand<Args>, args: NoInfer<Args>) {
  let output = '';
  const common = { bootstrapServer: broker.bootstrapServers, timeout: '60', json: true };
  const write = async (data: string | Buffer) => {
    output += data;
  };
  await runAdmin(command, { ...common, ...args }, { input: () => Readable.from([]), write });
  return JSON.parse(output);
}

/** A topic with this many records in each partition. */
async function fill(topic: string, ...counts: number[]): Promise<void> {
  await broker.createTopics([{ topic, partitions: counts.length }]);
  await broker.produce(
    topic,
    counts.flatMap((count, partition) => records(count, { partition })),
  );
}

/** The group reads the topic of the same name. `offsets` is the value in the metrics. */
async function expectUnread(group: string, unread: object | null, offsets: number | undefined) {
  const metrics = await scrape(broker);
  const readers = await api.lines('/topics/readers', { topic: group });
  const detail = (await api.get('/groups/detail', { group })).body;
  const name = `ottla_${detail.type === 'share' ? 'share' : 'consumer'}group_unread_offsets`;
  expect({
    offsets: valuesOf(metrics, name, { consumergroup: group, topic: group })[0],
    detail: detail.summary.unread,
    list: (await api.get('/groups', { search: group })).body.groups[0].summary.unread,
    reader: readers.flatMap((line) => line.readers)[0].unread,
    command: (await run(GROUPS.describe, { group })).unread,
  }).toEqual({ offsets, detail: unread, list: unread, reader: unread, command: unread });
  return (series: string) => valuesOf(metrics, series, { consumergroup: group });
}

describe('unread records', () => {
  test("include partitions without a commit, which kafka_exporter's series leave out", async () => {
    await fill('partly', 10, 20, 0);
    await groups.commit('partly', 'partly', 4);
    const valuesIn = await expectUnread('partly', upTo(26), 26);
    expect(valuesIn('kafka_consumergroup_lag_sum')).toEqual([6]);
    expect(valuesIn('kafka_consumergroup_lag')).toEqual([6, -1, -1]);
    expect(valuesIn('ottla_consumergroup_uncommitted_partitions')).toEqual([2]);
  });

  test('include a subscribed topic without any commit or assignment', async () => {
    await fill('unassigned', 3, 4);
    await groups.join('unassigned', 'unassigned', []);
    const valuesIn = await expectUnread('unassigned', upTo(7), 7);
    expect(valuesIn('kafka_consumergroup_lag_sum')).toEqual([]);
  });

  test('include the sources of a streams group', async () => {
    await fill('streamed', 2, 3);
    await groups.stream('streamed', 'streamed');
    await eventually(
      async () =>
        (await api.get('/topics/detail', { topic: 'streamed-repartition' })).status === 200,
    );
    await expectUnread('streamed', upTo(5), 5);
  });

  test('leave out the records that were deleted', async () => {
    await fill('emptied', 30);
    await groups.commit('emptied', 'emptied', 10);
    await api.post('/topics/empty', { topic: 'emptied' });
    await expectUnread('emptied', exactly(0), 0);
    await broker.produce('emptied', records(2));
    const valuesIn = await expectUnread('emptied', exactly(2), 2);
    expect(valuesIn('kafka_consumergroup_lag_sum')).toEqual([22]);
  });

  test('are unknown after a commit beyond the end', async () => {
    await fill('beyond', 3, 3);
    await groups.commit('beyond', 'beyond', 4, 0);
    await expectUnread('beyond', null, undefined);
  });

  test('are an upper bound if the backlog is too large to read', async () => {
    await broker.createTopics(['large']);
    for (let index = 0; index < 3; index++)
      await broker.produce('large', [{ value: 'x'.repeat(500_000) }]);
    await groups.commit('large', 'large', 0);
    await expectUnread('large', upTo(3), 3);
    await broker.produce('large', [{ value: 'x'.repeat(500_000) }]);
    expect(await summaryOf('large')).toMatchObject({ messages: null, offsets: 4 });
  });

  test('of a share group leave out what it has finished, and what was deleted', async () => {
    await fill('shared', 10);
    await groups.configure('shared', { 'share.auto.offset.reset': 'earliest' });
    const { consumer, held } = await groups.borrow('shared', 'shared', 10);
    await consumer.acknowledge(held.slice(3), 'accept');
    await expectUnread('shared', exactly(3), 3);
    await consumer.close();
    await api.post('/topics/empty', { topic: 'shared' });
    await expectUnread('shared', exactly(0), 0);
  });
});

test('the gaps of compaction are not records', async () => {
  const topic = 'compacted';
  const settings = { 'cleanup.policy': 'compact', 'segment.ms': 1, 'min.cleanable.dirty.ratio': 0 };
  await broker.createTopics([{ topic, settings }]);
  const timestamp = Date.now() - 60_000;
  const keyed = Array.from({ length: 500 }, (_, at) => ({
    key: `${at % 8}`,
    value: '',
    timestamp,
  }));
  await broker.produce(topic, keyed);
  await broker.produce(topic, [{ key: 'last', value: '' }]);
  await eventually(async () => (await summaryOf(topic)).messages === 9);
  expect(await run(TOPICS.describe, { topic })).toMatchObject({ messages: 9, offsets: 501 });
  await groups.commit(topic, topic, 100);
  await expectUnread(topic, exactly(9), 401);
});

test('each range of a log with interleaved transactions is counted correctly', async () => {
  const topic = 'mixed';
  await broker.createTopics([topic]);
  const fates: string[] = [];
  const begin = async (transactionalId: string, fate: string) => {
    const transaction = await (await producerOf(broker, { transactionalId })).transaction();
    await transaction.send({ topic, messages: [{ value: 'a' }, { value: 'b' }] });
    fates.push(fate, fate);
    return async () => {
      await (fate === 'aborted' ? transaction.abort() : transaction.commit());
      fates.push('marker');
      await eventually(async () => (await summaryOf(topic)).end === fates.length);
    };
  };
  for (const round of ['stable', 'unstable']) {
    const commit = await begin(`${round}-1`, 'records');
    const abort = await begin(`${round}-2`, 'aborted');
    if (round === 'stable') await begin('forever', 'open');
    await commit();
    await broker.produce(topic, records(1));
    fates.push('records');
    await abort();
  }
  const led = { topic, partition: 0, leader: 1, logEnd: fates.length };
  const ranges = fates.flatMap((_, from) =>
    [from + 1, fates.length].map((to) => ({ ...led, from, to })),
  );
  await groups.client.fetchMetadata([]);
  expect(await new RecordCounter(groups.client, POLLING_BUDGET).count(ranges)).toMatchObject(
    ranges.map(({ from, to }) => {
      const count = (fate: string) => fates.slice(from, to).filter((is) => is === fate).length;
      return {
        records: count('records'),
        aborted: count('aborted'),
        open: count('open'),
        unseen: 0,
      };
    }),
  );
  expect(await summaryOf(topic)).toMatchObject({ messages: 12, aborted: 4, offsets: 16 });
});

test('a new log of the same size does not get the counts of the former one', async () => {
  const topic = 'again';
  await broker.createTopics([topic]);
  const producer = await producerOf(broker, { transactionalId: topic });
  const abortedAfter = async (outcome: 'commit' | 'abort') => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value: 'a' }] });
    await transaction[outcome]();
    await eventually(async () => (await summaryOf(topic)).end === 2);
    return (await summaryOf(topic)).aborted;
  };
  expect(await abortedAfter('commit')).toBe(0);
  await api.post('/topics/delete', { topic });
  await broker.createTopics([topic]);
  expect(await abortedAfter('abort')).toBe(1);
});

describe('emptying a compacted topic', () => {
  const settings = { 'cleanup.policy': 'compact', 'retention.ms': '1000' };
  const ownSettingsOf = async (name: string) => {
    const all = await describeConfigs(groups.client, { type: 'topic', name });
    const own = all.filter(({ source }) => source === 'topic');
    return Object.fromEntries(own.map(({ name, value }) => [name, value]));
  };
  async function create(topic: string): Promise<void> {
    await broker.createTopics([{ topic, partitions: 2, settings }]);
    await broker.produce(
      topic,
      [0, 1, 1].map((partition, key) => ({ partition, key: `${key}`, value: '' })),
    );
  }

  test.each<[string, (topic: string, partition?: number) => Promise<unknown>]>([
    ['console', (topic, partition) => api.post('/topics/empty', { topic, partition })],
    ['client', (topic, partition) => emptyTopic(groups.client, topic, partition)],
  ])('keeps its settings if a %s does it', async (topic, empty) => {
    await create(topic);
    const sendToAny = jest.spyOn(ClusterClient.prototype, 'sendToAny');
    await empty(topic, 1);
    const sent = sendToAny.mock.calls.map(([{ name }]) => name);
    sendToAny.mockRestore();
    expect(sent.includes('IncrementalAlterConfigs')).toBe(topic === 'client');
    expect(await summaryOf(topic)).toMatchObject({ messages: 1, end: 3 });
    await empty(topic);
    expect(await summaryOf(topic)).toMatchObject({ messages: 0, end: 3 });
    expect(await ownSettingsOf(topic)).toEqual(settings);
  });

  test('leaves retention off if it is interrupted, and says how to restore it', async () => {
    await create('interrupted');
    const { client } = groups;
    const sendToAny = client.sendToAny.bind(client);
    let changes = 0;
    const spy = jest.spyOn(client, 'sendToAny').mockImplementation((request, body) => {
      const isUndo = request.name === 'IncrementalAlterConfigs' && ++changes === 2;
      const error = new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED, 'denied');
      return isUndo ? Promise.reject(error) : sendToAny(request, body);
    });
    await expect(emptyTopic(client, 'interrupted', undefined)).rejects.toThrow(
      'ottla configs set topic interrupted cleanup.policy=compact && ' +
        'ottla configs set topic interrupted retention.ms=1000 && ' +
        'ottla configs delete topic interrupted retention.bytes',
    );
    spy.mockRestore();
    expect(await ownSettingsOf('interrupted')).toEqual({
      'cleanup.policy': 'compact,delete',
      'retention.ms': '-1',
      'retention.bytes': '-1',
    });
  });
});

test('the history keeps 15 minutes, has gaps where the lag is unknown, and drops deleted groups', async () => {
  let minutes = 0;
  const history = new LagHistory(nodePlatform(), () => minutes * 60_000);
  await fill('sampled', 1);
  await groups.commit('sampled', 'sampled', 0);
  for (minutes of [0, 1, 2, 16]) {
    await history.sample(groups.client);
    await broker.produce('sampled', records(1));
  }
  expect(history.get('sampled').points.map(([ms, count]) => [ms / 60_000, count])).toEqual([
    [1, 2],
    [2, 3],
    [2, null],
    [16, 4],
  ]);
  const underWay = history.sample(groups.client);
  history.clear();
  await underWay;
  expect(history.get('sampled').points).toEqual([]);
  await history.sample(groups.client);
  await api.post('/groups/delete', { group: 'sampled' });
  await history.sample(groups.client);
  expect(history.get('sampled').points).toEqual([]);
});

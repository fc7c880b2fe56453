import { Kafka, logLevel } from 'kafkajs';
import { DeleteGroups } from '../../../src/protocol/apis/delete-groups';
import { startBroker } from '../../../src/testing/embed/start-broker';
import type { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { alterConfigs } from '../../../src/tools/admin/configs';
import { inspect } from '../../../src/tools/admin/inspect';
import { deleteTopic } from '../../../src/tools/admin/topics';
import { METRICS } from '../../../src/tools/metrics/catalog';
import { eventually } from '../../support/eventually';
import { adminOf, commit } from './admin';
import { scrape, valuesOf } from './scrape';

// No test here has a share group or a streams group, so no scrape may load their code.
jest.mock('../../../src/broker/share/share-service', () => mockUnused());
jest.mock('../../../src/group/share/groups', () => mockUnused());
jest.mock('../../../src/group/streams/groups', () => mockUnused());
function mockUnused(): never {
  throw new Error('a module of share groups or streams groups was loaded');
}

const HOUR_MS = 3_600_000;
const MESSAGES_IN = 'kafka_server_brokertopicmetrics_messagesin_total';
const LAG_SECONDS = 'ottla_consumergroup_lag_seconds';

let broker: Awaited<ReturnType<typeof startBroker>>;
let admin: ClusterClient;

beforeAll(async () => {
  const settings = { 'ottla.http.port': 0, 'offsets.topic.num.partitions': 2 };
  broker = await startBroker({ settings, topics: [{ topic: 't', partitions: 3 }] });
  admin = adminOf(broker.bootstrapServers);
});
afterEach(() => broker.reset());
afterAll(() => {
  admin.close();
  return broker.stop();
});

const read = async (name: string, labels = {}) => valuesOf(await scrape(broker), name, labels);
const write = (partition: number, ...timestamps: number[]) =>
  broker.produce(
    't',
    timestamps.map((timestamp) => ({ value: 'v', partition, timestamp })),
  );

test('a broker that nobody has used has every metric but those of groups, with 0', async () => {
  const response = await fetch(`${broker.httpUrl}/metrics`);
  expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
  const text = await response.text();
  const optional = /consumergroup|ottla_sharegroup|ottla_connections|_fds|linux/;
  const missing = Object.keys(METRICS).filter((name) => !text.includes(`# TYPE ${name} `));
  expect(missing.filter((name) => !optional.test(name))).toEqual([]);
  expect(text.includes('\nprocess_open_fds ')).toBe(process.platform === 'linux');
  expect(await read(MESSAGES_IN)).toEqual([0, 0]);
  expect(await read('kafka_server_replicamanager_leadercount')).toEqual([3]);
  expect(await read('kafka_server_raftmetrics_current_state', { current_state: 'leader' })).toEqual(
    [1],
  );
});

test('lag is the distance to the high watermark, and -1 without a commit', async () => {
  await write(0, 1, 2, 3);
  await commit(admin, 'g', 't', [1, 7]);
  expect(await read('kafka_consumergroup_current_offset')).toEqual([1, 7, -1]);
  expect(await read('kafka_consumergroup_lag')).toEqual([2, 0, -1]);
  expect(await read('kafka_consumergroup_current_offset_sum')).toEqual([8]);
  expect(await read('kafka_consumergroup_lag_sum')).toEqual([2]);
});

test('lag in seconds is the age of the oldest batch that waits', async () => {
  for (const hours of [9, 5, 1]) await write(0, Date.now() - hours * HOUR_MS);
  await write(1, Date.now() - 2 * HOUR_MS);
  const hoursAt = async (...offsets: number[]) => {
    await commit(admin, 'g', 't', offsets);
    return (await read(LAG_SECONDS)).map((seconds) => Math.floor(seconds / 3600));
  };
  expect([await hoursAt(1, 0), await hoursAt(2, 0), await hoursAt(3, 1)]).toEqual([[5], [2], [0]]);
});

test('an open transaction has an age, and its marker is no lag in seconds', async () => {
  const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'x', transactionTimeout: 900_000 });
  await producer.connect();
  try {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 't', messages: [{ value: 'v', partition: 0 }] });
    await broker.advanceTime(60_000);
    const age = () => read('ottla_oldest_open_transaction_age_seconds');
    expect((await age())[0]).toBeGreaterThanOrEqual(60);
    await transaction.commit();
    await eventually(async () => (await age())[0] === 0);
    await commit(admin, 'g', 't', [1]);
    await broker.advanceTime(60_000);
    expect(await read('kafka_consumergroup_lag_sum')).toEqual([1]);
    expect(await read(LAG_SECONDS)).toEqual([0]);
    expect(await read(MESSAGES_IN, { topic: 't' })).toEqual([1]);
  } finally {
    await producer.disconnect();
  }
  await broker.reset();
  expect(new Set(await read(MESSAGES_IN))).toEqual(new Set([0]));
});

test('a hostile group id is one label, and deleted groups and topics lose their series', async () => {
  const consumergroup = '"} 1\n\\';
  await commit(admin, consumergroup, 't', [0]);
  await commit(admin, 'stays', 't', [0]);
  expect(await read('kafka_consumergroup_lag_sum', { consumergroup })).toEqual([0]);
  await admin.sendToCoordinator('group', consumergroup, DeleteGroups, {
    groupsNames: [consumergroup],
  });
  await deleteTopic(admin, 't');
  const labels = (await scrape(broker)).flatMap((series) => Object.values(series.labels));
  expect(labels.filter((label) => [consumergroup, 't'].includes(label))).toEqual([]);
});

test('a scrape is in no counter and not in the journal', async () => {
  await write(0, 1);
  await commit(admin, 'g', 't', [0]);
  const traces = async () => ({
    series: (await scrape(broker)).filter(
      ({ name }) => /request|topicmetrics|connection/.test(name) && !/idle/.test(name),
    ),
    journal: await broker.requests(),
  });
  expect(await traces()).toEqual(await traces());
});

test('a setting removes the series of partitions and keeps the sums', async () => {
  await write(0, 1);
  await commit(admin, 'g', 't', [0]);
  const change = new Map([['ottla.metrics.per.partition', 'false']]);
  await alterConfigs(admin, { type: 'broker', name: 'default' }, change);
  const series = await scrape(broker);
  expect(series.filter(({ labels }) => 'partition' in labels)).toEqual([]);
  expect(valuesOf(series, 'kafka_consumergroup_lag_sum')).toEqual([1]);
});

test('the query for the ages of records rejects invalid positions, and has no age for unknown ones', async () => {
  await admin.fetchMetadata([]);
  const ask = (positions: unknown) =>
    inspect(admin, 1, { kind: 'recordAges', positions: positions as [] });
  const at = (topic: string, offset: number) => ({ topic, partition: 0, offset });
  for (const wrong of [null, [null], [at('t', 0.5)], Array(101).fill(at('t', 0))]) {
    await expect(ask(wrong)).rejects.toThrow('INVALID_REQUEST');
  }
  const answer = await ask([at('t', -5), at('t', 99), at('missing', 0)]);
  expect(answer).toEqual({ agesMs: [0, null, null] });
});

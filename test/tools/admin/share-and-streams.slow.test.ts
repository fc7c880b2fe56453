/** What the explanation, the metrics and the request log tell about share and streams groups. */
import { Kafka, logLevel } from 'kafkajs';
import { startBroker } from '../../../src';
import { createAcls } from '../../../src/tools/admin/acls';
import { inspect } from '../../../src/tools/admin/inspect';
import { addPartitions } from '../../../src/tools/admin/topics';
import { explainGroup } from '../../../src/tools/explain/explain';
import { GroupClient, LONG_SESSIONS, records } from '../console/groups-support';
import { scrape, valuesOf } from '../metrics/scrape';

const EARLIEST = { 'share.auto.offset.reset': 'earliest' };
const ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': true,
};

let broker: Awaited<ReturnType<typeof startBroker>>;
let worker: GroupClient;
let tool: GroupClient;

async function start(more = {}) {
  const settings = { ...LONG_SESSIONS, 'ottla.http.port': 0, ...more };
  broker = await startBroker({ settings, topics: [{ topic: 'jobs', partitions: 1 }] });
  worker = new GroupClient(broker, 'worker');
  tool = new GroupClient(broker, 'ottla-cli');
}
afterEach(() => {
  for (const one of [worker, tool]) one.client.close();
  return broker.stop();
});

const explain = () => tool.client.retry(() => explainGroup(tool.client, 'g'));
const expectCause = async (cause: string, isProblem: boolean, words: string) =>
  expect(await explain()).toMatchObject({
    cause,
    isProblem,
    sentence: expect.stringContaining(words),
  });

const letOnlyDescribe = (resourceType: 'topic' | 'group', name: string, principal: string) =>
  createAcls(tool.client, [
    {
      resourceType,
      name,
      patternType: 'literal',
      principal,
      host: '*',
      operation: 'describe',
      permission: 'allow',
    },
  ]);

test('only those who may describe the group and the topic see its locks', async () => {
  await start(ACLS);
  await tool.configure('g', EARLIEST);
  await broker.produce('jobs', records(2));
  const { consumer, held } = await worker.borrow('g', 'jobs', 2);
  await consumer.acknowledge(held.slice(1), 'reject');
  await tool.client.fetchMetadata([]);
  const ask = () => inspect(tool.client, 1, { kind: 'recordLocks', groupId: 'g' });
  expect(await ask()).toMatchObject({
    locks: [{ firstOffset: 0, lastOffset: 0 }],
    archived: [{ topic: 'jobs', count: 1 }],
  });
  await letOnlyDescribe('topic', 'jobs', 'User:other');
  expect(await ask()).toEqual({ locks: [], archived: [] });
  await letOnlyDescribe('group', 'g', 'User:other');
  await expect(ask()).rejects.toThrow('GROUP_AUTHORIZATION_FAILED');
});

describe('the explanation of a share group', () => {
  test('names the ACL that a member lacks to fetch', async () => {
    await start(ACLS);
    await letOnlyDescribe('topic', 'jobs', 'User:ANONYMOUS');
    await expect(worker.borrow('g', 'jobs', 1)).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
    await expectCause('missing-acl', true, 'is not allowed to Read the topic jobs');
  });

  test('says that it has skipped the older records, until it receives one', async () => {
    await start();
    await broker.produce('jobs', records(3));
    const { consumer } = await worker.borrow('g', 'jobs', 0);
    await consumer.fetch();
    await expectCause('starts-at-latest', true, 'ottla groups reset g --topic jobs --to earliest');
    await broker.produce('jobs', records(1));
    await expectCause('backlog', false, 'and has up to');
    const held = await consumer.fetch();
    await expectCause('backlog', false, 'held by the member worker');
    await consumer.acknowledge(held, 'accept');
    await expectCause('all-consumed', false, 'is at the end');
    await broker.produce('jobs', records(1));
    await consumer.acknowledge(await consumer.fetch(), 'reject');
    await expectCause(
      'archived-records',
      false,
      'gave up on 1 record, including offset 4 in partition 0',
    );
  });

  test('names the record that blocks the window', async () => {
    await start();
    await tool.configure('g', { ...EARLIEST, 'share.partition.max.record.locks': '100' });
    for (const count of [100, 50]) await broker.produce('jobs', records(count));
    const { consumer, held } = await worker.borrow('g', 'jobs', 100);
    await consumer.acknowledge(held.slice(1), 'accept');
    await expectCause('full-window', false, 'has not acknowledged the record at offset 0');
    await expectCause('full-window', false, 'held by the member worker');
    expect(await broker.explain('g')).toMatchObject([{ others: [] }]);
    await consumer.acknowledge(held.slice(0, 1), 'reject');
    await expectCause('backlog', false, 'and has up to');
  });

  test('names the transaction that holds it back', async () => {
    await start();
    await tool.configure('g', { ...EARLIEST, 'share.isolation.level': 'read_committed' });
    const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ transactionalId: 'checkout', transactionTimeout: 900_000 });
    await producer.connect();
    try {
      await (await producer.transaction()).send({ topic: 'jobs', messages: [{ value: 'x' }] });
      await (await worker.borrow('g', 'jobs', 0)).consumer.fetch();
      await expectCause('open-transaction', false, 'by the transaction checkout');
    } finally {
      await producer.disconnect();
    }
  });

  test('names a topic that does not exist, and a group of another type', async () => {
    await start();
    await worker.borrow('g', 'jbos', 0);
    await expectCause('missing-topic', true, 'if it means jobs');
    using other = new GroupClient(broker, 'other');
    await expect(other.enter('g', 'jobs')).rejects.toThrow('GROUP_ID_NOT_FOUND');
    await broker.createTopics([{ topic: 'jbos' }]);
    await expectCause('cannot-join', true, 'a group of another type has this id');
  });
});

describe('the explanation of a streams group', () => {
  test('names a missing source topic, also after the application has ended', async () => {
    await start();
    await worker.stream('g', 'jbos');
    await expectCause('missing-topic', true, 'reads from the topic jbos');
    await worker.stream('g', 'jbos', { memberEpoch: -1 });
    await expectCause('missing-topic', true, 'if it means jobs');
  });

  test('has the status of its members if an internal topic cannot be created', async () => {
    await start();
    await worker.stream('g', 'jobs', { replicationFactor: 3 });
    await expectCause('not-ready', true, 'g-changelog');
  });

  test('says that an input has grown', async () => {
    await start();
    const { memberEpoch } = await worker.stream('g', 'jobs');
    await expectCause('empty-topic', false, 'is waiting for records');
    await addPartitions(tool.client, 'jobs', 2);
    await worker.stream('g', 'jobs', { memberEpoch });
    await expectCause('not-ready', true, 'delete its internal topics');
  });
});

test('the metrics count groups, sessions, acknowledgements, expired locks and dead letters', async () => {
  await start();
  const settings = { 'errors.deadletterqueue.group.enable': 'true' };
  await broker.createTopics([{ topic: 'dlq.jobs', settings }]);
  await tool.configure('g', {
    ...EARLIEST,
    'share.record.lock.duration.ms': '500000',
    'errors.deadletterqueue.topic.name': 'dlq.jobs',
  });
  await broker.produce('jobs', records(10));
  await tool.stream('counts', 'missing');
  const { consumer, held } = await worker.borrow('g', 'jobs', 10);
  await consumer.acknowledge(held.slice(0, 4), 'accept');
  await consumer.acknowledge(held.slice(4, 6), 'release');
  await consumer.acknowledge(held.slice(6, 7), 'reject');
  await broker.waitForMessages('dlq.jobs', 1);
  await broker.advanceTime(500_001);
  const series = await scrape(broker);
  const read = (name: string, labels = {}) => valuesOf(series, name, labels);
  const groups = 'kafka_server_group_coordinator_metrics';
  expect(read(`${groups}_group_count`)).toEqual([0, 0, 1, 1]);
  expect(read(`${groups}_share_group_count`, { state: 'Stable' })).toEqual([1]);
  expect(read(`${groups}_streams_group_count`, { state: 'NotReady' })).toEqual([1]);
  expect(read('kafka_server_sharesessioncache_sharesessionscount')).toEqual([1]);
  expect(read('kafka_server_sharegroupmetrics_recordacknowledgements_total')).toEqual([4, 2, 1, 0]);
  expect(read('kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total')).toEqual([3]);
  expect(read('kafka_server_sharegroupmetrics_deadletterqueuerecordcount_count')).toEqual([1]);
  expect(read('ottla_sharegroup_start_offset')).toEqual([4]);
  expect(read('ottla_sharegroup_lag', { consumergroup: 'g', topic: 'jobs' })).toEqual([5]);
  const [bytesOut] = read('kafka_server_brokertopicmetrics_bytesout_total', { topic: 'jobs' });
  expect(bytesOut).toBeGreaterThan(0);
});

test('the request log has one row for empty share fetches, and shows a failed acknowledgement', async () => {
  await start();
  const requests = async () => {
    await tool.client.fetchMetadata([]);
    const query = { kind: 'requests', clientId: 'worker' } as const;
    return (await inspect(tool.client, 1, query))?.requests ?? [];
  };
  await requests();
  await tool.configure('g', EARLIEST);
  await broker.produce('jobs', records(2));
  const { consumer, held } = await worker.borrow('g', 'jobs', 2);
  await consumer.acknowledge(held.slice(1), 'accept');
  await expect(consumer.acknowledge(held, 'release')).rejects.toThrow('INVALID_RECORD_STATE');
  expect(await consumer.fetch()).toEqual([]);
  const ofGroup = { group: 'g', topics: ['jobs'] };
  expect(await requests()).toEqual(
    expect.arrayContaining(
      [
        { api: 'ShareGroupHeartbeat', group: 'g', isIdle: true },
        { api: 'ShareFetch', ...ofGroup, isIdle: false },
        { api: 'ShareFetch', ...ofGroup, isIdle: true },
        { api: 'ShareAcknowledge', ...ofGroup, error: 'INVALID_RECORD_STATE' },
      ].map((row) => expect.objectContaining(row)),
    ),
  );
});

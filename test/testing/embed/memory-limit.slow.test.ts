/** Brokers in a container of 64 MiB, which may keep 16 MiB of records in memory. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../../compat-tests/support/process';
import { type RunningBroker, type StartBrokerOptions, startBroker } from '../../../src';
import { MemoryAccount } from '../../../src/platform/disk/memory-account';
import { Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';
import { COMMAND, ENV } from '../../cli/command';
import { channelTo } from '../helpers/support';
import {
  adminOf,
  atEnd,
  LONG_TIMEOUT,
  oneBroker,
  producerOf,
  type Target,
  threeBrokers,
  withDir,
} from '../state/support';

jest.setTimeout(180_000);

const MIB = 1024 * 1024;
const LIMIT_MIB = 16;
const value = Buffer.alloc(MIB / 2);
let warnings: string[];

beforeEach(() => {
  warnings = [];
  jest.spyOn(process, 'constrainedMemory').mockReturnValue(4 * LIMIT_MIB * MIB);
  jest.spyOn(process.stderr, 'write').mockImplementation((line) => warnings.push(`${line}`) > 0);
});
afterEach(() => jest.restoreAllMocks());

async function brokerWith(options: StartBrokerOptions): Promise<RunningBroker> {
  const broker = await startBroker({ topics: ['t'], ...options });
  atEnd(() => broker.stop());
  return broker;
}

/** Produces until the broker rejects a record or has taken `maxMib`. Returns the accepted MiB. */
async function fill(target: Target, { topic = 't', maxMib = 1.5 * LIMIT_MIB } = {}) {
  let acceptedMib = 0;
  try {
    for (; acceptedMib < maxMib; acceptedMib += value.length / MIB) {
      await target.produce(topic, [{ value }]);
    }
  } catch (error) {
    expect(`${error}`).toMatch(/at most 16 MiB.*dataDir/);
  }
  return acceptedMib;
}

/** The metadata and the internal topics take some of the memory too. */
async function expectRoom(target: Target, expectedMib: number, topic = 't'): Promise<void> {
  const acceptedMib = await fill(target, { topic });
  expect(acceptedMib).toBeLessThanOrEqual(expectedMib);
  expect(acceptedMib).toBeGreaterThanOrEqual(expectedMib - 1.5);
}

/** Sends one request with a batch for each of the first partitions of `t`. Returns the errors. */
async function send(broker: RunningBroker, partitions: number, options: BatchOptions = {}) {
  const channel = await channelTo(broker);
  const records = buildBatch([{ timestamp: Date.now(), value }], options);
  const partitionData = Array.from({ length: partitions }, (_, index) => ({ index, records }));
  const topicData = [{ name: 't', partitionData }];
  const request = { acks: -1, timeoutMs: LONG_TIMEOUT.timeout, topicData };
  const { responses } = await channel.request(Produce, 9, request).finally(() => channel.close());
  return responses[0]?.partitionResponses.map(({ errorCode }) => errorCode) ?? [];
}

test('each time the memory is full, one line names dataDir, and reset() frees it', async () => {
  const broker = await oneBroker();
  for (const count of [1, 2]) {
    await expectRoom(broker, LIMIT_MIB);
    await expectRoom(broker, 0);
    expect(warnings).toEqual(Array(count).fill(expect.stringContaining('dataDir')));
    await broker.reset();
  }
});

test('with a logLevel, the line goes to the log', async () => {
  const onLog = jest.fn();
  await fill(await brokerWith({ logLevel: 'warn', onLog }));
  expect(onLog.mock.calls).toEqual([[expect.stringContaining('dataDir')]]);
  expect(warnings).toEqual([]);
});

test('brokers in memory share the limit until they stop, and one on disk has none', async () => {
  const first = await oneBroker();
  const second = await oneBroker();
  await fill(first, { maxMib: 2 });
  await first.snapshot();
  await first.kill();
  await expectRoom(second, LIMIT_MIB - 4);
  await expectRoom(await oneBroker(withDir()), 1.5 * LIMIT_MIB);
  await first.stop();
  await expectRoom(second, 4.5);
});

test('a stopped follower keeps the room that it needs to catch up', async () => {
  const cluster = await threeBrokers();
  await cluster.node(3).stop();
  await expectRoom(cluster, LIMIT_MIB / 3);
  // A reset first waits until all replicas are in sync.
  await cluster.reset();
  await expectRoom(cluster, LIMIT_MIB / 3);
});

test.each(['deleteTopics', 'deleteRecords', 'retention'])(
  '%s frees the memory without the delay for files',
  async (how) => {
    const broker = await oneBroker({ topics: ['t', 'other'] });
    const admin = await adminOf(broker);
    await admin.fetchTopicOffsets('t');
    await expectRoom(broker, LIMIT_MIB);
    const partitions = [{ partition: 0, offset: '-1' }];
    if (how === 'deleteTopics') await admin.deleteTopics({ topics: ['t'], ...LONG_TIMEOUT });
    else if (how === 'deleteRecords') await admin.deleteTopicRecords({ topic: 't', partitions });
    else await broker.advanceTime('8d');
    await expectRoom(broker, LIMIT_MIB, 'other');
  },
);

test('deleteRecords frees the memory of the followers too', async () => {
  const cluster = await threeBrokers();
  await expectRoom(cluster, LIMIT_MIB / 3);
  const admin = await adminOf(cluster);
  // KafkaJS deletes records only if it already has the topic's metadata.
  await admin.fetchTopicOffsets('t');
  await admin.deleteTopicRecords({ topic: 't', partitions: [{ partition: 0, offset: '-1' }] });
  await expectRoom(cluster, LIMIT_MIB / 3);
});

test('beyond the limit, transactions end, and offsets, schemas and restarts work', async () => {
  const broker = await brokerWith({ topics: ['t', 'out'], registry: true });
  const begin = async (transactionalId: string) => {
    const transaction = await (await producerOf(broker, { transactionalId })).transaction();
    await transaction.send({ topic: 'out', messages: [{ value: transactionalId }] });
    return transaction;
  };
  const aborted = await begin('aborted');
  const committed = await begin('committed');
  await fill(broker);
  // Only this topic can use the reserve, so that not even a small record fits afterwards.
  const other = await oneBroker({ topics: ['_schemas'] });
  await other.produce('_schemas', [{ key: 'k', value }]);
  const rejected = aborted.send({ topic: 'out', messages: [{ value: 'x' }] });
  await expect(rejected).rejects.toMatchObject({ type: 'POLICY_VIOLATION' });
  await aborted.abort();
  const topics = [{ topic: 't', partitions: [{ partition: 0, offset: '3' }] }];
  await committed.sendOffsets({ consumerGroupId: 'g', topics });
  await committed.commit();
  const registration = await fetch(`${broker.registryUrl}/subjects/s/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/vnd.schemaregistry.v1+json' },
    body: JSON.stringify({ schema: '"string"' }),
  });
  expect(await registration.json()).toMatchObject({ id: 1 });
  await broker.restart();
  const messages = await broker.waitForMessages('out', 1, { as: 'string', ...LONG_TIMEOUT });
  expect(messages).toMatchObject([{ value: 'committed' }]);
  expect(await (await adminOf(broker)).fetchOffsets({ groupId: 'g' })).toMatchObject(topics);
});

test('KafkaJS does not retry, and loses no record after a request that fits partly', async () => {
  const broker = await oneBroker({ topics: ['t:2'] });
  const other = await oneBroker();
  const producer = await producerOf(broker);
  const sendBoth = (key: string) => {
    const messages = [
      { partition: 0, key, value: 'small' },
      { partition: 1, key, value: Buffer.alloc(0.75 * MIB) },
    ];
    return producer.send({ topic: 't', messages });
  };
  await sendBoth('a');
  await fill(other);
  await expect(sendBoth('b')).rejects.toMatchObject({ type: 'POLICY_VIOLATION' });
  expect(await broker.requests({ api: 'Produce' })).toHaveLength(2);
  await other.stop();
  await sendBoth('c');
  const messages = await broker.messages('t', { as: 'string', ...LONG_TIMEOUT });
  expect(messages.map(({ key }) => key).sort()).toEqual(['a', 'a', 'c', 'c']);
});

test('at the limit, the retry of an appended batch still succeeds', async () => {
  const broker = await oneBroker();
  const first = { producerId: 7000, producerEpoch: 0, baseSequence: 0 };
  await send(broker, 1, first);
  await fill(broker);
  expect(await send(broker, 1, first)).toEqual([Errors.NONE]);
  expect(await send(broker, 1, { ...first, baseSequence: 1 })).toEqual([Errors.POLICY_VIOLATION]);
});

test('batches that the broker decompresses cannot exceed the reserve', async () => {
  const settings = { 'compression.type': 'uncompressed' };
  const broker = await oneBroker({ topics: ['t:50'], settings });
  const errors = await send(broker, 50, { compression: 'gzip' });
  expect(new Set(errors)).toEqual(new Set([Errors.NONE, Errors.POLICY_VIOLATION]));
  expect(errors.filter((code) => code === Errors.NONE).length).toBeLessThanOrEqual(36);
});

test('snapshots take at most a quarter of the limit, and a full broker restores one', async () => {
  const broker = await oneBroker();
  await fill(broker, { maxMib: 3 });
  const dropped = await broker.snapshot();
  const snapshot = await broker.snapshot();
  await expectRoom(broker, LIMIT_MIB - 6);
  await expect(broker.snapshot()).rejects.toThrow('dataDir');
  await expect(broker.restore(dropped)).rejects.toThrow('no such snapshot');
  await broker.restore(snapshot);
  await expectRoom(broker, LIMIT_MIB - 6);
});

test('snapshot() and restore() fail if another broker has taken the room', async () => {
  const broker = await oneBroker();
  await fill(broker, { maxMib: 2 });
  const snapshot = await broker.snapshot();
  await broker.reset();
  await fill(broker, { maxMib: 1 });
  await fill(await oneBroker());
  await expect(broker.snapshot()).rejects.toThrow(/do not fit.*dataDir/);
  await expect(broker.restore(snapshot)).rejects.toThrow(/do not fit.*dataDir/);
  expect(await broker.messages('t')).toHaveLength(2);
});

test('compaction of a nearly full broker does not exceed the limit', async () => {
  const broker = await oneBroker({ settings: { 'log.cleanup.policy': 'compact' } });
  const keys = Array.from({ length: 28 }, (_, index) => `${index % 24}`);
  for (const key of keys) await broker.produce('t', [{ key, value }]);
  const { add } = MemoryAccount.prototype;
  let hasExceeded = false;
  function addAndCheck(this: MemoryAccount, bytes: number): void {
    add.call(this, bytes);
    hasExceeded ||= !this.hasRoomFor(0);
  }
  jest.spyOn(MemoryAccount.prototype, 'add').mockImplementation(addAndCheck);
  await broker.advanceTime('8d');
  expect(hasExceeded).toBe(false);
  await expectRoom(await oneBroker(), LIMIT_MIB - 12);
});

test('the offset map of the cleaner takes at most a sixteenth of the limit', async () => {
  const broker = await oneBroker({ settings: { 'log.cleanup.policy': 'compact' } });
  const records = Array(10_000).fill({ key: 'k', value: 'v' });
  for (let batch = 0; batch < 5; batch++) await broker.produce('t', records);
  const Original = SharedArrayBuffer;
  const sizes: number[] = [];
  jest.spyOn(globalThis, 'SharedArrayBuffer').mockImplementation((bytes = 0) => {
    sizes.push(bytes);
    return new Original(bytes);
  });
  await broker.advanceTime('8d');
  expect(await broker.messages('t', LONG_TIMEOUT)).toHaveLength(1);
  expect(sizes).not.toEqual([]);
  expect(Math.max(...sizes)).toBeLessThanOrEqual((LIMIT_MIB * MIB) / 16);
});

test('retention.bytes frees the memory before a segment reaches segment.bytes', async () => {
  const topics = ['other', { topic: 't', settings: { 'retention.bytes': 1000 } }];
  const broker = await brokerWith({ topics });
  await fill(broker);
  await broker.advanceTime('1h');
  await expectRoom(broker, LIMIT_MIB - 0.5, 'other');
});

test('a node frees the memory of a topic that was deleted while it was stopped', async () => {
  const cluster = await threeBrokers();
  await cluster.createTopics(['deleted']);
  await expectRoom(cluster, LIMIT_MIB / 3, 'deleted');
  await cluster.node(3).stop();
  await (await adminOf(cluster)).deleteTopics({ topics: ['deleted'], ...LONG_TIMEOUT });
  await cluster.reset();
  await expectRoom(await oneBroker(), LIMIT_MIB);
});

test('a request is rejected as a whole if it fits only without its duplicates', async () => {
  const broker = await oneBroker({ topics: ['t:24'] });
  await broker.inject({ topic: 't', duplicate: true });
  expect(await send(broker, 24)).toEqual(Array(24).fill(Errors.POLICY_VIOLATION));
  expect(await send(broker, 15)).toEqual(Array(15).fill(Errors.NONE));
});

test('ottla exec prints and logs the line even if the command succeeds', async () => {
  const logFile = join(withDir().dataDir as string, 'broker.log');
  const container = `data:text/javascript,process.constrainedMemory = () => ${4 * LIMIT_MIB * MIB}`;
  const script = `const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
    const producer = new Kafka({ brokers: [process.env.KAFKA_BROKERS], logLevel: 0 }).producer();
    const value = Buffer.alloc(${value.length});
    const messages = Array.from({ length: 40 }, (_, partition) => ({ partition, value }));
    producer.connect()
      .then(() => producer.send({ topic: 't', messages }))
      .finally(() => process.exit(0));`;
  const exec = [COMMAND, 'exec', '--topics', 't:40', '--log-file', logFile];
  // On a recent Node.js, KafkaJS would print a TimeoutNegativeWarning.
  const client = [process.execPath, '--no-warnings', '-e', script];
  const args = ['--import', container, ...exec, '--', ...client];
  expect(await run(process.execPath, args, { env: ENV })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^ottla: rejecting records.*dataDir.*\n$/),
  });
  expect(readFileSync(logFile, 'utf8')).toContain('rejecting records');
});

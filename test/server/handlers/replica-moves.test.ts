/** Moving replicas between the log directories of a broker, while clients use them. */

import { diskError } from '../../../src/platform/disk/disk-error';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import { AlterReplicaLogDirs } from '../../../src/protocol/apis/alter-replica-log-dirs';
import { DeleteRecords } from '../../../src/protocol/apis/delete-records';
import { DescribeLogDirs } from '../../../src/protocol/apis/describe-log-dirs';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { InitProducerId } from '../../../src/protocol/apis/init-producer-id';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { readAllRecords } from '../../../src/protocol/records/record';
import { FaultyDisk } from '../../storage/faulty-disk';
import { RawClient } from '../support/raw-client';
import { WholeNode } from '../support/whole-node';

const TWO_DIRS = { 'log.dirs': '/data,/other' };

async function produce(node: WholeNode, value: string, producer?: object): Promise<number> {
  const timestamp = node.machine.clock.wallMs();
  const records = buildBatch([{ key: null, value: Buffer.from(value), timestamp }], producer);
  const response = await node.ask(Produce, 7, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
  });
  return response.responses[0]?.partitionResponses[0]?.errorCode ?? -1;
}

async function move(node: WholeNode, path: string, topic = 't'): Promise<number | undefined> {
  const dirs = [{ path, topics: [{ name: topic, partitions: [0] }] }];
  const { results } = await node.ask(AlterReplicaLogDirs, 2, { dirs });
  return results[0]?.partitions[0]?.errorCode;
}

/** The directory that the partition is in, and the one that it moves to. */
async function dirsOf(node: WholeNode): Promise<{ current?: string; future?: string }> {
  const topics = [{ topic: 't', partitions: [0] }];
  const { results } = await node.ask(DescribeLogDirs, 5, { topics });
  const found = results.flatMap(({ logDir, topics: [topic] }) =>
    (topic?.partitions ?? []).map(({ isFutureKey }) => [
      isFutureKey ? 'future' : 'current',
      logDir,
    ]),
  );
  return Object.fromEntries(found);
}

async function read(node: WholeNode, from: number): Promise<string[]> {
  const partition = { partition: 0, fetchOffset: BigInt(from), partitionMaxBytes: 1_000_000 };
  const response = await node.ask(Fetch, 11, {
    maxWaitMs: 0,
    maxBytes: 10_000_000,
    topics: [{ topic: 't', partitions: [partition] }],
  });
  const records = response.responses[0]?.partitions[0]?.records as unknown as Buffer | null;
  if (records === null || records.length === 0) return [];
  const all = readAllRecords(records);
  const next = (all.at(-1)?.offset ?? from) + 1;
  // One response has records of one segment.
  return [...all.map(({ offset, value }) => `${offset}:${value}`), ...(await read(node, next))];
}

const otherThan = (dir: string | undefined): string => (dir === '/data' ? '/other' : '/data');

async function startWithTopic(settings: object = {}, disk?: Disk) {
  const node = await WholeNode.start({ ...TWO_DIRS, ...settings }, disk);
  await node.createTopic('t');
  const { current = '' } = await dirsOf(node);
  return { node, from: current, to: otherThan(current) };
}

test('a replica keeps its records, start offset and producers when it moves', async () => {
  const { node, from, to } = await startWithTopic();
  const { producerId } = await node.ask(InitProducerId, 1, { transactionalId: null });
  const producer = { producerId: Number(producerId), producerEpoch: 0 };
  for (const baseSequence of [0, 1, 2]) {
    await produce(node, `v${baseSequence}`, { ...producer, baseSequence });
  }
  await node.ask(DeleteRecords, 1, {
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1n }] }],
    timeoutMs: 1000,
  });
  expect(await move(node, to)).toBe(Errors.NONE);
  expect(await dirsOf(node)).toEqual({ current: to });
  expect(await read(node, 1)).toEqual(['1:v1', '2:v2']);
  // A repeated batch is not appended again, and one that comes too early is rejected.
  expect(await produce(node, 'v2', { ...producer, baseSequence: 2 })).toBe(Errors.NONE);
  expect(await produce(node, 'v9', { ...producer, baseSequence: 9 })).toBe(
    Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  );
  expect(await produce(node, 'v3', { ...producer, baseSequence: 3 })).toBe(Errors.NONE);
  expect(await read(node, 1)).toEqual(['1:v1', '2:v2', '3:v3']);
  await node.world.advance(61_000);
  expect(node.machine.disk.list(from).filter(({ name }) => name.startsWith('t-'))).toEqual([]);
});

test('records that are written during the move are not lost', async () => {
  const slow = { 'replica.alter.log.dirs.io.max.bytes.per.second': '50' };
  const { node, from, to } = await startWithTopic(slow);
  for (let at = 0; at < 5; at++) await produce(node, `v${at}`);
  await move(node, to);
  expect(await dirsOf(node)).toEqual({ current: from, future: to });
  for (let at = 5; at < 8; at++) expect(await produce(node, `v${at}`)).toBe(Errors.NONE);
  await node.world.advance(60_000);
  expect(await dirsOf(node)).toEqual({ current: to });
  expect(await read(node, 0)).toEqual(Array.from({ length: 8 }, (_, at) => `${at}:v${at}`));
});

test('a move continues after a restart', async () => {
  const disk = memoryDisk();
  const slow = { 'replica.alter.log.dirs.io.max.bytes.per.second': '50' };
  const { node, to } = await startWithTopic(slow, disk);
  for (let at = 0; at < 5; at++) await produce(node, `v${at}`);
  await move(node, to);
  await node.world.outcome(node.node.stop());
  const again = await WholeNode.start(TWO_DIRS, disk);
  await again.world.advance(100);
  expect(await dirsOf(again)).toEqual({ current: to });
  expect(await read(again, 4)).toEqual(['4:v4']);
  const copies = ['/data', '/other'].flatMap((dir) =>
    disk.list(dir).filter(({ name }) => name.endsWith('-future')),
  );
  expect(copies).toEqual([]);
});

test('a move can be cancelled', async () => {
  const slow = { 'replica.alter.log.dirs.io.max.bytes.per.second': '50' };
  const { node, from, to } = await startWithTopic(slow);
  for (let at = 0; at < 5; at++) await produce(node, `v${at}`);
  await move(node, to);
  expect(await move(node, from)).toBe(Errors.NONE);
  expect(await dirsOf(node)).toEqual({ current: from });
});

test('the coordinator of a group continues when its log moves', async () => {
  const { node } = await startWithTopic();
  await node.ask(FindCoordinator, 0, { key: 'g' });
  const commit = async (committedOffset: bigint) => {
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }];
    const request = { groupId: 'g', topics: [{ name: 't', partitions }] };
    const response = await node.ask(OffsetCommit, 7, request);
    return response.topics[0]?.partitions[0]?.errorCode;
  };
  expect(await commit(1n)).toBe(Errors.NONE);
  const topics = Array.from({ length: 50 }, (_, partition) => partition);
  for (const path of ['/data', '/other']) {
    const dirs = [{ path, topics: [{ name: '__consumer_offsets', partitions: topics }] }];
    await node.ask(AlterReplicaLogDirs, 2, { dirs });
    expect(await commit(2n)).toBe(Errors.NONE);
  }
});

// Apache Kafka 4.4 returns the same errors.
test('a replica cannot move to an unknown directory, and an unknown one cannot move', async () => {
  const { node, to } = await startWithTopic();
  expect(await move(node, '/nowhere')).toBe(Errors.LOG_DIR_NOT_FOUND);
  expect(await move(node, to, 'unknown')).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
});

test('a topic name that is too long for a move is refused before any other check', async () => {
  const node = await WholeNode.start(TWO_DIRS);
  const [longest, tooLong, unknown] = ['a'.repeat(213), 'b'.repeat(214), 'c'.repeat(214)];
  await node.createTopic(longest);
  await node.createTopic(tooLong);
  for (const path of ['/data', '/other', '/nowhere']) {
    expect(await move(node, path, tooLong)).toBe(Errors.INVALID_TOPIC_EXCEPTION);
    expect(await move(node, path, unknown)).toBe(Errors.INVALID_TOPIC_EXCEPTION);
  }
  expect(await move(node, '/data', longest)).toBe(Errors.NONE);
  expect(await move(node, '/other', longest)).toBe(Errors.NONE);
});

test.each(['/data', '/other'])('%s can be chosen before the topic exists', async (path) => {
  const node = await WholeNode.start(TWO_DIRS);
  expect(await move(node, path)).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  await node.createTopic('t');
  expect(await dirsOf(node)).toEqual({ current: path });
});

test('a move that ended between its two renames is completed at the next start', async () => {
  const disk = memoryDisk();
  const { node, to } = await startWithTopic({}, disk);
  await produce(node, 'kept');
  const rename = disk.rename.bind(disk);
  const failing = jest.spyOn(disk, 'rename').mockImplementation((from, target) => {
    if (from.endsWith('-future')) throw diskError('EIO', 'rename', from);
    rename(from, target);
  });
  await move(node, to);
  expect(await produce(node, 'refused')).toBe(Errors.KAFKA_STORAGE_ERROR);
  await node.world.outcome(node.node.stop());
  failing.mockRestore();
  const again = await WholeNode.start(TWO_DIRS, disk);
  expect(await dirsOf(again)).toEqual({ current: to });
  expect(await read(again, 0)).toEqual(['0:kept']);
});

test('a partition stays available if the new directory fails at the end of a move', async () => {
  const disk = new FaultyDisk();
  const { node, from, to } = await startWithTopic({}, disk);
  await produce(node, 'v0');
  disk.failingDir = to;
  await move(node, to);
  expect(await dirsOf(node)).toEqual({ current: from });
  expect(await produce(node, 'v1')).toBe(Errors.NONE);
});

test('the next flush after a move makes the files of the copy durable', async () => {
  const disk = new FaultyDisk();
  const { node, to } = await startWithTopic({ 'log.flush.interval.messages': '1' }, disk);
  await produce(node, 'v0');
  await move(node, to);
  await produce(node, 'v1');
  expect(disk.synced).toContain(`${to}/t-0/`);
  expect(disk.synced).toContain(`${to}/t-0/00000000000000000000.timeindex`);
});

test('a log is not compacted while it moves', async () => {
  const { node, to } = await startWithTopic({
    'replica.alter.log.dirs.io.max.bytes.per.second': '1',
    'log.cleanup.policy': 'compact',
    'log.cleaner.backoff.ms': '100',
  });
  const partition = node.node.replicas.get('t', 0);
  for (const value of ['old', 'new']) {
    partition?.appendAsLeader(buildBatch([{ key: 'k', value, timestamp: 1 }]), true);
  }
  await move(node, to);
  partition?.log?.roll();
  await node.world.advance(1000);
  expect(partition?.log?.sizeInBytes).toBe(144);
  await node.world.advance(300_000);
  expect(await dirsOf(node)).toEqual({ current: to });
  expect(await read(node, 0)).toEqual(['1:new']);
});

test('a separate metadata.log.dir gets no replicas', async () => {
  const { node } = await startWithTopic({ 'log.dirs': '/data', 'metadata.log.dir': '/other' });
  await node.createTopic('second');
  expect(node.machine.disk.exists('/data/second-0')).toBe(true);
  expect(await move(node, '/other')).toBe(Errors.LOG_DIR_NOT_FOUND);
});

test('a new replica goes to another directory if the disk of the emptiest one is full', async () => {
  const disk = memoryDisk();
  const { node, from, to } = await startWithTopic({}, disk);
  jest.spyOn(disk, 'makeDir').mockImplementationOnce((path) => {
    throw diskError('ENOSPC', 'mkdir', path);
  });
  await node.createTopic('second');
  expect(node.node.replicas.get('second', 0)?.log?.dir.path).toBe(from);
  expect(await produce(node, 'v0')).toBe(Errors.NONE);
  expect(await move(node, to)).toBe(Errors.KAFKA_STORAGE_ERROR);
});

describe('cordoned.log.dirs', () => {
  async function cordon(node: WholeNode, value: string, client = node.client) {
    const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value }];
    const resources = [{ resourceType: 4, resourceName: '1', configs }];
    client.send(IncrementalAlterConfigs, 1, { resources, validateOnly: false });
    await node.world.advance(100);
    return client.response(IncrementalAlterConfigs, 1).responses[0]?.errorCode;
  }

  test('keeps new and moving replicas out of a directory', async () => {
    const { node, from } = await startWithTopic({ 'cordoned.log.dirs': '/data' });
    expect(from).toBe('/other');
    expect(await move(node, '/data')).toBe(Errors.INVALID_REPLICA_ASSIGNMENT);
    const { results } = await node.ask(DescribeLogDirs, 5, {});
    expect(results.map(({ isCordoned }) => isCordoned)).toEqual([true, false]);
    expect(await cordon(node, '/other')).toBe(Errors.NONE);
    expect(await move(node, '/data')).toBe(Errors.NONE);
  });

  test('with all directories, keeps new partitions away from the broker', async () => {
    const { node } = await startWithTopic();
    expect(await cordon(node, '*')).toBe(Errors.NONE);
    expect(await node.createTopic('second')).toBe(Errors.INVALID_REPLICATION_FACTOR);
    expect(await produce(node, 'v0')).toBe(Errors.NONE);
    const direct = new RawClient(node.machine.network, 'localhost', 9093);
    expect(await cordon(node, '/data', direct)).toBe(Errors.INVALID_CONFIG);
    expect(await cordon(node, '', direct)).toBe(Errors.NONE);
    expect(await node.createTopic('second')).toBe(Errors.NONE);
  });

  test.each(['/nowhere', '*,/data'])('cannot be %s', async (value) => {
    await expect(WholeNode.start({ 'cordoned.log.dirs': value })).rejects.toThrow(
      'cordoned.log.dirs',
    );
    expect(await cordon(await WholeNode.start(), value)).toBe(Errors.INVALID_REQUEST);
  });
});

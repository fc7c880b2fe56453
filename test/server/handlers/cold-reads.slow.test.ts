/** Fetches of records that are not in the page cache. */
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { Produce } from '../../../src/protocol/apis/produce';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { Errors } from '../../../src/protocol/errors';
import { lastOffset } from '../../../src/protocol/records/batch';
import { walkBatches } from '../../../src/protocol/records/batches';
import { buildBatch } from '../../../src/protocol/records/builder';
import { coldDisk } from '../../storage/cold-disk';
import { RawClient } from '../support/raw-client';
import { WholeNode } from '../support/whole-node';

const V = 12;
const MIB = 1024 * 1024;

/** A node whose topics have these batches, and none of them in the page cache. */
async function coldNode(topics: readonly string[], batchBytes: readonly number[]) {
  const cold = coldDisk();
  let timestamp = 0;
  const node = await WholeNode.start({}, cold.disk);
  const produce = async (name: string, sizes: readonly number[]): Promise<void> => {
    for (const size of sizes) {
      const records = buildBatch([
        { key: null, value: Buffer.alloc(size, size), timestamp: ++timestamp },
      ]);
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      node.client.send(Produce, 9, { transactionalId: null, acks: 1, timeoutMs: 1000, topicData });
    }
    await node.world.advance(100);
    expect(node.client.responses()).toHaveLength(sizes.length);
  };
  for (const name of topics) {
    await node.createTopic(name, { 'segment.bytes': `${MIB}`, 'retention.ms': '-1' });
    await produce(name, batchBytes);
  }
  await node.world.advance(3000);
  cold.evict();
  const reader = new RawClient(node.world.machine('reader').network, 'one', 9092);
  const send = (names: readonly string[], offset: number, maxBytes: number, total = maxBytes) => {
    const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: maxBytes }];
    const request = { maxBytes: total, topics: names.map((topic) => ({ topic, partitions })) };
    reader.send(Fetch, V, withDefaults(Fetch.request, request as never) as never);
    return node.world.advance(100);
  };
  const results = () => reader.response(Fetch, V).responses.flatMap(({ partitions }) => partitions);
  return { ...cold, node, reader, produce, send, results };
}

const repeated = (count: number, size: number): number[] => Array(count).fill(size);

test.each([
  ['small batches', repeated(400, 3000), 100_000],
  ['large batches', repeated(4, 400_000), MIB],
  ['batches above the limit of the fetch', repeated(4, 400_000), 10],
  ['a tiny segment', repeated(3, 10), MIB],
])('a replay of %s never blocks on the disk', async (_, sizes, maxBytes) => {
  const { send, results, state, node, evict } = await coldNode(['a'], sizes);
  const readFrom = async (offset: number): Promise<number> => {
    await send(['a'], offset, maxBytes);
    const records = results()[0]?.records as Buffer;
    let next = offset;
    walkBatches(records, 0, records.length, (at) => {
      expect(lastOffset(records, at)).toBe(next++);
    });
    expect(next).toBeGreaterThan(offset);
    return next;
  };
  for (let offset = 0; offset < sizes.length; ) offset = await readFrom(offset);
  await node.world.advance(3000);
  evict();
  await readFrom(Math.floor(sizes.length / 2) + 1);
  expect(state.blockingReads).toEqual([]);
});

test.each([1, 250, 380])('a search for the timestamp %i never blocks on the disk', async (time) => {
  const { node, state } = await coldNode(['a'], repeated(400, 3000));
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: BigInt(time) }];
  const { topics } = await node.ask(ListOffsets, 7, {
    replicaId: -1,
    topics: [{ name: 'a', partitions }],
  });
  expect(Number(topics[0]?.partitions[0]?.offset)).toBe(time - 1);
  expect(state.blockingReads).toEqual([]);
});

test.each([
  [3000, 400, 200_000],
  [200_000, 5, 600_000],
])('a search among batches of %i bytes loads little more than one', async (size, count, most) => {
  for (const time of [1, 2, 3, count]) {
    const { node, state } = await coldNode(['a'], repeated(count, size));
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: BigInt(time) }];
    await node.ask(ListOffsets, 7, { replicaId: -1, topics: [{ name: 'a', partitions }] });
    expect(state.blockingReads).toEqual([]);
    expect(state.loadedBytes).toBeLessThan(most);
  }
});

test('a fetch of many partitions loads a limited amount, and reads none of the others', async () => {
  const topics = Array.from({ length: 14 }, (_, index) => `t${index}`);
  const { send, results, state } = await coldNode(topics, [450_000, 450_000]);
  await send(topics, 0, MIB, MIB);
  expect(results().map(({ records }) => (records as Buffer).length > 0)).toEqual(
    topics.map((_, index) => index === 0),
  );
  expect(state.blockingReads).toEqual([]);
  expect(state.loadedBytes).toBeLessThan(9 * MIB);
});

test('other clients are served while the disk hangs, also with records that are new', async () => {
  const { node, reader, send, results, produce, state, release } = await coldNode(['a'], [50_000]);
  state.isHeld = true;
  await send(['a'], 0, MIB);
  await produce('a', [10]);
  const partitions = [{ partition: 0, fetchOffset: 1n, partitionMaxBytes: MIB }];
  const tail = await node.ask(Fetch, V, { topics: [{ topic: 'a', partitions }] } as never);
  expect(tail.responses[0]?.partitions[0]?.records?.length).toBeGreaterThan(10);
  expect((await node.ask(Metadata, 12, { topics: null })).topics).toHaveLength(1);
  expect(reader.responses()).toEqual([]);
  release();
  await node.world.advance(100);
  expect(results()[0]?.records?.length).toBeGreaterThan(50_000);
});

test('a hanging disk takes only two threads', async () => {
  const topics = ['a', 'b', 'c', 'd'];
  const { node, send, results, state, held, release } = await coldNode(topics, [100]);
  state.isHeld = true;
  await send(topics, 0, MIB);
  expect(held).toHaveLength(2);
  release();
  await node.world.advance(100);
  expect(results().filter(({ records }) => records?.length)).toHaveLength(4);
});

test('a replay loads the parts of a segment one after another', async () => {
  const { node, send, results, state, held, release } = await coldNode(['a'], repeated(9, 100_000));
  await send(['a'], 0, 100_000);
  results();
  state.isHeld = true;
  // This fetch needs a new part, and has the next one loaded in advance.
  await send(['a'], 1, 300_000);
  expect(held).toHaveLength(1);
  held.pop()?.();
  await node.world.advance(100);
  expect(results()[0]?.records?.length).toBeGreaterThan(100_000);
  expect(held).toHaveLength(1);
  release();
});

test('records that are a few seconds old do not wait for all loads of older ones', async () => {
  const old = ['a', 'b', 'c', 'd', 'e'];
  const { node, send, results, produce, state, held, release } = await coldNode(old, [100]);
  await node.world.advance(60_000);
  await node.createTopic('recent');
  await produce('recent', [50_000]);
  await node.world.advance(3000);
  state.isHeld = true;
  await send(old, 0, MIB);
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: MIB }];
  const request = { topics: [{ topic: 'recent', partitions }] };
  node.client.send(Fetch, V, withDefaults(Fetch.request, request as never) as never);
  await node.world.advance(100);
  // One old load ends. The load that gets its thread ends too, while the other old one still runs.
  for (let count = 0; count < 2; count++) {
    held.pop()?.();
    await node.world.advance(100);
  }
  const { responses } = node.client.response(Fetch, V);
  expect(responses[0]?.partitions[0]?.records?.length).toBeGreaterThan(50_000);
  release();
  await node.world.advance(100);
  expect(results().filter(({ records }) => records?.length)).toHaveLength(old.length);
});

test('a fetch reports that its topic was deleted while it waited for the disk', async () => {
  const { node, send, results, state, release } = await coldNode(['a'], repeated(4, 400_000));
  state.isHeld = true;
  await send(['a'], 0, MIB);
  await node.ask(DeleteTopics, 4, { topicNames: ['a'], timeoutMs: 1000 });
  release();
  await node.world.advance(100);
  expect(results()).toMatchObject([{ errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION }]);
});

test('a load that fails is reported like a read that fails', async () => {
  const { node, send, state } = await coldNode(['a'], [50_000]);
  state.isBroken = true;
  await send(['a'], 0, MIB);
  expect(node.machine.lines.filter(({ level }) => level === 'error')[0]?.event).toMatch(/offline/);
});

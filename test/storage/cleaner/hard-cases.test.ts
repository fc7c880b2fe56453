/** Compaction with unusual records, a full map, old files, and a worker thread that ends. */
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { setCrc } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { compressed, message, TIME } from '../../support/message-sets';
import { appendCommitted, batchesOf, CleanerFixture, COMPACTED, cleanerSettings } from './support';

const { start } = CleanerFixture;

test('headers keep their bytes, even if their keys are not UTF-8', async () => {
  const table = await start();
  const headers = [{ key: 'name', value: 'x'.repeat(5000) }];
  const bytes = buildBatch(['1', '2'].map((value) => ({ timestamp: 1, key: 'a', value, headers })));
  const nameAt = bytes.lastIndexOf('name');
  bytes[nameAt] = 0xff;
  setCrc(bytes, 0);
  appendCommitted(table.log, bytes);
  table.log.roll();
  expect(await table.compact()).toBe('1:a=2');
  expect(table.log.readBytes(0, { maxBytes: 10_000 })?.bytes.includes(bytes.subarray(nameAt))).toBe(
    true,
  );
});

test.each([0, 1])('messages of format %i become batches with the same offsets', async (magic) => {
  const table = await start();
  const first = magic === 0 ? 1 : 0;
  const inner = Buffer.concat([message(magic, first, 'b'), message(magic, first + 2, 'c')]);
  table.log.appendAsFollower(message(magic, 0, 'a'));
  table.log.appendAsFollower(compressed(magic, 'gzip', inner, 3));
  table.writeSegments('z=1');
  expect(await table.compact()).toBe('3:k=c 4:z=1');
  const [converted] = batchesOf(table.log);
  expect(converted?.compression).toBe('gzip');
  expect(converted?.records[0]?.timestamp).toBe(magic === 0 ? -1 : TIME);
});

test('a tombstone that did not fit into the map outlives the value that it deletes', async () => {
  const twoKeys = cleanerSettings({ 'log.cleaner.dedupe.buffer.size': 72 });
  const table = await start({ minCleanableDirtyRatio: 0.5 }, twoKeys);
  table.writeSegments('a=1 b=1 a');
  expect(await table.compact()).toBe('0:a=1 1:b=1 2:a');
  await table.world.advance(COMPACTED.deleteRetentionMs);
  table.writeSegments('c=1');
  expect(await table.compact()).toBe('1:b=1 2:a 3:c=1');
});

test('the snapshot of an earlier shutdown does not reopen a transaction whose marker is gone', async () => {
  const table = await start();
  table.write('a=1', { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  await table.stop(true);
  await table.open();
  table.end(1, 'abort', 1);
  for (const text of ['b=1', 'c=1', 'd=1']) {
    table.writeSegments(text);
    await table.compact();
    await table.world.advance(COMPACTED.deleteRetentionMs);
  }
  table.log.truncateTo(4);
  expect(table.contents).toBe('1:empty 2:b=1 3:c=1');
  expect(table.log.lastStableOffset).toBe(4);
});

test.each([
  [2, '1:a=2', 0],
  [3, '0:a=1 1:a=2', 1],
])(
  'after the worker thread has ended %i times, the log has %s',
  async (times, contents, errors) => {
    const table = await start();
    table.writeSegments('a=1 a=2');
    const run = jest.spyOn(table.machine.offload, 'run');
    for (let time = 0; time < times; time++) {
      run.mockRejectedValueOnce(new WorkerLostError('out of memory'));
      await table.compact();
    }
    expect(await table.compact()).toBe(contents);
    expect(table.machine.lines.filter(({ level }) => level === 'error')).toHaveLength(errors);
  },
);

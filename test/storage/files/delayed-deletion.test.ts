/** Deleted files are removed after a delay, and large ones step by step. */

import { monotonicMs, wallMs } from '../../../src/base/times';
import { DelayedDeletion } from '../../../src/storage/files/delayed-deletion';
import { TestWorld } from '../../support/world';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, namesIn, PARTITION_PATH, StorageFixture } from '../support';

const LARGE = { segmentBytes: 100_000_000, retentionMs: 1000, fileDeleteDelayMs: 60_000 };

test('a large file is truncated in steps before it is deleted', async () => {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create(LARGE);
  const batch = batchOf(1, 1000, { valueBytes: 5_000_000 });
  for (let at = 0; at < 8; at++) log.appendAsLeader(batch, 0, 'coordinator');
  const { sizeInBytes } = log;
  log.setHighWatermark(8);
  log.deleteOldSegments(wallMs(1e12));
  await fixture.world.advance(59_000);
  const retired = `${PARTITION_PATH}/00000000000000000000.log.deleted`;
  expect(disk.exists(retired)).toBe(true);
  await fixture.world.advance(2_000);
  const steps = disk.truncated.filter(([path]) => path === retired).map(([, length]) => length);
  expect(steps).toEqual([sizeInBytes - 16_777_216, sizeInBytes - 2 * 16_777_216]);
  expect(namesIn(disk, PARTITION_PATH).join()).not.toContain('deleted');
});

test('without a delay files are deleted at once, and slices stay readable', async () => {
  const fixture = new StorageFixture();
  const log = fixture.create({ ...LARGE, fileDeleteDelayMs: 0 });
  log.appendAsLeader(batchOf(1, 1000), 0, 'client');
  log.setHighWatermark(1);
  const slice = log.read(0, { maxBytes: 1000 })?.slice;
  log.deleteOldSegments(wallMs(1e12));
  await fixture.world.settle();
  expect(namesIn(fixture.disk, PARTITION_PATH).join()).not.toContain('00000000000000000000');
  const into = Buffer.alloc(10);
  expect(slice?.file.read(into, 0, 10, 0)).toBe(10);
  slice?.release();
});

test('files that still exist at a shutdown are deleted by the next start', async () => {
  const fixture = new StorageFixture();
  const log = fixture.create(LARGE);
  log.appendAsLeader(batchOf(1, 1000), 0, 'client');
  log.setHighWatermark(1);
  log.deleteOldSegments(wallMs(1e12));
  await fixture.done(log.close());
  fixture.context.close();
  await fixture.world.advance(120_000);
  expect(namesIn(fixture.disk, PARTITION_PATH).join()).toContain('.deleted');
  const again = fixture.reopen(LARGE, { isClean: true, startOffset: 1 });
  expect(namesIn(fixture.disk, PARTITION_PATH).join()).not.toContain('.deleted');
  expect([again.startOffset, again.endOffset]).toEqual([1, 1]);
});

test('a flush that starts after the log was closed does not use its files', async () => {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create(LARGE);
  disk.isSyncHeld = true;
  log.appendAsLeader(batchOf(1, 1000), 0, 'client');
  const running = log.flush();
  log.appendAsLeader(batchOf(1, 1000), 0, 'client');
  const waiting = log.flush();
  const outcomes = Promise.allSettled([running, waiting]);
  await fixture.world.settle();
  log.closeWithoutFlush();
  disk.rename(PARTITION_PATH, `${PARTITION_PATH}-delete`);
  const { length } = disk.synced;
  disk.isSyncHeld = false;
  disk.releaseSyncs();
  const [, waited] = await fixture.done(outcomes);
  // A missing file would be another error.
  expect(waited).toMatchObject({ reason: { cause: { message: `${PARTITION_PATH} is closed` } } });
  expect(disk.synced).toHaveLength(length);
  expect(disk.exists(PARTITION_PATH)).toBe(false);
});

test('folders that are due together are deleted over several turns of the event loop', async () => {
  const world = new TestWorld();
  const { disk, clock, log } = world.machine('one');
  const paths = ['/a', '/b', '/c', '/d', '/e'];
  const deleted = () => paths.filter((path) => !disk.exists(path)).length;
  const turns: (() => void)[] = [];
  const slowClock: typeof clock = {
    ...clock,
    setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
    // Each deletion takes 5 ms.
    monotonicMs: () => monotonicMs(5 * deleted()),
    nextTurn: (turn) => void turns.push(turn),
  };
  const deletion = new DelayedDeletion(disk, slowClock, log);
  for (const path of paths) disk.makeFolder(path);
  for (const path of paths) deletion.schedule(path, 'folder', 1000);
  await world.advance(2000);
  const counts = [deleted()];
  for (const turn of turns) {
    turn();
    counts.push(deleted());
  }
  expect(counts).toEqual([2, 4, 5]);
});

/** Deleted files are removed after a delay, and large ones step by step. */

import { wallMs } from '../../../src/base/times';
import { MemoryAccount } from '../../../src/platform/disk/memory-account';
import type { Disk } from '../../../src/platform/platform';
import { DelayedDeletion } from '../../../src/storage/files/delayed-deletion';
import { TestWorld } from '../../support/world';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, namesIn, PARTITION_PATH, range, StorageFixture } from '../support';

const LARGE = { segmentBytes: 100_000_000, retentionMs: 1000, fileDeleteDelayMs: 60_000 };

test('a large file is truncated in steps before it is deleted', async () => {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create(LARGE);
  const batch = batchOf(1, 1000, { valueBytes: 5_000_000 });
  for (let at = 0; at < 8; at++) log.appendAsLeader(batch, 0, 'coordinator');
  log.setHighWatermark(8);
  log.deleteOldSegments(wallMs(1e12));
  await fixture.world.advance(59_000);
  const retired = `${PARTITION_PATH}/00000000000000000000.log.deleted`;
  expect(disk.exists(retired)).toBe(true);
  await fixture.world.advance(2_000);
  const steps = disk.truncated.filter(([path]) => path === retired).map(([, length]) => length);
  expect(steps).toEqual([2 * 16_777_216, 16_777_216]);
  expect(namesIn(disk, PARTITION_PATH).join()).not.toContain('deleted');
});

test('without a delay small files are deleted at once, and slices stay readable', async () => {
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

test('files that still exist at a shutdown are deleted by the next startup', async () => {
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

/**
 * How many directories or files there are, how many files a directory has, and the size of a file.
 */
const LOADS: readonly [string, 'file' | 'directory', number, number, number][] = [
  ['many directories', 'directory', 20, 1, 0],
  ['a directory with many files', 'directory', 1, 20, 0],
  ['many files', 'file', 20, 1, 0],
  ['large files', 'file', 5, 1, 2 ** 30],
  ['a directory with large files', 'directory', 1, 5, 2 ** 30],
];

describe.each([0, 1000])('with a delay of %i ms', (delayMs) => {
  test.each(LOADS)('a turn deletes only a part of %s', async (_, kind, count, files, size) => {
    const world = new TestWorld();
    const { disk: real, clock, log } = world.machine('one');
    // A file has a size but no contents. Freeing 16 MiB or a name takes 5 ms.
    const sizes = new Map<string, number>();
    let spentMs = 0;
    const resize = (path: string, length: number): void => {
      spentMs += 5 * Math.max(1, ((sizes.get(path) ?? 0) - length) / 2 ** 24);
      sizes.set(path, length);
    };
    const disk: Disk = Object.assign(Object.create(real), {
      open: (path: string) => ({
        length: () => sizes.get(path),
        truncate: (length: number) => resize(path, length),
        close: () => undefined,
      }),
      exists: (path: string) => real.exists(path),
      list: (path: string) => real.list(path),
      remove: (path: string) => {
        resize(path, 0);
        real.remove(path);
      },
      removeDir: (path: string) => {
        for (const name of namesIn(real, path)) resize(`${path}/${name}`, 0);
        real.removeDir(path);
      },
    });
    const turns: (() => void)[] = [];
    const slowClock: typeof clock = {
      ...clock,
      setTimer: (ms, callback) => clock.setTimer(ms, callback),
      preciseMs: () => spentMs,
      nextTurn: (turn) => void turns.push(turn),
    };
    const deletion = new DelayedDeletion(disk, slowClock, log);
    const paths = range(0, count).map((at) => (kind === 'file' ? `/${at}/0` : `/${at}`));
    for (const at of range(0, count)) {
      real.makeDir(`/${at}`);
      for (const file of range(0, files)) {
        real.open(`/${at}/${file}`, 'create').close();
        sizes.set(`/${at}/${file}`, size);
      }
    }
    for (const path of paths) deletion.schedule(path, kind, delayMs);
    await world.advance(2000);
    let longestMs = spentMs;
    while (turns.length > 0) {
      const beforeMs = spentMs;
      for (const turn of turns.splice(0)) turn();
      longestMs = Math.max(longestMs, spentMs - beforeMs);
    }
    expect(longestMs).toBe(10);
    expect(paths.filter((path) => real.exists(path))).toEqual([]);
  });
});

describe.each([
  ['file', '/dir/file'],
  ['directory', '/dir'],
] as const)('a %s', (kind, path) => {
  function createFiles() {
    const [world, disk] = [new TestWorld(), new FaultyDisk()];
    const { clock, log, lines } = world.machine('one', disk);
    disk.makeDir('/dir/nested');
    disk.open('/dir/file', 'create').close();
    return { world, disk, clock, lines, deletion: new DelayedDeletion(disk, clock, log) };
  }

  test('gets its full delay if it is scheduled again', async () => {
    const { world, disk, deletion } = createFiles();
    deletion.schedule(path, kind, 1000);
    await world.advance(500);
    deletion.schedule(path, kind, 1000);
    await world.advance(990);
    expect(disk.exists(path)).toBe(true);
    await world.advance(20);
    expect([disk.exists(path), disk.openHandles]).toEqual([false, 0]);
  });

  test.each<[string, (deletion: DelayedDeletion) => void]>([
    ['a stop', (deletion) => deletion.stop()],
    ['a new delay', (deletion) => deletion.schedule(path, kind, 1000)],
  ])('that waits for the next turn is kept after %s', async (_, interrupt) => {
    const { world, disk, clock, deletion } = createFiles();
    // The first deletion uses up the time of this turn.
    jest.spyOn(clock, 'preciseMs').mockReturnValueOnce(0).mockReturnValueOnce(100);
    for (const target of ['/missing', path]) deletion.schedule(target, kind, 0);
    interrupt(deletion);
    await world.settle();
    expect(disk.exists(path)).toBe(true);
  });

  test('in memory is deleted at once', () => {
    const { disk, lines, deletion } = createFiles();
    Object.assign(disk, { memory: new MemoryAccount({ warn: jest.fn() }) });
    for (const target of [path, '/missing']) deletion.schedule(target, kind, 1000);
    expect([disk.exists(path), lines]).toEqual([false, []]);
  });

  test('is only renamed if it is discarded after a stop', () => {
    const { disk, deletion } = createFiles();
    deletion.stop();
    deletion.discard(path, kind, '/trash');
    expect([disk.exists(path), disk.exists('/trash')]).toEqual([false, true]);
  });

  test('causes a warning if it cannot be deleted, but not if it is missing', () => {
    const { disk, lines, deletion } = createFiles();
    deletion.schedule('/missing', kind, 0);
    deletion.discard('/missing', kind, '/trash');
    disk.openLimit = 0;
    deletion.schedule(path, kind, 0);
    expect(lines).toMatchObject([{ level: 'warn', fields: { path } }]);
  });
});

/** Which bytes count as cached, and how the others are loaded before a read. */
import { deferred } from '../../../src/base/deferred';
import { wallMs } from '../../../src/base/times';
import { diskError } from '../../../src/platform/disk/disk-error';
import { StorageError } from '../../../src/storage/errors';
import { takeBytes } from '../../../src/storage/segment/data-file';
import { CachedTail, PageCache } from '../../../src/storage/segment/page-cache';
import { LogSegment } from '../../../src/storage/segment/segment';
import { ManualClock, settled } from '../../support/manual-context';
import { coldDisk } from '../cold-disk';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, DIR, range, StorageFixture, withDefaults } from '../support';

const BLOCK_BYTES = 64 * 1024;

function createCache() {
  const clock = new ManualClock();
  const cache = new PageCache(clock);
  /** The file and the blocks of each load, such as `a 0-2`. */
  const started: string[] = [];
  const running: (() => void)[] = [];
  /** Returns a function that loads blocks of a new file with 100 blocks. */
  const openFile = (name: string) => {
    const file = {
      size: 100 * BLOCK_BYTES - 1,
      load: (position: number, length: number) => {
        started.push(`${name} ${position / BLOCK_BYTES}-${(position + length) / BLOCK_BYTES}`);
        const { promise, resolve } = deferred();
        running.push(resolve);
        return promise;
      },
    };
    return (from: number, until: number, isRecent?: boolean) =>
      cache.load(file, from * BLOCK_BYTES, until * BLOCK_BYTES, isRecent);
  };
  const finishOldest = (): Promise<void> => {
    running.shift()?.();
    return settled();
  };
  const finishAll = async (): Promise<void> => {
    while (running.length > 0) await finishOldest();
  };
  return { clock, cache, started, openFile, load: openFile('a'), finishOldest, finishAll };
}

describe('the page cache', () => {
  test('loads each block once, and a reader waits for all of its blocks', async () => {
    const { load, started, finishOldest } = createCache();
    expect(load(0.5, 0.5)).toBeUndefined();
    const onLoaded = jest.fn();
    void load(2.5, 3.5);
    void load(0, 5)?.then(onLoaded);
    await finishOldest();
    await finishOldest();
    expect(onLoaded).not.toHaveBeenCalled();
    await finishOldest();
    expect(onLoaded).toHaveBeenCalled();
    expect([load(0, 5), started]).toEqual([undefined, ['a 2-4', 'a 0-2', 'a 4-5']]);
  });

  test.each([
    [0, [1999], true],
    [0, [2000], false],
    [0, [1000, 1000], false],
    [5000, [1000], true],
  ])('after a load of %i ms and pauses of %j ms has the block: %s', async (loadMs, pauses, has) => {
    const { clock, cache, load, finishAll } = createCache();
    void load(0, 1);
    await clock.advance(loadMs);
    await finishAll();
    for (const pauseMs of pauses) {
      cache.period();
      await clock.advance(pauseMs);
    }
    expect(load(0, 1) === undefined).toBe(has);
  });

  test('loads a large range in order, but recent bytes do not wait for old ones', async () => {
    const { load, started, finishAll } = createCache();
    void load(0, 70);
    void load(70, 71, true);
    await finishAll();
    expect(started).toEqual(['a 0-64', 'a 70-71', 'a 64-70']);
  });

  test('reads ahead of a sequential reader, up to the end of the file', async () => {
    const { load, started, finishAll } = createCache();
    const waited: number[] = [];
    for (let block = 76; block < 100; block += 2) {
      if (load(block, block + 2) !== undefined) waited.push(block);
      await finishAll();
    }
    expect(waited).toEqual([76, 78]);
    expect(started).toEqual(['a 76-78', 'a 78-80', 'a 80-88', 'a 88-96', 'a 96-100']);
  });

  test.each([
    ['old1 old2 old3 old4 new1 new2', 'old1 old2 new1 old3 new2 old4'],
    ['new1 new2 new3 new4 old1 old2', 'new1 new2 old1 new3 old2 new4'],
    ['new1 new2 new3 new4', 'new1 new2 new3 new4'],
    ['old1 old2 old3 old4', 'old1 old2 old3 old4'],
  ])('shares two threads between the loads %s', async (requested, expected) => {
    const { openFile, started, finishOldest } = createCache();
    for (const name of requested.split(' ')) void openFile(name)(0, 1, name.startsWith('new'));
    const loads = expected.split(' ').map((name) => `${name} 0-1`);
    for (const count of range(2, loads.length + 1)) {
      expect(started).toEqual(loads.slice(0, count));
      await finishOldest();
    }
  });

  test('leaves a disk error to the read, but reports a bug', async () => {
    const { cache } = createCache();
    const errors = [diskError('EIO', 'read', '/a'), new StorageError('closed'), new TypeError()];
    const loads = errors.map((error) =>
      cache.load({ size: 1, load: () => Promise.reject(error) }, 0, 1),
    );
    const results = await Promise.allSettled(loads);
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected']);
  });
});

describe('the tail of a segment', () => {
  const SIZE = 1000;

  /** `appends` has the position of the append at each time. A record has ten bytes. */
  async function createTail(appends: Readonly<Record<number, number>>, nowMs: number) {
    const { clock, cache } = createCache();
    const tail = new CachedTail(cache);
    for (const [atMs, position] of Object.entries(appends)) {
      await clock.advance(Number(atMs) - clock.nowMs);
      tail.appended(position / 10, position);
    }
    await clock.advance(nowMs - clock.nowMs);
    return tail;
  }

  test.each<[Record<number, number>, number, number]>([
    [{}, 0, SIZE],
    [{ 0: 100, 999: 200 }, 1999, 100],
    [{ 0: 100, 999: 200 }, 2000, SIZE],
    [{ 0: 100, 1000: 200 }, 1000, 100],
    [{ 0: 100, 1000: 200, 2000: 300 }, 2000, 200],
    [{ 0: 100, 2000: 200 }, 2000, 200],
    // A lower position follows a truncation.
    [{ 0: 100, 1: 50 }, 1, 50],
    [{ 0: 100, 1000: 50 }, 1000, 50],
  ])('after the appends %j is cached at %i ms from position %i', async (appends, nowMs, start) => {
    const tail = await createTail(appends, nowMs);
    expect(tail.start(SIZE)).toBe(start);
    expect([tail.has(start / 10 - 1, SIZE), tail.has(start / 10, SIZE)]).toEqual([
      false,
      start < SIZE,
    ]);
  });

  test('is cached only in part if it is very large', async () => {
    const tail = await createTail({ 0: 100 }, 0);
    expect([tail.start(2 ** 30), tail.has(10, 2 ** 30)]).toEqual([2 ** 30 - 2 ** 26, false]);
  });

  test.each([
    [59_999, 100, false],
    [59_999, 101, true],
    [60_000, SIZE + 1, false],
  ])('is recent at %i ms before position %i: %s', async (nowMs, end, expected) => {
    const tail = await createTail({ 2000: 100 }, nowMs);
    expect(tail.isRecent(end, SIZE)).toBe(expected);
  });
});

describe('a segment', () => {
  const SETTINGS = withDefaults({});
  /** The offsets start at 100, and the timestamps at 0. Batches begin and end within blocks. */
  const BATCHES = range(0, 12).map((at) =>
    batchOf(1, at, { baseOffset: 100 + at, valueBytes: 43_610 }),
  );

  function writeSegment(batches = BATCHES) {
    const cold = coldDisk();
    const { context, world } = new StorageFixture(cold.disk);
    const written = LogSegment.create(context, DIR, 100, SETTINGS);
    for (const batch of batches) void written.append(batch, SETTINGS);
    const openCold = (): LogSegment => {
      written.deactivate(wallMs(0));
      written.close();
      cold.evict();
      cold.state.loadedBytes = 0;
      return LogSegment.open(context, DIR, 100, SETTINGS);
    };
    return { ...cold, context, world, written, openCold };
  }

  test('needs no load for new appends or for bytes in the read buffer', async () => {
    const { written, world } = writeSegment();
    const loads = [written.load(100, 1e6), written.loadTimeIndex(0), written.loadSearch(0, 100)];
    expect(loads).toEqual([undefined, undefined, undefined]);
    await world.advance(2000);
    written.positionOf(105);
    expect(written.load(105, 100)).toBeUndefined();
    await expect(written.load(105, 10_000)).resolves.toBeDefined();
  });

  test.each([false, true])('loads what a read needs (position is known: %s)', async (isKnown) => {
    const { written, state, openCold } = writeSegment();
    const batchBytes = written.size / BATCHES.length;
    for (const at of [0, 1, 4, 6]) {
      const segment = openCold();
      if (isKnown) segment.cachePosition(100 + at, at * batchBytes);
      await segment.load(100 + at, 2 * batchBytes);
      const start = segment.positionOf(100 + at);
      const { position } = segment.boundaryBefore(start, start + 2 * batchBytes);
      takeBytes(segment.slice(start, position - start));
      expect(state.blockingReads).toEqual([]);
      expect(state.loadedBytes).toBeLessThan(4 * BLOCK_BYTES);
    }
  });

  test('loads what a search by timestamp needs', async () => {
    const { state, openCold } = writeSegment();
    for (const [timestamp, from] of [
      [0, 100],
      [5, 100],
      [11, 100],
      [2, 108],
    ] as const) {
      const segment = openCold();
      await segment.loadTimeIndex(timestamp);
      await segment.loadSearch(timestamp, from);
      const batches = segment.batchesFromTimestamp(timestamp, from);
      while (batches.next()) if (batches.maxTimestamp >= timestamp) break;
      segment.readBatch(batches.current);
      batches.next();
      expect(state.blockingReads).toEqual([]);
      expect(state.loadedBytes).toBeLessThan(4 * BLOCK_BYTES);
    }
  });

  test('loads its time index only if it can have the timestamp, and is not in memory', async () => {
    const { written, world } = writeSegment(BATCHES.slice(0, 2));
    written.deactivate(wallMs(0));
    expect(written.loadTimeIndex(2)).toBeUndefined();
    await expect(written.loadTimeIndex(1)).resolves.toBeDefined();
    expect(written.loadTimeIndex(1)).toBeUndefined();
    written.batchesFromTimestamp(1, 100);
    await world.advance(2000);
    expect(written.loadTimeIndex(1)).toBeUndefined();
  });

  test('loads its bytes as recent ones for at most a minute after the append', async () => {
    const { context, written, world } = writeSegment(BATCHES.slice(0, 1));
    const load = jest.spyOn(context.pageCache as PageCache, 'load');
    for (const pauseMs of [2000, 58_000]) {
      await world.advance(pauseMs);
      await written.load(100, 1);
    }
    expect(load.mock.calls.map(([, , , isRecent]) => isRecent)).toEqual([true, false]);
  });

  test.each([false, true])(
    'keeps no index open (disk has a page cache: %s)',
    async (hasPageCache) => {
      const disk = Object.assign(new FaultyDisk(), { hasPageCache });
      const segment = LogSegment.create(new StorageFixture(disk).context, DIR, 100, SETTINGS);
      void segment.append(batchOf(1, 0, { baseOffset: 100 }), SETTINGS);
      segment.deactivate(wallMs(0));
      const hasLoaded = (await segment.loadTimeIndex(0)) !== undefined;
      expect([hasLoaded, disk.openHandles]).toEqual([hasPageCache, 1]);
    },
  );

  test('that is small is loaded whole, for a read and for a slice', async () => {
    const { state, written, openCold } = writeSegment([batchOf(1, 0, { baseOffset: 100 })]);
    await openCold().load(100, 1);
    expect(state.loadedBytes).toBe(written.size);
    await openCold().slice(0, 10).file.loadBytes(0, 10);
    expect(state.loadedBytes).toBe(written.size);
  });

  test('leaves a disk error during a load to the read', async () => {
    const { state, openCold } = writeSegment(BATCHES.slice(0, 2));
    const segment = openCold();
    state.isBroken = true;
    await segment.load(100, 1);
    expect(() => segment.findBatch(100)).toThrow('EIO');
  });
});

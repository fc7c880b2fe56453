/** Offset index and time index, compared with simple lists. */
import fc from 'fast-check';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { IndexCache } from '../../../src/storage/segment/index-cache';
import { FileIndexEntries, MemoryIndexEntries } from '../../../src/storage/segment/index-entries';
import {
  addOffsetEntry,
  addTimeEntry,
  boundaryAtMost,
  lastTimeEntry,
  OFFSET_ENTRY_BYTES,
  offsetAfter,
  offsetBefore,
  positionAfterOffset,
  positionForOffset,
  TIME_ENTRY_BYTES,
  truncateOffsetEntries,
  truncateTimeEntries,
} from '../../../src/storage/segment/indexes';
import { FaultyDisk } from '../faulty-disk';
import { range } from '../support';

const risingPairs = fc
  .array(fc.tuple(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 1, max: 5000 })))
  .map((steps) => {
    let offset = -1;
    let position = 0;
    return steps.map(([byOffset, byPosition]) => {
      offset += byOffset;
      position += byPosition;
      return { offset, position };
    });
  });

function offsetIndex(pairs: readonly { offset: number; position: number }[]): MemoryIndexEntries {
  const index = new MemoryIndexEntries(OFFSET_ENTRY_BYTES);
  for (const { offset, position } of pairs) addOffsetEntry(index, offset, position);
  return index;
}

/** The same entries, read from a file. */
function inFile(index: MemoryIndexEntries, entryBytes: number): FileIndexEntries {
  const file = memoryDisk().open('/index', 'create');
  file.write([index.bytes()], 0);
  return new FileIndexEntries(file, entryBytes);
}

test('an offset index finds the last entry at or below an offset', () => {
  fc.assert(
    fc.property(risingPairs, fc.nat(2600), (pairs, offset) => {
      const index = offsetIndex(pairs);
      const below = pairs.filter((pair) => pair.offset <= offset);
      const expected = below[below.length - 1]?.position ?? 0;
      expect(positionForOffset(index, offset)).toBe(expected);
      expect(positionForOffset(inFile(index, OFFSET_ENTRY_BYTES), offset)).toBe(expected);
    }),
  );
});

test('an offset index finds the last batch that starts at or below a position', () => {
  fc.assert(
    fc.property(risingPairs, fc.nat(60_000), (pairs, position) => {
      const below = pairs.filter((pair) => pair.position <= position);
      const expected = below[below.length - 1]?.position ?? 0;
      expect(boundaryAtMost(offsetIndex(pairs), position)).toBe(expected);
    }),
  );
});

test('a truncated offset index keeps the entries below the offset', () => {
  fc.assert(
    fc.property(risingPairs, fc.nat(2600), (pairs, offset) => {
      const index = offsetIndex(pairs);
      truncateOffsetEntries(index, offset);
      const kept = pairs.filter((pair) => pair.offset < offset);
      expect(index.bytes()).toEqual(offsetIndex(kept).bytes());
      addOffsetEntry(index, 3000, 70_000);
      expect(positionForOffset(index, 3000)).toBe(70_000);
    }),
  );
});

const timeEntries = fc.array(fc.tuple(fc.integer({ min: -5, max: 100 }), fc.nat(4)));

function timeIndex(steps: readonly (readonly [number, number])[]) {
  const index = new MemoryIndexEntries(TIME_ENTRY_BYTES);
  const naive: { timestamp: number; offset: number }[] = [];
  let offset = 0;
  let greatest = -1;
  for (const [timestamp, byOffset] of steps) {
    offset += byOffset;
    if (timestamp > greatest) {
      naive.push({ timestamp, offset });
      greatest = timestamp;
    }
    addTimeEntry(index, timestamp, offset);
  }
  return { index, naive };
}

test('a time index finds the offset up to which all records are older than a timestamp', () => {
  fc.assert(
    fc.property(timeEntries, fc.integer({ min: -5, max: 110 }), (steps, timestamp) => {
      const { index, naive } = timeIndex(steps);
      const older = naive.filter((entry) => entry.timestamp < timestamp);
      const expected = older[older.length - 1]?.offset ?? -1;
      expect(offsetBefore(index, timestamp)).toBe(expected);
      expect(offsetBefore(inFile(index, TIME_ENTRY_BYTES), timestamp)).toBe(expected);
      const last = naive[naive.length - 1];
      expect(lastTimeEntry(index)).toEqual(
        last && { timestamp: last.timestamp, relativeOffset: last.offset },
      );
    }),
  );
});

test('a truncated time index keeps the entries below the offset', () => {
  fc.assert(
    fc.property(timeEntries, fc.nat(200), (steps, offset) => {
      const { index, naive } = timeIndex(steps);
      truncateTimeEntries(index, offset);
      expect(index.count).toBe(naive.filter((entry) => entry.offset < offset).length);
    }),
  );
});

test('lookups distinguish keys below, at and above an entry', () => {
  const offsets = offsetIndex([{ offset: 5, position: 50 }]);
  const times = timeIndex([[5, 3]]).index;
  const keys = [4, 5, 6];
  expect(keys.map((key) => positionForOffset(offsets, key))).toEqual([0, 50, 50]);
  expect(keys.map((key) => positionAfterOffset(offsets, key))).toEqual([50, 50, undefined]);
  expect(keys.map((key) => boundaryAtMost(offsets, 10 * key))).toEqual([0, 50, 50]);
  expect(keys.map((key) => offsetBefore(times, key))).toEqual([-1, -1, 3]);
  expect(keys.map((key) => offsetAfter(times, key))).toEqual([3, 3, undefined]);
  expect(() => addOffsetEntry(offsets, 5, 60)).toThrow('offsets increase');
});

test('very large timestamps keep their order', () => {
  const index = new MemoryIndexEntries(TIME_ENTRY_BYTES);
  for (const [offset, timestamp] of [0, 1, 2 ** 32, 2 ** 53, 2 ** 62, 2 ** 63].entries()) {
    addTimeEntry(index, timestamp, offset);
  }
  expect(index.count).toBe(6);
  expect(index.int64(3, 0)).toBe(2 ** 53);
  expect(index.bytes().readBigInt64BE(5 * TIME_ENTRY_BYTES)).toBeGreaterThan(2n ** 62n);
});

test.each([2 ** 32 - 1, 2 ** 53, 2 ** 63 - 1024, 2 ** 63])(
  'the timestamp %d is indexed once, and keeps its value',
  (timestamp) => {
    const index = new MemoryIndexEntries(TIME_ENTRY_BYTES);
    addTimeEntry(index, timestamp, 0);
    addTimeEntry(index, timestamp, 1);
    expect(lastTimeEntry(index)).toEqual({ timestamp, relativeOffset: 0 });
  },
);

describe('the index cache', () => {
  function diskWith(files: Readonly<Record<string, number>>) {
    const disk = new FaultyDisk();
    for (const [path, count] of Object.entries(files)) {
      const pairs = Array.from({ length: count }, (_, at) => ({ offset: at, position: at * 10 }));
      const file = disk.open(path, 'create');
      file.write([offsetIndex(pairs).bytes()], 0);
      file.close();
    }
    return disk;
  }

  test('reads a file only once until it is invalidated', () => {
    const disk = diskWith({ '/a': 5 });
    const cache = new IndexCache(disk, 100_000);
    expect(cache.entries('/a', OFFSET_ENTRY_BYTES).count).toBe(5);
    disk.open('/a', 'write').truncate(8);
    expect(cache.entries('/a', OFFSET_ENTRY_BYTES).count).toBe(5);
    cache.invalidate('/a');
    expect(cache.entries('/a', OFFSET_ENTRY_BYTES).count).toBe(1);
  });

  test('removes the least recently used indexes above its limit', () => {
    const paths = Array.from({ length: 10 }, (_, at) => `/${at}`);
    const disk = diskWith(Object.fromEntries(paths.map((path) => [path, 500])));
    // Ten indexes need 50,240 bytes, including the overhead.
    const cache = new IndexCache(disk, 33_000);
    for (const path of paths) cache.entries(path, OFFSET_ENTRY_BYTES);
    for (const path of paths) disk.open(path, 'write').truncate(0);
    expect(cache.entries('/9', OFFSET_ENTRY_BYTES).count).toBe(500);
    expect(cache.entries('/0', OFFSET_ENTRY_BYTES).count).toBe(0);
  });

  test.each([
    ['small', 100, 4, 0],
    ['large', 200, 16, 16],
  ])(
    'keeps the %s indexes that fit, and closes their files',
    (_, entries, keptCount, openCount) => {
      const paths = range(0, 20).map((at) => `/${at}`);
      const disk = diskWith(Object.fromEntries(paths.map((path) => [path, entries])));
      const cache = new IndexCache(disk, 8000);
      for (const path of paths) {
        cache.entries('/0', OFFSET_ENTRY_BYTES);
        cache.entries(path, OFFSET_ENTRY_BYTES);
        expect(cache.has('/0')).toBe(true);
      }
      expect(paths.filter((path) => cache.has(path))).toEqual([
        '/0',
        ...paths.slice(1 - keptCount),
      ]);
      expect(disk.openHandles).toBe(openCount);
      cache.clear();
      expect([cache.has('/0'), disk.openHandles]).toEqual([false, 0]);
    },
  );

  test('searches a very large index in its file', () => {
    const cache = new IndexCache(diskWith({ '/large': 1000 }), 8000);
    expect(positionForOffset(cache.entries('/large', OFFSET_ENTRY_BYTES), 777)).toBe(7770);
  });
});

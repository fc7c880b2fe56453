/** One segment with its three indexes. */
import { wallMs } from '../../../src/base/times';
import { diskError } from '../../../src/platform/disk/disk-error';
import { CorruptLogError } from '../../../src/storage/errors';
import {
  SEGMENT_SUFFIXES,
  type SegmentSuffix,
  segmentPath,
} from '../../../src/storage/files/names';
import { writeFile } from '../../../src/storage/files/sync';
import type { AbortedTransaction } from '../../../src/storage/log/log';
import * as header from '../../../src/storage/segment/batch-header';
import { LogSegment } from '../../../src/storage/segment/segment';
import type { LogSettings } from '../../../src/storage/settings';
import { int, message } from '../../support/message-sets';
import { FaultyDisk } from '../faulty-disk';
import { batchBy, batchOf, DIR, markerBy, range, StorageFixture, withDefaults } from '../support';

const BASE = 100;
const batchAt = (baseOffset: number, timestamp = 1000): Buffer =>
  batchOf(2, timestamp, { baseOffset, valueBytes: 460 });
const BATCH_BYTES = batchAt(0).length;
/** Every second batch gets an index entry, from the third one on. */
const SETTINGS = withDefaults({ indexIntervalBytes: BATCH_BYTES });
const pathOf = (suffix: SegmentSuffix): string => segmentPath(DIR, BASE, suffix);

/** The segment has a batch of two records for each timestamp. */
function createSegment(timestamps: readonly number[] = [], changes: Partial<LogSettings> = {}) {
  const disk = new FaultyDisk();
  const { context } = new StorageFixture(disk);
  const settings = { ...SETTINGS, ...changes };
  const segment = LogSegment.create(context, DIR, BASE, settings);
  const batches = timestamps.map((timestamp, at) => batchAt(BASE + 2 * at, timestamp));
  void segment.append(Buffer.concat(batches), settings);
  const reopen = (): LogSegment => {
    segment.writeIndexes();
    segment.close();
    return LogSegment.open(context, DIR, BASE, settings);
  };
  const shouldRoll = ({ lastOffset = 200, maxTimestamp = 0, nowMs = 0 } = {}): boolean =>
    segment.shouldRoll(
      settings,
      BATCH_BYTES,
      { lastOffset, maxTimestamp },
      { wallMs: () => wallMs(nowMs) },
    );
  return { disk, context, segment, reopen, shouldRoll };
}

const timestampsOf = (segment: LogSegment) => ({
  offsetOfMax: segment.offsetOfMaxTimestamp,
  max: segment.maxTimestamp,
  first: segment.firstTimestamp,
});

const aborted = (firstOffset: number, lastOffset: number, lastStableOffset = lastOffset + 1) => ({
  producerId: 2 ** 32 + firstOffset,
  firstOffset,
  lastOffset,
  lastStableOffset,
});

function collect(segment: LogSegment, from = 0, until = 1000) {
  const found: AbortedTransaction[] = [];
  return { isComplete: segment.collectAborted(from, until, found), found };
}

describe('a segment rolls', () => {
  test.each([
    [2 * BATCH_BYTES, false],
    [2 * BATCH_BYTES - 1, true],
  ])('if the batch does not fit into segment.bytes=%i: %s', (segmentBytes, expected) => {
    expect(createSegment([0], { segmentBytes }).shouldRoll()).toBe(expected);
  });

  test('while it is empty only if a relative offset does not fit into 31 bits', () => {
    const { shouldRoll } = createSegment([], { segmentBytes: 1 });
    const relativeOffsets = [-1, 0, 2 ** 31 - 1, 2 ** 31];
    const results = relativeOffsets.map((relative) => shouldRoll({ lastOffset: BASE + relative }));
    expect(results).toEqual([true, false, false, true]);
  });

  test.each([0, 500])('more than segment.ms after its first timestamp %i', (first) => {
    const { shouldRoll } = createSegment([first, first + 30], { segmentMs: 100 });
    expect(shouldRoll({ maxTimestamp: first + 100 })).toBe(false);
    expect(shouldRoll({ maxTimestamp: first + 101 })).toBe(true);
  });

  test('without timestamps more than segment.ms after it was created or emptied', () => {
    const { context, segment, shouldRoll } = createSegment([-1, -1], { segmentMs: 100 });
    const rollsAfter = (startMs: number) =>
      [100, 101].map((ms) => shouldRoll({ nowMs: startMs + ms }));
    segment.truncateTo(102, wallMs(5000));
    expect(rollsAfter(context.clock.wallMs())).toEqual([false, true]);
    segment.truncateTo(BASE, wallMs(5000));
    void segment.append(batchAt(BASE, -1), SETTINGS);
    expect(rollsAfter(5000)).toEqual([false, true]);
  });

  test.each([
    [0, 100],
    [30, 71],
    [500, 1],
  ])('with segment.jitter.ms=%i at the earliest after %i of 100 ms', (segmentJitterMs, limitMs) => {
    const { context } = new StorageFixture();
    jest.spyOn(context.random, 'below').mockImplementation((bound) => bound - 1);
    const settings = { ...SETTINGS, segmentMs: 100, segmentJitterMs };
    const segment = LogSegment.create(context, DIR, 0, settings);
    void segment.append(batchAt(0, 0), settings);
    const rollsAt = (maxTimestamp: number) =>
      segment.shouldRoll(settings, 1, { lastOffset: 2, maxTimestamp }, context.clock);
    expect([limitMs, limitMs + 1].map(rollsAt)).toEqual([false, true]);
  });

  test.each([
    ['.index', [1, 1, 1, 1, 1, 1, 1]],
    ['.timeindex', [1, 2, 3, 4]],
  ] as const)(
    'if its %s is full, which never exceeds segment.index.bytes',
    (suffix, timestamps) => {
      const settings = { segmentIndexBytes: 50, indexIntervalBytes: 0 };
      expect(createSegment(timestamps.slice(1), settings).shouldRoll()).toBe(false);
      expect(createSegment(timestamps, settings).shouldRoll()).toBe(true);
      const { disk, segment } = createSegment([...timestamps, 8, 9], settings);
      segment.writeIndexes();
      expect(disk.readFile(pathOf(suffix))).toHaveLength(48);
    },
  );
});

describe('the offset index and the time index', () => {
  const offsetEntry = (relativeOffset: number, batch: number) =>
    Buffer.concat([int(4, relativeOffset), int(4, batch * BATCH_BYTES)]);
  const timeEntry = (timestamp: number, relativeOffset: number) =>
    Buffer.concat([int(8, timestamp), int(4, relativeOffset)]);

  test('get an entry after more than index.interval.bytes, and end with the maximum', () => {
    const { disk, segment } = createSegment([10, 30, 30, 20, 40, 50]);
    segment.writeIndexes();
    const times = [timeEntry(30, 3), timeEntry(40, 9), timeEntry(50, 11)];
    expect(disk.readFile(pathOf('.index'))).toEqual(
      Buffer.concat([offsetEntry(5, 2), offsetEntry(9, 4)]),
    );
    expect(disk.readFile(pathOf('.timeindex'))).toEqual(Buffer.concat(times));
  });

  test('lose the entries of truncated batches, and count the interval from the truncation', () => {
    const { disk, segment } = createSegment([10, 30, 30, 20, 40, 50]);
    segment.deactivate(wallMs(0));
    segment.truncateTo(109, wallMs(0));
    void segment.append(batchAt(108, 5), SETTINGS);
    segment.writeIndexes();
    expect(disk.readFile(pathOf('.index'))).toEqual(offsetEntry(5, 2));
    expect(disk.readFile(pathOf('.timeindex'))).toEqual(timeEntry(30, 3));
  });

  test.each([
    [[], { first: -1, max: -1, offsetOfMax: BASE }],
    [[-1, -1], { first: -1, max: -1, offsetOfMax: BASE }],
    [[-1, 0], { first: -1, max: 0, offsetOfMax: 103 }],
    [[20, 30, 30, 10], { first: 20, max: 30, offsetOfMax: 103 }],
  ])('keep the first and the greatest of the timestamps %j', (timestamps, expected) => {
    const { segment, reopen } = createSegment(timestamps);
    expect(timestampsOf(segment)).toEqual(expected);
    expect(timestampsOf(reopen())).toEqual(expected);
  });
});

test('a segment has all its batches in the file as soon as it is no longer active', () => {
  const { disk, context, segment } = createSegment();
  disk.prefersBackground = true;
  expect(segment.append(batchAt(BASE), SETTINGS, context.backgroundWrites)).toBeDefined();
  segment.deactivate(wallMs(0));
  expect(disk.readFile(pathOf('.log'))).toEqual(batchAt(BASE));
});

test('indexes that are cleared forget everything about the old batches', () => {
  const { disk, segment } = createSegment([10, 50]);
  segment.cachePosition(102, BATCH_BYTES);
  segment.data.truncate(0);
  segment.clearIndexes();
  expect(timestampsOf(segment)).toEqual({ first: -1, max: -1, offsetOfMax: BASE });
  void segment.append(batchAt(102), SETTINGS);
  segment.writeIndexes();
  expect([segment.positionOf(102), disk.readFile(pathOf('.index')).length]).toEqual([0, 0]);
});

test('a new segment inherits nothing from the files of an old one with its name', () => {
  const { context, segment } = createSegment([50]);
  segment.addAborted(aborted(100, 101));
  segment.deactivate(wallMs(0));
  segment.batchesFromTimestamp(0, BASE);
  LogSegment.create(context, DIR, BASE, SETTINGS).deactivate(wallMs(0));
  const opened = LogSegment.open(context, DIR, BASE, SETTINGS);
  expect([opened.maxTimestamp, collect(opened).found]).toEqual([-1, []]);
  expect(opened.modifiedAt).toBe(context.clock.wallMs());
});

test.each<[string, (created: ReturnType<typeof createSegment>) => void]>([
  ['it is closed', ({ segment }) => segment.close()],
  ['it is renamed', ({ segment }) => segment.setFileStates({ data: '', indexes: '.swap' })],
  ['the broker stops', ({ context }) => context.close()],
])('the indexes of a segment leave the cache when %s', (_, change) => {
  const created = createSegment(range(0, 10));
  const { context, segment } = created;
  segment.addAborted(aborted(100, 101));
  segment.deactivate(wallMs(0));
  segment.batchesFromTimestamp(0, BASE);
  collect(segment);
  const listCached = () => SEGMENT_SUFFIXES.filter((suffix) => context.indexes.has(pathOf(suffix)));
  expect(listCached()).toEqual(['.index', '.timeindex', '.txnindex']);
  change(created);
  expect(listCached()).toEqual([]);
});

describe('a truncation', () => {
  test.each([
    [100, 0, { first: -1, max: -1, offsetOfMax: BASE }],
    [104, 2, { first: 10, max: 10, offsetOfMax: 101 }],
    [107, 3, { first: 10, max: 20, offsetOfMax: 105 }],
    [108, 4, { first: 10, max: 30, offsetOfMax: 107 }],
    [110, 5, { first: 10, max: 40, offsetOfMax: 109 }],
  ])('to %i keeps %i batches and their timestamps', (offset, count, expected) => {
    const { segment } = createSegment([10, 10, 20, 30, 40]);
    segment.truncateTo(offset, wallMs(0));
    expect([segment.size, timestampsOf(segment)]).toEqual([count * BATCH_BYTES, expected]);
  });

  test('makes a closed segment active, and discards the positions of earlier reads', () => {
    const { segment } = createSegment([1, 2, 3]);
    segment.deactivate(wallMs(77));
    expect([segment.modifiedAt, segment.positionOf(104)]).toEqual([77, 2 * BATCH_BYTES]);
    segment.truncateTo(102, wallMs(99));
    void segment.append(batchAt(104), SETTINGS);
    expect([segment.modifiedAt, segment.positionOf(104)]).toEqual([undefined, BATCH_BYTES]);
  });

  test('reports a disk error while it looks for the greatest timestamp', () => {
    const { segment } = createSegment([1, 2]);
    segment.findBatch(102);
    jest.spyOn(segment.data, 'readAt').mockImplementation(() => {
      throw diskError('EIO', 'read', segment.data.path);
    });
    expect(() => segment.truncateTo(102, wallMs(0))).toThrow('EIO');
  });

  test('succeeds behind a corrupt batch, which reads report until it is repaired', () => {
    const { disk, segment } = createSegment(range(0, 20).reverse());
    const file = disk.open(pathOf('.log'), 'write');
    file.write([Buffer.alloc(20)], BATCH_BYTES);
    segment.truncateTo(136, wallMs(0));
    expect(() => segment.findBatch(102)).toThrow(CorruptLogError);
    file.write([batchAt(102)], BATCH_BYTES);
    expect([segment.findBatch(102)?.baseOffset, segment.lastBatch()?.lastOffset]).toEqual([
      102, 135,
    ]);
  });
});

describe.each([4, 14])('a segment with %i batches', (count) => {
  test('finds the batch of each offset, also when it is asked again', () => {
    const segment = createSegment(range(0, count)).reopen();
    const offsets = range(BASE, BASE + 2 * count + 1);
    const positions = offsets.map((offset) => Math.floor((offset - BASE) / 2) * BATCH_BYTES);
    const found = [...offsets, ...offsets].map((offset) => segment.positionOf(offset));
    expect(found).toEqual([...positions, ...positions]);
    expect(segment.findBatch(103)).toMatchObject({ position: BATCH_BYTES, baseOffset: 102 });
    expect(segment.findBatch(BASE + 2 * count)).toBeUndefined();
    expect(segment.lastBatch()?.maxTimestamp).toBe(count - 1);
  });

  test('finds the last batch that ends within a limit', () => {
    const { segment } = createSegment(range(0, count));
    const limit = (count - 1) * BATCH_BYTES;
    const startOf = (at: number) => ({ position: at * BATCH_BYTES, nextOffset: BASE + 2 * at });
    expect(segment.boundaryBefore(BATCH_BYTES, limit)).toEqual(startOf(count - 1));
    expect(segment.boundaryBefore(BATCH_BYTES, limit - 1)).toEqual(startOf(count - 2));
  });
});

describe('a read', () => {
  test.each([
    [0, BASE, 100],
    [6, BASE, 108],
    [7, BASE, 112],
    [7, 121, 120],
  ])('for timestamp %i from offset %i starts at the indexed batch %i', (timestamp, from, start) => {
    const batches = createSegment(range(0, 14)).segment.batchesFromTimestamp(timestamp, from);
    expect([batches.next(), batches.baseOffset]).toEqual([true, start]);
  });

  test('returns at least one batch, and at most the rest of the segment', () => {
    const { segment } = createSegment([1, 2, 3]);
    expect(segment.readFrom(BATCH_BYTES, 1)).toEqual(batchAt(102, 2));
    expect(segment.readFrom(BATCH_BYTES, BATCH_BYTES + 5)).toHaveLength(BATCH_BYTES + 5);
    expect(segment.readFrom(BATCH_BYTES, 1e6)).toHaveLength(2 * BATCH_BYTES);
  });

  test('fails if the file has lost its end', () => {
    const { disk, segment, reopen } = createSegment([1, 2]);
    const file = disk.open(pathOf('.log'), 'write');
    file.truncate(2 * BATCH_BYTES - 1);
    expect(() => segment.readFrom(BATCH_BYTES, 1)).toThrow(CorruptLogError);
    expect(() => reopen().lastBatch()).toThrow(CorruptLogError);
    const shortened = reopen();
    file.truncate(BATCH_BYTES + 20);
    expect(() => shortened.lastBatch()).toThrow(CorruptLogError);
  });

  const LEGACY = {
    lastOffset: 7,
    maxTimestamp: -1,
    leaderEpoch: -1,
    hasProducerId: false,
    isControl: false,
  };
  const CURRENT = { ...LEGACY, lastOffset: 0, maxTimestamp: 1000, hasProducerId: true };

  test.each([
    ['format 0', message(0, 7, 'x'.repeat(50)), LEGACY, -1],
    ['format 1', message(1, 7, 'x'), LEGACY, -1],
    [
      'a batch',
      batchBy(5, 0, 0, 3, 1000, { leaderEpoch: 4 }),
      { ...CURRENT, lastOffset: 2, leaderEpoch: 4 },
      3,
    ],
    ['a marker', markerBy(5, 0, 'abort', 0), { ...CURRENT, isControl: true }, 1],
  ])('understands the header of %s', (_, bytes, fields, recordCount) => {
    const { segment } = createSegment([1]);
    void segment.append(bytes, SETTINGS);
    const batches = segment.batchesFrom(BASE);
    expect([batches.next(), batches.next()]).toEqual([true, true]);
    expect(batches).toMatchObject(fields);
    expect(header.recordCount(batches.header, 0)).toBe(recordCount);
    const damaged = Buffer.from(bytes).fill(0xee, bytes.length - 1);
    expect([bytes, damaged].map((one) => header.hasValidCrc(one, 0, one.length))).toEqual([
      true,
      false,
    ]);
  });
});

describe('the transaction index', () => {
  /** The long transaction holds the last stable offset back when the short one ends. */
  const [SHORT, LONG] = [aborted(104, 106, 102), aborted(102, 110)];

  function createAborted(transactions = [SHORT, LONG]) {
    const created = createSegment([1]);
    for (const transaction of transactions) created.segment.addAborted(transaction);
    return created;
  }

  test.each([
    [100, 102, [], true],
    [100, 104, [LONG], true],
    [100, 105, [SHORT, LONG], true],
    [106, 111, [SHORT, LONG], true],
    [107, 112, [LONG], false],
    [111, 112, [], false],
  ])('finds the transactions that overlap [%i, %i)', (from, until, found, isComplete) => {
    const { segment, reopen } = createAborted();
    expect(collect(segment, from, until)).toEqual({ found, isComplete });
    expect(collect(reopen(), from, until)).toEqual({ found, isComplete });
  });

  test.each([
    [111, [SHORT, LONG]],
    [110, [SHORT]],
    [106, []],
  ])('keeps the markers below a truncation to %i', (offset, kept) => {
    const { segment, reopen } = createAborted();
    segment.deactivate(wallMs(0));
    segment.truncateTo(offset, wallMs(0));
    segment.writeIndexes();
    expect([collect(segment).found, collect(reopen()).found]).toEqual([kept, kept]);
  });

  test('gets a file with its first entry, and only then asks for a sync of the directory', () => {
    const { disk, segment } = createSegment();
    expect([segment.writeIndexes(), disk.exists(pathOf('.txnindex'))]).toEqual([false, false]);
    expect(collect(segment)).toEqual({ found: [], isComplete: false });
    segment.addAborted(SHORT);
    expect([segment.writeIndexes(), segment.writeIndexes()]).toEqual([true, false]);
    const fields = [SHORT.producerId, 104, 106, 102].map((field) => int(8, field));
    expect(disk.readFile(pathOf('.txnindex'))).toEqual(Buffer.concat([int(2, 0), ...fields]));
    segment.addAborted(LONG);
    expect([segment.writeIndexes(), collect(segment).found]).toEqual([false, [SHORT, LONG]]);
    segment.clearAborted();
    expect(collect(segment).found).toEqual([]);
  });

  test.each([
    ['all in the segment', [aborted(90, 100), aborted(101, 101), aborted(95, 119)], true],
    ['before the segment', [aborted(90, 99)], false],
    ['after the segment', [SHORT, aborted(110, 120)], false],
    ['repeated', [SHORT, SHORT], false],
    ['before their records', [aborted(105, 104)], false],
  ])('is checked for markers that are %s', (_, transactions, isValid) => {
    expect(createAborted(transactions).reopen().isTransactionIndexValid(120)).toBe(isValid);
  });

  test.each([
    ['a partial entry', (bytes: Buffer) => bytes.subarray(0, -1)],
    ['an unknown version', (bytes: Buffer) => bytes.fill(1, 35, 36)],
  ])('is invalid with %s', (_, damage) => {
    const { disk, reopen } = createAborted();
    const segment = reopen();
    writeFile(disk, pathOf('.txnindex'), damage(disk.readFile(pathOf('.txnindex'))));
    expect(segment.isTransactionIndexValid(120)).toBe(false);
  });

  test('reads no file during a prepared change, and keeps it if the write fails', () => {
    const { disk, reopen } = createAborted([SHORT]);
    const segment = reopen();
    segment.prepareChange(true);
    jest.spyOn(disk, 'readFile');
    void segment.append(batchAt(109), SETTINGS);
    segment.addAborted(LONG);
    expect(disk.readFile).not.toHaveBeenCalled();
    disk.openLimit = 0;
    expect(() => segment.writeIndexes()).toThrow('EMFILE');
    expect(collect(segment).found).toEqual([SHORT, LONG]);
  });
});

test.each<[SegmentSuffix[], (segment: LogSegment) => unknown]>([
  [['.log'], (segment) => segment.data.append(batchAt(102))],
  [['.index', '.timeindex'], (segment) => segment.clearIndexes()],
  [['.txnindex'], (segment) => segment.addAborted(aborted(100, 101))],
])('a change to %j is synced once, also after a lack of descriptors', async (suffixes, change) => {
  const { disk, context, reopen } = createSegment([1]);
  const segment = reopen();
  expect(segment.hasUnsyncedChanges).toBe(false);
  change(segment);
  segment.writeIndexes();
  context.openFiles.closeAll();
  disk.openLimit = 0;
  await expect(segment.sync()).rejects.toThrow('EMFILE');
  expect(segment.hasUnsyncedChanges).toBe(true);
  disk.openLimit = 10;
  await segment.sync();
  await segment.sync();
  expect([disk.synced, segment.hasUnsyncedChanges]).toEqual([suffixes.map(pathOf), false]);
});

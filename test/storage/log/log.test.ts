/** One log: appending, rolling, truncation, its offsets, and closing. */
import { InvariantError } from '../../../src/base/invariant';
import { wallMs } from '../../../src/base/times';
import { Errors } from '../../../src/protocol/errors';
import { hasValidCrc } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import {
  CorruptLogError,
  OffsetsOutOfOrderError,
  StorageError,
  TooManyOpenFilesError,
} from '../../../src/storage/errors';
import type { Log } from '../../../src/storage/log/log';
import { FaultyDisk } from '../faulty-disk';
import {
  batchBy,
  batchOf,
  bytesOf,
  headersOf,
  markerBy,
  namesIn,
  offsetsOf,
  PARTITION_PATH,
  range,
  StorageFixture,
  TOPIC_ID,
} from '../support';
import { logOf, SMALL, watchedLog } from './support';

describe('appending as leader', () => {
  test('writes offsets and leader epoch into the batch without changing its checksum', () => {
    const { log } = logOf(3);
    const bytes = batchOf(4, [5, 9, 7, 8]);
    expect(log.appendAsLeader(bytes, 6, 'client')).toEqual({
      outcome: 'appended',
      baseOffset: 6,
      lastOffset: 9,
      maxTimestamp: 9,
    });
    expect(headersOf(bytes)).toMatchObject([{ baseOffset: 6, leaderEpoch: 6 }]);
    expect(hasValidCrc(bytes, 0)).toBe(true);
    expect(log.latestEpoch).toBe(6);
    expect(log.endOffset).toBe(10);
  });

  test('appends several batches of a coordinator at once', () => {
    const { log } = logOf(0);
    const both = Buffer.concat([batchOf(2), batchOf(3)]);
    expect(log.appendAsLeader(both, 0, 'coordinator')).toMatchObject({ lastOffset: 4 });
    expect(offsetsOf(log)).toEqual(range(0, 5));
  });

  test('returns the original offset of a duplicate batch and appends nothing', () => {
    const { log } = logOf(0);
    log.appendAsLeader(batchBy(7, 0, 0, 2, 4000), 0, 'client');
    log.appendAsLeader(batchOf(1), 0, 'client');
    expect(log.appendAsLeader(batchBy(7, 0, 0, 2, 4000), 0, 'client')).toEqual({
      outcome: 'duplicate',
      baseOffset: 0,
      lastOffset: 1,
      maxTimestamp: 4000,
    });
    expect(log.endOffset).toBe(3);
  });

  test('rejects an out-of-order sequence and changes neither the batch nor the log', () => {
    const { log } = logOf(0);
    log.appendAsLeader(batchBy(7, 0, 0), 0, 'client');
    const bytes = batchBy(7, 0, 5);
    const before = Buffer.from(bytes);
    expect(log.appendAsLeader(bytes, 0, 'client')).toMatchObject({
      outcome: 'rejected',
      errorCode: Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
    });
    expect(bytes).toEqual(before);
    expect(log.endOffset).toBe(1);
  });

  test('rejects a batch that is larger than segment.bytes', () => {
    const { log } = logOf(0);
    expect(log.appendAsLeader(batchOf(1, 1, { valueBytes: 1000 }), 0, 'client')).toMatchObject({
      outcome: 'rejected',
      errorCode: Errors.RECORD_LIST_TOO_LARGE,
    });
    expect(log.sizeInBytes).toBe(0);
  });
});

describe('appending as follower', () => {
  test('stores the exact bytes of the leader, including offset gaps and epochs', () => {
    const { log } = logOf(0);
    const bytes = Buffer.concat([
      batchOf(2, 1, { baseOffset: 0, leaderEpoch: 1 }),
      batchOf(2, 1, { baseOffset: 5, leaderEpoch: 1 }),
      batchOf(1, 1, { baseOffset: 9, leaderEpoch: 4 }),
    ]);
    const before = Buffer.from(bytes);
    expect(log.appendAsFollower(bytes)).toMatchObject({ baseOffset: 0, lastOffset: 9 });
    expect(bytesOf(log.read(0, { maxBytes: 10_000 }))).toEqual(before);
    expect(offsetsOf(log)).toEqual([0, 1, 5, 6, 9]);
    expect([log.epochForOffset(8), log.epochForOffset(9)]).toEqual([1, 4]);
  });

  test('rejects incomplete batches and offsets that do not continue the log', () => {
    const { log } = logOf(2);
    const backwards = batchOf(2, 1, { baseOffset: 3 });
    expect(() => log.appendAsFollower(backwards)).toThrow(OffsetsOutOfOrderError);
    const torn = batchOf(2, 1, { baseOffset: 4 }).subarray(0, -1);
    expect(() => log.appendAsFollower(torn)).toThrow(OffsetsOutOfOrderError);
    const overlapping = Buffer.concat([
      batchOf(2, 1, { baseOffset: 4 }),
      batchOf(2, 1, { baseOffset: 5 }),
    ]);
    expect(() => log.appendAsFollower(overlapping)).toThrow(OffsetsOutOfOrderError);
    expect(log.endOffset).toBe(4);
  });

  test('spreads a fetch that is larger than segment.bytes over several segments', () => {
    const { log } = logOf(0);
    const large = batchOf(1, 1, { baseOffset: 6, valueBytes: 1200 });
    const many = range(0, 6).map((at) => batchOf(1, 1, { baseOffset: at, valueBytes: 300 }));
    log.appendAsFollower(Buffer.concat([...many, large]));
    expect(offsetsOf(log)).toEqual(range(0, 7));
    expect(log.segmentCount).toBeGreaterThan(2);
  });

  test('starts a new segment if its index cannot store the distance between offsets', () => {
    const { fixture, log } = logOf(0);
    const far = 2 ** 33;
    log.appendAsFollower(
      Buffer.concat([batchOf(1, 1, { baseOffset: 3 }), batchOf(2, 1, { baseOffset: far })]),
    );
    expect(offsetsOf(log)).toEqual([3, far, far + 1]);
    expect(offsetsOf(fixture.reopen(SMALL))).toEqual([3, far, far + 1]);
  });
});

describe('rolling', () => {
  test('happens when the next batch would exceed segment.bytes, at the offset of that batch', () => {
    const { fixture, log } = logOf(12);
    expect(log.segmentCount).toBe(2);
    const second = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.log'))[1];
    const first = headersOf(fixture.disk.readFile(`${PARTITION_PATH}/${second}`))[0];
    expect(Number.parseInt(second as string, 10)).toBe(first?.baseOffset);
  });

  test('happens when a batch is more than segment.ms newer than the first one', () => {
    const { log } = logOf(0, { ...SMALL, segmentMs: 5000 } as typeof SMALL);
    log.appendAsLeader(batchOf(1, 1000), 0, 'client');
    log.appendAsLeader(batchOf(1, 6000), 0, 'client');
    expect(log.segmentCount).toBe(1);
    log.appendAsLeader(batchOf(1, 6001), 0, 'client');
    expect(log.segmentCount).toBe(2);
    log.appendAsLeader(batchOf(1, 1), 0, 'client');
    expect(log.segmentCount).toBe(2);
  });

  test('uses the clock for segment.ms if records have no timestamp', async () => {
    const { fixture, log } = logOf(0, { ...SMALL, segmentMs: 5000 } as typeof SMALL);
    log.appendAsLeader(batchOf(1, -1), 0, 'client');
    await fixture.world.advance(6000);
    log.appendAsLeader(batchOf(1, -1), 0, 'client');
    expect(log.segmentCount).toBe(2);
  });

  test('happens when an index is full', () => {
    const { log } = logOf(12, { ...SMALL, segmentBytes: 1e6, segmentIndexBytes: 24 } as never);
    expect(log.segmentCount).toBeGreaterThan(2);
    expect(offsetsOf(log)).toEqual(range(0, 24));
  });

  test('writes a producer snapshot at the start of the new segment', () => {
    const { fixture, log } = logOf(2);
    log.roll();
    log.roll();
    expect(log.segmentCount).toBe(2);
    expect(namesIn(fixture.disk, PARTITION_PATH)).toContain('00000000000000000004.snapshot');
  });
});

describe('truncation', () => {
  test('restores end offset, leader epoch and producer state', () => {
    const { log } = logOf(0);
    log.appendAsLeader(batchBy(7, 0, 0, 2, 4e12), 1, 'client');
    log.appendAsLeader(batchBy(7, 0, 2, 2, 4e12), 2, 'client');
    log.setHighWatermark(4);
    log.truncateTo(2);
    expect([log.endOffset, log.highWatermark, log.latestEpoch]).toEqual([2, 2, 1]);
    expect(log.activeProducers()).toMatchObject([{ producerId: 7, lastSequence: 1 }]);
    expect(log.appendAsLeader(batchBy(7, 0, 2, 1, 4e12), 3, 'client')).toMatchObject({
      outcome: 'appended',
      baseOffset: 2,
    });
  });

  test('changes nothing if it finds a corrupt batch', () => {
    const { fixture, log } = logOf(40);
    const { segmentCount, sizeInBytes } = log;
    const first = `${PARTITION_PATH}/00000000000000000000.log`;
    fixture.disk.open(first, 'write').write([Buffer.alloc(20)], 0);
    expect(() => log.truncateTo(2)).toThrow(CorruptLogError);
    expect(log).toMatchObject({ endOffset: 80, segmentCount, sizeInBytes, failure: undefined });
  });

  test('ignores corruption far before the new end', () => {
    const fixture = new StorageFixture();
    const log = fixture.create({ indexIntervalBytes: 1 });
    const value = Buffer.alloc(16 * 1024);
    // The search for the greatest timestamp starts at the last index entry, which is early here.
    const sizes = Array.from({ length: 20 }, (_, offset) => {
      const batch = buildBatch([{ timestamp: offset === 0 ? 0 : 1000 - offset, value }]);
      log.appendAsLeader(batch, 0, 'client');
      return batch.length;
    });
    const position = sizes.slice(0, 5).reduce((sum, size) => sum + size, 0);
    const file = fixture.disk.open(`${PARTITION_PATH}/00000000000000000000.log`, 'write');
    file.write([Buffer.alloc(20)], position);
    log.truncateTo(15);
    expect(log.endOffset).toBe(15);
  });

  test('above the end offset only removes an epoch that has no records yet', () => {
    const { log } = logOf(2);
    log.startEpoch(5);
    log.truncateTo(10);
    expect([log.endOffset, log.latestEpoch]).toEqual([4, 0]);
  });

  test('deletes later segments and their producer snapshots', () => {
    const { fixture, log } = logOf(40);
    expect(log.segmentCount).toBeGreaterThan(3);
    log.truncateTo(4);
    expect(log.segmentCount).toBe(1);
    expect(offsetsOf(log)).toEqual(range(0, 4));
    expect(
      namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.snapshot')),
    ).toEqual([]);
    log.appendAsLeader(batchOf(3), 1, 'client');
    expect(offsetsOf(log)).toEqual(range(0, 7));
  });

  test('of the whole log continues at the given offset', () => {
    const { log } = logOf(5);
    log.truncateFullyAndStartAt(100);
    expect([log.startOffset, log.endOffset, log.latestEpoch]).toEqual([100, 100, undefined]);
    log.appendAsLeader(batchOf(2), 3, 'client');
    expect(offsetsOf(log)).toEqual([100, 101]);
  });
});

test('segments below the start offset are deleted with their indexes and snapshots', async () => {
  const { fixture, log } = logOf(40);
  const count = log.segmentCount;
  log.setHighWatermark(80);
  log.increaseStartOffset(70);
  expect(log.deleteOldSegments(fixture.context.clock.wallMs())).toBeGreaterThan(2);
  await fixture.world.settle();
  expect(log.segmentCount).toBeLessThan(count);
  expect(log.startOffset).toBe(70);
  const bases = namesIn(fixture.disk, PARTITION_PATH).map((name) => Number.parseInt(name, 10));
  expect(Math.min(...bases.filter((base) => base >= 0))).toBe(log.firstSegmentOffset);
  expect(offsetsOf(log)).toEqual(range(70, 80));
});

test('a log whose records are all too old becomes empty and keeps its end offset', async () => {
  const { fixture, log } = logOf(5, { ...SMALL, retentionMs: 1000 } as typeof SMALL);
  log.setHighWatermark(10);
  log.deleteOldSegments(fixture.context.clock.wallMs());
  expect([log.startOffset, log.endOffset, log.segmentCount]).toEqual([10, 10, 1]);
  expect(log.appendAsLeader(batchOf(1), 0, 'client')).toMatchObject({ baseOffset: 10 });
});

test('a closed log throws on every call and has no open files', async () => {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create(SMALL);
  for (let at = 0; at < 30; at++) log.appendAsLeader(batchOf(2), 0, 'client');
  await fixture.done(log.close());
  await fixture.done(log.close());
  expect(() => log.appendAsLeader(batchOf(2), 0, 'client')).toThrow(StorageError);
  expect(() => log.read(0, { maxBytes: 10 })).toThrow(StorageError);
  fixture.context.close();
  expect(disk.openHandles).toBe(0);
});

test('a log that is closing accepts no records, because the last flush would miss them', async () => {
  const { fixture, log } = logOf(1);
  const closed = log.close();
  expect(() => log.appendAsLeader(batchOf(2), 0, 'client')).toThrow(StorageError);
  await fixture.done(closed);
  expect(log.flushedEndOffset).toBe(log.endOffset);
});

test('a log keeps its topic id and producer state after a clean shutdown', async () => {
  const fixture = new StorageFixture();
  const log = fixture.create(SMALL);
  log.appendAsLeader(batchBy(7, 0, 0, 2, 4e12), 3, 'client');
  log.setHighWatermark(2);
  await fixture.done(log.close());
  const again = fixture.reopen(SMALL, { isClean: true, highWatermark: 2 });
  expect(again.topicId).toBe(TOPIC_ID);
  expect([again.endOffset, again.highWatermark, again.latestEpoch]).toEqual([2, 2, 3]);
  expect(again.flushedEndOffset).toBe(2);
  expect(again.appendAsLeader(batchBy(7, 0, 0, 2, 4e12), 3, 'client')).toMatchObject({
    outcome: 'duplicate',
  });
});

test.each<[string, (log: Log) => unknown]>([
  ['appendAsFollower', (log) => log.appendAsFollower(batchOf(1, 1, { baseOffset: 2 }))],
  ['positionOf', (log) => log.positionOf(2)],
  ['abortedTransactions', (log) => log.abortedTransactions(0, 2)],
  ['offsetForTimestamp', (log) => log.offsetForTimestamp(0)],
  ['segmentOffsets', (log) => log.segmentOffsets(0)],
  ['startEpoch', (log) => log.startEpoch(1)],
  ['truncateTo', (log) => log.truncateTo(0)],
  ['truncateFullyAndStartAt', (log) => log.truncateFullyAndStartAt(5)],
  ['increaseStartOffset', (log) => log.increaseStartOffset(0)],
  ['deleteOldSegments', (log) => log.deleteOldSegments(wallMs(0))],
  ['roll', (log) => log.roll()],
  ['writeIndexes', (log) => log.writeIndexes()],
  ['writeFlushedIndexes', (log) => log.writeFlushedIndexes()],
])('%s throws as soon as the log directory is offline', (_, call) => {
  const { fixture, log } = logOf(1);
  const failure = fixture.dir.fail('writing', new Error('broken'));
  expect(() => call(log)).toThrow(failure);
});

test.each<[string, (log: Log) => unknown]>([
  ['roll', (log) => log.roll()],
  ['truncateTo', (log) => log.truncateTo(0)],
  ['truncateFullyAndStartAt', (log) => log.truncateFullyAndStartAt(5)],
])('%s changes nothing if it could run out of file descriptors', (_, call) => {
  const { disk, log, append } = watchedLog();
  append();
  disk.openLimit = 3;
  expect(() => call(log)).toThrow(TooManyOpenFilesError);
  expect([offsetsOf(log), log.segmentCount, log.failure]).toEqual([[0, 1], 1, undefined]);
});

test('an append can be exactly as large as its limit', () => {
  const { log } = logOf(0);
  const bytes = batchOf(1, 1, { valueBytes: 2000 });
  const append = (maxBytes: number) => log.appendAsLeader(bytes, 0, 'coordinator', { maxBytes });
  expect(append(bytes.length - 1)).toMatchObject({ errorCode: Errors.RECORD_LIST_TOO_LARGE });
  expect(append(bytes.length).outcome).toBe('appended');
});

test.each([10, 600])(
  'a follower learns producers and epochs from records of %i bytes',
  (valueBytes) => {
    const { log } = logOf(0);
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    log.appendAsFollower(
      Buffer.concat([
        batchOf(1, 1, { valueBytes, leaderEpoch: 1 }),
        batchOf(1, 1, { valueBytes, leaderEpoch: 2, baseOffset: 5, ...producer }),
      ]),
    );
    expect(log.activeProducers()).toMatchObject([{ producerId: 7, currentTxnFirstOffset: 5 }]);
    expect(log.endOffsetForEpoch(1)).toEqual({ epoch: 1, endOffset: 5 });
    expect(log.endOffsetForEpoch(2)).toEqual({ epoch: 2, endOffset: 6 });
    expect(log.beginVerification({ ...producer, supportsEpochBump: true })).toBe('open');
  },
);

test.each([
  [10, 2],
  [2 ** 31 + 1, 2],
  [2 ** 31 + 2, 2 ** 31 + 2],
])('a follower that rolls before offset %i starts the segment at %i', (baseOffset, segment) => {
  const { log, append } = watchedLog({ segmentMs: 5000 });
  append();
  log.appendAsFollower(batchOf(1, 6001, { baseOffset }));
  expect(log.positionOf(baseOffset)).toEqual({ segment, position: 0 });
});

test('an empty segment that cannot index the next offset is replaced', () => {
  const { log } = logOf(0);
  log.appendAsFollower(batchOf(1, 1, { baseOffset: 2 ** 33 }));
  expect([log.segmentCount, log.firstSegmentOffset]).toEqual([1, 2 ** 33]);
});

test('a new epoch starts at the end offset, and a rejected append starts none', () => {
  const { log } = logOf(2);
  log.startEpoch(5);
  log.appendAsLeader(batchOf(100), 6, 'client');
  expect(log.latestEpoch).toBe(5);
  expect(log.endOffsetForEpoch(0)).toEqual({ epoch: 0, endOffset: 4 });
  log.truncateTo(4);
  expect(log.latestEpoch).toBe(0);
});

describe('the offsets of a log', () => {
  /** Its segments start at 10, 14 and 18. It starts at 12, is committed to 16, and ends at 20. */
  async function flushedLog() {
    const { fixture, log, append } = watchedLog();
    log.truncateFullyAndStartAt(10);
    for (const epoch of range(0, 5)) {
      append(batchBy(7, 0, 2 * epoch, 2, 4e12), epoch);
      if (epoch % 2 === 1) log.roll();
    }
    log.setHighWatermark(16);
    log.increaseStartOffset(12);
    await fixture.done(log.flush());
    return { fixture, log };
  }

  test.each([
    ['truncateTo', 20, 12, 16, 4, 9],
    ['truncateTo', 18, 12, 16, 3, 7],
    ['truncateTo', 16, 12, 16, 2, 5],
    ['truncateTo', 14, 12, 14, 1, 3],
    ['truncateTo', 10, 10, 10, undefined, undefined],
    ['truncateTo', 9, 9, 9, undefined, undefined],
    ['truncateFullyAndStartAt', 16, 16, 16, undefined, undefined],
    ['truncateFullyAndStartAt', 20, 20, 20, undefined, undefined],
    ['truncateFullyAndStartAt', 30, 30, 30, undefined, undefined],
  ] as const)(
    'after %s(%i): start %i, high watermark %i, epoch %s, sequence %s',
    async (method, offset, ...expected) => {
      const { fixture, log } = await flushedLog();
      const writeCheckpoint = jest.spyOn(fixture.context, 'recoveryPointDecreased');
      log[method](offset);
      const sequence = log.activeProducers()[0]?.lastSequence;
      expect([log.startOffset, log.highWatermark, log.latestEpoch, sequence]).toEqual(expected);
      expect([log.endOffset, log.flushedEndOffset]).toEqual([offset, offset]);
      expect(writeCheckpoint).toHaveBeenCalledTimes(offset < 20 ? 1 : 0);
      log.appendAsLeader(batchOf(1), 9, 'client');
      expect(offsetsOf(log)).toEqual(range(log.startOffset, offset + 1));
      expect(log.segmentOffsets(Number.POSITIVE_INFINITY).at(-1)).toBe(log.startOffset);
    },
  );

  test.each([
    [11, 12],
    [14, 14],
    [16, 16],
    [21, 20],
  ])('limit a high watermark of %i to %i', async (highWatermark, expected) => {
    const { fixture, log } = await flushedLog();
    const changed = jest.spyOn(fixture.context, 'checkpointsChanged');
    log.setHighWatermark(highWatermark);
    expect([log.highWatermark, log.lastStableOffset]).toEqual([expected, expected]);
    expect(changed).toHaveBeenCalledTimes(expected === 16 ? 0 : 1);
    expect(fixture.reopen(SMALL, { startOffset: 12, highWatermark }).highWatermark).toBe(expected);
  });

  test('let the start offset only increase, at most to the high watermark', async () => {
    const { fixture, log } = await flushedLog();
    const changed = jest.spyOn(fixture.context, 'checkpointsChanged');
    expect(() => log.increaseStartOffset(17)).toThrow(InvariantError);
    for (const offset of [16, 16, 15]) log.increaseStartOffset(offset);
    expect([log.startOffset, log.epochForOffset(15), log.epochForOffset(16)]).toEqual([16, -1, 3]);
    expect(changed).toHaveBeenCalledTimes(1);
  });

  test('stop retention at the high watermark, and the listener learns of it after the call', async () => {
    const { fixture, log } = await flushedLog();
    const startOffsetIncreased = jest.fn();
    log.setListener({ startOffsetIncreased });
    log.updateSettings({ ...log.settings, retentionBytes: 0 });
    expect([log.deleteOldSegments(wallMs(0)), log.deleteOldSegments(wallMs(0))]).toEqual([1, 0]);
    expect([log.startOffset, log.segmentCount]).toEqual([14, 2]);
    expect(startOffsetIncreased).not.toHaveBeenCalled();
    await fixture.world.settle();
    expect(startOffsetIncreased).toHaveBeenCalledTimes(1);
  });
});

test('the last stable offset follows the high watermark, and returns if a marker is truncated', () => {
  const { fixture, log, append } = watchedLog();
  append();
  append(batchBy(7, 0, 0, 1, 4e12, { isTransactional: true }));
  append(markerBy(7, 0, 'abort', 0, 4e12));
  const offsets = [1, 3, 4].map((highWatermark) => {
    log.setHighWatermark(highWatermark);
    return log.lastStableOffset;
  });
  expect(offsets).toEqual([1, 2, 4]);
  expect(fixture.reopen(SMALL, { highWatermark: 4 }).lastStableOffset).toBe(4);
  log.truncateTo(3);
  expect([log.lastStableOffset, log.abortedTransactions(0, 3)]).toEqual([2, []]);
});

test.each([
  ['truncateTo', 1, []],
  ['truncateTo', 2, [2]],
  ['truncateFullyAndStartAt', 5, []],
] as const)(
  '%s(%i) leaves the snapshots %j of a shutdown at offset 2',
  async (method, offset, expected) => {
    const { fixture, log, append } = watchedLog();
    append(batchBy(7, 0, 0));
    append(batchBy(7, 0, 1));
    await fixture.done(log.close());
    const reopened = fixture.reopen(SMALL, { isClean: true });
    reopened.appendAsLeader(batchOf(1), 0, 'client');
    reopened[method](offset);
    expect(reopened.segments.snapshots.offsets).toEqual(expected);
    // The producer had expired when the log was opened.
    expect(reopened.activeProducers()).toEqual([]);
  },
);

test('all offsets of a new log are 0', () => {
  expect(logOf(0).log).toMatchObject({
    startOffset: 0,
    endOffset: 0,
    flushedEndOffset: 0,
    highWatermark: 0,
    lastStableOffset: 0,
  });
});

test.each([
  [new RangeError('out of memory'), true],
  [new InvariantError('a bug'), false],
])('%s after the write of an append takes the log directory offline: %s', (error, isOffline) => {
  const { log, append } = watchedLog();
  log.segments.active.indexBatch = () => {
    throw error;
  };
  expect(append).toThrow(error);
  expect(log.dir.isOffline).toBe(isOffline);
});

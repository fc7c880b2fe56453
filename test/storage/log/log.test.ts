/** One log: appending, reading, lookups, truncation, flushing, and disk failures. */
import { Errors } from '../../../src/protocol/errors';
import { hasValidCrc } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { CorruptLogError, OffsetsOutOfOrderError, StorageError } from '../../../src/storage/errors';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  type Log,
  MAX_TIMESTAMP,
} from '../../../src/storage/log/log';
import { FaultyDisk } from '../faulty-disk';
import {
  batchBy,
  batchOf,
  bytesOf,
  headersOf,
  namesIn,
  offsetsOf,
  PARTITION_PATH,
  range,
  StorageFixture,
  TOPIC_ID,
} from '../support';

const SMALL = {
  segmentBytes: 1000,
  indexIntervalBytes: 200,
  fileDeleteDelayMs: 0,
  retentionMs: -1,
};

function logOf(count: number, settings = SMALL): { fixture: StorageFixture; log: Log } {
  const fixture = new StorageFixture();
  const log = fixture.create(settings);
  for (let at = 0; at < count; at++) log.appendAsLeader(batchOf(2, 1000 + at), 0, 'client');
  return { fixture, log };
}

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

describe('reading', () => {
  test('returns no batches at the end offset, and undefined outside the log', () => {
    const { log } = logOf(3);
    log.setHighWatermark(6);
    log.increaseStartOffset(2);
    expect(log.read(6, { maxBytes: 100 })).toMatchObject({ slice: undefined, nextOffset: 6 });
    expect(log.read(7, { maxBytes: 100 })).toBeUndefined();
    expect(log.read(1, { maxBytes: 100 })).toBeUndefined();
  });

  test('starts with the batch that contains the offset, even if that batch starts earlier', () => {
    const { log } = logOf(3);
    const read = log.read(3, { maxBytes: 10_000 });
    expect(read).toMatchObject({ baseOffset: 2, nextOffset: 6 });
    expect(headersOf(bytesOf(read)).map(({ baseOffset }) => baseOffset)).toEqual([2, 4]);
  });

  test('leaves out a batch that extends beyond the upper limit', () => {
    const { log } = logOf(3);
    const read = log.read(0, { maxBytes: 10_000, until: 3 });
    expect(read).toMatchObject({ nextOffset: 2 });
    expect(headersOf(bytesOf(read))).toHaveLength(1);
    expect(log.read(2, { maxBytes: 10_000, until: 3 })?.slice).toBeUndefined();
  });

  test('reports that the first batch is larger than maxBytes', () => {
    const { log } = logOf(3);
    const size = headersOf(bytesOf(log.read(0, { maxBytes: 10_000 })))[0]?.sizeInBytes as number;
    const tooLarge = { slice: undefined, isFirstBatchTooLarge: true, nextOffset: 0 };
    expect(log.read(0, { maxBytes: size - 1 })).toMatchObject(tooLarge);
    const read = log.read(0, { maxBytes: 0, atLeastOneBatch: true });
    expect(read).toMatchObject({ sizeInBytes: size, nextOffset: 2, isFirstBatchTooLarge: false });
    read?.slice?.release();
  });

  test('throws for a corrupt batch and leaves the log directory online', () => {
    const { fixture, log } = logOf(3);
    const file = fixture.disk.open(`${PARTITION_PATH}/00000000000000000000.log`, 'write');
    file.write([Buffer.alloc(20)], 0);
    expect(() => log.read(0, { maxBytes: 100 })).toThrow(CorruptLogError);
    expect(log.failure).toBeUndefined();
  });

  test('returns slices that stay readable after their segment was deleted', () => {
    const { log } = logOf(12);
    const read = log.read(0, { maxBytes: 10_000 });
    const expected = bytesOf(log.read(0, { maxBytes: 10_000 }));
    log.truncateFullyAndStartAt(100);
    expect(bytesOf(read)).toEqual(expected);
  });
});

describe('finding offsets by timestamp', () => {
  test('supports the special timestamps of ListOffsets', () => {
    const { log } = logOf(3);
    log.appendAsLeader(batchOf(2, [9000, 500]), 4, 'client');
    log.appendAsLeader(batchOf(1, 600), 4, 'client');
    log.setHighWatermark(9);
    log.increaseStartOffset(2);
    const named = (offset: number, leaderEpoch: number) => ({ offset, timestamp: -1, leaderEpoch });
    expect(log.offsetForTimestamp(EARLIEST_TIMESTAMP)).toEqual(named(2, 0));
    expect(log.offsetForTimestamp(EARLIEST_LOCAL_TIMESTAMP)).toEqual(named(2, 0));
    expect(log.offsetForTimestamp(LATEST_TIMESTAMP)).toEqual(named(9, 4));
    expect(log.offsetForTimestamp(LATEST_TIERED_TIMESTAMP)).toEqual(named(-1, -1));
    expect(log.offsetForTimestamp(EARLIEST_PENDING_UPLOAD_TIMESTAMP)).toEqual(named(-1, -1));
    expect(log.offsetForTimestamp(MAX_TIMESTAMP)).toEqual({
      offset: 6,
      timestamp: 9000,
      leaderEpoch: 4,
    });
  });

  test('finds a record in a compressed batch, and the first one of a batch with LogAppendTime', () => {
    const { log } = logOf(0);
    log.appendAsLeader(batchOf(3, [10, 20, 30], { compression: 'gzip' }), 0, 'client');
    log.appendAsLeader(batchOf(3, [1, 2, 3], { logAppendTimeMs: 40 }), 0, 'client');
    expect(log.offsetForTimestamp(15)).toMatchObject({ offset: 1, timestamp: 20 });
    expect(log.offsetForTimestamp(35)).toMatchObject({ offset: 3, timestamp: 40 });
    expect(log.offsetForTimestamp(41)).toBeUndefined();
  });

  test('finds only the start and end of an empty log', () => {
    const { log } = logOf(0);
    expect(log.offsetForTimestamp(MAX_TIMESTAMP)).toBeUndefined();
    expect(log.offsetForTimestamp(0)).toBeUndefined();
    expect(log.offsetForTimestamp(LATEST_TIMESTAMP)).toMatchObject({ offset: 0, leaderEpoch: -1 });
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

describe('flushing', () => {
  function watchedLog(settings: Parameters<StorageFixture['create']>[0] = {}) {
    const disk = new FaultyDisk();
    const fixture = new StorageFixture(disk);
    return { disk, fixture, log: fixture.create({ ...SMALL, ...settings }) };
  }

  test('does not happen by default, and the replica reports unflushed records', async () => {
    const { disk, fixture, log } = watchedLog();
    log.appendAsLeader(batchOf(2), 0, 'client');
    await fixture.world.settle();
    expect(disk.synced).toEqual([]);
    expect([log.reportedEndOffset, log.flushedEndOffset]).toEqual([2, 0]);
  });

  test('with flush.messages=1 the replica reports only flushed records and notifies the listener', async () => {
    const { disk, fixture, log } = watchedLog({ flushMessages: 1 });
    disk.isSyncHeld = true;
    const flushed: number[] = [];
    log.setListener({ flushed: () => flushed.push(log.flushedEndOffset) });
    log.appendAsLeader(batchOf(2), 0, 'client');
    await fixture.world.settle();
    log.appendAsLeader(batchOf(3), 0, 'client');
    expect([log.reportedEndOffset, log.endOffset]).toEqual([0, 5]);
    disk.releaseSyncs();
    await fixture.world.settle();
    disk.releaseSyncs();
    await fixture.world.settle();
    expect(flushed).toEqual([2, 5]);
    expect(log.reportedEndOffset).toBe(5);
  });

  test('happens once for all callers that asked before it started', async () => {
    const { disk, fixture, log } = watchedLog();
    log.appendAsLeader(batchOf(2), 0, 'client');
    await fixture.done(Promise.all([log.flush(), log.flush(), log.flush()]));
    const data = disk.synced.filter((path) => path.endsWith('.log'));
    expect(data).toHaveLength(1);
    await fixture.done(log.flush());
    expect(disk.synced.filter((path) => path.endsWith('.log'))).toHaveLength(1);
  });

  test('syncs the new directory and its small files the first time', async () => {
    const { disk, fixture, log } = watchedLog();
    log.appendAsLeader(batchOf(2), 0, 'client');
    await fixture.done(log.flush());
    expect([...disk.synced].sort()).toEqual(
      [
        '/data/',
        `${PARTITION_PATH}/`,
        `${PARTITION_PATH}/00000000000000000000.log`,
        `${PARTITION_PATH}/leader-epoch-checkpoint`,
        `${PARTITION_PATH}/partition.metadata`,
      ].sort(),
    );
    disk.synced.length = 0;
    log.appendAsLeader(batchOf(2), 0, 'client');
    await fixture.done(log.flush());
    expect(disk.synced).toEqual([`${PARTITION_PATH}/00000000000000000000.log`]);
  });

  test('happens flush.ms after an append', async () => {
    const { fixture, log } = watchedLog({ flushMs: 500 });
    log.appendAsLeader(batchOf(2), 0, 'client');
    await fixture.world.advance(400);
    expect(log.flushedEndOffset).toBe(0);
    await fixture.world.advance(200);
    expect(log.flushedEndOffset).toBe(2);
  });

  test('does not cover records that were truncated and replaced while it was running', async () => {
    const { disk, fixture, log } = watchedLog();
    log.appendAsLeader(batchOf(2), 0, 'client');
    log.appendAsLeader(batchOf(2), 0, 'client');
    disk.isSyncHeld = true;
    const flushing = log.flush();
    await fixture.world.settle();
    log.truncateTo(2);
    log.appendAsLeader(batchOf(5), 1, 'client');
    disk.isSyncHeld = false;
    disk.releaseSyncs();
    await fixture.done(flushing);
    expect(log.flushedEndOffset).toBe(2);
  });

  test('follows changed settings at once', async () => {
    const { fixture, log } = watchedLog();
    log.appendAsLeader(batchOf(2), 0, 'client');
    log.updateSettings({ ...log.settings, flushMessages: 1 });
    expect(log.reportedEndOffset).toBe(0);
    await fixture.world.settle();
    expect(log.reportedEndOffset).toBe(2);
  });
});

describe('a failing disk', () => {
  test('undoes a failed append and takes the log directory offline until the next startup', async () => {
    const disk = new FaultyDisk();
    const fixture = new StorageFixture(disk);
    const log = fixture.create(SMALL);
    const failures: Error[] = [];
    log.setListener({ failed: (error) => failures.push(error) });
    log.appendAsLeader(batchOf(2), 0, 'client');
    disk.writableBytes = 30;
    expect(() => log.appendAsLeader(batchOf(2), 0, 'client')).toThrow(StorageError);
    expect(failures).toEqual([]);
    await fixture.world.settle();
    expect(failures).toEqual([fixture.dir.failure]);
    expect(fixture.dir.isOffline).toBe(true);
    disk.writableBytes = Number.POSITIVE_INFINITY;
    expect(() => log.appendAsLeader(batchOf(2), 0, 'client')).toThrow(StorageError);
    expect(() => log.read(0, { maxBytes: 10 })).toThrow(StorageError);
    await expect(log.flush()).rejects.toThrow(StorageError);
    await fixture.done(log.close());
    expect(disk.openHandles).toBe(0);
    expect(offsetsOf(fixture.reopen(SMALL))).toEqual([0, 1]);
  });

  test('rejects waiting flushes and takes the log directory offline if an fsync fails', async () => {
    const disk = new FaultyDisk();
    const fixture = new StorageFixture(disk);
    const log = fixture.create(SMALL);
    log.appendAsLeader(batchOf(2), 0, 'client');
    disk.isSyncFailing = true;
    await expect(fixture.done(log.flush())).rejects.toThrow(StorageError);
    expect(log.flushedEndOffset).toBe(0);
    expect(fixture.dir.isOffline).toBe(true);
    const { length } = disk.synced;
    await expect(log.flush()).rejects.toThrow(StorageError);
    expect(disk.synced).toHaveLength(length);
  });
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

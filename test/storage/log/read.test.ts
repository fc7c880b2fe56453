/** Reading from a log, finding offsets, and loading the page cache before that. */

import { diskError } from '../../../src/platform/disk/disk-error';
import { setCrc } from '../../../src/protocol/records/batch';
import { CorruptRecordError } from '../../../src/protocol/records/corrupt-record-error';
import { CorruptLogError } from '../../../src/storage/errors';
import { estimateRead, loadForRead, loadForSearch } from '../../../src/storage/log/load';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../../../src/storage/log/log';
import { findRecordTask } from '../../../src/storage/log/read';
import { coldDisk } from '../cold-disk';
import {
  batchBy,
  batchOf,
  bytesOf,
  headersOf,
  markerBy,
  PARTITION_PATH,
  StorageFixture,
} from '../support';
import { logOf, watchedLog } from './support';

const BATCH_BYTES = batchOf(2).length;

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

test.each([
  [0, 99, BATCH_BYTES, 2],
  [0, 99, 2 * BATCH_BYTES - 1, 2],
  [0, 99, 2 * BATCH_BYTES, 4],
  [0, 99, 3 * BATCH_BYTES, 6],
  [0, 99, 1000, 6],
  [0, 4, 1000, 4],
  [6, 99, 1000, 8],
  [2, 2, 0, 2],
  [2, 3, 0, 2],
  [4, 2, 1000, 4],
])(
  'a read from %i until %i of at most %i bytes ends at %i',
  (from, until, maxBytes, nextOffset) => {
    const { log } = logOf(3);
    log.roll();
    log.appendAsLeader(batchOf(2), 0, 'client');
    const sizeInBytes = ((nextOffset - from) / 2) * BATCH_BYTES;
    const offsets = { baseOffset: from, nextOffset };
    expect(log.read(from, { until, maxBytes })).toMatchObject({
      ...offsets,
      sizeInBytes,
      isFirstBatchTooLarge: false,
    });
    expect(log.readBytes(from, { until, maxBytes })).toMatchObject({
      ...offsets,
      bytes: { length: sizeInBytes },
    });
  },
);

test('a read can start or end in a gap at the end of a segment', () => {
  const { log } = logOf(3);
  log.truncateTo(5);
  expect(log.read(4, { maxBytes: 1000 })?.sizeInBytes).toBe(0);
  log.roll();
  log.appendAsLeader(batchOf(1), 0, 'client');
  expect(log.read(0, { maxBytes: 1000, until: 4 })?.sizeInBytes).toBe(2 * BATCH_BYTES);
  expect(log.read(4, { maxBytes: 1000, until: 5 })?.sizeInBytes).toBe(0);
  expect(log.read(4, { maxBytes: 1000 })).toMatchObject({ baseOffset: 5, nextOffset: 6 });
  expect(log.readBytes(7, { maxBytes: 1000 })).toBeUndefined();
});

test('copying from a file that has lost its end throws, and releases the file', () => {
  const { disk, log, append } = watchedLog({ segmentBytes: 1e6 });
  append(batchOf(1, 1, { valueBytes: 100_000 }));
  const file = disk.open(`${PARTITION_PATH}/00000000000000000000.log`, 'write');
  file.truncate(file.length() - 1);
  file.close();
  expect(() => log.readBytes(0, { maxBytes: 1e6 })).toThrow(CorruptLogError);
  log.closeWithoutFlush();
  expect(disk.openHandles).toBe(0);
});

test('aborted transactions are found in later segments, and sorted by their first offsets', () => {
  const { log, append } = watchedLog();
  for (const producerId of [7, 8])
    append(batchBy(producerId, 0, 0, 1, 1, { isTransactional: true }));
  for (const producerId of [8, 7]) {
    log.roll();
    append(markerBy(producerId, 0, 'abort', 0));
  }
  expect(log.abortedTransactions(0, 2).map(({ producerId }) => producerId)).toEqual([7, 8]);
  expect(log.abortedTransactions(0, 1).map(({ producerId }) => producerId)).toEqual([7]);
});

describe('a search by timestamp', () => {
  test.each([
    [0, 0, 1],
    [30, 0, 2],
    [0, 2, 2],
    [31, 0, 3],
    [50, 4, 6],
    [MAX_TIMESTAMP, 0, 3],
  ])(
    'for %i from offset %i finds offset %i in a log that starts at 1',
    (timestamp, from, offset) => {
      const { log, append } = watchedLog();
      for (const timestamps of [[10, 20, 30], [50, 40, 5], [50]]) {
        append(batchOf(timestamps.length, timestamps));
        log.roll();
      }
      log.setHighWatermark(1);
      log.increaseStartOffset(1);
      expect(log.offsetForTimestamp(timestamp, from)?.offset).toBe(offset);
    },
  );

  test.each([
    [-1, undefined],
    [0, 0],
  ])('for the greatest one, which is %i, finds offset %s', (timestamp, offset) => {
    const { log, append } = watchedLog();
    append(batchOf(2, timestamp));
    expect(log.offsetForTimestamp(MAX_TIMESTAMP)?.offset).toBe(offset);
  });

  test.each([
    ['is large', { valueBytes: 700_000 }, 1e6, { offset: 3, timestamp: 30 }],
    [
      'is large when decompressed',
      { valueBytes: 350_000, compression: 'gzip' },
      1e6,
      { offset: 3, timestamp: 30 },
    ],
    ['has too large records', { valueBytes: 200, compression: 'gzip' }, 100, 'too-large'],
  ] as const)(
    'leaves a batch that %s to the worker thread',
    (_, options, maxRecordBytes, result) => {
      const { log, append } = watchedLog({ segmentBytes: 1e7, maxRecordBytes });
      append(batchOf(1, 5));
      append(batchOf(3, [10, 20, 30], options), 4);
      append(batchOf(1, 40), 4);
      const found = log.offsetForTimestamp(25);
      expect(found).toMatchObject({ offset: 1, timestamp: 25, leaderEpoch: 4 });
      expect(found?.unfinished && findRecordTask.work(found.unfinished)).toEqual(result);
      expect(log.offsetForTimestamp(31)?.offset).toBe(4);
      expect(log.offsetForTimestamp(25, 4)?.timestamp).toBe(40);
    },
  );

  test('throws at corrupt records', () => {
    const { log, append } = watchedLog();
    const bytes = batchOf(2).fill(0xff, 61);
    setCrc(bytes, 0);
    append(bytes);
    expect(() => log.offsetForTimestamp(0)).toThrow(CorruptRecordError);
  });
});

test('ListOffsets 0 gets the starts of the segments that were complete, the newest first', async () => {
  const { fixture, log, append } = watchedLog();
  append();
  log.roll();
  const rolledAt = fixture.machine.clock.wallMs();
  log.setHighWatermark(1);
  log.increaseStartOffset(1);
  expect(log.segmentOffsets(LATEST_TIMESTAMP)).toEqual([2, 1]);
  await fixture.world.advance(10);
  append();
  expect(log.segmentOffsets(LATEST_TIMESTAMP)).toEqual([4, 2, 1]);
  expect(log.segmentOffsets(EARLIEST_TIMESTAMP)).toEqual([1]);
  expect(log.segmentOffsets(rolledAt - 1)).toEqual([]);
  expect(log.segmentOffsets(rolledAt)).toEqual([1]);
  expect(log.segmentOffsets(rolledAt + 10)).toEqual([4, 2, 1]);
});

describe('a log that is not in the page cache', () => {
  /** Three segments with two records each, and the timestamps 10, 20 and 30. It starts at 1. */
  async function coldLog() {
    const { disk, state, evict } = coldDisk();
    const fixture = new StorageFixture(disk);
    const written = fixture.create();
    for (const timestamp of [10, 20, 30]) {
      written.roll();
      written.appendAsLeader(batchOf(2, timestamp), 0, 'client');
    }
    await fixture.done(written.close());
    const log = fixture.reopen({}, { isClean: true, startOffset: 1 });
    evict();
    state.blockingReads.length = 0;
    return { fixture, log, state };
  }

  test.each([1, 2, 5])('is read from offset %i without blocking after a load', async (from) => {
    const { log, state } = await coldLog();
    await loadForRead(log, from, 1000);
    expect(bytesOf(log.read(from, { maxBytes: 1000 }))).toHaveLength(BATCH_BYTES);
    expect(state.blockingReads).toEqual([]);
  });

  test.each([
    [10, 1],
    [11, 2],
    [20, 2],
    [31, undefined],
  ])('is searched for timestamp %i without blocking after a load', async (timestamp, offset) => {
    const { log, state } = await coldLog();
    await loadForSearch(log, timestamp);
    expect(log.offsetForTimestamp(timestamp)?.offset).toBe(offset);
    expect(state.blockingReads).toEqual([]);
  });

  test.each(['read', 'search'])(
    'leaves disk errors to the %s itself, but hides no bug',
    async (kind) => {
      const { log } = await coldLog();
      const load = () => (kind === 'read' ? loadForRead(log, 1, 1000) : loadForSearch(log, 10));
      let error = diskError('EIO', 'open', log.path);
      jest
        .spyOn(log.segments.first, kind === 'read' ? 'load' : 'loadTimeIndex')
        .mockImplementation(() => {
          throw error;
        });
      expect(load()).toBeUndefined();
      error = new Error('a bug');
      expect(load).toThrow(error);
    },
  );

  test('estimates a read from the offsets that remain in its segment', async () => {
    const { log } = await coldLog();
    const batches = [0, 1, 2, 5, 6, 7].map((from) => estimateRead(log, from) / BATCH_BYTES);
    expect(batches).toEqual([0, 0.5, 1, 0.5, 0, 0]);
  });

  test.each([0, 6])('loads nothing for offset %i, where it has no record', async (from) => {
    const { log } = await coldLog();
    expect(loadForRead(log, from, 1000)).toBeUndefined();
  });

  test.each(['closed', 'offline'])('loads nothing when it is %s', async (condition) => {
    const { fixture, log } = await coldLog();
    if (condition === 'closed') log.closeWithoutFlush();
    else fixture.dir.fail('writing', new Error('broken'));
    expect([loadForRead(log, 1, 1000), loadForSearch(log, 10)]).toEqual([undefined, undefined]);
  });
});

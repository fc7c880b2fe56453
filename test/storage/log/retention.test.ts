/** Which segments are deleted because of their age, their size or the start offset. */

import { wallMs } from '../../../src/base/times';
import { MemoryAccount } from '../../../src/platform/disk/memory-account';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { deleteRecordsBelow } from '../../../src/storage/log/delete-records';
import { deletableSegments, type RetentionView } from '../../../src/storage/log/retention';
import { batchOf, StorageFixture, withDefaults } from '../support';

/** Segments of ten records and 100 bytes; timestamps 1000, 2000, … */
function view(count: number, changes: Partial<RetentionView> = {}): RetentionView {
  return {
    segments: Array.from({ length: count }, (_, at) => ({
      baseOffset: at * 10,
      size: 100,
      maxTimestamp: (at + 1) * 1000,
      modifiedAt: wallMs(0),
    })),
    startOffset: 0,
    endOffset: count * 10,
    highWatermark: count * 10,
    ...changes,
  };
}

const KEEP = withDefaults({ retentionMs: -1, retentionBytes: -1 });
const at = (ms: number) => wallMs(ms);

test('without limits no segment is deleted', () => {
  expect(deletableSegments(view(5), KEEP, at(1e12))).toBe(0);
});

test('segments whose newest record is older than retention.ms are deleted, also the active one', () => {
  const settings = withDefaults({ retentionMs: 1000 });
  expect(deletableSegments(view(5), settings, at(3000))).toBe(1);
  expect(deletableSegments(view(5), settings, at(3001))).toBe(2);
  expect(deletableSegments(view(5), settings, at(1e6))).toBe(5);
});

test('a segment is kept if an older one is kept', () => {
  const segments = [...view(3).segments];
  segments[0] = { ...segments[0], maxTimestamp: 9000 } as (typeof segments)[0];
  expect(deletableSegments(view(3, { segments }), withDefaults({ retentionMs: 1 }), at(8000))).toBe(
    0,
  );
});

test('the oldest segments are deleted if the others still have retention.bytes', () => {
  const settings = (bytes: number) => withDefaults({ retentionMs: -1, retentionBytes: bytes });
  expect(deletableSegments(view(5), settings(500), at(0))).toBe(0);
  expect(deletableSegments(view(5), settings(401), at(0))).toBe(0);
  expect(deletableSegments(view(5), settings(400), at(0))).toBe(1);
  expect(deletableSegments(view(5), settings(150), at(0))).toBe(3);
  expect(deletableSegments(view(5), settings(0), at(0))).toBe(5);
});

test('segments below the start offset are deleted with any policy, but never the active one', () => {
  const compacted = withDefaults({ isDeleting: false, isCompacting: true, retentionMs: 1 });
  expect(deletableSegments(view(5, { startOffset: 29 }), compacted, at(1e9))).toBe(2);
  expect(deletableSegments(view(5, { startOffset: 30 }), compacted, at(1e9))).toBe(3);
  expect(deletableSegments(view(5, { startOffset: 50 }), compacted, at(1e9))).toBe(4);
});

test('segments with records at or above the high watermark are kept', () => {
  const settings = withDefaults({ retentionMs: 1 });
  expect(deletableSegments(view(5, { highWatermark: 25 }), settings, at(1e9))).toBe(2);
});

test('an empty active segment is kept', () => {
  const segments = [...view(2).segments];
  segments[1] = { ...segments[1], size: 0, maxTimestamp: -1 } as (typeof segments)[0];
  const settings = withDefaults({ retentionMs: 1 });
  expect(
    deletableSegments(view(2, { segments, endOffset: 10, highWatermark: 10 }), settings, at(1e9)),
  ).toBe(1);
});

test('if records have no timestamp, the age of the file counts', () => {
  const segments = view(2).segments.map((segment) => ({
    ...segment,
    maxTimestamp: -1,
    modifiedAt: wallMs(5000),
  }));
  const settings = withDefaults({ retentionMs: 1000 });
  expect(deletableSegments(view(2, { segments }), settings, at(6000))).toBe(0);
  expect(deletableSegments(view(2, { segments }), settings, at(6001))).toBe(2);
});

test('retention.bytes does not apply without cleanup.policy=delete', () => {
  const settings = withDefaults({ isDeleting: false, retentionBytes: 0 });
  expect(deletableSegments(view(5), settings, at(0))).toBe(0);
});

test('0 is a valid retention.ms and a valid timestamp', () => {
  const segments = [{ baseOffset: 0, size: 100, maxTimestamp: 0, modifiedAt: at(5000) }];
  const settings = withDefaults({ retentionMs: 0 });
  expect(deletableSegments(view(1, { segments }), settings, at(0))).toBe(0);
  expect(deletableSegments(view(1, { segments }), settings, at(1))).toBe(1);
});

test.each([
  [1009, 0],
  [1010, 1],
  [3029, 1],
  [3030, 3],
])(
  'an empty segment is as old as the last record of the next one: at %i, %i are deleted',
  (nowMs, count) => {
    const segments = view(3).segments.map((segment, index) =>
      index === 1 ? { ...segment, size: 0, maxTimestamp: -1 } : segment,
    );
    const timeOf = (lastOffset: number, timestamp: number) => timestamp + lastOffset;
    const settings = withDefaults({ retentionMs: 0 });
    expect(deletableSegments(view(3, { segments }), settings, at(nowMs), timeOf)).toBe(count);
  },
);

test('without limits an empty segment is kept', () => {
  const segments = view(2).segments.map((segment) => ({ ...segment, size: 0 }));
  expect(deletableSegments(view(2, { segments }), KEEP, at(1e12))).toBe(0);
});

test.each([
  ['on disk', 4, [0, 2]],
  ['in memory', 1, [0, 2]],
  ['in memory', 2, [2]],
  ['in memory', 3, [2, 4]],
  ['in memory', 4, [4]],
])('%s, deleting the records below %i leaves the segments %j', (place, offset, baseOffsets) => {
  const account = new MemoryAccount({ warn: jest.fn() });
  const disk = memoryDisk(place === 'in memory' ? { account } : {});
  const log = new StorageFixture(disk).create({ retentionBytes: 0 });
  log.appendAsLeader(batchOf(2), 0, 'client');
  log.roll();
  log.appendAsLeader(batchOf(2), 0, 'client');
  log.setHighWatermark(4);
  deleteRecordsBelow(log, offset);
  account.close();
  expect(log.startOffset).toBe(offset);
  expect(log.segments.list.map(({ baseOffset }) => baseOffset)).toEqual(baseOffsets);
});

/** A faulty disk has put zeros at the end of the time indexes of a log. */
import { wallMs } from '../../../src/base/times';
import { planCleaning } from '../../../src/storage/cleaner/plan';
import { writeFile } from '../../../src/storage/files/sync';
import { type Log, MAX_TIMESTAMP } from '../../../src/storage/log/log';
import { deletableSegments } from '../../../src/storage/log/retention';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, namesIn, PARTITION_PATH, range, StorageFixture } from '../support';

const NOW = 1_800_000_000_000;
const HOUR_MS = 3_600_000;
const SETTINGS = { indexIntervalBytes: 0, retentionMs: HOUR_MS, minCompactionLagMs: HOUR_MS };
/** The timestamps of a closed segment and of the active one. */
const RECENT = [
  [1, 2, 3, 5, 4],
  [6, 7, 8, 10, 9],
].map((segment) => segment.map((ms) => NOW + ms));

/** The batches are large, because a small segment is read without its indexes. */
function append(log: Log, timestamps: readonly number[]): void {
  for (const timestamp of timestamps) {
    log.appendAsLeader(batchOf(1, timestamp, { valueBytes: 2000 }), 0, 'client');
  }
}

/** Each batch has one record. After a clean shutdown, each time index gets `zeroBytes` zeros. */
async function reopenedLog(segments: readonly (readonly number[])[], zeroBytes: number) {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const first = fixture.create(SETTINGS);
  for (const timestamps of segments) {
    first.roll();
    append(first, timestamps);
  }
  await fixture.done(first.close());
  for (const name of namesIn(disk, PARTITION_PATH).filter((one) => one.endsWith('.timeindex'))) {
    const bytes = Buffer.from(disk.readFile(`${PARTITION_PATH}/${name}`));
    bytes.fill(0, Math.max(0, bytes.length - zeroBytes));
    writeFile(disk, `${PARTITION_PATH}/${name}`, bytes);
  }
  const log = fixture.reopen(SETTINGS, { isClean: true, highWatermark: first.endOffset });
  return { disk, fixture, log };
}

function countExpired(log: Log, nowMs: number): number {
  const { segments, startOffset, endOffset, highWatermark, settings } = log;
  const view = { segments: segments.list, startOffset, endOffset, highWatermark };
  return deletableSegments(view, settings, wallMs(nowMs));
}

// The blocks of a disk can begin after 4 or 8 of the 12 bytes of an entry.
describe.each([
  ['the offset of the last entry', 4],
  ['half the timestamp of the last entry', 8],
  ['the last entry', 12],
  ['the last two entries', 24],
  ['all entries', Number.POSITIVE_INFINITY],
])('with zeros from %s on', (_, zeroBytes) => {
  test('segments expire when their newest record does', async () => {
    const { log } = await reopenedLog(RECENT, zeroBytes);
    expect([5, 6, 10, 11].map((ms) => countExpired(log, NOW + HOUR_MS + ms))).toEqual([0, 1, 1, 2]);
  });

  test('a segment with a single record expires when that record does', async () => {
    const { log } = await reopenedLog([[NOW]], zeroBytes);
    expect([0, 1].map((ms) => countExpired(log, NOW + HOUR_MS + ms))).toEqual([0, 1]);
  });

  test('compaction waits for min.compaction.lag.ms', async () => {
    const { log } = await reopenedLog(RECENT, zeroBytes);
    expect(planCleaning(log, wallMs(NOW + HOUR_MS + 4))).toBeUndefined();
    expect(planCleaning(log, wallMs(NOW + HOUR_MS + 5))).toBeDefined();
  });

  test('a search finds each timestamp, and the greatest one', async () => {
    const { log } = await reopenedLog(RECENT, zeroBytes);
    const offsets = RECENT.flat().map((timestamp) => log.offsetForTimestamp(timestamp)?.offset);
    expect(offsets).toEqual([0, 1, 2, 3, 3, 5, 6, 7, 8, 8]);
    expect(log.offsetForTimestamp(MAX_TIMESTAMP)).toMatchObject({ offset: 8, timestamp: NOW + 10 });
  });

  test('an old record does not make the active segment old, also after a restart', async () => {
    const { fixture, log } = await reopenedLog(RECENT, zeroBytes);
    append(log, [1, 1]);
    expect(log.segments.active.maxTimestamp).toBe(NOW + 10);
    await fixture.done(log.close());
    expect(fixture.reopen(SETTINGS, { isClean: true }).segments.active.maxTimestamp).toBe(NOW + 10);
  });

  test('a truncation finds the greatest timestamp of the remaining records', async () => {
    const { log } = await reopenedLog(RECENT, zeroBytes);
    log.truncateTo(8);
    expect(log.segments.active.maxTimestamp).toBe(NOW + 8);
  });
});

test('the entries of truncated records do not mislead a search, wherever the log is cut', async () => {
  const timestamps = range(NOW, NOW + 21);
  for (const offset of range(1, 15)) {
    const { log } = await reopenedLog([timestamps], 6 * 12);
    log.truncateTo(offset);
    append(log, range(NOW + 30, NOW + 38));
    expect(log.offsetForTimestamp(NOW + 14)?.offset).toBe(offset);
  }
});

test('a lack of file descriptors does not leave a segment with a wrong timestamp', async () => {
  const { disk, fixture, log } = await reopenedLog(RECENT, 12);
  // This puts the time index into the cache, so that only the batches cannot be read.
  log.segments.first.batchesFromTimestamp(NOW, 0);
  fixture.context.openFiles.closeAll();
  disk.openLimit = 0;
  expect(() => countExpired(log, NOW)).toThrow('EMFILE');
  disk.openLimit = Number.POSITIVE_INFINITY;
  expect(countExpired(log, NOW)).toBe(0);
});

test('segments whose records really have the timestamp 0 expire', async () => {
  const { log } = await reopenedLog([[0], [0, 0], [-1, 0], [NOW]], 0);
  expect(countExpired(log, NOW)).toBe(3);
});

test('no batch is read for the greatest timestamp if the index is intact', async () => {
  const { log } = await reopenedLog([[NOW], [NOW, 1], [-1], [-1, 0], ...RECENT], 0);
  const reads = log.segments.list.map((segment) => jest.spyOn(segment, 'batchesFrom'));
  const timestamps = log.segments.list.map(({ maxTimestamp }) => maxTimestamp);
  expect(timestamps).toEqual([NOW, NOW, -1, 0, NOW + 5, NOW + 10]);
  for (const read of reads) expect(read).not.toHaveBeenCalled();
});

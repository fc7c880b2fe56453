/** If no more files can be opened, a change to a log happens completely or not at all. */
import { StorageError, TooManyOpenFilesError } from '../../src/storage/errors';
import type { Log } from '../../src/storage/log/log';
import { FaultyDisk } from './faulty-disk';
import {
  batchBy,
  batchOf,
  headersOf,
  markerBy,
  offsetsOf,
  PARTITION_PATH,
  range,
  StorageFixture,
} from './support';

const SETTINGS = { indexIntervalBytes: 100, fileDeleteDelayMs: 0, retentionMs: -1 };
/** A producer starts a transaction, and a marker aborts it. */
const BEGIN = () => batchBy(7, 0, 0, 1, 1000, { isTransactional: true });
const ABORT = () => markerBy(7, 0, 'abort', 1);

/** A log that was closed and opened again, so that no index is in memory. */
async function reopened(fill: (log: Log) => void) {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const first = fixture.create(SETTINGS);
  fill(first);
  const { endOffset } = first;
  await fixture.done(first.close());
  const known = { recoveryPoint: endOffset, highWatermark: endOffset, isClean: true };
  return { fixture, disk, log: fixture.reopen(SETTINGS, known), known };
}

/** What the log reports, and what its files contain. */
const stateOf = (log: Log) => ({
  endOffset: log.endOffset,
  sizeInBytes: log.sizeInBytes,
  offsets: offsetsOf(log),
  producers: log.activeProducers(),
  aborted: log.abortedTransactions(0, log.endOffset),
  epoch: log.latestEpoch,
});

const APPENDS: Readonly<Record<string, (log: Log) => unknown>> = {
  'by a leader': (log) => log.appendAsLeader(batchOf(2), 4, 'client'),
  'by an idempotent producer': (log) => log.appendAsLeader(batchBy(9, 0, 0), 4, 'client'),
  'of a marker': (log) => log.appendAsLeader(ABORT(), 4, 'coordinator'),
  'by a follower': (log) => {
    const batch = batchOf(2);
    batch.writeBigInt64BE(BigInt(log.endOffset), 0);
    log.appendAsFollower(batch);
  },
};

describe.each(Object.entries(APPENDS))('an append %s', (_, append) => {
  const fill = (log: Log): void => {
    for (let at = 0; at < 20; at++) log.appendAsLeader(batchOf(1), 3, 'client');
    log.appendAsLeader(BEGIN(), 3, 'coordinator');
    log.appendAsLeader(ABORT(), 3, 'coordinator');
    log.appendAsLeader(BEGIN(), 3, 'coordinator');
  };

  test.each(range(0, 6))(
    'happens completely or not at all if %d more files can be opened',
    async (spare) => {
      const { fixture, disk, log, known } = await reopened(fill);
      const before = stateOf(log);
      fixture.context.indexes.clear();
      disk.openLimit = spare;
      let isDone = true;
      try {
        append(log);
      } catch (error) {
        expect(error).toBeInstanceOf(StorageError);
        isDone = false;
      }
      disk.openLimit = Number.POSITIVE_INFINITY;
      expect(log.failure).toBeUndefined();
      if (!isDone) expect(stateOf(log)).toEqual(before);
      if (!isDone) append(log);
      const after = stateOf(log);
      expect(after.offsets).toEqual(range(0, after.endOffset));
      await fixture.done(log.close());
      const again = fixture.reopen(SETTINGS, { ...known, isClean: false });
      expect(stateOf(again)).toMatchObject({ offsets: after.offsets, aborted: after.aborted });
    },
  );
});

const CHANGES: Readonly<Record<string, (log: Log) => unknown>> = {
  'a truncation': (log) => log.truncateTo(7),
  'a full truncation': (log) => log.truncateFullyAndStartAt(100),
  'a roll': (log) => log.roll(),
};

describe.each(Object.entries(CHANGES))('%s', (_, change) => {
  test.each(range(0, 6))(
    'happens completely or not at all if %d more files can be opened',
    async (spare) => {
      const { disk, log } = await reopened((first) => {
        for (let at = 0; at < 23; at++) {
          first.appendAsLeader(batchBy(9, 0, at), 3, 'client');
          if (at % 5 === 4) first.roll();
        }
      });
      const before = { ...stateOf(log), segmentCount: log.segmentCount };
      disk.openLimit = spare;
      let failure: unknown;
      try {
        change(log);
      } catch (error) {
        failure = error;
      }
      disk.openLimit = Number.POSITIVE_INFINITY;
      expect(log.failure).toBeUndefined();
      if (spare === 0) expect(failure).toBeInstanceOf(TooManyOpenFilesError);
      if (failure === undefined) return;
      expect({ ...stateOf(log), segmentCount: log.segmentCount }).toEqual(before);
      change(log);
      expect({ ...stateOf(log), segmentCount: log.segmentCount }).not.toEqual(before);
    },
  );
});

test('appended records are flushed as soon as files can be opened again', async () => {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create({ flushMessages: 1 });
  disk.openLimit = 1;
  log.appendAsLeader(batchOf(1), 3, 'client');
  await fixture.world.advance(1000);
  expect(log.flushedEndOffset).toBe(0);
  expect(fixture.dir.isOffline).toBe(false);
  disk.synced.length = 0;
  disk.openLimit = Number.POSITIVE_INFINITY;
  await fixture.world.advance(1000);
  expect(log.flushedEndOffset).toBe(1);
  expect(disk.synced).toEqual(
    expect.arrayContaining([
      '/data/',
      `${PARTITION_PATH}/`,
      `${PARTITION_PATH}/leader-epoch-checkpoint`,
      `${PARTITION_PATH}/partition.metadata`,
    ]),
  );
});

test('closing a log fails instead of waiting if its last files cannot be written', async () => {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create();
  log.appendAsLeader(batchBy(9, 0, 0), 3, 'client');
  disk.openLimit = 0;
  await expect(fixture.done(log.close())).rejects.toThrow(TooManyOpenFilesError);
  expect(fixture.dir.isOffline).toBe(false);
});

test('aborted transactions stay in memory until their index is written', async () => {
  const { fixture, disk, log } = await reopened((first) => {
    first.appendAsLeader(BEGIN(), 3, 'coordinator');
  });
  log.appendAsLeader(ABORT(), 4, 'coordinator');
  const aborted = log.abortedTransactions(0, 2);
  expect(aborted).toHaveLength(1);
  for (const spare of range(0, 4)) {
    disk.openLimit = spare;
    try {
      log.writeIndexes();
    } catch (error) {
      expect(error).toBeInstanceOf(StorageError);
    }
    disk.openLimit = Number.POSITIVE_INFINITY;
    expect(log.abortedTransactions(0, 2)).toEqual(aborted);
  }
  expect(fixture.dir.isOffline).toBe(false);
});

test('if only part of a large fetch is appended, the leader epochs of that part are known', async () => {
  const { disk, log } = await reopened((first) => first.appendAsLeader(batchOf(1), 3, 'client'));
  const batches = range(0, 6).map((at) => {
    const batch = batchOf(1, 1000, { valueBytes: 300 });
    batch.writeBigInt64BE(BigInt(1 + at), 0);
    batch.writeInt32BE(at < 1 ? 4 : 5, 12);
    return batch;
  });
  log.updateSettings({ ...log.settings, segmentBytes: 1000 });
  log.appendAsFollower(batches[0] as Buffer);
  disk.openLimit = disk.openHandles;
  expect(() => log.appendAsFollower(Buffer.concat(batches.slice(1)))).toThrow(StorageError);
  disk.openLimit = Number.POSITIVE_INFINITY;
  const { bytes } = log.readBytes(0, { maxBytes: 10_000 }) ?? { bytes: Buffer.alloc(0) };
  for (const { baseOffset, leaderEpoch } of headersOf(bytes)) {
    expect([baseOffset, log.epochForOffset(baseOffset)]).toEqual([baseOffset, leaderEpoch]);
  }
  expect(log.endOffset).toBe(headersOf(bytes).length);
  expect(log.endOffset).toBeGreaterThan(2);
});

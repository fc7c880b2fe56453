/** When a log syncs which files, and what happens if the disk fails. */
import { InvariantError } from '../../../src/base/invariant';
import { diskError } from '../../../src/platform/disk/disk-error';
import { StorageError, TooManyOpenFilesError } from '../../../src/storage/errors';
import { decodeEpochs, EPOCH_FILE } from '../../../src/storage/log/leader-epochs';
import type { Log } from '../../../src/storage/log/log';
import { FaultyDisk } from '../faulty-disk';
import {
  batchBy,
  batchOf,
  markerBy,
  offsetsOf,
  PARTITION_PATH,
  range,
  StorageFixture,
} from '../support';
import { SMALL, watchedLog } from './support';

/** The syncs since the last call, sorted. `./` is the directory of the log, and `0.log` a file. */
function takeSynced(disk: FaultyDisk): string[] {
  const shorten = (path: string) => path.replace(`${PARTITION_PATH}/`, '').replace(/^0+(?=\d)/, '');
  return disk.synced
    .splice(0)
    .map((path) => shorten(path) || './')
    .sort();
}

const savedEpochs = (disk: FaultyDisk): number[] =>
  decodeEpochs(disk.readFile(`${PARTITION_PATH}/${EPOCH_FILE}`)).map(({ epoch }) => epoch);

/** A log whose first two records are durable. */
async function flushedLog() {
  const watched = watchedLog();
  watched.append();
  await watched.fixture.done(watched.log.flush());
  takeSynced(watched.disk);
  return watched;
}

describe('flushing', () => {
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

describe('a flush', () => {
  test.each(['leader', 'follower'])(
    'of a %s starts after every flush.messages records',
    async (role) => {
      const { fixture, log, append } = watchedLog({ flushMessages: 2 });
      const flushed: number[] = [];
      for (const baseOffset of range(0, 4)) {
        const bytes = batchOf(1, 1, { baseOffset });
        if (role === 'leader') append(bytes);
        else log.appendAsFollower(bytes);
        expect(log.reportedEndOffset).toBe(baseOffset + 1);
        await fixture.world.settle();
        flushed.push(log.flushedEndOffset);
      }
      expect(flushed).toEqual([0, 2, 2, 4]);
    },
  );

  test('starts flush.ms after the first unflushed record, every time', async () => {
    const { fixture, log, append } = watchedLog();
    log.updateSettings({ ...log.settings, flushMs: 500 });
    for (const flushedEndOffset of [0, 4]) {
      await fixture.world.advance(100);
      append();
      await fixture.world.advance(450);
      append();
      expect(log.flushedEndOffset).toBe(flushedEndOffset);
      await fixture.world.advance(100);
      expect(log.flushedEndOffset).toBe(flushedEndOffset + 4);
    }
  });

  test('follows a roll, and covers the old segment, the snapshot and the new names', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    const changed = jest.spyOn(fixture.context, 'checkpointsChanged');
    append();
    log.roll();
    append();
    await fixture.world.settle();
    expect(takeSynced(disk)).toEqual(
      expect.arrayContaining(['./', '0.index', '0.log', '0.timeindex', '4.snapshot']),
    );
    expect(log.flushedEndOffset).toBe(4);
    expect(changed).toHaveBeenCalledTimes(1);
  });

  test('replaces the epoch checkpoint atomically, and only after it has changed', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    for (const synced of [['0.log', EPOCH_FILE], ['0.log']]) {
      append(batchOf(1), 3);
      await fixture.done(log.flush());
      expect(takeSynced(disk)).toEqual(synced);
    }
    expect(savedEpochs(disk)).toEqual([0, 3]);
  });

  test('that runs serves the callers whose records it covers, and the others share the next', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    const served: string[] = [];
    disk.isSyncHeld = true;
    for (const caller of ['first', 'same records', 'second', 'third']) {
      if (caller !== 'same records') append();
      void log.flush().then(() => served.push(caller));
    }
    expect(takeSynced(disk)).toEqual(['0.log']);
    disk.releaseSyncs();
    await fixture.world.settle();
    expect([served.splice(0), log.flushedEndOffset]).toEqual([['first', 'same records'], 4]);
    disk.releaseSyncs();
    await fixture.world.settle();
    expect([served, log.flushedEndOffset]).toEqual([['second', 'third'], 8]);
  });

  test('that waits covers neither truncated offsets nor their snapshots', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    append();
    const running = log.flush();
    append();
    append();
    log.roll();
    log.truncateTo(6);
    await fixture.done(running);
    expect([log.flushedEndOffset, log.failure]).toEqual([6, undefined]);
    expect(takeSynced(disk)).not.toContain('8.snapshot');
  });

  test.each(['closed', 'offline'])(
    'that waits fails without a sync if the log is %s by then',
    async (condition) => {
      const { disk, fixture, log, append } = await flushedLog();
      append();
      const running = log.flush();
      append(batchOf(1), 1);
      const waiting = log.flush();
      if (condition === 'closed') log.closeWithoutFlush();
      else fixture.dir.fail('writing', new Error('broken'));
      await expect(fixture.done(Promise.all([running, waiting]))).rejects.toThrow(StorageError);
      expect(takeSynced(disk)).toEqual(['0.log']);
    },
  );

  test('that fails after the log was deleted leaves the log directory online', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    append();
    disk.isSyncFailing = true;
    const flushing = log.flush();
    log.closeWithoutFlush();
    await expect(fixture.done(flushing)).rejects.toThrow(StorageError);
    expect(log.failure).toBeUndefined();
  });

  test('of a new log waits until the checkpoints have lost the entries of deleted logs', async () => {
    const { fixture, log, append } = watchedLog({ flushMessages: 1 });
    fixture.dir.cleanCheckpoints(() => fixture.machine.clock.sleep(100));
    append();
    await fixture.world.advance(50);
    expect(log.flushedEndOffset).toBe(0);
    await fixture.world.advance(100);
    expect(log.flushedEndOffset).toBe(2);
  });

  test('of a new log repeats the syncs of its names if too many files were open', async () => {
    const { disk, fixture, log, append } = watchedLog();
    append();
    jest.spyOn(disk, 'syncDir').mockRejectedValueOnce(diskError('EMFILE', 'open', '/'));
    const flushing = log.flush();
    await fixture.world.settle();
    takeSynced(disk);
    expect(log.flushedEndOffset).toBe(0);
    await fixture.done(flushing);
    expect(takeSynced(disk)).toEqual(['./', '/data/', EPOCH_FILE, 'partition.metadata']);
  });

  test('saves a new epoch as soon as files can be opened again', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    append(batchOf(1), 3);
    jest.spyOn(disk, 'replace').mockRejectedValueOnce(diskError('EMFILE', 'open', '/'));
    await fixture.done(log.flush());
    expect(savedEpochs(disk)).toEqual([0, 3]);
  });

  test('stops the node after a failed invariant', async () => {
    const { disk, fixture, append } = watchedLog({ flushMessages: 1 });
    disk.syncDir = () => Promise.reject(new InvariantError('a bug'));
    append();
    await expect(fixture.world.settle()).rejects.toThrow(InvariantError);
  });

  test('after a roll does not cover a batch that follows a large gap', async () => {
    const { fixture, log } = await flushedLog();
    log.appendAsFollower(batchOf(1, 1, { baseOffset: 2 ** 33 }));
    await fixture.world.settle();
    expect([log.flushedEndOffset, log.segments.snapshots.latest]).toEqual([2, 2 ** 33]);
  });

  test('stops the node if the listener throws', async () => {
    const { fixture, log, append } = watchedLog({ flushMessages: 1 });
    log.setListener({
      flushed: () => {
        throw new Error('a bug');
      },
    });
    append();
    await expect(fixture.world.settle()).rejects.toThrow('a bug');
  });

  test.each([
    [{ isClean: true }, false],
    [{ isClean: false }, true],
    [{ isClean: true, isMoved: true }, true],
  ])('of a log that was opened with %j syncs its name again: %s', async (options, isSynced) => {
    const { disk, fixture, log } = watchedLog();
    await fixture.done(log.close());
    takeSynced(disk);
    const reopened = fixture.reopen(SMALL, options);
    reopened.appendAsLeader(batchOf(1), 0, 'client');
    await fixture.done(reopened.flush());
    const synced = takeSynced(disk);
    expect([synced.includes('/data/'), synced.includes('partition.metadata')]).toEqual([
      isSynced,
      isSynced,
    ]);
  });

  test.each([
    [1, 4],
    [100, 2],
  ])('follows recovery: with flush.messages=%i up to offset %i', async (flushMessages, offset) => {
    const { disk, fixture, log, append } = await flushedLog();
    log.roll();
    append();
    const recovered = fixture.reopen({ flushMessages });
    expect(recovered.flushedEndOffset).toBe(0);
    await fixture.world.settle();
    expect(recovered.flushedEndOffset).toBe(offset);
    expect(takeSynced(disk).filter((name) => name.endsWith('.log'))).toEqual(
      offset === 4 ? ['0.log', '2.log'] : ['0.log'],
    );
  });
});

describe('closing', () => {
  /** A log that has nothing to sync. Its segments start at 0 and 2, and it ends at 4. */
  async function reopenedLog() {
    const { disk, fixture, log, append } = await flushedLog();
    log.roll();
    append();
    await fixture.done(log.close());
    takeSynced(disk);
    return { disk, fixture, log: fixture.reopen(SMALL, { isClean: true, highWatermark: 4 }) };
  }

  test('syncs nothing for an epoch without records', async () => {
    const { disk, fixture, log } = await reopenedLog();
    const flushed = jest.fn();
    log.setListener({ flushed });
    log.startEpoch(1);
    await fixture.done(log.close());
    expect(takeSynced(disk)).toEqual([]);
    expect(flushed).not.toHaveBeenCalled();
  });

  test('saves the epochs if only the start offset has changed', async () => {
    const { disk, fixture, log } = await reopenedLog();
    log.increaseStartOffset(1);
    await fixture.done(log.close());
    expect(takeSynced(disk)).toEqual([EPOCH_FILE]);
  });

  test('syncs a segment that a truncation has emptied', async () => {
    const { disk, fixture, log } = await reopenedLog();
    log.truncateTo(2);
    await fixture.done(log.close());
    expect(takeSynced(disk)).toContain('2.log');
  });

  test('syncs the indexes and the snapshot although all records are durable', async () => {
    const { disk, fixture, log, append } = watchedLog({ flushMessages: 1 });
    append(batchBy(7, 0, 0));
    await fixture.world.settle();
    takeSynced(disk);
    await fixture.done(log.close());
    expect(takeSynced(disk)).toEqual(['./', '0.index', '0.timeindex', '1.snapshot']);
  });

  test.each([
    [1, true, false],
    [2, true, false],
    [1, false, true],
    [2, false, true],
    [100, true, true],
  ])(
    'with %i epochs and a sync of all logs that returns %s syncs the log itself: %s',
    async (epochs, result, isSynced) => {
      const { disk, fixture, log, append } = await flushedLog();
      log.updateSettings({ ...log.settings, segmentBytes: 1e6 });
      for (const epoch of range(0, epochs)) append(batchOf(1), epoch);
      await fixture.done(log.close(async () => result));
      const synced = takeSynced(disk);
      expect(synced.includes('0.log')).toBe(isSynced);
      expect(synced.includes(EPOCH_FILE)).toBe(isSynced && epochs > 1);
      expect(synced.filter((name) => name.endsWith('.snapshot'))).toEqual([]);
      expect(log.flushedEndOffset).toBe(log.endOffset);
      expect(savedEpochs(disk)).toEqual(range(0, epochs));
    },
  );

  test.each([diskError('EIO', 'syncfs', '/'), new Error('unknown')])(
    'takes the log directory offline if the sync of all logs fails with %s',
    async (error) => {
      const { fixture, log, append } = await flushedLog();
      append();
      await expect(fixture.done(log.close(() => Promise.reject(error)))).rejects.toThrow(
        StorageError,
      );
      expect([log.flushedEndOffset, log.failure?.cause]).toEqual([2, error]);
    },
  );

  test('syncs records that were appended after the last flush, even without a new file', async () => {
    const { disk, fixture, log } = await reopenedLog();
    log.segments.snapshots.removeWhere(() => true);
    log.appendAsLeader(batchOf(1), 0, 'client');
    await fixture.done(log.close());
    expect(takeSynced(disk)).toContain('2.log');
  });

  test('writes an empty snapshot, so that expired producers do not come back', async () => {
    const { fixture, log, append } = watchedLog();
    append();
    log.roll();
    append(batchBy(7, 0, 0));
    log.removeExpiredProducers(fixture.machine.clock.wallMs());
    await fixture.done(log.close());
    expect(fixture.reopen(SMALL, { isClean: true }).activeProducers()).toEqual([]);
  });

  test('waits until the segments that retention has removed are deleted', async () => {
    const { disk, fixture, log } = await reopenedLog();
    log.roll();
    await fixture.world.settle();
    disk.syncDir = () => fixture.machine.clock.sleep(10);
    log.increaseStartOffset(4);
    log.deleteOldSegments(fixture.machine.clock.wallMs());
    await fixture.done(log.close(async () => true));
    expect(fixture.reopen(SMALL, { isClean: true }).firstSegmentOffset).toBe(4);
  });

  test('ends the notifications about the log directory', async () => {
    const { fixture, log } = await flushedLog();
    const failed = jest.fn();
    log.setListener({ failed });
    await fixture.done(log.close());
    await expect(log.flush()).rejects.toThrow(StorageError);
    fixture.dir.fail('writing', new Error('broken'));
    await fixture.world.settle();
    expect(failed).not.toHaveBeenCalled();
  });

  test('waits for the flush that is running', async () => {
    const { disk, fixture, log, append } = await flushedLog();
    append();
    disk.isSyncHeld = true;
    void log.flush();
    const closing = log.close(async () => true);
    await fixture.world.settle();
    expect(log.flushedEndOffset).toBe(2);
    disk.isSyncHeld = false;
    disk.releaseSyncs();
    await fixture.done(closing);
    expect(log.flushedEndOffset).toBe(4);
  });

  test('does not wait if too many files are open, and leaves the log directory online', async () => {
    const { disk, fixture, log } = watchedLog();
    jest.spyOn(disk, 'syncDir').mockRejectedValueOnce(diskError('EMFILE', 'open', '/'));
    await expect(fixture.done(log.close())).rejects.toThrow(TooManyOpenFilesError);
    expect([log.failure, disk.openHandles]).toEqual([undefined, 0]);
  });

  test.each(['closed', 'offline'])('writes nothing if the log is %s', async (condition) => {
    const { disk, fixture, log, append } = await flushedLog();
    append(batchBy(7, 0, 0));
    const files = disk.list(PARTITION_PATH);
    if (condition === 'closed') log.closeWithoutFlush();
    else fixture.dir.fail('writing', new Error('broken'));
    await fixture.done(log.close());
    expect([disk.list(PARTITION_PATH), disk.synced, disk.openHandles]).toEqual([files, [], 0]);
  });
});

test('a truncation that runs out of file descriptors halfway takes the log directory offline', () => {
  const { disk, fixture, log } = watchedLog();
  jest.spyOn(disk, 'open').mockImplementation((path) => {
    throw diskError('EMFILE', 'open', path);
  });
  expect(() => log.truncateFullyAndStartAt(5)).toThrow(StorageError);
  expect(fixture.dir.isOffline).toBe(true);
});

test('an append that cannot open its file changes nothing, and can be repeated', () => {
  const { disk, fixture, log, append } = watchedLog();
  fixture.context.openFiles.closeAll();
  disk.openLimit = 0;
  expect(() => append(batchBy(7, 0, 0))).toThrow(TooManyOpenFilesError);
  expect([log.latestEpoch, log.activeProducers()]).toEqual([undefined, []]);
  disk.openLimit = 10;
  expect(append(batchBy(7, 0, 0))).toMatchObject({ outcome: 'appended', baseOffset: 0 });
});

test('a log that cannot open its files is not created', () => {
  const disk = new FaultyDisk();
  disk.openLimit = 1;
  expect(() => new StorageFixture(disk).create()).toThrow(TooManyOpenFilesError);
  expect(disk.exists(PARTITION_PATH)).toBe(false);
});

describe.each(['.index', '.txnindex'])(
  'if too many files are open to load the %s file',
  (suffix) => {
    const marker = () => markerBy(8, 0, 'abort', 0);

    test.each<[string, (log: Log) => unknown]>([
      ['an abort', (log) => log.appendAsLeader(marker(), 0, 'coordinator')],
      ['a truncation', (log) => log.truncateTo(1)],
    ])('%s changes nothing', async (_, change) => {
      const { disk, fixture, log, append } = watchedLog({ indexIntervalBytes: 1 });
      const data = batchBy(8, 0, 0, 1, 1, { isTransactional: true });
      for (const bytes of [data, marker(), data]) append(bytes);
      await fixture.done(log.close());
      const reopened = fixture.reopen(SMALL, { isClean: true });
      const readFile = disk.readFile.bind(disk);
      disk.readFile = (path) => {
        if (path.endsWith(suffix)) throw diskError('EMFILE', 'open', path);
        return readFile(path);
      };
      expect(() => change(reopened)).toThrow(TooManyOpenFilesError);
      expect([offsetsOf(reopened), reopened.failure]).toEqual([[0, 1, 2], undefined]);
    });
  },
);

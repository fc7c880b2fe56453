/** One log directory: its failures, its checkpoints, and the order of its syncs. */
import { deferred } from '../../../src/base/deferred';
import { diskError } from '../../../src/platform/disk/disk-error';
import {
  ignoreStorageError,
  StorageError,
  TooManyOpenFilesError,
} from '../../../src/storage/errors';
import { awaitSyncs, retryWhileTooManyOpenFiles, writeFile } from '../../../src/storage/files/sync';
import type { Log } from '../../../src/storage/log/log';
import { closeAllLogs } from '../../../src/storage/log-dir/close-logs';
import { LockedDir } from '../../../src/storage/log-dir/locked-dir';
import { LogDir, UNKNOWN_DIRECTORY_ID } from '../../../src/storage/log-dir/log-dir';
import { writeMetaProperties } from '../../../src/storage/log-dir/meta-properties';
import {
  type CheckpointFile,
  CLEANER_OFFSET_FILE,
  HIGH_WATERMARK_FILE,
  RECOVERY_POINT_FILE,
  START_OFFSET_FILE,
} from '../../../src/storage/log-dir/offset-checkpoints';
import { settled } from '../../support/manual-context';
import { FaultyDisk } from '../faulty-disk';
import { DIR, DIRECTORY_ID, namesIn, range, StorageFixture, withDefaults } from '../support';

const EIO = diskError('EIO', 'write', DIR);
const EMFILE = diskError('EMFILE', 'open', DIR);
const PARTITION = { topic: 'a', partition: 1 };
const PROPERTIES = `#\ncluster.id=c\ndirectory.id=${DIRECTORY_ID}\nnode.id=1\nversion=1\n`;

/** Locks a formatted directory with these files, and reads its checkpoints. */
function lockDir(files: Readonly<Record<string, string>> = {}) {
  const disk = new FaultyDisk();
  const { context } = new StorageFixture(disk);
  for (const [name, text] of Object.entries({ 'meta.properties': PROPERTIES, ...files })) {
    writeFile(disk, `${DIR}/${name}`, Buffer.from(text));
  }
  const locked = LockedDir.lock(context, DIR);
  const optionsOf = locked.readLogOptions(() => withDefaults({}));
  const getOptions = (partition = 1) =>
    optionsOf({ topic: 'a', partition, path: '', state: 'current' });
  const readText = (name: string): string | undefined =>
    disk.exists(`${DIR}/${name}`) ? disk.readFile(`${DIR}/${name}`).toString() : undefined;
  const { dir, checkpoints } = locked;
  return { disk, context, locked, dir, checkpoints, getOptions, readText };
}

const isPending = (promise: Promise<unknown>): Promise<boolean> =>
  Promise.race([Promise.allSettled([promise]).then(() => false), settled().then(() => true)]);

describe('a log directory', () => {
  test('keeps its first failure, and reports it once to its current listeners', async () => {
    const { dir, disk } = lockDir();
    const [kept, removed] = [{ dirFailed: jest.fn() }, { dirFailed: jest.fn() }];
    dir.addListener(kept);
    dir.addListener(removed);
    dir.removeListener(removed);
    await dir.whileOnline(() => Promise.reject(EIO));
    const { failure } = dir;
    expect(failure?.cause).toBe(EIO);
    expect(dir.fail('a test', new Error('later'))).toBe(failure);
    expect([kept.dirFailed.mock.calls, removed.dirFailed.mock.calls]).toEqual([[[failure]], []]);
    expect(() => dir.assertAvailable(disk)).toThrow(failure);
    const work = jest.fn();
    await dir.whileOnline(work);
    expect(work).not.toHaveBeenCalled();
  });

  test.each([
    ['a lack of descriptors', EMFILE, TooManyOpenFilesError],
    ['the failure of another directory', new StorageError('offline'), StorageError],
    ['a bug', new TypeError('bug'), TypeError],
  ])('stays online after %s, and passes the error on', async (_, error, type) => {
    const dir = new LogDir(DIR, DIRECTORY_ID);
    await expect(dir.whileOnline(() => Promise.reject(error))).rejects.toBeInstanceOf(type);
    expect(dir.toStorageError('a test', error)).toBeInstanceOf(type);
    expect(dir.isOffline).toBe(false);
  });

  test('hides its own failure from the caller, but no bug', async () => {
    const [dir, other] = [new LogDir(DIR, DIRECTORY_ID), new LogDir(DIR, DIRECTORY_ID)];
    await dir.whileOnline(() => Promise.reject(dir.fail('a test', EIO)));
    const work = other.whileOnline(() => Promise.reject(new TypeError('bug')));
    other.fail('a test', EIO);
    await expect(work.catch(ignoreStorageError)).rejects.toThrow('bug');
  });

  test('is offline from the start if it is invalid or missing, but not after EMFILE', () => {
    const { dir, disk, context } = lockDir({ 'meta.properties': 'version=0' });
    expect([dir.isOffline, dir.directoryId]).toEqual([true, UNKNOWN_DIRECTORY_ID]);
    expect(LockedDir.lock(context, '/missing').dir.failure?.message).toContain('ENOENT');
    disk.openLimit = 0;
    expect(() => LockedDir.lock(context, DIR)).toThrow(TooManyOpenFilesError);
  });

  test('cleans its checkpoints in order, and a later success repairs a failure', async () => {
    const dir = new LogDir(DIR, DIRECTORY_ID);
    const [first, second] = [deferred(), jest.fn(async () => undefined)];
    dir.cleanCheckpoints(() => first.promise);
    dir.cleanCheckpoints(second);
    expect([await isPending(dir.checkpointsCleaned()), second.mock.calls]).toEqual([true, []]);
    first.reject(EIO);
    await dir.checkpointsCleaned();
    expect(second).toHaveBeenCalledTimes(1);
  });

  test.each([
    [EIO, 1],
    [EMFILE, 2],
  ])('reports %s after %i attempts to clean its checkpoints', async (error, attempts) => {
    const dir = new LogDir(DIR, DIRECTORY_ID);
    const write = jest.fn(() => Promise.reject(error));
    dir.cleanCheckpoints(write);
    await expect(dir.checkpointsCleaned()).rejects.toBe(error);
    expect(write).toHaveBeenCalledTimes(attempts);
  });

  test('is not clean until every move into it is durable', async () => {
    const dir = new LogDir(DIR, DIRECTORY_ID);
    const move = deferred();
    dir.logMovedHere(move.promise);
    dir.logMovedHere(Promise.resolve());
    expect(await isPending(dir.checkpointsCleaned())).toBe(true);
    move.resolve();
    expect(await isPending(dir.checkpointsCleaned())).toBe(false);
  });

  test('runs a limited number of flushes at once, oldest first', async () => {
    const { flushes } = new LogDir(DIR, DIRECTORY_ID);
    const ends = range(0, 11).map(() => deferred());
    const started: number[] = [];
    for (const [at, { promise }] of ends.entries()) {
      flushes.add(() => {
        started.push(at);
        return promise;
      });
    }
    expect(started).toEqual(range(0, 8));
    ends[3]?.resolve();
    await settled();
    expect(started).toEqual(range(0, 9));
  });

  test('loses its temporary files at startup, and takes no file for a log', () => {
    const { disk, locked } = lockDir({
      [`${START_OFFSET_FILE}.tmp`]: '',
      [`${RECOVERY_POINT_FILE}.new`]: '',
      '.kafka_cleanshutdown.tmp': '',
      'file-0': '',
      'notes.tmp': '',
    });
    disk.makeDir(`${DIR}/x-checkpoint.tmp`);
    locked.removeTemporaryFiles();
    expect(namesIn(disk, DIR).join(' ')).toBe(
      '.lock file-0 meta.properties notes.tmp x-checkpoint.tmp',
    );
    expect(locked.findLogs()).toEqual([]);
  });

  test('removes the mark of a clean shutdown durably before it opens logs', async () => {
    const { disk, locked, getOptions, readText } = lockDir({ '.kafka_cleanshutdown': '' });
    disk.isSyncHeld = true;
    expect(await isPending(locked.readCleanShutdownFile())).toBe(true);
    expect([readText('.kafka_cleanshutdown'), disk.synced]).toEqual([undefined, [`${DIR}/`]]);
    expect(getOptions().isClean).toBe(true);
  });

  test('gets a new meta.properties only after it and the earlier files are durable', async () => {
    const { disk, readText } = lockDir();
    const earlier = deferred();
    const properties = { clusterId: 'd', nodeId: 2, directoryId: undefined };
    const written = writeMetaProperties(disk, DIR, properties, [earlier.promise]);
    await settled();
    expect(readText('meta.properties')).toBe(PROPERTIES);
    earlier.resolve();
    await written;
    expect(readText('meta.properties')).toBe('#\ncluster.id=d\nnode.id=2\nversion=1\n');
    expect(disk.synced).toEqual([`${DIR}/meta.properties.tmp`, `${DIR}/`]);
  });
});

describe('checkpoints', () => {
  const EMPTY = '0\n0\n';
  const textWith = (offset: number): string => `0\n1\na 1 ${offset}\n`;
  const entriesWith = (offset: number) => [{ ...PARTITION, offset }];

  test('give each log its own offsets', () => {
    const { getOptions } = lockDir({
      'recovery-point-offset-checkpoint': textWith(9),
      'log-start-offset-checkpoint': textWith(2),
      'replication-offset-checkpoint': textWith(7),
      'cleaner-offset-checkpoint': textWith(4),
    });
    expect([1, 2].map(getOptions)).toMatchObject([
      { recoveryPoint: 9, startOffset: 2, highWatermark: 7, firstDirtyOffset: 4, isClean: false },
      { recoveryPoint: 0, startOffset: 0, highWatermark: 0, firstDirtyOffset: undefined },
    ]);
  });

  test.each([
    ['', '', true],
    ['corrupt', textWith(1), true],
    [EMPTY, EMPTY, true],
    [EMPTY, '', false],
    [EMPTY, textWith(1), false],
    [textWith(1), EMPTY, false],
  ])('of recovery %j and of the cleaner %j count as lost: %s', (recovery, cleaner, expected) => {
    const { getOptions } = lockDir({
      [RECOVERY_POINT_FILE]: recovery,
      [CLEANER_OFFSET_FILE]: cleaner,
    });
    expect(getOptions().isCheckpointMissing).toBe(expected);
  });

  test.each([
    [undefined, undefined],
    ['', ''],
    ['corrupt', EMPTY],
    [textWith(5), EMPTY],
  ])('without entries turn the file %j into %j', async (before, after) => {
    const { checkpoints, readText } = lockDir(
      before === undefined ? {} : { [START_OFFSET_FILE]: before },
    );
    checkpoints.findMissingLogs(() => true);
    await checkpoints.write(START_OFFSET_FILE, []);
    expect(readText(START_OFFSET_FILE)).toBe(after);
  });

  test('are written once for each change, and every caller waits for that write', async () => {
    const { disk, checkpoints } = lockDir({ [START_OFFSET_FILE]: textWith(5) });
    disk.isSyncHeld = true;
    const writes = [5, 6, 6].map((offset) =>
      checkpoints.write(START_OFFSET_FILE, entriesWith(offset)),
    );
    expect(await Promise.all(writes.map(isPending))).toEqual([false, true, true]);
    expect(disk.synced).toHaveLength(1);
  });

  test.each([
    [EMFILE, textWith(5)],
    [EIO, undefined],
  ])('are written again after %s only if the directory is online', async (error, text) => {
    const { disk, checkpoints, readText } = lockDir();
    jest.spyOn(disk, 'replace').mockRejectedValueOnce(error);
    await expect(checkpoints.write(START_OFFSET_FILE, entriesWith(5))).rejects.toThrow(
      StorageError,
    );
    await checkpoints.write(START_OFFSET_FILE, entriesWith(5));
    expect(readText(START_OFFSET_FILE)).toBe(text);
  });

  describe.each<[CheckpointFile, number, boolean]>([
    [HIGH_WATERMARK_FILE, 5, true],
    [HIGH_WATERMARK_FILE, 0, false],
    [CLEANER_OFFSET_FILE, 0, true],
  ])('in %s with offset %i', (file, offset, hadRecords) => {
    test('remember a missing log until that is cleared, if it had records', async () => {
      const { checkpoints, readText } = lockDir({ [file]: textWith(offset) });
      checkpoints.findMissingLogs(() => false);
      const asked = [undefined, PARTITION, { topic: 'a', partition: 2 }];
      expect(asked.map((one) => checkpoints.hasMissingLog(one))).toEqual([
        hadRecords,
        hadRecords,
        false,
      ]);
      await checkpoints.write(file, []);
      await checkpoints.write(RECOVERY_POINT_FILE, []);
      expect(readText(file)).toBe(hadRecords ? textWith(offset) : EMPTY);
      expect(readText(RECOVERY_POINT_FILE)).toBe(EMPTY);
      checkpoints.clearMissingLogs();
      await checkpoints.write(file, []);
      expect([readText(file), checkpoints.hasMissingLog()]).toEqual([EMPTY, false]);
    });

    test('lose the line of an old log at once, if it had records', () => {
      const text = `0\n3\na 1 ${offset}\na 10 0\nba 1 8\n`;
      const { disk, checkpoints, readText } = lockDir({ [file]: text, [`${file}.new`]: text });
      checkpoints.findMissingLogs(() => false);
      expect(checkpoints.remove({ topic: 'c', partition: 1 })).toBe(false);
      expect(checkpoints.remove(PARTITION)).toBe(hadRecords);
      expect(readText(file)).toBe(hadRecords ? '0\n2\na 10 0\nba 1 8\n' : text);
      expect([checkpoints.hasMissingLog(PARTITION), disk.openHandles]).toEqual([false, 0]);
    });
  });

  test('are synced by the next write after lines were removed', async () => {
    const { disk, checkpoints, readText } = lockDir({
      [START_OFFSET_FILE]: '0\n2\na 1 5\nb 1 5\n',
    });
    for (const topic of ['a', 'b']) checkpoints.remove({ topic, partition: 1 });
    expect(readText(START_OFFSET_FILE)).toBe(EMPTY);
    await checkpoints.write(START_OFFSET_FILE, []);
    expect([disk.synced.length, checkpoints.remove(PARTITION)]).toEqual([1, false]);
  });

  test('are not written into a directory that is no longer the same', async () => {
    const { disk, checkpoints, readText } = lockDir();
    writeFile(disk, `${DIR}/meta.properties`, Buffer.from('directory.id=other'));
    await expect(checkpoints.write(RECOVERY_POINT_FILE, [])).rejects.toThrow(StorageError);
    expect(readText(RECOVERY_POINT_FILE)).toBeUndefined();
  });

  test('stay intact if removing a line fails, and the directory goes offline', () => {
    const { disk, dir, checkpoints, readText } = lockDir({ [START_OFFSET_FILE]: textWith(5) });
    disk.writableBytes = 3;
    expect(() => checkpoints.remove(PARTITION)).toThrow(StorageError);
    expect([readText(START_OFFSET_FILE), dir.isOffline]).toEqual([textWith(5), true]);
  });
});

describe('syncs', () => {
  test('fail only when all have ended, with EIO rather than EMFILE', async () => {
    const last = deferred();
    const all = awaitSyncs([Promise.resolve(), Promise.reject(EMFILE), last.promise]);
    expect(await isPending(all)).toBe(true);
    last.reject(EIO);
    await expect(all).rejects.toBe(EIO);
  });

  test('are retried after a pause while too many files are open, but not after EIO', async () => {
    const { context, world } = new StorageFixture();
    const sync = jest.fn().mockRejectedValueOnce(EMFILE).mockRejectedValueOnce(EIO);
    const retried = retryWhileTooManyOpenFiles(context, DIR, sync);
    expect(await isPending(retried)).toBe(true);
    await expect(world.outcome(retried)).rejects.toBe(EIO);
  });
});

describe('closing the logs of a directory', () => {
  function closeLogs(count: number, close: Log['close']) {
    const syncFileSystem = jest.fn(async () => true);
    const fixture = new StorageFixture(Object.assign(new FaultyDisk(), { syncFileSystem }));
    const logs = new Array<Log>(count).fill(Object.assign(fixture.create(), { close }));
    const closed = fixture.done(closeAllLogs(fixture.context, [fixture.dir], logs, jest.fn()));
    return { closed, syncFileSystem };
  }

  test.each([
    [127, 0],
    [128, 2],
  ])('with %i logs that sync twice needs %i syncs of the file system', async (count, syncs) => {
    const close = jest.fn<Promise<void>, Parameters<Log['close']>>(async (syncAll) => {
      await syncAll?.();
      await syncAll?.();
    });
    const { closed, syncFileSystem } = closeLogs(count, close);
    expect(close.mock.calls.length).toBeLessThan(count);
    await closed;
    expect(syncFileSystem).toHaveBeenCalledTimes(syncs);
  });

  test('reports a bug', async () => {
    const { closed } = closeLogs(1, () => Promise.reject(new TypeError('bug')));
    await expect(closed).rejects.toThrow('bug');
  });
});

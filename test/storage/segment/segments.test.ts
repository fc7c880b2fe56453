/** The list of the segments of a log, and the order in which their files change. */
import { InvariantError } from '../../../src/base/invariant';
import { wallMs } from '../../../src/base/times';
import { type FileState, segmentPath } from '../../../src/storage/files/names';
import { LogSegment } from '../../../src/storage/segment/segment';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, namesIn, StorageFixture, withDefaults } from '../support';

const SETTINGS = withDefaults({});
const batchAt = (baseOffset: number): Buffer => batchOf(2, 1000, { baseOffset });
const BATCH_BYTES = batchAt(0).length;
const aborted = (firstOffset: number, lastOffset: number) => ({
  producerId: 7,
  firstOffset,
  lastOffset,
  lastStableOffset: lastOffset + 1,
});

describe('the segments of a log', () => {
  /** The segments start at 0, 2, 4 and 6. The last one is empty. */
  async function createSegments() {
    const disk = new FaultyDisk();
    const fixture = new StorageFixture(disk);
    const log = fixture.create();
    for (const offset of [0, 2, 4]) {
      log.appendAsFollower(batchAt(offset));
      log.segments.active.addAborted(aborted(offset, offset + 1));
      log.roll();
    }
    await fixture.world.settle();
    /** The files that match and are not deleted, without the leading zeros. */
    const listFiles = (pattern = /\.log/): string =>
      namesIn(disk, log.path)
        .filter((name) => pattern.test(name) && !name.endsWith('.deleted'))
        .map((name) => name.slice(19))
        .join(' ');
    return { disk, fixture, log, segments: log.segments, listFiles };
  }

  test('give the position of an offset, or of the end', async () => {
    const { log, segments } = await createSegments();
    log.appendAsFollower(Buffer.concat([batchAt(6), batchAt(8)]));
    expect([1, 2, 9, 10].map((offset) => segments.positionOf(offset, 10))).toEqual([
      { segment: 0, position: 0 },
      { segment: 2, position: 0 },
      { segment: 6, position: BATCH_BYTES },
      { segment: 6, position: 2 * BATCH_BYTES },
    ]);
  });

  test.each([
    [2, 6, 2],
    [3, 1, 1],
    [0, 6, 0],
    [2, undefined, undefined],
  ])('deleted from index %i on turn the first dirty offset %s into %s', async (index, old, now) => {
    const { segments, listFiles } = await createSegments();
    const kept = [0, 2, 4].slice(0, index);
    const beforeTruncation = jest.fn(() => segments.count);
    segments.cleaning = { beforeTruncation };
    segments.firstDirtyOffset = old;
    segments.deleteFrom(index, SETTINGS);
    expect(beforeTruncation).toHaveBeenCalledWith(kept.at(-1) ?? 0);
    expect(beforeTruncation).toHaveReturnedWith(4);
    expect([segments.firstDirtyOffset, segments.hasUnsyncedNames]).toEqual([now, true]);
    expect(listFiles()).toBe(kept.map((offset) => `${offset}.log`).join(' '));
    expect(segments.snapshots.offsets).toEqual(kept.slice(1));
  });

  test('lose an empty one if the next batch is too far away for its indexes', async () => {
    const { disk, log, segments } = await createSegments();
    log.appendAsFollower(batchAt(2 ** 32));
    expect(segments.list.map(({ baseOffset }) => baseOffset)).toEqual([0, 2, 4, 2 ** 32]);
    expect(disk.exists(segmentPath(log.path, 6, '.log'))).toBe(false);
  });

  test('stop the node if a deletion fails for a bug', async () => {
    const { disk, fixture, segments } = await createSegments();
    jest.spyOn(disk, 'syncDir').mockRejectedValue(new InvariantError('bug'));
    segments.deleteOldest(1, SETTINGS);
    await expect(fixture.world.settle()).rejects.toThrow('bug');
  });

  test('ask for a sync of the directory whenever they create a file', async () => {
    const { log, segments } = await createSegments();
    const needsSync = (change: () => void): boolean => {
      segments.hasUnsyncedNames = false;
      change();
      return segments.hasUnsyncedNames;
    };
    expect(needsSync(() => segments.takeSnapshot(log.producers))).toBe(false);
    log.appendAsFollower(batchAt(6));
    expect(needsSync(() => segments.takeSnapshot(log.producers))).toBe(true);
    expect(segments.unsyncedFiles).toEqual([segments.snapshots.pathOf(8)]);
    segments.active.addAborted(aborted(6, 7));
    expect(needsSync(() => segments.writeIndexes())).toBe(true);
    expect(needsSync(() => segments.writeIndexes())).toBe(false);
    expect(needsSync(() => segments.create(8, SETTINGS))).toBe(true);
    expect(() => segments.create(8, SETTINGS)).toThrow(InvariantError);
  });

  test('write the active indexes only after more of their records were flushed', async () => {
    const { segments } = await createSegments();
    const write = jest.spyOn(segments.active, 'writeIndexes');
    const counts = [6, 7, 7, 8].map((flushedEndOffset) => {
      segments.writeFlushedIndexes(flushedEndOffset);
      return write.mock.calls.length;
    });
    expect(counts).toEqual([0, 1, 1, 2]);
  });

  test('are deleted oldest first, with a sync of the directory after each', async () => {
    const { disk, segments, listFiles } = await createSegments();
    const synced: string[] = [];
    disk.syncDir = async () => {
      await Promise.resolve();
      synced.push(listFiles());
    };
    segments.deleteOldest(1, SETTINGS);
    segments.deleteOldest(1, SETTINGS);
    await segments.deletionsDone();
    segments.deleteOldest(1, SETTINGS);
    await segments.deletionsDone();
    expect(synced).toEqual(['2.log 4.log 6.log', '4.log 6.log', '6.log']);
    expect(listFiles(/^0/)).toBe('6.log 6.snapshot');
  });

  test.each([
    ['the log is closed', { isClosed: true }, false],
    ['the directory goes offline', { hasFailed: true }, true],
    ['a sync fails', { isSyncFailing: true }, true],
    ['a sync of a closed log fails', { isClosed: true, isSyncFailing: true }, false],
    ['a closed log cannot open files', { isClosed: true, lacksDescriptors: true }, false],
  ])('are not deleted further after %s', async (_, events, isOffline) => {
    const { disk, fixture, segments, listFiles } = await createSegments();
    disk.isSyncFailing = 'isSyncFailing' in events;
    if ('lacksDescriptors' in events) disk.openLimit = 0;
    segments.deleteOldest(3, SETTINGS);
    if ('isClosed' in events) segments.close();
    if ('hasFailed' in events) fixture.dir.fail('a test', new Error('broken'));
    await fixture.done(segments.deletionsDone());
    disk.openLimit = 10;
    expect([listFiles(), fixture.dir.isOffline]).toEqual(['2.log 4.log 6.log', isOffline]);
  });

  const filesOf = (data: FileState, indexes: FileState, old = ''): string =>
    `0.index${indexes} 0.log${data} ${old}6.log`;

  test.each([
    ['the last segment', 3, []],
    ['the first segment', 0, ['4.log ']],
    ['no segment', undefined, ['2.log 4.log ', '4.log ']],
    ['the second segment', 1, []],
  ])('are swapped in steps for a compacted one that ends in %s', async (_, offset, oldFiles) => {
    const { fixture, log, segments, listFiles } = await createSegments();
    const old = segments.list.slice(0, 3);
    expect(log.abortedTransactions(0, 2)).toEqual([aborted(0, 1)]);
    const cleaned = LogSegment.create(fixture.context, log.path, 0, SETTINGS, '.cleaned');
    if (offset !== undefined) void cleaned.append(batchAt(offset), SETTINGS);
    cleaned.addAborted(aborted(0, 4));
    cleaned.deactivate(wallMs(0));
    const steps = Array.from(segments.replace(old, cleaned, SETTINGS), () => {
      // Readers must find each file under its current name.
      fixture.context.openFiles.closeAll();
      fixture.context.readBuffer.clear();
      expect(cleaned.batchesFromTimestamp(0, 0).next()).toBe(offset !== undefined);
      expect(log.abortedTransactions(0, 2)).toEqual([aborted(0, 4)]);
      return listFiles(/\.log|0\.index/);
    });
    expect(steps).toEqual([
      '0.index 0.index.swap 0.log 0.log.swap 2.log 4.log 6.log',
      ...oldFiles.map((files) => filesOf('.swap', '.swap', files)),
      filesOf('.swap', '.swap'),
      filesOf('', '.swap'),
      filesOf('', ''),
    ]);
    expect(segments.list.map((segment) => segment === cleaned)).toEqual([true, false]);
  });
});

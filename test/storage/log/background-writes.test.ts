/** What can happen to a log while another thread writes its last batches. */
import { StorageError } from '../../../src/storage/errors';
import { APPENDS_AFTER_CATCHING_UP } from '../../../src/storage/segment/data-file';
import { BackgroundWrites } from '../../../src/storage/segment/write-queue';
import { FaultyDisk } from '../faulty-disk';
import { batchBy, batchOf, offsetsOf, PARTITION_PATH, range, StorageFixture } from '../support';

const settle = (): Promise<void> => new Promise(setImmediate);

/** A log whose first batch, with the offsets 0 and 1, is being written. The next one waits. */
async function writing() {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create();
  disk.prefersBackground = true;
  const append = (batch = batchOf(2)) => log.appendAsLeader(batch, 0, 'client');
  for (const batch of [batchBy(7, 0, 0, 2), batchBy(7, 0, 2, 2)]) {
    append(batch);
    // The next request arrives in the same memory.
    batch.fill(0xdb);
    await settle();
  }
  const finishWrite = (): Promise<void> => {
    disk.backgroundWrites.shift()?.();
    return settle();
  };
  const finishAll = async (): Promise<void> => {
    while (disk.backgroundWrites.length > 0) await finishWrite();
  };
  const fileSize = () => disk.readFile(`${PARTITION_PATH}/00000000000000000000.log`).length;
  return { disk, fixture, log, append, finishWrite, finishAll, fileSize };
}

test('records count when they are in the file, and those that waited share one write', async () => {
  const { fixture, log, append, finishWrite, fileSize } = await writing();
  const reported: number[] = [];
  log.setListener({ flushed: () => void reported.push(log.reportedEndOffset) });
  append();
  log.appendAsLeader(batchOf(1), 0, 'coordinator');
  expect([log.endOffset, log.reportedEndOffset, fileSize()]).toEqual([7, 0, 0]);
  await finishWrite();
  await finishWrite();
  expect(reported).toEqual([2, 7]);
  expect(fixture.context.backgroundWrites.buffers.allocatedBytes).toBe(0);
  expect(offsetsOf(fixture.reopen())).toEqual(range(0, 7));
});

test('a batch that is sent again is a duplicate, and a gap in the sequence is rejected', async () => {
  const { append } = await writing();
  expect(append(batchBy(7, 0, 2, 2))).toMatchObject({ outcome: 'duplicate', baseOffset: 2 });
  expect(append(batchBy(7, 0, 9, 2))).toMatchObject({ outcome: 'rejected' });
});

test('a reader gets all records, and the next appends write at once', async () => {
  const { disk, log, append, finishAll, fileSize } = await writing();
  expect(offsetsOf(log)).toEqual(range(0, 4));
  for (let count = 0; count < APPENDS_AFTER_CATCHING_UP; count++) append();
  expect([fileSize(), log.reportedEndOffset]).toEqual([log.sizeInBytes, 0]);
  append();
  expect(fileSize()).toBeLessThan(log.sizeInBytes);
  await finishAll();
  disk.prefersBackground = false;
  expect(log.reportedEndOffset).toBe(log.endOffset);
  expect(offsetsOf(log)).toEqual(range(0, log.endOffset));
});

test('a flush covers them, but they count only when the thread has ended', async () => {
  const { fixture, log, finishAll, fileSize } = await writing();
  log.updateSettings({ ...log.settings, flushMessages: 1 });
  await fixture.done(log.flush());
  expect([fileSize(), log.flushedEndOffset, log.reportedEndOffset]).toEqual([
    log.sizeInBytes,
    4,
    0,
  ]);
  await finishAll();
  expect(log.reportedEndOffset).toBe(4);
});

test('a segment is complete before the next one starts', async () => {
  const { log, fileSize } = await writing();
  log.roll();
  expect(fileSize()).toBe(log.sizeInBytes);
});

test('only a limited number of bytes waits', async () => {
  const { fixture, append } = await writing();
  for (let count = 0; count < 24; count++) append(batchOf(1, 1000, { valueBytes: 1_000_000 }));
  expect(fixture.context.backgroundWrites.buffers.allocatedBytes).toBeLessThan(17 * 2 ** 20);
});

test('a failed write takes the directory offline, and nothing more is written or counts', async () => {
  const { disk, fixture, log, finishWrite, fileSize } = await writing();
  disk.writableBytes = 10;
  await finishWrite();
  expect(log.failure).toBeInstanceOf(StorageError);
  expect([log.reportedEndOffset, disk.backgroundWrites.length, fileSize()]).toEqual([0, 0, 10]);
  expect(fixture.context.backgroundWrites.buffers.allocatedBytes).toBe(0);
});

test('a deleted log keeps its file open for the thread, and nothing counts', async () => {
  const { disk, fixture, log, finishAll } = await writing();
  log.closeWithoutFlush();
  expect(disk.openHandles).toBe(1);
  await finishAll();
  expect([disk.openHandles, log.reportedEndOffset, log.failure]).toEqual([0, 0, undefined]);
  expect(fixture.context.backgroundWrites.buffers.allocatedBytes).toBe(0);
});

test('a shortage of descriptors closes the file only after the writes', async () => {
  const { disk, fixture, finishAll } = await writing();
  fixture.context.openFiles.closeAll();
  expect(disk.openHandles).toBe(1);
  await finishAll();
  fixture.context.openFiles.closeAll();
  expect(disk.openHandles).toBe(0);
});

test('closing waits for the thread', async () => {
  const { fixture, log, finishAll } = await writing();
  const onClosed = jest.fn();
  const closed = log.close(async () => true).then(onClosed);
  await settle();
  expect(onClosed).not.toHaveBeenCalled();
  await finishAll();
  await fixture.done(closed);
  expect(offsetsOf(fixture.reopen({}, { isClean: true, recoveryPoint: 4 }))).toEqual(range(0, 4));
});

test('closing fails if the write fails', async () => {
  const { disk, log, finishAll } = await writing();
  const failed = expect(log.close(async () => true)).rejects.toThrow('ENOSPC');
  await settle();
  disk.writableBytes = 10;
  await finishAll();
  await failed;
  expect(log.flushedEndOffset).toBe(0);
});

test.each([
  ['auto', [false, true]],
  ['always', [true, true]],
  ['never', [false, false]],
] as const)(
  'ottla.background.writes=%s decides for an idle and a busy broker',
  (mode, expected) => {
    const disk = new FaultyDisk();
    const file = disk.open('/file', 'create');
    const choices = [false, true].map((isBusy) => {
      disk.prefersBackground = isBusy;
      return new BackgroundWrites(mode).isPreferred(file, 100);
    });
    expect(choices).toEqual(expected);
  },
);

test('records do not count if the log directory went offline during their write', async () => {
  const { fixture, log, finishAll } = await writing();
  fixture.dir.fail('writing', new Error('broken'));
  await finishAll();
  expect(log.reportedEndOffset).toBe(0);
});

test('coordinators and followers start no write on another thread', async () => {
  const { log, finishAll } = await writing();
  await finishAll();
  log.appendAsLeader(batchOf(1), 0, 'coordinator');
  log.appendAsFollower(batchOf(1, 1, { baseOffset: 5 }));
  expect(log.reportedEndOffset).toBe(6);
});

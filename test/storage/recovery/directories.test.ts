/** What a log trusts, repairs and deletes when it opens a directory with given files. */

import { diskError } from '../../../src/platform/disk/disk-error';
import { setCrc } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { StorageError } from '../../../src/storage/errors';
import { writeFile } from '../../../src/storage/files/sync';
import type { Log, LogOptions } from '../../../src/storage/log/log';
import { openLogInTurns } from '../../../src/storage/log/open';
import { FaultyDisk } from '../faulty-disk';
import {
  batchBy,
  batchOf,
  logOptions,
  markerBy,
  namesIn,
  offsetsOf,
  PARTITION_PATH,
  range,
  StorageFixture,
} from '../support';

const EMPTY = Buffer.alloc(0);
const GARBAGE = Buffer.alloc(70, 0xff);
/** New enough that no producer expires. */
const NOW = 4e12;
const CORRUPT_MARKER = buildBatch([{ timestamp: 1 }], {
  baseOffset: 1,
  producerId: 7,
  producerEpoch: 0,
  isTransactional: true,
  isControl: true,
});

const pathOf = (name: string): string =>
  `${PARTITION_PATH}/${name.replace(/^\d+/, (offset) => offset.padStart(20, '0'))}`;

const batchesAt = (...offsets: number[]): Buffer =>
  Buffer.concat(offsets.map((baseOffset) => batchOf(1, 1, { baseOffset })));

function batchWithNegativeDelta(): Buffer {
  const lastOffsetDeltaAt = 23;
  const bytes = batchesAt(2);
  bytes.writeInt32BE(-1, lastOffsetDeltaAt);
  setCrc(bytes, 0);
  return bytes;
}

/** The names of the files have no leading zeros. */
function directoryWith(files: Readonly<Record<string, Buffer>>) {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  disk.makeDir(PARTITION_PATH);
  for (const [name, bytes] of Object.entries(files)) writeFile(disk, pathOf(name), bytes);
  const open = (options: Partial<LogOptions> = {}) => fixture.reopen({}, options);
  const openInTurns = (options: Partial<LogOptions>, onStep: (bytes: number) => void = jest.fn()) =>
    fixture.done(openLogInTurns(fixture.context, fixture.dir, logOptions({}, options), onStep));
  const names = (pattern = /./) =>
    namesIn(disk, PARTITION_PATH)
      .map((name) => name.replace(/^0+(?=\d)/, ''))
      .filter((name) => pattern.test(name))
      .join(' ');
  return { disk, fixture, open, openInTurns, names };
}

/** Each of the segments 0, 2 and 4 has an aborted transaction of the producer with that id. */
async function closedLog() {
  const directory = directoryWith({});
  const log = directory.open();
  for (const id of [0, 2, 4]) {
    log.roll();
    log.appendAsLeader(batchBy(id, 0, 0, 1, NOW, { isTransactional: true }), id, 'coordinator');
    log.appendAsLeader(markerBy(id, 0, 'abort', 0, NOW), id, 'coordinator');
  }
  await directory.fixture.done(log.close());
  directory.disk.synced.length = 0;
  return directory;
}

const producerIdsOf = (log: Log) => log.activeProducers().map(({ producerId }) => producerId);

describe('a gap before a segment', () => {
  const FILES = { '0.log': batchesAt(0), '2.log': batchesAt(2), '3.log': batchesAt(3) };

  test.each([{}, { recoveryPoint: 1 }, { firstDirtyOffset: 1 }, { recoveryPoint: 5 }])(
    'is a lost tail with the checkpoints %j',
    (options) => {
      const { disk, open, names } = directoryWith(FILES);
      const log = open(options);
      expect([log.endOffset, log.flushedEndOffset, names(/^[23]/)]).toEqual([1, 0, '']);
      log.closeWithoutFlush();
      expect(disk.openHandles).toBe(0);
    },
  );

  test.each([
    [{ recoveryPoint: 2 }, 2, 0],
    [{ recoveryPoint: 4 }, 3, undefined],
    [{ recoveryPoint: 5, firstDirtyOffset: 0 }, 2, 0],
    [{ firstDirtyOffset: 2 }, 2, 2],
    [{ firstDirtyOffset: 3 }, 3, 3],
    [{ firstDirtyOffset: 4 }, 2, 0],
    [{ isCheckpointMissing: true }, 2, 0],
  ])(
    'is from compaction with %j: the log is durable to %i and dirty from %s',
    (options, ...expected) => {
      const log = directoryWith(FILES).open(options);
      expect(offsetsOf(log)).toEqual([0, 2, 3]);
      expect([log.flushedEndOffset, log.segments.firstDirtyOffset]).toEqual(expected);
    },
  );

  test.each([
    ['preallocated by Kafka', 4, Buffer.alloc(1024)],
    ['small', 1, Buffer.alloc(1016)],
    ['full', 1, Buffer.alloc(1024).fill(1, 1023)],
    ['partly filled by Kafka', 4, Buffer.alloc(1024).fill(1, 0, 1016)],
  ])('and a last index that is %s make the log end at %i', (_, endOffset, index) => {
    expect(directoryWith({ ...FILES, '3.index': index }).open().endOffset).toBe(endOffset);
  });

  test.each([
    ['all records', batchOf(2), 2],
    ['a missing batch', batchesAt(1), 6],
    ['a missing record', batchOf(1, 1, { lastOffset: 1 }), 6],
  ])(
    'is judged by the segment before it (%s) only if the cleaner has no checkpoint',
    (_, bytes, endOffset) => {
      const files = { '0.log': bytes, '5.log': batchesAt(5) };
      expect(directoryWith(files).open().endOffset).toBe(endOffset);
      expect(directoryWith(files).open({ firstDirtyOffset: 0 }).endOffset).toBe(2);
    },
  );
});

describe('after a crash', () => {
  test.each([
    ['an older epoch', 1, batchOf(1, 1, { baseOffset: 1, leaderEpoch: 2 })],
    ['no epoch', 2, batchesAt(1)],
    [
      'no epoch and then an older one',
      2,
      Buffer.concat([batchesAt(1), batchOf(1, 1, { baseOffset: 2, leaderEpoch: 2 })]),
    ],
    ['an offset below its name', 1, batchOf(2)],
    ['the same offset twice', 2, batchesAt(1, 1)],
    ['an offset that its index cannot store', 1, batchesAt(2 ** 31 + 1)],
    ['a last offset below the base offset', 1, batchWithNegativeDelta()],
    ['a corrupt marker', 1, CORRUPT_MARKER],
    ['a wrong checksum', 1, batchesAt(1).fill(9, 70)],
    ['only a part of a length', 1, batchesAt(1).subarray(0, 11)],
  ])('a second segment with %s ends the log at %i', (_, endOffset, bytes) => {
    const files = { '0.log': batchOf(1, 1, { leaderEpoch: 3 }), '1.log': bytes, '9.log': EMPTY };
    const log = directoryWith(files).open();
    expect([log.endOffset, log.latestEpoch]).toEqual([endOffset, 3]);
    expect(log.sizeInBytes).toBe(endOffset * batchOf(1).length);
  });

  test.each([0, 5])(
    'a log that starts at 5 is checked completely with the recovery point %i',
    (recoveryPoint) => {
      const { open } = directoryWith({ '5.log': batchesAt(5), '7.log': batchesAt(7) });
      expect(open({ recoveryPoint }).endOffset).toBe(6);
    },
  );

  test('the segments after invalid bytes are deleted even if no offset is missing', () => {
    const files = { '0.log': Buffer.concat([batchesAt(0), GARBAGE]), '1.log': batchesAt(1) };
    expect(directoryWith(files).open().endOffset).toBe(1);
  });

  test.each([
    [0, 0],
    [2, 0],
    [3, 2],
    [4, 2],
    [5, 4],
    [6, 4],
    [7, 0],
  ])(
    'with the recovery point %i, everything from offset %i on is rebuilt',
    async (recoveryPoint, firstOffset) => {
      const { disk, open, names } = await closedLog();
      disk.remove(pathOf(`${firstOffset}.txnindex`));
      const log = open({ recoveryPoint });
      expect([log.flushedEndOffset, log.segments.firstDirtyOffset]).toEqual([
        firstOffset,
        undefined,
      ]);
      expect(log.abortedTransactions(0, 6).map(({ lastOffset }) => lastOffset)).toEqual([1, 3, 5]);
      expect(producerIdsOf(log)).toEqual([0, 2, 4]);
      expect(names(/snapshot/)).toBe('2.snapshot 4.snapshot');
    },
  );

  test('all segments but the last get their index files, and their epochs are known', () => {
    const { open, names } = directoryWith({
      '0.log': batchOf(1, 5, { leaderEpoch: 0 }),
      '1.log': batchesAt(1),
    });
    const log = open();
    expect(names(/index/)).toBe('0.index 0.timeindex');
    expect(log.offsetForTimestamp(5)).toEqual({ offset: 0, timestamp: 5, leaderEpoch: 0 });
    expect(log.latestEpoch).toBe(0);
    expect(log.segments.active.modifiedAt).toBeUndefined();
    expect(producerIdsOf(log)).toEqual([]);
  });

  test('lost records leave no epoch, producer, aborted transaction or timestamp behind', async () => {
    const { disk, open } = await closedLog();
    writeFile(disk, pathOf('4.log'), EMPTY);
    const log = open({ recoveryPoint: 4 });
    expect([log.endOffset, log.latestEpoch, producerIdsOf(log)]).toEqual([4, 2, [0, 2]]);
    expect(log.abortedTransactions(0, 6)).toHaveLength(2);
    expect(log.segments.active.maxTimestamp).toBe(-1);
  });

  test('a snapshot in the middle of a segment is deleted', async () => {
    const { disk, open, names } = await closedLog();
    writeFile(disk, pathOf('1.snapshot'), EMPTY);
    open({ recoveryPoint: 6 });
    expect(names(/snapshot/)).toBe('2.snapshot 4.snapshot');
  });
});

describe('after a clean shutdown', () => {
  test.each([
    ['unknown', 6],
    ['2.txnindex', 2],
    ['4.txnindex', 4],
    ['leader-epoch-checkpoint', 0],
  ])('garbage in the file %s starts recovery at offset %i', async (name, offset) => {
    const { disk, open } = await closedLog();
    writeFile(disk, pathOf(name), GARBAGE);
    const log = open({ isClean: true });
    expect([log.flushedEndOffset, log.epochForOffset(1)]).toEqual([offset, 0]);
    expect(log.abortedTransactions(0, 6)).toHaveLength(3);
  });

  test('a transaction index with a marker of the next segment is rebuilt', async () => {
    const { disk, open } = await closedLog();
    writeFile(disk, pathOf('0.txnindex'), disk.readFile(pathOf('2.txnindex')));
    expect(open({ isClean: true }).abortedTransactions(0, 1)).toMatchObject([{ lastOffset: 1 }]);
  });

  test.each(['2.index', '2.timeindex'])('a missing %s is written again', async (name) => {
    const { disk, open } = await closedLog();
    const bytes = disk.readFile(pathOf(name));
    disk.remove(pathOf(name));
    open({ isClean: true });
    expect(disk.readFile(pathOf(name))).toEqual(bytes);
  });

  test.each([
    [[], '2.snapshot 4.snapshot 6.snapshot'],
    [[6], '2.snapshot 4.snapshot'],
    [[2, 4, 6], ''],
  ])(
    'the log deletes the corrupt snapshots %j, and keeps its producers',
    async (offsets, remaining) => {
      const { disk, open, names } = await closedLog();
      for (const offset of offsets) writeFile(disk, pathOf(`${offset}.snapshot`), EMPTY);
      const log = open({ isClean: true, highWatermark: 6 });
      expect([producerIdsOf(log), log.lastStableOffset]).toEqual([[0, 2, 4], 6]);
      expect(names(/snapshot/)).toBe(remaining);
    },
  );

  test.each([
    ['batch', GARBAGE],
    ['marker', CORRUPT_MARKER],
  ])(
    'a corrupt %s in an old segment hides neither later records nor their producers',
    (_, bytes) => {
      const last = batchBy(8, 0, 0, 1, NOW, { baseOffset: 2 });
      const files = { '0.log': batchesAt(0), '1.log': bytes, '2.log': last, '3.snapshot': EMPTY };
      const log = directoryWith(files).open({ isClean: true });
      expect([log.endOffset, producerIdsOf(log)]).toEqual([3, [8]]);
    },
  );

  test('a log that needed recovery after all syncs its name again', async () => {
    const { disk, fixture, open } = directoryWith({
      '0.log': Buffer.concat([batchesAt(0), GARBAGE]),
    });
    await fixture.done(open({ isClean: true }).flush());
    expect(disk.synced).toContain('/data/');
  });

  test('a log without snapshots has no producers', () => {
    const { open } = directoryWith({ '0.log': batchBy(7, 0, 0, 1, NOW) });
    expect(producerIdsOf(open({ isClean: true }))).toEqual([]);
  });

  test('a moved log syncs its segments from the recovery point on', async () => {
    const { disk, fixture, open } = await closedLog();
    const log = open({ isClean: true, isMoved: true, recoveryPoint: 3 });
    await fixture.world.settle();
    expect(log.flushedEndOffset).toBe(3);
    await fixture.done(log.flush());
    const files = ['2.log', '2.index', '2.timeindex', '2.txnindex', '4.log'].map(pathOf);
    expect(disk.synced).toEqual(expect.arrayContaining(files));
    expect(disk.synced).not.toContain(pathOf('0.log'));
  });

  test.each(['leader-epoch-checkpoint', 'partition.metadata'])(
    'a disk error in %s is not mistaken for corruption',
    (name) => {
      const { disk, open } = directoryWith({ '0.log': batchesAt(0), [name]: EMPTY });
      jest.spyOn(disk, 'readFile').mockImplementationOnce((path) => {
        throw diskError('EIO', 'read', path);
      });
      expect(() => open({ isClean: true })).toThrow(StorageError);
    },
  );

  test.each([
    ['rebuilds an index', '2.index', '2.log'],
    ['rebuilds the producers', '[46].snapshot', '2.log'],
    ['finds its end', '2.snapshot', '4.log'],
  ])(
    'a disk error while the log %s is not mistaken for corruption',
    async (_, missing, unreadable) => {
      const { disk, open, names } = await closedLog();
      for (const name of names(new RegExp(missing)).split(' ')) disk.remove(pathOf(name));
      const openFile = disk.open.bind(disk);
      disk.open = (path, mode) => {
        const file = openFile(path, mode);
        if (path !== pathOf(unreadable)) return file;
        jest.spyOn(file, 'read').mockImplementationOnce(() => {
          throw diskError('EIO', 'read', path);
        });
        return file;
      };
      expect(() => open({ isClean: true })).toThrow(StorageError);
    },
  );
});

describe.each([true, false])('the start offset (clean shutdown: %s)', (isClean) => {
  test('can be the end offset, and the producers are still known', async () => {
    const { open, names } = await closedLog();
    const log = open({ isClean, recoveryPoint: 6, startOffset: 6 });
    expect([log.startOffset, log.endOffset, producerIdsOf(log)]).toEqual([6, 6, [0, 2, 4]]);
    expect([log.epochForOffset(5), log.latestEpoch]).toEqual([-1, 4]);
    expect(names(/snapshot/)).toBe(isClean ? '6.snapshot' : '4.snapshot');
  });

  test('above the end offset removes all segments, snapshots and producers', async () => {
    const { fixture, open, names } = await closedLog();
    const log = open({ isClean, startOffset: 7 });
    expect(fixture.machine.lines).toMatchObject([{ level: 'warn', fields: { endOffset: 6 } }]);
    expect([log.endOffset, producerIdsOf(log), names(/^\d/)]).toEqual([7, [], '7.log']);
  });

  test('is not below the first segment', () => {
    const log = directoryWith({ '5.log': EMPTY }).open({ isClean, startOffset: 3 });
    expect([log.startOffset, log.endOffset]).toEqual([5, 5]);
  });
});

test('the snapshots in the compacted part of a log are deleted', async () => {
  const { open, names } = await closedLog();
  open({ isClean: true, firstDirtyOffset: 4 });
  expect(names(/snapshot/)).toBe('4.snapshot 6.snapshot');
});

test('a truncation does not apply the batches below a snapshot a second time', async () => {
  const { fixture, open } = directoryWith({});
  const append = (log: Log, sequence: number) =>
    log.appendAsLeader(batchBy(7, 0, sequence, 1, NOW), 0, 'client').outcome;
  const first = open();
  for (const sequence of range(0, 2)) append(first, sequence);
  await fixture.done(first.close());
  const second = open({ isClean: true });
  for (const sequence of range(2, 5)) append(second, sequence);
  second.truncateTo(4);
  expect(second.producers.get(7)?.batches.map(({ lastOffset }) => lastOffset)).toEqual(range(0, 4));
});

test.each([
  ['recovers', false, {}],
  ['rebuilds its indexes', true, {}],
  ['rebuilds its producers', true, { '0.index': EMPTY, '0.timeindex': EMPTY, '4.snapshot': EMPTY }],
])('a log that %s reports its progress after each megabyte', async (_, isClean, files) => {
  const batches = [10, 2 ** 20, 10, 2 ** 20].map((valueBytes, baseOffset) =>
    batchOf(1, 1, { valueBytes, baseOffset }),
  );
  const bytes = Buffer.concat(batches);
  const steps: number[] = [];
  const { openInTurns } = directoryWith({ '0.log': bytes, ...files });
  const log = await openInTurns({ isClean }, (count) => steps.push(count));
  expect([log.endOffset, steps]).toEqual([4, [bytes.length / 2, bytes.length / 2]]);
});

test('recovery reports the rest of a segment, and lets other work run in between', async () => {
  const large = batchOf(1, 1, { valueBytes: 2 ** 20 });
  const { fixture, openInTurns } = directoryWith({ '0.log': Buffer.concat([large, batchesAt(1)]) });
  const steps: unknown[] = [];
  fixture.machine.clock.nextTurn(() => steps.push('other work'));
  await openInTurns({}, (count) => steps.push(count));
  expect(steps).toEqual([large.length, 'other work', batchesAt(1).length]);
});

test('after a truncation within a batch, a shutdown writes its snapshot at the end offset', async () => {
  const { fixture, open, names } = directoryWith({
    '0.log': Buffer.concat([batchBy(7, 0, 0, 1, NOW), batchOf(2, 1, { baseOffset: 1 })]),
  });
  const log = open();
  log.truncateTo(2);
  await fixture.done(log.close());
  expect([log.endOffset, names(/snapshot/)]).toEqual([2, '2.snapshot']);
});

test('a shutdown after a truncation writes no snapshot above the end offset', async () => {
  const { fixture, open, names } = directoryWith({
    '0.log': batchesAt(0),
    '1.log': batchesAt(1, 2),
  });
  const log = open();
  log.truncateTo(2);
  await fixture.done(log.close());
  expect(names(/snapshot/)).toBe('1.snapshot 2.snapshot');
});

describe('an interrupted compaction', () => {
  const OLD = {
    '0.log': batchesAt(0),
    '1.log': batchesAt(1),
    '2.log': batchesAt(2),
    '3.log': batchesAt(3),
  };

  test.each([
    ['a complete segment', [0, 2, 3], { '1.log.swap': batchesAt(2) }],
    ['an empty segment', [0, 2, 3], { '1.log.swap': EMPTY }],
    ['only an index to rename', [0, 1, 2, 3], { '1.index.swap': EMPTY }],
    [
      'an incomplete index',
      [0, 1, 2, 3],
      { '1.log.swap': EMPTY, '1.index.cleaned': EMPTY, '2.log.cleaned': EMPTY },
    ],
    ['a later incomplete segment', [0, 2, 3], { '1.log.swap': EMPTY, '2.log.cleaned': EMPTY }],
    ['an earlier deleted segment', [0, 2, 3], { '1.log.swap': EMPTY, '0.log.deleted': EMPTY }],
  ])('with %s leaves the offsets %j', async (_, offsets, files) => {
    const { disk, openInTurns, names } = directoryWith({ ...OLD, ...files });
    const log = await openInTurns({ isClean: true });
    expect([offsetsOf(log), names(/swap|cleaned|deleted/)]).toEqual([offsets, '']);
    expect(log.sizeInBytes).toBe(batchesAt(...offsets).length);
    log.closeWithoutFlush();
    expect(disk.openHandles).toBe(0);
  });

  test.each([
    ['undone', { '1.index.cleaned': EMPTY }, ['1.index.cleaned 1.log']],
    [
      'finished',
      { '1.txnindex': EMPTY },
      ['1.log 1.log.swap 1.txnindex', '1.log.swap', '1.log', '1.log'],
    ],
  ])('is %s in steps that each survive a power loss', async (_, files, expected) => {
    const { disk, openInTurns, names } = directoryWith({ ...OLD, '1.log.swap': EMPTY, ...files });
    const synced: string[] = [];
    disk.syncDir = async () => void synced.push(names(/^1/));
    await openInTurns({ isClean: true });
    expect(synced).toEqual(expected);
  });
});

test('temporary files are removed, and directories are ignored', () => {
  const { disk, open, names } = directoryWith({ 'partition.metadata.tmp': EMPTY });
  disk.makeDir(pathOf('5.log'));
  expect([open().endOffset, names()]).toEqual([0, '0.log 5.log']);
});

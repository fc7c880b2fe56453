import { wallMs } from '../../../src/base/times';
import { diskError } from '../../../src/platform/disk/disk-error';
import { buildBatch } from '../../../src/protocol/records/builder';
import { voterSet } from '../../../src/raft/core/voter-set';
import { BatchTooLargeError } from '../../../src/raft/listener';
import {
  CorruptMetadataError,
  eachBatch,
  fetchedBatches,
  leaderBatches,
  MAX_BATCH_BYTES,
  readBatch,
  readDataRecords,
} from '../../../src/raft/log/batches';
import {
  type AnyControlRecord,
  controlBatch,
  readControlBatch,
} from '../../../src/raft/log/control-records';
import { MetadataLog } from '../../../src/raft/log/metadata-log';
import { listSnapshots, SnapshotReader } from '../../../src/raft/log/snapshots';
import { TooManyOpenFilesError } from '../../../src/storage/errors';
import { writeFile } from '../../../src/storage/files/sync';
import { LogDir } from '../../../src/storage/log-dir/log-dir';
import { DEFAULT_QUORUM_SETTINGS } from '../../support/settings';
import { TestWorld } from '../../support/world';
import { endAt, keyOf, keyWithoutDirectory, voterOf } from '../core/messages';
import { stringSerde } from '../string-listener';
import {
  batchOf,
  createDisk,
  describeSnapshots,
  LOG,
  snapshotBatches,
  snapshotPath,
  writeSnapshot,
} from './files';

/** A segment has room for two short batches. */
const SETTINGS = { ...DEFAULT_QUORUM_SETTINGS, logSegmentBytes: 200 };
const MAGIC_POSITION = 16;

async function open(disk = createDisk(), settings = SETTINGS) {
  const world = new TestWorld();
  const machine = world.machine('one', disk);
  const dir = new LogDir('/data', keyOf(1).directoryId);
  const log = await world.outcome(MetadataLog.open(machine, dir, settings));
  return { world, disk, dir, log, lines: machine.lines };
}

/** The log has one record for each entry. */
async function openWithEpochs(...epochs: number[]) {
  const opened = await open();
  for (const [offset, epoch] of epochs.entries()) opened.log.append(batchOf(offset, epoch, 'a'));
  return opened;
}

const controlBatchAt = (baseOffset: number, ...records: AnyControlRecord[]) =>
  controlBatch(records, { baseOffset, epoch: 3, timestampMs: wallMs(0) });

function withByte(bytes: Buffer, position: number, value: number): Buffer {
  return Buffer.from(bytes).fill(value, position, position + 1);
}

describe('after a crash, the metadata log', () => {
  test('knows its epochs, has lost an incomplete batch, and is durable', async () => {
    const { disk } = await openWithEpochs(0, 1, 1, 2, 5, 6);
    const segment = `${LOG}/00000000000000000004.log`;
    const bytes = disk.readFile(segment);
    writeFile(disk, segment, withByte(bytes, bytes.length - 2, 0));
    disk.synced.length = 0;
    const view = (await open(disk)).log.view();
    expect(view.epochs.map(({ epoch, startOffset }) => `${epoch} from ${startOffset}`)).toEqual([
      '0 from 0',
      '1 from 1',
      '2 from 3',
      '5 from 4',
    ]);
    expect(view.endOffset).toBe(5);
    expect(disk.synced).toContain(segment);
  });

  test('starts where it was deleted, and needs a snapshot of the records before', async () => {
    const { disk, log } = await openWithEpochs(1, 2, 2, 2, 3, 3, 3);
    writeSnapshot(disk, endAt(2, 2));
    log.log.setHighWatermark(7);
    log.deleteBefore(endAt(2, 2));
    expect(log.log.startOffset).toBe(2);
    writeSnapshot(disk, endAt(1, 1));
    for (const suffix of ['.part', '.deleted'])
      writeFile(disk, snapshotPath(endAt(3, 2)) + suffix, Buffer.alloc(1));
    expect((await open(disk)).log.view()).toMatchObject({
      startOffset: 2,
      epochs: [
        { epoch: 2, startOffset: 2 },
        { epoch: 3, startOffset: 4 },
      ],
    });
    expect(describeSnapshots(disk)).toEqual(['2 complete']);
    disk.remove(snapshotPath(endAt(2, 2)));
    await expect(open(disk)).rejects.toThrow(CorruptMetadataError);
  });

  test.each([
    [endAt(2, 2), false],
    [endAt(3, 2), false],
    [endAt(4, 2), true],
    [endAt(2, 3), true],
  ])('that ends at 3 in epoch 2 is replaced by the snapshot %j: %s', async (id, isReplaced) => {
    const { disk } = await openWithEpochs(1, 2, 2);
    writeSnapshot(disk, endAt(1, 1));
    writeSnapshot(disk, id);
    const replaced = { startOffset: id.offset, end: id, epochs: [], snapshots: [id] };
    const kept = { startOffset: 0, end: endAt(3, 2), snapshots: [endAt(1, 1), id] };
    expect((await open(disk)).log.view()).toMatchObject(isReplaced ? replaced : kept);
  });

  test('has the voters of its latest snapshot and of the records after it', async () => {
    const { disk, log } = await open();
    const setOf = (id: number) => voterSet([voterOf(id)]);
    log.append(controlBatchAt(0, { kind: 'voters', voters: setOf(1) }));
    log.append(batchOf(1, 3, 'a'));
    log.append(batchOf(2, 3, 'b'));
    log.append(controlBatchAt(3, { kind: 'voters', voters: setOf(3) }));
    writeSnapshot(disk, endAt(0, 0));
    writeSnapshot(disk, endAt(1, 3));
    writeSnapshot(disk, endAt(2, 3), { kraftVersion: 1, voters: setOf(2) });
    const history = (await open(disk)).log.history(new Map());
    expect([0, 1, 2, 3].map((offset) => history.votersAt(offset))).toEqual([
      undefined,
      setOf(2),
      setOf(2),
      setOf(3),
    ]);
    expect(history.lastKraftVersion).toBe(1);
  });
});

describe('the metadata log', () => {
  test.each([false, true])(
    'is flushed when it closes, unless it may be corrupt (%s)',
    async (mayBeCorrupt) => {
      const { world, disk, log } = await openWithEpochs(1);
      disk.synced.length = 0;
      await world.outcome(log.close(mayBeCorrupt));
      expect([disk.synced.length === 0, disk.openHandles]).toEqual([mayBeCorrupt, 0]);
    },
  );

  test('appends nothing if it cannot open the segment for a later batch', async () => {
    const { disk, dir, log } = await openWithEpochs(1);
    const openFile = disk.open.bind(disk);
    disk.open = (path, mode) => {
      if (path.endsWith('2.log')) throw diskError('EMFILE', 'open', path);
      return openFile(path, mode);
    };
    const batches = Buffer.concat([1, 2, 3].map((offset) => batchOf(offset, 1, 'a')));
    expect(() => log.append(batches)).toThrow(TooManyOpenFilesError);
    expect([log.log.endOffset, dir.isOffline]).toEqual([1, false]);
    log.log.truncateTo = () => {
      throw diskError('EMFILE', 'open', LOG);
    };
    expect(() => log.append(batches)).toThrow();
    expect(dir.isOffline).toBe(true);
  });

  test('prefers the bootstrap snapshot to the file of older releases', async () => {
    const { disk, log } = await open();
    const { openHandles } = disk;
    expect(log.bootstrapRecords(stringSerde)).toBeUndefined();
    writeFile(disk, '/data/bootstrap.checkpoint', Buffer.concat(snapshotBatches()));
    writeSnapshot(disk, endAt(0, 0), { records: [] });
    expect(log.bootstrapRecords(stringSerde)).toEqual(['old']);
    writeSnapshot(disk, endAt(0, 0), { records: [['new']] });
    expect(log.bootstrapRecords(stringSerde)).toEqual(['new']);
    expect(disk.openHandles).toBe(openHandles);
  });

  test('finds the voters behind a batch that is larger than one read', async () => {
    const { log } = await open(createDisk(), DEFAULT_QUORUM_SETTINGS);
    const voters = voterSet([voterOf(1)]);
    log.append(batchOf(0, 3, 'x'.repeat(1_100_000)));
    log.append(controlBatchAt(1, { kind: 'voters', voters }));
    expect(log.history(new Map()).lastVoters).toEqual(voters);
  });

  test('hides its files from other users, and warns if it cannot', async () => {
    const makePrivate = jest.fn((path: string) => path === LOG);
    const disk = Object.assign(createDisk(), { makePrivate });
    await open(disk);
    expect(makePrivate.mock.calls).toEqual([[LOG]]);
    const path = '/data/bootstrap.checkpoint';
    writeFile(disk, path, Buffer.alloc(1));
    const { lines } = await open(disk);
    expect(lines.filter(({ level }) => level === 'warn')).toMatchObject([{ fields: { path } }]);
  });
});

describe('a snapshot file', () => {
  test('has the name that Kafka uses, and other names are ignored', () => {
    const disk = createDisk();
    const name = '00000000000000000120-0000000034.checkpoint';
    writeSnapshot(disk, endAt(120, 34));
    for (const other of [`0${name}`, `${name}.bak`, '120-34.checkpoint'])
      writeFile(disk, `${LOG}/${other}`, Buffer.alloc(1));
    disk.makeDir(snapshotPath(endAt(1, 1)));
    expect(listSnapshots(disk, LOG)).toEqual([{ name, id: endAt(120, 34), state: 'complete' }]);
  });

  test('has consecutive offsets from 0, and splits its records into batches', () => {
    const large = 'x'.repeat(300_000);
    const parts = snapshotBatches({
      kraftVersion: 1,
      records: [
        [large, 'a'],
        ['b', large],
      ],
    });
    const batches = parts.map((part) => readBatch(part, 0, part.length, stringSerde));
    expect(
      batches.map(({ baseOffset, lastOffset, epoch }) => `${baseOffset}-${lastOffset}@${epoch}`),
    ).toEqual(['0-1@3', '2-2@3', '3-4@3', '5-5@3', '6-6@3']);
    expect(batches.flatMap(({ records }) => records)).toEqual([large, 'a', 'b', large]);
  });

  const header = controlBatchAt(0, { kind: 'snapshot-header', lastContainedLogTimestampMs: 0 });
  const data = batchOf(1, 3, 'a');
  const footer = controlBatchAt(2, { kind: 'snapshot-footer' });

  test.each([
    ['no bytes', []],
    ['data before the header', [data, header, footer]],
    ['only a footer', [footer]],
    ['no footer', [header, data]],
    ['a truncated batch', [header, data, footer.subarray(0, -1)]],
    ['bytes after the footer', [header, data, footer, Buffer.alloc(5)]],
    ['a negative length', [header, withByte(data, 8, 0x80), footer]],
    ['a huge length', [header, withByte(data, 8, 0x7f), footer]],
    ['an old format', [header, withByte(data, MAGIC_POSITION, 1), footer]],
    ['a wrong CRC', [header, withByte(data, data.length - 2, 0), footer]],
  ])('with %s is corrupt', async (_, parts) => {
    const { disk, log } = await open();
    const { openHandles } = disk;
    writeFile(disk, snapshotPath(endAt(0, 0)), Buffer.concat(parts));
    expect(() => log.bootstrapRecords(stringSerde)).toThrow(CorruptMetadataError);
    expect(disk.openHandles).toBe(openHandles);
  });

  test('keeps voters with and without a directory', () => {
    const disk = createDisk();
    const id = endAt(5, 3);
    const voters = voterSet([voterOf(1), voterOf(2, { key: keyWithoutDirectory(2) })]);
    writeSnapshot(disk, id, { kraftVersion: 1, voters });
    expect(new SnapshotReader(disk, snapshotPath(id), id).head.quorum.voters).toEqual({
      offset: 4,
      set: voters,
    });
  });
});

describe('batches', () => {
  const first = batchOf(5, 3, 'a', 'b');
  const second = batchOf(7, 3, 'c');

  test.each([
    ['is incomplete', [second.subarray(0, -1)]],
    ['has a wrong CRC', [withByte(second, second.length - 2, 0), second]],
    ['has an old format', [withByte(second, MAGIC_POSITION, 1), second]],
  ])('of a response are copied up to the first that %s', (_, rest) => {
    const response = Buffer.concat([first, ...rest]);
    const batches = fetchedBatches(response);
    response.fill(0);
    expect(batches).toEqual([
      { baseOffset: 5, lastOffset: 6, epoch: 3, bytes: first, records: {} },
    ]);
  });

  test('of the log are corrupt if they are incomplete or lack a value', () => {
    expect(() => eachBatch(first.subarray(0, -1), () => undefined)).toThrow(CorruptMetadataError);
    const tombstone = buildBatch([{ timestamp: 0, value: null }], {});
    expect(() => readDataRecords(tombstone, 0, stringSerde)).toThrow(CorruptMetadataError);
  });

  test('of a leader have at most 8 MiB, and each record at most half of that', () => {
    const serde = {
      encode: (size: number) => Buffer.alloc(size),
      decode: (value: Uint8Array) => value.length,
    };
    const options = { baseOffset: 0, epoch: 1, timestampMs: wallMs(0), maxRecordsPerBatch: 2 };
    const half = MAX_BATCH_BYTES / 2;
    expect(leaderBatches([1, half], serde, options)).toHaveLength(1);
    expect(() => leaderBatches([1, half + 1], serde, options)).toThrow(BatchTooLargeError);
    expect(() => leaderBatches([half, half], serde, options)).toThrow(BatchTooLargeError);
  });

  test('record a leader change with its voters', () => {
    const batch = controlBatchAt(5, {
      kind: 'leader-change',
      leaderId: 2,
      voters: [1, 2],
      grantingVoters: [2],
    });
    const message = {
      leaderId: 2,
      voters: [{ voterId: 1 }, { voterId: 2 }],
      grantingVoters: [{ voterId: 2 }],
    };
    expect([...readControlBatch(batch, 0)]).toMatchObject([
      { offset: 5, control: { type: 'leader-change', message } },
    ]);
  });
});

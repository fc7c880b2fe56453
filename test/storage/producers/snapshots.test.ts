import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { parseSegmentFile } from '../../../src/storage/files/names';
import { decodeSnapshot, ProducerSnapshots } from '../../../src/storage/producers/snapshots';
import type {
  BatchMetadata,
  ProducerStateEntry,
} from '../../../src/storage/producers/state-manager';

const state = (producerId: number, batches: readonly BatchMetadata[]): ProducerStateEntry => ({
  producerId,
  producerEpoch: 3,
  coordinatorEpoch: -1,
  lastTimestamp: batches.at(-1)?.timestamp ?? 77,
  currentTxnFirstOffset: -1,
  batches: [...batches],
});

const batchAt = (sequence: number): BatchMetadata => ({
  lastSequence: sequence + 1,
  lastOffset: 100 + sequence,
  offsetDelta: 1,
  timestamp: 1000 + sequence,
});

function snapshots(): { readonly snapshots: ProducerSnapshots; readonly bytes: () => Buffer } {
  const disk = memoryDisk();
  disk.makeDir('/log');
  const made = new ProducerSnapshots(disk, '/log', []);
  return { snapshots: made, bytes: () => disk.readFile(made.pathOf(50)) };
}

test('a snapshot contains every batch that a producer can send again', () => {
  const states = [state(1, [0, 2, 4, 6, 8].map(batchAt)), state(2, []), state(3, [batchAt(9)])];
  const one = snapshots();
  one.snapshots.write(50, states);
  expect(one.snapshots.read(50)).toEqual(states);
});

test('the last entry of a producer is its newest batch, which is the one that Kafka uses', () => {
  const one = snapshots();
  one.snapshots.write(50, [state(1, [0, 2, 4].map(batchAt))]);
  const bytes = one.bytes();
  expect(bytes.readInt32BE(6)).toBe(3);
  const last = bytes.length - 46;
  expect(Number(bytes.readBigInt64BE(last))).toBe(1);
  expect(bytes.readInt32BE(last + 10)).toBe(batchAt(4).lastSequence);
  expect(Number(bytes.readBigInt64BE(last + 14))).toBe(batchAt(4).lastOffset);
});

test('a corrupt snapshot is ignored', () => {
  const disk = memoryDisk();
  disk.makeDir('/log');
  const made = new ProducerSnapshots(disk, '/log', []);
  made.write(50, [state(1, [batchAt(0)])]);
  const file = disk.open(made.pathOf(50), 'write');
  file.write([Buffer.from([0xff])], 20);
  file.close();
  expect(made.read(50)).toBeUndefined();
});

test('a snapshot has the format of Kafka', () => {
  const one = snapshots();
  one.snapshots.write(50, [state(7, [batchAt(1)])]);
  const bytes = one.bytes();
  expect(bytes.toString('hex')).toBe(
    '0001' + // version
      bytes.subarray(2, 6).toString('hex') + // CRC-32C, which reading checks
      '00000001' +
      '0000000000000007' + // producer id
      '0003' +
      '00000002' + // last sequence
      '0000000000000065' + // last offset
      '00000001' + // offset delta
      '00000000000003e9' +
      'ffffffff' + // coordinator epoch
      'ffffffffffffffff', // no transaction
  );
});

test('a corrupt snapshot is recognized, wherever the corruption is', () => {
  const disk = memoryDisk();
  disk.makeDir('/log');
  const written = new ProducerSnapshots(disk, '/log', []);
  written.write(50, [state(7, [batchAt(1)])]);
  const path = written.pathOf(50);
  const sound = disk.readFile(path);
  for (let at = 0; at < sound.length; at++) {
    const corrupt = Buffer.from(sound);
    corrupt[at] = (corrupt[at] as number) ^ 1;
    disk.open(path, 'write').write([corrupt], 0);
    expect(written.read(50)).toBeUndefined();
  }
  disk.open(path, 'write').truncate(20);
  expect(written.read(50)).toBeUndefined();
});

test('only the snapshots at the start of a segment and the newest one after them are kept', () => {
  const disk = memoryDisk();
  disk.makeDir('/log');
  const written = new ProducerSnapshots(disk, '/log', []);
  for (const offset of [5, 10, 12, 20, 25, 30]) written.write(offset, []);
  written.removeStray([0, 10, 20].map((baseOffset) => ({ baseOffset })));
  expect(written.offsets).toEqual([10, 20, 30]);
  const files = disk.list('/log').map(({ name }) => parseSegmentFile(name)?.offset);
  expect(new Set(files)).toEqual(new Set([10, 20, 30]));
  written.removeStray([10, 40].map((baseOffset) => ({ baseOffset })));
  expect(written.offsets).toEqual([10]);
});

test('a snapshot keeps a transaction at offset 0, and the epoch and time of the last marker', () => {
  const batches = [{ ...batchAt(0), lastOffset: 0, offsetDelta: 0 }, batchAt(2)];
  const fields = { currentTxnFirstOffset: 0, coordinatorEpoch: 4, lastTimestamp: 9000 };
  const one = snapshots();
  one.snapshots.write(50, [{ ...state(1, batches), ...fields }]);
  expect(one.snapshots.read(50)).toMatchObject([
    { ...fields, batches: [batches[0], { lastOffset: 102 }] },
  ]);
});

test('a producer without batches has the sequence and the offset -1, as in Kafka', () => {
  const one = snapshots();
  one.snapshots.write(50, [state(1, [])]);
  expect([one.bytes().readInt32BE(20), Number(one.bytes().readBigInt64BE(24))]).toEqual([-1, -1]);
});

test('at most the last five batches of the last epoch are read from a snapshot', () => {
  const batches = [0, 2, 4, 6, 8, 10].map(batchAt);
  const bumped = { ...state(2, [batchAt(0)]), producerEpoch: 4 };
  const one = snapshots();
  one.snapshots.write(50, [state(1, batches), state(2, batches), bumped]);
  expect(one.snapshots.read(50)).toEqual([state(1, batches.slice(1)), bumped]);
});

test('a snapshot without producers is valid, and a shorter one is not', () => {
  const one = snapshots();
  one.snapshots.write(50, []);
  expect(decodeSnapshot(one.bytes())).toEqual([]);
  for (const length of [0, 9])
    expect(decodeSnapshot(one.bytes().subarray(0, length))).toBeUndefined();
});

test('snapshots are listed once each and by offset, in whatever order they appear', () => {
  const disk = memoryDisk();
  disk.makeDir('/log');
  const found = new ProducerSnapshots(disk, '/log', [100, 9]);
  expect(found.latest).toBe(100);
  for (const offset of [20, 100, 15]) found.write(offset, []);
  found.remove(21);
  expect(found.offsets).toEqual([9, 15, 20, 100]);
  found.remove(100);
  found.removeStray([0, 9, 20].map((baseOffset) => ({ baseOffset })));
  expect(found.offsets).toEqual([9, 20]);
});

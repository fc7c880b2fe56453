/** What compaction decides for single batches and records. */
import { wallMs } from '../../../src/base/times';
import { batchPositions } from '../../../src/protocol/records/batches';
import { buildBatch } from '../../../src/protocol/records/builder';
import { readAllRecords } from '../../../src/protocol/records/record';
import {
  ABORTED,
  BatchClassifier,
  KEEPS_HEADER,
  UNUSED_MARKER,
} from '../../../src/storage/cleaner/batch-classifier';
import { OffsetMap, SLOT_BYTES } from '../../../src/storage/cleaner/offset-map';
import { collectKeysTask, filterRecordsTask } from '../../../src/storage/cleaner/record-filter';
import { batchBy, batchOf, headersOf, markerBy, range, StorageFixture } from '../support';
import { keyedBatch, textOf } from './support';

function newMap(capacity: number) {
  const slots = capacity + 1;
  return { memory: new SharedArrayBuffer(slots * SLOT_BYTES), slots, capacity };
}

test('a full offset map has the newest offset of each key, until it is cleared', () => {
  const map = new OffsetMap(newMap(20));
  const keys = range(0, 20).map((number) => Buffer.from(`key ${number}`));
  expect(keys.map((key) => map.put(key, 0))).not.toContain(false);
  expect(keys.map((key, index) => map.put(key, index * 2 ** 40))).not.toContain(true);
  expect(keys.map((key) => map.get(key) / 2 ** 40)).toEqual(range(0, 20));
  expect(map.get(Buffer.from('unknown'))).toBe(-1);
  map.clear();
  expect(keys.filter((key) => map.get(key) !== -1)).toEqual([]);
});

describe('classifying', () => {
  const data = (producerId: number, epoch = 0) =>
    batchBy(producerId, epoch, 0, 1, 1, { isTransactional: true });

  function logWith(batches: readonly Buffer[]) {
    const log = new StorageFixture().create();
    for (const bytes of batches) log.appendAsLeader(bytes, 0, 'coordinator');
    return log;
  }

  test.each(['at once', 'one by one'])(
    'batches %s finds aborted records and unused markers',
    (how) => {
      const rows = [
        [batchBy(7, 0, 0), 0],
        [markerBy(7, 0, 'abort', 0), UNUSED_MARKER],
        [data(7), 0],
        [markerBy(7, 0, 'commit', 0), 0],
        [data(7), ABORTED],
        [data(8), 0],
        [data(7), ABORTED],
        [markerBy(7, 0, 'abort', 0), 0],
        [data(7), 0],
        [markerBy(7, 0, 'commit', 0), 0],
        [markerBy(7, 0, 'commit', 0), UNUSED_MARKER],
        [data(7), ABORTED],
      ] as const;
      const batches = rows.map(([bytes]) => bytes);
      const log = logWith([...batches, markerBy(7, 0, 'abort', 0)]);
      const classifier = new BatchClassifier(log, new Map());
      const chunks = how === 'at once' ? [Buffer.concat(batches)] : batches;
      const results = chunks.map((bytes) => classifier.classify(bytes));
      expect(results.flatMap(({ flags }) => [...flags])).toEqual(rows.map(([, flags]) => flags));
      expect(results.flatMap(({ aborted }) => aborted)).toMatchObject([
        { firstOffset: 4, lastOffset: 7 },
      ]);
    },
  );

  test('keeps the last batch or marker of each producer, and the last committed batch', () => {
    const rows = [
      [data(7), false],
      [data(7), true],
      [markerBy(7, 0, 'commit', 0), false],
      [batchOf(1), true],
      [data(8), false],
      [markerBy(8, 1, 'commit', 0), false],
      [markerBy(8, 2, 'commit', 0), true],
    ] as const;
    const batches = rows.map(([bytes]) => bytes);
    const log = logWith(batches);
    log.setHighWatermark(4);
    const classifier = new BatchClassifier(log, log.lastRecordsOfProducers());
    const { flags } = classifier.classify(Buffer.concat(batches));
    expect([...flags].map((flag) => (flag & KEEPS_HEADER) !== 0)).toEqual(
      rows.map(([, isKept]) => isKept),
    );
  });
});

function inputFor(bytes: Buffer, flags: number, firstDirtyOffset: number) {
  return {
    bytes,
    flags: Uint8Array.of(flags),
    map: newMap(3),
    firstDirtyOffset,
    maxRecordBytes: 1000,
  };
}

describe('collecting keys', () => {
  test.each([
    ['a=1 a=2 =3 b', 0, { keyCount: 2 }],
    ['a=1 b=1 c=1', 0, { keyCount: 3 }],
    ['a=1 b=1 c=1 d=1', 0, { keyCount: 3, fullAt: 3 }],
    ['a=1 b=1 c=1 d=1', 3, { keyCount: 1 }],
    ['a=1 b=1 c=1 d=1', 4, { keyCount: 0 }],
  ])('of %s from offset %i returns %j', (text, firstDirtyOffset, expected) => {
    const input = inputFor(keyedBatch(text, 1), 0, firstDirtyOffset);
    expect(collectKeysTask.work({ ...input, keyCount: undefined })).toEqual(expected);
  });

  test.each([
    [undefined, 0, -1],
    [1, 1, 9],
  ])(
    'ignores markers, and clears the map only at the start (earlier keys: %s)',
    (keyCount, ...expected) => {
      const input = inputFor(markerBy(7, 0, 'commit', 0), 0, 0);
      const map = new OffsetMap(input.map);
      map.put(Buffer.from('a'), 9);
      const collected = collectKeysTask.work({ ...input, keyCount });
      expect([collected.keyCount, map.get(Buffer.from('a'))]).toEqual(expected);
    },
  );
});

describe('filtering', () => {
  /** The time is 1000, delete.retention.ms is 500, and the key `old` has a newer record. */
  function filter(bytes: Buffer, { flags = 0, firstDirtyOffset = 9, mapEndOffset = 10 } = {}) {
    const input = inputFor(bytes, flags, firstDirtyOffset);
    new OffsetMap(input.map).put(Buffer.from('old'), 9);
    const rules = { mapEndOffset, now: wallMs(1000), deleteRetentionMs: 500 };
    const kept = Buffer.from(filterRecordsTask.work({ ...input, ...rules }));
    const records = batchPositions(kept).flatMap((at) => readAllRecords(kept, at));
    return { kept, records, header: headersOf(kept)[0] };
  }

  test.each([
    ['old a=1', {}, {}, 'a=1', undefined],
    ['a b=1', {}, {}, 'a b=1', 1500n],
    ['old=1 a', { deleteHorizonMs: 1001 }, {}, 'a', 1001n],
    ['a b=1', { deleteHorizonMs: 1000 }, {}, 'b=1', 1000n],
    ['a', { deleteHorizonMs: 1000 }, { firstDirtyOffset: 1 }, '', undefined],
    ['a', { deleteHorizonMs: 1000 }, { firstDirtyOffset: 0 }, 'a', 1500n],
    ['=1 =2', {}, { mapEndOffset: 1 }, 'null=2', undefined],
  ])(
    '%s with %j and %j leaves "%s" with the delete horizon %s',
    (text, batch, rules, ...expected) => {
      const { records, header } = filter(keyedBatch(text, 1, batch), rules);
      expect([records.map(textOf).join(' '), header?.deleteHorizonMs]).toEqual(expected);
    },
  );

  test.each([
    ['used', 1, 0, 1000],
    ['unused', 1, UNUSED_MARKER, 1001],
    ['unused and expired', 0, UNUSED_MARKER, 1000],
  ])(
    'a dirty marker that is %s leaves %i batches, whatever its key is',
    (_, count, flags, deleteHorizonMs) => {
      const marker = keyedBatch('old=1', 1, { isControl: true, deleteHorizonMs });
      expect(filter(marker, { flags, firstDirtyOffset: 0 }).kept).toEqual(
        count === 1 ? marker : Buffer.alloc(0),
      );
    },
  );

  test('gives a batch the first and the greatest timestamp of its remaining records', () => {
    const records = Object.entries({ old: 9, a: 5, b: 7, c: 6 }).map(([key, timestamp]) => ({
      key,
      timestamp,
      value: '1',
    }));
    expect(filter(buildBatch(records)).header).toMatchObject({
      baseTimestamp: 5n,
      maxTimestamp: 7n,
      recordCount: 3,
    });
  });

  test('leaves an empty batch without a codec and a delete horizon', () => {
    const bytes = keyedBatch('a b', 7, { deleteHorizonMs: 1, compression: 'gzip' });
    expect(filter(bytes, { flags: KEEPS_HEADER }).header).toMatchObject({
      lastOffset: 1,
      recordCount: 0,
      compression: 'none',
      deleteHorizonMs: undefined,
      baseTimestamp: -1n,
      maxTimestamp: 7n,
    });
  });
});

/** The records of a dead-letter topic. The headers are those of Kafka 4.4. */
import { type BatchOptions, buildBatch } from '../../src/protocol/records/builder';
import { buildTransactionMarker } from '../../src/protocol/records/control';
import { readAllRecords } from '../../src/protocol/records/record';
import { buildDeadLetterBatch } from '../../src/share/dead-letters';

const COMMON_INPUT = { groupId: 'g', topic: 't', partition: 3, timestamp: 99 };
const headers = [{ key: 'own', value: 'header' }];
const batchOf = (values: string[], options: BatchOptions = {}) =>
  buildBatch(
    values.map((value) => ({ timestamp: 1, key: 'key', value, headers })),
    options,
  );

function lettersOf(offsets: number[], source?: Buffer[], maxBytes = 1_000_000) {
  const { batch, count, missingCopies } = buildDeadLetterBatch({
    ...COMMON_INPUT,
    records: offsets.map((offset) => ({ offset, deliveryCount: 2, cause: 'rejected' })),
    source: source && Buffer.concat(source),
    maxBytes,
  });
  const letters = readAllRecords(batch);
  expect(letters).toHaveLength(count);
  const values = letters.map(({ value }) => value?.toString());
  return { letters, values, missingCopies, bytes: batch.length };
}

test('a dead letter has the current time and six headers, but not those of the original', () => {
  const [letter] = lettersOf([0], [batchOf(['a'])]).letters;
  expect([letter?.timestamp, String(letter?.key)]).toEqual([99, 'key']);
  expect(letter?.headers.map(({ key, value }) => `${key}=${value}`)).toEqual([
    '__dlq.errors.topic=t',
    '__dlq.errors.partition=3',
    '__dlq.errors.offset=0',
    '__dlq.errors.group=g',
    '__dlq.errors.delivery.count=2',
    '__dlq.errors.message=Offset rejected by client.',
  ]);
});

test('no copies count as missing if the group has disabled them', () => {
  expect(lettersOf([4])).toMatchObject({ values: [undefined], missingCopies: 0 });
});

test('copies come from the right records. Markers and gaps get dead letters without one', () => {
  const producer = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, timestampMs: 1 };
  const source = [
    buildTransactionMarker({ ...producer, type: 'commit' }),
    batchOf(['a', 'b', 'c'], { baseOffset: 1, compression: 'gzip' }),
    batchOf(['skipped'], { baseOffset: 4 }),
    batchOf(['d'], { baseOffset: 7, lastOffset: 8 }),
  ];
  expect(lettersOf([0, 1, 3, 5, 7, 8, 9], source)).toMatchObject({
    values: [undefined, 'a', 'c', undefined, 'd', undefined, undefined],
    missingCopies: 4,
  });
});

test('no batch exceeds max.message.bytes, and a copy is left out only if it cannot fit', () => {
  const value = 'x'.repeat(500);
  const source = [batchOf([value, value, value])];
  const { bytes: alone } = lettersOf([0], source);
  for (let maxBytes = 300; maxBytes < 2_500; maxBytes += 13) {
    expect(lettersOf([0, 1, 2], source, maxBytes).bytes).toBeLessThanOrEqual(maxBytes);
  }
  expect(lettersOf([0, 1], source, alone).values).toEqual([value]);
  expect(lettersOf([0], source, alone - 1)).toMatchObject({ missingCopies: 1 });
});

test('a batch is not decompressed beyond max.message.bytes', () => {
  const source = [
    batchOf(['a', 'b', 'x'.repeat(20_000)], { compression: 'gzip' }),
    batchOf(['c'], { baseOffset: 3 }),
  ];
  expect(lettersOf([0, 1, 3], source, 10_000).values).toEqual([undefined, undefined, 'c']);
});

test('a copy is left out if its codec is not available', () => {
  const source = batchOf(['a'], { compression: 'lz4' });
  const missing = jest.replaceProperty(globalThis as { WebAssembly?: unknown }, 'WebAssembly', 0);
  try {
    jest.isolateModules(() => {
      const { buildDeadLetterBatch: build } = require('../../src/share/dead-letters');
      const records = [{ offset: 0, deliveryCount: 2, cause: 'rejected' }];
      const built = build({ ...COMMON_INPUT, records, source, maxBytes: 1000 });
      expect(built).toMatchObject({ count: 1, missingCopies: 1 });
    });
  } finally {
    missing.restore();
  }
});

/** Random batches and changes to them, for the tests of records. */
import type * as Fs from 'node:fs';
import fc from 'fast-check';
import * as batch from '../../../src/protocol/records/batch';
import {
  type BatchOptions,
  type buildBatch,
  type RecordIn,
  wrapRecords,
} from '../../../src/protocol/records/builder';
import { decompressedRecords, readAllRecords } from '../../../src/protocol/records/record';

const INT64 = { min: -(2n ** 63n), max: 2n ** 63n - 1n };

/** Null, empty, short and long values, compressible or not. */
const anyBytes: fc.Arbitrary<Buffer | null> = fc.oneof(
  fc.constant(null),
  fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)),
  fc
    .tuple(fc.nat({ max: 400 }), fc.string({ minLength: 1, maxLength: 5 }))
    .map(([times, text]) => Buffer.from(text.repeat(times))),
);

const anyTimestamp: fc.Arbitrary<bigint> = fc.oneof(
  { weight: 6, arbitrary: fc.bigInt({ min: 1_700_000_000_000n, max: 1_700_000_100_000n }) },
  { weight: 1, arbitrary: fc.constantFrom(-1n, 0n, INT64.min, INT64.max, 2n ** 53n + 1n) },
  { weight: 1, arbitrary: fc.bigInt(INT64) },
);

const anyRecord: fc.Arbitrary<RecordIn> = fc.record({
  timestamp: anyTimestamp,
  key: anyBytes,
  value: anyBytes,
  headers: fc.array(fc.record({ key: fc.string({ unit: 'grapheme' }), value: anyBytes }), {
    maxLength: 3,
  }),
});

export const anyRecords = fc.array(anyRecord, { minLength: 1, maxLength: 20 });

export const anyCompression = fc.constantFrom(...batch.COMPRESSION_TYPES);

/** Producer fields that clients can send: none, idempotent or transactional. */
export const anyProducer: fc.Arbitrary<BatchOptions> = fc.oneof(
  fc.constant({}),
  // kafkajs without idempotence.
  fc.constant({ producerId: -1, producerEpoch: 0, baseSequence: 0 }),
  fc.record({
    producerId: fc.maxSafeNat(),
    producerEpoch: fc.nat({ max: 32767 }),
    baseSequence: fc.nat({ max: batch.MAX_SEQUENCE }),
    isTransactional: fc.boolean(),
  }),
);

/** Everything that a consumer sees of a batch. */
export const contents = (bytes: Uint8Array, position = 0) =>
  readAllRecords(bytes, position).map((record) => ({
    offset: record.offset,
    timestamp: record.exactTimestamp,
    key: record.key,
    value: record.value,
    headers: record.headers,
  }));

/** The same for the input of `buildBatch`. */
export const given = (records: readonly RecordIn[], baseOffset = 0) =>
  records.map((record, index) => ({
    offset: baseOffset + index,
    timestamp: record.timestamp,
    key: record.key,
    value: record.value,
    headers: record.headers,
  }));

/** Replaces the (uncompressed) records and header fields of a batch, and updates its CRC. */
export function rewrite(
  whole: Buffer,
  change: (payload: Buffer) => Buffer,
  fields: Partial<batch.BatchHeaderFields> = {},
): Buffer {
  const header = batch.readBatchHeader(whole, 0);
  const { bytes, start, end } = decompressedRecords(whole, 0, 1e8);
  const payload = change(Buffer.from(bytes.subarray(start, end)));
  return wrapRecords(payload, { ...header, ...fields }, header.compression ?? 'none');
}

/** The next attempt to read the WebAssembly module of a codec fails with this error code. */
export function failNextCodecRead(code: string): void {
  const fs: typeof Fs = require('node:fs');
  const { readFileSync } = fs;
  const spy = jest.spyOn(fs, 'readFileSync').mockImplementation((path, options) => {
    if (!String(path).endsWith('.wasm')) return readFileSync(path, options);
    spy.mockRestore();
    throw Object.assign(new Error(`${code}: open '${path}'`), { code });
  });
}

/** Like `buildBatch`, but the caller's modules do not load the codec. */
export const buildBatchInIsolation: typeof buildBatch = (...args) => {
  let built: Buffer = Buffer.alloc(0);
  jest.isolateModules(() => {
    built = require('../../../src/protocol/records/builder').buildBatch(...args);
  });
  return built;
};

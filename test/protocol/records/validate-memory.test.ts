/** A validation on a worker thread leaves no large buffer behind. */
import { randomBytes } from 'node:crypto';
import vm from 'node:vm';
import zlib from 'node:zlib';
import { claimProcess } from '../../../src/base/own-process';
import { wallMs } from '../../../src/base/times';
import type { CompressionType } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { collectIfDue } from '../../../src/protocol/records/compression/garbage';
import {
  type AcceptedBatch,
  type ValidationSettings,
  validateAppendTask,
} from '../../../src/protocol/records/validate';

const VALUE_BYTES = 100_000;
const SETTINGS: ValidationSettings = {
  isCompacted: false,
  maxMessageBytes: 1 << 20,
  segmentBytes: 1 << 30,
  compressionType: 'producer',
  timestampType: 'CreateTime',
  timestampBeforeMaxMs: 0n,
  timestampAfterMaxMs: 0n,
  maxDecompressedBytes: 1 << 24,
  maxRecordBytes: Infinity,
};

beforeAll(claimProcess);
afterEach(() => jest.restoreAllMocks());

function work(
  compression: CompressionType,
  settings: Partial<ValidationSettings>,
  value = randomBytes(VALUE_BYTES),
) {
  const records = new Uint8Array(buildBatch([{ timestamp: 0, value }], { compression }));
  const input = { records, settings: { ...SETTINGS, ...settings }, nowMs: wallMs(0) };
  return { records, result: validateAppendTask.work(input) };
}

test.each(['producer', 'uncompressed', 'zstd'] as const)(
  'with compression.type=%s, the batch moves back without a copy, and the output of gzip is freed',
  (compressionType) => {
    const decompress = jest.spyOn(zlib, 'gunzipSync');
    const { result } = work('gzip', { compressionType });
    expect(decompress.mock.results[0]?.value.length).toBe(0);
    const { batch } = result as AcceptedBatch;
    expect(batch.length).toBeGreaterThan(VALUE_BYTES);
    expect(validateAppendTask.outputTransferList(result)[0] === batch.buffer).toBe(true);
  },
);

test("a small batch is copied back, because it can be part of Node's pool", () => {
  const { result } = work('gzip', { compressionType: 'uncompressed' }, randomBytes(10));
  expect(validateAppendTask.outputTransferList(result)).toEqual([]);
});

test.each([
  ['rebuilt', { compressionType: 'uncompressed' }],
  ['rejected', { isCompacted: true }],
] as const)('the input of a batch that is %s is freed', (_how, settings) => {
  expect(work('lz4', settings).records.length).toBe(0);
});

test('a rebuilt batch that is too large makes the thread collect its garbage', () => {
  const collector = jest.fn();
  jest.spyOn(vm, 'runInNewContext').mockReturnValue(collector);
  const settings = { compressionType: 'uncompressed', maxMessageBytes: 100_000 } as const;
  expect(work('lz4', settings, Buffer.alloc(8_000_000)).result.outcome).toBe('rejected');
  collectIfDue('major');
  expect(collector).toHaveBeenCalledTimes(1);
});

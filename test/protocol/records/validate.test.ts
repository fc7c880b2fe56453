import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { wallMs } from '../../../src/base/times';
import { Errors } from '../../../src/protocol/errors';
import * as batch from '../../../src/protocol/records/batch';
import { buildBatch, type RecordIn } from '../../../src/protocol/records/builder';
import { compressGzip } from '../../../src/protocol/records/compression/gzip';
import {
  type AcceptedBatch,
  checkFraming,
  type RejectedBatch,
  receiveOffloaded,
  type ValidationOutcome,
  type ValidationSettings,
  validateAppend,
  validateAppendTask,
} from '../../../src/protocol/records/validate';
import { type Walk, walkRecords } from '../../../src/protocol/records/walk';
import { anyCompression, anyProducer, anyRecords, contents, given, rewrite } from './support';

fc.configureGlobal({ seed: 27 });

const NOW = wallMs(1_700_000_000_000);
const LONG_MAX = 2n ** 63n - 1n;

/** Kafka's defaults. */
const DEFAULTS: ValidationSettings = {
  isCompacted: false,
  maxMessageBytes: 1_048_588,
  segmentBytes: 1 << 30,
  compressionType: 'producer',
  timestampType: 'CreateTime',
  timestampBeforeMaxMs: LONG_MAX,
  timestampAfterMaxMs: 3_600_000n,
  maxDecompressedBytes: 1 << 24,
  maxRecordBytes: Infinity,
};

interface Options extends Partial<ValidationSettings> {
  readonly produceVersion?: number;
}

/** Validates a copy of the batch as Produce does, on the event loop or with the worker task. */
function validate(
  records: Buffer,
  { produceVersion = 9, ...settings }: Options = {},
): ValidationOutcome {
  const framingError = checkFraming(records, produceVersion);
  if (framingError !== undefined) return framingError;
  const all = { ...DEFAULTS, ...settings };
  const outcome = validateAppend(Buffer.from(records), all, NOW);
  if (outcome.outcome !== 'offload') return outcome;
  const input = structuredClone({ records: new Uint8Array(records), settings: all, nowMs: NOW });
  return receiveOffloaded(structuredClone(validateAppendTask.work(input)), NOW);
}

function accepted(records: Buffer, settings: Options = {}): AcceptedBatch {
  const outcome = validate(records, settings);
  if (outcome.outcome !== 'accepted') throw new Error(`rejected: ${outcome.message}`);
  return outcome;
}

function rejected(records: Buffer, settings: Options = {}): RejectedBatch {
  const outcome = validate(records, settings);
  if (outcome.outcome !== 'rejected') throw new Error('accepted');
  return outcome;
}

const codeOf = (records: Buffer, settings: Options = {}) => rejected(records, settings).errorCode;

const RECORDS: RecordIn[] = [
  { timestamp: NOW - 5, key: 'a', value: 'first' },
  { timestamp: NOW, key: 'b', value: 'the second', headers: [{ key: 'h', value: 'x' }] },
  { timestamp: NOW - 9, key: null, value: null },
];
const WHOLE = buildBatch(RECORDS);

/** The batch with a changed header and a matching CRC. */
const withHeader = (fields: Partial<batch.BatchHeaderFields>, base = WHOLE) =>
  rewrite(base, (same) => same, fields);

describe('a batch as clients send it', () => {
  test('is accepted as it is: the same memory, the same bytes', () => {
    const records = Buffer.from(WHOLE);
    const outcome = validateAppend(records, DEFAULTS, NOW) as AcceptedBatch;
    expect(outcome).toMatchObject({
      outcome: 'accepted',
      isRebuilt: false,
      recordCount: 3,
      maxTimestamp: NOW,
      offsetDeltaOfMaxTimestamp: 1,
      logAppendTimeMs: -1,
    });
    expect(outcome.batch.buffer).toBe(records.buffer);
    expect(outcome.batch.equals(WHOLE)).toBe(true);
  });

  test('is accepted with any options of the builder', () => {
    const anyTarget = fc.constantFrom(
      ...(['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'] as const),
    );
    fc.assert(
      fc.property(
        anyRecords,
        anyCompression,
        anyProducer,
        anyTarget,
        (records, compression, options, target) => {
          const whole = buildBatch(records, { ...options, compression });
          const outcome = accepted(whole, {
            compressionType: target,
            timestampAfterMaxMs: LONG_MAX,
          });
          const expected =
            target === 'producer' ? compression : target === 'uncompressed' ? 'none' : target;
          expect(batch.compression(outcome.batch, 0)).toBe(expected);
          expect(outcome.isRebuilt).toBe(expected !== compression);
          expect(batch.hasValidCrc(outcome.batch, 0)).toBe(true);
          expect(contents(outcome.batch)).toEqual(given(records));
          expect(fieldsThatStay(outcome.batch)).toEqual(fieldsThatStay(whole));
          if (!outcome.isRebuilt) expect(outcome.batch.equals(whole)).toBe(true);
        },
      ),
      { numRuns: 150 },
    );
  });

  test('keeps epoch 0 and sequence 0 without a producer id, as kafkajs sends it', () => {
    const whole = buildBatch(RECORDS, { producerId: -1, producerEpoch: 0, baseSequence: 0 });
    for (const compressionType of ['producer', 'gzip'] as const) {
      const { batch: stored } = accepted(whole, { compressionType });
      expect(batch.producerId(stored, 0)).toBe(-1);
      expect(batch.producerEpoch(stored, 0)).toBe(0);
      expect(batch.baseSequence(stored, 0)).toBe(0);
    }
  });

  test('gets the correct maximum timestamp', () => {
    const wrong = withHeader({ maxTimestamp: 17n });
    const { batch: stored, maxTimestamp } = accepted(wrong);
    expect(maxTimestamp).toBe(NOW);
    expect(batch.maxTimestamp(stored, 0)).toBe(NOW);
    expect(batch.hasValidCrc(stored, 0)).toBe(true);
  });

  describe('with wrong offsets', () => {
    const records = RECORDS.map((record) => ({ ...record, timestamp: 7 }));
    const disordered = (compression: batch.CompressionType) =>
      rewrite(buildBatch(records, { compression }), zeroOffsetDeltas);

    test.each([
      ['none', 'producer'],
      ['none', 'gzip'],
      ['gzip', 'uncompressed'],
      ['snappy', 'lz4'],
    ] as const)('gets consecutive ones with %s in a topic with %s', (source, compressionType) => {
      expect(contents(disordered(source)).map((record) => record.offset)).toEqual([0, 0, 0]);
      const outcome = accepted(disordered(source), { compressionType });
      expect(outcome.isRebuilt).toBe(true);
      expect(contents(outcome.batch)).toEqual(contents(buildBatch(records)));
    });

    test.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)(
      'is rejected if the topic keeps its compression %s, as in Kafka 4.4',
      (compression) => {
        for (const compressionType of ['producer', compression] as const) {
          const errorCode = codeOf(disordered(compression), { compressionType });
          expect(errorCode).toBe(Errors.UNKNOWN_SERVER_ERROR);
        }
      },
    );
  });

  test('may be followed by an incomplete batch, which is dropped', () => {
    for (const length of [1, 11, 16, 17, WHOLE.length - 1]) {
      const outcome = accepted(Buffer.concat([WHOLE, WHOLE.subarray(0, length)]));
      expect(outcome.batch.equals(WHOLE)).toBe(true);
    }
  });

  test('gets the time of the broker if the topic uses LogAppendTime', () => {
    for (const compressionType of ['producer', 'zstd'] as const) {
      const outcome = accepted(WHOLE, { timestampType: 'LogAppendTime', compressionType });
      expect(outcome).toMatchObject({ logAppendTimeMs: NOW, maxTimestamp: NOW });
      expect(batch.timestampType(outcome.batch, 0)).toBe('LogAppendTime');
      expect(batch.hasValidCrc(outcome.batch, 0)).toBe(true);
      expect(contents(outcome.batch).map((record) => record.timestamp)).toEqual(
        RECORDS.map(() => BigInt(NOW)),
      );
    }
  });

  test('may have records of any age if the topic uses LogAppendTime', () => {
    const old = buildBatch([{ timestamp: 1, value: 'x' }]);
    const settings = { timestampType: 'LogAppendTime', timestampBeforeMaxMs: 0n } as const;
    expect(accepted(old, settings).maxTimestamp).toBe(NOW);
  });
});

describe('a batch is rejected', () => {
  test('if it is empty, incomplete, not a batch, or has magic 0 or 1', () => {
    expect(codeOf(Buffer.alloc(0))).toBe(Errors.INVALID_RECORD);
    expect(codeOf(WHOLE.subarray(0, WHOLE.length - 1))).toBe(Errors.INVALID_RECORD);
    expect(codeOf(Buffer.alloc(100))).toBe(Errors.CORRUPT_MESSAGE);
    const older = Buffer.from(WHOLE);
    older[16] = 1;
    expect(codeOf(older)).toBe(Errors.INVALID_RECORD);
    older[16] = 3;
    expect(codeOf(older)).toBe(Errors.CORRUPT_MESSAGE);
  });

  test('if a second batch follows it', () => {
    expect(codeOf(Buffer.concat([WHOLE, WHOLE]))).toBe(Errors.INVALID_RECORD);
    expect(codeOf(Buffer.concat([WHOLE, Buffer.alloc(70)]))).toBe(Errors.CORRUPT_MESSAGE);
  });

  test('if any bit changes that the CRC covers', () => {
    for (let at = 21; at < WHOLE.length; at++) {
      const changed = Buffer.from(WHOLE);
      changed[at] = (changed[at] as number) ^ 0x10;
      expect(codeOf(changed)).toBe(Errors.CORRUPT_MESSAGE);
    }
    const changed = Buffer.from(WHOLE);
    changed[18] = (changed[18] as number) ^ 1;
    expect(codeOf(changed)).toBe(Errors.CORRUPT_MESSAGE);
  });

  test('if it is too large, as sent or as stored', () => {
    const small = buildBatch([{ timestamp: NOW, value: 'x'.repeat(500) }], { compression: 'gzip' });
    expect(codeOf(WHOLE, { maxMessageBytes: WHOLE.length - 1 })).toBe(Errors.MESSAGE_TOO_LARGE);
    accepted(WHOLE, { maxMessageBytes: WHOLE.length });
    const unpacked = { compressionType: 'uncompressed', maxMessageBytes: 400 } as const;
    expect(codeOf(small, unpacked)).toBe(Errors.MESSAGE_TOO_LARGE);
    expect(codeOf(WHOLE, { segmentBytes: WHOLE.length - 1 })).toBe(Errors.RECORD_LIST_TOO_LARGE);
    const cramped = { compressionType: 'uncompressed', segmentBytes: 400 } as const;
    expect(codeOf(small, cramped)).toBe(Errors.RECORD_LIST_TOO_LARGE);
  });

  test('for zstd before Produce 7', () => {
    const zstd = buildBatch(RECORDS, { compression: 'zstd' });
    expect(codeOf(zstd, { produceVersion: 6 })).toBe(Errors.UNSUPPORTED_COMPRESSION_TYPE);
    accepted(zstd, { produceVersion: 7 });
    // The topic may use any codec. In that case only the version of Fetch is checked.
    accepted(WHOLE, { produceVersion: 3, compressionType: 'zstd' });
  });

  test('for a compression type that does not exist', () => {
    for (const id of [5, 6, 7]) {
      const whole = Buffer.from(WHOLE);
      whole[22] = id;
      batch.setCrc(whole, 0);
      expect(codeOf(whole)).toBe(Errors.UNKNOWN_SERVER_ERROR);
    }
  });

  test.each([
    ['a base offset', { baseOffset: 1 }],
    ['a negative base offset', { baseOffset: -1 }],
    ['a negative last offset delta', { lastOffsetDelta: -1 }],
    ['a smaller last offset delta', { lastOffsetDelta: 1 }],
    ['a greater last offset delta', { lastOffsetDelta: 3 }],
    ['no records', { recordCount: 0 }],
    ['a negative count', { recordCount: -1 }],
    ['no records and no offsets', { recordCount: 0, lastOffsetDelta: -1 }],
    ['more records than there are', { recordCount: 4, lastOffsetDelta: 3 }],
    ['fewer records than there are', { recordCount: 2, lastOffsetDelta: 1 }],
    ['the control bit', { attributes: batch.CONTROL_FLAG }],
    ['the delete horizon bit', { attributes: batch.DELETE_HORIZON_FLAG }],
    ['a transaction without a producer', { attributes: batch.TRANSACTIONAL_FLAG }],
    ['a producer without a sequence', { producerId: 4n, producerEpoch: 1, baseSequence: -1 }],
    ['a producer without an epoch', { producerId: 4n, producerEpoch: -1, baseSequence: 0 }],
    ['a producer id that cannot be', { producerId: 2n ** 53n, producerEpoch: 0, baseSequence: 0 }],
  ])('for %s', (_, fields) => {
    for (const compression of batch.COMPRESSION_TYPES) {
      const base = buildBatch(RECORDS, { compression });
      const outcome = rejected(withHeader(fields, base));
      expect(outcome).toMatchObject({ errorCode: Errors.INVALID_RECORD, recordErrors: [] });
    }
  });

  test('for records without a key on a compacted topic, and the error lists them', () => {
    const records = ['a', null, 'b', '', null].map((key) => ({ timestamp: NOW, key, value: 'x' }));
    for (const compression of batch.COMPRESSION_TYPES) {
      const outcome = rejected(buildBatch(records, { compression }), { isCompacted: true });
      expect(outcome.errorCode).toBe(Errors.INVALID_RECORD);
      expect(outcome.recordErrors.map((error) => error.batchIndex)).toEqual([1, 4]);
    }
  });

  test('for timestamps out of range, and the error lists them; -1 is always in range', () => {
    const hour = 3_600_000;
    const times = [NOW, NOW + hour, NOW + hour + 1, -1, NOW - 1000, NOW - 1001];
    const whole = buildBatch(times.map((timestamp) => ({ timestamp, value: 'x' })));
    const outcome = rejected(whole, { timestampBeforeMaxMs: 1000n });
    expect(outcome.errorCode).toBe(Errors.INVALID_TIMESTAMP);
    expect(outcome.recordErrors.map((error) => error.batchIndex)).toEqual([2, 5]);
    const lenient = { timestampBeforeMaxMs: LONG_MAX, timestampAfterMaxMs: LONG_MAX };
    expect(accepted(whole, lenient).maxTimestamp).toBe(NOW + hour + 1);
  });

  test('with INVALID_TIMESTAMP if keys are missing too, and each record is listed once', () => {
    const records = [
      { timestamp: NOW, key: null },
      { timestamp: NOW + 9e9, key: 'k' },
      { timestamp: NOW + 9e9, key: null },
    ];
    const outcome = rejected(buildBatch(records), { isCompacted: true });
    expect(outcome.errorCode).toBe(Errors.INVALID_TIMESTAMP);
    expect(outcome.recordErrors.map((error) => error.batchIndex)).toEqual([0, 1, 2]);
    expect(new Set(outcome.recordErrors.map((error) => error.message)).size).toBe(2);
  });

  test('with a list of at most 1,000 invalid records', () => {
    const first = Array.from({ length: 1000 }, (_, index) => index);
    const indexes = (whole: Buffer, settings: Partial<ValidationSettings>): number[] =>
      rejected(whole, settings).recordErrors.map(({ batchIndex }) => batchIndex);
    const records = Array.from({ length: 1500 }, (_, index) => ({
      timestamp: NOW + 9e9,
      key: index % 3 === 0 ? null : 'k',
    }));
    expect(indexes(buildBatch(records), {})).toEqual(first);
    expect(indexes(buildBatch(records), { isCompacted: true })).toEqual(first);
    const stamped = buildBatch(records, { logAppendTimeMs: NOW });
    const stamping = { timestampType: 'LogAppendTime', isCompacted: true } as const;
    expect(indexes(stamped, stamping)).toEqual(first);
  });

  test('if the client sets LogAppendTime itself', () => {
    const stamped = buildBatch(RECORDS, { logAppendTimeMs: NOW });
    const outcome = rejected(stamped, { timestampType: 'LogAppendTime' });
    expect(outcome.errorCode).toBe(Errors.INVALID_TIMESTAMP);
    expect(outcome.recordErrors.map((error) => error.batchIndex)).toEqual([0, 1, 2]);
  });

  test('if the records do not decompress', () => {
    for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
      const whole = buildBatch(RECORDS, { compression });
      whole.fill(0x99, batch.BATCH_OVERHEAD);
      batch.setCrc(whole, 0);
      expect(codeOf(whole)).toBe(Errors.UNKNOWN_SERVER_ERROR);
    }
  });

  test('if the decompressed records are too large', () => {
    const zeros = buildBatch([{ timestamp: NOW, value: Buffer.alloc(3_000_000) }], {
      compression: 'zstd',
    });
    expect(zeros.length).toBeLessThan(1000);
    expect(codeOf(zeros, { maxDecompressedBytes: 2_999_999 })).toBe(Errors.MESSAGE_TOO_LARGE);
    accepted(zeros, { maxDecompressedBytes: 3_000_100 });
  });
});

describe('malformed records', () => {
  /** The body of a record with its size in front. */
  const record = (hex: string) => {
    const body = Buffer.from(hex.replaceAll(' ', ''), 'hex');
    return Buffer.concat([Buffer.from([body.length * 2]), body]);
  };
  // attributes, timestamp delta, offset delta, key, value, headers
  const sound = '00 00 00 02 6b 02 76 02 02 68 01';

  test.each([
    ['are rejected: a size beyond the batch', Buffer.from('7e0000', 'hex')],
    ['are rejected: a negative size', Buffer.from('010000', 'hex')],
    ['are rejected: a size without an end', Buffer.alloc(20, 0xff)],
    ['are rejected: a key beyond the record', record('00 00 00 7e 6b 02 76 00')],
    ['are rejected: a value beyond the record', record('00 00 00 02 6b 7e 76 00')],
    ['are rejected: a huge key', record('00 00 00 feffffff0f 6b 02 76 00')],
    ['are rejected: a negative header count', record('00 00 00 02 6b 02 76 01')],
    ['are rejected: more headers than bytes', record('00 00 00 02 6b 02 76 7e')],
    [
      'are rejected: more headers than there are',
      record('00 00 00 02 6b 02 76 06 02 68 01 02 68 01'),
    ],
    [
      'are rejected: fewer headers than there are',
      record('00 00 00 02 6b 02 76 02 02 68 01 02 68 01'),
    ],
    ['are rejected: a header without a key', record('00 00 00 02 6b 02 76 02 01 01')],
    ['are rejected: a header value beyond the record', record('00 00 00 02 6b 02 76 02 02 68 7e')],
    ['are rejected: bytes behind the fields', record('00 00 00 02 6b 02 76 00 00')],
    [
      'are rejected: a timestamp delta without an end',
      record('00 ffffffffffffffffffffff 00 00 00 00'),
    ],
    [
      'are rejected: bytes behind the last record',
      Buffer.concat([record(sound), Buffer.from([0])]),
    ],
    ['are rejected: nothing at all', Buffer.alloc(0)],
  ])('%s', (_, payload) => {
    for (const compression of batch.COMPRESSION_TYPES) {
      const base = buildBatch([{ timestamp: NOW, value: 'x' }], { compression });
      const outcome = rejected(rewrite(base, () => payload));
      expect(outcome).toMatchObject({ errorCode: Errors.INVALID_RECORD, recordErrors: [] });
    }
    accepted(rewrite(buildBatch([{ timestamp: NOW, value: 'x' }]), () => record(sound)));
  });

  test('never throw, and an accepted batch is valid', () => {
    const anyTarget = fc.constantFrom('producer' as const, 'lz4' as const, 'uncompressed' as const);
    fc.assert(
      fc.property(
        anyRecords,
        anyCompression,
        fc.nat(),
        fc.nat({ max: 255 }),
        anyTarget,
        (records, compression, at, byte, target) => {
          const changed = rewrite(buildBatch(records, { compression }), (payload) => {
            payload[at % payload.length] = byte;
            return payload;
          });
          const outcome = validate(changed, {
            compressionType: target,
            timestampAfterMaxMs: LONG_MAX,
          });
          if (outcome.outcome === 'rejected') {
            const hasWrongOffsets = outcome.message.includes('offset deltas');
            const errorCode = hasWrongOffsets ? Errors.UNKNOWN_SERVER_ERROR : Errors.INVALID_RECORD;
            expect(outcome.errorCode).toBe(errorCode);
            return;
          }
          expect(batch.hasValidCrc(outcome.batch, 0)).toBe(true);
          expect(contents(outcome.batch).map((record) => record.offset)).toEqual(
            records.map((_, index) => index),
          );
        },
      ),
      { numRuns: 400 },
    );
  });

  test('never throw if the CRC is correct', () => {
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 40, maxLength: 120 }), (bytes) => {
        const whole = Buffer.concat([Buffer.alloc(21), bytes]);
        whole.writeInt32BE(whole.length - 12, 8);
        whole[16] = 2;
        batch.setCrc(whole, 0);
        expect(['accepted', 'rejected']).toContain(validate(whole).outcome);
      }),
      { numRuns: 500 },
    );
  });
});

describe('the walk over records', () => {
  const walkThrough = (whole: Buffer, size = whole.length) =>
    walkRecords(
      whole,
      { bytes: whole, start: batch.BATCH_OVERHEAD, end: size },
      {
        requiresKeys: true,
        maxCost: Infinity,
        maxRecordBytes: Infinity,
        timestampRange: { now: NOW, beforeMaxMs: 1000n, afterMaxMs: LONG_MAX },
      },
    ) as Walk;

  test('has the same result as reading the records one by one', () => {
    fc.assert(
      fc.property(anyRecords, (records) => {
        const whole = buildBatch(records);
        const walk = walkThrough(whole);
        const times = records.map((record) => BigInt(record.timestamp));
        let greatest = -1n;
        for (const time of times) if (time > greatest) greatest = time;
        expect(BigInt(walk.maxTimestamp)).toBe(greatest);
        expect(walk.indexOfMaxTimestamp).toBe(Math.max(times.indexOf(greatest), 0));
        expect(walk.hasConsecutiveOffsets).toBe(true);
        const bad = records.flatMap((record, index) => (record.key === null ? [index] : []));
        expect(walk.withoutKey).toEqual(bad);
        const tooOld = times.flatMap((time, index) => {
          const age = BigInt.asIntN(64, BigInt(NOW) - time);
          return time !== -1n && age > 1000n && !bad.includes(index) ? [index] : [];
        });
        expect(walk.outOfRange).toEqual(tooOld);
      }),
      { numRuns: 300 },
    );
  });

  test('depends on nothing outside the records', () => {
    fc.assert(
      fc.property(anyRecords, fc.nat(), fc.nat({ max: 255 }), (records, at, byte) => {
        const inner = buildBatch(records);
        inner[61 + (at % (inner.length - 61))] = byte;
        const seen = [0x00, 0x7f, 0xff].map((around) => {
          const framed = Buffer.concat([inner, Buffer.alloc(12, around)]);
          try {
            return walkThrough(framed, inner.length);
          } catch (error) {
            return (error as Error).name;
          }
        });
        expect(seen[1]).toEqual(seen[0]);
        expect(seen[2]).toEqual(seen[0]);
      }),
      { numRuns: 300 },
    );
  });
});

describe('validation', () => {
  const noise = (outputLength: number) => createHash('shake128', { outputLength }).digest();
  const settings = { ...DEFAULTS, maxDecompressedBytes: 1 << 23 };

  test('runs in the worker if records decompress to more than 1 MiB', () => {
    const whole = buildBatch([{ timestamp: NOW, value: Buffer.alloc(1 << 20) }], {
      compression: 'gzip',
    });
    expect(validateAppend(Buffer.from(whole), settings, NOW)).toEqual({ outcome: 'offload' });
    expect(accepted(whole, settings).batch.equals(whole)).toBe(true);
  });

  test('runs in the worker if many bytes must be recompressed', () => {
    const whole = buildBatch([{ timestamp: NOW, value: Buffer.alloc(300_000) }]);
    const gzip = { ...settings, compressionType: 'gzip' } as const;
    expect(validateAppend(Buffer.from(whole), gzip, NOW)).toEqual({ outcome: 'offload' });
    const outcome = accepted(whole, gzip);
    expect(Buffer.isBuffer(outcome.batch)).toBe(true);
    expect(outcome.batch.length).toBe(61 + compressGzip(whole.subarray(61)).length);
  });

  test.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)(
    'runs in the worker for a large batch of %s',
    (compression) => {
      const batchOf = (bytes: number) =>
        buildBatch([{ timestamp: NOW, value: noise(bytes) }], { compression });
      expect(validateAppend(batchOf(20_000), settings, NOW).outcome).toBe('accepted');
      const whole = batchOf(140_000);
      expect(validateAppend(Buffer.from(whole), settings, NOW).outcome).toBe('offload');
      expect(accepted(whole, settings).batch.equals(whole)).toBe(true);
      expect(validateAppend(whole, { ...settings, maxMessageBytes: 139_999 }, NOW).outcome).toBe(
        'rejected',
      );
    },
  );

  test.each([
    ['lz4', 800_000, 'accepted'],
    ['lz4', 1_200_000, undefined],
    ['gzip', 300_000, undefined],
  ] as const)(
    'does without a thread only within limits: %s, %i bytes',
    (compression, bytes, outcome) => {
      const whole = buildBatch([{ timestamp: NOW, value: noise(bytes) }], { compression });
      const large = { ...settings, maxMessageBytes: 1 << 25 };
      const input = { records: new Uint8Array(whole), settings: large, nowMs: NOW };
      expect(validateAppendTask.tryInline(input)?.outcome).toBe(outcome);
    },
  );

  test('stays on the event loop for a large uncompressed batch of ordinary records', () => {
    const whole = buildBatch(new Array(20_000).fill({ timestamp: NOW, value: Buffer.alloc(1000) }));
    const large = { ...settings, maxMessageBytes: 1 << 25 };
    expect(validateAppend(whole, large, NOW).outcome).toBe('accepted');
  });
});

describe('Kafka 4.4’s own LogValidator', () => {
  // Each line has the settings, a random mutated batch, and the result in Kafka.
  const lines = readFileSync(join(__dirname, 'fixtures', 'kafka-verdicts.txt'), 'utf8')
    .trim()
    .split('\n');

  test('returned every kind of result for these cases', () => {
    expect(lines.length).toBeGreaterThan(200);
    const kinds = new Set(lines.map((line) => line.split(' ').slice(9, 11).join(' ').slice(0, 11)));
    for (const kind of [
      'refused -1',
      'refused 2 ',
      'refused 10',
      'refused 18',
      'refused 32',
      'refused 76',
      'refused 87',
    ]) {
      expect([...kinds].some((one) => `${one} `.startsWith(kind))).toBe(true);
    }
  });

  test.each(lines.map((line, index) => [index, line] as const))('agrees on case %i', (_, line) => {
    const fields = line.split(' ');
    const field = (at: number) => fields[at] ?? '';
    const verdict = field(9);
    const outcome = validate(Buffer.from(field(8), 'base64'), {
      produceVersion: Number(field(0)),
      isCompacted: field(1) === 'compacted',
      maxMessageBytes: Number(field(2)),
      segmentBytes: Number(field(3)),
      compressionType: field(4) as ValidationSettings['compressionType'],
      timestampType: field(5) as batch.TimestampType,
      timestampBeforeMaxMs: BigInt(field(6)),
      timestampAfterMaxMs: BigInt(field(7)),
    });
    if (verdict === 'refused') {
      const expected = field(11) === '-' ? [] : field(11).split(',').map(Number);
      expect(outcome).toMatchObject({ outcome: 'rejected', errorCode: Number(field(10)) });
      const found = (outcome as RejectedBatch).recordErrors.map((error) => error.batchIndex);
      expect(found).toEqual(expected);
      return;
    }
    const stored = Buffer.from(field(10), 'base64');
    if (outcome.outcome !== 'accepted') throw new Error(outcome.message);
    expect(outcome.isRebuilt).toBe(verdict === 'rebuilt');
    if (verdict === 'patched') {
      // Kafka sets the offset and the leader epoch during validation. ottla does it in the log.
      expect(outcome.batch.subarray(16).equals(stored.subarray(16))).toBe(true);
    } else {
      expect(contents(outcome.batch)).toEqual(contents(stored));
      expect(fieldsThatStay(outcome.batch)).toEqual(fieldsThatStay(stored));
    }
  });
});

/** The header fields that do not depend on how records are compressed. */
function fieldsThatStay(whole: Buffer) {
  const header = batch.readBatchHeader(whole, 0);
  const { sizeInBytes, crc, compression, attributes, leaderEpoch, baseTimestamp, ...fields } =
    header;
  return { ...fields, flags: attributes & ~batch.COMPRESSION_MASK };
}

/** Sets the offset delta of each record to 0; they must be single bytes behind one-byte fields. */
function zeroOffsetDeltas(payload: Buffer): Buffer {
  for (let at = 0; at < payload.length; at += 1 + (payload[at] as number) / 2) payload[at + 3] = 0;
  return payload;
}

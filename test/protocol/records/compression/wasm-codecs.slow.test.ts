/** The codecs reuse their memory. No batch may affect another, and the limits must stay exact. */
import { createHash } from 'node:crypto';
import { compressSync as compressLz4Independently } from 'lz4-napi';
import { wallMs } from '../../../../src/base/times';
import * as batch from '../../../../src/protocol/records/batch';
import { buildBatch } from '../../../../src/protocol/records/builder';
import {
  compress,
  decompress,
  decompressTemporarily,
} from '../../../../src/protocol/records/compression/compression';
import { xxhash32 } from '../../../../src/protocol/records/compression/xxhash32';
import {
  CorruptRecordError,
  DecompressionLimitError,
} from '../../../../src/protocol/records/corrupt-record-error';
import { type ValidationSettings, validateAppend } from '../../../../src/protocol/records/validate';
import { sampleVariants } from '../../../support/variants';
import { contents, rewrite } from '../support';

const CODECS = ['lz4', 'snappy', 'zstd'] as const;
type Codec = (typeof CODECS)[number];

const MIB = 1024 * 1024;
const TEXT = Buffer.from(Array.from({ length: 200 }, (_, id) => `{"id":${id * id}}`).join());
const NOISE = createHash('shake256', { outputLength: 200_000 }).digest();
const STREAMED_TEXT = Buffer.from('streamed '.repeat(30_000));
/** The command `zstd` wrote this from a pipe. Like the frames of Java clients, it has no size. */
const STREAMED_FRAME = Buffer.from(
  '28b52ffd04588c00004873747265616d6564200100f4ffcccb114c0000086d0100fcff39100245000008740100' +
    'acde0321f128b1a4',
  'hex',
);

const repeat = (bytes: Buffer, count: number) => Buffer.concat(Array(count).fill(bytes));

/** Builds a frame that allows blocks of 4 MiB. */
function buildLz4Frame(...blocks: Buffer[]): Buffer {
  const header = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x70, 0]);
  header[6] = xxhash32(header, 4, 6) >>> 8;
  const parts = blocks.flatMap((block) => {
    const length = Buffer.alloc(4);
    length.writeUInt32LE(block.length);
    return [length, block];
  });
  return Buffer.concat([header, ...parts, Buffer.alloc(4)]);
}

/** The library puts the size before the block. */
const buildLz4Block = (content: Buffer) => compressLz4Independently(content).subarray(4);

/** The result is another object after the memory has grown or the instance has been replaced. */
const findMemory = (codec: Codec) =>
  decompressTemporarily(codec, compress(codec, TEXT), MIB).buffer;

/** Decompresses `bytes` after another batch has filled the memory with `filler`. */
function decompressAfter(filler: string, codec: Codec, bytes: Buffer): string {
  decompress(codec, compress(codec, Buffer.alloc(8192, filler)), MIB);
  try {
    return decompress(codec, bytes, MIB).toString('latin1');
  } catch (error) {
    if (error instanceof CorruptRecordError) return error.name;
    throw error;
  }
}

test('a small zstd frame gets no window above 8 MiB, and stays unchanged', () => {
  const setWindow = (log2: number) => Buffer.from(STREAMED_FRAME).fill((log2 - 10) << 3, 5, 6);
  decompress('zstd', setWindow(23), MIB);
  const memory = findMemory('zstd');
  const frame = setWindow(27);
  expect(decompress('zstd', frame, MIB).equals(STREAMED_TEXT)).toBe(true);
  expect(findMemory('zstd') === memory).toBe(true);
  expect(frame).toEqual(setWindow(27));
});

describe.each(CODECS)('%s', (codec) => {
  test('keeps results valid while later calls overwrite and grow the memory', () => {
    const compressed = compress(codec, TEXT);
    const content = decompress(codec, compressed, MIB);
    for (const size of [TEXT.length, MIB]) {
      decompress(codec, compress(codec, Buffer.alloc(size)), MIB);
    }
    expect(content.equals(TEXT)).toBe(true);
    expect(decompress(codec, compressed, MIB).equals(TEXT)).toBe(true);
  });

  test('neither breaks, grows nor reveals an earlier batch with corrupt inputs', () => {
    decompress(codec, compress(codec, Buffer.alloc(MIB)), MIB);
    const memory = findMemory(codec);
    const valid = compress(codec, TEXT);
    for (let round = 0; round < 2000; round++) {
      const corrupt = Buffer.from(valid);
      corrupt[round % corrupt.length] = NOISE.readUInt8(round);
      expect(decompressAfter('x', codec, corrupt)).toBe(decompressAfter('y', codec, corrupt));
    }
    expect(decompress(codec, valid, MIB).equals(TEXT)).toBe(true);
    expect(findMemory(codec) === memory).toBe(true);
  });

  test('returns more than fits into the reused memory, and does not keep that much', () => {
    const large = Buffer.alloc(64 * MIB, 'large');
    const content = decompress(codec, compress(codec, large), large.length);
    expect(findMemory(codec).byteLength).toBeLessThan(large.length);
    expect(content.equals(large)).toBe(true);
  });
});

describe('bytes that a block has not written stay hidden', () => {
  /** Builds a block of the literal "A", a match of eight bytes, and twelve literals. */
  const buildMatch = (offset: number) =>
    Buffer.from([0x14, 0x41, offset, 0, 0xc0, ...Buffer.alloc(12, 'B')]);

  test('an lz4 match with offset 0 gives zeros', () => {
    const content = decompressAfter('x', 'lz4', buildLz4Frame(buildMatch(0)));
    expect(content).toBe(`A${'\0'.repeat(8)}${'B'.repeat(12)}`);
  });

  /** Builds a frame of the literal "A" and a match of three bytes. `offset` is 1 to 4. */
  const buildZstdMatch = (offset: number) =>
    Buffer.from([...Buffer.from('28b52ffd005845000008410154010200', 'hex'), offset + 3]);

  test('a match may start at the first byte', () => {
    expect(decompressAfter('x', 'lz4', buildLz4Frame(buildMatch(1)))).toMatch(/^A{9}B{12}$/);
    expect(decompressAfter('x', 'zstd', buildZstdMatch(1))).toBe('AAAA');
  });

  test.each<[Codec, string, Buffer]>([
    ['lz4', 'a match before the start', buildLz4Frame(buildMatch(2))],
    ['lz4', 'a match in the previous block', buildLz4Frame(buildMatch(1), buildMatch(2))],
    ['snappy', 'a block that is shorter than its size', Buffer.from([40, 0, 0x41])],
    ['snappy', 'a copy with offset 0', Buffer.from([5, 0, 0x41, 1, 0])],
    ['snappy', 'a copy before the start', Buffer.from([5, 0, 0x41, 1, 2])],
    ['snappy', 'a literal beyond the input', Buffer.from([20, 19 << 2, 0x41])],
    ['zstd', 'a match before the start', buildZstdMatch(2)],
    ['zstd', 'a match in the previous frame', Buffer.concat([STREAMED_FRAME, buildZstdMatch(2)])],
  ])('%s rejects %s', (codec, _, bytes) => {
    expect(decompressAfter('x', codec, bytes)).toBe('CorruptRecordError');
  });
});

describe('the limit is exact', () => {
  const large = Buffer.alloc(4 * MIB, TEXT);
  const largeBlock = buildLz4Block(large);
  const smallBlocks = Array(500).fill(buildLz4Block(TEXT));
  const sizedFrame = compress('zstd', STREAMED_TEXT);
  const emptyFrame = compress('zstd', Buffer.alloc(0));
  const twice = repeat(STREAMED_TEXT, 2);

  test.each<[Codec, string, Buffer, Buffer]>([
    ['lz4', 'many blocks', buildLz4Frame(...smallBlocks), repeat(TEXT, 500)],
    ['lz4', 'stored blocks', compress('lz4', NOISE), NOISE],
    ['lz4', 'blocks of 4 MiB', buildLz4Frame(largeBlock, largeBlock), repeat(large, 2)],
    ['snappy', 'many streams', repeat(compress('snappy', TEXT), 500), repeat(TEXT, 500)],
    ['zstd', 'many frames', repeat(compress('zstd', TEXT), 100), repeat(TEXT, 100)],
    ['zstd', 'stored blocks', compress('zstd', NOISE), NOISE],
    ['zstd', 'no content size', STREAMED_FRAME, STREAMED_TEXT],
    ['zstd', 'a size only in the first frame', Buffer.concat([sizedFrame, STREAMED_FRAME]), twice],
    ['zstd', 'a size only in the last frame', Buffer.concat([STREAMED_FRAME, sizedFrame]), twice],
    ['zstd', 'an empty last frame', Buffer.concat([STREAMED_FRAME, emptyFrame]), STREAMED_TEXT],
  ])('for %s with %s', (codec, _, bytes, content) => {
    expect(decompress(codec, bytes, content.length).equals(content)).toBe(true);
    for (const limitBytes of [content.length - 1, content.length >> 1, 128 * 1024, 1]) {
      expect(() => decompress(codec, bytes, limitBytes)).toThrow(DecompressionLimitError);
    }
  });
});

describe.each(batch.COMPRESSION_TYPES)('a produced batch with compression %s', (compression) => {
  const nowMs = wallMs(1_700_000_000_000);
  // The records fill several blocks, so compressing the first could overwrite the others.
  const records = Array.from({ length: 40 }, (_, index) => ({
    timestamp: nowMs,
    key: `${index}`,
    value: TEXT,
  }));
  const consecutive = buildBatch(records, { compression });
  const spread = records.map((record, index) => ({ ...record, offset: 2 * index }));
  const withGaps = rewrite(buildBatch(spread, { compression }), (same) => same, {
    lastOffsetDelta: records.length - 1,
  });

  test.each(sampleVariants(batch.COMPRESSION_TYPES, 2))(
    'keeps its records in a topic with %s',
    (target) => {
      const settings: ValidationSettings = {
        isCompacted: false,
        maxMessageBytes: MIB,
        segmentBytes: MIB,
        compressionType: target === 'none' ? 'uncompressed' : target,
        timestampType: 'CreateTime',
        timestampBeforeMaxMs: 0n,
        timestampAfterMaxMs: 0n,
        maxDecompressedBytes: MIB,
        maxRecordBytes: Infinity,
      };
      const print = (bytes: Buffer) =>
        contents(bytes).map(({ offset, key, value }) => `${offset} ${key} ${value}`);
      // Wrong offsets are an error if the batch keeps its compression.
      for (const produced of target === compression ? [consecutive] : [consecutive, withGaps]) {
        const result = validateAppend(Buffer.from(produced), settings, nowMs);
        if (result.outcome !== 'accepted') throw new Error(`the outcome is ${result.outcome}`);
        expect(batch.compression(result.batch, 0)).toBe(target);
        expect(print(result.batch)).toEqual(print(consecutive));
      }
    },
  );
});

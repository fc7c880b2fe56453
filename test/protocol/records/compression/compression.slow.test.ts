import { createContext, runInContext } from 'node:vm';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import * as independentLz4 from 'lz4-napi';
import { compress, decompress } from '../../../../src/protocol/records/compression/compression';
import { decompressGzip } from '../../../../src/protocol/records/compression/gzip';
import { compressLz4, decompressLz4 } from '../../../../src/protocol/records/compression/lz4';
import {
  compressSnappy,
  decompressSnappy,
} from '../../../../src/protocol/records/compression/snappy';
import { xxhash32 } from '../../../../src/protocol/records/compression/xxhash32';
import { compressZstd, decompressZstd } from '../../../../src/protocol/records/compression/zstd';
import {
  CorruptRecordError,
  DecompressionLimitError,
} from '../../../../src/protocol/records/corrupt-record-error';

fc.configureGlobal({ seed: 25 });

interface Codec {
  readonly name: string;
  compress(bytes: Uint8Array, level?: number): Buffer;
  decompress(bytes: Uint8Array, limitBytes: number): Buffer;
  readonly levels: readonly number[];
}

const LIMIT = 1 << 20;
const MEGABYTE_OF_ZEROS = Buffer.alloc(1 << 20);

const describeCodec = (name: Parameters<typeof compress>[0], levels: number[]): Codec => ({
  name,
  compress: (bytes, level) => compress(name, bytes, level),
  decompress: (bytes, limitBytes) => decompress(name, bytes, limitBytes),
  levels,
});
const countTo = (last: number) => Array.from({ length: last }, (_, index) => index + 1);

const EVENTS = Buffer.from(
  countTo(6000)
    .map((id) => `{"id":${(id * id) % 9973}}`)
    .join(),
);

const gzip = describeCodec('gzip', [-1, 1, 9]);
const snappy = describeCodec('snappy', []);
const lz4 = describeCodec('lz4', countTo(17));
const zstd = describeCodec('zstd', [-131072, -5, 0, ...countTo(22)]);

/** Runs, repetitions and random bytes, so that every type of sequence occurs. */
const anyContent = fc
  .array(
    fc.oneof(
      fc.uint8Array({ maxLength: 100 }),
      fc
        .tuple(fc.nat({ max: 255 }), fc.nat({ max: 5000 }))
        .map(([byte, n]) => Buffer.alloc(n, byte)),
      fc.tuple(fc.string(), fc.nat({ max: 300 })).map(([text, n]) => Buffer.from(text.repeat(n))),
    ),
    { maxLength: 12 },
  )
  .map((parts) => Buffer.concat(parts));

describe.each([gzip, snappy, lz4, zstd])('$name', (codec) => {
  test('restores the compressed data', () => {
    fc.assert(
      fc.property(anyContent, (content) => {
        expect(codec.decompress(codec.compress(content), LIMIT).equals(content)).toBe(true);
      }),
      { numRuns: 60 },
    );
  });

  test('supports several blocks and all levels', () => {
    const content = Buffer.from(Array.from({ length: 200_000 }, (_, i) => ((i * i) >> 7) & 0x3f));
    for (const level of [undefined, ...codec.levels]) {
      const compressed = codec.compress(content, level);
      expect(compressed.length).toBeLessThan(content.length);
      expect(codec.decompress(compressed, LIMIT).equals(content)).toBe(true);
    }
  });

  test('reads byte arrays and views like buffers', () => {
    const compressed = codec.compress(Buffer.from('views '.repeat(50)));
    const within = new Uint8Array(compressed.length + 20);
    within.set(compressed, 7);
    const view = within.subarray(7, 7 + compressed.length);
    expect(codec.decompress(view, LIMIT).toString()).toBe('views '.repeat(50));
  });

  test('accepts byte arrays of another realm, as in jsdom', () => {
    const opaque = (bytes: Uint8Array): Uint8Array =>
      runInContext('Uint8Array.from(bytes)', createContext({ bytes }));
    const compressed = codec.compress(opaque(Buffer.from('realm '.repeat(50))));
    expect(codec.decompress(opaque(compressed), LIMIT).toString()).toBe('realm '.repeat(50));
  });

  test('supports empty data', () => {
    expect(codec.decompress(codec.compress(Buffer.alloc(0)), LIMIT)).toHaveLength(0);
    expect(() => codec.decompress(Buffer.alloc(0), LIMIT)).toThrow(CorruptRecordError);
  });

  test('stops exactly at the limit', () => {
    const bomb = codec.compress(MEGABYTE_OF_ZEROS);
    expect(codec.decompress(bomb, MEGABYTE_OF_ZEROS.length)).toHaveLength(MEGABYTE_OF_ZEROS.length);
    const over = () => codec.decompress(bomb, MEGABYTE_OF_ZEROS.length - 1);
    expect(over).toThrow(DecompressionLimitError);
    expect(() => codec.decompress(bomb, 10)).toThrow(DecompressionLimitError);
  });

  test('returns a value or throws CorruptRecordError for any bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        expect(outcome(codec, Buffer.from(bytes))).toBeDefined();
      }),
      { numRuns: 200 },
    );
  });

  test('detects incomplete data', () => {
    const compressed = codec.compress(Buffer.from('incomplete data is detected '.repeat(20)));
    for (let end = 0; end < compressed.length - 3; end++) {
      const cut = outcome(codec, compressed.subarray(0, end));
      // A framed snappy stream can end after any block.
      const isWhole = codec === snappy && end >= 16 && end < 20;
      expect(cut instanceof CorruptRecordError).toBe(!isWhole);
    }
  });
});

describe.each([gzip, snappy])('$name with many concatenated streams', (codec) => {
  const streamsOf = (text: string, count: number) =>
    Buffer.concat(Array(count).fill(codec.compress(Buffer.from(text))));

  test('is accepted if they have content, or if few are empty', () => {
    const streams = Buffer.concat([streamsOf('', 100), streamsOf('a', 1000)]);
    expect(codec.decompress(streams, LIMIT)).toHaveLength(1000);
  });

  test('is rejected if so many are empty that the stack of a Java consumer can overflow', () => {
    const streams = Buffer.concat([streamsOf('', 1000), streamsOf('a', 1)]);
    expect(() => codec.decompress(streams, LIMIT)).toThrow('empty');
  });
});

test('gzip is accepted if its stored content looks like many empty members', () => {
  const content = Buffer.concat(Array(1000).fill(gzipSync(Buffer.alloc(0))));
  expect(gzip.decompress(gzipSync(content, { level: 0 }), LIMIT)).toEqual(content);
});

describe('lz4 and an independent implementation', () => {
  test("read each other's frames", () => {
    fc.assert(
      fc.property(anyContent, fc.constantFrom(...lz4.levels), (content, level) => {
        const ours = lz4.compress(content, level);
        expect(independentLz4.decompressFrameSync(ours).equals(content)).toBe(true);
        const theirs = independentLz4.compressFrameSync(content);
        expect(lz4.decompress(theirs, LIMIT).equals(content)).toBe(true);
      }),
    );
  });
});

/** The decompressed data or the allowed error. */
function outcome(codec: Codec, bytes: Buffer): Buffer | CorruptRecordError {
  try {
    const content = codec.decompress(bytes, LIMIT);
    expect(content.length).toBeLessThanOrEqual(LIMIT);
    return content;
  } catch (error) {
    if (error instanceof CorruptRecordError) return error;
    throw error;
  }
}

describe('gzip', () => {
  test('reads several members', () => {
    const members = Buffer.concat([gzipSync('one '), gzipSync('two')]);
    expect(decompressGzip(members, LIMIT).toString()).toBe('one two');
    expect(() => decompressGzip(members, 6)).toThrow(DecompressionLimitError);
  });

  test('ignores an impossible size in the trailer', () => {
    const compressed = gzipSync('small');
    compressed.writeUInt32LE(0xffffffff, compressed.length - 4);
    expect(() => decompressGzip(compressed, LIMIT)).toThrow(CorruptRecordError);
  });
});

describe('snappy', () => {
  // The size, a literal of four bytes, and a copy of 32 bytes.
  const raw = Buffer.from([36, 3 << 2, ...Buffer.from('raw '), (31 << 2) | 2, 4, 0]);

  test('without framing can be read', () => {
    expect(snappy.decompress(raw, LIMIT).toString()).toBe('raw '.repeat(9));
  });

  test('can consist of two framed streams', () => {
    const streams = Buffer.concat([
      compressSnappy(Buffer.from('one ')),
      compressSnappy(Buffer.from('two')),
    ]);
    expect(decompressSnappy(streams, LIMIT).toString()).toBe('one two');
  });

  test('can contain an empty stream, and a stream of a later version', () => {
    const later = compressSnappy(Buffer.from('two')).fill(2, 11, 12);
    const streams = [compressSnappy(Buffer.from('one ')), compressSnappy(Buffer.alloc(0)), later];
    expect(decompressSnappy(Buffer.concat(streams), LIMIT).toString()).toBe('one two');
  });

  describe('is rejected if the header of a further stream', () => {
    const stream = compressSnappy(Buffer.from('one'));
    const followedBy = (bytes: Buffer) => outcome(snappy, Buffer.concat([stream, bytes]));

    test.each([4, 8, 15])('ends after %i bytes', (length) => {
      expect(followedBy(stream.subarray(0, length))).toBeInstanceOf(CorruptRecordError);
    });

    test.each([
      ['a wrong magic', 7, 1],
      ['the version 0', 11, 0],
      ['a negative version', 8, 0x80],
    ])('has %s', (_, at, byte) => {
      const damaged = Buffer.from(stream).fill(byte, at, at + 1);
      expect(followedBy(damaged)).toBeInstanceOf(CorruptRecordError);
    });
  });

  test('with an impossible size is rejected', () => {
    const claim = Buffer.from([0xff, 0xff, 0xff, 0x7f, 0x00, 0x41]);
    expect(() => snappy.decompress(claim, 1e9)).toThrow(CorruptRecordError);
  });

  test('that is shorter than its size is rejected', () => {
    // The size is two, but there is only one literal.
    expect(() => snappy.decompress(Buffer.from([2, 0x00, 0x41]), LIMIT)).toThrow(
      CorruptRecordError,
    );
    expect(snappy.decompress(Buffer.from([1, 0x00, 0x41]), LIMIT).toString()).toBe('A');
  });

  test('can contain all types of elements', () => {
    // A literal "abcd", copies with offsets of one, two and four bytes, a long literal.
    const long = Buffer.alloc(70, 0x78);
    const block = Buffer.concat([
      Buffer.from([4 + 4 + 3 + 4 + 70]),
      Buffer.from([3 << 2]),
      Buffer.from('abcd'),
      Buffer.from([(0 << 2) | 1, 4]),
      Buffer.from([(2 << 2) | 2, 2, 0]),
      Buffer.from([(3 << 2) | 3, 1, 0, 0, 0]),
      Buffer.from([60 << 2, 69]),
      long,
    ]);
    expect(snappy.decompress(block, LIMIT).toString()).toBe(`abcdabcdcdccccc${long}`);
  });
});

describe('lz4', () => {
  const content = Buffer.from('lz4 frames '.repeat(100));
  const frame = compressLz4(content);

  /**
   * Changes the flags of a frame, adds the fields that they require, and updates the header
   * checksum.
   */
  function reframed(
    flags: number,
    parts: { size?: Buffer; blockSum?: Buffer; contentSum?: Buffer },
  ) {
    const block = frame.subarray(7, frame.length - 4);
    const descriptor = Buffer.concat([Buffer.from([flags, 0x40]), parts.size ?? Buffer.alloc(0)]);
    const sum = xxhash32(descriptor, 0, descriptor.length) >>> 8;
    const pieces = [frame.subarray(0, 4), descriptor, Buffer.from([sum & 0xff]), block];
    if (parts.blockSum) pieces.push(parts.blockSum);
    pieces.push(Buffer.alloc(4));
    if (parts.contentSum) pieces.push(parts.contentSum);
    return Buffer.concat(pieces);
  }

  const blockSum = () => {
    const block = frame.subarray(11, frame.length - 4);
    const sum = Buffer.alloc(4);
    sum.writeUInt32LE(xxhash32(block, 0, block.length));
    return sum;
  };

  test('can have a content size and a content checksum, which are not verified', () => {
    const whole = reframed(0x6c, { size: Buffer.alloc(8, 9), contentSum: Buffer.alloc(4, 9) });
    expect(lz4.decompress(whole, LIMIT).equals(content)).toBe(true);
  });

  test.each([0, 3])('with only %i bytes of its content checksum is rejected', (length) => {
    const incomplete = reframed(0x64, { contentSum: Buffer.alloc(length) });
    expect(() => lz4.decompress(incomplete, LIMIT)).toThrow(CorruptRecordError);
  });

  test.each([
    ['first', 0x00, 7],
    ['last', 0x00, frame.length - 4],
    ['last', 0x05, frame.length - 4],
  ])('whose %s block has only the token %i, and so no content, is rejected', (_, token, at) => {
    const parts = [frame.subarray(0, at), Buffer.of(1, 0, 0, 0, token), frame.subarray(at)];
    expect(() => lz4.decompress(Buffer.concat(parts), LIMIT)).toThrow(CorruptRecordError);
  });

  test('can have a stored block of one byte', () => {
    expect(lz4.decompress(lz4.compress(Buffer.of(0)), LIMIT)).toEqual(Buffer.of(0));
  });

  test('with a wrong block checksum is rejected', () => {
    const right = reframed(0x70, { blockSum: blockSum() });
    expect(lz4.decompress(right, LIMIT).equals(content)).toBe(true);
    const wrong = reframed(0x70, { blockSum: Buffer.alloc(4) });
    expect(() => lz4.decompress(wrong, LIMIT)).toThrow('checksum');
  });

  test('with linked blocks is rejected, as in Kafka', () => {
    expect(() => decompressLz4(reframed(0x40, {}), LIMIT)).toThrow('linked');
  });

  test('with a wrong header checksum is rejected', () => {
    const wrong = Buffer.from(frame);
    wrong[6] = (wrong[6] as number) ^ 1;
    expect(() => decompressLz4(wrong, LIMIT)).toThrow('header');
  });

  test('can be followed by other bytes', () => {
    expect(decompressLz4(Buffer.concat([frame, Buffer.from('more')]), LIMIT).equals(content)).toBe(
      true,
    );
  });

  test('is smaller with higher levels', () => {
    const sizes = [1, 5, 17].map((level) => compressLz4(EVENTS, level).length);
    expect(sizes).toEqual([...sizes].sort((one, other) => other - one));
    expect(sizes[2]).toBeLessThan(compressLz4(EVENTS).length);
  });

  test('stores incompressible data unchanged', () => {
    const noise = Buffer.from(
      Array.from({ length: 70_000 }, (_, i) => Math.imul(i, 0x9e3779b1) >>> 23),
    );
    expect(lz4.compress(noise).length).toBeLessThanOrEqual(noise.length + 7 + 8 + 4);
  });
});

describe('xxHash32', () => {
  test.each([
    ['', 0x02cc5d05],
    ['a', 0x550d7456],
    ['abc', 0x32d153ff],
    ['Nobody inspects the spammish repetition', 0xe2293b2f],
  ])('of %p is correct', (text, expected) => {
    const bytes = Buffer.from(text);
    expect(xxhash32(bytes, 0, bytes.length)).toBe(expected);
  });
});

describe('zstd', () => {
  /** A frame without a content size that consists of runs of 128 KiB. */
  function runs(count: number): Buffer {
    const blocks = Array.from({ length: count }, (_, index) => {
      const header = (131072 << 3) | (1 << 1) | (index === count - 1 ? 1 : 0);
      return Buffer.from([header & 0xff, (header >> 8) & 0xff, header >> 16, 0x41]);
    });
    return Buffer.concat([Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0x00, 0x58]), ...blocks]);
  }

  test('can consist of several frames, including skippable ones', () => {
    const skippable = Buffer.from([0x5a, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 9, 9]);
    const frames = [
      zstd.compress(Buffer.from('one ')),
      skippable,
      zstd.compress(Buffer.from('two')),
    ];
    expect(zstd.decompress(Buffer.concat(frames), LIMIT).toString()).toBe('one two');
    expect(() => zstd.decompress(Buffer.concat(frames), 6)).toThrow(DecompressionLimitError);
  });

  test('with a compression ratio of 32,768 is rejected before it allocates memory', () => {
    const bomb = runs(8000);
    expect(bomb.length).toBeLessThan(33_000);
    expect(() => zstd.decompress(bomb, LIMIT)).toThrow(DecompressionLimitError);
    expect(zstd.decompress(runs(3), LIMIT).equals(Buffer.alloc(3 * 131072, 0x41))).toBe(true);
  });

  test('with a size above the limit is rejected', () => {
    const claim = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0xe0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0]);
    expect(() => zstd.decompress(claim, LIMIT)).toThrow(DecompressionLimitError);
  });

  test('whose content does not have the size in the header is rejected', () => {
    // A single segment with size five, but only one raw block of three bytes.
    const frame = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0x20, 5, (3 << 3) | 1, 0, 0, 1, 2, 3]);
    expect(() => zstd.decompress(frame, LIMIT)).toThrow(CorruptRecordError);
    frame[5] = 3;
    expect([...zstd.decompress(frame, LIMIT)]).toEqual([1, 2, 3]);
  });

  describe('that declares its size', () => {
    const [RAW, RUN, COMPRESSED] = [0, 1, 2];
    const block = (kind: number, size: number, bytes: Buffer, isLast = false) => {
      const header = Buffer.alloc(3);
      header.writeUIntLE((size << 3) | (kind << 1) | Number(isLast), 0, 3);
      return Buffer.concat([header, bytes]);
    };
    const run = (size: number) => block(RUN, size, Buffer.from('A'));
    /** Builds a block with one match of three bytes, 8,189 bytes back. */
    const distantMatch = block(COMPRESSED, 8, Buffer.from('000154000d000020', 'hex'));
    /** Builds a block with one match of 1,027 bytes, one byte back. */
    const longMatch = block(COMPRESSED, 8, Buffer.from('00015400022e0010', 'hex'));

    function sizedFrame(windowKib: number, size: number, ...blocks: Buffer[]): Buffer {
      const header = Buffer.from('28b52ffd800000000000', 'hex');
      header[5] = Math.log2(windowKib) << 3;
      header.writeUInt32LE(size, 6);
      return Buffer.concat([header, ...blocks, block(RAW, 0, Buffer.alloc(0), true)]);
    }

    test.each([
      ['a raw block', 1025, [block(RAW, 1025, Buffer.alloc(1025))]],
      ['a run', 1025, [run(1025)]],
      ['the content of a compressed block', 1028, [run(1), longMatch]],
      ['the distance of a match', 9003, [...Array(9).fill(run(1000)), distantMatch]],
    ])('is rejected if %s exceeds the window', (_, size, blocks) => {
      expect(zstd.decompress(sizedFrame(8, size, ...blocks), LIMIT)).toHaveLength(size);
      expect(outcome(zstd, sizedFrame(1, size, ...blocks))).toBeInstanceOf(CorruptRecordError);
    });

    test('is rejected if the size is wrong, also beside a frame without a size', () => {
      for (const size of [9, 11, 5000, 500_000]) {
        const frames = Buffer.concat([runs(1), sizedFrame(8, size, run(10))]);
        expect(outcome(zstd, frames)).toBeInstanceOf(CorruptRecordError);
      }
    });
  });

  test('with many small blocks can use the whole limit', () => {
    // Many small blocks, as from a writer that often flushes. Their structure alone would allow 128
    // KiB for each.
    const content = Buffer.concat(
      Array.from({ length: 20 }, (_, i) => zstd.compress(Buffer.from(`${i} `.repeat(99)))),
    );
    expect(zstd.decompress(content, 100_000).length).toBeLessThan(10_000);
  });

  test('is smaller with higher levels', () => {
    expect(compressZstd(EVENTS, 22).length).toBeLessThan(compressZstd(EVENTS, 1).length);
  });

  test('followed by other bytes is rejected', () => {
    const frame = compressZstd(Buffer.from('content'));
    expect(() => decompressZstd(Buffer.concat([frame, Buffer.from('more')]), LIMIT)).toThrow(
      CorruptRecordError,
    );
  });
});

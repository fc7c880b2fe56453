/**
 * Writes the compressed formats field by field, in the variants that are valid. A length or a
 * checksum describes the field after its mutation, so that the damage reaches the decoder.
 */
import { crc32, deflateRawSync } from 'node:zlib';
import { compressSync as compressLz4Block } from 'lz4-napi';
import { compressBlock, SNAPPY_BLOCK } from '../../../src/protocol/records/compression/wasm-codecs';
import { xxhash32 } from '../../../src/protocol/records/compression/xxhash32';
import { compressZstd } from '../../../src/protocol/records/compression/zstd';
import { type Mutator, NOTHING } from './mutator';

const KIB = 1024;

const hex = (text: string) => Buffer.from(text, 'hex');
const checksumOf = (bytes: Buffer) => xxhash32(bytes, 0, bytes.length);
const bigEndian = (value: number) => littleEndian(value).reverse();

function littleEndian(value: number, width = 4): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(value));
  return bytes.subarray(0, width);
}

function chunksOf(bytes: Buffer, size: number): Buffer[] {
  const starts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) => index * size);
  return starts.map((start) => bytes.subarray(start, start + size));
}

/** The contents of concatenated members, streams or frames. Some are empty. */
function streamsOf(content: Buffer, mutator: Mutator): Buffer[] {
  const streams = mutator.split(content);
  if (mutator.oneIn(8)) streams.splice(mutator.below(streams.length + 1), 0, NOTHING);
  return streams;
}

function buildGzipMember(content: Buffer, mutator: Mutator): Buffer {
  const [flags, optionalFields] = mutator.pick([
    [0x00, NOTHING],
    [0x04, hex('040041420000')],
    [0x18, Buffer.from('name\0comment\0')],
  ] as const);
  const hasHeaderCrc = mutator.oneIn(4);
  const header = mutator.field(
    'header',
    hex('1f8b08'),
    mutator.field('flags', Buffer.of(flags | (hasHeaderCrc ? 0x02 : 0))),
    hex('0000000000ff'),
    optionalFields,
  );
  return Buffer.concat([
    header,
    mutator.field('header CRC', hasHeaderCrc ? littleEndian(crc32(header), 2) : NOTHING),
    mutator.field('blocks', deflateRawSync(content, { level: mutator.pick([0, 1, 6]) })),
    mutator.field('trailer', littleEndian(crc32(content)), littleEndian(content.length)),
  ]);
}

const snappyBlock = (content: Buffer, mutator: Mutator) =>
  mutator.field('block', compressBlock(SNAPPY_BLOCK, content));

function buildXerialStream(content: Buffer, mutator: Mutator): Buffer {
  const magic = hex('82534e4150505900');
  const version = () => bigEndian(mutator.choose('version', 1, [0, 2, -1, 1 << 24]));
  const header = mutator.field('header', magic, version(), version());
  const blocks = chunksOf(content, mutator.pick([32 * KIB, 512 * KIB])).flatMap((chunk) => {
    const block = snappyBlock(chunk, mutator);
    return [mutator.field('length', bigEndian(block.length)), block];
  });
  const ends = [hex('00000000'), hex('0000000100'), magic.subarray(0, 4), magic];
  return Buffer.concat([header, ...blocks, mutator.choose('end', NOTHING, ends)]);
}

function buildLz4Frame(content: Buffer, mutator: Mutator): Buffer {
  const [hasBlockChecksums, hasSize, hasChecksum] = [1, 2, 3].map(() => mutator.oneIn(3));
  const flags = 0x60 | (hasBlockChecksums ? 0x10 : 0) | (hasSize ? 8 : 0) | (hasChecksum ? 4 : 0);
  const blockKind = mutator.pick([4, 5, 7]);
  const descriptor = Buffer.concat([
    Buffer.of(
      mutator.choose(
        'flags',
        flags,
        [1, 2, 4, 8, 16, 32, 64].map((bit) => flags ^ bit),
      ),
    ),
    Buffer.of(mutator.choose('block size', blockKind << 4, [0x30, 0x40, 0x41, 0xc0])),
    mutator.field('content size', hasSize ? littleEndian(content.length, 8) : NOTHING),
  ]);
  const framed = (block: Buffer, isStored = false) =>
    Buffer.concat([
      littleEndian(block.length + (isStored ? 2 ** 31 : 0)),
      block,
      hasBlockChecksums ? littleEndian(checksumOf(block)) : NOTHING,
    ]);
  const emptyBlocks = [framed(hex('00')), framed(hex('05')), framed(NOTHING, true)];
  const maybeEmptyBlock = () => mutator.choose('empty block', NOTHING, emptyBlocks);
  const chunks = mutator.split(content).flatMap((part) => chunksOf(part, 256 * 4 ** blockKind));
  const blocks = chunks.flatMap((chunk) => {
    const isStored = mutator.oneIn(4);
    // The library puts the size before the block.
    const block = mutator.field('block', isStored ? chunk : compressLz4Block(chunk).subarray(4));
    return [maybeEmptyBlock(), mutator.field('framed block', framed(block, isStored))];
  });
  return Buffer.concat([
    mutator.field('header', hex('04224d18'), descriptor, Buffer.of(checksumOf(descriptor) >>> 8)),
    ...blocks,
    maybeEmptyBlock(),
    mutator.field('end mark', littleEndian(0)),
    mutator.field('checksum', hasChecksum ? littleEndian(checksumOf(content)) : NOTHING),
  ]);
}

const [RAW, RUN, COMPRESSED] = [0, 1, 2];

interface ZstdBlock {
  readonly kind: number;
  readonly size: number;
  readonly bytes: Buffer;
}

/** Takes the blocks out of a frame of ottla's library, which always declares its size. */
function buildCompressedZstdBlocks(content: Buffer): ZstdBlock[] {
  const frame = compressZstd(content);
  const descriptor = frame.readUInt8(4);
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const blocks: ZstdBlock[] = [];
  for (let at = (isSingleSegment ? 5 : 6) + (1 << (descriptor >> 6)); at < frame.length; ) {
    const header = frame.readUIntLE(at, 3);
    const [kind, size] = [(header >> 1) & 3, header >> 3];
    const bytes = frame.subarray(at + 3, at + 3 + (kind === RUN ? 1 : size));
    blocks.push({ kind, size, bytes });
    at += 3 + bytes.length;
  }
  return blocks;
}

function buildZstdBlocks(content: Buffer, mutator: Mutator): Buffer[] {
  const raw = (bytes: Buffer): ZstdBlock => ({ kind: RAW, size: bytes.length, bytes });
  const isRaw = content.length > 0 && mutator.oneIn(4);
  const blocks = isRaw ? chunksOf(content, 128 * KIB).map(raw) : buildCompressedZstdBlocks(content);
  // Encoders that stream their input can end a frame in this way.
  if (mutator.oneIn(3)) blocks.push(raw(NOTHING));
  const emptyBlocks = [
    [{ kind: RUN, size: 0, bytes: hex('00') }],
    [{ kind: COMPRESSED, size: 0, bytes: NOTHING }],
    [{ kind: COMPRESSED, size: 2, bytes: hex('0000') }],
  ];
  const at = mutator.below(blocks.length + 1);
  blocks.splice(at, 0, ...mutator.choose('empty block', [], emptyBlocks));
  return blocks.flatMap(({ kind, size, bytes }, index) => {
    const block = mutator.field('block', bytes);
    const isLast = index === blocks.length - 1;
    const header = ((kind === RUN ? size : block.length) << 3) | (kind << 1) | Number(isLast);
    return [mutator.field('block header', littleEndian(header, 3)), block];
  });
}

function buildZstdFrame(content: Buffer, mutator: Mutator): Buffer {
  const hasSize = mutator.oneIn(2);
  const isSingleSegment = hasSize && mutator.oneIn(3);
  const flags = (hasSize ? 0x80 : 0) | (isSingleSegment ? 0x20 : 0);
  // The valid window has 2 MiB. The others have 1 KiB to 256 MiB.
  const window = mutator.choose('window', 0x58, [0x00, 0x03, 0x10, 0x28, 0x38, 0x88, 0x89, 0x90]);
  const size = content.length + mutator.choose('content size', 0, [-1, 1, 100, 200 * KIB]);
  const skippable = hex('502a4d18020000000909');
  return Buffer.concat([
    mutator.field(
      'header',
      hex('28b52ffd'),
      Buffer.of(flags | mutator.choose('flags', 0, [0x01, 0x04, 0x08, 0x10])),
      isSingleSegment ? NOTHING : Buffer.of(window),
      hasSize ? littleEndian(size) : NOTHING,
    ),
    ...buildZstdBlocks(content, mutator),
    mutator.field('skippable frame', mutator.oneIn(8) ? skippable : NOTHING),
  ]);
}

type Format = (content: Buffer, mutator: Mutator) => Buffer;

const concatenated =
  (format: Format): Format =>
  (content, mutator) =>
    Buffer.concat(streamsOf(content, mutator).map((part) => format(part, mutator)));

export const FORMATS = {
  none: (content) => content,
  gzip: concatenated(buildGzipMember),
  snappy: (content, mutator) =>
    (mutator.oneIn(3) ? snappyBlock : concatenated(buildXerialStream))(content, mutator),
  // Kafka reads only the first frame.
  lz4: (content, mutator) =>
    mutator.choose('frames', buildLz4Frame, [concatenated(buildLz4Frame)])(content, mutator),
  zstd: concatenated(buildZstdFrame),
} satisfies Record<string, Format>;

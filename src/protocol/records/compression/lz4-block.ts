/**
 * LZ4 blocks in JavaScript (https://github.com/lz4/lz4/blob/dev/doc/lz4_Block_format.md). It
 * computes the decompressed size, compresses, and decompresses if no native module is available. A
 * block is a list of sequences: token, literals, offset, match.
 */
import { CorruptRecordError } from '../corrupt-record-error';

const MIN_MATCH = 4;
/** The format requires that the last five bytes are literals … */
const LAST_LITERALS = 5;
/** … and that no match starts in the last twelve bytes. */
const MATCH_LIMIT = 12;
const MAX_DISTANCE = 65535;
const HASH_BITS = 14;

/**
 * Computes the decompressed size of the block in [start, end). This takes a tenth of the time of
 * decompressing it, and limits memory before any is allocated.
 */
export function lz4BlockSize(block: Uint8Array, start: number, end: number): number {
  let at = start;
  let size = 0;
  while (at < end) {
    const token = block[at++] as number;
    let literals = token >>> 4;
    if (literals === 15) {
      let more: number;
      do {
        more = block[at++] as number;
        literals += more;
      } while (more === 255 && at < end);
    }
    at += literals;
    size += literals;
    if (at === end) return size;
    at += 2;
    let match = token & 15;
    if (match === 15) {
      let more: number;
      do {
        more = block[at++] as number;
        match += more;
      } while (more === 255 && at < end);
    }
    size += match + MIN_MATCH;
  }
  throw new CorruptRecordError('an lz4 block must end with literals');
}

/** Decompresses a block whose decompressed size is known into `into`; about 0.9 GB/s. */
export function decompressLz4Block(
  block: Uint8Array,
  start: number,
  end: number,
  into: Uint8Array,
  position: number,
  size: number,
): void {
  let at = start;
  let out = position;
  const outEnd = position + size;
  while (at < end) {
    const token = block[at++] as number;
    let literals = token >>> 4;
    if (literals === 15) {
      let more: number;
      do {
        more = block[at++] as number;
        literals += more;
      } while (more === 255 && at < end);
    }
    if (!(at + literals <= end && out + literals <= outEnd)) break;
    copyLiterals(block, at, into, out, literals);
    at += literals;
    out += literals;
    if (at === end) {
      if (out === outEnd) return;
      break;
    }
    const offset = (block[at] as number) | ((block[at + 1] as number) << 8);
    at += 2;
    let match = token & 15;
    if (match === 15) {
      let more: number;
      do {
        more = block[at++] as number;
        match += more;
      } while (more === 255 && at < end);
    }
    match += MIN_MATCH;
    if (!(at < end && out + match <= outEnd && offset > 0 && offset <= out - position)) break;
    copyMatch(into, out, offset, match);
    out += match;
  }
  throw new CorruptRecordError('invalid lz4 block');
}

/** Below this size, a loop is faster than a native copy. */
const SHORT_COPY = 32;

function copyLiterals(
  from: Uint8Array,
  at: number,
  into: Uint8Array,
  out: number,
  length: number,
): void {
  if (length > SHORT_COPY) into.set(from.subarray(at, at + length), out);
  else for (let index = 0; index < length; index++) into[out + index] = from[at + index] as number;
}

/** A match can overlap the bytes it produces; then it repeats them. */
function copyMatch(into: Uint8Array, out: number, offset: number, length: number): void {
  if (length > SHORT_COPY) {
    // Each copy doubles the bytes that the next one can take.
    for (let done = 0; done < length; done += offset + done) {
      const size = Math.min(offset + done, length - done);
      into.copyWithin(out + done, out - offset, out - offset + size);
    }
    return;
  }
  for (let index = out; index < out + length; index++) {
    into[index] = into[index - offset] as number;
  }
}

/** The maximum compressed size of `size` bytes. */
export const lz4BlockBound = (size: number): number => size + Math.floor(size / 255) + 16;

/**
 * Compresses the bytes in [start, end), at most 64 KiB, into `into`, which must have
 * `lz4BlockBound` bytes. Returns the compressed size. `attempts` is the number of earlier positions
 * that are compared to find the longest match.
 */
export function compressLz4Block(
  bytes: Uint8Array,
  start: number,
  end: number,
  into: Uint8Array,
  attempts: number,
): number {
  const heads = new Int32Array(1 << HASH_BITS).fill(-1);
  const earlier = new Int32Array(end - start);
  let anchor = start;
  let out = 0;
  let at = start;
  while (at < end - MATCH_LIMIT) {
    const slot = hash(bytes, at);
    const candidate = heads[slot] as number;
    earlier[at - start] = candidate;
    heads[slot] = at;
    longest = 0;
    findMatch(bytes, at, end - LAST_LITERALS, candidate, earlier, start, attempts);
    if (longest < MIN_MATCH) {
      // Skip faster through incompressible bytes, but only if speed was requested.
      at += attempts === 1 ? 1 + ((at - anchor) >> 6) : 1;
      continue;
    }
    out = writeSequence(bytes, anchor, at, into, out, at - longestAt, longest);
    const matchEnd = at + longest;
    if (attempts > 1)
      addToChains(bytes, at + 1, Math.min(matchEnd, end - MATCH_LIMIT), heads, earlier, start);
    at = matchEnd;
    anchor = at;
  }
  return writeLastLiterals(bytes, anchor, end, into, out);
}

/** The result of `findMatch`. It is stored here to avoid creating objects. */
let longest = 0;
let longestAt = 0;

function findMatch(
  bytes: Uint8Array,
  at: number,
  limit: number,
  firstCandidate: number,
  earlier: Int32Array,
  start: number,
  attempts: number,
): void {
  let candidate = firstCandidate;
  for (let left = attempts; left > 0 && candidate >= 0 && at - candidate <= MAX_DISTANCE; left--) {
    let length = 0;
    while (at + length < limit && bytes[candidate + length] === bytes[at + length]) length++;
    if (length > longest) {
      longest = length;
      longestAt = candidate;
    }
    candidate = earlier[candidate - start] as number;
  }
}

/** Adds the positions inside a match to the chains, so that later matches can find them. */
function addToChains(
  bytes: Uint8Array,
  from: number,
  to: number,
  heads: Int32Array,
  earlier: Int32Array,
  start: number,
): void {
  for (let at = from; at < to; at++) {
    const slot = hash(bytes, at);
    earlier[at - start] = heads[slot] as number;
    heads[slot] = at;
  }
}

function hash(bytes: Uint8Array, at: number): number {
  const four =
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24);
  return Math.imul(four, 0x9e3779b1) >>> (32 - HASH_BITS);
}

function writeSequence(
  bytes: Uint8Array,
  anchor: number,
  at: number,
  into: Uint8Array,
  position: number,
  offset: number,
  match: number,
): number {
  const literals = at - anchor;
  const beyond = match - MIN_MATCH;
  let out = position;
  into[out++] = (Math.min(literals, 15) << 4) | Math.min(beyond, 15);
  if (literals >= 15) out = writeLength(into, out, literals - 15);
  copyLiterals(bytes, anchor, into, out, literals);
  out += literals;
  into[out++] = offset;
  into[out++] = offset >> 8;
  return beyond >= 15 ? writeLength(into, out, beyond - 15) : out;
}

function writeLastLiterals(
  bytes: Uint8Array,
  anchor: number,
  end: number,
  into: Uint8Array,
  position: number,
): number {
  const literals = end - anchor;
  let out = position;
  into[out++] = Math.min(literals, 15) << 4;
  if (literals >= 15) out = writeLength(into, out, literals - 15);
  copyLiterals(bytes, anchor, into, out, literals);
  return out + literals;
}

function writeLength(into: Uint8Array, position: number, length: number): number {
  let out = position;
  let rest = length;
  for (; rest >= 255; rest -= 255) into[out++] = 255;
  into[out++] = rest;
  return out;
}

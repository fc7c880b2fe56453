/**
 * Computes the CRC-32C (Castagnoli, RFC 3720 appendix B.4) of record batches and snapshots.
 *
 * Short inputs are computed in JavaScript with slicing-by-8. Longer ones use the native module
 * `@node-rs/crc32`, which is loaded when needed. Without it, JavaScript computes everything. Very
 * long inputs are first folded into short ones (`crc32c-folding.ts`).
 */
import { type Fold, loadFolding } from './crc32c-folding';

/** Returns the unsigned CRC of `bytes`. */
export type Crc32cFunction = (bytes: Uint8Array) => number;

/** Below this size, calling a native module is slower than JavaScript. */
const NATIVE_FROM_BYTES = 200;
/** Below this size, folding saves nothing. */
export const FOLD_FROM_BYTES = 16 * 1024;

/** Loading a native module takes longer than JavaScript needs for the few batches at startup. */
let bytesUntilLoading = 64 * 1024;
let longRuns: Crc32cFunction | undefined;

/** The unsigned CRC of the bytes in [start, end). */
export function crc32c(buffer: Uint8Array, start = 0, end = buffer.length): number {
  if (end - start < NATIVE_FROM_BYTES) return crc32cInJavaScript(buffer, start, end);
  if (longRuns === undefined) {
    bytesUntilLoading -= end - start;
    if (bytesUntilLoading > 0) return crc32cInJavaScript(buffer, start, end);
    longRuns = withFolding(loadNativeCrc32c() ?? ((all) => crc32cInJavaScript(all, 0, all.length)));
  }
  return longRuns(buffer.subarray(start, end));
}

/** Undefined if the native module is not installed, or has no build for this platform. */
export function loadNativeCrc32c(): Crc32cFunction | undefined {
  try {
    const nodeRs = require('@node-rs/crc32') as typeof import('@node-rs/crc32');
    return (bytes) => nodeRs.crc32c(bytes);
  } catch {
    // JavaScript computes the same result, only more slowly.
    return undefined;
  }
}

/** Slicing-by-8: about 1 GB/s, and faster than a native call below 200 bytes. */
export function crc32cInJavaScript(buffer: Uint8Array, start: number, end: number): number {
  const table = TABLE;
  let crc = -1;
  let at = start;
  for (const last = end - 8; at <= last; at += 8) {
    crc ^=
      (buffer[at] as number) |
      ((buffer[at + 1] as number) << 8) |
      ((buffer[at + 2] as number) << 16) |
      ((buffer[at + 3] as number) << 24);
    crc =
      (table[1792 + (crc & 0xff)] as number) ^
      (table[1536 + ((crc >>> 8) & 0xff)] as number) ^
      (table[1280 + ((crc >>> 16) & 0xff)] as number) ^
      (table[1024 + (crc >>> 24)] as number) ^
      (table[768 + (buffer[at + 4] as number)] as number) ^
      (table[512 + (buffer[at + 5] as number)] as number) ^
      (table[256 + (buffer[at + 6] as number)] as number) ^
      (table[buffer[at + 7] as number] as number);
  }
  for (; at < end; at++) {
    crc = (table[(crc ^ (buffer[at] as number)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}

/** Eight tables of 256 entries. Entry k·256 + b is the effect of byte b and then k zero bytes. */
const TABLE = createTable();

function createTable(): Int32Array {
  const reversedPolynomial = 0x82f63b78;
  const table = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ reversedPolynomial : crc >>> 1;
    table[byte] = crc;
  }
  for (let at = 256; at < table.length; at++) {
    const before = table[at - 256] as number;
    table[at] = (table[before & 0xff] as number) ^ (before >>> 8);
  }
  return table;
}

/** Compiles the code for folding with the first input that is long enough. */
function withFolding(compute: Crc32cFunction): Crc32cFunction {
  let fold: Fold | undefined;
  return (bytes) => {
    if (bytes.length < FOLD_FROM_BYTES) return compute(bytes);
    fold ??= loadFolding() ?? ((whole) => whole);
    return compute(fold(bytes));
  };
}

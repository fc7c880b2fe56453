/**
 * Folds a long input into 5,275 bytes that have the same CRC-32C. That needs only XOR, and is more
 * than twice as fast as `@node-rs/crc32`. The idea is from Sam Russell, "Chorba: A novel CRC32
 * implementation" (2024).
 *
 * A CRC is the remainder of a division by a polynomial, so adding a multiple of that polynomial to
 * the input does not change it. x^5275 + x^4508 + x^2751 + 1 is such a multiple, and so is the same
 * with bytes instead of bits. This means that we may set a byte to zero if we XOR it into the three
 * bytes that come 767, 2,524 and 5,275 positions later. We do that from the front, for each byte
 * that has enough bytes behind it. The zeros that this leaves at the front do not count.
 */
import { xorLoop } from './xor-loop';

const KEPT_BYTES = 5275;
const DISTANCES = [767, 2524, KEPT_BYTES];
/** The input is copied into the loop's memory in chunks that fit into the processor's cache. */
const CHUNK_BYTES = 48 * 1024;

/** The memory has the last bytes that were folded at BEFORE, followed by the next chunk. */
const CHUNK = 8 * 1024;
const BEFORE = CHUNK - KEPT_BYTES;
const RESULT = CHUNK + 8 * 1024;
const MEMORY_BYTES = 64 * 1024;

/** The input must have at least 5,279 bytes. The result is valid until the next call. */
export type Fold = (bytes: Uint8Array) => Uint8Array;

/** Undefined if this process cannot run the loop. */
export function loadFolding(): Fold | undefined {
  try {
    const offsets = DISTANCES.map((distance) => KEPT_BYTES - distance);
    const { memory, run } = xorLoop(offsets, MEMORY_BYTES);
    const result = memory.subarray(RESULT, RESULT + KEPT_BYTES);
    return (bytes) => {
      const foldedBytes = bytes.length - KEPT_BYTES;
      memory.fill(0, BEFORE, CHUNK);
      for (let at = 0; at < foldedBytes; at += CHUNK_BYTES) {
        const length = Math.min(CHUNK_BYTES, foldedBytes - at);
        memory.set(bytes.subarray(at, at + length), CHUNK);
        if (at === 0) invertStart(memory, CHUNK);
        run(CHUNK, BEFORE, length);
        memory.copyWithin(BEFORE, BEFORE + length, CHUNK + length);
      }
      // The last bytes stay, so they must not be XORed into each other. Zeros take their place.
      memory.fill(0, CHUNK, CHUNK + KEPT_BYTES);
      result.set(bytes.subarray(foldedBytes));
      run(RESULT, BEFORE, KEPT_BYTES);
      invertStart(memory, RESULT);
      return result;
    };
  } catch {
    // There is no WebAssembly, or no address space for it. The caller computes without folding.
    return undefined;
  }
}

/**
 * CRC-32C begins by inverting four bytes. That must happen to the input, and not to the result, so
 * the result gets a second inversion that cancels it.
 */
function invertStart(memory: Uint8Array, start: number): void {
  for (let at = start; at < start + 4; at++) memory[at] = ~(memory[at] as number);
}

import { createHash } from 'node:crypto';
import fc from 'fast-check';
import {
  type Crc32cFunction,
  crc32c,
  crc32cInJavaScript,
  FOLD_FROM_BYTES,
  loadNativeCrc32c,
} from '../../../src/protocol/records/crc32c';
import { loadFolding } from '../../../src/protocol/records/crc32c-folding';

fc.configureGlobal({ seed: 24 });

/** The test vectors of RFC 3720 appendix B.4, and the usual check value. */
const VECTORS: readonly (readonly [Uint8Array, number])[] = [
  [new Uint8Array(0), 0],
  [new Uint8Array(32), 0x8a9136aa],
  [new Uint8Array(32).fill(0xff), 0x62a8ab43],
  [Uint8Array.from({ length: 32 }, (_, index) => index), 0x46dd794e],
  [Uint8Array.from({ length: 32 }, (_, index) => 31 - index), 0x113fdb5c],
  [Buffer.from('123456789'), 0xe3069283],
];

/** Computes the CRC bit by bit, directly from the definition. */
function slowly(bytes: Uint8Array): number {
  let crc = -1;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

const native = loadNativeCrc32c() as Crc32cFunction;

describe.each<[string, Crc32cFunction]>([
  ['the native module', native],
  ['JavaScript', (bytes) => crc32cInJavaScript(bytes, 0, bytes.length)],
])('%s', (_, compute) => {
  test.each(VECTORS)('computes test vector %#', (bytes, expected) => {
    expect(compute(bytes)).toBe(expected);
  });

  test('equals the definition for all sizes and alignments', () => {
    const sizes = fc.oneof(fc.nat({ max: 64 }), fc.nat({ max: 3000 }));
    fc.assert(
      fc.property(sizes, fc.nat({ max: 9 }), fc.integer(), (size, start, seed) => {
        const bytes = Uint8Array.from(
          { length: start + size },
          (__, index) => Math.imul(seed + index, 0x9e3779b1) >>> 24,
        );
        expect(compute(bytes.subarray(start))).toBe(slowly(bytes.subarray(start)));
      }),
    );
  });
});

test('the CRC of a range does not depend on the bytes around it', () => {
  const bytes = Buffer.from(Array.from({ length: 1000 }, (_, index) => (index * 7) & 255));
  for (const [start, end] of [
    [0, 0],
    [3, 4],
    [1, 200],
    [1, 201],
    [5, 998],
    [0, 1000],
  ] as const) {
    expect(crc32c(bytes, start, end)).toBe(slowly(bytes.subarray(start, end)));
    expect(crc32cInJavaScript(bytes, start, end)).toBe(slowly(bytes.subarray(start, end)));
  }
});

describe('folding', () => {
  const noise = createHash('shake256', { outputLength: 1_100_000 }).digest();

  test('keeps the CRC for all sizes and alignments, whatever was folded before', () => {
    const fold = loadFolding();
    // The last piece of the input is a little shorter or longer than a whole one.
    const aroundPieces = fc
      .tuple(fc.integer({ min: 1, max: 3 }), fc.integer({ min: -70, max: 70 }))
      .map(([pieces, more]) => 5275 + pieces * 48 * 1024 + more);
    const sizes = fc.oneof(fc.integer({ min: 5279, max: 200_000 }), aroundPieces);
    fc.assert(
      fc.property(sizes, fc.nat({ max: 99 }), (size, start) => {
        const bytes = noise.subarray(start, start + size);
        const folded = fold?.(bytes) ?? new Uint8Array();
        expect([folded.length, native(folded)]).toEqual([5275, native(bytes)]);
      }),
      { numRuns: 500, examples: [[5279, 0]] },
    );
  });

  test.each([FOLD_FROM_BYTES - 1, FOLD_FROM_BYTES, 1_048_588])(
    'the CRC of %d bytes is right, and they do not change',
    (size) => {
      const bytes = noise.subarray(21, 21 + size);
      const expected = native(bytes);
      // So many bytes end the time in which JavaScript computes everything.
      crc32c(noise);
      expect([crc32c(noise, 21, 21 + size), native(bytes)]).toEqual([expected, expected]);
    },
  );

  test('is left out if WebAssembly is not available', () => {
    const missing = jest.replaceProperty(globalThis as { WebAssembly?: unknown }, 'WebAssembly', 0);
    try {
      expect(loadFolding()).toBeUndefined();
      jest.isolateModules(() => {
        const fresh = require('../../../src/protocol/records/crc32c');
        expect(fresh.crc32c(noise)).toBe(native(noise));
      });
    } finally {
      missing.restore();
    }
  });
});

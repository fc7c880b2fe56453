import fc from 'fast-check';
import { StringCache } from '../../../src/protocol/codec/string-cache';

/** Texts with the same length and the same end share a slot of the cache. */
const similar = fc
  .array(fc.constantFrom(0, 97, 0xc3, 0xa4), { maxLength: 3 })
  .map((start) => Buffer.concat([Buffer.from(start), Buffer.from('-the-same-end')]));
/** Many of these differ only in one byte, or in their length. */
const short = fc.uint8Array({ max: 1, maxLength: 14, size: 'max' });
const any = fc.uint8Array({ maxLength: 120, size: 'max' });
const texts = fc.array(fc.oneof(similar, short, any), { minLength: 20 });

test.each(['utf8', 'base64url'] as const)(
  'the cache decodes %s exactly as Buffer does',
  (encoding) => {
    const cache = new StringCache(encoding);
    fc.assert(
      fc.property(texts, (all) => {
        const buffer = Buffer.concat(all);
        const view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
        let start = 0;
        for (const { length } of all) {
          const end = start + length;
          expect(cache.decode(buffer, view, start, end)).toBe(
            buffer.toString(encoding, start, end),
          );
          start = end;
        }
      }),
    );
  },
);

import fc from 'fast-check';
import { TextCache } from '../../../src/protocol/codec/text-cache';

/** Texts with the same length and the same end share a slot of the cache. */
const similar = fc
  .array(fc.constantFrom(0, 97, 0xc3, 0xa4), { maxLength: 3 })
  .map((start) => Buffer.concat([Buffer.from(start), Buffer.from('-the-same-end')]));
const texts = fc.array(fc.oneof(similar, fc.uint8Array({ maxLength: 120, size: 'max' })), {
  minLength: 20,
});

test.each(['utf8', 'base64url'] as const)(
  'the cache decodes %s exactly as Buffer does',
  (encoding) => {
    const cache = new TextCache(encoding);
    fc.assert(
      fc.property(texts, (all) => {
        const buffer = Buffer.concat(all);
        let start = 0;
        for (const { length } of all) {
          const end = start + length;
          expect(cache.decode(buffer, start, end)).toBe(buffer.toString(encoding, start, end));
          start = end;
        }
      }),
    );
  },
);

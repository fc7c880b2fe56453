import { message } from '../../src/protocol/api';
import { decodeMessage, encodeMessage } from '../../src/protocol/codec/codec';
import { string, truncatedString } from '../../src/protocol/schema';
import { joinWithSuffix, truncateToFit } from '../../src/protocol/truncate';
import { ALL_MESSAGES } from '../support/messages';

const MAX_BYTES = 32_767;

const Text = message({
  name: 'Text',
  versions: [0, 1],
  flexible: 1,
  fields: { text: string.nullable() },
});

/** A message with one string of these bytes, which can be invalid UTF-8. */
function wire(version: number, bytes: Buffer): Buffer {
  const whole = encodeMessage(Text, version, { text: 'x'.repeat(bytes.length) });
  bytes.copy(whole, whole.indexOf('x'));
  return whole;
}

const decoded = (version: number, bytes: Buffer): string | null =>
  decodeMessage(Text, version, wire(version, bytes)).text;

const LENGTHS = [1, 6, 7, 10_922, 10_923, 20_000, MAX_BYTES - 1, MAX_BYTES];

describe.each([0, 1])('decoded text (encoding %d)', (version) => {
  test.each(LENGTHS)('of %d bytes can be sent back', (length) => {
    for (const bytes of [
      Buffer.alloc(length, 'x'),
      Buffer.alloc(length, 0xff),
      Buffer.alloc(length, 'é'),
      Buffer.alloc(length, '日'),
    ]) {
      const text = decoded(version, bytes);
      expect(decodeMessage(Text, version, encodeMessage(Text, version, { text })).text).toBe(text);
    }
  });

  test('is unchanged if it is valid UTF-8, up to the maximum size', () => {
    for (const length of LENGTHS) {
      const text = 'x'.repeat(length);
      expect(decoded(version, Buffer.from(text)) === text).toBe(true);
    }
    const kanji = '日'.repeat(10_922);
    expect(decoded(version, Buffer.from(kanji)) === kanji).toBe(true);
  });

  test('is truncated if replacing invalid bytes makes it too long', () => {
    for (const length of [10_922, 10_923, MAX_BYTES]) {
      expect(decoded(version, Buffer.alloc(length, 0xff))).toBe('\uFFFD'.repeat(10_922));
    }
  });
});

describe('an error message', () => {
  test('is unchanged if it fits', () => {
    for (const text of ['', 'é', 'x'.repeat(MAX_BYTES), '日'.repeat(10_922)]) {
      expect(truncateToFit(text)).toBe(text);
    }
    expect(truncateToFit(null)).toBeNull();
  });

  test.each(['x', 'é', '日', '🐙'])(
    'is truncated between two characters if it is too long (%s)',
    (one) => {
      for (const count of [MAX_BYTES + 1, 100_000]) {
        const cut = truncateToFit(one.repeat(count)) ?? '';
        const bytes = Buffer.byteLength(cut);
        expect(bytes).toBeLessThanOrEqual(MAX_BYTES);
        expect(bytes).toBeGreaterThan(MAX_BYTES - 4);
        expect(cut.endsWith(`${one}…`)).toBe(true);
        expect(cut).not.toContain('\uFFFD');
      }
    },
  );

  test('can have any length in all responses', () => {
    const Refusal = message({
      name: 'Refusal',
      versions: [0, 1],
      flexible: 1,
      fields: { errorMessage: truncatedString.nullable() },
    });
    for (const version of [0, 1]) {
      const bytes = encodeMessage(Refusal, version, { errorMessage: 'no '.repeat(100_000) });
      expect(decodeMessage(Refusal, version, bytes).errorMessage).toMatch(/^no no .* no …$|…$/);
    }
    for (const { name, shape } of ALL_MESSAGES) {
      for (const [field, { spec }] of Object.entries(shape)) {
        if (/errorMessage$/i.test(field)) expect([name, field, spec.isTruncated]).toContain(true);
      }
    }
  });
});

test('an id with a suffix always ends with the suffix, even if the name is too long', () => {
  expect(joinWithSuffix('consumer', '17')).toBe('consumer-17');
  for (const name of ['x'.repeat(MAX_BYTES), '日'.repeat(10_922)]) {
    const id = joinWithSuffix(name, 'abcdef');
    expect(Buffer.byteLength(id)).toBeLessThanOrEqual(1024);
    expect(id.endsWith(`${name[0]}-abcdef`)).toBe(true);
  }
});

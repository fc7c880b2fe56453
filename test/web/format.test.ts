import {
  escapeInvisible,
  formatBytes,
  formatNumber,
  formatRounded,
  formatTimeParts,
} from '../../web/lib/format';

test('64-bit numbers stay exact', () => {
  expect(formatNumber('9223372036854775807')).toBe('9,223,372,036,854,775,807');
});

test('a small rate does not look like none', () => {
  expect([0, 0.01, 1.25, 1234.5].map(formatRounded)).toEqual(['0', '<0.1', '1.3', '1,235']);
});

test('sizes get the largest unit that fits', () => {
  expect([0, 1023, 1536, 2 ** 63].map(formatBytes)).toEqual(['0 B', '1,023 B', '1.5 KiB', '8 EiB']);
});

test('a timestamp beyond all dates has no parts', () => {
  expect(formatTimeParts(2 ** 63)).toBeUndefined();
});

test('characters that hide or reorder text become escapes, and all others stay', () => {
  expect(escapeInvisible('a\u202eb\u200b\0\n\ud800 ä😀')).toBe(
    'a\\u{202e}b\\u{200b}\\u{0}\\n\\u{d800} ä😀',
  );
  expect(escapeInvisible('a\n\tb\r', { keepLines: true })).toBe('a\n\tb\\u{d}');
});

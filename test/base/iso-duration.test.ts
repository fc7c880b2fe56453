import { isoDurationMs } from '../../src/base/iso-duration';

test.each([
  ['P1DT2H3M4.5S', 93_784_500],
  ['p1dt2h3m4,5s', 93_784_500],
  ['PT90M', 5_400_000],
  ['P0D', 0],
  ['PT0.0019S', 1],
])('%s is %d ms', (text, ms) => {
  expect(isoDurationMs(text)).toBe(ms);
});

test.each(['', 'latest', 'P', 'PT', 'P1DT', 'P1M', 'PT1M1H', 'PT1.5H', '-PT1H', 'PT-1H'])(
  '"%s" is no duration',
  (text) => {
    expect(isoDurationMs(text)).toBeUndefined();
  },
);

/** Lets `.ci/run` save time on slow tests that repeat one check with several variants. */
import { sample } from '../../compat-tests/support/sample';

/**
 * Returns all variants, or `count` of them if the variable TEST_SAMPLE has a seed. `.ci/run` sets
 * it, except with `--full`, so the nightly run and a run by hand omit nothing. Any variant can be
 * left out, so cases that check different things must not be variants of each other.
 *
 * @example test.each(sampleVariants(['gzip', 'snappy', 'lz4', 'zstd'], 1))('%s …', …)
 */
export function sampleVariants<Variant>(
  variants: readonly Variant[],
  count: number,
): readonly Variant[] {
  return sample('variants', variants, count, process.env.TEST_SAMPLE, () => {});
}

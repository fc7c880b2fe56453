/** Lets `.ci/run` save time on slow tests that repeat one check with several variants. */
import { basename } from 'node:path';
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
  // With one name for all files, a seed could leave out the variants with a cluster in all of them.
  const name = basename(expect.getState().testPath ?? '');
  return sample(name, variants, count, process.env.TEST_SAMPLE, () => {});
}

/** A sample cannot promise what all variants do together, such as to reach a rare state. */
export const isSampling = (): boolean => process.env.TEST_SAMPLE !== undefined;

/** Returns the seeds from 1 to `last`, or a sample of `count` of them. */
export function sampleSeeds(last: number, count: number): readonly number[] {
  const seeds = Array.from({ length: last }, (_, index) => index + 1);
  return sampleVariants(seeds, count);
}

/**
 * Yields 0, 1, 2 and so on without an end, or as a sample every `step`th of these numbers. It is
 * for positions whose number is not known in advance, such as the disk operations of a crash test.
 */
export function* samplePositions(step: number): Generator<number> {
  const offsets = sampleVariants([...Array(step).keys()], 1);
  for (let base = 0; ; base += step) {
    for (const offset of offsets) yield base + offset;
  }
}

/** Returns the number of runs of a property test, or a third of it as a sample. */
export const sampleRuns = (runs: number): number => (isSampling() ? Math.ceil(runs / 3) : runs);

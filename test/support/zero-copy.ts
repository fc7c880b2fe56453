/**
 * Test nodes send only large slices without a copy, as real ones do. `zero-copy.slow.test.ts` sets
 * this to 1 and runs the tests of the data path again.
 */
export const zeroCopy = { minBytes: 131_072 };

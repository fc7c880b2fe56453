/** `ottla/vitest/matchers`: adds the matchers to Vitest's `expect`. The plugin loads this file. */
import { afterAll, afterEach, expect } from 'vitest';
import { type BrokerMatchers, checkAllAwaited, matchers } from '../matchers.js';

export type { BrokerMatchers, MatcherOptions } from '../matchers.js';

declare module 'vitest' {
  interface Assertion extends BrokerMatchers {}
}

/**
 * Importing this file calls it. With `isolate: false`, Vitest loads the file only once for several
 * test files. Then call it in a setup file, so that each test file notices a missing `await`.
 */
export function addMatchers(): void {
  expect.extend(matchers);
  afterEach(({ task }) => {
    // Vitest does not tell a matcher which of several concurrent tests has called it.
    if (!task.concurrent) checkAllAwaited({}, task.result?.state === 'fail');
  });
  // So a missing `await` in the last concurrent tests makes their file fail.
  afterAll(() => checkAllAwaited());
}

addMatchers();

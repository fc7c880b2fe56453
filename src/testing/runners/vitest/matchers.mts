/** `ottla/vitest/matchers`: adds the matchers to Vitest's `expect`. The plugin loads this file. */
import { afterAll, afterEach, expect } from 'vitest';
import { type BrokerMatchers, checkAllAwaited, matchers } from '../matchers.js';

export type { BrokerMatchers, MatcherOptions } from '../matchers.js';

declare module 'vitest' {
  interface Assertion extends BrokerMatchers {}
}

/**
 * Adds the matchers to `expect`, and hooks that fail a test which does not await one. Importing
 * this module already does that. But with `isolate: false`, Vitest loads it only once for several
 * test files. Then call this function in a setup file, so that each test file gets the hooks.
 */
export function addMatchers(): void {
  expect.extend(matchers);
  afterEach(({ task }) => {
    // Vitest does not tell a matcher which of several concurrent tests has called it.
    if (task.concurrent) return;
    checkAllAwaited({ hasFailed: task.result?.state === 'fail' });
  });
  // This catches a missing `await` in concurrent tests at the end of a file, and fails the file.
  afterAll(() => checkAllAwaited());
}

addMatchers();

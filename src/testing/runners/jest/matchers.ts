/** `ottla/jest/matchers`: adds the matchers to Jest's `expect`. The preset loads this file. */
import { type BrokerMatchers, checkAllAwaited, matchers } from '../matchers';

export type { BrokerMatchers, MatcherOptions } from '../matchers';

// The types of `@types/jest`.
declare global {
  namespace jest {
    interface Matchers<R> extends BrokerMatchers {}
  }
}

// The types of `@jest/globals`.
declare module 'expect' {
  interface Matchers<R> extends BrokerMatchers {}
}

const { afterAll, afterEach, expect } = require('@jest/globals');

expect.extend(matchers);
afterEach(() => checkAllAwaited(expect.getState(), hasFailed()));
// Jest runs no `afterEach` for concurrent tests.
afterAll(() => checkAllAwaited());

/** Jest does not pass a test's result to hooks, but keeps that in a global. */
function hasFailed(): boolean {
  const symbols = Object.getOwnPropertySymbols(globalThis);
  const key = symbols.find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return key !== undefined && Reflect.get(globalThis, key).currentlyRunningTest?.errors.length > 0;
}

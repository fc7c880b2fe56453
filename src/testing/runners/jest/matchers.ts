/** `ottla/jest/matchers`: adds the matchers to Jest's `expect`. The preset loads this file. */
import { type BrokerMatchers, checkAllAwaited, matchers } from '../matchers';
import { hasTestFailed } from './state';

export type { BrokerMatchers, MatcherOptions } from '../matchers';

// The types of `@types/jest`.
declare global {
  namespace jest {
    interface Matchers<R> extends BrokerMatchers {}
  }
}

// The types of `@jest/globals`. `expect` is an optional peer dependency, so that pnpm links it.
declare module 'expect' {
  interface Matchers<R> extends BrokerMatchers {}
}

const { afterAll, afterEach, expect } = require('@jest/globals');

expect.extend(matchers);
afterEach(() => checkAllAwaited(expect.getState(), hasTestFailed()));
// Jest runs no `afterEach` for concurrent tests.
afterAll(() => checkAllAwaited());

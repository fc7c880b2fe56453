/** `ottla/jest/matchers`: adds the matchers to Jest's `expect`. The preset loads this file. */
import { type BrokerMatchers, checkAllAwaited, matchers } from '../matchers';
import { hasTestFailed } from './state';

export type { BrokerMatchers, MatcherOptions } from '../matchers';

// This declares the matchers for users of `@types/jest`.
declare global {
  namespace jest {
    interface Matchers<R> extends BrokerMatchers {}
  }
}

// This declares them for users of `@jest/globals`, whose types come from the package `expect`.
// That package is an optional peer dependency of ottla, so that pnpm links it.
declare module 'expect' {
  interface Matchers<R> extends BrokerMatchers {}
}

// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { afterAll, afterEach, expect } = require('@jest/globals');

expect.extend(matchers);
afterEach(() => checkAllAwaited({ ...expect.getState(), hasFailed: hasTestFailed() }));
// Jest runs no `afterEach` for concurrent tests.
afterAll(() => checkAllAwaited());

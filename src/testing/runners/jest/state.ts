/**
 * Reads what the preset needs to know about the running Jest. Jest has no API that tells a hook the
 * result of a test, its timeout or its suites, so those come from its private globals.
 */
import type { RunnerOptions } from '../../../index';

/** Jest's default timeout for tests and hooks. */
export const JEST_DEFAULT_TIMEOUT_MS = 5000;

/** The global in which `jest.setTimeout` stores its argument. */
const TIMEOUT_OVERRIDE = Symbol.for('TEST_TIMEOUT_SYMBOL');

/** A `describe` block, or the whole file. */
export interface JestSuite {
  readonly type: 'describeBlock';
  readonly parent?: JestSuite;
  readonly children: readonly (JestSuite | JestTest)[];
  readonly hooks: { readonly type: string; readonly fn: unknown; readonly timeout?: number }[];
}

/** A test. Its `errors` are those of the current attempt. */
export interface JestTest {
  readonly type: 'test';
  readonly parent: JestSuite;
  readonly concurrent: boolean;
  readonly errors: readonly unknown[];
  fn: () => unknown;
}

/** The part of the private state of jest-circus, Jest's default runner, that the preset reads. */
interface JestState {
  readonly rootDescribeBlock?: JestSuite;
  readonly currentlyRunningTest?: JestTest | null;
  readonly testTimeout?: number;
}

/** Returns the options that the user has put into `globals.ottla` in Jest's configuration. */
export function readPresetOptions(): RunnerOptions {
  const { ottla: options = {} } = globalThis as { readonly ottla?: RunnerOptions };
  return options;
}

/** Whether the current test has failed so far. Call it from an `afterEach` hook. */
export function hasTestFailed(): boolean {
  const errors = readState().currentlyRunningTest?.errors ?? [];
  return errors.length > 0;
}

/** False if the configuration, the command line or `jest.setTimeout` has changed the timeout. */
export function hasDefaultTimeout(): boolean {
  return readState().testTimeout === JEST_DEFAULT_TIMEOUT_MS && !(TIMEOUT_OVERRIDE in globalThis);
}

/** Returns an empty state if this Jest does not keep it in the expected place. */
export function readState(): JestState {
  // The key is not a registered symbol, so `Symbol.for` cannot find it.
  const symbols = Object.getOwnPropertySymbols(globalThis);
  const key = symbols.find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return key === undefined ? {} : Reflect.get(globalThis, key);
}

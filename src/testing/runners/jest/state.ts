/**
 * Reads what the preset needs to know about the running Jest. Jest has no API that tells a hook the
 * result of a test or its timeout, so those come from its private globals.
 */
import type { RunnerOptions } from '../../../index';

/** Jest's default timeout for tests and hooks. */
export const JEST_DEFAULT_TIMEOUT_MS = 5000;

/** The global in which `jest.setTimeout` stores its argument. */
const TIMEOUT_OVERRIDE = Symbol.for('TEST_TIMEOUT_SYMBOL');

/** The part of the private state of jest-circus, Jest's default runner, that the preset reads. */
interface JestState {
  readonly currentlyRunningTest?: { readonly errors: readonly unknown[] } | null;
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
function readState(): JestState {
  // The key is not a registered symbol, so `Symbol.for` cannot find it.
  const symbols = Object.getOwnPropertySymbols(globalThis);
  const key = symbols.find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return key === undefined ? {} : Reflect.get(globalThis, key);
}

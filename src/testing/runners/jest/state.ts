/** Jest does not tell hooks the result of a test or the timeout, but keeps both in globals. */

/** Jest's default for tests and hooks. */
export const JEST_TIMEOUT_MS = 5000;

interface JestState {
  readonly currentlyRunningTest?: { readonly errors: readonly unknown[] } | null;
  readonly testTimeout?: number;
}

function readState(): JestState {
  const symbols = Object.getOwnPropertySymbols(globalThis);
  const key = symbols.find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return key === undefined ? {} : Reflect.get(globalThis, key);
}

export const hasTestFailed = (): boolean =>
  (readState().currentlyRunningTest?.errors.length ?? 0) > 0;

/** False if the configuration, the command line or `jest.setTimeout` has changed the timeout. */
export const hasDefaultTimeout = (): boolean =>
  readState().testTimeout === JEST_TIMEOUT_MS && !(Symbol.for('TEST_TIMEOUT_SYMBOL') in globalThis);

/** Jest does not pass a test's result to hooks, but keeps that in a global. */

interface RunningTest {
  /** An item is an error, or an array that starts with one. Jest replaces the list. */
  readonly errors: unknown[];
}

export function runningTest(): RunningTest {
  const symbols = Object.getOwnPropertySymbols(globalThis);
  const key = symbols.find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return (key && Reflect.get(globalThis, key).currentlyRunningTest) ?? { errors: [] };
}

/** Tracks the tests that run at the same time: concurrent tests, or a test and its subtests. */

/** A test as its runner describes it. */
export interface RunnerTest {
  /** Is the same in all hooks of the test, and in its retries. */
  readonly key: unknown;
  /** No runner calls `afterEach` in all cases, so counting those calls would miss some ends. */
  hasEnded(): boolean;
}

export class RunningTests {
  readonly #testsByKey = new Map<unknown, RunnerTest>();

  get isEmpty(): boolean {
    for (const [key, test] of this.#testsByKey) {
      if (test.hasEnded()) this.#testsByKey.delete(key);
    }
    return this.#testsByKey.size === 0;
  }

  /** Adds a test, or replaces its previous attempt. Returns whether no other test is running. */
  add(test: RunnerTest): boolean {
    this.delete(test);
    const isAlone = this.isEmpty;
    this.#testsByKey.set(test.key, test);
    return isAlone;
  }

  delete({ key }: RunnerTest): void {
    this.#testsByKey.delete(key);
  }
}

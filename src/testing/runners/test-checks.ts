/** Fails a test for the mistakes that show only at its end: an unused fault, a missing `await`. */
import type { RemoteBroker } from '../../index';
import { PLUMBING } from '../plumbing';
import { type RunnerTest, RunningTests } from './running-tests';

/** Throws or rejects if the test has made a mistake. */
type Check = () => unknown;

/** The functions that a runner must call from its hooks. The promises reject if a check fails. */
interface CheckHooks {
  beforeEach(test: RunnerTest): void;
  afterEach(test: RunnerTest): Promise<void>;
  afterAll(): Promise<void>;
}

/**
 * The key of the function that registers a check. It is a global, because the separately bundled
 * library calls it for each fault, and because runners load a module several times.
 */
const CHECK_AFTER_TEST = Symbol.for('ottla.checkAfterTest');
const globals = globalThis as { [CHECK_AFTER_TEST]?: (check: Check) => void };

/**
 * Starts to collect checks, and returns the hooks that run them. What happens outside of these
 * hooks, for example in `beforeAll`, is checked at the end of the file.
 */
export function installTestChecks(): CheckHooks {
  const fileChecks: Check[] = [];
  const testChecks: Check[] = [];
  // Nothing says which of several running tests has made a call. The last to end runs the checks.
  const runningTests = new RunningTests();

  globals[CHECK_AFTER_TEST] = (check) => {
    if (runningTests.isEmpty) fileChecks.push(check);
    else testChecks.push(check);
  };

  return {
    beforeEach(test) {
      // If the runner has skipped `afterEach`, this test must not fail for the previous one.
      if (runningTests.add(test)) fileChecks.push(...testChecks.splice(0));
    },
    async afterEach(test) {
      runningTests.delete(test);
      if (runningTests.isEmpty) await drainChecks(testChecks);
    },
    afterAll: () => drainChecks([...fileChecks.splice(0), ...testChecks.splice(0)]),
  };
}

/** Empties the queue and runs its checks. Rejects with one error that lists all failures. */
async function drainChecks(queue: Check[]): Promise<void> {
  const checks = queue.splice(0);
  // `async` turns a throw into a rejection, so that the other checks still run.
  const outcomes = await Promise.allSettled(checks.map(async (check) => check()));

  const messages: string[] = [];
  for (const outcome of outcomes) {
    if (outcome.status === 'fulfilled') continue;
    const error: Error = outcome.reason;
    // A broker that the test has stopped cannot answer. It printed its unused faults as it stopped.
    if (error.name === 'NoResponseError') continue;
    messages.push(error.message);
  }
  if (messages.length > 0) throw new Error(messages.join('\n'));
}

/** Wraps a promise, so that the test fails if it never awaits it. The error shows `callText`. */
export function requireAwait<Result>(callText: string, promise: Promise<Result>): Promise<Result> {
  let isAwaited = false;
  // `await` bypasses the method `then` of a plain promise, but calls that of a subclass.
  class WatchedPromise<Value> extends Promise<Value> {
    // biome-ignore lint/suspicious/noThenProperty: It is a promise.
    override then<Fulfilled = Value, Rejected = never>(
      onFulfilled?: ((value: Value) => Fulfilled | PromiseLike<Fulfilled>) | null,
      onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
    ): Promise<Fulfilled | Rejected> {
      isAwaited = true;
      return super.then(onFulfilled, onRejected);
    }
  }

  const watchedPromise = WatchedPromise.resolve(promise);
  globals[CHECK_AFTER_TEST]?.(() => {
    if (isAwaited) return;
    // If the abandoned call times out, its unhandled rejection would fail a later test.
    watchedPromise.catch(() => undefined);
    throw new Error(`The test did not wait for ${callText}. Is an 'await' missing?`);
  });
  return watchedPromise;
}

/**
 * Returns a `redeliver` that fails the test if no record has reached the group a second time by
 * its end. `checkFaults()` would also check the faults of `beforeAll` and other workers.
 */
export function requireRedelivery(broker: RemoteBroker): RemoteBroker['redeliver'] {
  const { redeliver } = broker;
  return async (group, options) => {
    await redeliver(group, options);
    globals[CHECK_AFTER_TEST]?.(() => broker[PLUMBING].checkRedelivered(group));
  };
}

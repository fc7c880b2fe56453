/** Fails a test for the mistakes that show only at its end: an unused fault, a missing `await`. */
import type { RemoteBroker } from '../../index';
import { PLUMBING } from '../plumbing';

/** Throws or rejects if the test has made a mistake. */
type Check = () => unknown;

/** A global, because the library calls it for each fault, and runners load a module many times. */
const CHECK_AFTER_TEST = Symbol.for('ottla.checkAfterTest');
const globals = globalThis as { [CHECK_AFTER_TEST]?: (check: Check) => void };

/**
 * Starts to collect checks, and returns the hooks that run them. What happens outside of these
 * hooks, for example in `beforeAll`, is checked at the end of the file.
 */
export function testChecks() {
  const ofFile: Check[] = [];
  const ofTest: Check[] = [];
  // With subtests, several tests run at once. The last one to end runs the checks.
  let runningTests = 0;
  globals[CHECK_AFTER_TEST] = (check) => void (runningTests > 0 ? ofTest : ofFile).push(check);
  return {
    beforeEach(): void {
      runningTests += 1;
    },
    async afterEach(): Promise<void> {
      // A runner also calls this if an earlier hook has failed and `beforeEach` did not run.
      runningTests = Math.max(0, runningTests - 1);
      if (runningTests === 0) await runAll(ofTest);
    },
    afterAll: (): Promise<void> => runAll(ofFile),
  };
}

async function runAll(checks: Check[]): Promise<void> {
  const outcomes = await Promise.allSettled(checks.splice(0).map(async (check) => check()));
  const problems = outcomes
    .flatMap((outcome): Error[] => (outcome.status === 'rejected' ? [outcome.reason] : []))
    // The test has stopped a broker in another process, which has then printed its unused faults.
    .filter(({ name }) => name !== 'NoResponseError');
  if (problems.length > 0) throw new Error(problems.map(({ message }) => message).join('\n'));
}

/** Returns the same result as `wait`. The test fails if it never uses that result. */
export function requireAwait<Result>(call: string, wait: Promise<Result>): Promise<Result> {
  let isAwaited = false;
  // `await` calls `then` only for a subclass.
  class Watched<Value> extends Promise<Value> {
    // biome-ignore lint/suspicious/noThenProperty: It is a promise.
    override then<A, B>(...handlers: Parameters<Promise<Value>['then']>): Promise<A | B> {
      isAwaited = true;
      return super.then(...handlers) as Promise<A | B>;
    }
  }
  const watched = Watched.resolve(wait);
  globals[CHECK_AFTER_TEST]?.(() => {
    if (isAwaited) return;
    // Its timeout would otherwise fail a later test.
    watched.catch(() => undefined);
    throw new Error(`The test did not wait for ${call}. Is an 'await' missing?`);
  });
  return watched;
}

/**
 * Returns a `redeliver` that fails the test if nothing was redelivered to the group by its end.
 * `checkFaults()` knows that too, but would also check the faults of `beforeAll` and other workers.
 */
export function requireRedelivery(broker: RemoteBroker): RemoteBroker['redeliver'] {
  const { redeliver } = broker;
  return async (group, options) => {
    await redeliver(group, options);
    globals[CHECK_AFTER_TEST]?.(() => broker[PLUMBING].checkRedelivered(group));
  };
}

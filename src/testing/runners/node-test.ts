/** `ottla/node-test`: a broker for a test file of Node's own test runner. */
import { after, afterEach, beforeEach } from 'node:test';
import type { RemoteBroker, RunnerOptions } from '../../index';
import { startCommand } from './broker-command';
import { connectTo, prepareTest, RESET_TIMEOUT_MS, setCurrentBroker } from './test-broker';
import { testChecks } from './test-checks';

let checks: ReturnType<typeof testChecks> | undefined;

/**
 * Starts a broker for this test file and puts its address into `process.env`. Call it before you
 * define tests. The broker exits with the process. With `shared`, the files that run at the same
 * time use one broker. Rejects if an option is invalid (docs/reference/options.md).
 */
export async function useBroker(options: RunnerOptions = {}): Promise<RemoteBroker> {
  if (checks === undefined) {
    checks = testChecks();
    beforeEach(checks.beforeEach);
    afterEach(checks.afterEach);
    afterFile(checks.afterAll);
  }
  // `node --test` runs each file in a child process.
  const id = String(process.env.NODE_TEST_CONTEXT ? process.ppid : process.pid);
  const starting = startCommand(options, { runner: 'node:test', id, hasSeveralWorkers: false })
    .then(({ readyLine }) => connectTo(readyLine))
    .then(setCurrentBroker);
  // The hook also runs for subtests, which need the data of the test that contains them.
  let outerTest: AbortSignal | undefined;
  const prepare = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    if (outerTest?.aborted === false) return;
    outerTest = signal;
    await prepareTest(await starting, options);
  };
  beforeEach(prepare, { timeout: RESET_TIMEOUT_MS });
  return starting;
}

/** If a hook throws, node:test skips the user's hooks, so their clients would never stop. */
function afterFile(check: () => Promise<void>): void {
  after(() =>
    check().catch(({ message }: Error) => {
      process.stderr.write(`ottla: ${message}\n`);
      process.exitCode = 1;
    }),
  );
}

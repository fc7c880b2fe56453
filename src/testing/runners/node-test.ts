/** `ottla/node-test`: a broker for a test file of Node's own test runner. */
import { after, afterEach, beforeEach } from 'node:test';
import type { RemoteBroker, RunnerOptions } from '../../index';
import { startCommand, type TestRun } from './broker-command';
import { connectToCommand, installBroker, prepareTest, RESET_TIMEOUT_MS } from './test-broker';
import { installTestChecks } from './test-checks';

/** A file can call `useBroker` several times, but needs the checks only once. */
let hasCheckHooks = false;

/**
 * Starts a broker for this test file and puts its address into `process.env`. Call it before you
 * define tests. The broker exits with the process. With `shared`, the files that run at the same
 * time use one broker. Rejects if an option is invalid (docs/reference/options.md).
 *
 * @example
 * const broker = await useBroker({ topics: ['orders'] });
 *
 * test('an order reaches Kafka', async () => {
 *   await placeOrder('tea');
 *   await broker.waitForMessages('orders', 1);
 * });
 */
export async function useBroker(options: RunnerOptions = {}): Promise<RemoteBroker> {
  // CommonJS files define tests without awaiting this call, so the hooks cannot wait for the start.
  addCheckHooks();
  const brokerPromise = startBrokerForFile(options);
  addPrepareHook(brokerPromise, options);
  return brokerPromise;
}

async function startBrokerForFile(options: RunnerOptions): Promise<RemoteBroker> {
  // `node --test` runs each file in a child process, so the parent identifies the run.
  const runnerPid = process.env.NODE_TEST_CONTEXT ? process.ppid : process.pid;
  const run: TestRun = { runner: 'node:test', id: String(runnerPid) };
  const { readyLine } = await startCommand(options, run);
  return installBroker(await connectToCommand(readyLine));
}

function addCheckHooks(): void {
  if (hasCheckHooks) return;
  hasCheckHooks = true;

  const checks = installTestChecks();
  beforeEach(checks.beforeEach);
  afterEach(checks.afterEach);
  // If this hook threw, node:test would skip the user's hooks, and their clients would never stop.
  after(() => checks.afterAll().catch(failFile));
}

function failFile({ message }: Error): void {
  process.stderr.write(`ottla: ${message}\n`);
  process.exitCode = 1;
}

function addPrepareHook(brokerPromise: Promise<RemoteBroker>, options: RunnerOptions): void {
  // node:test aborts the signal of a test when that test ends.
  let outerTestSignal: AbortSignal | undefined;
  const prepare = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    // The hook also runs for subtests, which need the data of the test that contains them.
    const isSubtest = outerTestSignal !== undefined && !outerTestSignal.aborted;
    if (isSubtest) return;
    outerTestSignal = signal;
    await prepareTest(await brokerPromise, options);
  };
  beforeEach(prepare, { timeout: RESET_TIMEOUT_MS });
}

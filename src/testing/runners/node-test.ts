/** `ottla/node-test`: a broker for a test file of Node's own test runner. */
import { randomUUID } from 'node:crypto';
import { after, afterEach, beforeEach, type TestContext } from 'node:test';
import type { RemoteBroker, RunnerOptions } from '../../index';
import { checkNodeVersion } from '../../platform/process/node-version';
import { startCommand, type TestRun } from './broker-command';
import type { RunnerTest } from './running-tests';
import {
  connectToCommand,
  FILE_SUITE,
  installBroker,
  RESET_TIMEOUT_MS,
  TestPreparer,
} from './test-broker';
import { installTestChecks } from './test-checks';

checkNodeVersion();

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
  addPrepareHooks(new TestPreparer(brokerPromise, options));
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
  beforeEach((context) => checks.beforeEach(describeTest(context)));
  afterEach((context) => checks.afterEach(describeTest(context)));
  // If this hook threw, node:test would skip the user's hooks, and their clients would never stop.
  after(() => checks.afterAll().catch(failFile));
}

function failFile({ message }: Error): void {
  process.stderr.write(`ottla: ${message}\n`);
  process.exitCode = 1;
}

/**
 * No hook of a file runs when one of its suites starts. So the time between two tests counts as the
 * setup of the second test's suite, if that test is the first in it.
 */
function addPrepareHooks(preparer: TestPreparer): void {
  const options = { timeout: RESET_TIMEOUT_MS };
  const setups: { readonly id: string; readonly path: string }[] = [];
  let currentSetupId: string | undefined = FILE_SUITE;
  let previousPath: string | undefined;

  const endTest = async (context: TestContext): Promise<void> => {
    preparer.afterTest(describeTest(context));
    currentSetupId = randomUUID();
    await preparer.startSetup(currentSetupId);
  };

  beforeEach((hookContext) => {
    const context = hookContext as TestContext;
    // `afterEach` does not run for a test that skips itself. The inner hook is added so late that
    // it runs after all of the user's hooks for the test.
    context.after(() => context.after(() => endTest(context), options));

    // The names of the suites, as in `billing > refunds > `.
    const path = context.fullName.slice(0, -context.name.length);
    const isFirstInSuite = !previousPath?.startsWith(path);
    if (isFirstInSuite && currentSetupId !== undefined) setups.push({ id: currentSetupId, path });
    currentSetupId = undefined;
    previousPath = path;

    const suites = setups.filter((setup) => path.startsWith(setup.path)).map(({ id }) => id);
    return preparer.beforeTest(describeTest(context), suites);
  }, options);
}

function describeTest({ signal }: { readonly signal: AbortSignal }): RunnerTest {
  // node:test aborts the signal of a test when that test ends.
  return { key: signal, hasEnded: () => signal.aborted };
}

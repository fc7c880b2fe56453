/**
 * Registers the preset's hooks, which prepare the broker before each test and check for mistakes
 * after it. `setup-file.ts` cannot do that, because it runs before Jest's hooks exist.
 */
import { promisify, types } from 'node:util';
import type { RunnerTest } from '../running-tests';
import { chooseRunnerTimeout, FILE_SUITE, RESET_TIMEOUT_MS, TestPreparer } from '../test-broker';
import { installTestChecks } from '../test-checks';
import { broker } from './index';
import {
  hasDefaultTimeout,
  JEST_DEFAULT_TIMEOUT_MS,
  type JestSuite,
  type JestTest,
  readPresetOptions,
  readState,
} from './state';

// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { afterAll, afterEach, beforeAll, beforeEach, jest: jestObject } = require('@jest/globals');

const preparer = new TestPreparer(broker, readPresetOptions());
const checks = installTestChecks();
const suiteIds = new Map<JestSuite, number>();
/** The running test that is not concurrent. Jest runs `afterEach` for it whatever happens. */
let sequentialTest: RunnerTest | undefined;

if (hasDefaultTimeout()) {
  jestObject.setTimeout(chooseRunnerTimeout(JEST_DEFAULT_TIMEOUT_MS, broker.waitTimeout));
}

beforeAll(() => {
  for (const child of readState().rootDescribeBlock?.children ?? []) addHooks(child);
});
beforeEach(() => {
  const test: RunnerTest = { key: Symbol(), hasEnded: () => sequentialTest !== test };
  sequentialTest = test;
  return startTest(test, readState().currentlyRunningTest?.parent);
}, RESET_TIMEOUT_MS);
afterEach(async () => {
  // After a failed setup, Jest skips `beforeEach`, but still runs the user's `afterEach`.
  preparer.onTestOrTeardown();
  const test = sequentialTest;
  sequentialTest = undefined;
  if (test !== undefined) await checks.afterEach(test);
}, RESET_TIMEOUT_MS);
afterAll(checks.afterAll, RESET_TIMEOUT_MS);

function startTest(test: RunnerTest, suite: JestSuite | undefined): Promise<void> {
  checks.beforeEach(test);
  return preparer.beforeTest(test, listSuiteIds(suite));
}

function startUnprepared(test: RunnerTest): void {
  checks.beforeEach(test);
  preparer.addRunningTest(test);
}

/** Jest runs no hook of the file when a suite starts, and none for a concurrent test. */
function addHooks(node: JestSuite | JestTest): void {
  if (node.type === 'test') {
    // Only Jest itself can run a generator.
    if (node.concurrent && !types.isGeneratorFunction(node.fn)) wrapConcurrentTest(node);
    return;
  }
  const userHook = node.hooks.find(({ type }) => type === 'beforeAll');
  const fn = () => preparer.beforeSuite(toSuiteId(node), listSuiteIds(node.parent));
  if (userHook !== undefined) node.hooks.unshift({ ...userHook, fn, timeout: RESET_TIMEOUT_MS });
  // Jest also runs the teardown of a suite that has only `test.todo`.
  const teardown = node.hooks.find(({ type }) => type === 'afterAll');
  if (teardown !== undefined)
    node.hooks.unshift({ ...teardown, fn: () => preparer.onTestOrTeardown() });
  for (const child of node.children) addHooks(child);
}

function wrapConcurrentTest(jestTest: JestTest): void {
  // A parameter is the callback `done`.
  const run = jestTest.fn.length > 0 ? promisify(jestTest.fn) : jestTest.fn;
  jestTest.fn = async function runPrepared(this: unknown) {
    let hasReturned = false;
    // A test that has timed out has an error, and may never return.
    const hasEnded = () => hasReturned || jestTest.errors.length > 0;
    const test = { key: jestTest, hasEnded };
    try {
      // Jest 29 and 30.0 replace this function, and call it before the `beforeAll` of its suites.
      // A reset would then erase the messages of that setup.
      if (jestTest.fn === runPrepared) await startTest(test, jestTest.parent);
      else startUnprepared(test);
      await run.call(this);
    } finally {
      hasReturned = true;
    }
    await checks.afterEach(test);
  };
}

function listSuiteIds(suite: JestSuite | undefined): string[] {
  return suite === undefined ? [FILE_SUITE] : [...listSuiteIds(suite.parent), toSuiteId(suite)];
}

/** Names need not be unique, and `randomize` changes the positions, so suites get numbers. */
function toSuiteId(suite: JestSuite): string {
  if (!suiteIds.has(suite)) suiteIds.set(suite, suiteIds.size);
  return String(suiteIds.get(suite));
}

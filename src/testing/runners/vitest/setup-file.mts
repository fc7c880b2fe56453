/**
 * The plugin runs this before each test file, and so before Vitest loads the application. It
 * provides the broker, and registers the hooks that prepare it and check each test for mistakes.
 */
import type { RunnerTestCase, RunnerTestSuite, TestContext } from 'vitest';
import * as vitest from 'vitest';
import type { RemoteBroker } from '../../../index.js';
import { connect } from '../../control/client.js';
import type { RunnerTest } from '../running-tests.js';
import { FILE_SUITE, installBroker, RESET_TIMEOUT_MS, TestPreparer } from '../test-broker.js';
import { installTestChecks } from '../test-checks.js';
import { provideBroker } from '../worker-brokers.js';
import { addMatchers } from './matchers.mjs';

type GetHooks = typeof import('vitest/suite').getHooks;
/** Vitest has these hooks since 4.1. They start before `beforeAll` and `beforeEach`. */
type Hooks = ReturnType<GetHooks> & { aroundAll?: unknown[]; aroundEach?: unknown[] };

const { afterAll, afterEach, beforeAll, inject } = vitest;

// With `isolate: false`, the import alone would add the hooks only to the first test file.
addMatchers();

const options = inject('ottlaOptions');
const broker = installBroker(await connectOrStartBroker());
const checks = installTestChecks();
const preparer = new TestPreparer(broker, options);

// Since Vitest 4.1, the file is the second argument, and a declared first one must name fixtures.
beforeAll(async function () {
  // biome-ignore lint/complexity/noArguments: Vitest would reject a rest parameter.
  const file: RunnerTestSuite = arguments[arguments.length - 1];
  const getHooks = await loadGetHooks();
  const hooks: Hooks = getHooks(file);
  // With the public API, the reset would follow the automatic fixtures and erase their messages.
  if (hooks.aroundEach === undefined) hooks.beforeEach.unshift(startTest);
  else hooks.aroundEach.unshift(toAroundHook(startTest));
  addSuiteHooks(file, getHooks);
});
afterEach(({ task }) => checks.afterEach(describeTest(task)), RESET_TIMEOUT_MS);
afterAll(() => checks.afterAll(), RESET_TIMEOUT_MS);

/** No hook of a file runs when one of its suites starts, so this adds one to each suite. */
function addSuiteHooks(parent: RunnerTestSuite, getHooks: GetHooks): void {
  for (const suite of parent.tasks) {
    if (suite.type !== 'suite') continue;
    const hooks: Hooks = getHooks(suite);
    if (hooks.aroundAll?.length) hooks.aroundAll.unshift(toAroundHook(() => startSuite(suite)));
    else if (hooks.beforeAll.length > 0) hooks.beforeAll.unshift(() => startSuite(suite));
    addSuiteHooks(suite, getHooks);
  }
}

function toAroundHook(prepare: (context: TestContext) => Promise<void>) {
  const hook = (run: () => Promise<void>, context: TestContext) => prepare(context).then(run);
  // Vitest reads the timeout of such a hook from this property.
  return Object.assign(hook, { [Symbol.for('VITEST_AROUND_TIMEOUT')]: RESET_TIMEOUT_MS });
}

function startTest({ task }: TestContext): Promise<void> {
  checks.beforeEach(describeTest(task));
  return preparer.beforeTest(describeTest(task), listSuiteIds(task.suite));
}

function startSuite(suite: RunnerTestSuite): Promise<void> {
  if (!suite.concurrent) return preparer.beforeSuite(suite.id, listSuiteIds(suite.suite));
  // The setups of concurrent suites overlap with tests, so such a suite counts as one test.
  return preparer.beforeTest(describeTest(suite), listSuiteIds(suite.suite));
}

/** Vitest 4.1 has moved this function, and Vitest 5 lacks its former module. */
async function loadGetHooks(): Promise<GetHooks> {
  const { TestRunner } = vitest as { TestRunner?: { getSuiteHooks: GetHooks } };
  // With a literal, Vite would fail to resolve the import even where it does not run.
  const formerModule = 'vitest/suite';
  return TestRunner?.getSuiteHooks ?? (await import(formerModule)).getHooks;
}

function describeTest(task: Readonly<RunnerTestCase | RunnerTestSuite>): RunnerTest {
  // Vitest sets the duration after the last hook of the last attempt, unless the test skips itself.
  const hasEnded = () => task.result?.duration !== undefined || task.mode === 'skip';
  return { key: task, hasEnded };
}

function listSuiteIds(suite: RunnerTestSuite | undefined): string[] {
  return suite === undefined ? [FILE_SUITE] : [...listSuiteIds(suite.suite), suite.id];
}

/** Connects to the shared broker of `global-setup.mts`, or else uses that of this worker. */
function connectOrStartBroker(): Promise<RemoteBroker> {
  const sharedBroker = options.shared ? inject('ottla') : undefined;
  if (sharedBroker === undefined) return provideBroker(options, inject('ottlaRun'));
  const { env, waitTimeout } = sharedBroker;
  return connect(env.OTTLA_URL, { token: env.OTTLA_TOKEN, waitTimeout });
}

/** Gives a test file its broker, before Vitest loads the application. */
import { afterAll, afterEach, beforeEach, inject } from 'vitest';
import type { RemoteBroker } from '../../../index.js';
import {
  connectTo,
  prepareTest,
  RESET_TIMEOUT_MS,
  resetForFile,
  setCurrentBroker,
  startTestBroker,
} from '../test-broker.js';
import { testChecks } from '../test-checks.js';
import { addMatchers } from './matchers.mjs';

addMatchers();

const options = inject('ottlaOptions');
const shared = options.shared ? inject('ottla') : undefined;
const broker = setCurrentBroker(await (shared ? connectTo(shared.env, options) : brokerOfWorker()));
const checks = testChecks();

// We cannot tell which of several concurrent tests has made a call. So their file fails.
beforeEach(async ({ task }) => {
  if (!task.concurrent) checks.beforeEach();
  if (!task.concurrent || options.resetBeforeEach) await prepareTest(broker, options);
}, RESET_TIMEOUT_MS);
afterEach(({ task }) => (task.concurrent ? undefined : checks.afterEach()), RESET_TIMEOUT_MS);
afterAll(() => checks.afterAll(), RESET_TIMEOUT_MS);

/**
 * A worker can run several files, which then use the same broker. With `isolate: false` they share
 * their globals. In the pools `vmThreads` and `vmForks` they share only the object `process`.
 */
async function brokerOfWorker(): Promise<RemoteBroker> {
  const key = Symbol.for(`ottla.env ${JSON.stringify(options)}`);
  const worker = process as unknown as Record<symbol, RemoteBroker['env'] | undefined>;
  const env = worker[key];
  if (env === undefined) {
    const started = await startTestBroker(options);
    worker[key] = started.env;
    return started;
  }
  const used = await connectTo(env, options);
  await resetForFile(used, options);
  return used;
}

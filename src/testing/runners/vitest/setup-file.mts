/**
 * The plugin runs this before each test file, and so before Vitest loads the application. It
 * provides the broker, and registers the hooks that prepare it and check each test for mistakes.
 */
import { afterAll, afterEach, beforeEach, inject } from 'vitest';
import { connectBroker, type RemoteBroker } from '../../../index.js';
import { installBroker, prepareTest, RESET_TIMEOUT_MS } from '../test-broker.js';
import { installTestChecks } from '../test-checks.js';
import { provideBroker } from '../worker-brokers.js';
import { addMatchers } from './matchers.mjs';

// With `isolate: false`, the import alone would add the hooks only to the first test file.
addMatchers();

const options = inject('ottlaOptions');
const broker = installBroker(await connectOrStartBroker());
const checks = installTestChecks();

// Vitest does not say which of several concurrent tests has made a call. So their mistakes are
// checked in `afterAll`, and fail the whole file.
beforeEach(async ({ task }) => {
  if (!task.concurrent) checks.beforeEach();
  // Preparing the broker affects all running tests, so concurrent ones do it only on request.
  if (!task.concurrent || options.resetBeforeEach) await prepareTest(broker, options);
}, RESET_TIMEOUT_MS);
afterEach(async ({ task }) => {
  if (!task.concurrent) await checks.afterEach();
}, RESET_TIMEOUT_MS);
afterAll(() => checks.afterAll(), RESET_TIMEOUT_MS);

/** Connects to the shared broker of `global-setup.mts`, or else uses that of this worker. */
function connectOrStartBroker(): Promise<RemoteBroker> {
  const sharedBroker = options.shared ? inject('ottla') : undefined;
  if (sharedBroker === undefined) return provideBroker(options, inject('ottlaRun'));
  const { env, waitTimeout } = sharedBroker;
  return connectBroker(env.OTTLA_URL, { token: env.OTTLA_TOKEN, waitTimeout });
}

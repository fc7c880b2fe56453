/** Gives a test file its broker, before Vitest loads the application. */
import { afterAll, afterEach, beforeEach, inject } from 'vitest';
import { connectBroker, type RemoteBroker } from '../../../index.js';
import { prepareTest, RESET_TIMEOUT_MS, setCurrentBroker } from '../test-broker.js';
import { testChecks } from '../test-checks.js';
import { provideBroker } from '../worker-brokers.js';
import { addMatchers } from './matchers.mjs';

addMatchers();

const options = inject('ottlaOptions');
const broker = setCurrentBroker(await findBroker());
const checks = testChecks();

// We cannot tell which of several concurrent tests has made a call. So their file fails.
beforeEach(async ({ task }) => {
  if (!task.concurrent) checks.beforeEach();
  if (!task.concurrent || options.resetBeforeEach) await prepareTest(broker, options);
}, RESET_TIMEOUT_MS);
afterEach(({ task }) => (task.concurrent ? undefined : checks.afterEach()), RESET_TIMEOUT_MS);
afterAll(() => checks.afterAll(), RESET_TIMEOUT_MS);

function findBroker(): Promise<RemoteBroker> {
  const shared = options.shared ? inject('ottla') : undefined;
  if (shared === undefined) return provideBroker(options, inject('ottlaRun'));
  const { env, waitTimeout } = shared;
  return connectBroker(env.OTTLA_URL, { token: env.OTTLA_TOKEN, waitTimeout });
}

/** What the integrations of all test runners have in common. */
import { connectBroker, type RemoteBroker, type RunnerOptions } from '../../index';
import type { ReadyLine } from '../control/api';
import { PLUMBING } from '../plumbing';
import { requireAwait, requireRedelivery } from './test-checks';

/**
 * The timeout of the hooks that call `reset()`. A reset waits for stopped nodes and for Kafka
 * Streams, which can take longer than test runners allow by default.
 */
export const RESET_TIMEOUT_MS = 120_000;

/** A timer with a longer delay fires at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * The timeout of tests or hooks if the user has set none. An assertion waits for its messages and
 * then for idle, and the test must outlast both to fail with our explanation.
 */
export function runnerTimeout(runnerDefault: number, waitTimeout: number) {
  return Math.min(Math.max(3 * waitTimeout, runnerDefault), MAX_TIMER_MS);
}

/** A test that does not await one of these would pass whatever its result is. */
const WAITS = [
  'waitForMessages',
  'expectMessages',
  'waitForGroup',
  'waitForIdle',
  'checkGuarantee',
  'redeliver',
  'rebalance',
] as const;

export const connectTo = ({ controlUrl, controlToken, waitTimeout }: ReadyLine) =>
  connectBroker(controlUrl, { token: controlToken, waitTimeout });

/** A global, because test runners load a module several times. */
const CURRENT = Symbol.for('ottla.broker');
const globals = globalThis as { [CURRENT]?: RemoteBroker };

/** The broker of this test file; undefined before `setCurrentBroker`. */
export const currentBroker = (): RemoteBroker | undefined => globals[CURRENT];

/** Exposes the broker to the tests, and through `process.env` to the application. */
export function setCurrentBroker(broker: RemoteBroker): RemoteBroker {
  broker.redeliver = requireRedelivery(broker);
  for (const name of WAITS) {
    const wait = broker[name] as (...values: unknown[]) => Promise<never>;
    broker[name] = (...values: unknown[]) => {
      const subject = typeof values[0] === 'string' ? `'${values[0]}'` : '';
      return requireAwait(`${name}(${subject})`, wait(...values));
    };
  }
  globals[CURRENT] = broker;
  Object.assign(process.env, broker.env);
  return broker;
}

/** What a preset does before each test. Other tests may be using a shared broker. */
export async function prepareTest(broker: RemoteBroker, options: RunnerOptions = {}) {
  const { resetBeforeEach: reset } = options;
  if (reset) await broker.reset(reset === true ? {} : reset);
  if (!options.shared) await broker[PLUMBING].startTest();
}

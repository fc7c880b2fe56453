/** Gives a test file its broker, before Vitest loads the application. */
import { afterAll, beforeEach, inject } from 'vitest';
import { connectBroker, type RemoteBroker } from '../../index.js';
import { makeCurrent, RESET_TIMEOUT_MS, startTestBroker } from '../test-broker.js';
import { addMatchers } from './matchers.mjs';

addMatchers();

const options = inject('ottlaOptions');
if (options.shared) {
  Object.assign(process.env, inject('ottla')?.env);
  makeCurrent(await connectBroker());
} else {
  const broker = makeCurrent(await brokerOfWorker());
  if (options.resetBeforeEach) beforeEach(() => broker.reset(), RESET_TIMEOUT_MS);
  // Nobody stops this broker. So this call reports the unused faults of the last test.
  afterAll(() => broker.removeFaults(), RESET_TIMEOUT_MS);
}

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
  const used = await connectBroker(env.OTTLA_URL, { token: env.OTTLA_TOKEN });
  await used.reset();
  return used;
}

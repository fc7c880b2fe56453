/** Connects a test file to the broker of its worker, before Jest loads the application. */
import type { RunnerOptions } from '../../../index';
import { connectTo, resetForFile, setCurrentBroker } from '../test-broker';

// Jest waits for a setup file only if the whole module is a function.
module.exports = async (): Promise<void> => {
  const { ottla: options } = globalThis as { readonly ottla?: RunnerOptions };
  const { OTTLA_JEST_BROKERS = '[]', OTTLA_JEST_TIMEOUT, JEST_WORKER_ID } = process.env;
  // The user's own setup files run later, so their `jest.setTimeout` wins.
  if (OTTLA_JEST_TIMEOUT) require('@jest/globals').jest.setTimeout(Number(OTTLA_JEST_TIMEOUT));
  const env = JSON.parse(OTTLA_JEST_BROKERS)[options?.shared ? 0 : Number(JEST_WORKER_ID) - 1];
  if (env === undefined) {
    throw new Error(
      'ottla has no broker for this worker. If you have a globalSetup of your own, ' +
        "call the default export of 'ottla/jest/global-setup' in it, with both arguments.",
    );
  }
  const broker = setCurrentBroker(await connectTo(env, options));
  if (!options?.shared) await resetForFile(broker, options);
};

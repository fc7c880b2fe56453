/** Gives a test file the broker of its worker and project, before Jest loads the application. */
import { threadId } from 'node:worker_threads';
import type { RunnerOptions } from '../../../index';
import { setCurrentBroker } from '../test-broker';
import { provideBroker } from '../worker-brokers';

// Jest waits for a setup file only if the whole module is a function.
module.exports = async (): Promise<void> => {
  const { ottla: options = {} } = globalThis as { readonly ottla?: RunnerOptions };
  const main = JSON.parse(process.env.OTTLA_JEST_RUN ?? '{}');
  const isInBand = main.pid === process.pid && main.threadId === threadId;
  const run = { runner: 'jest', id: main.id, hasSeveralWorkers: !isInBand } as const;
  setCurrentBroker(await provideBroker(options, run));
};

/** Gives a test file the broker of its worker and project, before Jest loads the application. */
import { threadId } from 'node:worker_threads';
import type { TestRun } from '../broker-command';
import { installBroker } from '../test-broker';
import { provideBroker } from '../worker-brokers';
import { type JestRun, readPresetOptions } from './state';

// Jest waits for a setup file only if the whole module is a function.
module.exports = async (): Promise<void> => {
  const broker = await provideBroker(readPresetOptions(), readTestRun());
  installBroker(broker);
};

/** Reads what `preset.ts` has put into the environment in Jest's main process. */
function readTestRun(): TestRun {
  // If this file is loaded without the preset, the fields are missing, and runs look alike.
  const jestRun: JestRun = JSON.parse(process.env.OTTLA_JEST_RUN ?? '{}');
  const isInMainThread = jestRun.pid === process.pid && jestRun.threadId === threadId;
  return { runner: 'jest', id: jestRun.id, hasSeveralWorkers: !isInMainThread };
}

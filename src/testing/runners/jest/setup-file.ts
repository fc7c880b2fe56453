/** Gives a test file the broker of its worker and project, before Jest loads the application. */
import type { TestRun } from '../broker-command';
import { installBroker } from '../test-broker';
import { provideBroker } from '../worker-brokers';
import { readPresetOptions } from './state';

// Jest waits for a setup file only if the whole module is a function.
module.exports = async (): Promise<void> => {
  // `preset.ts` sets the id. If this file is loaded without the preset, all runs look alike.
  const run: TestRun = { runner: 'jest', id: process.env.OTTLA_JEST_RUN ?? 'jest' };
  const broker = await provideBroker(readPresetOptions(), run);
  installBroker(broker);
};

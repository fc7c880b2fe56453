/** What Vitest's main process does: it runs a shared broker, and judges the option `redeliver`. */
import type { TestProject } from 'vitest/node';
import { beginRun, endRun } from '../redelivery-run.js';
import { startTestBroker } from '../test-broker.js';

export default async function globalSetup(project: TestProject): Promise<() => Promise<void>> {
  const { ottlaOptions } = project.getProvidedContext();
  const run = beginRun(ottlaOptions.redeliver);
  project.provide('ottlaRun', run);
  if (!ottlaOptions.shared) return async () => void (await endRun(run));
  // No test runs in this process, so none can block the broker.
  const broker = await startTestBroker({ process: false, ...ottlaOptions }, run);
  const { brokers, bootstrapServers, env } = broker;
  project.provide('ottla', { brokers, bootstrapServers, env });
  return async () => {
    await endRun(run, broker);
    await broker.stop();
  };
}

/** Runs the shared broker in Vitest's main process. */
import type { TestProject } from 'vitest/node';
import { startTestBroker } from '../test-broker.js';

export default async function globalSetup(project: TestProject): Promise<() => Promise<void>> {
  const { ottlaOptions } = project.getProvidedContext();
  // No test runs in this process, so none can block the broker.
  const broker = await startTestBroker({ process: false, ...ottlaOptions });
  const { brokers, bootstrapServers, env } = broker;
  project.provide('ottla', { brokers, bootstrapServers, env });
  return () => broker.stop();
}

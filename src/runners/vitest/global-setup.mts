/** Starts the shared broker in Vitest's main process, and provides its addresses to the workers. */
import type { TestProject } from 'vitest/node';
import { startTestBroker } from '../test-broker.js';

export default async function globalSetup(project: TestProject): Promise<() => Promise<void>> {
  // No test runs in this process, so none can block the broker.
  const { ottlaOptions } = project.getProvidedContext();
  const broker = await startTestBroker({ process: false, ...ottlaOptions });
  const { brokers, bootstrapServers, env } = broker;
  project.provide('ottla', { brokers, bootstrapServers, env });
  return () => broker.stop();
}

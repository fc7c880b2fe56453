/** Starts the shared broker in Vitest's main process, and provides its addresses to the workers. */
import type { TestProject } from 'vitest/node';
import { startTestBroker } from '../test-broker.js';

export default async function globalSetup(project: TestProject): Promise<() => Promise<void>> {
  const broker = await startTestBroker(project.getProvidedContext().ottlaOptions);
  const { brokers, bootstrapServers, env } = broker;
  project.provide('ottla', { brokers, bootstrapServers, env });
  return () => broker.stop();
}

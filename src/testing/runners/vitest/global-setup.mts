/** Tells the workers about the run, and keeps their brokers alive while they come and go. */
import { randomUUID } from 'node:crypto';
import type { TestProject } from 'vitest/node';
import type { TestRun } from '../broker-command.js';
import { openPool } from '../broker-pool.js';
import { provideBroker, stopBrokers } from '../worker-brokers.js';

/** Vitest calls this in its main process before any test, and the returned function at the end. */
export default async function setUpProject(project: TestProject): Promise<() => Promise<void>> {
  const run: TestRun = { runner: 'vitest', id: randomUUID() };
  const { ottlaOptions } = project.getProvidedContext();
  if (ottlaOptions.shared) {
    const { brokers, bootstrapServers, env, waitTimeout } = await provideBroker(ottlaOptions, run);
    // Only plain data can reach the workers, so each of them connects to the broker again.
    project.provide('ottla', { brokers, bootstrapServers, env, waitTimeout });
    return stopBrokers;
  }

  const pool = await openPool(ottlaOptions, run);
  project.provide('ottlaRun', { ...run, poolPort: pool.port });
  return pool.close;
}

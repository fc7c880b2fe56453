/** Stops the brokers, because Jest's watch mode starts new ones for each run. */
import { endRun } from '../redelivery-run';
import type { SetupGlobals } from './global-setup';

/** Stops the brokers of the global setup. With `redeliver`, it first judges the run. */
export default async function globalTeardown(): Promise<void> {
  const { ottlaBrokers = [], ottlaRun } = globalThis as SetupGlobals;
  await endRun(ottlaRun, ...ottlaBrokers);
  await Promise.all(ottlaBrokers.map((broker) => broker.stop()));
}

/** Stops the brokers, because Jest's watch mode starts new ones for each run. */
import type { SetupGlobals } from './global-setup';

/** Stops the brokers of the global setup. */
export default async function globalTeardown(): Promise<void> {
  const { ottlaBrokers = [] } = globalThis as SetupGlobals;
  await Promise.all(ottlaBrokers.map((broker) => broker.stop()));
}

/** Starts the brokers in Jest's main process. The workers inherit its `process.env`. */
import type { RunnerOptions, RunningBroker } from '../../index';
import { startTestBroker } from '../test-broker';

/** Jest's documented way to pass something to the global teardown is a global. */
export interface SetupGlobals {
  ottlaBrokers?: readonly RunningBroker[];
}

/** Starts one broker for each worker, or a shared one. Takes the two arguments that Jest passes. */
export default async function globalSetup(
  { maxWorkers }: { readonly maxWorkers: number },
  { globals }: { readonly globals: { readonly ottla?: RunnerOptions } },
): Promise<void> {
  const length = globals.ottla?.shared ? 1 : maxWorkers;
  const brokers = await Promise.all(Array.from({ length }, () => startTestBroker(globals.ottla)));
  (globalThis as SetupGlobals).ottlaBrokers = brokers;
  process.env.OTTLA_JEST_BROKERS = JSON.stringify(brokers.map(({ env }) => env));
  if (globals.ottla?.shared) Object.assign(process.env, brokers[0]?.env);
}

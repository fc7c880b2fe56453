/** Starts the brokers from Jest's main process. The workers inherit its `process.env`. */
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
  // When Jest runs tests in this process, they use the first broker and could block it. The other
  // brokers serve only workers, so they can stay here and save a process each.
  const start = (index: number) => startTestBroker({ process: index === 0, ...globals.ottla });
  const brokers = await Promise.all(Array.from({ length }, (_, index) => start(index)));
  (globalThis as SetupGlobals).ottlaBrokers = brokers;
  process.env.OTTLA_JEST_BROKERS = JSON.stringify(brokers.map(({ env }) => env));
  if (globals.ottla?.shared) Object.assign(process.env, brokers[0]?.env);
}

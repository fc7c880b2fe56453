/** Starts the brokers from Jest's main process. The workers inherit its `process.env`. */
import type { RunnerOptions, RunningBroker } from '../../../index';
import { runnerTimeout, startTestBroker } from '../test-broker';

/** Jest's default for tests and hooks. */
const JEST_TIMEOUT_MS = 5000;

/** Jest's documented way to pass something to the global teardown is a global. */
export interface SetupGlobals {
  ottlaBrokers?: readonly RunningBroker[];
}

interface Config {
  /** Undefined unless the user has set it. */
  readonly testTimeout?: number | undefined;
}

/** Starts one broker for each worker, or a shared one. Takes the two arguments that Jest passes. */
export default async function globalSetup(
  { maxWorkers, testTimeout }: Config & { readonly maxWorkers: number },
  {
    globals,
    testTimeout: ofProject,
  }: Config & { readonly globals: { readonly ottla?: RunnerOptions } },
): Promise<void> {
  const length = globals.ottla?.shared ? 1 : maxWorkers;
  // When Jest runs tests in this process, they use the first broker and could block it. The other
  // brokers serve only workers, so they can stay here and save a process each.
  const start = (index: number) => startTestBroker({ process: index === 0, ...globals.ottla });
  const brokers = await Promise.all(Array.from({ length }, (_, index) => start(index)));
  Object.assign(globalThis, { ottlaBrokers: brokers } satisfies SetupGlobals);
  process.env.OTTLA_JEST_BROKERS = JSON.stringify(brokers.map(({ env }) => env));
  const { waitTimeout } = brokers[0] as RunningBroker;
  const timeout = runnerTimeout(JEST_TIMEOUT_MS, waitTimeout);
  process.env.OTTLA_JEST_TIMEOUT = (testTimeout ?? ofProject) === undefined ? String(timeout) : '';
  if (globals.ottla?.shared) Object.assign(process.env, brokers[0]?.env);
}

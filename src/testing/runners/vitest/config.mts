/** `ottla/vitest/config`. It is separate, because a configuration must not import `vitest`. */
import { fileURLToPath } from 'node:url';
import type { RunnerOptions } from '../../../index.js';
import { readExecContext } from '../../options/exec-context.js';
import { STRICT_WAIT_TIMEOUT_MS, WAIT_TIMEOUT_MS } from '../../wait-timeout.js';
import { runnerTimeout } from '../test-broker.js';

/** Vitest's defaults. */
const TEST_TIMEOUT_MS = 5000;
const HOOK_TIMEOUT_MS = 10_000;

/** What the plugin reads of the user's configuration. */
interface UserConfig {
  readonly test?: {
    readonly testTimeout?: number;
    readonly hookTimeout?: number;
    readonly env?: NodeJS.ProcessEnv;
  };
}

/**
 * A plugin that gives each test file a broker, and puts its address into `process.env` before the
 * application is loaded.
 */
export function ottla(options: RunnerOptions = {}): {
  /** The name of the plugin. */
  name: string;
  /** Vite's hook, which returns the settings that the plugin adds to those of the user. */
  config(user: object): object;
} {
  const test = {
    // Otherwise the projects of Vitest 5 miss these settings, even with `extends: true`.
    sharedViteServer: false,
    provide: { ottlaOptions: options },
    globalSetup: [pathOf('global-setup.mjs')],
    setupFiles: [pathOf('setup-file.mjs')],
  };
  const config = ({ test: own = {} }: UserConfig) => {
    // Under `ottla exec`, the brokers get one of the two.
    const waitTimeout = Math.max(
      waitTimeoutOf(options, { ...process.env, ...own.env }),
      readExecContext()?.waitTimeout ?? 0,
    );
    // Vitest applies its command line afterwards.
    const {
      testTimeout = runnerTimeout(TEST_TIMEOUT_MS, waitTimeout),
      hookTimeout = runnerTimeout(HOOK_TIMEOUT_MS, waitTimeout),
    } = own;
    return { test: { ...test, testTimeout, hookTimeout } };
  };
  return { name: 'ottla', config };
}

/** The `waitTimeout` that the brokers will have. They reject an invalid one when they start. */
function waitTimeoutOf({ waitTimeout, strict }: RunnerOptions, env: NodeJS.ProcessEnv): number {
  const byDefault = strict ? STRICT_WAIT_TIMEOUT_MS : WAIT_TIMEOUT_MS;
  return waitTimeout ?? Number(env.OTTLA_WAIT_TIMEOUT || byDefault);
}

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

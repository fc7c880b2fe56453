/**
 * The module `ottla/vitest/config`, with the plugin for Vitest. It is separate from `ottla/vitest`,
 * because a configuration file must not import `vitest`.
 */
import { fileURLToPath } from 'node:url';
import type { RunnerOptions } from '../../../index.js';
import { checkNodeVersion } from '../../../platform/process/node-version.js';
import { readExecContext } from '../../options/exec-context.js';
import { STRICT_WAIT_TIMEOUT_MS, WAIT_TIMEOUT_MS } from '../../wait-timeout.js';
import { chooseRunnerTimeout } from '../test-broker.js';

// Vitest uses these timeouts unless the configuration has others.
const DEFAULT_TEST_TIMEOUT_MS = 5000;
const DEFAULT_HOOK_TIMEOUT_MS = 10_000;

/** What the plugin reads or changes in the user's configuration. */
interface UserConfig {
  test?: {
    readonly setupFiles?: string | readonly string[];
    readonly testTimeout?: number;
    readonly hookTimeout?: number;
    readonly env?: NodeJS.ProcessEnv;
  };
}

/**
 * Creates a plugin that gives each test file a broker, and puts its address into `process.env`
 * before the application is loaded. Unless you have set timeouts for tests and hooks, it raises
 * them above those of the helpers.
 *
 * @example
 * export default defineConfig({
 *   plugins: [ottla({ topics: ['orders'] })],
 * });
 */
export function ottla(options: RunnerOptions = {}): {
  /** The name of the plugin. */
  name: string;
  /** Vite's hook, which returns the settings that the plugin adds to those of the user. */
  config(user: object): object;
} {
  checkNodeVersion();
  return {
    name: 'ottla',
    config(userConfig: UserConfig) {
      // The user's files may load the application. Vite would append a file that this hook returns.
      const setupFiles = [resolveSibling('setup-file.mjs'), userConfig.test?.setupFiles ?? []];
      userConfig.test = { ...userConfig.test, setupFiles: [...new Set(setupFiles.flat())] };
      return { test: buildTestConfig(options, userConfig) };
    },
  };
}

function buildTestConfig(options: RunnerOptions, { test = {} }: UserConfig) {
  const waitTimeoutMs = predictWaitTimeout(options, { ...process.env, ...test.env });
  return {
    // Otherwise the projects of Vitest 5 miss these settings, even with `extends: true`.
    sharedViteServer: false,
    provide: { ottlaOptions: options },
    globalSetup: [resolveSibling('global-setup.mjs')],
    // In parallel, the user's setup files would not wait for the broker.
    sequence: { setupFiles: 'list' },
    // Timeouts on the command line still win, because Vitest applies them afterwards.
    testTimeout: test.testTimeout ?? chooseRunnerTimeout(DEFAULT_TEST_TIMEOUT_MS, waitTimeoutMs),
    hookTimeout: test.hookTimeout ?? chooseRunnerTimeout(DEFAULT_HOOK_TIMEOUT_MS, waitTimeoutMs),
  };
}

/**
 * Returns the longest `waitTimeout` that the brokers can have, in milliseconds. Vitest needs it
 * before any broker runs. An invalid value can result in NaN, but a broker rejects it as it starts.
 */
function predictWaitTimeout(options: RunnerOptions, env: NodeJS.ProcessEnv): number {
  const defaultMs = options.strict ? STRICT_WAIT_TIMEOUT_MS : WAIT_TIMEOUT_MS;
  const configuredMs = options.waitTimeout ?? Number(env.OTTLA_WAIT_TIMEOUT || defaultMs);
  // Under `ottla exec`, the brokers may get that command's timeout instead.
  return Math.max(configuredMs, readExecContext()?.waitTimeout ?? 0);
}

function resolveSibling(fileName: string): string {
  return fileURLToPath(new URL(fileName, import.meta.url));
}

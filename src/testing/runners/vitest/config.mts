/** `ottla/vitest/config`. It is separate, because a configuration must not import `vitest`. */
import { fileURLToPath } from 'node:url';
import type { RunnerOptions } from '../../../index.js';
import { outerRun } from '../redelivery-run.js';
import { REDELIVERY_TIMEOUT_MS } from '../test-broker.js';

/** What the plugin reads of the user's configuration. */
interface UserConfig {
  readonly test?: { readonly testTimeout?: number; readonly hookTimeout?: number };
}

/**
 * A plugin that gives each test file a broker, and puts its address into `process.env` before the
 * application is loaded.
 */
export function ottla(options: RunnerOptions = {}): { name: string; config(user: object): object } {
  const redelivers = Boolean(options.redeliver || outerRun());
  const test = {
    provide: { ottlaOptions: options },
    globalSetup: options.shared || redelivers ? [pathOf('global-setup.mjs')] : [],
    setupFiles: [pathOf('setup-file.mjs')],
  };
  const config = ({ test: own = {} }: UserConfig) => {
    const { testTimeout = REDELIVERY_TIMEOUT_MS, hookTimeout = REDELIVERY_TIMEOUT_MS } = own;
    return { test: redelivers ? { ...test, testTimeout, hookTimeout } : test };
  };
  return { name: 'ottla', config };
}

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

/** `ottla/vitest/config`. It is separate, because a configuration must not import `vitest`. */
import { fileURLToPath } from 'node:url';
import type { RunnerOptions } from '../../index.js';

/**
 * A plugin that gives each test file a broker, and puts its address into `process.env` before the
 * application is loaded.
 */
export function ottla(options: RunnerOptions = {}): { name: string; config(): object } {
  const test = {
    provide: { ottlaOptions: options },
    globalSetup: options.shared ? [pathOf('global-setup.mjs')] : [],
    setupFiles: [pathOf('setup-file.mjs')],
  };
  return { name: 'ottla', config: () => ({ test }) };
}

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

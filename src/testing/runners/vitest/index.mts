/** `ottla/vitest` as test files import it. */
import { test as base, inject, type TestAPI } from 'vitest';
import type { RemoteBroker, RunnerOptions } from '../../../index.js';
import { outerRun, type RedeliveryRun, report } from '../redelivery-run.js';
import { currentBroker, setCurrentBroker, startTestBroker } from '../test-broker.js';

// Loading this file adds the matchers, also without the plugin.
export { addMatchers, type BrokerMatchers, type MatcherOptions } from './matchers.mjs';

declare module 'vitest' {
  interface ProvidedContext {
    /** The addresses of the shared broker; undefined without the option `shared`. */
    ottla: Pick<RemoteBroker, 'brokers' | 'bootstrapServers' | 'env'> | undefined;
    /** The options of the plugin in `ottla/vitest/config`. */
    ottlaOptions: RunnerOptions;
    /** Where the workers report what they have delivered twice. */
    ottlaRun: RedeliveryRun | undefined;
  }
}

/**
 * Vitest's `test` with the fixture `broker`. It is the broker of the plugin in
 * `ottla/vitest/config`. Without the plugin, the first test starts one with default options.
 */
export const test: TestAPI<{ broker: RemoteBroker }> = base.extend<{ broker: RemoteBroker }>({
  // biome-ignore lint/correctness/noEmptyPattern: Vitest finds a fixture's dependencies here.
  broker: async ({}, use) => {
    // The plugin's broker reports after each file. Without the plugin, there is no such hook.
    const run = inject('ottlaOptions') === undefined ? outerRun() : undefined;
    const broker = currentBroker() ?? setCurrentBroker(await startTestBroker({}, run));
    await use(broker);
    await report(run, broker);
  },
});

/** The module `ottla/vitest`, from which test files import a `test` that provides the broker. */
import { test as baseTest, type TestAPI } from 'vitest';
import type { RemoteBroker, RunnerOptions } from '../../../index.js';
import type { TestRun } from '../broker-command.js';
import { getCurrentBroker } from '../test-broker.js';

// Loading this file adds the matchers, also without the plugin.
export { addMatchers, type BrokerMatchers, type MatcherOptions } from './matchers.mjs';

declare module 'vitest' {
  interface ProvidedContext {
    /** The addresses of the shared broker; undefined without the option `shared`. */
    ottla: Pick<RemoteBroker, 'brokers' | 'bootstrapServers' | 'env' | 'waitTimeout'> | undefined;
    /** The options of the plugin in `ottla/vitest/config`. */
    ottlaOptions: RunnerOptions;
    /** Describes the run to ottla's setup file. It is not part of the public API. */
    ottlaRun: TestRun;
  }
}

interface Fixtures {
  /** The broker of this test, with its helpers. */
  broker: RemoteBroker;
}

/**
 * Vitest's `test` with the fixture `broker`. It is the broker of the plugin in
 * `ottla/vitest/config`. Without the plugin, a test that uses the fixture fails.
 *
 * @example
 * test('an order reaches Kafka', async ({ broker }) => {
 *   await placeOrder('tea');
 *   await expect(broker).toHaveMessage('orders');
 * });
 */
export const test: TestAPI<Fixtures> = baseTest.extend<Fixtures>({
  // biome-ignore lint/correctness/noEmptyPattern: Vitest finds a fixture's dependencies here.
  broker: async ({}, use) => {
    const broker = getCurrentBroker();
    if (broker === undefined) {
      throw new Error(
        "This project lacks ottla's plugin. Add ottla() from 'ottla/vitest/config' to its " +
          'plugins. If the root configuration has it, set extends: true.',
      );
    }
    await use(broker);
  },
});

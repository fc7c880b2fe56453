/** The module `ottla/jest`, from which test files import the broker that the preset has started. */
import type { RemoteBroker } from '../../../index';
import { getCurrentBroker } from '../test-broker';

// This gives a test that imports the broker the types of the matchers too.
export type { BrokerMatchers, MatcherOptions } from './matchers';

const currentBroker = getCurrentBroker();
if (currentBroker === undefined) {
  throw new Error("There is no broker. Add preset: 'ottla/jest' to your Jest configuration.");
}

/**
 * The broker of this test file, with all test helpers.
 *
 * @example
 * const { broker } = require('ottla/jest');
 *
 * test('an order reaches Kafka', async () => {
 *   await placeOrder('tea');
 *   await expect(broker).toHaveMessage('orders');
 * });
 */
export const broker: RemoteBroker = currentBroker;

/** `ottla/jest` as test files import it. */
import type { RemoteBroker } from '../../../index';
import { currentBroker } from '../test-broker';

// This gives a test that imports the broker the types of the matchers too.
export type { BrokerMatchers, MatcherOptions } from './matchers';

const current = currentBroker();
if (current === undefined) {
  throw new Error("There is no broker. Add preset: 'ottla/jest' to your Jest configuration.");
}

/** The broker of this test file, with all test helpers. */
export const broker: RemoteBroker = current;

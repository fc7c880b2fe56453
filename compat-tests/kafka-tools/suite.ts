/** ottla's versions of Kafka's scripts print the same, and end with the same exit code. */
import { missingKafka } from '../support/apache-kafka';
import type { OwnBrokersSuite } from '../support/suite';
import { compare } from './compare';
import { TOPICS } from './topics';

const SCENARIOS = [
  // One file for each tool.
  ...TOPICS,
];

export const suite: OwnBrokersSuite = {
  name: 'kafka-tools',
  broker: 'own',
  missing: missingKafka,
  cases: SCENARIOS.map((scenario) => ({ name: scenario.name, run: () => compare(scenario) })),
};

/** Checks that ottla's versions of Kafka's scripts have the same result lines and exit codes. */
import { missingKafka } from '../../support/apache-kafka';
import type { OwnBrokersSuite } from '../../support/suite';
import { ACLS } from './acls';
import { compare } from './compare';
import { CONFIGS } from './configs';
import { CONSOLE } from './console';
import { GROUPS } from './groups';
import { SHARE_AND_STREAMS } from './share-and-streams';
import { STORAGE } from './storage';
import { TOPICS } from './topics';

const SCENARIOS = [
  ...TOPICS,
  ...GROUPS,
  ...CONFIGS,
  ...ACLS,
  ...STORAGE,
  ...CONSOLE,
  SHARE_AND_STREAMS,
];

export const suite: OwnBrokersSuite = {
  name: 'kafka-tools',
  broker: 'own',
  missing: missingKafka,
  cases: SCENARIOS.map((scenario) => ({
    ...scenario,
    matrix: 'tools',
    run: () => compare(scenario),
  })),
};

/** librdkafka's own tests of groups, with the consumer group protocol (KIP-848). */
import { freePort } from '../../support/free-port';
import { temporaryDir } from '../../support/ottla';
import { sample } from '../../support/sample';
import { startSecureCluster } from '../../support/secure-cluster';
import type { ClientTestsSuite } from '../../support/suite';
import {
  countsOf,
  missingTests,
  printResults,
  runTests,
  SETTINGS_FILE,
  selectNumbers,
  type TestResult,
} from './build';

const TESTS = [
  ...['0018', '0019', '0026', '0029', '0030', '0033', '0042', '0045', '0050', '0056', '0069'],
  ...['0081', '0083', '0089', '0091', '0093', '0099', '0102', '0103', '0109', '0112', '0113'],
  ...['0118', '0119', '0122', '0130', '0137', '0140'],
];
/** The tests wait most of the time. */
const AT_ONCE = 10;
/** It gives some requests only 1.5 seconds, so it has a cluster of its own. */
const ADMIN = '0081';

/** This part of 0113 takes almost as long as all its others, so it runs beside them. */
const SUBSCRIPTION_CHANGES = { test: '0113', subtest: 'u_multiple_subscription_changes' };
/** Each of these runs with and without a rebalance callback. */
const VARIATIONS = [0, 1, 2].map((number) => `subscription_variation: ${number}`);

/** The runner skips these, because they need a cluster that does not create topics on demand. */
const WITHOUT_AUTO_CREATION = [
  '0045_subscribe_update_topic_remove',
  '0045_subscribe_update_non_exist_and_partchange',
];

const NAME = 'groups-librdkafka';

export const suite: ClientTestsSuite = {
  name: NAME,
  missing: missingTests,
  runTests: async (options) => {
    const wanted = selectNumbers(TESTS, options);
    const others = wanted.filter((test) => test !== ADMIN);
    const groups = await Promise.all([
      runOnNewCluster(others, { OMITTED_SUBTESTS: SUBSCRIPTION_CHANGES.subtest }),
      runOnNewCluster(wanted.filter((test) => test === ADMIN)),
      wanted.includes(SUBSCRIPTION_CHANGES.test) ? runSubscriptionChanges(options.sampleSeed) : [],
    ]);
    const results = groups
      .flat()
      .filter((test) => test.state !== 'SKIPPED' || !WITHOUT_AUTO_CREATION.includes(test.name));
    printResults(NAME, results);
    return countsOf(results);
  },
};

async function runSubscriptionChanges(seed: string | undefined): Promise<TestResult[]> {
  const results: TestResult[] = [];
  for (const variation of sample('variations of 0113', VARIATIONS, 1, seed)) {
    results.push(...(await runOnNewCluster([SUBSCRIPTION_CHANGES.test], { SUBTESTS: variation })));
  }
  return results;
}

async function runOnNewCluster(
  tests: readonly string[],
  subtestFilter: Readonly<Record<string, string>> = {},
): Promise<TestResult[]> {
  if (tests.length === 0) return [];
  const dir = temporaryDir();
  const port = await freePort();
  const cluster = await startSecureCluster(dir.path, {
    settingsFile: SETTINGS_FILE,
    ports: (id) => ({ PLAINTEXT: id === 0 ? port : 0, SSL: 0, SASL_PLAINTEXT: 0 }),
    scramUsers: [],
  });
  try {
    const properties = { 'bootstrap.servers': `localhost:${port}` };
    const env = { TEST_CONSUMER_GROUP_PROTOCOL: 'consumer', ...subtestFilter };
    return await runTests(tests, properties, dir.path, env, AT_ONCE);
  } finally {
    await cluster.stop();
    dir.end();
  }
}

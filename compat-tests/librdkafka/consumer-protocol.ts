/** librdkafka's own tests of groups, with the consumer group protocol (KIP-848). */
import { freePort } from '../support/free-port';
import { temporaryDir } from '../support/ottla';
import { startSecureCluster } from '../support/secure-cluster';
import type { ClientTestsSuite } from '../support/suite';
import {
  countsOf,
  missingTests,
  printResults,
  runTests,
  SETTINGS_FILE,
  type TestResult,
} from './build';

/**
 * On a busy machine, 0113 has hung once in `u_multiple_subscription_changes`: all members had left,
 * but a consumer of librdkafka 2.15.1 kept spinning in `rd_kafka_destroy`. The cause is unknown.
 */
const TESTS = [
  ...['0018', '0019', '0026', '0029', '0030', '0033', '0042', '0045', '0050', '0056', '0069'],
  ...['0081', '0083', '0089', '0091', '0093', '0099', '0102', '0103', '0109', '0112', '0113'],
  ...['0118', '0119', '0122', '0130', '0137', '0140'],
];
/** The tests wait most of the time. */
const AT_ONCE = 10;
/** It gives some requests only 1.5 seconds, so it has a cluster of its own. */
const ADMIN = '0081';

/** The runner skips these, because they need a cluster that does not create topics on demand. */
const WITHOUT_AUTO_CREATION = [
  '0045_subscribe_update_topic_remove',
  '0045_subscribe_update_non_exist_and_partchange',
];

const NAME = 'groups-librdkafka';

export const suite: ClientTestsSuite = {
  name: NAME,
  missing: missingTests,
  runTests: async ({ only = '' }) => {
    const wanted = TESTS.filter((test) => new RegExp(only).test(test));
    const groups = await Promise.all([
      runOnNewCluster(wanted.filter((test) => test !== ADMIN)),
      runOnNewCluster(wanted.filter((test) => test === ADMIN)),
    ]);
    const results = groups
      .flat()
      .filter((test) => test.state !== 'SKIPPED' || !WITHOUT_AUTO_CREATION.includes(test.name));
    printResults(NAME, results);
    return countsOf(results);
  },
};

async function runOnNewCluster(tests: readonly string[]): Promise<TestResult[]> {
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
    const env = { TEST_CONSUMER_GROUP_PROTOCOL: 'consumer' };
    return await runTests(tests, properties, dir.path, env, AT_ONCE);
  } finally {
    await cluster.stop();
    dir.end();
  }
}

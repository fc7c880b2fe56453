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

const TESTS = [
  ...['0018', '0019', '0026', '0029', '0030', '0033', '0042', '0050', '0056', '0069'],
  ...['0081', '0083', '0089', '0091', '0093', '0099', '0102', '0103', '0109', '0112', '0113'],
  ...['0118', '0119', '0122', '0130', '0137', '0140'],
];
/** The tests wait most of the time. */
const AT_ONCE = 10;
/** It gives some requests only 1.5 seconds, so it has a cluster of its own. */
const ADMIN = '0081';

/**
 * This test has a suite of its own that runs alone, because a busy machine exposes a race in
 * librdkafka 2.15.1. The test changes its subscription and unsubscribes at once. If a revocation
 * starts between these calls, the client leaves the group but stays in the state `steady`. It then
 * never rejoins, or sends epoch 0 without the fields of a join. Like Kafka, ottla rejects that with
 * INVALID_REQUEST, which is fatal for the client. `TEST_DEBUG=cgrp` shows the states.
 */
const RESUBSCRIBE = '0045';
/** The runner skips these, because they need a cluster that does not create topics on demand. */
const WITHOUT_AUTO_CREATION = [
  '0045_subscribe_update_topic_remove',
  '0045_subscribe_update_non_exist_and_partchange',
];

const suiteOf = (name: string, tests: readonly string[]): ClientTestsSuite => ({
  name,
  missing: missingTests,
  runTests: async ({ only = '' }) => {
    const wanted = tests.filter((test) => new RegExp(only).test(test));
    const groups = await Promise.all([
      runOnNewCluster(wanted.filter((test) => test !== ADMIN)),
      runOnNewCluster(wanted.filter((test) => test === ADMIN)),
    ]);
    const results = groups
      .flat()
      .filter((test) => test.state !== 'SKIPPED' || !WITHOUT_AUTO_CREATION.includes(test.name));
    printResults(name, results);
    return countsOf(results);
  },
});

export const suites = [
  suiteOf('groups-librdkafka', TESTS),
  suiteOf('resubscribe-librdkafka', [RESUBSCRIBE]),
];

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

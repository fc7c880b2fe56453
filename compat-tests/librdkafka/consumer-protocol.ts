/** librdkafka's own tests of groups, with the consumer group protocol (KIP-848). */
import { freePort } from '../support/free-port';
import { temporaryFolder } from '../support/ottla';
import { startSecureCluster } from '../support/secure-cluster';
import type { ClientTestsSuite } from '../support/suite';
import { countsOf, missingTests, printResults, runTests, SETTINGS_FILE } from './build';

const QUICK = ['0019', '0029', '0042', '0056', '0069', '0083', '0099', '0102', '0118', '0130'];
/** These wait for many heartbeats, or for sessions to time out. */
const SLOW = [
  ...['0018', '0026', '0030', '0033', '0045', '0050', '0081', '0089', '0091', '0093', '0103'],
  ...['0109', '0112', '0113', '0119', '0122', '0137', '0140'],
];
/** The tests wait most of the time. */
const AT_ONCE = 10;
/** It gives some requests only 1.5 seconds, so it runs alone. */
const ADMIN = '0081';

export const suites: readonly ClientTestsSuite[] = [
  suiteOf('groups', QUICK),
  { ...suiteOf('groups-librdkafka', SLOW), isLong: true },
];

function suiteOf(name: string, tests: readonly string[]): ClientTestsSuite {
  return {
    name,
    missing: missingTests,
    runTests: async ({ only = '' }) => {
      const folder = temporaryFolder();
      const port = await freePort();
      const cluster = await startSecureCluster(folder.path, {
        settingsFile: SETTINGS_FILE,
        ports: (id) => ({ PLAINTEXT: id === 0 ? port : 0, SSL: 0, SASL_PLAINTEXT: 0 }),
        scramUsers: [],
      });
      try {
        const wanted = tests.filter((test) => new RegExp(only).test(test));
        const properties = { 'bootstrap.servers': `localhost:${port}` };
        const env = { TEST_CONSUMER_GROUP_PROTOCOL: 'consumer' };
        const run = (numbers: string[]) => runTests(numbers, properties, folder.path, env, AT_ONCE);
        const others = await run(wanted.filter((test) => test !== ADMIN));
        const admin = await run(wanted.filter((test) => test === ADMIN));
        printResults(name, [...others, ...admin]);
        return countsOf([...others, ...admin]);
      } finally {
        await cluster.stop();
        folder.end();
      }
    },
  };
}

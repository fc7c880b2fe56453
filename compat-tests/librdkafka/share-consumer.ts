/** librdkafka's own tests of its share consumer (KIP-932). */
import { join } from 'node:path';
import { missingKafka, withNewKafka } from '../support/apache-kafka';
import { startOttla, temporaryDir } from '../support/ottla';
import type { ClientTestsSuite } from '../support/suite';
import { countsOf, missingTests, printResults, runTests, type TestResult } from './build';

const TESTS = [
  ...['0170', '0171', '0172', '0173', '0174', '0175', '0176', '0177', '0178', '0179', '0180'],
  ...['0181', '0184', '0185'],
];
/** The settings with which librdkafka's project runs its brokers. */
const SETTINGS = ['num.partitions=4', 'group.share.min.record.lock.duration.ms=1000'];

export const suites: readonly ClientTestsSuite[] = [
  suiteOf('share-librdkafka', withOttla),
  {
    ...suiteOf('share-librdkafka-kafka', (use) => withNewKafka(SETTINGS.join('\n'), use)),
    missing: async () => (await missingTests()) ?? missingKafka(),
  },
];

type WithBroker = (use: (server: string) => Promise<void>) => Promise<void>;

function suiteOf(name: string, withBroker: WithBroker): ClientTestsSuite {
  return {
    name,
    missing: missingTests,
    runTests: async ({ only = '' }) => {
      const wanted = TESTS.filter((test) => new RegExp(only).test(test));
      if (wanted.length === 0) return countsOf([]);
      const dir = temporaryDir();
      let results: TestResult[] = [];
      await withBroker(async (server) => {
        // The tests wait most of the time, so they all run at once.
        const properties = { 'bootstrap.servers': server };
        results = await runTests(wanted, properties, dir.path, {}, wanted.length);
      }).finally(dir.end);
      printResults(name, results, SETTINGS);
      return countsOf(results);
    },
  };
}

async function withOttla(use: (server: string) => Promise<void>): Promise<void> {
  const dir = temporaryDir();
  const flags = SETTINGS.flatMap((setting) => ['--set', setting]);
  const ottla = await startOttla(join(dir.path, 'data'), flags);
  try {
    await use(ottla.bootstrapServers);
  } finally {
    await ottla.stop();
    dir.end();
  }
}

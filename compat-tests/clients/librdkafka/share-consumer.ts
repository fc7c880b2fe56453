/** librdkafka's own tests of its share consumer (KIP-932). */

import { join } from 'node:path';
import { missingKafka, withNewKafka } from '../../support/apache-kafka';
import { LocalCluster } from '../../support/local-cluster';
import { startOttla, temporaryDir } from '../../support/ottla';
import { sample } from '../../support/sample';
import type { ClientTestsSuite } from '../../support/suite';
import {
  countsOf,
  missingTests,
  printResults,
  runTests,
  selectNumbers,
  subtestsOf,
  type TestResult,
} from './build';

const TESTS = [
  ...['0170', '0171', '0172', '0173', '0174', '0175', '0176', '0177', '0178', '0179', '0180'],
  ...['0181', '0184', '0185'],
];
/** It expects a separate batch from each of two partitions. Only two leaders guarantee that. */
const WITH_TWO_LEADERS = '0179';
/** The settings with which librdkafka's project runs its brokers. */
const SETTINGS = ['num.partitions=4', 'group.share.min.record.lock.duration.ms=1000'];

export const suites: readonly ClientTestsSuite[] = [
  suiteOf('share-librdkafka', withOttla, withOttlaCluster),
  {
    ...suiteOf('share-librdkafka-kafka', (use) => withNewKafka(SETTINGS.join('\n'), use)),
    missing: async () => (await missingTests()) ?? missingKafka(),
  },
];

type WithBroker = (use: (server: string) => Promise<void>) => Promise<void>;

function suiteOf(name: string, withBroker: WithBroker, withCluster = withBroker): ClientTestsSuite {
  return {
    name,
    missing: missingTests,
    runTests: async (options) => {
      const env = { OMITTED_SUBTESTS: omittedSubtests(options.sampleSeed).join(',') };
      const wanted = selectNumbers(TESTS, options);
      const onCluster = wanted.filter((test) => test === WITH_TWO_LEADERS);
      const others = wanted.filter((test) => test !== WITH_TWO_LEADERS);
      const groups = await Promise.all([
        runOn(withBroker, others, env),
        runOn(withCluster, onCluster),
      ]);
      const results = groups.flat();
      printResults(name, results, SETTINGS);
      return countsOf(results);
    },
  };
}

/** 0174 repeats one test with many numbers of producers, consumers, partitions and records. */
function omittedSubtests(seed: string | undefined): string[] {
  const pattern = /^do_test_(\dp_\dc|high_volume|complex|max_concurrent)/;
  const variants = subtestsOf('0174-share_consumer_concurrency.c', pattern);
  const sampled = sample('variants of 0174', variants, 2, seed);
  return variants.filter((name) => !sampled.includes(name));
}

async function runOn(
  withBroker: WithBroker,
  tests: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<TestResult[]> {
  if (tests.length === 0) return [];
  const dir = temporaryDir();
  let results: TestResult[] = [];
  await withBroker(async (server) => {
    // The tests wait most of the time, so they all run at once.
    results = await runTests(tests, { 'bootstrap.servers': server }, dir.path, env, tests.length);
  }).finally(dir.end);
  return results;
}

async function withOttlaCluster(use: (server: string) => Promise<void>): Promise<void> {
  const dir = temporaryDir();
  const settings = Object.fromEntries(SETTINGS.map((setting) => setting.split('=')));
  const cluster = await LocalCluster.start(dir.path, { nodes: 3, settings });
  try {
    await use(cluster.bootstrapServers);
  } finally {
    await cluster.stop();
    dir.end();
  }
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

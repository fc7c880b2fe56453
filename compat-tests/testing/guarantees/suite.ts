/**
 * `checkGuarantee` detects each broken service and passes each correct one, and the other helpers
 * for lost and repeated messages work with each client. Each run has a broker of its own.
 */

import { join } from 'node:path';
import { startBroker, startCluster } from '../../../src';
import { temporaryDir } from '../../support/ottla';
import { sample, selectTests } from '../../support/sample';
import { type ClientTestsSuite, unique } from '../../support/suite';
import { withTimeout } from '../../support/timeout';
import { HostPool, type Library, missingLibrary, type ServiceName } from '../services/host';
import { type Setup, TESTS, type Test } from './cases';
import { GROUP, LONG_TIMEOUT, type Outcome, type Result, type Target, TOPICS } from './scenarios';
import type { Client } from './services';

const NAME = 'guarantees';
/** The runs mostly wait for the timers of their clients, but all brokers share this process. */
const CONCURRENCY = 20;
/** Without `--runs` and `--sample`, each test runs in this many of its setups. */
const SAMPLE_SIZE = 2;
const SETUPS = TESTS.flatMap(({ setups }) => setups);
const CORRECT: readonly Outcome[] = ['found', 'held', 'passed'];
/** Otherwise empty fetches, and the internal topics of clusters, would take most of the CPU. */
const SETTINGS = {
  'ottla.fetch.max.wait.ms': 500,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
  'share.coordinator.state.topic.num.partitions': 3,
};
/**
 * librdkafka uses the heartbeat interval as the timeout of a KIP-848 heartbeat. With many brokers
 * in this process, a response can take longer than the default of 100 ms, and the member cannot
 * join.
 */
const LIBRDKAFKA_SETTINGS = { ...SETTINGS, 'group.consumer.heartbeat.interval.ms': 1000 };
const IMPLEMENTATIONS: Record<Client, readonly [Library, ServiceName]> = {
  kafkajs: ['kafkajs', 'billing'],
  librdkafka: ['confluent-kafka', 'billing'],
  Java: ['Java', 'billing'],
  Spring: ['Java', 'spring-billing'],
  Streams: ['Java', 'streams-billing'],
  'kafka-go': ['Go', 'billing'],
};

interface Run extends Result {
  readonly setup: Setup;
  /** Excludes the startup of the broker and the service. */
  readonly durationMs: number;
}

const print = (line: string) => process.stdout.write(`${NAME}: ${line}\n`);
const isCorrect = ({ outcome }: Result) => CORRECT.includes(outcome);

let lastCluster: Promise<unknown> = Promise.resolve();

function start(client: Client, { nodes }: Setup): Promise<Target> {
  const settings = client === 'librdkafka' ? LIBRDKAFKA_SETTINGS : SETTINGS;
  const options = { topics: TOPICS, settings };
  if (nodes === 1) return startBroker(options);
  // Clusters that start at the same time can choose the same free port.
  const cluster = lastCluster.then(() => startCluster(options));
  lastCluster = cluster;
  return cluster;
}

function settingsOf(client: Client, { protocol, intervals }: Setup): object {
  const isShort = intervals === 'short';
  if (client === 'kafkajs') return isShort ? { heartbeatInterval: 200 } : {};
  if (protocol === 'share') return {};
  const commitInterval = client === 'Streams' ? 'commit.interval.ms' : 'auto.commit.interval.ms';
  return {
    'group.protocol': protocol,
    ...(isShort && { [commitInterval]: 200 }),
    ...(isShort && protocol === 'classic' && { 'heartbeat.interval.ms': 200 }),
  };
}

/** `dir` is for the state of Kafka Streams. */
async function runOnce(test: Test, setup: Setup, hosts: HostPool, dir: string): Promise<Run> {
  const [library, serviceName] = IMPLEMENTATIONS[test.client];
  const host = await hosts.get(library);
  const broker = await start(test.client, setup);
  const service = host.run(serviceName, {
    servers: broker.bootstrapServers,
    group: GROUP,
    settings: settingsOf(test.client, setup),
    ...(setup.protocol === 'share' && { behavior: 'shares' }),
    variant: test.variant,
    transactional: /transaction|aborts-and-continues/.test(test.variant),
    shortIntervals: setup.intervals === 'short',
    stateDir: join(dir, unique('state')),
  });
  let startedAt = Date.now();
  let result: Result;
  try {
    await service.waitFor(/^started/);
    await broker.waitForGroup(GROUP, LONG_TIMEOUT);
    startedAt = Date.now();
    result = await withTimeout(test.run(broker));
  } catch (error) {
    result = { outcome: 'failed', message: String(error) };
  }
  const durationMs = Date.now() - startedAt;
  const events = [...new Set(service.events)].slice(-8).join('\n');
  try {
    await service.stop();
  } catch (error) {
    result = { outcome: 'failed', message: `${result.message}\n${error}` };
  }
  await broker.stop();
  return {
    ...result,
    setup,
    durationMs,
    message: `${result.message}\nLast events of the service:\n${events}`,
  };
}

/** For example `19 found, 1 undecided; median 2.5 s with short intervals`. */
function summaryOf(runs: readonly Run[]): string {
  const counts = new Map<Outcome, number>();
  for (const { outcome } of runs) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  const medians = ['default', 'short'].flatMap((intervals) => {
    const chosen = runs.filter(({ setup }) => setup.intervals === intervals);
    const sorted = chosen.map(({ durationMs }) => durationMs).sort((a, b) => a - b);
    const median = sorted[Math.floor(sorted.length / 2)];
    return median === undefined ? [] : [`${(median / 1000).toFixed(1)} s with ${intervals}`];
  });
  const outcomes = [...counts].map(([outcome, count]) => `${count} ${outcome}`);
  return `${outcomes.join(', ')}; median ${medians.join(' and ')} intervals`;
}

/** Returns the runs of each test. */
async function runAll(tests: readonly Test[], times: number | undefined): Promise<Run[][]> {
  const plans = tests.map((test) => ({
    test,
    count: times ?? test.setups.length,
    runs: [] as Run[],
  }));
  const queue = plans
    .flatMap((plan) => Array.from({ length: plan.count }, (_, round) => ({ ...plan, round })))
    .sort((a, b) => a.round - b.round);
  const dir = temporaryDir();
  const hosts = new HostPool();
  const work = async () => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const { test, count, runs, round } = next;
      const setup = test.setups[round % test.setups.length] as Setup;
      const run = await runOnce(test, setup, hosts, dir.path);
      if (!isCorrect(run)) print(`FAILED ${setup.name}: ${run.outcome}\n${run.message}\n`);
      runs.push(run);
      if (runs.length === count) print(`${test.name}: ${summaryOf(runs)}`);
    }
  };
  try {
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
  } finally {
    await hosts.kill();
    dir.end();
  }
  return plans.map(({ runs }) => runs);
}

export const suite: ClientTestsSuite = {
  name: NAME,
  tests: SETUPS,
  missing: async ({ includesLong }) =>
    (await missingLibrary('confluent-kafka')) ??
    (await missingLibrary('Java')) ??
    (includesLong ? missingLibrary('Go') : undefined),
  async runTests(options) {
    const { includesLong, runs, seed, sampleSeed } = options;
    const selected = selectTests(SETUPS, options);
    const isSampled = includesLong && runs === undefined && sampleSeed === undefined;
    if (isSampled)
      print(`each test runs in at most ${SAMPLE_SIZE} setups, chosen by --seed ${seed}`);
    const tests = TESTS.map((test) => {
      const setups = test.setups.filter((setup) => selected.includes(setup));
      if (!isSampled) return { ...test, setups };
      // The seed is printed once above, not for each test.
      return {
        ...test,
        setups: sample(test.name, setups, SAMPLE_SIZE, `${seed}`, () => undefined),
      };
    }).filter(({ setups }) => setups.length > 0);
    const results = await runAll(tests, runs);
    if (results.length > 0) print(`all runs: ${summaryOf(results.flat())}`);
    const passed = results.filter((each) => each.every(isCorrect)).length;
    return { passed, failed: results.length - passed, skipped: 0 };
  },
};

/**
 * The check of a guarantee finds each broken service and accuses no correct one, and the other
 * helpers for lost and repeated messages work with each client. Each run has a broker of its own.
 */
import { startBroker, startCluster } from '../../src';
import { isLongTest } from '../long-tests';
import { temporaryDir } from '../support/ottla';
import { type ClientTestsSuite, unique } from '../support/suite';
import { type SetUp, TESTS, type Test } from './cases';
import { Hosts, missingClients } from './host';
import { GROUP, LONG_TIMEOUT, type Outcome, type Result, type Target, TOPICS } from './scenarios';

const NAME = 'guarantees';
/** The runs mostly wait for the timers of their clients. Their brokers all share this process. */
const AT_ONCE = 50;
const RIGHT: readonly Outcome[] = ['found', 'held', 'passed'];
/** Otherwise empty fetches, and the internal topics of clusters, would take most of the CPU. */
const SETTINGS = {
  'ottla.fetch.max.wait.ms': 500,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
  'share.coordinator.state.topic.num.partitions': 3,
};
const OPTIONS = { topics: TOPICS, settings: SETTINGS };

interface Run extends Result {
  readonly setUp: SetUp;
  /** Without the start of the broker and of the service. */
  readonly durationMs: number;
}

const say = (line: string) => process.stdout.write(`${NAME}: ${line}\n`);
const isRight = ({ outcome }: Result) => RIGHT.includes(outcome);

let lastCluster: Promise<unknown> = Promise.resolve();

function start({ nodes }: SetUp): Promise<Target> {
  if (nodes === 1) return startBroker(OPTIONS);
  // Clusters that start at the same time can choose the same free port.
  const cluster = lastCluster.then(() => startCluster(OPTIONS));
  lastCluster = cluster;
  return cluster;
}

async function runOnce(test: Test, setUp: SetUp, hosts: Hosts): Promise<Run> {
  const host = await hosts.of(test.client);
  const broker = await start(setUp);
  const id = unique('service');
  const log = host.logOf(id);
  const { protocol, intervals } = setUp;
  const words = [test.client, test.variant, broker.bootstrapServers, protocol, intervals];
  let startedAt = Date.now();
  let result: Result;
  try {
    await host.command(id, 'start', ...words);
    await broker.waitForGroup(GROUP, LONG_TIMEOUT);
    startedAt = Date.now();
    result = await test.run(broker);
  } catch (error) {
    result = { outcome: 'failed', text: String(error) };
  }
  const durationMs = Date.now() - startedAt;
  const logged = [...new Set(log)].slice(-8).join('\n') || 'nothing';
  try {
    await host.command(id, 'stop');
  } catch (error) {
    result = { outcome: 'failed', text: `${result.text}\n${error}` };
  }
  await broker.stop();
  return { ...result, setUp, durationMs, text: `${result.text}\nThe service logged: ${logged}` };
}

/** For example `19 found, 1 undecided; median 2.5 s with short intervals`. */
function summaryOf(runs: readonly Run[]): string {
  const counts = new Map<Outcome, number>();
  for (const { outcome } of runs) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  const medians = ['default', 'short'].flatMap((intervals) => {
    const chosen = runs.filter(({ setUp }) => setUp.intervals === intervals);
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
    count: times ?? test.setUps.length,
    runs: [] as Run[],
  }));
  const queue = plans
    .flatMap((plan) => Array.from({ length: plan.count }, (_, turn) => ({ ...plan, turn })))
    .sort((a, b) => a.turn - b.turn);
  const dir = temporaryDir();
  const hosts = new Hosts(dir.path);
  const work = async () => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const { test, count, runs, turn } = next;
      const setUp = test.setUps[turn % test.setUps.length] as SetUp;
      const run = await runOnce(test, setUp, hosts);
      if (!isRight(run)) say(`FAILED ${setUp.name}: ${run.outcome}\n${run.text}\n`);
      runs.push(run);
      if (runs.length === count) say(`${test.name}: ${summaryOf(runs)}`);
    }
  };
  try {
    await Promise.all(Array.from({ length: AT_ONCE }, work));
  } finally {
    await hosts.stop();
    dir.end();
  }
  return plans.map(({ runs }) => runs);
}

export const suite: ClientTestsSuite = {
  name: NAME,
  tests: TESTS.flatMap(({ setUps }) => setUps.map(({ name }) => name)),
  missing: missingClients,
  async runTests({ only = '', includesLong, runs }) {
    const isWanted = ({ name }: SetUp) =>
      new RegExp(only).test(name) && (includesLong || !isLongTest(NAME, name));
    const tests = TESTS.map((test) => ({ ...test, setUps: test.setUps.filter(isWanted) }));
    const wanted = tests.filter(({ setUps }) => setUps.length > 0);
    const results = await runAll(wanted, runs);
    if (results.length > 0) say(`all runs: ${summaryOf(results.flat())}`);
    const passed = results.filter((each) => each.every(isRight)).length;
    return { passed, failed: results.length - passed, skipped: 0 };
  },
};

/**
 * Why does this consumer get nothing? Each scenario gets a broker of its own, which is asked again
 * and again while it develops. It must arrive at the right cause, and never give another one.
 */
import { setTimeout } from 'node:timers/promises';
import { type Explanation, startBroker, startCluster } from '../../src';
import { missingDownloads, NEW_NODE } from '../embed/examples';
import { missingNode } from '../embed/node-versions';
import { isLongTest } from '../long-tests';
import { missingKafka } from '../support/apache-kafka';
import { missingConfluentKafka } from '../support/confluent-kafka';
import type { OwnBrokersSuite, SuiteOptions } from '../support/suite';
import { BROKEN_CONSUMERS } from './broken-consumers';
import { BROKEN_DELIVERY } from './broken-delivery';
import { Fixture, Hosts, LONG_WAIT } from './fixture';
import { HEALTHY } from './healthy';
import type { Scenario } from './scenario';

const NAME = 'diagnoses';
const SCENARIOS = [...BROKEN_DELIVERY, ...BROKEN_CONSUMERS, ...HEALTHY];
const PAUSE_MS = 1000;
/** A complete scenario is watched for this long, and beyond that until its cause is given. */
const WATCH_MS = { short: 12_000, long: 40_000 };
const MAX_WATCH_MS = 60_000;
/** The clients mostly wait, so this many scenarios run at the same time. */
const MAX_AT_ONCE = 40;

const ALL_CLEAR = /nothing (is )?wrong|give it time/i;

interface Result {
  readonly verdict: 'right' | 'only facts' | 'wrong' | 'not set up';
  readonly cause: string;
  readonly sentence: string;
}

const nameOf = ({ library, name }: Scenario): string => `${name} (${library})`;
const wantedOf = ({ isUndetectable }: Scenario) => (isUndetectable ? 'only facts' : 'right');

function judge(scenario: Scenario, answer: Explanation, isComplete: boolean): Result {
  const { expected, transientCauses = [] } = scenario;
  // Until its first client arrives, each scenario has no group.
  const allowed = ['no-group', expected?.[0], ...(expected || !isComplete ? transientCauses : [])];
  const wrong = [answer, ...answer.others].find(
    ({ cause, isProblem, sentence }) =>
      (isProblem && !allowed.includes(cause)) || ALL_CLEAR.test(sentence),
  );
  if (wrong !== undefined) return { ...wrong, verdict: 'wrong' };
  const isRight = expected
    ? answer.isProblem && answer.cause === expected[0] && expected[1].test(answer.sentence)
    : !answer.isProblem;
  return { ...answer, verdict: isRight ? 'right' : 'only facts' };
}

async function watch(scenario: Scenario, fixture: Fixture, watchMs: number): Promise<Result> {
  let completedAt = Infinity;
  const running = scenario.run(fixture).then(() => {
    completedAt = Date.now();
  });
  for (;;) {
    await Promise.race([setTimeout(PAUSE_MS), running.then(() => setTimeout(PAUSE_MS))]);
    const ms = Date.now() - completedAt;
    const [answer] = (await fixture.broker.explain('billing', LONG_WAIT)) as [Explanation];
    const result = judge(scenario, answer, ms >= 0);
    if (result.verdict === 'wrong') return result;
    if (ms >= (result.verdict === wantedOf(scenario) ? watchMs : MAX_WATCH_MS)) return result;
  }
}

async function runTogether(
  scenarios: readonly Scenario[],
  watchMs: number,
): Promise<[Scenario, Result][]> {
  const hosts = new Hosts();
  const brokers: Fixture['broker'][] = [];
  const run = async (scenario: Scenario): Promise<Result> => {
    const options = { topics: ['orders'], ...scenario.broker };
    const broker = await ('brokers' in options ? startCluster(options) : startBroker(options));
    brokers.push(broker);
    const fixture = new Fixture(broker, hosts, scenario.library);
    return watch(scenario, fixture, watchMs).finally(() => fixture.end());
  };
  const failed = (error: unknown): Result => ({
    verdict: 'not set up',
    cause: '',
    sentence: `${error}`,
  });
  try {
    await Promise.all(scenarios.map(({ library }) => hosts.get(library)));
    return await Promise.all(
      scenarios.map(async (scenario) => [scenario, await run(scenario).catch(failed)]),
    );
  } finally {
    // The clients stop first, or they could reach another broker that gets the same port.
    await hosts.stop();
    await Promise.all(brokers.map((broker) => broker.stop()));
  }
}

async function runAll(
  scenarios: readonly Scenario[],
  watchMs: number,
): Promise<Map<Scenario, Result>> {
  const results: [Scenario, Result][] = [];
  for (let at = 0; at < scenarios.length; at += MAX_AT_ONCE) {
    results.push(...(await runTogether(scenarios.slice(at, at + MAX_AT_ONCE), watchMs)));
  }
  const rows = results.map(
    ([{ name, library }, { cause, verdict }]) => `| ${name} | ${library} | ${cause} | ${verdict} |`,
  );
  const head = ['| scenario | client | cause given | verdict |', '|---|---|---|---|'];
  process.stdout.write(`${[...head, ...rows].join('\n')}\n`);
  return new Map(results);
}

/** The first test runs all scenarios that are wanted, and each test reports one result. */
function suiteOf(
  scenarios: readonly Scenario[],
  missing: OwnBrokersSuite['missing'],
): OwnBrokersSuite {
  let results: ReturnType<typeof runAll> | undefined;
  const wanted = ({ only = '', includesLong }: SuiteOptions) =>
    scenarios.filter((scenario) => {
      const name = nameOf(scenario);
      return new RegExp(only).test(name) && (includesLong || !isLongTest(NAME, name));
    });
  const cases = scenarios.map((scenario) => ({
    name: nameOf(scenario),
    async run(options: SuiteOptions) {
      results ??= runAll(wanted(options), WATCH_MS[options.includesLong ? 'long' : 'short']);
      const { verdict, cause, sentence } = (await results).get(scenario) as Result;
      if (verdict !== wantedOf(scenario)) throw new Error(`${verdict}: ${cause}: ${sentence}`);
    },
  }));
  return { name: NAME, broker: 'own', missing, cases };
}

const isJava = ({ library }: Scenario): boolean => library === 'Java';

export const suites = [
  suiteOf(
    SCENARIOS.filter((scenario) => !isJava(scenario)),
    async () =>
      (await missingConfluentKafka()) ?? (await missingNode(NEW_NODE)) ?? missingDownloads(),
  ),
  suiteOf(SCENARIOS.filter(isJava), missingKafka),
];

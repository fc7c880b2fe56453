/**
 * Tests `explain()`. Each scenario gets a broker of its own, which the suite polls while the
 * symptoms develop. The broker must eventually report the right cause, and never a wrong one.
 */
import { setTimeout } from 'node:timers/promises';
import { type Explanation, startBroker, startCluster } from '../../../src';
import type { OwnBrokersSuite, SuiteOptions } from '../../support/suite';
import { HostPool, missingLibrary } from '../../testing/services/host';
import { BROKEN_CONSUMERS } from './broken-consumers';
import { BROKEN_DELIVERY } from './broken-delivery';
import { Fixture, LONG_TIMEOUT } from './fixture';
import { HEALTHY } from './healthy';
import type { Scenario } from './scenario';

const SCENARIOS = [...BROKEN_DELIVERY, ...BROKEN_CONSUMERS, ...HEALTHY];
const POLL_INTERVAL_MS = 1000;
/** How long a healthy scenario is polled after its setup. It covers a default commit interval. */
const HEALTHY_WATCH_MS = 6000;
/** A broken scenario is polled until it has the right cause, but at most this long. */
const MAX_WATCH_MS = 60_000;
/** The clients mostly wait, so this many scenarios run at the same time. */
const BATCH_SIZE = 40;

const ALL_CLEAR = /nothing (is )?wrong|give it time/i;

interface Result {
  readonly verdict: 'right' | 'only facts' | 'wrong' | 'setup failed';
  readonly cause: string;
  readonly sentence: string;
}

const nameOf = ({ library, name }: Scenario): string => `${name} (${library})`;
const expectedVerdictOf = ({ isUndetectable }: Scenario) =>
  isUndetectable ? 'only facts' : 'right';

function evaluate(scenario: Scenario, explanation: Explanation, isComplete: boolean): Result {
  const { expected, isOnlySymptom = false, transientCauses = [] } = scenario;
  // Until its first client arrives, each scenario has no group.
  const allowed = [
    'no-group',
    isOnlySymptom ? undefined : expected?.[0],
    ...(expected || !isComplete ? transientCauses : []),
  ];
  const wrong = [explanation, ...explanation.others].find(
    ({ cause, isProblem, sentence }) =>
      (isProblem && !allowed.includes(cause)) || ALL_CLEAR.test(sentence),
  );
  if (wrong !== undefined) return { ...wrong, verdict: 'wrong' };
  const isRight = expected
    ? explanation.isProblem !== isOnlySymptom &&
      explanation.cause === expected[0] &&
      expected[1].test(explanation.sentence)
    : !explanation.isProblem;
  return { ...explanation, verdict: isRight ? 'right' : 'only facts' };
}

async function watch(scenario: Scenario, fixture: Fixture): Promise<Result> {
  const watchMs = scenario.expected && !scenario.isUndetectable ? 0 : HEALTHY_WATCH_MS;
  let completedAt = Infinity;
  const running = scenario.run(fixture).then(() => {
    completedAt = Date.now();
  });
  for (;;) {
    await Promise.race([
      setTimeout(POLL_INTERVAL_MS),
      running.then(() => setTimeout(POLL_INTERVAL_MS)),
    ]);
    const ms = Date.now() - completedAt;
    const [explanation] = (await fixture.broker.explain('billing', LONG_TIMEOUT)) as [Explanation];
    const result = evaluate(scenario, explanation, ms >= 0);
    if (result.verdict === 'wrong') return result;
    if (ms >= (result.verdict === expectedVerdictOf(scenario) ? watchMs : MAX_WATCH_MS))
      return result;
  }
}

async function runBatch(scenarios: readonly Scenario[]): Promise<[Scenario, Result][]> {
  const hosts = new HostPool();
  const brokers: Fixture['broker'][] = [];
  const run = async (scenario: Scenario): Promise<Result> => {
    const options = { topics: ['orders'], ...scenario.broker };
    const broker = await ('nodes' in options ? startCluster(options) : startBroker(options));
    brokers.push(broker);
    const fixture = new Fixture(broker, hosts, scenario.library);
    return watch(scenario, fixture).finally(() => fixture.finish());
  };
  const failed = (error: unknown): Result => ({
    verdict: 'setup failed',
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
    await hosts.kill();
    await Promise.all(brokers.map((broker) => broker.stop()));
  }
}

async function runAll(scenarios: readonly Scenario[]): Promise<Map<Scenario, Result>> {
  const results: [Scenario, Result][] = [];
  for (let at = 0; at < scenarios.length; at += BATCH_SIZE) {
    results.push(...(await runBatch(scenarios.slice(at, at + BATCH_SIZE))));
  }
  const rows = results.map(
    ([{ name, library }, { cause, verdict }]) => `| ${name} | ${library} | ${cause} | ${verdict} |`,
  );
  const head = ['| scenario | client | reported cause | verdict |', '|---|---|---|---|'];
  process.stdout.write(`${[...head, ...rows].join('\n')}\n`);
  return new Map(results);
}

/** The first test runs all selected scenarios, and each test reports one result. */
function suiteOf(
  scenarios: readonly Scenario[],
  missing: OwnBrokersSuite['missing'],
): OwnBrokersSuite {
  let results: ReturnType<typeof runAll> | undefined;
  const selected = ({ only = '', includesLong }: SuiteOptions) =>
    scenarios.filter((one) => new RegExp(only).test(nameOf(one)) && (includesLong || !one.isLong));
  const cases = scenarios.map((scenario) => ({
    name: nameOf(scenario),
    isLong: scenario.isLong === true,
    async run(options: SuiteOptions) {
      results ??= runAll(selected(options));
      const { verdict, cause, sentence } = (await results).get(scenario) as Result;
      if (verdict !== expectedVerdictOf(scenario))
        throw new Error(`${verdict}: ${cause}: ${sentence}`);
    },
  }));
  return { name: 'diagnoses', broker: 'own', missing, cases };
}

const isJava = ({ library }: Scenario): boolean => library === 'Java';

export const suites = [
  suiteOf(
    SCENARIOS.filter((scenario) => !isJava(scenario)),
    async () => (await missingLibrary('confluent-kafka')) ?? missingLibrary('@platformatic/kafka'),
  ),
  suiteOf(SCENARIOS.filter(isJava), () => missingLibrary('Java')),
];

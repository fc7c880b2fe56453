/**
 * Why does this consumer get nothing? Each set-up gets a broker of its own, which is asked again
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
import { BROKEN_PATHS } from './broken-delivery';
import { Hosts, PATIENT, Scene } from './fixture';
import { HEALTHY } from './healthy';
import type { SetUp } from './scenario';

const NAME = 'diagnoses';
const SET_UPS = [...BROKEN_PATHS, ...BROKEN_CONSUMERS, ...HEALTHY];
const PAUSE_MS = 1000;
/** A complete set-up is watched for this long, and beyond that until its cause is given. */
const WATCH_MS = { short: 12_000, long: 40_000 };
const MAX_WATCH_MS = 60_000;
/** The clients mostly wait, so this many set-ups run at the same time. */
const MAX_AT_ONCE = 40;

const ALL_CLEAR = /nothing (is )?wrong|give it time/i;

interface Result {
  readonly verdict: 'right' | 'only facts' | 'wrong' | 'not set up';
  readonly cause: string;
  readonly sentence: string;
}

const nameOf = ({ library, story }: SetUp): string => `${story} (${library})`;
const wantedOf = ({ isUnprovable }: SetUp) => (isUnprovable ? 'only facts' : 'right');

function judge(setUp: SetUp, answer: Explanation, isComplete: boolean): Result {
  const { expected, meanwhile = [] } = setUp;
  // Until its first client arrives, each set-up has no group.
  const allowed = ['no-group', expected?.[0], ...(expected || !isComplete ? meanwhile : [])];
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

async function watch(setUp: SetUp, scene: Scene, watchMs: number): Promise<Result> {
  let completedAt = Infinity;
  const running = setUp.run(scene).then(() => {
    completedAt = Date.now();
  });
  for (;;) {
    await Promise.race([setTimeout(PAUSE_MS), running.then(() => setTimeout(PAUSE_MS))]);
    const ms = Date.now() - completedAt;
    const [answer] = (await scene.broker.explain('billing', PATIENT)) as [Explanation];
    const result = judge(setUp, answer, ms >= 0);
    if (result.verdict === 'wrong') return result;
    if (ms >= (result.verdict === wantedOf(setUp) ? watchMs : MAX_WATCH_MS)) return result;
  }
}

async function runTogether(setUps: readonly SetUp[], watchMs: number): Promise<[SetUp, Result][]> {
  const hosts = new Hosts();
  const brokers: Scene['broker'][] = [];
  const run = async (setUp: SetUp): Promise<Result> => {
    const options = { topics: ['orders'], ...setUp.broker };
    const broker = await ('brokers' in options ? startCluster(options) : startBroker(options));
    brokers.push(broker);
    const scene = new Scene(broker, hosts, setUp.library);
    return watch(setUp, scene, watchMs).finally(() => scene.end());
  };
  const failed = (error: unknown): Result => ({
    verdict: 'not set up',
    cause: '',
    sentence: `${error}`,
  });
  try {
    await Promise.all(setUps.map(({ library }) => hosts.get(library)));
    return await Promise.all(setUps.map(async (setUp) => [setUp, await run(setUp).catch(failed)]));
  } finally {
    // The clients stop first, or they could reach another broker that gets the same port.
    await hosts.stop();
    await Promise.all(brokers.map((broker) => broker.stop()));
  }
}

async function runAll(setUps: readonly SetUp[], watchMs: number): Promise<Map<SetUp, Result>> {
  const results: [SetUp, Result][] = [];
  for (let at = 0; at < setUps.length; at += MAX_AT_ONCE) {
    results.push(...(await runTogether(setUps.slice(at, at + MAX_AT_ONCE), watchMs)));
  }
  const rows = results.map(
    ([{ story, library }, { cause, verdict }]) =>
      `| ${story} | ${library} | ${cause} | ${verdict} |`,
  );
  const head = ['| set-up | client | cause given | verdict |', '|---|---|---|---|'];
  process.stdout.write(`${[...head, ...rows].join('\n')}\n`);
  return new Map(results);
}

/** The first test runs all set-ups that are wanted, and each test reports one result. */
function suiteOf(setUps: readonly SetUp[], missing: OwnBrokersSuite['missing']): OwnBrokersSuite {
  let results: ReturnType<typeof runAll> | undefined;
  const wanted = ({ only = '', includesLong }: SuiteOptions) =>
    setUps.filter((setUp) => {
      const name = nameOf(setUp);
      return new RegExp(only).test(name) && (includesLong || !isLongTest(NAME, name));
    });
  const cases = setUps.map((setUp) => ({
    name: nameOf(setUp),
    async run(options: SuiteOptions) {
      results ??= runAll(wanted(options), WATCH_MS[options.includesLong ? 'long' : 'short']);
      const { verdict, cause, sentence } = (await results).get(setUp) as Result;
      if (verdict !== wantedOf(setUp)) throw new Error(`${verdict}: ${cause}: ${sentence}`);
    },
  }));
  return { name: NAME, broker: 'own', missing, cases };
}

const isJava = ({ library }: SetUp): boolean => library === 'Java';

export const suites = [
  suiteOf(
    SET_UPS.filter((setUp) => !isJava(setUp)),
    async () =>
      (await missingConfluentKafka()) ?? (await missingNode(NEW_NODE)) ?? missingDownloads(),
  ),
  suiteOf(SET_UPS.filter(isJava), missingKafka),
];

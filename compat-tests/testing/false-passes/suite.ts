/**
 * No helper may let a test of a broken service pass. For each flaw there are two services. The
 * first has the flaw from the start. Its twin is healthy until the reset, and gets the flaw
 * afterwards, so that nothing from before the reset can make a test pass. One more service is
 * always healthy.
 */

import { deepStrictEqual } from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { JestAssertionError } from 'expect';
import { startBroker, startCluster } from '../../../src';
import { sample } from '../../support/sample';
import type { ClientTestsSuite } from '../../support/suite';
import { withTimeout } from '../../support/timeout';
import { Host, type Library, missingLibrary } from '../services/host';
import { Invoicer, LONG_TIMEOUT, type Target, topicsOf } from './invoicer';
import { FLAWS, type Flaw, USER_TESTS, type UserTest } from './user-tests';

const NAME = 'false-passes';
/** librdkafka commits every 5 s. */
const UNTIL_COMMITTED_MS = 6_000;
/** A helper always checks once more when it times out, so a short timeout hides no false pass. */
const SHORT_TIMEOUT = { timeout: 50 };
const ALL_TESTS = Object.keys(USER_TESTS) as UserTest[];

const LIBRARIES: readonly Library[] = ['kafkajs', '@platformatic/kafka', 'confluent-kafka'];
/**
 * This client commits records when it fetches them, before the handler sees them. So no broker can
 * tell that its handler hangs. docs/guides/clients.md warns of that.
 */
const COMMITS_AHEAD = '@platformatic/kafka';
const TARGETS = { 'one node': startBroker, 'three nodes': startCluster };

/** The verdicts of one client on one broker or cluster. */
class Verdicts {
  passed = 0;
  readonly failures: string[] = [];

  constructor(private readonly library: Library) {}

  async expectPasses(service: Invoicer, tests: readonly UserTest[], when: string): Promise<void> {
    await service.order();
    for (const name of tests) {
      await this.#count(`${when}, ${name} must pass for the healthy ${service.name}`, async () => {
        await USER_TESTS[name](service, LONG_TIMEOUT);
      });
    }
    await service.untilHandled();
  }

  /** Each test runs twice, because a helper may pass too early, or only after a commit. */
  async expectFails(service: Invoicer, flaw: Flaw, when: string): Promise<void> {
    await flaw.trigger(service);
    const isHidden = flaw.name === 'hangs' && this.library === COMMITS_AHEAD;
    const tests = flaw.mustFail.filter((name) => !isHidden || name === 'waitForMessages');
    for (const pauseMs of [0, UNTIL_COMMITTED_MS]) {
      await setTimeout(pauseMs);
      for (const name of tests) {
        const what = `${when}, ${name} must fail for ${service.name} after ${pauseMs} ms`;
        await this.expectFailure(what, () => USER_TESTS[name](service, SHORT_TIMEOUT));
      }
    }
  }

  expectFailure(what: string, test: () => Promise<unknown>): Promise<void> {
    return this.#count(what, () => fails(test));
  }

  async #count(what: string, check: () => Promise<void>): Promise<void> {
    try {
      await check();
      this.passed++;
    } catch (error) {
      this.failures.push(`${what}: ${error}`);
    }
  }
}

/**
 * Rejects if the user's test passes, or if it fails with anything but a timeout or an assertion.
 */
async function fails(test: () => Promise<unknown>): Promise<void> {
  let result: unknown;
  try {
    result = await test();
  } catch (error) {
    const isVerdict = /^(Timeout|Assertion)Error$/.test((error as Error).name);
    if (isVerdict || error instanceof JestAssertionError) return;
    throw error;
  }
  throw new Error(`it passed with ${JSON.stringify(result)}`);
}

const namesOf = ({ name }: Flaw) => [name, `twin-of-${name}`] as const;
const SERVICES = ['service', ...FLAWS.flatMap(namesOf)];

async function runScenario(broker: Target, host: Host, verdicts: Verdicts): Promise<void> {
  const healthy = new Invoicer('service', broker, host);
  const pairs = FLAWS.map((flaw) => {
    const [name, twinName] = namesOf(flaw);
    return {
      flaw,
      broken: new Invoicer(name, broker, host),
      twin: new Invoicer(twinName, broker, host),
    };
  });
  const all = [healthy, ...pairs.flatMap(({ broken, twin }) => [broken, twin])];
  // If they started at once, they would open so many connections that some time out on a busy
  // machine.
  for (const service of all) await service.start();
  await Promise.all([
    verdicts.expectPasses(healthy, ALL_TESTS, 'before reset()'),
    ...pairs.map(({ twin, flaw }) => verdicts.expectPasses(twin, flaw.mustFail, 'before reset()')),
    ...pairs.map(({ broken, flaw }) => verdicts.expectFails(broken, flaw, 'before reset()')),
  ]);
  // A service that runs during a reset gets a commit, so it would skip nothing after a late start.
  for (const { flaw, broken, twin } of pairs) {
    if (flaw.name === 'starts-late') await Promise.all([broken.stop(), twin.stop()]);
  }
  // The orders follow at once: a running service must get them without any further call.
  // The broken services never become idle, so the reset does not wait for them.
  await broker.reset({ quietPeriod: 0 });
  await Promise.all([
    verdicts.expectPasses(healthy, ALL_TESTS, 'after reset()'),
    ...pairs.flatMap(({ broken, twin, flaw }) =>
      [broken, twin].map((service) => verdicts.expectFails(service, flaw, 'after reset()')),
    ),
  ]);
  await verdicts.expectFailure('waitForGroup must fail if one of two members is missing', () =>
    broker.waitForGroup(healthy.name, { members: 2, ...SHORT_TIMEOUT }),
  );
  const failures = host.output.filter((line) => /^\d+ failed/.test(line));
  deepStrictEqual(failures, [], 'a service has failed');
  // This comes last, because all services share the process. They stay members of their groups.
  await host.kill();
  await healthy.order();
  await verdicts.expectFailure('waitForIdle must fail for a killed service', () =>
    USER_TESTS.waitForIdle(healthy, SHORT_TIMEOUT),
  );
}

async function run(
  name: string,
  library: Library,
  startTarget: (typeof TARGETS)[keyof typeof TARGETS],
): Promise<Verdicts> {
  const startedAt = Date.now();
  const broker = await startTarget({ topics: SERVICES.flatMap(topicsOf) });
  const host = await Host.start(library);
  const verdicts = new Verdicts(library);
  try {
    await withTimeout(runScenario(broker, host, verdicts));
  } catch (error) {
    verdicts.failures.push(`the scenario did not finish: ${error}`);
  }
  const { passed, failures } = verdicts;
  const lines = failures.map((failure) => `${NAME}: FAILED ${name}: ${failure}`);
  if (failures.length > 0) lines.push(`The services printed:\n${host.tail}`);
  lines.push(`${NAME}: ${name}: ${passed} correct verdicts (${Date.now() - startedAt} ms)`);
  process.stdout.write(`${lines.join('\n')}\n`);
  await host.kill();
  await broker.stop();
  return verdicts;
}

export const suite: ClientTestsSuite = {
  name: NAME,
  missing: async () =>
    (await missingLibrary('confluent-kafka')) ?? missingLibrary('@platformatic/kafka'),
  async runTests({ only = '', includesLong, sampleSeed }) {
    // In a sample, one client runs on three nodes, besides the short combination.
    const onCluster = sample('clients on three nodes', LIBRARIES, 1, sampleSeed);
    // The clients mostly wait for their own timers, so all combinations run at the same time.
    const runs = LIBRARIES.flatMap((library) =>
      Object.entries(TARGETS).flatMap(([nodes, startTarget]) => {
        const name = `${library} on ${nodes}`;
        const isLong = startTarget === startCluster || library !== 'confluent-kafka';
        if (!new RegExp(only).test(name) || (isLong && !includesLong)) return [];
        const isInSample = !isLong || (startTarget === startCluster && onCluster.includes(library));
        if (sampleSeed !== undefined && !isInSample) return [];
        return [run(name, library, startTarget)];
      }),
    );
    const results = await Promise.all(runs);
    return {
      passed: results.reduce((sum, { passed }) => sum + passed, 0),
      failed: results.reduce((sum, { failures }) => sum + failures.length, 0),
      skipped: 0,
    };
  },
};

/** Runs suites and counts their results. Nothing that went wrong counts as passed or skipped. */

import { stopKafkaTools } from './apache-kafka';
import { startOttla, takeCrashes, temporaryDir } from './ottla';
import { keepOneVariantPerMatrix } from './sample';
import type { AnySuite, Counts, Selectable, SharedBrokerSuite, SuiteOptions } from './suite';
import { withTimeout } from './timeout';

export interface Command {
  readonly suites: readonly AnySuite[];
  /** The user has named the suites, so each of them must run. */
  readonly areNamed: boolean;
  /** A suite whose tools are missing fails, even if it was not named. */
  readonly requiresAllTools: boolean;
  readonly options: SuiteOptions;
}

type Say = (line: string) => void;

/** Reports each result and the duration of each suite with `say`, and returns the sum. */
export async function runSuites(command: Command, say: Say): Promise<Counts> {
  const { suites, areNamed, options } = command;
  const { onlyPrepares } = options;
  const run = new Run(command, say);
  const names = new Set(suites.map(({ name }) => name));
  const reason = `no test matches '${options.only ?? ''}'`;
  for (const name of names) {
    if (run.isInterrupted) break;
    const [startedAt, before] = [Date.now(), run.count];
    const chosen = suites.filter((suite) => suite.name === name);
    const wanted = chosen.flatMap((each) => run.withWantedTests(each));
    for (const suite of withSampledTests(wanted, options.sampleSeed, say)) {
      await run.guard(name, () => run.suite(suite));
      stopKafkaTools();
    }
    if (areNamed && !onlyPrepares && run.count === before) run.fail(name, reason);
    say(`${name}: took ${Math.round((Date.now() - startedAt) / 1000)} s`);
  }
  for (const suite of suites) {
    if ('end' in suite) await run.guard(suite.name, async () => suite.end?.());
  }
  if (run.longTests > 0) say(`${run.longTests} long tests of these suites run only with --all`);
  if (!onlyPrepares && run.count === 0 && !areNamed) {
    run.fail('compat', reason);
  }
  return run.counts;
}

/** Keeps one long variant of each matrix. A matrix can span several parts of a suite. */
function withSampledTests(
  parts: readonly AnySuite[],
  seed: string | undefined,
  say: Say,
): AnySuite[] {
  const all = parts.flatMap((part): readonly Selectable[] => ('cases' in part ? part.cases : []));
  const kept = new Set(keepOneVariantPerMatrix(all, seed, say));
  return parts.flatMap((part) => {
    if (!('cases' in part)) return [part];
    const cases = part.cases.filter((one) => kept.has(one));
    return cases.length === 0 ? [] : [{ ...part, cases } as AnySuite];
  });
}

class Run {
  readonly counts = { passed: 0, failed: 0, skipped: 0 };
  /** How many tests were left out because they are long. */
  longTests = 0;
  isInterrupted = false;
  #uncounted = 0;

  constructor(
    private readonly command: Command,
    private readonly say: Say,
  ) {}

  get count(): number {
    return this.counts.passed + this.counts.failed + this.counts.skipped + this.#uncounted;
  }

  /** The suite with only the tests that are to run; nothing if there are none. */
  withWantedTests(suite: AnySuite): AnySuite[] {
    if (!('cases' in suite)) return [suite];
    const { only = '', includesLong } = this.command.options;
    const matching = suite.cases.filter(({ name }) => new RegExp(only).test(name));
    const cases = matching.filter(({ isLong }) => includesLong || !isLong);
    this.longTests += matching.length - cases.length;
    return cases.length === 0 ? [] : [{ ...suite, cases } as AnySuite];
  }

  fail(suite: string, what: string): void {
    this.counts.failed++;
    this.say(`${suite}: FAILED ${what}`);
  }

  /** Counts a failure and returns false if `body` rejects, or if a node crashes meanwhile. */
  async guard(suite: string, body: () => Promise<void>, test = ''): Promise<boolean> {
    const problems: string[] = [];
    try {
      await body();
    } catch (error) {
      problems.push(error instanceof Error ? error.message : String(error));
    }
    problems.push(...takeCrashes());
    if (problems.length > 0) this.fail(suite, [test, ...problems].join('\n'));
    return problems.length === 0;
  }

  async suite(suite: AnySuite): Promise<void> {
    const { options, areNamed, requiresAllTools } = this.command;
    const { counts } = this;
    const reason = await suite.missing(options);
    if (reason !== undefined && (areNamed || requiresAllTools)) {
      this.fail(suite.name, `because ${reason}`);
    } else if (options.onlyPrepares) {
      if (reason !== undefined) this.say(`${suite.name}: not prepared, since ${reason}`);
    } else if (reason !== undefined) {
      const skipped = 'cases' in suite ? suite.cases.length : 1;
      counts.skipped += skipped;
      this.say(`${suite.name}: ${skipped} skipped, since ${reason}`);
    } else if ('runTests' in suite) {
      const { passed, failed, skipped, uncounted, isInterrupted } = await suite.runTests(options);
      this.isInterrupted = isInterrupted ?? false;
      this.#uncounted += uncounted ?? 0;
      counts.passed += passed;
      counts.failed += failed;
      counts.skipped += skipped;
    } else if (suite.broker === 'shared') {
      await this.#shared(suite);
    } else {
      for (const one of suite.cases) await this.#test(suite.name, one.name, () => one.run(options));
    }
  }

  async #shared(suite: SharedBrokerSuite): Promise<void> {
    const dir = temporaryDir();
    const ottla = await startOttla(dir.path);
    try {
      for (const one of suite.cases) await this.#test(suite.name, one.name, () => one.run(ottla));
      await this.#test(suite.name, 'the broker logged no warning', async () => {
        const printed = ottla.server.output.split('\n').slice(1).join('\n').trim();
        if (printed !== '') throw new Error(printed);
      });
    } finally {
      await ottla.stop();
      dir.end();
    }
  }

  async #test(suite: string, name: string, body: () => Promise<void>): Promise<void> {
    const startedAt = Date.now();
    const { rounds } = this.command.options;
    if (!(await this.guard(suite, () => withTimeout(body(), rounds), name))) return;
    this.counts.passed++;
    this.say(`${suite}: ${name} (${Date.now() - startedAt} ms)`);
  }
}

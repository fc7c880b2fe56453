/** Runs suites and counts their results. Nothing that went wrong counts as passed or skipped. */
import { stopKafkaTools } from './apache-kafka';
import { startOttla, takeCrashes, temporaryFolder } from './ottla';
import type { AnySuite, Counts, ForeignSuite, SuiteOptions } from './suite';

export interface Command {
  readonly suites: readonly AnySuite[];
  /** The user has named the suites, so each of them must run. */
  readonly areNamed: boolean;
  readonly options: SuiteOptions;
}

type Say = (line: string) => void;

/** Reports each result with `say`, and returns the sum. */
export async function runSuites({ suites, areNamed, options }: Command, say: Say): Promise<Counts> {
  const run = new Run(options, say);
  const withTests = new Set<string>();
  for (const suite of suites.flatMap((each) => matching(each, options.only))) {
    const before = run.count;
    await run.guard(suite.name, () => run.suite(suite, areNamed));
    stopKafkaTools();
    if (run.count > before) withTests.add(suite.name);
  }
  for (const suite of suites) {
    if ('end' in suite) await run.guard(suite.name, async () => suite.end?.());
  }
  const reason = `no test matches '${options.only ?? ''}'`;
  if (areNamed) {
    for (const name of new Set(suites.map((suite) => suite.name))) {
      if (!withTests.has(name)) run.fail(name, reason);
    }
  } else if (run.counts.passed + run.counts.failed === 0) {
    run.fail('compat', `${reason} in the suites that are available`);
  }
  return run.counts;
}

/** The suite with only the tests whose names match; nothing if there are none. */
function matching(suite: AnySuite, pattern = ''): AnySuite[] {
  if (!('cases' in suite)) return [suite];
  const cases = suite.cases.filter(({ name }) => new RegExp(pattern).test(name));
  return cases.length === 0 ? [] : [{ ...suite, cases } as AnySuite];
}

class Run {
  readonly counts = { passed: 0, failed: 0, skipped: 0 };

  constructor(
    private readonly options: SuiteOptions,
    private readonly say: Say,
  ) {}

  get count(): number {
    return this.counts.passed + this.counts.failed + this.counts.skipped;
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

  async suite(suite: AnySuite, isNamed: boolean): Promise<void> {
    const { options, counts } = this;
    const reason = await suite.missing(options);
    if (reason !== undefined && isNamed) {
      this.fail(suite.name, `because ${reason}`);
    } else if (reason !== undefined) {
      const skipped = 'cases' in suite ? suite.cases.length : 1;
      counts.skipped += skipped;
      this.say(`${suite.name}: ${skipped} skipped, since ${reason}`);
    } else if ('runTests' in suite) {
      const { passed, failed, skipped } = await suite.runTests(options);
      counts.passed += passed;
      counts.failed += failed;
      counts.skipped += skipped;
    } else if (suite.broker === 'shared') {
      await this.#shared(suite);
    } else {
      for (const one of suite.cases) await this.#test(suite.name, one.name, () => one.run(options));
    }
  }

  async #shared(suite: ForeignSuite): Promise<void> {
    const folder = temporaryFolder();
    const ottla = await startOttla(folder.path);
    try {
      for (const one of suite.cases) await this.#test(suite.name, one.name, () => one.run(ottla));
      await this.#test(suite.name, 'the broker logged no warning', async () => {
        const printed = ottla.server.output.split('\n').slice(1).join('\n').trim();
        if (printed !== '') throw new Error(printed);
      });
    } finally {
      await ottla.stop();
      folder.end();
    }
  }

  async #test(suite: string, name: string, body: () => Promise<void>): Promise<void> {
    const startedAt = Date.now();
    if (!(await this.guard(suite, body, name))) return;
    this.counts.passed++;
    this.say(`${suite}: ${name} (${Date.now() - startedAt} ms)`);
  }
}

/** Assertions and resets wait by themselves for services that use real frameworks. */
import { match } from 'node:assert/strict';
import { join } from 'node:path';
import { runOrThrow } from '../../support/process';
import { selectTests } from '../../support/sample';
import type { ClientTestsSuite, Selectable, SuiteOptions } from '../../support/suite';
import { withTimeout } from '../../support/timeout';
import { QUIET_ENV, ROOT } from '../embed/project';
import { HostPool, type Library, missingLibrary } from '../services/host';
import { checkFramework, FRAMEWORKS } from './frameworks';
import { runGroupsTests } from './groups/run';

const NAME = 'idle';

interface Test extends Selectable {
  readonly library: Library;
  run(hosts: HostPool, options: SuiteOptions): Promise<void>;
}

const print = (line: string) => process.stdout.write(`${NAME}: ${line}\n`);

/** Within this package, `ottla/jest` resolves to dist/, so the shop needs no installation. */
async function checkShop(rounds: number): Promise<void> {
  const jest = [join(ROOT, 'node_modules', '.bin', 'jest'), '--runInBand'];
  const options = { cwd: join(__dirname, 'shop'), env: QUIET_ENV, timeoutMs: 600_000 };
  for (let round = 1; round <= rounds; round++) {
    const { stderr } = await runOrThrow(process.execPath, jest, options);
    match(stderr, /Tests: +24 passed/);
    if (rounds > 1) print(`round ${round} of the shop took ${/Time: +(\S+ s)/.exec(stderr)?.[1]}`);
  }
}

const TESTS: readonly Test[] = [
  {
    name: 'the 24 tests of the shop pass without any wait of their own',
    library: 'kafkajs',
    run: (_, { rounds }) => checkShop(rounds),
  },
  ...[{}, { groups: ['billing'] }].map(
    (options): Test => ({
      name: `right tests need only the option groups on a broker with ${JSON.stringify(options)}`,
      library: 'Python frameworks',
      isLong: true,
      matrix: 'the option groups',
      async run() {
        for (const line of await runGroupsTests(options)) print(line);
      },
    }),
  ),
  ...FRAMEWORKS.map((framework) => ({
    ...framework,
    matrix: 'frameworks',
    run: async (hosts: HostPool) => checkFramework(framework, await hosts.get(framework.library)),
  })),
];

async function passes(test: Test, hosts: HostPool, options: SuiteOptions): Promise<boolean> {
  const startedAt = Date.now();
  try {
    await withTimeout(test.run(hosts, options), options.rounds);
  } catch (error) {
    print(`FAILED ${test.name}\n${error}`);
    return false;
  }
  print(`${test.name} (${Date.now() - startedAt} ms)`);
  return true;
}

export const suite: ClientTestsSuite = {
  name: NAME,
  tests: TESTS,
  async missing(options) {
    for (const { library } of selectTests(TESTS, options)) {
      const reason = await missingLibrary(library);
      if (reason !== undefined) return reason;
    }
    return undefined;
  },
  async runTests(options) {
    const hosts = new HostPool();
    // The services mostly wait, so all tests run at the same time.
    const results = await Promise.all(
      selectTests(TESTS, options).map((test) => passes(test, hosts, options)),
    );
    await hosts.kill();
    const passed = results.filter(Boolean).length;
    return { passed, failed: results.length - passed, skipped: 0 };
  },
};

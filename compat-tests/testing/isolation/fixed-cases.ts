/** Cases that need several files, several runs or a newer Vitest. The suite `embed` has others. */
import { deepEqual, equal, match } from 'node:assert';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { cache, missingDownloads, NEW_NODE } from '../embed/examples';
import { missingNode, nodeProgram } from '../embed/node-versions';
import { inCopyOf, QUIET_ENV } from '../embed/project';
import { checkVerdicts } from '../embed/verdicts';
import { writeOptions } from './render';
import { RUNNER_ARGS } from './runners';

/** Calls `use` with a project whose tests are these files of `cases/`. */
function withCases(
  names: readonly string[],
  use: (cwd: string) => Promise<void>,
  packages = new Map<string, string>(),
): Promise<void> {
  return inCopyOf(join(__dirname, 'project'), packages, (cwd) => {
    writeOptions(cwd, 1);
    for (const name of names) {
      copyFileSync(join(__dirname, 'cases', name), join(cwd, name.replace('.', '.test.')));
    }
    return use(cwd);
  });
}

async function checkNextFile(cwd: string): Promise<void> {
  const output = await run(process.execPath, RUNNER_ARGS.Jest, { cwd, env: QUIET_ENV });
  match(output.stderr, /refused\.test\.js.*unit\.test\.js/s);
  checkVerdicts(output, 3);
}

async function checkWatchMode(cwd: string): Promise<void> {
  const args = ['node_modules/vitest/vitest.mjs', '--watch', '--reporter=default'];
  const vitest = new Server(process.execPath, args, QUIET_ENV, cwd, 'pipe');
  try {
    await vitest.until(/for file changes/);
    match(vitest.output, /Tests +1 failed/);
    const path = join(cwd, 'refused.test.js');
    writeFileSync(path, readFileSync(path, 'utf8').replace('beforeAll', 'beforeEach'));
    const [, verdict] = await vitest.until(/RERUN.*Tests +1 (passed|failed)/s);
    equal(verdict, 'passed', vitest.output);
  } finally {
    await vitest.stop();
  }
}

async function checkSharedState(cwd: string, args: readonly string[]): Promise<void> {
  const output = await run(process.execPath, args, { cwd, env: QUIET_ENV });
  checkVerdicts(output, 9);
  deepEqual(output.stderr.match(/ottla: A setup reads \w+/g), ['ottla: A setup reads orders']);
}

async function checkAroundHooks(cwd: string): Promise<void> {
  checkVerdicts(await run(nodeProgram(NEW_NODE), RUNNER_ARGS.Vitest, { cwd, env: QUIET_ENV }), 4);
}

export const fixedCases: readonly OwnBrokersSuite[] = [
  {
    name: 'isolation',
    broker: 'own',
    missing: async () => undefined,
    cases: [
      {
        name: 'a refused setup does not fail the next file of its Jest worker',
        run: () => withCases(['refused.js', 'unit.js'], checkNextFile),
      },
      {
        name: "a rerun in Vitest's watch mode passes after produce() has moved to beforeEach",
        run: () => withCases(['refused.js'], checkWatchMode),
      },
      ...(['Jest', 'Vitest'] as const).map((runner) => ({
        name: `in ${runner}, a setup finds the messages of the previous setup, but of no test or teardown`,
        run: () => withCases(['shared.js'], (cwd) => checkSharedState(cwd, RUNNER_ARGS[runner])),
      })),
    ],
  },
  {
    name: 'isolation',
    broker: 'own',
    missing: async () => (await missingNode(NEW_NODE)) ?? (await missingDownloads()),
    cases: [
      {
        name: "Vitest's aroundAll and aroundEach start after the reset",
        run() {
          const packages = new Map([['vitest', join(cache, 'node_modules', 'vitest')]]);
          return withCases(['around.mjs'], checkAroundHooks, packages);
        },
      },
    ],
  },
];

/** Checks that no test depends on those before it. README.md in this directory explains how. */
import type { AnySuite, ClientTestsSuite, SuiteOptions } from '../../support/suite';
import { missingNode, NEWEST_NODE } from '../embed/node-versions';
import { checkSeed } from './check-seed';
import { fixedCases } from './fixed-cases';
import type { RunnerName } from './generate';
import { installNewestToolchain, LOCKED_TOOLCHAIN, RUNNER_ARGS } from './runners';

/** How many seeds each runner gets. */
const SEED_COUNTS = { short: 3, sample: 3, full: 30 };

const generatedProjects: ClientTestsSuite = {
  name: 'isolation',
  missing: async ({ includesLong }) => (includesLong ? missingNode(NEWEST_NODE) : undefined),
  async runTests(options) {
    const counts = { passed: 0, failed: 0, skipped: 0 };
    const toolchains = [LOCKED_TOOLCHAIN];
    if (options.includesLong) toolchains.push(await installNewestToolchain());
    const runners = Object.keys(RUNNER_ARGS) as RunnerName[];
    const targets = toolchains
      .flatMap((toolchain) =>
        runners.map((runner) => ({ toolchain, runner, name: `${toolchain.name} ${runner}` })),
      )
      .filter(({ name }) => new RegExp(options.only ?? '').test(name));

    for (const seed of chooseSeeds(options)) {
      for (const { toolchain, runner, name } of targets) {
        const startedAt = Date.now();
        const problems = await checkSeed(seed, runner, toolchain);
        if (problems.length === 0) {
          counts.passed++;
          say(`seed ${seed} in the ${name} (${Date.now() - startedAt} ms)`);
        } else {
          counts.failed++;
          const command = `npm run compat -- isolation --only '${name}' --seed ${seed} --runs 1`;
          say(
            [`FAILED seed ${seed} in the ${name}`, ...problems, `Repeat: ${command}`].join('\n  '),
          );
        }
      }
    }
    return counts;
  },
};

/** The short run has fixed seeds, so that a change fails only for what it has broken. */
function chooseSeeds({ includesLong, sampleSeed, seed, runs }: SuiteOptions): number[] {
  const longCount = sampleSeed === undefined ? SEED_COUNTS.full : SEED_COUNTS.sample;
  const length = runs ?? (includesLong ? longCount : SEED_COUNTS.short);
  const firstSeed = includesLong ? seed : 1;
  return Array.from({ length }, (_, index) => firstSeed + index);
}

function say(line: string): void {
  process.stdout.write(`isolation: ${line}\n`);
}

export const suites: readonly AnySuite[] = [...fixedCases, generatedProjects];

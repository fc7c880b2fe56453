/**
 * Tests the package in small projects with Vitest and Jest, and tests its types. `node-versions.ts`
 * does the same with node:test.
 */
import { deepEqual, equal, match, rejects } from 'node:assert';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { inCopyOf, inProject, packedPackage, QUIET_ENV, ROOT } from './project';
import { checkVerdicts } from './verdicts';

const TSC = join('node_modules', 'typescript', 'bin', 'tsc');
const STRICT = ['--noEmit', '--strict', '--target', 'es2022', '--types', 'node'];

/** The names of the test environments in Vitest and Jest. */
const ENVIRONMENTS = [
  ['node', 'node'],
  ['jsdom', 'jsdom'],
  ['happy-dom', '@happy-dom/jest-environment'],
] as const;

const JEST_TYPES = new Map(
  ['@types/jest', '@jest/globals', 'expect'].map((name) => [
    name,
    join(ROOT, 'node_modules', name),
  ]),
);

const RESOLUTIONS = [
  ['node16', 'node16'],
  ['bundler', 'esnext'],
  ['node10', 'commonjs'],
] as const;

/** The arguments of Node.js that run the project `hooks`, and its number of tests. */
const HOOK_RUNS = [
  ['Jest', ['node_modules/jest/bin/jest.js', '--json', '--runInBand'], 27],
  ['Vitest', ['node_modules/vitest/vitest.mjs', 'run', '--reporter=json'], 30],
  ['node:test', ['--test', '--test-reporter=./reporter.mjs', 'node.test.mjs', 'node.test.cjs'], 30],
] as const;

export const suite: OwnBrokersSuite = {
  name: 'embed',
  broker: 'own',
  missing: async () => undefined,
  cases: [
    {
      name: 'the package has its types and programs, and nothing of the tests',
      run: async () => {
        const { stdout } = await runOrThrow('tar', ['-tzf', await packedPackage()]);
        const paths = stdout.replace(/^package\//gm, '');
        for (const wanted of [
          /^dist\/index\.js$/m,
          /^dist\/ottla\.js$/m,
          /^dist\/offload-worker\.js$/m,
          /^dist\/offload-worker\.share\.js$/m,
          /^dist\/library\.js$/m,
          /^dist\/library\.group\.js$/m,
          /^dist\/index\.d\.ts$/m,
          /^LICENSE$/m,
          /^SECURITY\.md$/m,
        ]) {
          match(paths, wanted);
        }
        const unwanted = paths.split('\n').filter((path) => /^(src|test|bench|\.)/.test(path));
        if (unwanted.length > 0) throw new Error(`the package has ${unwanted.join(', ')}`);
      },
    },
    ...ENVIRONMENTS.map(([environment]) => ({
      name: `Vitest in ${environment}, with and without fake timers`,
      matrix: 'DOM',
      isLong: environment !== 'node',
      run: () =>
        inProject('vitest', async (node) => {
          const args = ['run', `--environment=${environment}`];
          match(await node('node_modules/vitest/vitest.mjs', ...args), /Tests\s+3 passed/);
        }),
    })),
    ...ENVIRONMENTS.map(([environment, packageName]) => ({
      name: `Jest in ${environment}, with fake timers everywhere`,
      matrix: 'DOM',
      isLong: environment !== 'node',
      run: () =>
        inProject('jest', async (node) => {
          const printed = await node('node_modules/jest/bin/jest.js', `--env=${packageName}`);
          match(printed, /Tests:\s+3 passed/);
          if (/did not exit/.test(printed)) throw new Error(printed);
        }),
    })),
    ...RESOLUTIONS.map(([resolution, module]) => ({
      name: `its types are found with moduleResolution ${resolution}`,
      matrix: 'moduleResolution',
      isLong: resolution !== 'node16',
      run: () =>
        inProject('types', async (node) => {
          await node(
            TSC,
            ...STRICT,
            '--module',
            module,
            '--moduleResolution',
            resolution,
            'consumer.ts',
          );
        }),
    })),
    {
      name: 'the fixture, the plugin and inject() of Vitest have types',
      run: () =>
        inProject('types', async (node) => {
          await node(TSC, ...STRICT, '--module', 'node16', '--skipLibCheck', 'vitest.mts');
        }),
    },
    {
      name: 'the matchers have types with @types/jest and with @jest/globals',
      run: () =>
        inCopyOf(join(__dirname, 'projects', 'types'), JEST_TYPES, async (cwd) => {
          const options = ['--module', 'node16', '--skipLibCheck', '--types', 'node,jest'];
          await runOrThrow(process.execPath, [TSC, ...STRICT, ...options, 'jest.ts'], { cwd });
        }),
    },
    ...HOOK_RUNS.map(([runner, args, testCount]) => ({
      name: `${runner} resets only between tests, and fails those whose setup has produced`,
      matrix: 'hooks',
      isLong: runner !== 'Jest',
      run: () =>
        inCopyOf(join(__dirname, 'projects', 'hooks'), new Map(), async (cwd) => {
          checkVerdicts(await run(process.execPath, args, { cwd, env: QUIET_ENV }), testCount);
        }),
    })),
    ...(['jest', 'vitest'] as const).flatMap((runner) => [
      ...['with', 'without'].map((preset) => ({
        name: `the matchers fail the right tests in ${runner} ${preset} the preset`,
        matrix: 'matchers',
        isLong: preset !== (runner === 'jest' ? 'with' : 'without'),
        run: () => checkMatchers(runner, preset),
      })),
      {
        name: `ottla/${runner} gives each worker a broker, and cleans it for each file`,
        matrix: 'workers',
        isLong: runner === 'vitest',
        run: async () => {
          const { workers, brokers, offsets } = await runThreeFiles(runner, {});
          equal(brokers, workers);
          deepEqual(offsets, [0, 0, 0]);
        },
      },
      {
        name: `ottla/${runner} can share one broker, and never resets it`,
        matrix: 'workers',
        isLong: runner === 'jest',
        run: async () => {
          const { brokers, offsets } = await runThreeFiles(runner, { shared: true });
          equal(brokers, 1);
          deepEqual(offsets, [0, 1, 2]);
          const both = { shared: true, resetBeforeEach: true };
          await rejects(runThreeFiles(runner, both), /'shared' or 'resetBeforeEach'/);
        },
      },
    ]),
  ],
};

function checkMatchers(runner: 'jest' | 'vitest', preset: string): Promise<void> {
  return inCopyOf(join(__dirname, 'projects', 'matchers'), new Map(), async (cwd) => {
    const args = runner === 'jest' ? ['--json', '--runInBand'] : ['run', '--reporter=json'];
    const env = { ...QUIET_ENV, PRESET: preset };
    const output = await run(`node_modules/.bin/${runner}`, args, { cwd, env });
    checkVerdicts(output, preset === 'with' ? 12 : 8);
  });
}

/** Runs three test files that each write a message, on two workers. Counts workers and brokers. */
function runThreeFiles(runner: 'jest' | 'vitest', options: object) {
  return inCopyOf(join(__dirname, 'projects', 'workers'), new Map(), async (cwd) => {
    const file = runner === 'jest' ? 'orders.test.js' : 'orders.test.mjs';
    for (const copy of ['b', 'c']) copyFileSync(join(cwd, file), join(cwd, `${copy}-${file}`));
    const env = { ...QUIET_ENV, OPTIONS: JSON.stringify({ topics: ['orders'], ...options }) };
    const args = ['--maxWorkers=2', '--watch=false', '--silent=false'];
    const { stdout, stderr } = await runOrThrow(`node_modules/.bin/${runner}`, args, { cwd, env });
    const reports = [...(stdout + stderr).matchAll(/worker (\d+) wrote to (\S+) at (\d+)/g)];
    return {
      workers: new Set(reports.map(([, worker]) => worker)).size,
      brokers: new Set(reports.map(([, , broker]) => broker)).size,
      offsets: reports.map(([, , , offset]) => Number(offset)).sort(),
    };
  });
}

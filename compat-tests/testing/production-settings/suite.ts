/** Runs the snippets of docs/guides/production-settings.md with correct and wrong services. */
import { match, ok, rejects } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { inCopyOf, QUIET_ENV, ROOT } from '../embed/project';
import { MISSING_KEY, MISTAKES, type Mistake, ORDINARY_TEST } from './mistakes';

const EXAMPLE = join(ROOT, 'examples/production-settings');
const PACKAGES = new Map([['lz4-napi', join(ROOT, 'node_modules/lz4-napi')]]);
const MAX_SETUP_LINES = 10;
const ALL_PASSED = /Tests: +3 passed/;
const DEFAULT_CONFIG = {
  preset: 'ottla/jest',
  globals: { ottla: { topics: ['orders', 'invoices'] } },
};
const JEST = ['npx', 'jest'];
const JEST_WITH_DEFAULTS = [...JEST, '--config', JSON.stringify(DEFAULT_CONFIG)];

const inExample = (use: (dir: string) => Promise<void>) => inCopyOf(EXAMPLE, PACKAGES, use);

/** Resolves with the output, or rejects with it if the command fails. */
async function runIn(cwd: string, [program = '', ...args]: readonly string[]): Promise<string> {
  const options = { cwd, env: QUIET_ENV, timeoutMs: 300_000 };
  const { stdout, stderr } = await runOrThrow(program, args, options);
  return stdout + stderr;
}

function addMistake(dir: string, { edits }: Mistake): void {
  const file = join(dir, 'billing.js');
  let source = readFileSync(file, 'utf8');
  for (const [correct, wrong] of Object.entries(edits)) {
    ok(source.includes(correct), `billing.js no longer contains ${correct}`);
    source = source.replace(correct, wrong);
  }
  writeFileSync(file, source);
}

async function expectFailure(dir: string, jest: readonly string[], mistake: Mistake) {
  // A KafkaJS consumer that has crashed can restart after its disconnect().
  await rejects(runIn(dir, [...jest, '--forceExit', '-t', mistake.test]), (error: Error) => {
    match(error.message, /Tests: +1 failed/);
    match(error.message, mistake.failure);
    return true;
  });
}

export const suite: OwnBrokersSuite = {
  name: 'production-settings',
  broker: 'own',
  missing: async () => undefined,
  cases: [
    {
      name: `the correct service passes with a setup of at most ${MAX_SETUP_LINES} lines`,
      run: ({ rounds }) =>
        inExample(async (dir) => {
          const setup = readFileSync(join(dir, 'jest.config.js'), 'utf8');
          ok(setup.trimEnd().split('\n').length <= MAX_SETUP_LINES);
          for (let round = 0; round < rounds; round++) match(await runIn(dir, JEST), ALL_PASSED);
        }),
    },
    {
      name: 'one command reruns a suite with these settings',
      isLong: true,
      matrix: 'production settings',
      run: () =>
        inExample(async (dir) => {
          const command = ['sh', 'like-production.sh', ...JEST_WITH_DEFAULTS];
          match(await runIn(dir, command), ALL_PASSED);
          addMistake(dir, MISSING_KEY);
          await expectFailure(dir, command, MISSING_KEY);
        }),
    },
    ...MISTAKES.map((mistake) => ({
      name: `a service that ${mistake.name} passes with the defaults, and fails with the guide`,
      isLong: true,
      matrix: 'production settings',
      run: () =>
        inExample(async (dir) => {
          addMistake(dir, mistake);
          match(
            await runIn(dir, [...JEST_WITH_DEFAULTS, '-t', ORDINARY_TEST]),
            /Tests:.* 1 passed/,
          );
          await expectFailure(dir, JEST, mistake);
        }),
    })),
  ],
};

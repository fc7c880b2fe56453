/** What `npm test` and `.ci/run` consist of. */
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import fc from 'fast-check';
import { temporaryDir } from '../../compat-tests/support/ottla';
import { run, runOrThrow } from '../../compat-tests/support/process';
import { ROOT } from '../support/root';

test('npm test has the stories, and each file is in exactly one project', async () => {
  const filesOf = async (...args: string[]): Promise<string[]> => {
    const jest = ['node_modules/jest/bin/jest.js', '--listTests', ...args];
    const { stdout } = await runOrThrow(process.execPath, jest, { cwd: ROOT });
    return (stdout.match(/^\S+\.ts$/gm) ?? []).map((path) => relative(ROOT, path));
  };
  const fast = await filesOf('--selectProjects', 'fast');
  const others = await filesOf('--selectProjects', 'slow', 'browser');
  expect(fast).toContain('test/group/stories.test.ts');
  expect(fast).toContain('test/transaction/stories.test.ts');
  expect(fast.filter((path) => others.includes(path))).toEqual([]);
  expect(others).toContain(relative(ROOT, __filename));
});

test('property tests have a fixed seed', () => {
  expect(fc.readConfigureGlobal().seed).toBe(Number(process.env.FC_SEED ?? 4400));
});

/** Runs CI with programs that do nothing. They fail if an argument is `failing`. */
async function runCi(failing: string, ...args: string[]) {
  const dir = temporaryDir();
  const text = `#!/bin/sh
    echo "variables: $OTTLA_REPORT_SLOW_FILES,$TEST_SAMPLE"
    echo '1 passed, 0 failed'
    for word; do [ "$word" != ${failing} ] || exit 1; done`;
  for (const name of ['npm', 'bash', 'git', 'sh', 'nice']) {
    writeFileSync(join(dir.path, name), text, { mode: 0o755 });
  }
  const options = { env: { PATH: dir.path }, cwd: ROOT };
  return run(process.execPath, ['scripts/ci.js', ...args], options).finally(dir.end);
}

test('CI ends with the sum, and counts instructions only with --all', async () => {
  const { stdout, exitCode } = await runCi('bench');
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/\n\d+ passed, 0 failed, 0 skipped\n$/);
  expect((await runCi('bench', '--all')).stdout).toContain('== instructions: FAILED');
});

test('CI runs long suites only with --all, and never those that test only Apache Kafka', async () => {
  const suitesOf = async (...args: string[]) =>
    (await runCi('nothing', ...args)).stdout.match(
      /(?<=^== )(image|groups|groups-kafka)(?=: exit)/gm,
    );
  expect(await suitesOf()).toEqual(['groups']);
  expect((await suitesOf('--all'))?.sort()).toEqual(['groups', 'image']);
});

test('CI with --all passes one seed to its steps, and samples nothing with --full', async () => {
  const { stdout } = await runCi('nothing', '--all', '--sample', '7');
  for (const step of ['simulation', 'fuzzer', 'packages']) {
    expect(stdout).toMatch(new RegExp(`^== ${step}: .* --sample 7$`, 'm'));
  }
  expect((await runCi('nothing', '--all', '--full')).stdout).not.toContain('--sample');
});

test('CI has Jest report slow files, and run all variants only with --full', async () => {
  const variablesOf = async (...args: string[]) =>
    (await runCi('nothing', ...args)).stdout.match(/(?<=^variables: )1.*/gm);
  expect(await variablesOf()).toEqual(['1,1', '1,1', '1,1']);
  expect(await variablesOf('--all', '--sample', '7')).toEqual(['1,7', '1,7', '1,7']);
  expect(await variablesOf('--all', '--full')).toEqual(['1,', '1,', '1,']);
});

test('each step of the complete run but memory and image is in exactly one nightly job', async () => {
  const runFull = async (...args: string[]) =>
    (await runCi('nothing', '--all', '--full', ...args)).stdout;
  const setup = /^== (package|Debian's packages|downloads and builds for suites|tree|leftovers):/;
  const stepsIn = (output: string) =>
    (output.match(/^== .*: (?!exit \d).*/gm) ?? []).filter((line) => !setup.test(line));
  const jobs: { job: number; minutes: number }[] = JSON.parse(await runFull('--list-jobs'));
  const outputs = await Promise.all(jobs.map(({ job }) => runFull('--job', `${job}`)));
  const expected = stepsIn(await runFull()).filter((line) => !/^== (memory|image):/.test(line));
  expect(expected).toContainEqual(expect.stringContaining('== release:'));
  expect(outputs.flatMap(stepsIn).sort()).toEqual(expected.sort());
  // GitHub ends every job after six hours.
  expect(jobs.filter(({ minutes }) => !(minutes <= 360))).toEqual([]);
});

test('a nightly job that does not exist fails', async () => {
  const { exitCode, stderr } = await runCi('nothing', '--all', '--full', '--job', '0');
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('--job must be a number')]);
});

test('CI with --all fails if the fuzzer does', async () => {
  const { stdout, exitCode } = await runCi('fuzz', '--all');
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining('== fuzzer: FAILED')]);
});

test.each([
  ...['lint', 'layers', 'build', 'test:readme', 'test:slow', 'test:browser', 'simulate'],
  ...['--prepare', 'kcat', 'java', 'prometheus', 'diff'],
])('CI fails if the step with %s does', async (failing) => {
  const { stdout, exitCode } = await runCi(failing);
  expect([exitCode, stdout]).toEqual([1, expect.stringMatching(/, 1 failed, 0 skipped\n$/)]);
});

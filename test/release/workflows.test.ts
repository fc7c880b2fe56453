/** Which jobs GitHub's workflows start for each event, and what these jobs wait for. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { ROOT } from '../support/root';
import { skipWithoutBash } from '../support/skip';

const { latest } = require('../../scripts/release/support');
const { FULL_SECONDS } = require('../../scripts/steps');
const SCHEDULE: readonly ScheduledSuite[] = require('../../compat-tests/schedule');

interface ScheduledSuite {
  name: string;
  scope: string;
  load: string;
  seconds: number;
  fullSeconds: number;
}

type Values = Record<string, string>;

interface Job {
  if?: string;
  needs?: string | string[];
  uses?: string;
  with?: Values;
  strategy?: { matrix: Record<string, string | string[] | Values[]> };
  'runs-on'?: string;
  'timeout-minutes'?: number | string;
  steps?: { id?: string; run?: string; uses?: string; with?: Values }[];
}

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const readWorkflow = (file: string) => parse(read(`.github/workflows/${file}`));
const FILES = readdirSync(join(ROOT, '.github/workflows')).filter((name) => /\.ya?ml$/.test(name));

/** A matrix that another job computes counts as one job. */
function listCombinations({ strategy }: Job): Values[] {
  let combinations: Values[] = [{}];
  for (const [key, values] of Object.entries(strategy?.matrix ?? {})) {
    if (typeof values === 'string') continue;
    const rows = values.map((value) => (typeof value === 'string' ? { [key]: value } : value));
    combinations = combinations.flatMap((others) => rows.map((row) => ({ ...others, ...row })));
  }
  return combinations;
}

function fillIn(job: Job, values: Values): Job {
  const reference = /\$\{\{ (?:matrix|inputs)\.(\w+) \}\}/g;
  return JSON.parse(JSON.stringify(job).replace(reference, (text, key) => values[key] ?? text));
}

/** Expands matrices and called workflows. It includes the jobs that a condition may skip. */
function listJobs(file: string, inputs: Values = {}): (Job & { name: string })[] {
  return Object.entries<Job>(readWorkflow(file).jobs).flatMap(([name, template]) =>
    listCombinations(template).flatMap((combination) => {
      const job = fillIn(template, { ...inputs, ...combination });
      return job.uses ? listJobs(basename(job.uses), job.with) : [{ ...job, name }];
    }),
  );
}

/** Without a filter, every push starts a workflow. With one, only that kind of ref does. */
function isStartedByPush(file: string, kind: 'branches' | 'tags'): boolean {
  const { push } = readWorkflow(file).on;
  if (push === undefined) return false;
  return push?.[kind] !== undefined || (push?.branches ?? push?.tags) === undefined;
}

const findWorkflows = (event: string) => FILES.filter((file) => event in readWorkflow(file).on);
const WORKFLOWS_BY_EVENT = {
  'a pull request': findWorkflows('pull_request'),
  'a push': FILES.filter((file) => isStartedByPush(file, 'branches')),
  'the nightly run': findWorkflows('schedule'),
  'a tag': FILES.filter((file) => isStartedByPush(file, 'tags')),
};
const listJobsOf = (event: keyof typeof WORKFLOWS_BY_EVENT) =>
  WORKFLOWS_BY_EVENT[event].flatMap((file) => listJobs(file));
const listCommands = ({ steps = [] }: Job): string[] => steps.flatMap(({ run }) => run ?? []);

/** The suites that a command selects, as compat-tests/run.ts does. */
function listSuites(command: string): ScheduledSuite[] {
  const args = /^npm run compat -- (.*)/.exec(command)?.[1]?.split(' ') ?? [];
  return SCHEDULE.filter(({ name, scope, load }) =>
    args.includes('--load') ? scope === 'ci' && args.includes(load) : args.includes(name),
  );
}

function estimateSeconds(command: string): number {
  const script = /^npm (?:run )?(\S+)/.exec(command)?.[1] ?? '';
  const isComplete = !/--short|--load/.test(command);
  const times = listSuites(command).map((suite) =>
    isComplete ? suite.fullSeconds : suite.seconds,
  );
  return sum(times) + (FULL_SECONDS[script] ?? 0);
}

const sum = (numbers: number[]): number => numbers.reduce((total, number) => total + number, 0);

describe.each(['a pull request', 'a push'] as const)('%s', (event) => {
  const jobs = listJobsOf(event);

  test('starts at most ten jobs, all on Linux', () => {
    expect(jobs.length).toBeLessThanOrEqual(10);
    expect(new Set(jobs.map((job) => job['runs-on']))).toEqual(new Set(['ubuntu-24.04']));
  });

  test("runs the suites of .ci/run, kafkajs's tests and those of the image, each once", () => {
    const suites = jobs.flatMap(listCommands).flatMap(listSuites);
    const expected = SCHEDULE.filter(({ scope }) => scope === 'ci').map(({ name }) => name);
    expect(suites.map(({ name }) => name).sort()).toEqual([...expected, 'kafkajs', 'image'].sort());
  });
});

test("a push to a pull request's branch starts no jobs of its own", () => {
  const filters = WORKFLOWS_BY_EVENT['a push'].map((file) => readWorkflow(file).on.push?.branches);
  expect(new Set(filters.flat())).toEqual(new Set(['main']));
});

test('a newer commit cancels the checks, and nothing cancels a release', () => {
  const { group, 'cancel-in-progress': cancels } = readWorkflow('checks.yml').concurrency;
  expect([group, cancels]).toEqual([expect.stringMatching(/^checks-.*github\.ref /), true]);
  expect(readWorkflow('release.yml').concurrency).toMatch(/^release-.*github\.ref /);
});

test.each(['the nightly run', 'a tag'] as const)('%s tests the archive of each system', (event) => {
  const jobs = listJobsOf(event).filter(({ name }) => name === 'archive');
  const systems = read('packages/node.properties').match(/^\S+\.package=/gm);
  expect(new Set(jobs.map((job) => job['runs-on'])).size).toBe(systems?.length);
  for (const { needs, steps } of jobs) {
    expect(needs).toBe('package');
    expect(steps?.at(-1)?.uses).toContain('upload-artifact');
  }
});

test("the nightly run has the README's commands on the oldest and the newest Node.js", () => {
  const oldest = /[\d.]+/.exec(JSON.parse(read('package.json')).engines.node)?.[0];
  for (const script of ['test:readme', 'compat -- kafkajs', 'package -- npm']) {
    const versions = listJobsOf('the nightly run')
      .filter((job) => listCommands(job).includes(`npm run ${script}`))
      .flatMap(({ steps = [] }) => steps.flatMap((step) => step.with?.['node-version'] ?? []));
    expect([script, versions]).toEqual([script, [oldest, 'latest']]);
  }
});

test('the nightly run audits the runtime dependencies', () => {
  const commands = listJobsOf('the nightly run').flatMap(listCommands);
  expect(commands).toContain('npm audit --omit=dev --include=prod');
});

test('a job may take twice its recorded time, and ten minutes for its downloads', () => {
  const jobs = [...listJobsOf('a push'), ...listJobsOf('the nightly run'), ...listJobsOf('a tag')];
  const tooShort = jobs.flatMap((job) => {
    const seconds = sum(listCommands(job).map(estimateSeconds));
    const minutes = Math.ceil((2 * seconds) / 60) + 10;
    const isEnough = seconds === 0 || Number(job['timeout-minutes']) >= minutes;
    return isEnough ? [] : [`${job.name} needs ${minutes} minutes`];
  });
  expect(tooShort).toEqual([]);
});

test('the commit of a release is checked only for its tag', () => {
  const [first, ...others] = Object.values<Job>(readWorkflow('checks.yml').jobs);
  const condition = /^github\.ref_type == 'tag' \|\| !contains\(.*message, '(.+)'\)$/;
  const marker = condition.exec(first?.if ?? '')?.[1];
  expect(read('scripts/release/version.js')).toContain(`\\n${marker}`);
  for (const job of others) expect(job).toMatchObject({ needs: 'fast' });
});

describe('a release', () => {
  const { jobs } = readWorkflow('release.yml');
  const registries = Object.keys(latest.registries);
  const listNeededJobs = (name: string): string[] =>
    [jobs[name].needs ?? []].flat().flatMap((needed) => [needed, ...listNeededJobs(needed)]);
  const findJobs = (pattern: RegExp): string[] =>
    Object.keys(jobs).filter((name) => pattern.test(JSON.stringify(jobs[name])));
  const publishers = findJobs(/"write"|secrets/);

  /** Whether a job runs and passes, if all registries are on and only `failing` fails by itself. */
  function passes(name: string, failing: string): boolean {
    if (name === failing) return false;
    const condition: string = jobs[name].if ?? '';
    // Without such a function, GitHub also requires that all direct and indirect needs have passed.
    const required = condition.includes('!cancelled()')
      ? (condition.match(/(?<=needs\.)[\w-]+(?=\.result == 'success')/g) ?? [])
      : listNeededJobs(name);
    return required.every((needed) => passes(needed, failing));
  }

  test.each(['build', 'checks', 'fuzzer', 'linux-x64'])('publishes nothing if %s fails', (job) => {
    expect(publishers).toContain('github');
    expect(publishers.filter((name) => passes(name, job))).toEqual([]);
  });

  test.each(['linux-arm64', 'other-systems'])('waits for %s, and goes on if it fails', (job) => {
    expect(listNeededJobs('github')).toContain(job);
    expect(publishers.filter((name) => passes(name, job))).toEqual(publishers);
  });

  test('needs secrets and accounts only for the registries', () => {
    expect(findJobs(/secrets|id-token|environment/)).toEqual(registries);
  });

  test.each(registries)('runs %s only if it is switched on, and nothing waits for it', (name) => {
    expect(jobs.build.outputs[name]).toContain(`steps.build.outputs.${name} `);
    expect(jobs[name].if).toContain(`&& needs.build.outputs.${name} == 'true'`);
    expect(Object.keys(jobs).flatMap(listNeededJobs)).not.toContain(name);
  });
});

skipWithoutBash().test.each([
  ['is on', 'echo workflow', 0, /^enabled=true\n$/],
  [
    'is off',
    'echo "gh: Not Found (HTTP 404)" >&2; exit 1',
    0,
    /^::notice::.*Settings > Pages.*\n$/,
  ],
  ['publishes a branch', 'echo legacy', 0, /^::notice::.*\n$/],
  ['does not answer', 'echo "gh: HTTP 502" >&2; exit 1', 1, /^gh: HTTP 502\n$/],
])('the workflow for the site notices if Pages %s', (_state, gh, exitCode, output) => {
  const dir = resolve(mkdtempSync('pages-'));
  writeFileSync(join(dir, 'gh'), `#!/bin/sh\n${gh}`, { mode: 0o755 });
  const GITHUB_OUTPUT = join(dir, 'output');
  writeFileSync(GITHUB_OUTPUT, '');
  const { steps }: Job = readWorkflow('pages.yml').jobs.build;
  const script = steps?.find(({ id }) => id === 'settings')?.run ?? '';
  const env = { PATH: `${dir}${delimiter}${process.env.PATH}`, GITHUB_OUTPUT };
  const { status, stdout } = spawnSync('bash', ['-ec', script], { env, encoding: 'utf8' });
  expect(status).toBe(exitCode);
  expect(stdout + readFileSync(GITHUB_OUTPUT, 'utf8')).toMatch(output);
});

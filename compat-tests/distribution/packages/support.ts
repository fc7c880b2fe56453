/** Builds the files of a release, and uses them as somebody without Node.js would. */
import { equal, ok } from 'node:assert';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { systemErrorCode } from '../../../src/base/system-error';
import { QUICK_JVM } from '../../support/apache-kafka';
import { cacheDir, installFromCondaForge } from '../../support/cache';
import { includeCodeBlocks } from '../../support/code-blocks';
import {
  type Finished,
  isInstalled,
  type RunOptions,
  run,
  runOrThrow,
} from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { until } from '../../support/until';
import { ROOT } from '../../testing/embed/project';

export { ROOT };
export type Case = OwnBrokersSuite['cases'][number];

export const { version: VERSION } = require('../../../package.json') as {
  readonly version: string;
};
export const ARCHIVE = `ottla-${VERSION}-${process.platform}-${process.arch}`;

/** The main file of each target of scripts/package.js. */
const FILES = {
  npm: `ottla-${VERSION}.tgz`,
  wheel: `ottla-${VERSION}-py3-none-any.whl`,
  jar: `ottla-${VERSION}.jar`,
  archive: `${ARCHIVE}.tar.gz`,
};
export type Target = keyof typeof FILES;

const builds = new Map<Target, Promise<unknown>>();

/**
 * Builds a target once, and returns the path of its file in release/. Call it in a case, not in
 * `missing`: a broken build must fail, and not be skipped. dist/ is up to date when a suite runs,
 * so this does not change the code that other suites use at the same time.
 */
export async function built(target: Target): Promise<string> {
  if (!builds.has(target)) {
    const options = {
      cwd: ROOT,
      env: { JAVA_TOOL_OPTIONS: QUICK_JVM.join(' ') },
      timeoutMs: 900_000,
    };
    builds.set(target, runOrThrow(process.execPath, ['scripts/package.js', target], options));
  }
  await builds.get(target);
  return join(ROOT, 'release', FILES[target]);
}

/** A part of the suite. If `missing` returns a reason, only these cases are skipped. */
export const part = (missing: OwnBrokersSuite['missing'], ...cases: Case[]): OwnBrokersSuite => ({
  name: 'packages',
  broker: 'own',
  missing,
  cases,
});

/** A `missing` for a part that needs these programs on the PATH. */
export const needs =
  (...programs: string[]): OwnBrokersSuite['missing'] =>
  async () => {
    for (const program of programs) {
      if (!(await isInstalled(program))) return `${program} is not installed`;
    }
    return undefined;
  };

const GRADLE_VERSION = '9.3.1';
const gradleDir = cacheDir(`gradle-${GRADLE_VERSION}`);
export const GRADLE = join(gradleDir, 'bin/gradle');

/** Maven builds the jar. Gradle runs with the same JDK, so it needs none from conda-forge. */
export const missingGradle = async (): Promise<string | undefined> =>
  (await needs('mvn')()) ??
  installFromCondaForge('Gradle', gradleDir, ['--no-deps', `gradle=${GRADLE_VERSION}`]);

/** Some systems have Python without pip, which builds the wheel. */
export const missingPip = async (): Promise<string | undefined> =>
  (await run('sh', ['-c', 'python3 -m pip --version'])).exitCode === 0
    ? undefined
    : 'Python 3 with pip is not installed';

/** A new directory that lasts as long as this process. */
export function dirForAllCases(prefix: string): string {
  const dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), prefix)));
  process.on('exit', () => fs.rmSync(dir, { recursive: true, force: true }));
  return dir;
}

const HIDDEN_PROGRAMS = ['node', 'nodejs', 'npm', 'npx', 'ottla'];

/** Node.js is often in /usr/bin. So a directory of links to all other programs takes its place. */
function withoutHiddenPrograms(dir: string): string {
  if (!HIDDEN_PROGRAMS.some((name) => fs.existsSync(join(dir, name)))) return dir;
  const links = dirForAllCases('ottla-path-');
  for (const name of fs.readdirSync(dir)) {
    if (!HIDDEN_PROGRAMS.includes(name)) fs.symlinkSync(join(dir, name), join(links, name));
  }
  return links;
}

let pathWithoutNode: string | undefined;

/** Changes to the environment variables of this process. `undefined` removes a variable. */
type Variables = NonNullable<RunOptions['env']>;

function variablesWithoutNode(): Variables {
  const dirs = new Set(process.env.PATH?.split(delimiter));
  pathWithoutNode ??= [...dirs].map(withoutHiddenPrograms).join(delimiter);
  const hints = Object.keys(process.env).filter((name) =>
    /^(NODE(_.*)?|npm_node_execpath|OTTLA(_.*)?|KAFKA_.*)$/.test(name),
  );
  return { ...Object.fromEntries(hints.map((name) => [name, undefined])), PATH: pathWithoutNode };
}

type Run = (program: string, args: readonly string[], options?: RunOptions) => Promise<Finished>;

export interface Project {
  /** Its name has a space, because that breaks careless scripts. */
  readonly dir: string;
  /** For `Server` and other ways to start a program. The PATH has no `node` and no `ottla`. */
  readonly env: Variables;
  /** Runs a program in the directory with `env`, for at most ten minutes. `options` add to that. */
  readonly run: Run;
  /** The same, but rejects with the output if the exit code is not 0. */
  readonly runOrThrow: Run;
}

/** What tools leave in a project that somebody has run by hand. */
const LEFTOVERS = ['target', 'build', '.gradle', '.venv', '__pycache__', '.pytest_cache'];

/**
 * Calls `use` with a temporary copy of `source`, a directory of the repository such as
 * `examples/go`. Without a source, the project is empty.
 */
export async function inProject<T>(
  source: string | undefined,
  use: (project: Project) => Promise<T>,
): Promise<T> {
  const dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'ottla project-')));
  // In the home directory, the jar would leave a copy of ottla for each build.
  const env = { ...variablesWithoutNode(), OTTLA_CACHE: join(dir, 'cache') };
  const here =
    (start: Run): Run =>
    (program, args, options = {}) =>
      start(program, args, {
        cwd: dir,
        timeoutMs: 600_000,
        ...options,
        env: { ...env, ...options.env },
      });
  try {
    if (source !== undefined) {
      const filter = (path: string): boolean => !LEFTOVERS.includes(basename(path));
      fs.cpSync(join(ROOT, source), dir, { recursive: true, filter });
    }
    const project = { dir, env, run: here(run), runOrThrow: here(runOrThrow) };
    const { stdout } = await project.run('sh', ['-c', 'command -v node; command -v nodejs']);
    equal(stdout, '', `A project must not find Node.js, but it finds ${stdout}`);
    return await use(project);
  } finally {
    fs.rmSync(dir, { recursive: true, force: true });
  }
}

/** Copies a test file from guides/ into `dir`, with the code blocks that it includes. */
export function addGuideTests(file: string, dir: string): void {
  const template = fs.readFileSync(join(__dirname, 'guides', file), 'utf8');
  fs.writeFileSync(join(dir, file), includeCodeBlocks(template));
}

/** Throws if the text is missing, so that no variant can become the original unnoticed. */
export function replaceIn(file: string, old: string | RegExp, text: string): void {
  const before = fs.readFileSync(file, 'utf8');
  const after = before.replace(old, text);
  ok(after !== before, `${file} does not contain ${old}`);
  fs.writeFileSync(file, after);
}

/** Resolves when a process has ended. After a minute, it kills the process and rejects. */
export async function waitForExit(pid: number): Promise<void> {
  try {
    await until(async () => !(await isRunning(pid)), { timeoutMs: 60_000 });
  } catch (cause) {
    process.kill(pid, 'SIGKILL');
    throw new Error(`The process ${pid} has not ended.`, { cause });
  }
}

async function isRunning(pid: number): Promise<boolean> {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (systemErrorCode(error) === 'ESRCH') return false;
    throw error;
  }
  // In a container, perhaps nobody collects an orphan that has ended. Its state is then Z.
  const { stdout } = await run('ps', ['-o', 'stat=', '-p', `${pid}`]);
  return !stdout.trim().startsWith('Z');
}

/** The test runners in which the projects run, and how to get their newest versions. */
import { join } from 'node:path';
import { runOrThrow } from '../../support/process';
import { cacheFor, missingDownloads } from '../embed/examples';
import { missingNode, NEWEST_NODE, nodeProgram } from '../embed/node-versions';
import type { RunnerName } from './generate';

/** A version of Node.js, with the packages that replace those of this repository. */
export interface Toolchain {
  readonly name: 'locked' | 'newest';
  readonly node: string;
  /** Maps names to directories. */
  readonly packages: ReadonlyMap<string, string>;
}

export const LOCKED_TOOLCHAIN: Toolchain = {
  name: 'locked',
  node: process.execPath,
  packages: new Map(),
};

const REPORTER = join(__dirname, '../embed/projects/hooks/reporter.mjs');

/**
 * The arguments of Node.js that run one file after another, and print a report like Jest's. After
 * an outage, KafkaJS can leak a connection, which would keep the process alive.
 */
export const RUNNER_ARGS: Record<RunnerName, readonly string[]> = {
  Jest: ['node_modules/jest/bin/jest.js', '--json', '--runInBand', '--no-watchman', '--forceExit'],
  Vitest: ['node_modules/vitest/vitest.mjs', 'run'],
  'node:test': ['--test', '--test-concurrency=1', `--test-reporter=${REPORTER}`],
};

/** The presets rely on private state of Jest and Vitest, which any release of them can change. */
export async function installNewestToolchain(): Promise<Toolchain> {
  const versions: [string, string][] = [];
  for (const name of ['jest', 'vitest']) {
    const { stdout } = await runOrThrow('npm', ['view', name, 'version']);
    versions.push([name, stdout.trim()]);
  }
  const problem = (await missingNode(NEWEST_NODE)) ?? (await missingDownloads(versions));
  if (problem !== undefined) throw new Error(problem);

  process.stdout.write(`isolation: the newest are ${versions.flat().join(' ')}\n`);
  const modules = join(cacheFor(versions), 'node_modules');
  const packages = new Map(versions.map(([name]) => [name, join(modules, name)]));
  return { name: 'newest', node: nodeProgram(NEWEST_NODE), packages };
}

/**
 * Measures what `startBroker()` adds to each test file in Jest and Vitest. Both load ottla again
 * for every file. It compares files that start and stop a broker with equal files that do not.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDir } from '../compat-tests/support/ottla';
import { installCopy } from './installed-copy';
import { median } from './median';
import { printLine } from './report';

const FILES = 10;
const PACKAGES = join(__dirname, '../node_modules');

interface Runner {
  readonly name: string;
  readonly extension: string;
  readonly importLine: string;
  /** They run one file at a time, so that the times of the files add up. */
  readonly args: readonly string[];
}

const RUNNERS: readonly Runner[] = [
  {
    name: 'Jest',
    extension: 'js',
    importLine: "const { startBroker } = require('ottla');",
    args: [join(PACKAGES, 'jest/bin/jest.js'), '--runInBand'],
  },
  {
    name: 'Vitest',
    extension: 'mjs',
    importLine: "import { startBroker } from 'ottla';",
    args: [join(PACKAGES, 'vitest/vitest.mjs'), 'run', '--globals', '--no-file-parallelism'],
  },
];

export function measureTestFiles(repetitions: number): void {
  const project = temporaryDir();
  try {
    writeFileSync(join(project.path, 'package.json'), '{}');
    installCopy(project.path);
    for (const runner of RUNNERS) {
      writeTests(project.path, runner);
      // The first run also fills the caches of the runner and of ottla.
      for (const kind of ['empty', 'broker'] as const) msPerFile(project.path, runner, kind);
    }
    for (const runner of RUNNERS) {
      const rounds = Array.from({ length: repetitions }, () => ({
        without: msPerFile(project.path, runner, 'empty'),
        with: msPerFile(project.path, runner, 'broker'),
      }));
      const added = median(rounds.map((round) => round.with - round.without)).toFixed(0);
      const empty = median(rounds.map((round) => round.without)).toFixed(0);
      printLine(`${runner.name}: a broker adds ${added} ms to a file of ${empty} ms`);
    }
  } finally {
    project.end();
  }
}

function writeTests(project: string, { name, extension, importLine }: Runner): void {
  const texts = {
    empty: "test('nothing', async () => {});",
    broker: `${importLine}\ntest('a broker', async () => (await startBroker()).stop());`,
  };
  for (const [kind, text] of Object.entries(texts)) {
    const dir = join(project, `${name}-${kind}`);
    mkdirSync(dir);
    for (let at = 0; at < FILES; at++) writeFileSync(join(dir, `${at}.test.${extension}`), text);
  }
}

/** Includes a share of the runner's own start, which is the same for both kinds of files. */
function msPerFile(project: string, { name, args }: Runner, kind: 'empty' | 'broker'): number {
  const startedAt = performance.now();
  execFileSync(process.execPath, [...args, `${name}-${kind}`], { cwd: project, stdio: 'pipe' });
  return (performance.now() - startedAt) / FILES;
}

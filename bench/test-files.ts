/**
 * Measures what the integrations for Jest, Vitest and node:test add to each test file. It compares
 * files of empty tests with equal files whose broker is reset before each test.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDir } from '../compat-tests/support/ottla';
import { installCopy } from './installed-copy';
import { median } from './median';
import { printLine } from './report';

const FILES = 20;
const TESTS = "test('nothing', async () => {});\n".repeat(5);
const OPTIONS = '{ resetBeforeEach: true }';
/** A single start of Node.js varies too much to serve as the unit. */
const NODE_STARTS = 5;
/** With this variable, each start of Node.js parses the certificates, which can triple the unit. */
const { NODE_EXTRA_CA_CERTS, ...ENV } = process.env;

/** In milliseconds. */
export interface Cost {
  readonly wall: number;
  readonly cpu: number;
}

interface Suite {
  /** The name and the text of the configuration file, if there is one. */
  readonly config?: readonly [string, string];
  /** The start of each test file. */
  readonly header: string;
}

interface Runner {
  readonly name: string;
  /** The most CPU time that ottla should add to a file, as a multiple of `node -e 0`. */
  readonly goal: number;
  readonly extension: string;
  /** They select two workers. */
  readonly args: readonly string[];
  readonly plain: Suite;
  readonly ottla: Suite;
}

export const RUNNERS: readonly Runner[] = [
  {
    name: 'test files in Jest',
    goal: 3,
    extension: 'js',
    // With its cache of timings, Jest would run such short tests in its main process.
    args: ['../node_modules/jest/bin/jest.js', '--maxWorkers=2', '--workerIdleMemoryLimit=4GB'],
    plain: { config: ['jest.config.js', 'module.exports = {};'], header: '' },
    ottla: {
      config: [
        'jest.config.js',
        `module.exports = { preset: 'ottla/jest', globals: { ottla: ${OPTIONS} } };`,
      ],
      header: '',
    },
  },
  {
    name: 'test files in Vitest',
    goal: 3,
    extension: 'mjs',
    args: ['../node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=2', '--minWorkers=2'],
    plain: {
      config: ['vitest.config.mjs', 'export default {};'],
      header: "import { test } from 'vitest';",
    },
    ottla: {
      config: [
        'vitest.config.mjs',
        `import { ottla } from 'ottla/vitest/config';
        export default { plugins: [ottla(${OPTIONS})] };`,
      ],
      header: "import { test } from 'ottla/vitest';",
    },
  },
  {
    name: 'test files in node:test',
    goal: 6,
    extension: 'mjs',
    args: ['--test', '--test-concurrency=2'],
    plain: { header: "import { test } from 'node:test';" },
    ottla: {
      header: `import { test } from 'node:test';
        import { useBroker } from 'ottla/node-test';
        await useBroker(${OPTIONS});`,
    },
  },
];

/** Prints the medians for the package that is built in `checkout`. Needs Linux and Python. */
export function measureTestFiles(runner: Runner, checkout: string, repetitions: number): void {
  const project = temporaryDir();
  try {
    installCopy(project.path, checkout);
    for (const path of ['node_modules/jest', 'node_modules/vitest']) {
      symlinkSync(join(checkout, path), join(project.path, path));
    }
    const plainDir = writeSuite(join(project.path, 'plain'), runner, runner.plain);
    const ottlaDir = writeSuite(join(project.path, 'ottla'), runner, runner.ottla);
    // The first run also fills the caches of the runner and of ottla.
    for (const dir of [plainDir, ottlaDir]) runNode(runner.args, dir);

    const rounds = Array.from({ length: repetitions }, () => ({
      plain: runNode(runner.args, plainDir),
      unitMs: median(Array.from({ length: NODE_STARTS }, () => runNode(['-e', '0'], plainDir).cpu)),
      ottla: runNode(runner.args, ottlaDir),
    }));
    const seconds = (kind: 'plain' | 'ottla') =>
      (median(rounds.map((round) => round[kind].wall)) / 1000).toFixed(1);
    const addedMs = median(rounds.map(({ plain, ottla }) => (ottla.cpu - plain.cpu) / FILES));
    const unitMs = median(rounds.map((round) => round.unitMs));
    printLine(
      `${runner.name}: ${seconds('ottla')} s instead of ${seconds('plain')} s. ottla adds ` +
        `${addedMs.toFixed(0)} ms of CPU time to a file, ${(addedMs / unitMs).toFixed(1)} times ` +
        `that of node -e 0 (goal: ${runner.goal})`,
    );
  } finally {
    project.end();
  }
}

function writeSuite(dir: string, { extension }: Runner, { config, header }: Suite): string {
  mkdirSync(dir);
  if (config !== undefined) writeFileSync(join(dir, config[0]), config[1]);
  for (let index = 0; index < FILES; index++) {
    writeFileSync(join(dir, `${index}.test.${extension}`), `${header}\n${TESTS}`);
  }
  return dir;
}

/** Throws if Node.js fails. */
function runNode(args: readonly string[], cwd: string): Cost {
  const command = [join(__dirname, 'cpu-time.py'), process.execPath, ...args];
  return JSON.parse(String(execFileSync('python3', command, { cwd, env: ENV, stdio: 'pipe' })));
}

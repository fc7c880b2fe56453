/**
 * Tests the package with all supported versions of Node.js: the command, and a broker that is
 * loaded with `require` and `import`. Also checks that each version takes the fast paths. The
 * Node.js versions come from conda-forge and stay in the user's cache.
 */
import { match, ok, strictEqual } from 'node:assert';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { cacheDir, installFromCondaForge } from '../../support/cache';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { inProject, ROOT } from './project';

export const NEWEST_NODE = 26;
const VERSIONS = [20, 22, 24, 25, NEWEST_NODE];
/** Ubuntu 24.04 and 22.04 install these. */
const OLD_VERSIONS = [18, 12];

/** These tests fail if ottla falls back to a slower way. */
const FAST_PATHS = [
  'test/platform/node-internals.slow.test.ts',
  'test/platform/crypto/tls-floods.slow.test.ts',
];

/** There is a suite for each version, because each may be unavailable. */
const supportedSuites: readonly OwnBrokersSuite[] = VERSIONS.map((version) => ({
  name: 'node',
  broker: 'own',
  missing: () => missingNode(version),
  cases: [
    {
      name: `the command and the library run on Node ${version}`,
      matrix: 'Node.js',
      isLong: version !== VERSIONS[0],
      run: () =>
        inProject(
          'node-test',
          async (node) => {
            match(await node('--test', '--test-reporter=tap'), /# pass 13\n/);
          },
          nodeProgram(version),
        ),
    },
    {
      name: `Node ${version} takes each fast path`,
      matrix: 'fast paths',
      // The slow tests cover the running version, and the newest is the most likely to differ.
      isLong: version !== NEWEST_NODE,
      run: async () => {
        const jest = [require.resolve('jest/bin/jest'), '--runInBand', '--runTestsByPath'];
        await runOrThrow(nodeProgram(version), [...jest, ...FAST_PATHS], { cwd: ROOT });
      },
    },
  ],
}));

const oldSuites: readonly OwnBrokersSuite[] = OLD_VERSIONS.map((version) => ({
  name: 'node',
  broker: 'own',
  missing: () => missingNode(version),
  cases: [
    {
      name: `each entry point refuses Node ${version}, and names the versions that it needs`,
      matrix: 'old Node.js',
      isLong: version !== OLD_VERSIONS[0],
      run: async () => checkRefusals(version),
    },
  ],
}));

export const suites = [...supportedSuites, ...oldSuites];

function checkRefusals(version: number): void {
  const run = (...args: string[]) =>
    spawnSync(nodeProgram(version), args, { cwd: ROOT, encoding: 'utf8' });
  const { engines, scripts } = require('../../../package.json');
  const needed = engines.node.match(/\d+\.\d+/g)?.join('+ or ');
  const found = run('--print', 'process.versions.node').stdout.trim();
  const message = `ottla needs Node.js ${needed}+, but this is Node.js ${found}.\n`;

  for (const command of ['node dist/ottla.js', scripts.start, scripts.test, scripts.compat]) {
    const [, ...args] = command.split(' ');
    const { status, stderr } = run(...args, '--version');
    strictEqual(stderr, message);
    strictEqual(status, 1);
  }

  const presets = [
    "require('./dist/testing/runners/jest/preset.js')",
    "require('./dist/testing/runners/node-test.js')",
    "import('./dist/testing/runners/vitest/config.mjs').then(({ ottla }) => ottla())",
  ];
  // The test runners themselves do not start on Node 12.
  for (const code of ["require('./dist')", ...(version === 12 ? [] : presets)]) {
    const { stderr } = run('--eval', code);
    ok(stderr.includes(`Error: ${message}`), `${code} printed: ${stderr}`);
  }
}

const isRunning = (version: number): boolean => process.versions.node.startsWith(`${version}.`);

/** The path of this version of Node.js, once `missingNode` has installed it. */
export const nodeProgram = (version: number): string =>
  isRunning(version) ? process.execPath : join(cacheDir(`node-${version}`), 'bin', 'node');

/** Returns why this Node.js version is not available here, or undefined. */
export async function missingNode(version: number): Promise<string | undefined> {
  if (isRunning(version)) return undefined;
  return installFromCondaForge(`Node ${version}`, cacheDir(`node-${version}`), [
    `nodejs=${version}`,
  ]);
}

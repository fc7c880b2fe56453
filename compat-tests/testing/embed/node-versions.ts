/**
 * Tests the package with all supported versions of Node.js: the command, and a broker that is
 * loaded with `require` and `import`. Also checks that each version takes the fast paths. The
 * Node.js versions come from conda-forge and stay in the user's cache.
 */
import { match } from 'node:assert';
import { join } from 'node:path';
import { cacheDir, installFromCondaForge } from '../../support/cache';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { inProject, ROOT } from './project';

export const NEWEST_NODE = 26;
const VERSIONS = [20, 22, 24, 25, NEWEST_NODE];

/** These tests fail if ottla falls back to a slower way. */
const FAST_PATHS = [
  'test/platform/node-internals.slow.test.ts',
  'test/platform/crypto/tls-floods.slow.test.ts',
];

/** There is a suite for each version, because each may be unavailable. */
export const suites: readonly OwnBrokersSuite[] = VERSIONS.map((version) => ({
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

/**
 * Runs the three presets in projects that forbid HTTP requests with nock or msw, and use spawnSync.
 */
import { match } from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, installOnce } from '../../support/cache';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { NEW_NODE } from './examples';
import { missingNode, nodeProgram } from './node-versions';
import { inCopyOf, QUIET_ENV } from './project';

/** The older versions replace `node:http`. nock 15 and msw 3 watch all sockets instead. */
const PACKAGES = {
  nock14: 'npm:nock@14.0.17',
  nock15: 'npm:nock@15.0.7',
  msw2: 'npm:msw@2.15.0',
  msw3: 'npm:msw@3.0.13',
};
const cache = cacheDir(
  Object.values(PACKAGES)
    .join('-')
    .replace(/npm:|@/g, ''),
);

const RUNNERS = {
  jest: [['--experimental-vm-modules', 'node_modules/jest/bin/jest.js'], /Tests:\s+5 passed/],
  vitest: [['node_modules/vitest/vitest.mjs', 'run'], /Tests\s+5 passed/],
  'node-test': [['--test', 'node.test.mjs'], /pass 5/],
} as const;

const missingMocks = (): Promise<string | undefined> =>
  installOnce('nock and msw', cache, async () => {
    mkdirSync(cache, { recursive: true });
    writeFileSync(join(cache, 'package.json'), JSON.stringify({ dependencies: PACKAGES }));
    const args = ['install', '--no-audit', '--no-fund', '--ignore-scripts'];
    await runOrThrow('npm', args, { cwd: cache, timeoutMs: 600_000 });
  });

async function run(runner: keyof typeof RUNNERS, mock: string): Promise<void> {
  const [args, success] = RUNNERS[runner];
  const packages = new Map([[mock, join(cache, 'node_modules', mock)]]);
  const env = { ...QUIET_ENV, MOCK: mock.startsWith('msw') ? `${mock}/node` : mock };
  await inCopyOf(join(__dirname, 'projects', 'mocks'), packages, async (cwd) => {
    const { stdout, stderr } = await runOrThrow(nodeProgram(NEW_NODE), args, { cwd, env });
    match(stdout + stderr, success);
  });
}

/** One replaces `node:http`, and one watches the sockets. */
const SHORT_CASES = ['jest nock14', 'vitest msw3'];

export const suite: OwnBrokersSuite = {
  name: 'http-mocks',
  broker: 'own',
  missing: async () => (await missingNode(NEW_NODE)) ?? (await missingMocks()),
  cases: (Object.keys(RUNNERS) as (keyof typeof RUNNERS)[]).flatMap((runner) =>
    Object.keys(PACKAGES).map((mock) => ({
      name: `ottla/${runner} works with ${mock} and with spawnSync`,
      matrix: 'HTTP mocks',
      isLong: !SHORT_CASES.includes(`${runner} ${mock}`),
      run: () => run(runner, mock),
    })),
  ),
};

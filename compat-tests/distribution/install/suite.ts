/** Tests how a CI job installs ottla without the image: from npm, or with the GitHub action. */
import { doesNotMatch, ok } from 'node:assert';
import { copyFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, installFromCondaForge } from '../../support/cache';
import { temporaryDir } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { packedPackage, ROOT } from '../../testing/embed/project';
import { actionCases } from './action';
import { lintGuideWorkflows, recipeCases } from './ci-guide';

const TIMEOUT_MS = 600_000;
const ACTIONLINT = join(cacheDir('actionlint'), 'bin', 'actionlint');

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'install',
    broker: 'own',
    missing: async () => undefined,
    cases: [
      {
        name: 'npm warns of no script, and the command works without optional packages',
        isLong: true,
        run: installWithoutOptional,
      },
      {
        name: "the preset works and its matchers have types with pnpm's hoist=false",
        isLong: true,
        run: installWithPnpm,
      },
    ],
  },
  { name: 'install', broker: 'own', missing: async () => undefined, cases: actionCases },
  { name: 'install', broker: 'own', missing: async () => undefined, cases: recipeCases },
  {
    name: 'install',
    broker: 'own',
    missing: () => installFromCondaForge('actionlint', cacheDir('actionlint'), ['actionlint']),
    cases: [
      {
        name: 'actionlint accepts all GitHub workflows, and the action that they use',
        run: async () => {
          await runOrThrow(ACTIONLINT, [], { cwd: ROOT });
        },
      },
      {
        name: "actionlint accepts the CI guide's workflows",
        run: () => lintGuideWorkflows(ACTIONLINT),
      },
    ],
  },
];

async function installWithoutOptional(): Promise<void> {
  const { path: cwd, end } = temporaryDir();
  try {
    writeFileSync(join(cwd, 'package.json'), '{}');
    const options = { cwd, env: { npm_config_prefer_offline: 'true' }, timeoutMs: TIMEOUT_MS };
    const install = ['install', '--omit=optional', '--no-audit', await packedPackage()];
    doesNotMatch((await runOrThrow('npm', install, options)).stderr, /warn.*script/);
    ok(!existsSync(join(cwd, 'node_modules/ffi-rs')));

    // This is large enough for zero-copy.
    const value = 'tea '.repeat(100_000);
    writeFileSync(join(cwd, 'value'), `${value}\n`);
    const ottla = join(cwd, 'node_modules/.bin/ottla');
    const start = ['start', '--data', join(cwd, 'data'), '--port', '0', '--topics', 'orders'];
    const node = new Server(ottla, start);
    try {
      const [, servers] = await node.until(/ready on (\S+)\n/);
      const both = `${ottla} produce orders -b ${servers} < value && ${ottla} consume orders -b ${servers}`;
      ok((await runOrThrow('sh', ['-c', both], options)).stdout.includes(value));
    } finally {
      await node.stop();
    }
  } finally {
    end();
  }
}

async function installWithPnpm(): Promise<void> {
  const { path: cwd, end } = temporaryDir();
  try {
    writeFileSync(join(cwd, 'package.json'), '{}');
    writeFileSync(join(cwd, '.npmrc'), 'hoist=false\n');
    const options = { cwd, env: { npm_config_prefer_offline: 'true' }, timeoutMs: TIMEOUT_MS };
    const packages = ['jest@30', '@jest/globals@30', '@types/jest@30', '@types/node@20', 'kafkajs'];
    await runOrThrow(
      'npx',
      ['--yes', 'pnpm@10', 'add', '-D', ...packages, await packedPackage()],
      options,
    );

    copyFileSync(
      join(__dirname, '../../testing/embed/projects/types/jest.ts'),
      join(cwd, 'jest.ts'),
    );
    const flags = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'node16'];
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
    await runOrThrow(tsc, [...flags, 'jest.ts'], options);

    for (const name of ['billing.js', 'billing.test.js', 'jest.config.js']) {
      copyFileSync(join(ROOT, 'examples/first-test', name), join(cwd, name));
    }
    await runOrThrow(join(cwd, 'node_modules/.bin/jest'), [], options);
  } finally {
    end();
  }
}

/** The ways into a CI job besides the image: a git URL, and the GitHub action. */
import { match, ok } from 'node:assert';
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packedPackage, ROOT } from '../embed/project';
import { cacheDir, installFromCondaForge } from '../support/cache';
import { temporaryDir } from '../support/ottla';
import { isInstalled, runOrThrow, Server } from '../support/process';
import type { OwnBrokersSuite } from '../support/suite';
import { actionCases } from './action';

const TIMEOUT_MS = 600_000;

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'install',
    broker: 'own',
    missing: async () => ((await isInstalled('git')) ? undefined : 'git is missing'),
    cases: [
      {
        name: 'a git URL gives the library, its types and the command',
        isLong: true,
        run: installFromGit,
      },
      {
        name: 'the command works without optional packages',
        isLong: true,
        run: installWithoutOptional,
      },
    ],
  },
  { name: 'install', broker: 'own', missing: async () => undefined, cases: actionCases },
  {
    name: 'install',
    broker: 'own',
    missing: () => installFromCondaForge('actionlint', cacheDir('actionlint'), ['actionlint']),
    cases: [
      {
        name: 'actionlint accepts all GitHub workflows, and the action that they use',
        run: async () => {
          await runOrThrow(join(cacheDir('actionlint'), 'bin', 'actionlint'), [], { cwd: ROOT });
        },
      },
    ],
  },
];

async function installFromGit(): Promise<void> {
  const { path, end } = temporaryDir();
  try {
    const [repository, cwd] = [join(path, 'repository'), join(path, 'project')];
    await commitWorkingTree(repository);
    mkdirSync(cwd);
    writeFileSync(join(cwd, 'package.json'), '{}');
    // npm 12 installs from git only if it is told to.
    const env = { npm_config_allow_git: 'root', npm_config_prefer_offline: 'true' };
    const options = { cwd, env, timeoutMs: TIMEOUT_MS };
    await runOrThrow('npm', ['install', '-D', '--no-audit', `git+file://${repository}`], options);

    const uses = `require('ottla').connectBroker().then((broker) => broker.produce('orders', [{ value: 'tea' }]))
      .then(() => console.log('produced'))`;
    const exec = ['exec', '--topics', 'orders', '--', process.execPath, '-e', uses];
    match((await runOrThrow('node_modules/.bin/ottla', exec, options)).stdout, /produced/);
    cpSync(join(ROOT, 'compat-tests/embed/projects/types/consumer.ts'), join(cwd, 'consumer.ts'));
    const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules/@types')];
    const check = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'node16', ...types];
    await runOrThrow(join(ROOT, 'node_modules/.bin/tsc'), [...check, 'consumer.ts'], options);
  } finally {
    end();
  }
}

async function installWithoutOptional(): Promise<void> {
  const { path: cwd, end } = temporaryDir();
  try {
    writeFileSync(join(cwd, 'package.json'), '{}');
    const options = { cwd, env: { npm_config_prefer_offline: 'true' }, timeoutMs: TIMEOUT_MS };
    const install = ['install', '--omit=optional', '--no-audit', await packedPackage()];
    await runOrThrow('npm', install, options);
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

/** Creates a repository with the files of this one, also with changes that are not committed. */
async function commitWorkingTree(cwd: string): Promise<void> {
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { stdout } = await runOrThrow('git', list, { cwd: ROOT });
  for (const file of stdout.split('\0')) {
    if (file === '' || !existsSync(join(ROOT, file))) continue;
    cpSync(join(ROOT, file), join(cwd, file), { verbatimSymlinks: true });
  }
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  await runOrThrow('git', ['init'], { cwd });
  await runOrThrow('git', ['add', '.'], { cwd });
  await runOrThrow('git', [...author, 'commit', '--no-gpg-sign', '-qm', 'ottla'], { cwd });
}

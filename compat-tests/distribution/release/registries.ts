/** Installs two versions of npm, and Verdaccio and pypiserver, which start without packages. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'dot-properties';
import { stringify } from 'yaml';
import { cacheDir, installOnce } from '../../support/cache';
import { freePort } from '../../support/free-port';
import { runOrThrow, Server } from '../../support/process';
import { ROOT } from '../../testing/embed/project';

/** Later versions do not run on Node.js 20. */
const VERDACCIO = 'verdaccio@6.8.0';
const PYPISERVER = 'pypiserver==2.4.2';
const TWINE = readFileSync(join(ROOT, 'scripts/release/requirements.txt'), 'utf8').trim();
const TOOLS = cacheDir([VERDACCIO, PYPISERVER, TWINE].join('-').replace(/[@=]+/g, '-'));
export const PYTHON_TOOLS = join(TOOLS, 'bin');

export function installRegistries(): Promise<string | undefined> {
  return installOnce('Verdaccio, pypiserver and twine', TOOLS, async () => {
    const options = { timeoutMs: 600_000 };
    await runOrThrow('python3', ['-m', 'venv', TOOLS], options);
    await runOrThrow(join(PYTHON_TOOLS, 'pip'), ['install', PYPISERVER, TWINE], options);
    await runOrThrow(
      'npm',
      ['install', '--prefix', TOOLS, '--ignore-scripts', '--no-audit', VERDACCIO],
      options,
    );
  });
}

/** The npm of Node.js 20 and 22, and the newest one. */
export const NPM_VERSIONS = ['10.9.11', '12.2.3'];

/** Returns a directory for the PATH. It also has a Node.js that is new enough for this npm. */
export async function installNpm(version: string): Promise<string> {
  const node = parse(readFileSync(join(ROOT, 'packages/node.properties'), 'utf8'));
  const nodePackage = node[`${process.platform}-${process.arch}.package`];
  const dir = cacheDir(`npm-${version}-node-${node.version}`);
  const failure = await installOnce('npm', dir, async () => {
    const args = ['install', '--prefix', dir, '--ignore-scripts', '--no-audit'];
    const packages = [`npm@${version}`, `${nodePackage}@${node.version}`];
    await runOrThrow('npm', [...args, ...packages], { timeoutMs: 600_000 });
  });
  if (failure !== undefined) throw new Error(failure);
  return join(dir, 'node_modules/.bin');
}

export interface Registry {
  readonly url: string;
  readonly server: Server;
}

export async function startVerdaccio(dir: string): Promise<Registry> {
  const url = `http://127.0.0.1:${await freePort()}`;
  const config = {
    listen: url,
    storage: join(dir, 'npm'),
    web: { enable: false },
    packages: { ottla: { access: '$all', publish: '$all' } },
    log: { type: 'stdout', format: 'json', level: 'warn' },
  };
  const file = join(dir, 'verdaccio.yaml');
  writeFileSync(file, stringify(config));
  const server = new Server(join(TOOLS, 'node_modules/.bin/verdaccio'), ['--config', file]);
  await server.until(/http address/);
  return { url, server };
}

export async function startPypiServer(dir: string): Promise<Registry> {
  const port = await freePort();
  const packages = join(dir, 'pypi');
  mkdirSync(packages);
  const address = ['--host', '127.0.0.1', '--port', `${port}`];
  const withoutLogin = ['--authenticate', '.', '--passwords', '.'];
  const args = ['run', '--verbose', '--disable-fallback', ...address, ...withoutLogin, packages];
  const server = new Server(join(PYTHON_TOOLS, 'pypi-server'), args);
  await server.until(/Listening on/);
  return { url: `http://127.0.0.1:${port}`, server };
}

/** The sources of kafkajs with its tests. They are kept in the cache directory of the user. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isInstalled, runOrThrow } from '../support/process';

const REPOSITORY = 'https://github.com/tulios/kafkajs.git';
/** The last commit. Its version is 2.2.4, like that of the npm package. */
const COMMIT = '55b0b416308b9e597a5a6b97b0a6fd6b846255dc';
const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache');
const home = join(cache, `ottla-kafkajs-${COMMIT.slice(0, 8)}`);

/** Returns a checkout with its dependencies installed. Without `dir` it clones one. */
export async function kafkajsCheckout(dir: string | undefined): Promise<string> {
  const checkout = dir ?? home;
  if (dir === undefined && !existsSync(join(home, 'package.json'))) await clone();
  if (!existsSync(join(checkout, 'node_modules'))) {
    // The lock file is that of yarn 1.
    const yarn = ['--yes', 'yarn@1.22.22', 'install', '--frozen-lockfile', '--ignore-scripts'];
    await runOrThrow('npx', yarn, { cwd: checkout, timeoutMs: 600_000 });
  }
  return checkout;
}

async function clone(): Promise<void> {
  if (!(await isInstalled('git'))) throw new Error('git is not installed');
  mkdirSync(home, { recursive: true });
  const git = (...args: string[]) =>
    runOrThrow('git', args, { cwd: home, env: { GIT_TERMINAL_PROMPT: '0' }, timeoutMs: 120_000 });
  try {
    await git('init', '--quiet');
    await git('fetch', '--quiet', '--depth', '1', REPOSITORY, COMMIT);
    await git('checkout', '--quiet', 'FETCH_HEAD');
  } catch (error) {
    rmSync(home, { recursive: true, force: true });
    throw error;
  }
}

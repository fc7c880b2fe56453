/** The sources of kafkajs with its tests. They are kept in the cache directory of the user. */
import { existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../../../src/base/system-error';
import { cacheDir } from '../../support/cache';
import { isInstalled, runOrThrow } from '../../support/process';
import { installFromYarnLock } from './yarn-lock';

const REPOSITORY = 'https://github.com/tulios/kafkajs.git';
/** The last commit. Its version is 2.2.4, like that of the npm package. */
const COMMIT = '55b0b416308b9e597a5a6b97b0a6fd6b846255dc';
const home = cacheDir(`kafkajs-${COMMIT.slice(0, 8)}`);

/** Returns the real path of the clone that `missingCheckout` has prepared. */
export const findCheckout = (dir: string | undefined): string => realpathSync(dir ?? home);

/**
 * Clones kafkajs into the cache, unless `dir` names a clone, and installs its dependencies if it
 * has none. Returns why there is no clone. Rejects if the installation fails.
 */
export async function missingCheckout(dir: string | undefined): Promise<string | undefined> {
  if (!existsSync(join(dir ?? home, 'yarn.lock'))) {
    if (dir !== undefined) return `${dir} is not a clone of kafkajs`;
    try {
      await clone();
    } catch (error) {
      const advice = `Use --checkout with a clone at ${COMMIT}`;
      return `kafkajs could not be fetched from GitHub. ${advice}.\n${errorMessage(error).trim()}`;
    }
  }
  const checkout = findCheckout(dir);
  if (!existsSync(join(checkout, 'node_modules'))) {
    process.stdout.write(`kafkajs: installing its dependencies in ${checkout}\n`);
    await installFromYarnLock(checkout);
  }
  return undefined;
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

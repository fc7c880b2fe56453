/** Keeps downloads in the cache directory of the user. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isInstalled, runOrThrow } from './process';

export const cacheDir = (name: string): string =>
  join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), `ottla-${name}`);

/**
 * Runs `install`, which must create the directory, unless it has succeeded before. Returns why
 * `what` could not be installed, or undefined.
 */
export async function installOnce(
  what: string,
  dir: string,
  install: () => Promise<void>,
): Promise<string | undefined> {
  const marker = join(dir, 'complete');
  if (existsSync(marker)) return undefined;
  rmSync(dir, { recursive: true, force: true });
  try {
    await install();
  } catch (error) {
    return `${what} could not be installed: ${error instanceof Error ? error.message : error}`;
  }
  writeFileSync(marker, '');
  return undefined;
}

/** Like `installOnce`, for a package of conda-forge. `args` name it for `micromamba create`. */
export function installFromCondaForge(
  what: string,
  dir: string,
  args: readonly string[],
): Promise<string | undefined> {
  return installOnce(what, dir, async () => {
    if (!(await isInstalled('micromamba'))) throw new Error('micromamba is missing');
    const channel = ['--channel', 'conda-forge', '--override-channels'];
    const create = ['create', '--yes', '--quiet', '--prefix', dir, ...channel];
    await runOrThrow('micromamba', [...create, ...args]);
  });
}

/** Keeps downloads in the cache folder of the user. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

export const cacheFolder = (name: string): string =>
  join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), `ottla-${name}`);

/**
 * Runs `install`, which must create the folder, unless it has succeeded before. Returns why `what`
 * could not be installed, or undefined.
 */
export async function installOnce(
  what: string,
  folder: string,
  install: () => Promise<void>,
): Promise<string | undefined> {
  const marker = join(folder, 'complete');
  if (existsSync(marker)) return undefined;
  rmSync(folder, { recursive: true, force: true });
  try {
    await install();
  } catch (error) {
    return `${what} could not be installed: ${error instanceof Error ? error.message : error}`;
  }
  writeFileSync(marker, '');
  return undefined;
}

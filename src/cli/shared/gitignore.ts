/** Hides a default data directory from git, because it is usually inside the user's repository. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';

/**
 * Writes a `.gitignore` into the directory, if that exists and has none. Otherwise `git add -A`
 * would take passwords and keys, and `git stash -u` would remove the files of a running broker.
 * A failure is only a warning, because the broker does not need the file.
 */
export function writeGitignore(dir: string, log: Logger): void {
  if (!existsSync(dir)) return;
  try {
    writeFileSync(join(dir, '.gitignore'), '# Created by ottla.\n*\n', { flag: 'wx' });
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return;
    const fix = `add ${dir} to the .gitignore of your project`;
    log.warn('cannot hide the data directory from git', { reason: errorMessage(error), fix });
  }
}

/**
 * The directory for temporary files whose names can be predicted. Directly in a shared temporary
 * directory, another user could create such a file first, and so decide what ottla reads from it.
 */
import { lstatSync, mkdirSync, type Stats } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OperatorError } from '../../base/operator-error';
import { errorMessage, systemErrorCode } from '../../base/system-error';

const OWNER_ONLY = 0o700;
const GROUP_AND_OTHERS = 0o077;

/** Returns the path of this user's directory in `temporaryDir`. It may not exist yet. */
export function getUserDirPath(temporaryDir = tmpdir()): string {
  return join(temporaryDir, `ottla-user-${process.geteuid?.() ?? 'windows'}`);
}

/**
 * Creates this user's directory in `temporaryDir` if it is missing, and returns its path. Throws an
 * OperatorError if that fails, or if another user could have written to it.
 *
 * ottla never deletes the directory. Otherwise another user could create it again, after a second
 * process has checked it.
 */
export function ensureUserDir(temporaryDir = tmpdir()): string {
  const dir = getUserDirPath(temporaryDir);
  try {
    mkdirSync(dir, { mode: OWNER_ONLY });
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') {
      throw new OperatorError(
        `Cannot create a temporary directory: ${errorMessage(error)}. ` +
          'Set TMPDIR to a directory that you can write to.',
      );
    }
  }

  const problem = findProblem(lstatSync(dir));
  if (problem === undefined) return dir;
  throw new OperatorError(
    `ottla does not trust ${dir}, because ${problem}. ` +
      'Set TMPDIR to the short path of a directory of your own, or have its owner delete it.',
  );
}

function findProblem(stats: Stats): string | undefined {
  if (stats.isSymbolicLink()) return 'it is a symbolic link';
  if (!stats.isDirectory()) return 'it is not a directory';
  // Windows has no user ids or modes, and gives each user a separate temporary directory.
  if (process.geteuid === undefined) return undefined;
  if (stats.uid !== process.geteuid()) return `it belongs to another user (id ${stats.uid})`;
  if ((stats.mode & GROUP_AND_OTHERS) !== 0) return 'other users have access to it';
  return undefined;
}

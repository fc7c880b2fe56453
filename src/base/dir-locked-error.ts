/** The error for a locked log directory. Storage throws it, and entry points adapt its advice. */
import { formatText, type Text } from './language';
import { InUseError } from './operator-error';

/** Another process uses the log directory. */
export class DirLockedError extends InUseError {
  override readonly name = 'DirLockedError';

  /** `option` is the setting, flag or option with which the user chooses the directory. */
  constructor(
    readonly dir: string,
    readonly option: Text,
  ) {
    super(
      `The log directory ${dir} is in use by another process.`,
      (language) =>
        `Stop that process, or choose another directory with ${formatText(option, language)}.`,
    );
  }
}

/**
 * For callers that have derived `log.dirs` from `option`: makes a DirLockedError advise that
 * option instead. Returns other errors unchanged.
 */
export function adviseDirOption(error: unknown, option: Text): unknown {
  const advisesLogDirs = error instanceof DirLockedError && error.option === 'log.dirs';
  return advisesLogDirs ? new DirLockedError(error.dir, option) : error;
}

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
 * For a node whose `log.dirs` does not come from the user's settings: makes a DirLockedError advise
 * the option `dataDir` instead. Returns other errors unchanged.
 */
export function adviseDataDir(error: unknown): unknown {
  if (!(error instanceof DirLockedError) || error.option !== 'log.dirs') return error;
  return new DirLockedError(error.dir, (language) => language.formatName('dataDir'));
}

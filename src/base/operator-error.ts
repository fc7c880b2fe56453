/** Errors that the operator of the node can fix. */
import { formatText, type Text } from './language';
import { LocalizedError } from './localized-error';

/**
 * For example an invalid setting, a port in use or a corrupt file. The message says what is wrong
 * and what to do. The command prints it without a stack trace.
 */
export class OperatorError extends LocalizedError {
  override readonly name: string = 'OperatorError';
}

/** Another process has a port or a directory. A caller that knows more can suggest another fix. */
export class InUseError extends OperatorError {
  /** `problem` and `fix` are sentences. */
  constructor(
    readonly problem: string,
    fix: Text,
    options?: ErrorOptions,
  ) {
    super((language) => `${problem} ${formatText(fix, language)}`, options);
  }
}

/** Prints the results and errors of all commands, and chooses the exit code for an error. */
import { types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { InvariantError } from '../../base/invariant';
import { formatOutput, type Text } from '../../base/language';
import { getErrorText, LocalizedError } from '../../base/localized-error';
import { OperatorError } from '../../base/operator-error';
import { systemErrorCode } from '../../base/system-error';

/** Exits the command with this message and exit code. */
export class ExitError extends LocalizedError {
  override readonly name = 'ExitError';
  constructor(
    readonly exitCode: number,
    sentence: Text,
  ) {
    super(sentence);
  }
}

/** The exit code for a failure at run time, such as a refused request or a broken disk. */
export const FAILED = 1;
/** The exit code for an error that the user can fix, such as a wrong option. */
export const USAGE = 2;
/** The exit code for a bug in ottla (`EX_SOFTWARE` in sysexits.h). */
const BUG = 70;
const EXIT_CHECK_INTERVAL_MS = 1000;

/** Prints to standard output, which is reserved for results, because scripts read it. */
export function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Writes to standard output. Resolves when the operating system has the data, or else rejects. */
export const write = (data: string | Buffer): Promise<void> =>
  new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => (error ? reject(error) : resolve()));
  });

/** Whether a write failed because its reader, such as `head`, has gone. Windows calls that EOF. */
export function isClosedPipe(error: unknown): boolean {
  const code = systemErrorCode(error);
  return code === 'EPIPE' || code === 'EOF';
}

/**
 * Ends the process once its output is written, unless it ends by itself first. That is preferred,
 * because `process.exit` can abort Node.js on Windows (nodejs/node#56645).
 */
export function exitAfterOutput(): void {
  setInterval(() => {
    if (process.stdout.writableLength === 0 && process.stderr.writableLength === 0) process.exit();
  }, EXIT_CHECK_INTERVAL_MS).unref();
}

/** Prints an error, a warning or a note to standard error. */
export function printError(line: string): void {
  process.stderr.write(`${line}\n`);
}

/**
 * Reports an error and returns the exit code. `print` gets the message of an error that users can
 * fix. Any other error goes to standard error, with its stack trace.
 */
export function reportFailure(error: unknown, print = printError): number {
  const message = formatOutput(getErrorText(error));
  if (error instanceof ExitError) {
    print(message);
    return error.exitCode;
  }
  // This message needs no prefix, because it starts with the name of what was called.
  if (error instanceof ArgumentError) {
    print(message);
    return USAGE;
  }
  if (error instanceof OperatorError || isSystemError(error)) {
    print(`ottla: ${message}`);
    return USAGE;
  }
  return reportCrash(error);
}

/**
 * Prints an error that is unexpected or has stopped a running node, and returns the exit code.
 * An OperatorError gives FAILED here, not USAGE, because the node had accepted its options.
 */
export function reportCrash(error: unknown): number {
  if (error instanceof OperatorError) {
    printError(`ottla: ${error.message}`);
    return FAILED;
  }

  const details = types.isNativeError(error) ? (error.stack ?? error.message) : String(error);
  if (error instanceof InvariantError) {
    printError(`ottla: stopped because of a bug: ${details}`);
    return BUG;
  }
  printError(`ottla: ${details}`);
  return FAILED;
}

/** Whether a system call failed, for example because the disk is full. */
export function isSystemError(error: unknown): error is Error {
  return types.isNativeError(error) && 'syscall' in error && 'code' in error;
}

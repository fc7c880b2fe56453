/** The output and exit codes of the command. */
import { types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { InvariantError } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { systemErrorCode } from '../../base/system-error';

/** Exits the command with this message and exit code. */
export class ExitError extends Error {
  override readonly name = 'ExitError';
  constructor(
    readonly exitCode: number,
    sentence: string,
  ) {
    super(sentence);
  }
}

/** An admin command or the disk of a running node has failed, or an unexpected error. */
export const FAILED = 1;
/** An error that the user can fix, such as a wrong option. */
export const USAGE = 2;
/** A bug in ottla (`EX_SOFTWARE` in sysexits.h). */
const BUG = 70;

export function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Writes to standard output. Resolves when the operating system has the data, or else rejects. */
export const write = (data: string | Buffer): Promise<void> =>
  new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => (error ? reject(error) : resolve()));
  });

/** Windows reports a closed pipe with the second error code. */
export const isClosedPipe = (error: unknown): boolean =>
  /^(EPIPE|EOF)$/.test(systemErrorCode(error) ?? '');

export function printError(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** Prints an error and returns the exit code. Adds the stack trace only if users cannot fix it. */
export function reportFailure(error: unknown, print = printError): number {
  if (error instanceof ExitError) {
    print(error.message);
    return error.exitCode;
  }
  // Its message starts with the name of what was called.
  if (error instanceof ArgumentError) {
    print(error.message);
    return USAGE;
  }
  if (error instanceof OperatorError || isSystemError(error)) {
    print(`ottla: ${error.message}`);
    return USAGE;
  }
  return reportCrash(error);
}

/** Prints an error that stopped a running node, and returns the exit code. */
export function reportCrash(error: unknown): number {
  if (error instanceof OperatorError) {
    printError(`ottla: ${error.message}`);
    return FAILED;
  }
  const isBug = error instanceof InvariantError;
  const what = types.isNativeError(error) ? (error.stack ?? error.message) : String(error);
  printError(isBug ? `ottla: stopped because of a bug: ${what}` : `ottla: ${what}`);
  return isBug ? BUG : FAILED;
}

/** Whether a system call failed, for example because the disk is full. */
export function isSystemError(error: unknown): error is Error {
  return types.isNativeError(error) && 'syscall' in error && 'code' in error;
}

/** The option `logFile` of a test broker. */
import { appendFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { printWarning } from '../process/host-process';

/**
 * Returns a function that appends a line to the file. Throws an OperatorError if the file cannot be
 * written. A later failure causes one warning, and does not stop the broker.
 */
export function openLogFile(path: string): (line: string) => void {
  const file = resolve(path);
  const describe = (error: unknown) => `Cannot write the log file: ${errorMessage(error)}.`;
  try {
    appendFileSync(file, '');
  } catch (error) {
    throw new OperatorError(describe(error));
  }
  let hasFailed = false;
  return (line) => {
    try {
      if (!hasFailed) appendFileSync(file, line);
    } catch (error) {
      hasFailed = true;
      printWarning(`ottla: ${describe(error)}`);
    }
  };
}

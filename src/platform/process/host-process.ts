/** The environment and the standard error of the process in which an embedded broker runs. */
import { formatOutput, type Text } from '../../base/language';

export const environmentVariable = (name: string): string | undefined => process.env[name];

/** For the rare warning that the user must see even if logging is off. */
export function printWarning(line: Text): void {
  process.stderr.write(`${formatOutput(line)}\n`);
}

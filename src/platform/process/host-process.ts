/** The environment and the standard error of the process in which an embedded broker runs. */

export const environmentVariable = (name: string): string | undefined => process.env[name];

/** For the rare warning that the user must see even if logging is off. */
export function printWarning(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** The environment and the standard error of the process in which an embedded broker runs. */

export const environmentVariable = (name: string): string | undefined => process.env[name];

/** For the rare line that a person must see although the log is off. */
export function printWarning(line: string): void {
  process.stderr.write(`${line}\n`);
}

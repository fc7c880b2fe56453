/** Helpers for the command lines of the development tools. */

/**
 * Parses the command line with `read`. If it returns undefined, the usage is printed and the
 * process exits with 0. If it throws, the message and the usage are printed and the process exits
 * with 2.
 */
export function commandLine<T>(usage: string, read: (args: readonly string[]) => T | undefined): T {
  try {
    const typed = read(process.argv.slice(2));
    if (typed !== undefined) return typed;
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : error}\n\n${usage}\n`);
    process.exit(2);
  }
  process.stdout.write(`${usage}\n`);
  process.exit(0);
}

/** Returns the value of a numeric option. Throws if it is not a number above 0. */
export function numberOf(name: string, text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new Error(`--${name} must be a number above 0, not '${text}'`);
  return value;
}

/** Returns the value of an option. Throws if it is not one of the allowed ones. */
export function oneOf<T extends string>(name: string, all: readonly T[], text: string): T {
  const found = all.find((one) => one === text);
  if (found === undefined)
    throw new Error(`--${name} must be one of ${all.join(', ')}, not '${text}'`);
  return found;
}

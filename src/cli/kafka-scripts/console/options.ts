/**
 * Reads the options that the console producer and the console consumers have in common. Kafka 4.2
 * has renamed several of them, and still accepts the old names with a warning.
 */
import type { Properties } from '../../../settings/settings';
import type { Arguments } from '../arguments';
import { readPropertiesOption } from '../properties';
import type { Warn } from '../tool';

export interface RenamedOption {
  readonly name: string;
  readonly deprecatedName: string;
}

/** Describes how the client of one console tool is configured. */
export interface ClientSyntax {
  readonly defaultClientId: string;
  /** The option that names a properties file. */
  readonly configOption: RenamedOption;
  /** The option that sets one property. */
  readonly propertyOption: RenamedOption;
}

/** Reads the properties of the client. Those on the command line override those in the file. */
export function readConsoleProperties(args: Arguments, syntax: ClientSyntax): Map<string, string> {
  return new Map([
    ['client.id', syntax.defaultClientId],
    ...readPropertiesOption(args, resolveOptionName(args, syntax.configOption)),
    ...getRenamedPairs(args, syntax.propertyOption),
    ['bootstrap.servers', args.getRequired('bootstrap-server')],
  ]);
}

/** Returns the name under which to read an option: the new one if present, or else the old one. */
export function resolveOptionName(args: Arguments, option: RenamedOption): string {
  return args.has(option.name) ? option.name : option.deprecatedName;
}

/** Returns the `key=value` pairs of a repeated option under the name that the user has chosen. */
export function getRenamedPairs(args: Arguments, option: RenamedOption): Properties {
  return args.getPairs(resolveOptionName(args, option));
}

/** Returns the options that appear under their old name. Throws a UsageError if one has both. */
export function findDeprecatedOptions(
  args: Arguments,
  options: readonly RenamedOption[],
): RenamedOption[] {
  for (const { name, deprecatedName } of options) args.checkExcludes(name, [deprecatedName]);
  return options.filter(({ deprecatedName }) => args.has(deprecatedName));
}

/** Tells the user that these options or properties have no effect. Silent for an empty list. */
export function warnOfIgnored(names: readonly string[], warn: Warn): void {
  if (names.length > 0) warn(`ottla's version of this tool does not use ${names.join(', ')}.`);
}

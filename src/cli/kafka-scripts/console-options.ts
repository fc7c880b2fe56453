/** What the options of the console producer and the console consumer have in common. */

import type { Properties } from '../../settings/settings';
import { readProperties } from '../shared/properties-file';
import type { Arguments } from './arguments';
import type { Terminal } from './tool';

/** The name of an option since Kafka 4.2, and its deprecated name. */
export type Renamed = readonly [current: string, deprecated: string];

/** The options that are given by their old name. Throws a UsageError if both names are used. */
export function deprecatedAmong(args: Arguments, ...options: readonly Renamed[]): Renamed[] {
  for (const [current, deprecated] of options) args.forbid(current, deprecated);
  return options.filter(([, deprecated]) => args.has(deprecated));
}

/** The properties in the file of an option. It can have several names. */
export function fileOf(args: Arguments, ...names: readonly string[]): Properties {
  const [name] = args.among(...names);
  return name === undefined ? new Map() : readProperties(args.required(name));
}

/** The properties that a repeated option sets. */
export const pairsOf = (args: Arguments, names: Renamed): Properties =>
  new Map(names.flatMap((name) => [...args.pairs(name)]));

/** Only `true` is true, as in Java. */
export const isTrue = (properties: Properties, name: string, otherwise = false): boolean =>
  (properties.get(name)?.trim().toLowerCase() ?? `${otherwise}`) === 'true';

/** Users should know why these options or properties change nothing. */
export function warnOfUnused(names: readonly string[], warn: Terminal['warn']): void {
  if (names.length > 0) warn(`ottla's version of this tool does not use ${names.join(', ')}.`);
}

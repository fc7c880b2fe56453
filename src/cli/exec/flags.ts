/** The flags of `ottla exec` and `ottla start --test`, which are derived from the options. */
import { resolve } from 'node:path';
import { toKebabCase } from '../../base/kebab-case';
import { splitList } from '../../base/split-list';
import {
  listOptions,
  type OptionDefinition,
  type OptionType,
  PORT_RANGE,
} from '../../testing/options/table';
import type { BrokerOptions } from '../../testing/options/types';
import { topicsOf } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import { parseInteger, settingsOf } from '../shared/values';

/** Both `parseArgs` and yargs, which prints the help, understand this. */
interface Flag {
  readonly type: 'boolean' | 'string';
  readonly multiple: boolean;
  readonly describe: string;
}

type FlagValues = Readonly<Record<string, string | boolean | (string | boolean)[] | undefined>>;

const REPEATABLE_TYPES: readonly OptionType[] = ['list', 'lines', 'topics', 'users', 'settings'];

export const BROKER_FLAGS = defineFlags();

function defineFlags(): Record<string, Flag> {
  const flags: Record<string, Flag> = {};
  for (const option of listOptions('command')) {
    const name = toKebabCase(option.name);
    const flag: Flag = {
      type: option.type === 'boolean' ? 'boolean' : 'string',
      multiple: REPEATABLE_TYPES.includes(option.type),
      describe: describeFlag(option),
    };
    flags[name] = flag;
    if (option.flagAlias) flags[option.flagAlias] = { ...flag, describe: `The same as --${name}.` };
  }
  return flags;
}

function describeFlag({ type, description, choices }: OptionDefinition): string {
  if (choices !== undefined) return `${description} One of ${choices.join(', ')}.`;
  if (type === 'duration') return `${description} In milliseconds.`;
  if (type === 'settings') return `${description} Repeat the flag for each name=value.`;
  if (type === 'lines') return `${description} Repeat the flag for each.`;
  return REPEATABLE_TYPES.includes(type)
    ? `${description} Separate items with commas.`
    : description;
}

/** Converts the values that `parseArgs` has found for `BROKER_FLAGS`. Throws ExitError. */
export function parseFlags(values: FlagValues): BrokerOptions {
  const options: Record<string, unknown> = {};
  for (const option of listOptions('command')) {
    const names = [toKebabCase(option.name), option.flagAlias ?? []].flat();
    const usedName = names.find((name) => values[name] !== undefined);
    if (usedName === undefined) continue;
    const texts = names.flatMap((name) => values[name] ?? []).map(String);
    options[option.name] = parseValue(option, `--${usedName}`, texts);
  }
  return options;
}

function parseValue({ type, range, choices }: OptionDefinition, flag: string, texts: string[]) {
  const text = texts.at(-1) ?? '';
  if (choices !== undefined && !choices.includes(text)) {
    throw new ExitError(USAGE, `ottla: ${flag} must be one of ${choices.join(', ')}.`);
  }
  switch (type) {
    case 'boolean':
      return true;
    case 'integer':
    case 'duration':
      return parseInteger(flag, text, range?.max ?? 2 ** 31 - 1, range?.min);
    case 'ports':
      return text.split(',').map((port) => parseInteger(flag, port, PORT_RANGE.max));
    case 'list':
      return texts.flatMap(splitList);
    case 'users':
      return texts.flatMap(splitUsers);
    case 'lines':
      return texts.filter((line) => line !== '');
    case 'topics':
      return topicsOf(texts);
    case 'settings':
      return Object.fromEntries(settingsOf(texts, flag));
    default:
      return text;
  }
}

/** Throws ExitError for `alice=a,b`, which could be one user or two. */
function splitUsers(text: string): string[] {
  if (!/=.*,[^=,]*(,|$)/.test(text)) return splitList(text);
  throw new ExitError(
    USAGE,
    'ottla: in --users, put the names without a password first. A password with a comma needs ' +
      '--users-file.',
  );
}

/** A process that inherits the options can have another working directory. */
export function resolvePaths(options: BrokerOptions): BrokerOptions {
  const resolved: Record<string, unknown> = { ...options };
  for (const { name, type } of listOptions('command')) {
    const value = resolved[name];
    if (type === 'path' && typeof value === 'string') resolved[name] = resolve(value);
  }
  return resolved;
}

/**
 * Derives the flags of `ottla exec` and `ottla start --test` from the table of a test broker's
 * options, and converts their values back to options. `dataDir` becomes `--data-dir`, for example.
 */
import { resolve } from 'node:path';
import { type ParseArgsConfig, parseArgs } from 'node:util';
import { InvariantError, invariant } from '../../base/invariant';
import { toKebabCase } from '../../base/kebab-case';
import { type Language, NODE } from '../../base/language';
import { MAX_INT32 } from '../../base/limits';
import { splitList } from '../../base/split-list';
import { errorMessage } from '../../base/system-error';
import { listOptions, type OptionDefinition, type OptionType } from '../../testing/options/table';
import type { BrokerOptions } from '../../testing/options/types';
import { parseTopicLists } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import { parseInteger, parsePort, parseSettingPairs } from '../shared/values';

/** Both `parseArgs` and yargs, which prints the help, understand this. */
interface Flag {
  readonly type: 'boolean' | 'string';
  readonly multiple: boolean;
  readonly describe: string;
}

/** What `parseArgs` has found, by the name of the flag. */
export type FlagValues = Readonly<
  Record<string, string | boolean | (string | boolean)[] | undefined>
>;

const REPEATABLE_TYPES: readonly OptionType[] = ['list', 'lines', 'topics', 'users', 'settings'];

/** Matches a name without a password after one with a password, as in `alice=a,b`. */
const AMBIGUOUS_USERS = /=.*,[^=,]*(,|$)/;

/** The last period of an error of `parseArgs`, and its advice about `--`, which misleads here. */
const ERROR_ENDING = /\.( To specify a positional argument.*)?$/;

export const BROKER_FLAGS = defineFlags();

/** For the errors with which `ottla exec` fails to start. They name only options of the broker. */
export const FLAG_LANGUAGE: Language = { ...NODE, formatName: (name) => `--${toKebabCase(name)}` };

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
  if (REPEATABLE_TYPES.includes(type)) return `${description} Separate items with commas.`;
  return description;
}

/** An argument without a flag is the option `file`. Throws an ExitError that ends with `hint`. */
export function parseBrokerArgs(
  args: readonly string[],
  options: ParseArgsConfig['options'],
  hint: string,
): FlagValues {
  let parsed: { values: FlagValues; positionals: string[] };
  try {
    parsed = parseArgs({ args: [...args], options, allowPositionals: true });
  } catch (error) {
    const problem = errorMessage(error).replace(ERROR_ENDING, '');
    throw new ExitError(USAGE, `ottla: ${problem}. ${hint}`);
  }
  const { values, positionals } = parsed;
  const [file, extraFile] = values.file === undefined ? positionals : [values.file, ...positionals];
  if (extraFile === undefined) return { ...values, file };
  throw new ExitError(USAGE, `ottla: there can be only one file, not also '${extraFile}'. ${hint}`);
}

/** Converts the values of `BROKER_FLAGS` to options. Throws ExitError for an invalid value. */
export function parseFlags(values: FlagValues): BrokerOptions {
  const options: Record<string, unknown> = {};
  for (const option of listOptions('command')) {
    const names = [toKebabCase(option.name)];
    if (option.flagAlias) names.push(option.flagAlias);
    const usedNames = names.filter((name) => values[name] !== undefined);
    if (usedNames.length === 0) continue;

    const texts = usedNames.flatMap((name) => values[name]).map(String);
    options[option.name] = parseValue(option, `--${usedNames[0]}`, texts);
  }
  return options;
}

/** `texts` has a value for each use of the flag. Unless it is repeatable, the last one counts. */
function parseValue(option: OptionDefinition, flag: string, texts: readonly string[]): unknown {
  const { type, range, choices } = option;
  const text = texts.at(-1);
  invariant(text !== undefined, 'a flag that was used has a value');
  if (choices !== undefined && !choices.includes(text)) {
    throw new ExitError(USAGE, `ottla: ${flag} must be one of ${choices.join(', ')}.`);
  }
  switch (type) {
    case 'boolean':
      return true;
    case 'integer':
    case 'duration':
      return parseInteger(flag, text, range?.max ?? MAX_INT32, range?.min);
    case 'ports':
      return text.split(',').map((port) => parsePort(flag, port));
    case 'list':
      return texts.flatMap(splitList);
    case 'users':
      return texts.flatMap(splitUsers);
    case 'lines':
      return texts.filter((line) => line !== '');
    case 'topics':
      return parseTopicLists(texts);
    case 'settings':
      return Object.fromEntries(parseSettingPairs(texts, flag));
    case 'string':
    case 'path':
      return text;
    case 'reset':
    case 'callback':
      throw new InvariantError(`an option of the type ${type} has no flag`);
  }
}

/** Throws ExitError for `alice=a,b`, which could be one user or two. */
function splitUsers(text: string): string[] {
  if (!AMBIGUOUS_USERS.test(text)) return splitList(text);
  throw new ExitError(
    USAGE,
    'ottla: in --users, put the names without a password first. A password with a comma needs ' +
      '--users-file.',
  );
}

/** Makes all paths absolute, for a process that inherits the options in another directory. */
export function resolvePaths(options: BrokerOptions): BrokerOptions {
  const resolvedOptions: Record<string, unknown> = { ...options };
  for (const { name, type } of listOptions('command')) {
    const value = resolvedOptions[name];
    if (type === 'path' && typeof value === 'string') resolvedOptions[name] = resolve(value);
  }
  return resolvedOptions;
}

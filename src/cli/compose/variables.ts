/**
 * Replaces `${NAME}` in the values of a compose file, and reads the files that define variables:
 * `.env` and those of `env_file`. Source: the Compose Specification, "Interpolation".
 */
import { readFileSync } from 'node:fs';
import { parseEnv } from 'node:util';

export type Variables = NodeJS.ProcessEnv;

/** Replaces the references to variables in one value of a compose file. */
export type Interpolator = (text: string) => string;

/**
 * Receives a variable that has neither a value nor a default. `requiredMessage` is the message of
 * `${NAME:?message}`, and undefined if the variable is optional.
 */
type UnsetListener = (name: string, requiredMessage: string | undefined) => void;

/** Matches the `:-operand` of `${NAME:-operand}`. The operand can contain one level of braces. */
const MODIFIER = /(?<colon>:?)(?<operator>[-+?])(?<operand>(?:\{[^}]*\}|[^{}])*)/;
/** Matches `$$`, `$NAME`, and `${NAME}` with or without a modifier. */
const REFERENCE = new RegExp(
  String.raw`\$(?:\$|(?<bareName>[a-z_]\w*)|\{(?<bracedName>\w+)(?:${MODIFIER.source})?\})`,
  'gi',
);
/** Matches `[export] NAME=value`. A value in quotes can have several lines. */
const DEFINITION =
  /^\s*(?:export\s+)?(?<name>[\w.-]+)\s*=[ \t]*(?:(?<quote>['"`])[\s\S]*?\k<quote>)?.*/gm;

/** Replaces the references in `text`. An unset variable without a default becomes empty. */
export function interpolate(text: string, variables: Variables, onUnset?: UnsetListener): string {
  return text.replace(REFERENCE, (reference, ...args) => {
    if (reference === '$$') return '$';

    // `replace` passes the named groups last.
    const groups: Record<string, string | undefined> = args.at(-1);
    const { bareName, bracedName = '', colon, operator, operand = '' } = groups;
    const name = bareName ?? bracedName;
    const value = variables[name];
    // With a colon before the operator, an empty value counts as unset.
    const isSet = value !== undefined && !(colon === ':' && value === '');
    if (operator === '+') return isSet ? interpolate(operand, variables, onUnset) : '';
    if (isSet) return value;
    if (operator === '-') return interpolate(operand, variables, onUnset);

    onUnset?.(name, operator === '?' ? operand : undefined);
    return '';
  });
}

/**
 * Reads a file of `NAME=value` lines. Unless a value is in single quotes, it can refer to the lines
 * above it and to `hostVariables`, which take precedence.
 */
export function readEnvFile(path: string, hostVariables: Variables): Variables {
  const text = readFileSync(path, 'utf8');

  // For a whole file, parseEnv would lose the order, the quotes and all but a name's last value.
  const variables: Variables = {};
  for (const definition of text.matchAll(DEFINITION)) {
    const { name = '', quote } = definition.groups ?? {};
    // Without a line break, Node.js 20.19.0 would keep a comment as a part of the value.
    const value = parseEnv(`${definition[0]}\n`)[name];
    if (value === undefined) continue;
    variables[name] =
      quote === "'" ? value : interpolate(value, { ...variables, ...hostVariables });
  }
  return variables;
}

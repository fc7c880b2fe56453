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

/**
 * Matches `$$`, `$NAME`, `${NAME}`, and forms with an operator, such as `${NAME:-operand}`. The
 * operand can contain one more level of braces.
 */
const REFERENCE = /\$(?:\$|([a-z_]\w*)|\{(\w+)(?:(:?)([-+?])((?:\{[^}]*\}|[^{}])*))?\})/gi;
/** Matches `[export] NAME=`. It captures the name, and a single quote that opens the value. */
const DEFINITION = /^\s*(?:export\s+)?([\w.-]+)\s*=[ \t]*(')?/gm;

/** Replaces the references in `text`. An unset variable without a default becomes empty. */
export function interpolate(text: string, variables: Variables, onUnset?: UnsetListener): string {
  return text.replace(REFERENCE, (reference, ...captures) => {
    if (reference === '$$') return '$';

    const [bareName, bracedName, colon, operator, operand = ''] = captures;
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
  const rawValues = parseEnv(text);

  // The result of parseEnv tells neither the order of the lines nor their quotes.
  const variables: Variables = {};
  for (const [, name = '', singleQuote] of text.matchAll(DEFINITION)) {
    const value = rawValues[name];
    if (value === undefined) continue;
    variables[name] = singleQuote ? value : interpolate(value, { ...variables, ...hostVariables });
  }
  return variables;
}

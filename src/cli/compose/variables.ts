/** Variables in a compose file: `${NAME}`, `.env` and `env_file`. */
import { readFileSync } from 'node:fs';
import { parseEnv } from 'node:util';

export type Variables = NodeJS.ProcessEnv;

/** Called for a variable with no value or default. `demand` is the message in `${NAME:?text}`. */
type OnUnset = (name: string, demand: string | undefined) => void;

/** `$$`, `$NAME`, `${NAME}` or `${NAME:-text}`. The text can contain one more level of braces. */
const REFERENCE = /\$(?:\$|([a-z_]\w*)|\{(\w+)(?:(:?)([-+?])((?:\{[^}]*\}|[^{}])*))?\})/gi;

export function interpolate(text: string, variables: Variables, onUnset?: OnUnset): string {
  return text.replace(REFERENCE, (all, ...[bare, name = bare, colon, operator, other = '']) => {
    if (all === '$$') return '$';
    const value = variables[name];
    const isSet = colon ? Boolean(value) : value !== undefined;
    if (operator === '+') return isSet ? interpolate(other, variables, onUnset) : '';
    if (isSet) return value ?? '';
    if (operator === '-') return interpolate(other, variables, onUnset);
    onUnset?.(name, operator === '?' ? other : undefined);
    return '';
  });
}

/** A value can refer to `outside` and to the lines above it, unless it is in single quotes. */
export function readVariables(path: string, outside: Variables): Variables {
  const text = readFileSync(path, 'utf8');
  const values = parseEnv(text);
  const variables: Variables = {};
  for (const [, name = '', quote] of text.matchAll(/^\s*(?:export\s+)?([\w.-]+)\s*=[ \t]*(')?/gm)) {
    const value = values[name];
    if (value === undefined) continue;
    variables[name] = quote ? value : interpolate(value, { ...variables, ...outside });
  }
  return variables;
}

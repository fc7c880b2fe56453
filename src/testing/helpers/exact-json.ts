/**
 * Reads and writes JSON without changing its numbers. `JSON.parse` turns 9223372036854775807 into
 * 9223372036854776000, and Node.js 20 has no way to see the original text.
 */

import { invariant } from '../../base/invariant';
import { isObject } from './arguments';
import { mapValues } from './map-values';

/** Up to 15 digits fit into a `number`. Above 1,000 digits, `BigInt` would be too slow. */
const LONG_INTEGER = /^-?\d{16,1000}$/;
const ESCAPE_QUOTE_OR_NUMBER = /\\.|"|-?\d[\d.eE+-]*/g;

/** Serialized JSON that `stringifyExactly` writes unchanged. */
export class RawJson {
  constructor(readonly text: string) {}
}

/** Parses like `JSON.parse`, but an integer that a `number` cannot hold becomes a `bigint`. */
export function parseWithBigInts(json: string): unknown {
  return parseExactly(json, (text) => {
    const rounded = Number(text);
    return LONG_INTEGER.test(text) && !Number.isSafeInteger(rounded) ? BigInt(text) : rounded;
  });
}

/** Parses like `JSON.parse`, but `parseNumber` converts each number from its source text. */
export function parseExactly(json: string, parseNumber: (text: string) => unknown): unknown {
  // The text is parsed twice. `quoted` has the shape of `value`, with each number as a string.
  function merge(value: unknown, quoted: unknown): unknown {
    if (typeof value === 'number') return parseNumber(String(quoted));
    if (typeof value !== 'object' || value === null) return value;

    invariant(typeof quoted === 'object' && quoted !== null, 'quoting keeps the structure');
    const mergeChild = (child: unknown, key: string | number) =>
      merge(child, Reflect.get(quoted, key));
    if (Array.isArray(value)) return value.map(mergeChild);
    return mapValues({ ...value }, mergeChild);
  }
  return merge(JSON.parse(json), JSON.parse(quoteNumbers(json)));
}

/** Turns each number into a string. Escapes are tokens too, so that `\"` does not end a string. */
function quoteNumbers(json: string): string {
  let isInString = false;
  return json.replace(ESCAPE_QUOTE_OR_NUMBER, (token) => {
    if (token !== '"') return isInString ? token : `"${token}"`;
    isInString = !isInString;
    return token;
  });
}

/** Serializes a JSON value that may also contain bigints and `RawJson`. */
export function stringifyExactly(value: unknown): string {
  if (value instanceof RawJson) return value.text;
  if (typeof value === 'bigint') return String(value);
  if (Array.isArray(value)) return `[${value.map(stringifyExactly).join(',')}]`;
  if (!isObject(value)) return JSON.stringify(value);

  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .map(([name, field]) => `${JSON.stringify(name)}:${stringifyExactly(field)}`);
  return `{${fields.join(',')}}`;
}

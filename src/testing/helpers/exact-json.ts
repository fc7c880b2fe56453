/**
 * Reads and writes JSON without changing its numbers. `JSON.parse` turns 9223372036854775807 into
 * 9223372036854776000, and Node.js 20 has no way to see the original text.
 */
import { isObject } from './arguments';

/** Serialized JSON that `stringifyExactly` writes unchanged. */
export class RawJson {
  constructor(readonly text: string) {}
}

/** Like `JSON.parse`, but `toNumber` converts each number from its source text. */
export function parseExactly(json: string, toNumber: (text: string) => unknown): unknown {
  // The text is parsed twice. `twin` is the same as `value`, but has each number as a string.
  const combine = (value: unknown, twin: unknown): unknown => {
    if (typeof value === 'number') return toNumber(twin as string);
    const part = (name: string | number, one: unknown) =>
      combine(one, Reflect.get(twin as object, name));
    if (Array.isArray(value)) return value.map((one, index) => part(index, one));
    if (!isObject(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, part(name, one)]));
  };
  return combine(JSON.parse(json), JSON.parse(withQuotedNumbers(json)));
}

/** Like `JSON.parse`, but an integer that a `number` cannot hold becomes a `bigint`. */
export const parseWithBigInts = (json: string): unknown =>
  parseExactly(json, (text) =>
    // BigInt is slow for very long strings.
    /^-?\d{16,1000}$/.test(text) && !Number.isSafeInteger(Number(text))
      ? BigInt(text)
      : Number(text),
  );

function withQuotedNumbers(json: string): string {
  let isInString = false;
  return json.replace(/\\.|"|-?\d[\d.eE+-]*/g, (token) => {
    if (token !== '"') return isInString ? token : `"${token}"`;
    isInString = !isInString;
    return token;
  });
}

/** Like `JSON.stringify`, for JSON values, for a bigint and for `RawJson`. */
export function stringifyExactly(value: unknown): string {
  if (value instanceof RawJson) return value.text;
  if (typeof value === 'bigint') return String(value);
  if (Array.isArray(value)) return `[${value.map(stringifyExactly).join()}]`;
  if (!isObject(value)) return JSON.stringify(value);
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .map(([name, field]) => `${JSON.stringify(name)}:${stringifyExactly(field)}`);
  return `{${fields.join()}}`;
}

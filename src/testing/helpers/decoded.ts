/**
 * The fields of keys and values that have a schema. They travel as JSON, in which times and
 * decimals are strings (docs/schema-registry.md).
 */
import { compareNumbers } from '../../base/json-tokens';
import type { DecodedParts } from '../../registry/messages';
import { isObject } from './arguments';
import { parseWithBigInts } from './exact-json';
import type { Message } from './types';

/** A message before the option `as` is applied. */
export type ReadMessage = Message & { readonly decoded?: DecodedParts };

const DECIMAL = /^-?\d+\.\d+$/;
const TIME = /^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d:\d\d)(?:\.(\d*?)0*)?(Z|[+-]\d\d:\d\d)?)?$/;

/** With a bigint for each number that needs one, and Buffers for bytes. */
export function fieldsOf(json: string): unknown {
  const withBytes = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(withBytes);
    if (!isObject(value)) return value;
    const fields = Object.entries(value);
    const bytes = typeof value.$base64 === 'string' && Buffer.from(value.$base64, 'base64');
    // A map can have this key too.
    if (bytes && fields.length === 1 && bytes.toString('base64') === value.$base64) return bytes;
    return Object.fromEntries(fields.map(([name, field]) => [name, withBytes(field)]));
  };
  const value = /\d{16}/.test(json) ? parseWithBigInts(json) : JSON.parse(json);
  return json.includes('$base64') ? withBytes(value) : value;
}

/** Whether both are the same number or the same moment, although they are written differently. */
export function meansTheSame(actual: unknown, expected: unknown): boolean {
  if (isNumber(expected)) {
    return isDecimal(actual) && compareNumbers(String(expected), String(actual)) === 0;
  }
  const moment = momentOf(actual);
  return moment !== undefined && moment === momentOf(expected);
}

export const isNumber = (value: unknown): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

/** Digits without a point can also be a text, such as a postal code. */
export const isDecimal = (value: unknown): boolean =>
  typeof value === 'string' && DECIMAL.test(value);

/** With all digits of the fraction. As in Avro's bytes, a date or a local time counts as UTC. */
function momentOf(value: unknown): string | undefined {
  const match = typeof value === 'string' ? TIME.exec(value) : null;
  if (match === null) return undefined;
  const [, date, time = '00:00:00', fraction = '', zone = 'Z'] = match;
  const ms = Date.parse(`${date}T${time}${zone}`);
  return Number.isNaN(ms) ? undefined : `${ms}.${fraction}`;
}

/**
 * Reads the fields of keys and values that have a schema. The decoder returns them as JSON, in
 * which times and decimals are strings (docs/reference/schema-registry.md).
 */
import { compareNumbers } from '../../base/json-tokens';
import { type Form, isLogical, numberOf } from '../../base/value-types';
import type { DecodedParts } from '../../tools/schemas/messages';
import { isObject } from './arguments';
import { parseWithBigInts } from './exact-json';
import { mapValues } from './map-values';
import type { Message } from './types';

/** A message before the option `as` is applied. It has `decoded` if it contains a schema id. */
export type ReadMessage = Message & { readonly decoded?: DecodedParts };

/** A `number` holds every integer with fewer digits, so most records can skip the slow parser. */
const LONG_NUMBER = /\d{16}/;

/** Parses a decoded record, with a bigint for each number that needs one, and Buffers for bytes. */
export function parseDecodedJson(json: string): unknown {
  const value = LONG_NUMBER.test(json) ? parseWithBigInts(json) : JSON.parse(json);
  return json.includes('$base64') ? reviveBytes(value) : value;
}

/** Replaces each `{ $base64: … }` with a Buffer. */
function reviveBytes(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(reviveBytes);
  if (!isObject(value)) return value;

  if (typeof value.$base64 === 'string' && Object.keys(value).length === 1) {
    const bytes = Buffer.from(value.$base64, 'base64');
    // A map in the record can have this key too, with any string as its value.
    if (bytes.toString('base64') === value.$base64) return bytes;
  }
  return mapValues(value, reviveBytes);
}

/** Whether `kind` is a logical type, such as a decimal, in which both values are equal. */
export function isSameLogicalValue(
  kind: Form['kind'] | undefined,
  actual: unknown,
  expected: unknown,
): boolean {
  if (kind === undefined || !isLogical(kind) || typeof actual !== 'string') return false;
  if (typeof expected !== 'string' && !isNumber(expected)) return false;
  return compareNumbers(numberOf(kind, actual), numberOf(kind, String(expected))) === 0;
}

/** Whether the value has one of the two types that a parsed number can have. */
export function isNumber(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}

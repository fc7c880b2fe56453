/**
 * The fields of keys and values that have a schema. They are transferred as JSON, in which times
 * and decimals are strings (docs/guides/schema-registry.md).
 */
import { compareNumbers } from '../../base/json-tokens';
import { isLogical, numberOf } from '../../base/value-types';
import type { DecodedParts } from '../../tools/schemas/messages';
import { isObject } from './arguments';
import { parseWithBigInts } from './exact-json';
import type { Message } from './types';

/** A message before the option `as` is applied. */
export type ReadMessage = Message & { readonly decoded?: DecodedParts };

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

/** Whether `kind` is a decimal or time type, and both values are equal in that type. */
export function isSameLogicalValue(kind: string | undefined, actual: unknown, expected: unknown) {
  if (kind === undefined || !isLogical(kind) || typeof actual !== 'string') return false;
  if (typeof expected !== 'string' && !isNumber(expected)) return false;
  return compareNumbers(numberOf(kind, actual), numberOf(kind, String(expected))) === 0;
}

export const isNumber = (value: unknown): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

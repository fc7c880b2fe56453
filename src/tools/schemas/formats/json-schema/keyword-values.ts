/**
 * Reads the values of JSON Schema keywords for `load.ts`. Each function takes a value and its path
 * in the schema, and throws a SchemaError with that path if the value has the wrong type.
 */
import { type Decimal, parseDecimal } from '../decimal';
import { SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject } from '../json';
import { TYPES, type Type } from './nodes';

type Reader<Value> = (json: Json, path: string) => Value;

export function readString(json: Json, path: string): string {
  if (typeof json === 'string') return json;
  throw new SchemaError(`The value at ${path} must be a string.`);
}

export function readBoolean(json: Json, path: string): boolean {
  if (typeof json === 'boolean') return json;
  throw new SchemaError(`The value at ${path} must be true or false.`);
}

/** Reads a number exactly. With an exponent of more than four digits, it counts as no number. */
export function readNumber(json: Json, path: string): Decimal {
  const decimal = json instanceof JsonNumber ? parseDecimal(json.text) : undefined;
  if (decimal !== undefined) return decimal;
  throw new SchemaError(`The value at ${path} must be a number.`);
}

/** Reads an object without checking its values. */
export function readObject(json: Json, path: string): JsonObject {
  if (isObject(json)) return json;
  throw new SchemaError(`The value at ${path} must be an object.`);
}

/** Reads the keyword `type`, which is one name or a list of names. */
export function readTypes(json: Json, path: string): Type | Type[] {
  return Array.isArray(json) ? readList(json, path, readType) : readType(json, path);
}

function readType(json: Json, path: string): Type {
  const type = TYPES.find((name) => name === json);
  if (type !== undefined) return type;
  throw new SchemaError(`The value at ${path} must be one of ${TYPES.join(', ')}.`);
}

/** Reads a list of property names, as in `required`. */
export function readNames(json: Json, path: string): Set<string> {
  return new Set(readList(json, path, readString));
}

export function readList<Item>(json: Json, path: string, readItem: Reader<Item>): Item[] {
  if (Array.isArray(json)) return json.map((item, index) => readItem(item, `${path}/${index}`));
  throw new SchemaError(`The value at ${path} must be an array.`);
}

/** Reads an object, with `readValue` for each of its values. */
export function readMap<Value>(
  json: Json,
  path: string,
  readValue: Reader<Value>,
): Map<string, Value> {
  const values = new Map<string, Value>();
  for (const [key, value] of readObject(json, path)) {
    values.set(key, readValue(value, `${path}/${key}`));
  }
  return values;
}

/**
 * Reads the arguments of an endpoint from its query or its JSON body. Each reader throws an
 * HttpError with status 400 if the argument is invalid, or if it is required and missing.
 */

import { MAX_INT32 } from '../../base/limits';
import { MAX_STRING_BYTES } from '../../protocol/truncate';
import { HttpError } from '../http/types';

/** A JSON object whose fields are not checked yet. */
export type Body = Readonly<Record<string, unknown>>;
/** The query or the body of a request. */
export type Source = URLSearchParams | Body;

/** In UTF-8, this many characters always fit into a Kafka protocol string. */
export const SAFE_STRING_LENGTH = 10_000;
/**
 * No name in Kafka is longer. This counts characters and the protocol counts bytes, so a string
 * that is not ASCII can pass this check, and then fail its request with an EncodingError.
 */
const DEFAULT_MAX_LENGTH = MAX_STRING_BYTES;
/** This exceeds Kafka's 249 characters, so that the broker gets to explain its own limit. */
const MAX_TOPIC_ARGUMENT_LENGTH = 1_000;
const DEFAULT_MAX_LIST_ITEMS = 10_000;
const DECIMAL_INTEGER = /^-?\d+$/;

/** Whether a value is a plain object, as opposed to null, an array or a query. */
export function isPlainObject(value: unknown): value is Body {
  return Object.prototype.toString.call(value) === '[object Object]';
}

/** Returns undefined if the argument is missing or null. */
function getRawValue(source: Source, name: string): unknown {
  if (!isPlainObject(source)) return source.get(name) ?? undefined;
  if (!Object.hasOwn(source, name)) return undefined;
  return source[name] ?? undefined;
}

/** Creates the error for an invalid argument. It omits the value, which can be a password. */
export function createArgumentError(name: string, expected: string): HttpError {
  return new HttpError(400, `The argument '${name}' must be ${expected}.`);
}

/**
 * Reads an argument with `readValue`, or returns undefined if it is missing. For example:
 * `readOptional(query, 'limit', readInteger, 1, 500) ?? 100`.
 */
export function readOptional<Limits extends unknown[], Value>(
  source: Source,
  name: string,
  readValue: (source: Source, name: string, ...limits: Limits) => Value,
  ...limits: Limits
): Value | undefined {
  return getRawValue(source, name) === undefined ? undefined : readValue(source, name, ...limits);
}

/** Reads a string of at most `maxLength` characters, which may be empty. */
export function readString(source: Source, name: string, maxLength = DEFAULT_MAX_LENGTH): string {
  const value = getRawValue(source, name);
  if (typeof value === 'string' && value.length <= maxLength) return value;
  throw createArgumentError(name, `a string of at most ${maxLength} characters`);
}

/** Reads `topic` for the Topics view, which shows the broker's reason if a name is invalid. */
export function readTopic(source: Source): string {
  return readString(source, 'topic', MAX_TOPIC_ARGUMENT_LENGTH);
}

/** Reads an integer from a number or a decimal string. Both limits are inclusive. */
export function readInteger(source: Source, name: string, min = 0, max = MAX_INT32): number {
  const input = getRawValue(source, name);
  const value = typeof input === 'string' && DECIMAL_INTEGER.test(input) ? Number(input) : input;
  const isInteger = typeof value === 'number' && Number.isSafeInteger(value);
  if (isInteger && value >= min && value <= max) return value;
  throw createArgumentError(name, `an integer from ${min} to ${max}`);
}

/** Reads a boolean, which is false if the argument is missing. */
export function readFlag(source: Source, name: string): boolean {
  const value = getRawValue(source, name) ?? false;
  if (value === true || value === 'true') return true;
  if (value === false || value === 'false') return false;
  throw createArgumentError(name, 'true or false');
}

/** Reads a string that must be one of `values`. */
export function readEnum<const Value extends string>(
  source: Source,
  name: string,
  values: readonly Value[],
): Value {
  const input = getRawValue(source, name);
  const value = values.find((candidate) => candidate === input);
  if (value !== undefined) return value;
  throw createArgumentError(name, `one of ${values.join(', ')}`);
}

/** Reads a nested object, which can be the source of further arguments. */
export function readObject(source: Source, name: string): Body {
  const value = getRawValue(source, name);
  if (isPlainObject(value)) return value;
  throw createArgumentError(name, 'an object');
}

/**
 * Reads an array, or a parameter that the query repeats: `readList(body, 'topics', readString)`.
 * Returns an empty list if the argument is missing.
 */
export function readList<Item>(
  source: Source,
  name: string,
  readItem: (source: Source, name: string) => Item,
  maxCount = DEFAULT_MAX_LIST_ITEMS,
): Item[] {
  const values = isPlainObject(source) ? (getRawValue(source, name) ?? []) : source.getAll(name);
  if (!Array.isArray(values) || values.length > maxCount) {
    throw createArgumentError(name, `a list of at most ${maxCount} items`);
  }
  // A reader expects a named argument, so each item is wrapped under the name of the list.
  return values.map((value) => readItem({ [name]: value }, name));
}

/** Reads the arguments of an endpoint from its query or body. An invalid one gives status 400. */
import { HttpError } from '../http/types';

/** A JSON object whose fields are not checked yet. */
export type Body = Readonly<Record<string, unknown>>;
export type Source = URLSearchParams | Body;

export const isBody = (value: unknown): value is Body =>
  Object.prototype.toString.call(value) === '[object Object]';

/** Treats null as a missing argument. */
function rawValue(source: Source, name: string): unknown {
  if (!isBody(source)) return source.get(name) ?? undefined;
  return Object.hasOwn(source, name) ? (source[name] ?? undefined) : undefined;
}

/** Returns the error to throw. It does not repeat the value, which can be a password. */
export const invalidArgument = (name: string, expected: string): HttpError =>
  new HttpError(400, `The argument '${name}' must be ${expected}.`);

/** Undefined if the argument is missing: `optional(query, 'limit', integer, 1, 500) ?? 100`. */
export function optional<Rest extends unknown[], Value>(
  source: Source,
  name: string,
  required: (source: Source, name: string, ...rest: Rest) => Value,
  ...rest: Rest
): Value | undefined {
  return rawValue(source, name) === undefined ? undefined : required(source, name, ...rest);
}

/** Accepts an empty string. The default limit is that of a Kafka protocol string. */
export function string(source: Source, name: string, maxLength = 32_767): string {
  const value = rawValue(source, name);
  if (typeof value === 'string' && value.length <= maxLength) return value;
  throw invalidArgument(name, `a string of at most ${maxLength} characters`);
}

/** Also accepts a numeric string. By default, it must fit Kafka's int32 and not be negative. */
export function integer(source: Source, name: string, min = 0, max = 2 ** 31 - 1): number {
  const given = rawValue(source, name);
  const value = typeof given === 'string' && /^-?\d+$/.test(given) ? Number(given) : given;
  const isInteger = typeof value === 'number' && Number.isSafeInteger(value);
  if (isInteger && value >= min && value <= max) return value;
  throw invalidArgument(name, `an integer from ${min} to ${max}`);
}

/** False if the argument is missing. */
export function flag(source: Source, name: string): boolean {
  const value = rawValue(source, name) ?? false;
  if (value === true || value === 'true') return true;
  if (value === false || value === 'false') return false;
  throw invalidArgument(name, 'true or false');
}

export function oneOf<const Value extends string>(
  source: Source,
  name: string,
  values: readonly Value[],
): Value {
  const value = rawValue(source, name) as Value;
  if (values.includes(value)) return value;
  throw invalidArgument(name, `one of ${values.join(', ')}`);
}

export function object(source: Source, name: string): Body {
  const value = rawValue(source, name);
  if (isBody(value)) return value;
  throw invalidArgument(name, 'an object');
}

/** An array, or a name that the query repeats: `list(body, 'topics', string)`. Empty if missing. */
export function list<Item>(
  source: Source,
  name: string,
  item: (source: Source, name: string) => Item,
  maxCount = 10_000,
): Item[] {
  const values = isBody(source) ? (rawValue(source, name) ?? []) : source.getAll(name);
  if (!Array.isArray(values) || values.length > maxCount) {
    throw invalidArgument(name, `a list of at most ${maxCount} items`);
  }
  return values.map((value) => item({ [name]: value }, name));
}

/**
 * Classifies the values in a pattern, which is the object form of the option `where`:
 * `{ key: 'a', value: { total: expect.any(Number) } }`.
 */
import { types } from 'node:util';
import type { Decoding } from '../types';

/** The protocol of `expect.any(String)` and the like in Jest, Vitest and Playwright. */
export interface AsymmetricMatcher {
  asymmetricMatch(actual: unknown): boolean;
  getExpectedType?(): string;
  /** The argument with which the matcher was created. */
  readonly sample?: unknown;
  /** True for the matchers of `expect.not`. */
  readonly inverse?: boolean;
}

/** The form in which a key, a value or a header is compared with a pattern. */
type Comparison = 'bytes' | 'text' | 'json';

const JSON_TYPES = ['object', 'array', 'number', 'boolean'];

/** Chooses the comparison that suits a pattern. `decoding` decides for a matcher without a type. */
export function chooseComparison(pattern: unknown, decoding?: Decoding): Comparison {
  if (types.isUint8Array(pattern)) return 'bytes';
  // Null is a tombstone, and never the JSON text `null`.
  if (pattern === null || typeof pattern === 'string' || types.isRegExp(pattern)) return 'text';
  if (!isMatcher(pattern)) return 'json';

  const type = pattern.getExpectedType?.() ?? 'any';
  if (type === 'string') return 'text';
  if (JSON_TYPES.includes(type.toLowerCase())) return 'json';
  if (type === 'Buffer' || type === 'Uint8Array' || decoding === 'buffer') return 'bytes';
  return decoding === 'json' ? 'json' : 'text';
}

/** Whether the value is an asymmetric matcher of any test runner. */
export function isMatcher(value: unknown): value is AsymmetricMatcher {
  return hasMethod(value, 'asymmetricMatch');
}

/** Whether the value is `expect.any(…)`, which checks the type of the parsed value. */
export function isAnyMatcher(value: unknown): boolean {
  return isMatcher(value) && String(value) === 'Any';
}

/** Whether the matcher is `objectContaining` or `arrayContaining`, negated or not. */
export function isContainingMatcher(matcher: AsymmetricMatcher): boolean {
  return /^(Object|Array)(Not)?Containing$/.test(String(matcher));
}

/**
 * Returns the value that a pattern expects: the argument of `objectContaining` or
 * `arrayContaining`, undefined for negated and other matchers, and otherwise the pattern itself.
 */
export function unwrapMatcher(pattern: unknown): unknown {
  if (!isMatcher(pattern)) return pattern;
  return /^(Object|Array)Containing$/.test(String(pattern)) ? pattern.sample : undefined;
}

/** Calls `toJSON`, so that a Date, for example, becomes the string that `produce` writes. */
export function applyToJson(value: unknown): unknown {
  return !isStringOrBytes(value) && hasMethod(value, 'toJSON') ? value.toJSON() : value;
}

/** Whether `produce` writes the value as it is, and not as JSON. */
export function isStringOrBytes(value: unknown): value is string | Uint8Array {
  return typeof value === 'string' || types.isUint8Array(value);
}

/** Recognizes an object by a method, which also works for those from a test runner's sandbox. */
export function hasMethod<Name extends string>(
  value: unknown,
  name: Name,
): value is Record<Name, () => unknown> {
  return typeof (value as Record<Name, unknown> | null | undefined)?.[name] === 'function';
}

/**
 * The fields in the option `where`, and how a message differs from them. A pattern that matched
 * everything or nothing by mistake would let a wrong test pass. So each kind of value either has a
 * meaning here, or is rejected.
 */

import { isUtf8 } from 'node:buffer';
import { inspect, types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { kindOfStrings, typesAt, type ValueType } from '../../base/value-types';
import {
  check,
  checkFields,
  DEFINED,
  integer,
  isObject,
  MILLISECONDS,
  type Rule,
  rule,
} from './arguments';
import { fieldsOf, isNumber, isSameLogicalValue, type ReadMessage } from './decoded';
import { parseWithBigInts } from './exact-json';
import type { Decoding, Message, MessagePattern, MessagePosition } from './types';

/** The protocol of `expect.any(String)` and the like in Jest, Vitest and Playwright. */
interface AsymmetricMatcher {
  asymmetricMatch(actual: unknown): boolean;
  getExpectedType?(): string;
  readonly sample?: unknown;
  readonly inverse?: boolean;
}

export interface Difference {
  /** For example `value.items[0].price`. */
  readonly path: string;
  readonly expected: unknown;
  readonly actual: unknown;
  /** The pattern is for JSON, but `actual` is a string that cannot be parsed. */
  readonly isNotJson?: true;
  /** Why `actual` cannot be decoded. It is then unknown whether its fields match. */
  readonly problem?: string;
}

type Content = Buffer | null | undefined;

const MAX_DEPTH = 100;
const JSON_TYPES = ['object', 'array', 'number', 'boolean'];

export const isMatcher = (value: unknown): value is AsymmetricMatcher =>
  typeof (value as Partial<AsymmetricMatcher> | null)?.asymmetricMatch === 'function';
const hasParts = (matcher: AsymmetricMatcher) =>
  /^(Object|Array)(Not)?Containing$/.test(String(matcher));
const isText = (value: unknown): value is string | Uint8Array =>
  typeof value === 'string' || types.isUint8Array(value);

/** Calls `toJSON`, so that a Date, for example, becomes the string that `produce` writes. */
export const applyToJson = (value: unknown): unknown =>
  !isText(value) && typeof (value as Date | null)?.toJSON === 'function'
    ? (value as Date).toJSON()
    : value;

const orMatcher =
  (valid: Rule): Rule =>
  (value) =>
    isMatcher(value) ? undefined : valid(value);
const ANYTHING: Rule = () => undefined;
const FIELDS = {
  key: ANYTHING,
  value: ANYTHING,
  headers: rule("an object like { trace: 'x' }", isObject),
  partition: orMatcher(integer(0)),
  offset: orMatcher(integer(0)),
  timestamp: orMatcher(MILLISECONDS),
};
const EXACT_NUMBER = rule(
  'a number below 2^53, a bigint, or a string or RegExp that matches the whole value',
  (value) => typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER,
);
/** `toJSON` returns null for an invalid Date. */
const VALID_DATE = rule('a valid Date', (date) => applyToJson(date) !== null);
const FIELDS_OF_JSON = rule(
  'a string, a Buffer, a JSON value, a RegExp or a matcher like expect.any(String)',
  // An instance of a class may keep all its fields private. It would then match every object.
  (value) =>
    isObject(value) &&
    (Object.keys(value).length > 0 || (value.constructor?.name ?? 'Object') === 'Object'),
);

const anyOf = (...classes: string[]): Rule =>
  rule(`expect.any() of one of ${classes.join(', ')}`, (given) =>
    classes.includes((given as { readonly name: string }).name),
  );
const JSON_CLASSES = ['String', 'Number', 'Boolean', 'Object', 'Array'];
const JSON_CLASS = anyOf(...JSON_CLASSES);
const CONTENT_CLASS = anyOf(...JSON_CLASSES, 'Buffer', 'Uint8Array');
/** A matcher compares by the rules of its test runner. For them, a Date never equals a string. */
const IN_MATCHER = rule(
  'a plain JSON value inside a matcher (write the fields without the matcher)',
  (value) =>
    Object.is(applyToJson(value), value) &&
    typeof value !== 'bigint' &&
    !types.isRegExp(value) &&
    !types.isUint8Array(value),
);

/** Throws a TypeError if the pattern has a part that cannot be compared. */
export function checkPattern(method: string, pattern: MessagePattern): void {
  if (isMatcher(pattern)) {
    throw new ArgumentError(
      `${method}: where cannot be a matcher as a whole. ` +
        "Pass the fields, like { key: 'a', value: expect.objectContaining({ paid: true }) }.",
    );
  }
  checkFields(method, 'where', pattern, FIELDS);
  const checkPart = (path: string, given: unknown, depth: number, isInMatcher = false): void => {
    if (depth > MAX_DEPTH)
      throw new ArgumentError(`${method}: where is too deep, or contains itself.`);
    if (isMatcher(given)) {
      const [kind, { sample }] = [String(given), given];
      const isInJson = isInMatcher || /^where\.(key|value)[.[]/.test(path);
      if (kind === 'Any') check(method, path, sample, isInJson ? JSON_CLASS : CONTENT_CLASS);
      if (hasParts(given)) checkPart(path, sample, depth + 1, true);
      return;
    }
    if (isInMatcher) check(method, path, given, IN_MATCHER);
    if (types.isRegExp(given)) return;
    if (types.isDate(given)) check(method, path, given, VALID_DATE);
    const part = applyToJson(given);
    check(method, path, part, DEFINED);
    if (part === null || typeof part === 'boolean' || typeof part === 'bigint') return;
    if (isText(part)) return;
    if (typeof part === 'number') {
      check(method, path, part, EXACT_NUMBER);
    } else if (Array.isArray(part)) {
      for (const [index, item] of part.entries())
        checkPart(`${path}[${index}]`, item, depth + 1, isInMatcher);
    } else {
      check(method, path, part, FIELDS_OF_JSON);
      for (const [name, field] of Object.entries(part as object)) {
        checkPart(`${path}.${name}`, field, depth + 1, isInMatcher);
      }
    }
  };
  checkPart('where', pattern, 0);
}

/** Empty if the message matches. `as` is the test's option, if it set one. */
export function differences(message: ReadMessage, pattern: MessagePattern, as?: Decoding) {
  const asText = as === 'json' ? 'string' : as;
  return Object.entries(pattern).flatMap(([name, expected]): Difference[] => {
    if (name === 'key') return comparePart(name, message, expected, asText);
    if (name === 'value') return comparePart(name, message, expected, as);
    if (name === 'headers') return compareHeaders(message.headers, expected as object, asText);
    return compare(name, message[name as keyof Message], expected);
  });
}

/** A key or a value with a schema id stands for its fields, unless the pattern is for bytes. */
function comparePart(path: 'key' | 'value', message: ReadMessage, given: unknown, as?: Decoding) {
  const [bytes, decoded, expected] = [message[path], message.decoded?.[path], applyToJson(given)];
  if (decoded === undefined || expected === null) return compareBytes(path, bytes, given, as);
  const kind = kindOf(expected, as);
  const isForBytes = kind === 'bytes' || (kind === 'text' && as === 'base64');
  if ('problem' in decoded) {
    const { problem } = decoded;
    const ofBytes = compareBytes(path, bytes, given, as);
    // A binary key may only look as if it had an id, so a RegExp still finds a string in it.
    const isDecided = isForBytes || (kind === 'text' && ofBytes.length === 0);
    return isDecided ? ofBytes : [{ path, expected, actual: bytes, problem }];
  }
  const fields = fieldsOf(decoded.json);
  if (isForBytes) {
    // The schema can be just `bytes`.
    const isInside = isText(fields) && isMatch(fields, expected);
    return isInside ? [] : compareBytes(path, bytes, given, as);
  }
  const isForText = kind === 'text' && typeof fields !== 'string' && !isAnyMatcher(expected);
  if (isForText) return compare(path, decoded.json, expected);
  return compare(path, fields, expected, [decoded.type]);
}

/** A header with several values matches if one of them does. An array stands for all of them. */
function compareHeaders(headers: Message['headers'], pattern: object, as?: Decoding): Difference[] {
  const strings = (value: Content | Content[]): unknown =>
    Array.isArray(value)
      ? value.map(strings)
      : value && (as === 'base64' ? textOf(value, as) : stringOrBytes(value));
  if (isMatcher(pattern)) {
    const entries = Object.entries(headers).map(([name, value]) => [name, strings(value)]);
    return compare('headers', Object.fromEntries(entries), pattern);
  }
  return Object.entries(pattern).flatMap(([name, expected]) => {
    const path = `headers.${name}`;
    const values = [Object.hasOwn(headers, name) ? headers[name] : undefined].flat();
    if (isMatcher(expected) && expected.getExpectedType?.() === 'array') {
      return compare(path, strings(values), expected);
    }
    if (!Array.isArray(expected)) {
      const all = values.map((value) => compareBytes(path, value, expected, as));
      return all.some(({ length }) => length === 0) ? [] : all.flat();
    }
    if (values.length !== expected.length) return [{ path, expected, actual: strings(values) }];
    return values.flatMap((value, at) => compareBytes(`${path}[${at}]`, value, expected[at], as));
  });
}

const textOf = (bytes: Buffer, as?: Decoding): string =>
  bytes.toString(as === 'base64' ? 'base64' : 'utf8');

/** The pattern decides whether the bytes are compared as they are, as a string, or as JSON. */
function compareBytes(path: string, bytes: Content, given: unknown, as?: Decoding): Difference[] {
  const expected = applyToJson(given);
  if (bytes === null || bytes === undefined) return compare(path, bytes, expected);
  const kind = kindOf(expected, as);
  if (kind === 'bytes') return compare(path, bytes, expected);
  const text = textOf(bytes, as);
  if (as !== 'base64' && !isUtf8(bytes)) {
    // A RegExp may still find a string among the bytes.
    if (kind === 'text' && isMatch(text, expected)) return [];
    return [{ path, expected, actual: bytes, ...(kind === 'json' && { isNotJson: true }) }];
  }
  if (kind === 'text' && as !== 'json') return compare(path, text, expected);
  let parsed: unknown;
  try {
    parsed = (hasBigInt(expected) ? parseWithBigInts : JSON.parse)(bytes.toString());
  } catch {
    if (kind === 'text') return compare(path, text, expected);
    return [{ path, expected, actual: text, isNotJson: true }];
  }
  // A pattern for a string never equals an object or a number, so it stands for their text.
  const isForText = kind === 'text' && typeof parsed !== 'string' && !isAnyMatcher(expected);
  return compare(path, isForText ? text : parsed, expected);
}

/** Such a matcher checks the type of the parsed value. */
export const isAnyMatcher = (value: unknown): boolean =>
  isMatcher(value) && String(value) === 'Any';

const hasBigInt = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !isMatcher(value)
    ? Object.values(value).some(hasBigInt)
    : typeof value === 'bigint';

export function kindOf(expected: unknown, as?: Decoding): 'bytes' | 'text' | 'json' {
  if (types.isUint8Array(expected)) return 'bytes';
  // Null is a tombstone, and never the JSON text `null`.
  if (expected === null || typeof expected === 'string' || types.isRegExp(expected)) return 'text';
  if (!isMatcher(expected)) return 'json';
  const type = expected.getExpectedType?.() ?? 'any';
  if (type === 'string') return 'text';
  if (JSON_TYPES.includes(type.toLowerCase())) return 'json';
  if (type === 'Buffer' || type === 'Uint8Array' || as === 'buffer') return 'bytes';
  return as === 'json' ? 'json' : 'text';
}

export const isMatch = (value: unknown, pattern: unknown, schema?: readonly ValueType[]): boolean =>
  compare('', value, pattern, schema).length === 0;

/** Objects may have more fields than expected. Arrays must have the same length. */
function compare(
  path: string,
  actual: unknown,
  given: unknown,
  schema: readonly ValueType[] = [],
): Difference[] {
  const expected = applyToJson(given);
  const unless = (isEqual: boolean) => (isEqual ? [] : [{ path, expected, actual }]);
  const kind = typeof actual === 'string' ? kindOfStrings(schema) : undefined;
  if (isSameLogicalValue(kind, actual, expected)) return [];
  if (isMatcher(expected)) {
    if (schema.length > 0 && hasParts(expected)) {
      const sample = { value: bySchema(expected.sample, schema) };
      return unless(Object.create(expected, { sample }).asymmetricMatch(actual));
    }
    const isOtherNumber =
      expected.getExpectedType?.() === 'number' && (isNumber(actual) || kind === 'decimal');
    return unless(expected.asymmetricMatch(isOtherNumber ? Number(actual) : actual));
  }
  if (types.isRegExp(expected)) {
    // Unlike `test`, `search` does not depend on the previous match of a RegExp with the flag g.
    const hasText = typeof actual === 'string' || isNumber(actual);
    return unless(hasText && String(actual).search(expected) >= 0);
  }
  if (types.isUint8Array(expected)) {
    return unless(isText(actual) && Buffer.from(actual).equals(expected));
  }
  if (typeof expected === 'bigint' && Number.isSafeInteger(actual)) {
    return unless(BigInt(actual as number) === expected);
  }
  if (Array.isArray(expected) && Array.isArray(actual) && actual.length === expected.length) {
    return expected.flatMap((item, index) =>
      compare(`${path}[${index}]`, actual[index], item, typesAt(schema, index)),
    );
  }
  if (!isObject(expected) || !isObject(actual)) return unless(actual === expected);
  return Object.entries(expected).flatMap(([name, field]) =>
    compare(
      `${path}.${name}`,
      Object.hasOwn(actual, name) ? actual[name] : undefined,
      field,
      typesAt(schema, name),
    ),
  );
}

/**
 * For a matcher with parts. Its test runner still compares objects and arrays, but it would not
 * know that 12.5 is the decimal '12.50'. So each plain value becomes a matcher that calls
 * `compare`.
 */
function bySchema(part: unknown, schema: readonly ValueType[]): unknown {
  if (Array.isArray(part)) return part.map((item, at) => bySchema(item, typesAt(schema, at)));
  if (isMatcher(part) || !isObject(part)) {
    return { asymmetricMatch: (actual: unknown) => isMatch(actual, part, schema) };
  }
  return Object.fromEntries(
    Object.entries(part).map(([name, field]) => [name, bySchema(field, typesAt(schema, name))]),
  );
}

/** Returns a string if the bytes are valid UTF-8, and otherwise the bytes. */
export const stringOrBytes = (bytes: Buffer): string | Buffer =>
  isUtf8(bytes) ? String(bytes) : bytes;

export const positionOf = (topic: string, { partition, offset }: MessagePosition): string =>
  `offset ${offset} of ${topic}-${partition}`;

export const describeDecodeFailure = (
  topic: string,
  message: MessagePosition,
  part: string,
  why: string,
) => `${part} at ${positionOf(topic, message)} cannot be decoded. ${why.replace(/\.$/, '')}`;

/** One line, short enough for an error. */
export function formatValue(value: unknown): string {
  if (isMatcher(value)) {
    const { sample } = value;
    if (sample === undefined) return String(value);
    return `${String(value)}(${typeof sample === 'function' ? sample.name : formatValue(sample)})`;
  }
  const limits = { depth: 4, maxArrayLength: 10, maxStringLength: 200, breakLength: Infinity };
  return inspect(value, { ...limits, compact: true }).slice(0, 500);
}

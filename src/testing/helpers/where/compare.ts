/**
 * Compares a message with the pattern in the option `where`. The result lists the differences, so
 * that a failed wait can show how close each message came.
 *
 * Where a function has both, `pattern` is what the test wrote, and `expected` is its JSON value.
 */
import { isUtf8 } from 'node:buffer';
import { types } from 'node:util';
import { invariant } from '../../../base/invariant';
import { kindOfStrings, typesAt, type ValueType } from '../../../base/value-types';
import type { Part } from '../../../tools/schemas/frame';
import { isObject } from '../arguments';
import { toStringIfUtf8, toText } from '../contents';
import { isNumber, isSameLogicalValue, parseDecodedJson, type ReadMessage } from '../decoded';
import { parseWithBigInts } from '../exact-json';
import { mapValues } from '../map-values';
import type { Decoding, Message, MessagePattern } from '../types';
import {
  type AsymmetricMatcher,
  applyToJson,
  chooseComparison,
  isAnyMatcher,
  isContainingMatcher,
  isMatcher,
  isStringOrBytes,
} from './patterns';

/** One place in which a message does not match a pattern. */
export interface Difference {
  /** For example `value.items[0].price`. */
  readonly path: string;
  readonly expected: unknown;
  readonly actual: unknown;
  /** The pattern is for JSON, but `actual` cannot be parsed. */
  readonly isNotJson?: boolean;
  /** Why `actual` cannot be decoded with its schema. It is then unknown whether it matches. */
  readonly decodeProblem?: string;
}

/** A key, a value or a header. It is undefined if the message lacks the header. */
type Content = Buffer | null | undefined;

/**
 * Lists the differences between a message and a pattern, and so returns nothing for a match.
 * `decoding` is the option `as`, if the test has set it.
 */
export function findDifferences(
  message: ReadMessage,
  pattern: MessagePattern,
  decoding: Decoding | undefined,
): Difference[] {
  // `as: 'json'` parses only the value.
  const textDecoding = decoding === 'json' ? 'string' : decoding;
  return Object.entries(pattern).flatMap(([name, expected]) => {
    switch (name) {
      case 'key':
        return compareKeyOrValue(name, message, expected, textDecoding);
      case 'value':
        return compareKeyOrValue(name, message, expected, decoding);
      case 'headers':
        invariant(isObject(expected), 'checkPattern requires an object for the headers');
        return compareHeaders(message.headers, expected, textDecoding);
      default:
        // `checkPattern` leaves only the numbers `partition`, `offset` and `timestamp`.
        return compareValue(name, message[name as keyof Message], expected);
    }
  });
}

/** Whether a parsed value matches. With `schemas`, decimals and times match in any notation. */
export function isMatch(value: unknown, pattern: unknown, schemas?: readonly ValueType[]): boolean {
  return compareValue('', value, pattern, schemas).length === 0;
}

/** Compares the decoded fields if there is a schema id, unless the pattern is for bytes. */
function compareKeyOrValue(
  part: Part,
  message: ReadMessage,
  pattern: unknown,
  decoding: Decoding | undefined,
): Difference[] {
  const bytes = message[part];
  const decoded = message.decoded?.[part];
  const expected = applyToJson(pattern);
  const compareWithoutSchema = () => compareContent(part, bytes, pattern, decoding);
  if (decoded === undefined || expected === null) return compareWithoutSchema();

  const comparison = chooseComparison(expected, decoding);
  const isForBytes = comparison === 'bytes' || (comparison === 'text' && decoding === 'base64');
  if ('problem' in decoded) {
    const differences = compareWithoutSchema();
    // A binary key may only look as if it had a schema id, so a match of its text counts.
    if (isForBytes || (comparison === 'text' && differences.length === 0)) return differences;
    return [{ path: part, expected, actual: bytes, decodeProblem: decoded.problem }];
  }

  const fields = parseDecodedJson(decoded.json);
  if (isForBytes) {
    // The whole schema can be `bytes`. The pattern may then mean the bytes after decoding.
    return isStringOrBytes(fields) && isMatch(fields, expected) ? [] : compareWithoutSchema();
  }
  if (comparison === 'text' && isForJsonText(fields, expected)) {
    return compareValue(part, decoded.json, expected);
  }
  return compareValue(part, fields, expected, [decoded.type]);
}

/**
 * Whether a string pattern applies to the JSON text, because the parsed value is not a string.
 * `expect.any(String)` is an exception, since it would match every JSON text.
 */
function isForJsonText(parsedValue: unknown, stringPattern: unknown): boolean {
  return typeof parsedValue !== 'string' && !isAnyMatcher(stringPattern);
}

function compareHeaders(
  headers: Message['headers'],
  pattern: Readonly<Record<string, unknown>>,
  decoding: Decoding | undefined,
): Difference[] {
  if (isMatcher(pattern)) {
    const decodedHeaders = mapValues(headers, (header) => decodeHeader(header, decoding));
    return compareValue('headers', decodedHeaders, pattern);
  }
  return Object.entries(pattern).flatMap(([name, expected]) => {
    const header = getOwnField(headers, name);
    const values = Array.isArray(header) ? header : [header];
    return compareHeader(`headers.${name}`, values, expected, decoding);
  });
}

/** An array is compared with all values of a header. Another pattern must match one of them. */
function compareHeader(
  path: string,
  values: Content[],
  expected: unknown,
  decoding: Decoding | undefined,
): Difference[] {
  if (isMatcher(expected) && expected.getExpectedType?.() === 'array') {
    return compareValue(path, decodeHeader(values, decoding), expected);
  }
  if (!Array.isArray(expected)) {
    const results = values.map((value) => compareContent(path, value, expected, decoding));
    return results.some((differences) => differences.length === 0) ? [] : results.flat();
  }
  if (values.length !== expected.length) {
    return [{ path, expected, actual: decodeHeader(values, decoding) }];
  }
  return values.flatMap((value, index) =>
    compareContent(`${path}[${index}]`, value, expected[index], decoding),
  );
}

function decodeHeader(header: Content | Content[], decoding: Decoding | undefined): unknown {
  if (Array.isArray(header)) return header.map((value) => decodeHeader(value, decoding));
  if (header === null || header === undefined) return header;
  return decoding === 'base64' ? header.toString('base64') : toStringIfUtf8(header);
}

/** Compares bytes as they are, as a string, or as JSON, depending on the pattern. */
function compareContent(
  path: string,
  bytes: Content,
  pattern: unknown,
  decoding: Decoding | undefined,
): Difference[] {
  const expected = applyToJson(pattern);
  if (bytes === null || bytes === undefined) return compareValue(path, bytes, expected);
  const comparison = chooseComparison(expected, decoding);
  if (comparison === 'bytes') return compareValue(path, bytes, expected);

  const text = toText(bytes, decoding);
  if (decoding !== 'base64' && !isUtf8(bytes)) {
    // A RegExp may still find a string among the bytes.
    if (comparison === 'text' && isMatch(text, expected)) return [];
    return [{ path, expected, actual: bytes, isNotJson: comparison === 'json' }];
  }
  if (comparison === 'text' && decoding !== 'json') return compareValue(path, text, expected);

  // With `as: 'json'`, a string pattern gets here too, so that 'tea' matches the JSON `"tea"`.
  let parsedValue: unknown;
  try {
    const json = bytes.toString();
    parsedValue = hasBigInt(expected) ? parseWithBigInts(json) : JSON.parse(json);
  } catch {
    // A message that is not JSON is no error, but only a pattern for text can match it.
    if (comparison === 'text') return compareValue(path, text, expected);
    return [{ path, expected, actual: text, isNotJson: true }];
  }
  const isForText = comparison === 'text' && isForJsonText(parsedValue, expected);
  return compareValue(path, isForText ? text : parsedValue, expected);
}

function hasBigInt(pattern: unknown): boolean {
  if (typeof pattern === 'bigint') return true;
  if (typeof pattern !== 'object' || pattern === null || isMatcher(pattern)) return false;
  return Object.values(pattern).some(hasBigInt);
}

/** Compares recursively. Objects may have extra fields, but arrays must have the same length. */
function compareValue(
  path: string,
  actual: unknown,
  pattern: unknown,
  schemas: readonly ValueType[] = [],
): Difference[] {
  const expected = applyToJson(pattern);
  if (Array.isArray(expected) && Array.isArray(actual) && actual.length === expected.length) {
    return expected.flatMap((item, index) =>
      compareValue(`${path}[${index}]`, actual[index], item, typesAt(schemas, index)),
    );
  }
  if (isObject(expected) && isObject(actual) && !isMatcher(expected)) {
    return Object.entries(expected).flatMap(([name, field]) =>
      compareValue(`${path}.${name}`, getOwnField(actual, name), field, typesAt(schemas, name)),
    );
  }
  return isLeafMatch(actual, expected, schemas) ? [] : [{ path, expected, actual }];
}

function isLeafMatch(actual: unknown, expected: unknown, schemas: readonly ValueType[]): boolean {
  const stringKind = typeof actual === 'string' ? kindOfStrings(schemas) : undefined;
  if (isSameLogicalValue(stringKind, actual, expected)) return true;

  if (isMatcher(expected)) {
    if (schemas.length > 0 && isContainingMatcher(expected)) {
      return bindMatcherToSchemas(expected, schemas).asymmetricMatch(actual);
    }
    // A matcher for numbers knows neither bigints nor decimals, which are strings.
    const isNumeric = isNumber(actual) || stringKind === 'decimal';
    const needsNumber = isNumeric && expected.getExpectedType?.() === 'number';
    return expected.asymmetricMatch(needsNumber ? Number(actual) : actual);
  }
  if (types.isRegExp(expected)) {
    const hasText = typeof actual === 'string' || isNumber(actual);
    // Unlike `test`, `search` does not depend on the previous match of a RegExp with the flag g.
    return hasText && String(actual).search(expected) >= 0;
  }
  if (types.isUint8Array(expected)) {
    return isStringOrBytes(actual) && Buffer.from(actual).equals(expected);
  }
  if (typeof expected === 'bigint' && typeof actual === 'number') {
    return Number.isSafeInteger(actual) && BigInt(actual) === expected;
  }
  return actual === expected;
}

/**
 * Copies a matcher like `objectContaining`. Its test runner still compares objects and arrays, but
 * would not know that 12.5 is the decimal '12.50'. So each leaf becomes a matcher that does.
 */
function bindMatcherToSchemas(
  matcher: AsymmetricMatcher,
  schemas: readonly ValueType[],
): AsymmetricMatcher {
  return Object.create(matcher, { sample: { value: wrapLeaves(matcher.sample, schemas) } });
}

function wrapLeaves(sample: unknown, schemas: readonly ValueType[]): unknown {
  if (Array.isArray(sample)) {
    return sample.map((item, index) => wrapLeaves(item, typesAt(schemas, index)));
  }
  if (isMatcher(sample) || !isObject(sample)) {
    return { asymmetricMatch: (actual: unknown) => isMatch(actual, sample, schemas) };
  }
  return mapValues(sample, (field, name) => wrapLeaves(field, typesAt(schemas, name)));
}

function getOwnField<Value>(
  object: Readonly<Record<string, Value>>,
  name: string,
): Value | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}

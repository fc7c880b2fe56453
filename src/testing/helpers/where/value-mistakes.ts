/**
 * Finds mistakes in a `where` pattern for messages without a schema. The only evidence is what the
 * messages contain: if each `total` is a number, the pattern `{ total: '15' }` is a mistake.
 */
import { types } from 'node:util';
import { finding, flatMapping, mapping } from '../../../base/steps';
import { numberOf } from '../../../base/value-types';
import { isObject } from '../arguments';
import { isBinary } from '../contents';
import { formatValue } from '../format';
import { unwrapMatcher } from './patterns';
import {
  collectFieldNames,
  describeMismatch,
  type FieldContext,
  findFirstMistake,
  type MistakeSearch,
  tryParseJson,
  warnOfTypo,
} from './search';

type Scalar = string | number | boolean;

const TIME_KINDS = ['timestamp', 'local timestamp', 'date'] as const;

/** Searches a pattern, at all levels, for a type or a notation that the messages do not use. */
export function* findValueMistake(pattern: unknown, context: FieldContext): MistakeSearch {
  const sample = unwrapMatcher(pattern);
  const expected = types.isDate(sample) ? sample.toJSON() : sample;
  const values = context.values.filter((value) => value !== undefined && value !== null);
  const isSearchable = isScalar(expected) || isObject(expected) || Array.isArray(expected);
  if (values.length === 0 || !isSearchable) return undefined;

  const field = { ...context, values };
  if (typeof expected === 'string') {
    const mistake = yield* findTimeMistake(expected, field);
    if (mistake !== undefined) return mistake;
  }
  if (values.every(Buffer.isBuffer)) return yield* findBytesMistake(expected, values, field);
  if (Array.isArray(expected)) return yield* findItemMistake(expected, field);
  if (values.every(Array.isArray)) return `${field.path} is an array in each message`;
  if (isObject(expected)) return yield* findPropertyMistake(expected, field);
  return yield* findTypeMistake(expected, field);
}

/**
 * Finds the expected time in another notation. Without a schema that declares a time, a Date only
 * matches its text in JSON. The packages for other languages send their times in that form.
 */
export function* findTimeMistake(expected: string, { path, values }: FieldContext): MistakeSearch {
  // `numberOf` returns the number as text, which is empty for a string of another kind.
  const expectedSeconds = numberOf('timestamp', expected);
  const isTimestamp = expectedSeconds !== '';
  if (!isTimestamp) return undefined;

  const readText = (value: unknown) =>
    typeof value === 'string' || Buffer.isBuffer(value) ? String(value) : '';
  const exactMatch = yield* finding(values, (value) => readText(value) === expected);
  if (exactMatch !== undefined) return undefined;

  const isSameTime = (value: unknown) =>
    value === Date.parse(expected) ||
    TIME_KINDS.some((kind) => numberOf(kind, readText(value)) === expectedSeconds);
  const sameTime = yield* finding(values, isSameTime);
  return sameTime === undefined ? undefined : describeMismatch(path, sameTime, expected);
}

/** Searches whole keys, values or headers, which are not parsed yet. */
function* findBytesMistake(
  expected: unknown,
  buffers: readonly Buffer[],
  { path, warn }: FieldContext,
): MistakeSearch {
  const expectsText = isScalar(expected) && !isBinary(Buffer.from(String(expected)));
  if (expectsText) {
    const textBuffer = yield* finding(buffers, (bytes) => !isBinary(bytes));
    if (textBuffer === undefined) {
      const example = formatValue(buffers[0]);
      return `each ${path} is binary, for example ${example}. Compare it with bytes`;
    }
  }
  if (typeof expected !== 'string') {
    const values = yield* mapping(buffers, tryParseJson);
    return yield* findValueMistake(expected, { path, values, warn });
  }

  const texts = yield* mapping(buffers, String);
  const quotedText = JSON.stringify(expected);
  const lacksQuotes = texts.includes(quotedText) && !texts.includes(expected);
  return lacksQuotes ? `a ${path} is ${quotedText}, with the quotes` : undefined;
}

function* findItemMistake(
  expected: readonly unknown[],
  { path, values, warn }: FieldContext,
): MistakeSearch {
  const items = yield* flatMapping(values.filter(Array.isArray), (array) => array);
  return yield* findFirstMistake(expected, (pattern, index) =>
    findValueMistake(pattern, { path: `${path}[${index}]`, values: items, warn }),
  );
}

function* findPropertyMistake(
  expected: Readonly<Record<string, unknown>>,
  { path, values, warn }: FieldContext,
): MistakeSearch {
  const objects = values.filter(isObject);
  const presentNames = yield* collectFieldNames(objects);
  const namesNotInPattern = presentNames.filter((name) => !Object.hasOwn(expected, name));

  return yield* findFirstMistake(Object.entries(expected), ([name, pattern]) => {
    const fieldPath = `${path}.${name}`;
    if (!presentNames.includes(name)) warnOfTypo(fieldPath, name, namesNotInPattern, warn);
    const fieldValues = objects.map((object) => object[name]);
    return findValueMistake(pattern, { path: fieldPath, values: fieldValues, warn });
  });
}

/** Finds a string where the messages have numbers or booleans, and the reverse. */
function* findTypeMistake(expected: Scalar, { path, values }: FieldContext): MistakeSearch {
  const type = typeof expected;
  if (values.some((value) => typeof value === type)) return undefined;

  // '15' is meant for a number, but 'unknown' may be a value that no message has so far.
  const example = yield* finding(values, (value) => {
    if (typeof value === 'object') return false;
    if (type === 'string') return typeof tryParseJson(expected) === typeof value;
    return typeof tryParseJson(value) === type;
  });
  if (example === undefined) return undefined;
  const actual = formatValue(example);
  return `${path} is ${actual} in a message, not the ${type} ${formatValue(expected)}`;
}

function isScalar(value: unknown): value is Scalar {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
}

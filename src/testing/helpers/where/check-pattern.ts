/**
 * Validates the object form of the option `where`. A pattern that matched everything or nothing by
 * mistake would let a wrong test pass, so this rejects each value that `compare.ts` cannot compare.
 */
import { types } from 'node:util';
import { ArgumentError } from '../../../base/argument-error';
import { invariant } from '../../../base/invariant';
import {
  check,
  checkFields,
  DEFINED,
  integer,
  isObject,
  MILLISECONDS,
  type OptionRules,
  type Rule,
  rule,
} from '../arguments';
import type { MessagePattern } from '../types';
import {
  type AsymmetricMatcher,
  applyToJson,
  isAnyMatcher,
  isContainingMatcher,
  isMatcher,
  isStringOrBytes,
} from './patterns';

/** Where a value is in the pattern. */
interface PatternLocation {
  /** The helper that received the pattern. */
  readonly method: string;
  /** For example `where.value.items[0]`. */
  readonly path: string;
  readonly depth: number;
  /** Whether the value is in the argument of a matcher like `objectContaining`. */
  readonly isInMatcher: boolean;
}

const MAX_DEPTH = 100;
const PATH_INSIDE_KEY_OR_VALUE = /^where\.(key|value)[.[]/;

const PATTERN_FIELDS: OptionRules<MessagePattern> = {
  key: true,
  value: true,
  headers: rule("an object like { trace: 'x' }", isObject),
  partition: allowMatcher(integer(0)),
  offset: allowMatcher(integer(0)),
  timestamp: allowMatcher(MILLISECONDS),
};
const EXACT_NUMBER = rule(
  'a number below 2^53, a bigint, or a string or RegExp that matches the whole value',
  (value) => typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER,
);
/** `toJSON` returns null for an invalid Date. */
const VALID_DATE = rule('a valid Date', (date) => applyToJson(date) !== null);
/** An instance of a class may keep all its fields private. It would then match every object. */
const COMPARABLE_OBJECT = rule(
  'a string, a Buffer, a JSON value, a RegExp or a matcher like expect.any(String)',
  (value) => {
    if (!isObject(value)) return false;
    const className = value.constructor?.name ?? 'Object';
    return className === 'Object' || Object.keys(value).length > 0;
  },
);
/** A matcher compares by the rules of its test runner. There, a Date never equals a string. */
const PLAIN_JSON = rule(
  'a plain JSON value inside a matcher (write the fields without the matcher)',
  (value) =>
    Object.is(applyToJson(value), value) &&
    typeof value !== 'bigint' &&
    !types.isRegExp(value) &&
    !types.isUint8Array(value),
);
const JSON_CLASS_NAMES = ['String', 'Number', 'Boolean', 'Object', 'Array'];
const JSON_CLASS = allowClasses(JSON_CLASS_NAMES);
const JSON_OR_BYTES_CLASS = allowClasses([...JSON_CLASS_NAMES, 'Buffer', 'Uint8Array']);

/** Validates a pattern at all levels. Throws ArgumentError with the path of an invalid value. */
export function checkPattern(method: string, pattern: MessagePattern): void {
  if (isMatcher(pattern)) {
    throw new ArgumentError(
      `${method}: where cannot be a matcher as a whole. ` +
        "Pass the fields, like { key: 'a', value: expect.objectContaining({ paid: true }) }.",
    );
  }
  checkFields(method, 'where', pattern, PATTERN_FIELDS);
  checkValue(pattern, { method, path: 'where', depth: 0, isInMatcher: false });
}

function checkValue(value: unknown, location: PatternLocation): void {
  const { method, path, depth, isInMatcher } = location;
  if (depth > MAX_DEPTH) {
    throw new ArgumentError(
      (language) => `${language.formatName(method)}: where is too deep, or contains itself.`,
    );
  }
  if (isMatcher(value)) {
    checkMatcher(value, location);
    return;
  }

  if (isInMatcher) check(method, path, value, PLAIN_JSON);
  if (types.isRegExp(value)) return;
  if (types.isDate(value)) check(method, path, value, VALID_DATE);
  checkLiteral(applyToJson(value), location);
}

function checkMatcher(matcher: AsymmetricMatcher, location: PatternLocation): void {
  const { method, path, depth, isInMatcher } = location;
  if (isAnyMatcher(matcher)) {
    // Parsed JSON contains no Buffers, so `expect.any(Buffer)` could never match there.
    const isInJson = isInMatcher || PATH_INSIDE_KEY_OR_VALUE.test(path);
    check(method, path, matcher.sample, isInJson ? JSON_CLASS : JSON_OR_BYTES_CLASS);
  }
  if (isContainingMatcher(matcher)) {
    checkValue(matcher.sample, { ...location, depth: depth + 1, isInMatcher: true });
  }
}

/** Validates a value that is neither a matcher nor a RegExp, and everything inside it. */
function checkLiteral(value: unknown, location: PatternLocation): void {
  const { method, path, depth } = location;
  check(method, path, value, DEFINED);
  if (value === null || typeof value === 'boolean' || typeof value === 'bigint') return;
  if (isStringOrBytes(value)) return;

  if (typeof value === 'number') {
    check(method, path, value, EXACT_NUMBER);
  } else if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      checkValue(item, { ...location, path: `${path}[${index}]`, depth: depth + 1 });
    }
  } else {
    check(method, path, value, COMPARABLE_OBJECT);
    invariant(isObject(value), 'the rule accepts only objects');
    for (const [name, field] of Object.entries(value)) {
      checkValue(field, { ...location, path: `${path}.${name}`, depth: depth + 1 });
    }
  }
}

function allowMatcher(valueRule: Rule): Rule {
  return (value) => (isMatcher(value) ? undefined : valueRule(value));
}

/** Creates a rule for the argument of `expect.any()`. */
function allowClasses(classNames: readonly string[]): Rule {
  return rule(
    `expect.any() of one of ${classNames.join(', ')}`,
    (value) => typeof value === 'function' && classNames.includes(value.name),
  );
}

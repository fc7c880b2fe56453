/**
 * Checks a value against the JSON Schema keywords that have no subschemas, which the specification
 * calls assertions. Numbers are compared exactly. `validate.ts` applies the other keywords.
 */
import {
  compareDecimals,
  type Decimal,
  fromInteger,
  isMultiple,
  parseDecimal,
  printDecimal,
  rescale,
} from '../decimal';
import { DataError } from '../format';
import { type Json, JsonNumber } from '../json';
import { createMismatchError, describeFieldPath, formatList } from '../values';
import { toCanonicalJson } from './equality';
import {
  getRawKeyword,
  isUpperLimit,
  LIMIT_TARGETS,
  type Limit,
  type LimitTarget,
  listTypes,
  type SchemaNode,
  type Type,
} from './nodes';

const COUNT_UNITS = {
  string: 'characters',
  object: 'fields',
  array: 'items',
  contains: 'items that fit "contains"',
};

/** Why a value does not fit. */
export interface Failure {
  /** The path of the field, such as `items[0].price`. */
  readonly path: string;
  /** Builds the error on demand, because most failures are in branches and never reported. */
  toError(): DataError;
}

/** Creates a failure. `describe` gets the subject of its sentence, such as `The field a.b`. */
export function createFailure(path: string, describe: (field: string) => string): Failure {
  return { path, toError: () => new DataError(describe(describeFieldPath(path))) };
}

/**
 * Checks `type`, `const`, `enum` and the keywords of strings and numbers, and returns the first
 * failure. Throws a DataError for a number whose exponent is too large to compute with.
 */
export function checkAssertions(node: SchemaNode, value: Json, path: string): Failure | undefined {
  const failure = checkType(node, value, path) ?? checkLiterals(node, value, path);
  if (failure) return failure;
  if (typeof value === 'string') return checkString(node, value, path);
  if (value instanceof JsonNumber) return checkNumber(node, value, path);
  return undefined;
}

/** Checks a number of characters, fields or items against the limits on `target`. */
export function checkCount(
  node: SchemaNode,
  target: keyof typeof COUNT_UNITS,
  count: number,
  path: string,
): Failure | undefined {
  const bound = describeViolatedLimit(node, target, fromInteger(count));
  if (bound === undefined) return undefined;
  const unit = COUNT_UNITS[target];
  return createFailure(path, (field) => `${field} must have ${bound} ${unit}, but has ${count}.`);
}

function checkType(node: SchemaNode, value: Json, path: string): Failure | undefined {
  if (node.type === undefined) return undefined;
  const types = listTypes(node);
  if (types.some((type) => hasType(value, type, path))) return undefined;
  return createMismatch(path, value, () => `of the type ${types.join(' or ')}`);
}

function hasType(value: Json, type: Type, path: string): boolean {
  if (value === null) return type === 'null';
  if (Array.isArray(value)) return type === 'array';
  // For strings, booleans and objects, `typeof` gives the same names as JSON Schema.
  if (!(value instanceof JsonNumber)) return type === typeof value;
  if (type === 'integer') return rescale(requireDecimal(value, path), 0) !== undefined;
  return type === 'number';
}

function checkLiterals(node: SchemaNode, value: Json, path: string): Failure | undefined {
  const { const: constant, enum: choices } = node;
  if (constant !== undefined && constant !== toCanonicalJson(value)) {
    return createMismatch(path, value, () => constant);
  }
  if (choices !== undefined && !choices.has(toCanonicalJson(value))) {
    return createMismatch(path, value, () => `one of ${formatList([...choices])}`);
  }
  return undefined;
}

function checkString(node: SchemaNode, value: string, path: string): Failure | undefined {
  // Counting code points copies the string, which most schemas do not need.
  if (node.limits.size > 0) {
    const failure = checkCount(node, 'string', [...value].length, path);
    if (failure) return failure;
  }

  const { pattern } = node;
  if (pattern === undefined || pattern.isFoundIn(value)) return undefined;
  return createMismatch(path, value, () => `a string with the pattern ${pattern.text}`);
}

function checkNumber(node: SchemaNode, value: JsonNumber, path: string): Failure | undefined {
  if (node.limits.size === 0 && node.multipleOf === undefined) return undefined;
  const decimal = requireDecimal(value, path);
  const bound = describeViolatedLimit(node, 'number', decimal);
  if (bound !== undefined) {
    return createFailure(
      path,
      (field) => `${field} must be ${bound}, but is ${printDecimal(decimal)}.`,
    );
  }

  const { multipleOf } = node;
  if (multipleOf === undefined || isMultiple(decimal, multipleOf)) return undefined;
  return createMismatch(path, value, () => `a multiple of ${printDecimal(multipleOf)}`);
}

function createMismatch(path: string, value: Json, describeExpected: () => string): Failure {
  return { path, toError: () => createMismatchError(path, describeExpected(), value) };
}

function requireDecimal(value: JsonNumber, path: string): Decimal {
  const decimal = parseDecimal(value.text);
  if (decimal !== undefined) return decimal;
  throw createMismatchError(path, 'a number with a smaller exponent', value);
}

/** Returns the first limit on `target` that `actual` violates, in words such as `at most 5`. */
function describeViolatedLimit(
  node: SchemaNode,
  target: LimitTarget,
  actual: Decimal,
): string | undefined {
  for (const [keyword, limit] of node.limits) {
    if (LIMIT_TARGETS[keyword] !== target) continue;
    const order = compareDecimals(actual, limit);
    const isExclusive = isExclusiveLimit(node, keyword);
    if (isUpperLimit(keyword)) {
      if (isExclusive && order >= 0) return `less than ${printDecimal(limit)}`;
      if (order > 0) return `at most ${printDecimal(limit)}`;
    } else {
      if (isExclusive && order <= 0) return `more than ${printDecimal(limit)}`;
      if (order < 0) return `at least ${printDecimal(limit)}`;
    }
  }
  return undefined;
}

function isExclusiveLimit(node: SchemaNode, keyword: Limit): boolean {
  if (node.draft !== 4) return keyword.startsWith('exclusive');
  // Draft 4 has a flag beside `maximum` and `minimum` instead.
  if (keyword === 'maximum') return getRawKeyword(node, 'exclusiveMaximum') === true;
  return keyword === 'minimum' && getRawKeyword(node, 'exclusiveMinimum') === true;
}

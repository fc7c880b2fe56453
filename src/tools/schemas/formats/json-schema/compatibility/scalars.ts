/**
 * The compatibility rules for the JSON Schema keywords that have no subschemas: those of strings,
 * numbers and enums, and the limits of all types.
 */
import { invariant } from '../../../../../base/invariant';
import { type Decimal, isMultiple, printDecimal } from '../../decimal';
import { toJavaEqualityKey } from '../equality';
import {
  getRawKeyword,
  isUpperLimit,
  LIMIT_TARGETS,
  type Limit,
  type LimitTarget,
  type SchemaNode,
} from '../nodes';
import { type Findings, subtract, toErrorPrefix } from './finding';
import type { Shape } from './shapes';

/** An enum in a combination takes part in many comparisons, so its values are cached. */
const enumValueCache = new WeakMap<Shape, Set<string>>();

/** Compares the lengths and the patterns. Any change to a pattern counts as stricter. */
export function* compareStrings(reader: SchemaNode, writer: SchemaNode): Findings {
  yield* compareLimits(reader, writer, 'string');

  const readerPattern = reader.pattern?.text;
  const writerPattern = writer.pattern?.text;
  if (readerPattern === undefined || readerPattern === writerPattern) return;
  yield {
    errorType: writerPattern === undefined ? 'PATTERN_ADDED' : 'PATTERN_CHANGED',
    location: { schemaStep: 'pattern' },
    describe: (subject, roles) =>
      `${subject} has the pattern ${readerPattern} in ${roles.reader}, ` +
      `but ${writerPattern ?? 'none'} in ${roles.writer}.`,
  };
}

/** Compares two shapes that are each a `number` or an `integer`. */
export function* compareNumberShapes(reader: Shape, writer: Shape): Findings {
  yield* compareLimits(reader.node, writer.node, 'number');
  yield* compareDivisors(reader.node.multipleOf, writer.node.multipleOf);
  if (reader.kind === 'integer' && writer.kind === 'number') {
    yield {
      errorType: 'TYPE_NARROWED',
      describe: (subject, roles) =>
        `${subject} is integer in ${roles.reader}, but number in ${roles.writer}.`,
    };
  }
}

function* compareDivisors(reader: Decimal | undefined, writer: Decimal | undefined): Findings {
  if (reader === undefined) return;
  const errorType = classifyDivisorChange(reader, writer);
  if (errorType === undefined) return;
  yield {
    errorType,
    location: { schemaStep: 'multipleOf' },
    describe: (subject, roles) =>
      `${subject} has multipleOf ${printDecimal(reader)} in ${roles.reader}, ` +
      `but ${formatDecimalOrNone(writer)} in ${roles.writer}.`,
  };
}

/** Returns the error type for a change of `multipleOf`, or undefined if it is compatible. */
function classifyDivisorChange(reader: Decimal, writer: Decimal | undefined): string | undefined {
  if (writer === undefined) return 'MULTIPLE_OF_ADDED';
  // Confluent's registry uses `BigDecimal.equals`, for which the scale counts too.
  if (printDecimal(reader) === printDecimal(writer)) return undefined;

  // Confluent's registry divides ints. Where it would divide by zero, the exact numbers decide.
  const readerInt = toJavaInt(reader);
  const writerInt = toJavaInt(writer);
  if (writerInt === 0) {
    if (isMultiple(writer, reader)) return undefined;
    return isMultiple(reader, writer) ? 'MULTIPLE_OF_EXPANDED' : 'MULTIPLE_OF_CHANGED';
  }
  if (readerInt % writerInt === 0) return 'MULTIPLE_OF_EXPANDED';
  // A `readerInt` of zero has returned above, because zero is a multiple of any int.
  return writerInt % readerInt === 0 ? undefined : 'MULTIPLE_OF_CHANGED';
}

/** Compares two `enum`s or two `const`s. The reader must keep all values of the writer. */
export function* compareEnums(reader: Shape, writer: Shape): Findings {
  const readerValues = getEnumValues(reader);
  const writerValues = getEnumValues(writer);
  // One example is enough for the message.
  const [removedValue] = subtract(writerValues, readerValues);
  if (removedValue === undefined) return;

  const hasAddedValues = subtract(readerValues, writerValues).length > 0;
  yield {
    errorType: hasAddedValues ? 'ENUM_ARRAY_CHANGED' : 'ENUM_ARRAY_NARROWED',
    location: { schemaStep: reader.kind },
    describe: (subject, roles) =>
      `${subject} cannot be ${removedValue} in ${roles.reader}, but can be in ${roles.writer}.`,
  };
}

function getEnumValues(shape: Shape): Set<string> {
  const cachedValues = enumValueCache.get(shape);
  if (cachedValues !== undefined) return cachedValues;

  const json = getRawKeyword(shape.node, shape.kind);
  invariant(json !== undefined, 'a shape of the kind enum or const has that keyword');
  const literals = shape.kind === 'enum' && Array.isArray(json) ? json : [json];
  const values = new Set(literals.map(toJavaEqualityKey));
  enumValueCache.set(shape, values);
  return values;
}

/** Yields a violation for each limit on `target` that the reader has added or tightened. */
export function* compareLimits(
  reader: SchemaNode,
  writer: SchemaNode,
  target: LimitTarget,
): Findings {
  for (const [keyword, readerLimit] of reader.limits) {
    if (LIMIT_TARGETS[keyword] !== target) continue;
    const writerLimit = writer.limits.get(keyword);
    const change = classifyLimitChange(keyword, readerLimit, writerLimit);
    if (change === undefined) continue;
    yield {
      errorType: `${toErrorPrefix(keyword)}_${change}`,
      location: { schemaStep: keyword },
      describe: (subject, roles) =>
        `${subject} has ${keyword} ${printDecimal(readerLimit)} in ${roles.reader}, ` +
        `but ${formatDecimalOrNone(writerLimit)} in ${roles.writer}.`,
    };
  }
}

function classifyLimitChange(
  keyword: Limit,
  reader: Decimal,
  writer: Decimal | undefined,
): 'ADDED' | 'DECREASED' | 'INCREASED' | undefined {
  if (writer === undefined) return 'ADDED';
  // Confluent's registry compares the bounds of numbers as doubles, and counts as ints.
  const toNumber = LIMIT_TARGETS[keyword] === 'number' ? toDouble : toJavaInt;
  if (isUpperLimit(keyword)) return toNumber(reader) < toNumber(writer) ? 'DECREASED' : undefined;
  return toNumber(reader) > toNumber(writer) ? 'INCREASED' : undefined;
}

function toDouble(decimal: Decimal): number {
  return Number(printDecimal(decimal));
}

/** Drops the fraction and all but the low 32 bits, like Java's `BigDecimal.intValue()`. */
function toJavaInt({ unscaled, scale }: Decimal): number {
  const factor = 10n ** BigInt(Math.abs(scale));
  const integer = scale < 0 ? unscaled * factor : unscaled / factor;
  return Number(BigInt.asIntN(32, integer));
}

function formatDecimalOrNone(decimal: Decimal | undefined): string {
  return decimal === undefined ? 'none' : printDecimal(decimal);
}

/**
 * Finds mistakes in a `where` pattern for keys or values that have a schema. A pattern that none of
 * the schemas allows can never match, whatever the service writes.
 */
import { types } from 'node:util';
import { groupBy } from '../../../base/group-by';
import { finding, flatMapping, mapping, type Steps } from '../../../base/steps';
import {
  describeTypes,
  type Form,
  formsOf,
  kindOfStrings,
  typesAt,
  type ValueType,
} from '../../../base/value-types';
import type { Part } from '../../../tools/schemas/frame';
import { isObject } from '../arguments';
import { isNumber, isSameLogicalValue, parseDecodedJson, type ReadMessage } from '../decoded';
import { formatValue } from '../format';
import { isMatch } from './compare';
import { applyToJson, chooseComparison, isAnyMatcher, isMatcher, unwrapMatcher } from './patterns';
import { canMatchForm } from './schema-forms';
import {
  collectFieldNames,
  describeMismatch,
  type FieldContext,
  findFirstMistake,
  findSimilarName,
  isNonNullJson,
  type MistakeSearch,
  tryGuess,
  tryParseJson,
  type Warn,
  warnOfTypo,
} from './search';
import { findTimeMistake, findValueMistake } from './value-mistakes';

/** A key or a value that was decoded with its schema. */
interface DecodedRecord {
  readonly json: string;
  readonly type: ValueType;
}

interface SchemaContext extends FieldContext {
  /** The types that the schemas of the messages declare at `path`. */
  readonly schemas: readonly ValueType[];
}

/**
 * Finds a mistake in the pattern for a part that has a schema in at least one message. A conflict
 * with the schemas is only a warning if the pattern suits the topic's messages without a schema.
 */
export function* findDecodedMistake(
  part: Part,
  pattern: unknown,
  messages: readonly ReadMessage[],
  warn: Warn,
): MistakeSearch {
  if (!canSchemaRuleOut(pattern)) return undefined;

  const records = yield* collectRecords(messages, part);
  const schemas = [...new Set(records.map(({ type }) => type))];
  const parsedPattern = yield* parseIfJsonText(pattern, schemas);
  const expected = parsedPattern ?? pattern;
  if (parsedPattern !== undefined && !records.some(({ json }) => json === pattern)) {
    // A string matches only the exact JSON. Show that JSON if a record has the same fields.
    const record = yield* finding(records, ({ json, type }) =>
      isMatch(parseDecodedJson(json), expected, [type]),
    );
    if (record !== undefined) return describeMismatch(part, record.json, pattern);
  }

  // `findValueMistake` may receive these values, and it expects those of plain JSON.
  const values = yield* mapping(records, ({ json }) => JSON.parse(json));
  const mistake = yield* findSchemaMistake(expected, { path: part, schemas, values, warn });
  if (mistake === undefined) return undefined;

  // The pattern may be meant for the topic's messages without a schema.
  const schemalessValues = yield* collectSchemalessValues(messages, part, pattern);
  const isForSchema = yield* hasSchemaOnlyField(pattern, schemas, schemalessValues);
  if (schemalessValues.length === 0 || isForSchema) return mistake;
  const schemalessMistake = yield* findValueMistake(pattern, {
    path: part,
    values: schemalessValues,
    warn,
  });
  if (schemalessMistake === undefined) warn(mistake);
  return schemalessMistake;
}

/** False for patterns like a Buffer or a RegExp, which can match the bytes or the JSON text. */
function canSchemaRuleOut(pattern: unknown): boolean {
  const comparison = chooseComparison(pattern);
  if (comparison === 'text') return typeof pattern === 'string' || isAnyMatcher(pattern);
  return comparison === 'json';
}

function* collectRecords(messages: readonly ReadMessage[], part: Part): Steps<DecodedRecord[]> {
  const records: DecodedRecord[] = [];
  for (const message of messages) {
    const decoded = message.decoded?.[part];
    if (decoded !== undefined && 'json' in decoded) records.push(decoded);
    yield;
  }
  return records;
}

/** Parses a string that can only mean the JSON of a record. Returns undefined otherwise. */
function* parseIfJsonText(pattern: unknown, schemas: readonly ValueType[]): Steps<unknown> {
  if (typeof pattern !== 'string') return undefined;
  const forms = yield* flatMapping(schemas, formsOf);
  if (forms.some((form) => canMatchForm(form, pattern))) return undefined;

  const fields = tryGuess(() => parseDecodedJson(pattern));
  return typeof fields === 'string' || fields === null ? undefined : fields;
}

/** Lists the keys or values without a schema id with which the pattern can be compared. */
function* collectSchemalessValues(
  messages: readonly ReadMessage[],
  part: Part,
  pattern: unknown,
): Steps<Buffer[]> {
  const values: Buffer[] = [];
  for (const message of messages) {
    yield;
    const bytes = message[part];
    if (bytes === null || message.decoded?.[part] !== undefined) continue;
    if (typeof pattern === 'string' || isNonNullJson(bytes)) values.push(bytes);
  }
  return values;
}

/** Whether the pattern names a field that a schema allows, and that no schemaless value has. */
function* hasSchemaOnlyField(
  pattern: unknown,
  schemas: readonly ValueType[],
  schemalessValues: readonly Buffer[],
): Steps<boolean> {
  const expected = unwrapMatcher(pattern);
  if (!isObject(expected)) return false;
  const parsedValues = yield* mapping(schemalessValues, tryParseJson);
  const schemalessNames = yield* collectFieldNames(parsedValues.filter(isObject));
  return Object.keys(expected).some(
    (name) => !schemalessNames.includes(name) && typesAt(schemas, name).length > 0,
  );
}

/** Compares a pattern with the schemas, at all levels. */
function* findSchemaMistake(pattern: unknown, context: SchemaContext): MistakeSearch {
  const { path, schemas, values } = context;
  const forms = schemas.flatMap(formsOf);
  if (forms.some(({ kind }) => kind === 'any')) return yield* findValueMistake(pattern, context);

  const expected = applyToJson(unwrapMatcher(pattern) ?? pattern);
  if (!forms.some((form) => canMatchForm(form, expected))) {
    // A record can have values that its schema does not list, such as a new enum number.
    const match = yield* finding(values, (value) => isMatch(value, pattern));
    if (match !== undefined) return undefined;
    const scalarText = typeof expected === 'object' ? undefined : String(expected);
    const declaredType = describeTypes(schemas, scalarText);
    return `${path} is ${declaredType} in the schema, and never ${formatValue(expected)}`;
  }

  if (Array.isArray(expected)) return yield* findItemMistake(expected, context);
  if (isObject(expected) && !isMatcher(expected)) {
    return yield* findPropertyMistake(expected, context);
  }
  return yield* findNotationMistake(pattern, expected, context);
}

function* findItemMistake(
  expected: readonly unknown[],
  { path, schemas, values, warn }: SchemaContext,
): MistakeSearch {
  const items = yield* flatMapping(values.filter(Array.isArray), (array) => array);
  return yield* findFirstMistake(expected, (pattern, index) =>
    findSchemaMistake(pattern, {
      path: `${path}[${index}]`,
      schemas: typesAt(schemas, index),
      values: items,
      warn,
    }),
  );
}

function* findPropertyMistake(
  expected: Readonly<Record<string, unknown>>,
  { path, schemas, values, warn }: SchemaContext,
): MistakeSearch {
  const objects = values.filter(isObject);
  const declaredNames = listDeclaredNames(schemas);
  const presentNames = yield* collectFieldNames(objects);
  const isNotInPattern = (name: string) => !Object.hasOwn(expected, name);

  return yield* findFirstMistake(Object.entries(expected), function* ([name, pattern]) {
    const field: SchemaContext = {
      path: `${path}.${name}`,
      schemas: typesAt(schemas, name),
      values: objects.map((object) => object[name]),
      warn,
    };
    if (!declaredNames.includes(name) && !presentNames.includes(name)) {
      const similarName = findSimilarName(name, declaredNames.filter(isNotInPattern));
      if (similarName !== undefined) {
        return `no message has ${field.path}, and the schema has '${similarName}'`;
      }
      if (field.schemas.length === 0) {
        return `no message has ${field.path}: ${path} is ${describeTypes(schemas)} in the schema`;
      }
      warnOfTypo(field.path, name, presentNames.filter(isNotInPattern), warn);
    }
    return yield* findSchemaMistake(pattern, field);
  });
}

function listDeclaredNames(schemas: readonly ValueType[]): string[] {
  const records = schemas.flatMap(formsOf).filter((form) => form.kind === 'record');
  return records.flatMap(({ fields }) => fields.map(([name]) => name));
}

/**
 * Finds the expected number or time in a notation that the comparison treats as different.
 * `pattern` is what the test wrote, such as a Date, and `expected` is its JSON value.
 */
function* findNotationMistake(
  pattern: unknown,
  expected: unknown,
  context: SchemaContext,
): MistakeSearch {
  const { path, schemas, values } = context;
  if (values.includes(expected)) return undefined;
  const isEqualAs = (kinds: readonly (Form['kind'] | undefined)[], value: unknown) =>
    kinds.some((kind) => isSameLogicalValue(kind, value, expected));

  // It is no mistake if the real comparison accepts a value. That uses one kind for each schema
  // version, whose types share a `table`, and compares a union with a string as plain strings.
  const versions = groupBy(schemas, ({ table }) => table).values();
  const comparedKinds = [...new Set(Array.from(versions, kindOfStrings))];
  const match = yield* finding(values, (value) => isEqualAs(comparedKinds, value));
  if (match !== undefined) return undefined;

  // A value that is equal only as another declared kind, or without its quotes, was likely meant.
  const declaredKinds = [...new Set(schemas.flatMap(formsOf).map(({ kind }) => kind))];
  const isQuotedNumber = (value: unknown) =>
    isNumber(expected) && typeof value === 'string' && tryParseJson(value) === expected;
  const nearMatch = yield* finding(
    values,
    (value) => isEqualAs(declaredKinds, value) || isQuotedNumber(value),
  );
  if (nearMatch !== undefined) return describeMismatch(path, nearMatch, expected);

  if (!types.isDate(pattern)) return undefined;
  return yield* findTimeMistake(pattern.toJSON(), context);
}

/**
 * Finds out why `where` itself may be the reason that no message matches. A test that expects
 * nothing must not pass because of such a mistake, but it must pass if there are other messages.
 * The broker may run on this thread, so all loops over the messages yield.
 */
import { isUtf8 } from 'node:buffer';
import { types } from 'node:util';
import { isTypo } from '../../base/closest';
import { groupBy } from '../../base/group-by';
import { shortestFloat } from '../../base/shortest-float';
import { finding, flatMapping, mapping, type Steps } from '../../base/steps';
import {
  canBe,
  describeTypes,
  type Form,
  formsOf,
  isLogical,
  kindOfStrings,
  numberOf,
  typesAt,
  type ValueType,
} from '../../base/value-types';
import { PARTS, type Part } from '../../tools/schemas/frame';
import { jsonIn, problemIn } from '../../tools/schemas/messages';
import { isObject } from './arguments';
import { fieldsOf, isNumber, isSameLogicalValue, type ReadMessage } from './decoded';
import type { Decoding, Message, MessagePattern, MessagesOptions } from './types';
import {
  applyToJson,
  describeDecodeFailure,
  differences,
  formatValue,
  isAnyMatcher,
  isMatch,
  isMatcher,
  kindOf,
  positionOf,
} from './where';

type Decode = (message: ReadMessage, as: Decoding | undefined) => Message<Decoding>;
type MistakeSearch = Steps<string | undefined>;
type Warn = (warning: string) => void;
type Predicate = (message: Message<Decoding>) => unknown;

const TIMES = ['timestamp', 'local timestamp', 'date'] as const;

/** Returns the reason if a message might match `where` but cannot be decoded. */
export function* findUndecodable(
  topic: string,
  messages: readonly ReadMessage[],
  { as, where = {} }: MessagesOptions,
): MistakeSearch {
  if (typeof where === 'function') return undefined;
  const candidates = messages.filter((message) => PARTS.some((part) => problemIn(message, part)));
  const ignoresKeys = candidates.length > 0 && hasTextKeys(messages);
  for (const message of candidates) {
    yield;
    const all = differences(message, where, as);
    if (all.some(({ path, problem }) => !problem || (path === 'key' && ignoresKeys))) continue;
    if (all[0]?.problem)
      return `the ${describeDecodeFailure(topic, message, all[0].path, all[0].problem)}`;
  }
  return undefined;
}

/** If so, the keys have no schema, and a binary key starts with a zero byte only by chance. */
const hasTextKeys = (messages: readonly ReadMessage[]): boolean =>
  messages.some(({ key, decoded }) => key !== null && !decoded?.key && !isBinary(key));

/**
 * Call it if no message matches. Returns a mistake in `where`, or undefined. Calls `warn`
 * with what only looks like a mistake, and so must not fail a test.
 */
export function* findFilterMistake(
  topic: string,
  messages: readonly ReadMessage[],
  { as, where = {} }: MessagesOptions,
  decode: Decode,
  warn: Warn,
): MistakeSearch {
  if (messages.length === 0) return undefined;
  return yield* typeof where === 'function'
    ? findPredicateMistake(topic, messages, where, as, decode, warn)
    : findPatternMistake(topic, messages, where, as, warn);
}

function* findPatternMistake(
  topic: string,
  messages: readonly ReadMessage[],
  where: MessagePattern,
  as: Decoding | undefined,
  warn: Warn,
) {
  // A matcher for all headers sees their strings.
  const seen = (value: Buffer | null) => (isMatcher(where.headers) ? value?.toString() : value);
  const headersOf = ({ headers }: Message) =>
    Object.entries(headers).flatMap(([name, all]) =>
      [all].flat().map((value) => ({ [name]: seen(value) })),
    );
  const mistake = yield* firstOf(Object.entries(where), function* ([name, expected]) {
    const field = (message: Message): unknown[] => [message[name as keyof Message]];
    const values = yield* flatMapping(messages, name === 'headers' ? headersOf : field);
    if (messages.some((message) => jsonIn(message, name as Part) !== undefined)) {
      const isForBytes = as === 'base64' && typeof expected === 'string';
      return isForBytes
        ? undefined
        : yield* findDecodedMistake(name as Part, expected, messages, warn);
    }
    return as === 'base64' ? undefined : yield* findValueMistake(name, expected, values, warn);
  });
  if (mistake !== undefined) return mistake;
  // One malformed message among valid JSON is not a mistake. Tests write those on purpose.
  const hasJson = yield* finding(messages, ({ value, decoded }) => decoded?.value || parsed(value));
  for (const message of messages) {
    yield;
    const all = differences(message, where, as);
    if (!all.every(({ isNotJson, path }) => isNotJson && !(hasJson && path === 'value'))) continue;
    const problem = `the ${all[0]?.path} at ${positionOf(topic, message)} is not JSON`;
    return `${problem}. Compare it with a string or with bytes`;
  }
  if (as !== undefined && as !== 'base64') return undefined;
  // A custom matcher does not declare that it expects JSON.
  const other = as === undefined ? 'json' : 'string';
  const matches = (one: Message) => attempt(() => differences(one, where, other).length === 0);
  return (yield* finding(messages, matches))
    ? wouldMatch(other, as ? undefined : 'string')
    : undefined;
}

/** `all` holds the messages' values at `path`: bytes, or parts of their JSON. */
function* findValueMistake(
  path: string,
  given: unknown,
  all: readonly unknown[],
  warn: Warn,
): MistakeSearch {
  const expected = partsOf(given);
  const values = all.filter((value) => value !== undefined && value !== null);
  const type = typeof expected;
  if (types.isDate(expected)) return yield* findValueMistake(path, expected.toJSON(), values, warn);
  const aboutTime = type === 'string' && (yield* findTimeMistake(path, String(expected), values));
  if (aboutTime) return aboutTime;
  const isScalar = ['string', 'number', 'boolean'].includes(type);
  const isNested = isObject(expected) || Array.isArray(expected);
  if (values.length === 0 || !(isScalar || isNested)) return undefined;
  if (values.every((value) => Buffer.isBuffer(value))) {
    const wantsText = isScalar && !isBinary(Buffer.from(String(expected)));
    if (wantsText && !(yield* finding(values, (value) => !isBinary(value)))) {
      return `each ${path} is binary, for example ${formatValue(values[0])}. Compare it with bytes`;
    }
    if (type !== 'string') {
      return yield* findValueMistake(path, expected, yield* mapping(values, parsed), warn);
    }
    const [strings, quoted] = [yield* mapping(values, String), JSON.stringify(expected)];
    const isQuoted = strings.includes(quoted) && !strings.includes(String(expected));
    return isQuoted ? `a ${path} is ${quoted}, with the quotes` : undefined;
  }
  const arrays = values.filter(Array.isArray);
  if (Array.isArray(expected)) {
    const items = yield* flatMapping(arrays, (array) => array);
    return yield* firstOf(expected, (item, at) =>
      findValueMistake(`${path}[${at}]`, item, items, warn),
    );
  }
  if (arrays.length === values.length) return `${path} is an array in each message`;
  if (isObject(expected)) {
    const objects = values.filter(isObject);
    const names = yield* namesIn(objects);
    const others = names.filter((name) => !Object.hasOwn(expected, name));
    return yield* firstOf(Object.entries(expected), ([name, field]) => {
      if (!names.includes(name)) checkName(`${path}.${name}`, name, others, warn);
      const fields = objects.map((object) => object[name]);
      return findValueMistake(`${path}.${name}`, field, fields, warn);
    });
  }
  if (values.some((value) => typeof value === type)) return undefined;
  // '15' is meant for a number, but 'unknown' may be a value that no message has so far.
  const isMeant = (value: unknown) =>
    type === 'string' ? typeof parsed(expected) === typeof value : typeof parsed(value) === type;
  const found = yield* finding(values, (value) => typeof value !== 'object' && isMeant(value));
  if (found === undefined) return undefined;
  return `${path} is ${formatValue(found)} in a message, not the ${type} ${formatValue(expected)}`;
}

/**
 * Without a schema that says it is a time, a Date only stands for its text in JSON. Other languages
 * send their times as such a string.
 */
function* findTimeMistake(path: string, text: string, values: readonly unknown[]) {
  const wanted = numberOf('timestamp', text);
  if (wanted === '') return undefined;
  const textOf = (value: unknown) =>
    typeof value === 'string' || Buffer.isBuffer(value) ? String(value) : '';
  const isMeant = (value: unknown) =>
    value === Date.parse(text) || TIMES.some((kind) => numberOf(kind, textOf(value)) === wanted);
  if (yield* finding(values, (value) => textOf(value) === text)) return undefined;
  const found = yield* finding(values, isMeant);
  return found === undefined ? undefined : describeMismatch(path, found, text);
}

const describeMismatch = (path: string, found: unknown, expected: unknown): string =>
  `${path} is ${formatValue(found)} in a message, not ${formatValue(expected)}`;

/** For a key or a value that has a schema in some messages. */
function* findDecodedMistake(
  part: Part,
  given: unknown,
  messages: readonly ReadMessage[],
  warn: Warn,
) {
  const isText = typeof given === 'string';
  const kind = kindOf(given);
  // A Buffer or a RegExp is also compared with the bytes or the JSON, so no schema rules it out.
  if (kind === 'bytes' || (kind === 'text' && !isText && !isAnyMatcher(given))) return undefined;
  const all = yield* flatMapping(messages, ({ decoded }) => {
    const found = decoded?.[part];
    return found !== undefined && 'json' in found ? [found] : [];
  });
  const schemas = [...new Set(all.map(({ type }) => type))];
  const forms = yield* flatMapping(schemas, formsOf);
  const isJsonText = isText && !forms.some((form) => fits(form, given));
  const fields = isJsonText ? attempt(() => fieldsOf(given)) : undefined;
  const expected = typeof fields === 'string' ? given : (fields ?? given);
  if (expected !== given && !all.some(({ json }) => json === given)) {
    // A string matches only the exact JSON. Show that JSON if a record has the same fields.
    const meant = yield* finding(all, ({ json, type }) =>
      isMatch(fieldsOf(json), expected, [type]),
    );
    if (meant !== undefined) return describeMismatch(part, meant.json, given);
  }
  const values = yield* mapping(all, ({ json }) => JSON.parse(json));
  const mistake = yield* findSchemaMistake(part, expected, schemas, values, warn);
  if (mistake === undefined) return undefined;
  // The pattern may be meant for messages without a schema, unless only a schema has its fields.
  const schemaless = yield* flatMapping(messages, ({ decoded, [part]: bytes }) =>
    bytes !== null && !decoded?.[part] && (isText || parsed(bytes)) ? [bytes] : [],
  );
  const names = yield* namesIn((yield* mapping(schemaless, parsed)).filter(isObject));
  const isOfSchema = (name: string) => !names.includes(name) && typesAt(schemas, name).length > 0;
  const pattern = partsOf(given);
  if (schemaless.length === 0 || (isObject(pattern) && Object.keys(pattern).some(isOfSchema)))
    return mistake;
  const plainMistake = yield* findValueMistake(part, given, schemaless, warn);
  if (plainMistake === undefined) warn(mistake);
  return plainMistake;
}

/** A pattern that the schemas do not allow can never match. `all` is as for `findValueMistake`. */
function* findSchemaMistake(
  path: string,
  given: unknown,
  schemas: readonly ValueType[],
  all: readonly unknown[],
  warn: Warn,
): MistakeSearch {
  const forms = schemas.flatMap(formsOf);
  if (forms.some(({ kind }) => kind === 'any'))
    return yield* findValueMistake(path, given, all, warn);
  const expected = applyToJson(partsOf(given) ?? given);
  if (!forms.some((form) => fits(form, expected))) {
    // A record can have values that its schema does not list, such as a new enum number.
    if ((yield* finding(all, (value) => isMatch(value, given))) !== undefined) return undefined;
    const described = describeTypes(schemas, typeof expected === 'object' ? '' : String(expected));
    return `${path} is ${described} in the schema, and never ${formatValue(expected)}`;
  }
  const inner = (step: string | number, part: unknown, parts: readonly unknown[]) => {
    const at = typeof step === 'number' ? `${path}[${step}]` : `${path}.${step}`;
    return findSchemaMistake(at, part, typesAt(schemas, step), parts, warn);
  };
  if (Array.isArray(expected)) {
    const items = yield* flatMapping(all, (value) => (Array.isArray(value) ? value : []));
    return yield* firstOf(expected, (item, at) => inner(at, item, items));
  }
  if (isObject(expected) && !isMatcher(expected)) {
    const objects = all.filter(isObject);
    const declared = forms.flatMap((form) => ('fields' in form ? form.fields.map(([n]) => n) : []));
    const present = yield* namesIn(objects);
    const others = (names: string[]) => names.filter((name) => !Object.hasOwn(expected, name));
    return yield* firstOf(Object.entries(expected), function* ([name, field]) {
      const isKnown = declared.includes(name) || present.includes(name);
      const meant = isKnown ? undefined : similarName(name, others(declared));
      if (meant !== undefined)
        return `no message has ${path}.${name}, and the schema has '${meant}'`;
      if (!isKnown && typesAt(schemas, name).length === 0) {
        return `no message has ${path}.${name}: ${path} is ${describeTypes(schemas)} in the schema`;
      }
      if (!isKnown) checkName(`${path}.${name}`, name, others(present), warn);
      const fields = objects.map((object) => object[name]);
      return yield* inner(name, field, fields);
    });
  }
  const isSameAs = (kinds: (string | undefined)[], value: unknown) =>
    kinds.some((kind) => isSameLogicalValue(kind, value, expected));
  // Compare by each schema version's own type. In a union with a string, compare as strings.
  const versions = groupBy(schemas, ({ table }) => table).values();
  const known = [...new Set(Array.from(versions, kindOfStrings))];
  const possible = [...new Set(forms.map(({ kind }) => kind))];
  if (all.includes(expected) || (yield* finding(all, (value) => isSameAs(known, value))))
    return undefined;
  const found = yield* finding(
    all,
    (value) =>
      isSameAs(possible, value) ||
      (isNumber(expected) && typeof value === 'string' && parsed(value) === expected),
  );
  if (found !== undefined) return describeMismatch(path, found, expected);
  return types.isDate(given) ? yield* findTimeMistake(path, given.toJSON(), all) : undefined;
}

/** Whether a value of this form can match. It does not look into objects and arrays. */
function fits(form: Form, expected: unknown): boolean {
  const { kind } = form;
  if (form.kind === 'enum') return form.values.some((value) => isMatch(value, expected));
  const isNumeric = kind === 'integer' || kind === 'float' || kind === 'number';
  const isText = kind === 'string' || isLogical(kind);
  if (isMatcher(expected)) {
    const type = expected.inverse ? undefined : expected.getExpectedType?.().toLowerCase();
    if (type === 'number') return isNumeric || kind === 'decimal';
    if (type === 'object') return !isNumeric && !isText && kind !== 'boolean';
    return type === 'string' ? isText : (type !== 'boolean' && type !== 'array') || kind === type;
  }
  if (types.isRegExp(expected)) return isText || isNumeric;
  if (types.isUint8Array(expected)) return kind === 'bytes' || kind === 'string';
  if (Array.isArray(expected)) return kind === 'array';
  if (isObject(expected)) return kind === 'record' || kind === 'map';
  if ('of' in form || 'fields' in form) return false;
  if (isNumber(expected)) {
    // Deserializers return a float with the digits of a double: 0.10000000149011612 for 0.1.
    if (kind === 'float') return shortestFloat(Math.fround(Number(expected))) === Number(expected);
    return (isNumeric || kind === 'decimal') && canBe(form, String(expected));
  }
  if (isLogical(kind)) return typeof expected === 'string' && canBe(form, expected);
  if (isNumeric) return kind !== 'integer' && /^(NaN|-?Infinity)$/.test(String(expected));
  return kind === (expected === null ? 'null' : typeof expected);
}

/** A test may expect that no message has the field, so this warns only of a similar name. */
function checkName(path: string, name: string, names: readonly string[], warn: Warn): void {
  const meant = similarName(name, names);
  if (meant !== undefined) warn(`no message has ${path}, and some have '${meant}'`);
}

function similarName(name: string, names: readonly string[]): string | undefined {
  const letters = (word: string) => [...word.toLowerCase()].sort().join();
  // Short names that differ in one letter are often not typos, like `card` and `cart`.
  const isOtherWord = (other: string) =>
    name.length <= 5 && other.length === name.length && letters(other) !== letters(name);
  return [...new Set(names)].find((other) => isTypo(name, other) && !isOtherWord(other));
}

/** The expected value of a pattern. Undefined for a matcher that does not expose it. */
function partsOf(pattern: unknown): unknown {
  if (!isMatcher(pattern)) return pattern;
  return /^(Object|Array)Containing$/.test(String(pattern)) ? pattern.sample : undefined;
}

/** Numbers like 00 00 00 0f are valid UTF-8, but strings have no such control characters. */
export const isBinary = (bytes: Buffer): boolean =>
  !isUtf8(bytes) || bytes.some((byte) => byte < 9);

/** Returns the first mistake, but checks all items, because later ones can add warnings. */
function* firstOf<T>(items: T[], find: (item: T, at: number) => MistakeSearch): MistakeSearch {
  let first: string | undefined;
  for (const [at, item] of items.entries()) {
    const found = yield* find(item, at);
    first ??= found;
    yield;
  }
  return first;
}

function* namesIn(objects: readonly object[]): Steps<string[]> {
  const names = new Set<string>();
  for (const object of objects) {
    for (const name of Object.keys(object)) names.add(name);
    yield;
  }
  return [...names];
}

const parsed = (text: unknown): unknown => attempt(() => JSON.parse(String(text)));

function* findPredicateMistake(
  topic: string,
  messages: readonly ReadMessage[],
  where: Predicate,
  as: Decoding | undefined,
  decode: Decode,
  warn: Warn,
) {
  const missing = new Map<string, { name: string; names: string[] }>();
  const present = new Set<string>();
  const watched = <Fields extends object>(fields: Fields, prefix: string): Fields =>
    new Proxy(fields, {
      get(_, name) {
        const [path, value] = [prefix + String(name), Reflect.get(fields, name)];
        if (name in fields) present.add(path);
        else missing.set(path, { name: String(name), names: Object.keys(fields) });
        return isObject(value) ? watched(value, `${path}.`) : value;
      },
    });
  const results = yield* mapping(messages, (message) => where(watched(decode(message, as), '')));
  for (const part of PARTS) {
    const message = messages.find((candidate) => problemIn(candidate, part) !== undefined);
    if (message === undefined || (part === 'key' && hasTextKeys(messages))) continue;
    const needsFields = as === 'json' ? present.has(part) : readsFields(where, message, part);
    if (needsFields)
      return `the ${describeDecodeFailure(topic, message, part, problemIn(message, part) ?? '')}`;
  }
  const isSilent = results.every((result) => result === undefined);
  const unknownField = [...missing.keys()].find((path) => !path.includes('.'));
  if (isSilent && unknownField !== undefined) return `a message has no field '${unknownField}'`;
  for (const [path, { name, names }] of missing) {
    if (!present.has(path)) checkName(path, name, names, warn);
  }
  for (const other of as === undefined || isSilent ? (['string', 'json'] as const) : []) {
    if (
      yield* finding(messages, (one) => attempt(() => where(withoutToString(decode(one, other)))))
    ) {
      return wouldMatch(other, as ? undefined : 'buffer');
    }
  }
  return undefined;
}

/** Whether the function reads something of the part that neither a Buffer nor a string has. */
function readsFields(where: Predicate, message: Message, part: Part): boolean {
  let asks = false;
  const get = (_: object, name: string | symbol) => {
    asks ||=
      typeof name === 'string' &&
      !(name in Buffer.alloc(0) || name in Object('')) &&
      !/^\d/.test(name);
  };
  attempt(() => where({ ...message, [part]: new Proxy({}, { get }) }));
  return asks;
}

/** `present` is the default decoding that was used, if the test did not set the option `as`. */
const wouldMatch = (other: Decoding, present?: Decoding): string =>
  `one would match with { as: '${other}' }` +
  (present === undefined ? '' : `. If where is meant for { as: '${present}' }, pass that option`);

/** Makes a predicate throw if it stringifies the value, because it is not meant for JSON. */
function withoutToString(message: Message<Decoding>): Message<Decoding> {
  const { value } = message;
  if (isObject(value) || Array.isArray(value)) {
    Object.defineProperty(value, 'toString', { value: undefined });
  }
  return message;
}

/** Undefined if `work` throws: the value is not JSON, or `where` needs another type. */
function attempt(work: () => unknown): unknown {
  try {
    return work();
  } catch {
    return undefined;
  }
}

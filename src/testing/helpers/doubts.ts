/**
 * Finds out why `where` itself may be the reason that no message matches. A test that expects
 * nothing must not pass because of such a mistake, but it must pass if there are other messages.
 */
import { isUtf8 } from 'node:buffer';
import { types } from 'node:util';
import { isTypo } from '../../base/closest';
import { shortestFloat } from '../../base/shortest-float';
import { PARTS, type Part } from '../../registry/frame';
import { jsonIn, problemIn } from '../../registry/messages';
import { isObject } from './arguments';
import { fieldsOf, isDecimal, isNumber, meansTheSame, type ReadMessage } from './decoded';
import type { Decoding, Message, MessagePattern, MessagesOptions } from './types';
import { asInJson, differences, isMatcher, notDecoded, positionOf, shown } from './where';

type Decode = (message: ReadMessage, as: Decoding | undefined) => Message<Decoding>;
type Suspect = (suspicion: string) => void;
type Predicate = (message: Message<Decoding>) => unknown;

/** The source of a function with `return`, or of an arrow function without braces. */
const RETURNS_A_VALUE = /\breturn\b|^[^{]*=>\s*[^\s{]|^\([^)]*\)\s*=>\s*[^\s{]/;

/** Says why, if a message might match `where` but cannot be decoded. */
export function whyUndecided(
  topic: string,
  messages: readonly ReadMessage[],
  { as, where = {} }: MessagesOptions,
): string | undefined {
  if (typeof where === 'function') return undefined;
  const candidates = messages.filter((message) => PARTS.some((part) => problemIn(message, part)));
  const ignoresKeys = candidates.length > 0 && hasTextKeys(messages);
  for (const message of candidates) {
    const all = differences(message, where, as);
    if (all.some(({ path, problem }) => !problem || (path === 'key' && ignoresKeys))) continue;
    if (all[0]?.problem) return `the ${notDecoded(topic, message, all[0].path, all[0].problem)}`;
  }
  return undefined;
}

/** Then the keys have no schema, and a binary one only happens to start with a zero. */
const hasTextKeys = (messages: readonly ReadMessage[]): boolean =>
  messages.some(({ key, decoded }) => key !== null && !decoded?.key && !isBinary(key));

/**
 * For `messages` of which none matches. Returns a mistake in `where`, or undefined. Calls `suspect`
 * with what only looks like a mistake, and so must not fail a test.
 */
export function doubtAboutWhere(
  topic: string,
  messages: readonly ReadMessage[],
  { as, where = {} }: MessagesOptions,
  decode: Decode,
  suspect: Suspect,
): string | undefined {
  if (messages.length === 0) return undefined;
  return typeof where === 'function'
    ? doubtAboutFunction(topic, messages, where, as, decode, suspect)
    : doubtAboutFields(topic, messages, where, as, suspect);
}

function doubtAboutFields(
  topic: string,
  messages: readonly ReadMessage[],
  where: MessagePattern,
  as: Decoding | undefined,
  suspect: Suspect,
) {
  // A matcher for all headers sees their texts.
  const seen = (value: Buffer | null) => (isMatcher(where.headers) ? value?.toString() : value);
  const headersOf = ({ headers }: Message) =>
    Object.entries(headers).flatMap(([name, all]) =>
      [all].flat().map((value) => ({ [name]: seen(value) })),
    );
  const doubt = firstOf(as === 'base64' ? [] : Object.entries(where), ([name, expected]) => {
    const field = (message: Message) => message[name as keyof Message];
    const values = messages.flatMap<unknown>(name === 'headers' ? headersOf : field);
    const fields = messages.flatMap((message) => jsonIn(message, name as Part) ?? []).map(fieldsOf);
    if (fields.length === 0) return doubtAbout(name, expected, values, suspect);
    // A text for the whole is also compared with the JSON, and a Buffer with the bytes.
    const isForWhole = typeof expected === 'string' || types.isUint8Array(expected);
    return isForWhole && !fields.some(isDecimal)
      ? undefined
      : doubtAboutDecoded(name, expected, fields);
  });
  if (doubt !== undefined) return doubt;
  // One broken message among JSON is no reason for doubt. Tests write those on purpose.
  const hasJson = messages.some(({ value, decoded }) => decoded?.value || Boolean(parsed(value)));
  for (const message of messages) {
    const all = differences(message, where, as);
    if (!all.every(({ isNotJson, path }) => isNotJson && !(hasJson && path === 'value'))) continue;
    const problem = `the ${all[0]?.path} at ${positionOf(topic, message)} is not JSON`;
    return `${problem}. Compare it with a string, a RegExp or a Buffer`;
  }
  if (as !== undefined && as !== 'base64') return undefined;
  // A custom matcher does not tell that it is for JSON.
  const other = as === undefined ? 'json' : 'string';
  const matches = (one: Message) => attempt(() => differences(one, where, other).length === 0);
  return messages.some(matches) ? wouldMatch(other, as ? undefined : 'string') : undefined;
}

/** `all` has what the messages have at `path`: bytes, or parts of their JSON. */
function doubtAbout(
  path: string,
  given: unknown,
  all: readonly unknown[],
  suspect: Suspect,
): string | undefined {
  const expected = partsOf(given);
  const values = all.filter((value) => value !== undefined && value !== null);
  const type = typeof expected;
  const isScalar = ['string', 'number', 'boolean'].includes(type);
  const isNested = isObject(expected) || Array.isArray(expected);
  if (values.length === 0 || !(isScalar || isNested)) return undefined;
  if (values.every((value) => Buffer.isBuffer(value))) {
    if (isScalar && !isBinary(Buffer.from(String(expected))) && values.every(isBinary)) {
      return `each ${path} is binary, for example ${shown(values[0])}. Compare it with a Buffer`;
    }
    if (type !== 'string') return doubtAbout(path, expected, values.map(parsed), suspect);
    const [texts, quoted] = [values.map(String), JSON.stringify(expected)];
    const isQuoted = texts.includes(quoted) && !texts.includes(String(expected));
    return isQuoted ? `a ${path} is ${quoted}, with the quotes` : undefined;
  }
  const arrays = values.filter(Array.isArray);
  if (Array.isArray(expected)) {
    return firstOf(expected, (item, at) =>
      doubtAbout(`${path}[${at}]`, item, arrays.flat(), suspect),
    );
  }
  if (arrays.length === values.length) return `${path} is an array in each message`;
  if (isObject(expected)) {
    const objects = values.filter(isObject);
    const names = objects.flatMap((object) => Object.keys(object));
    const others = names.filter((name) => !Object.hasOwn(expected, name));
    return firstOf(Object.entries(expected), ([name, field]) => {
      if (!names.includes(name)) checkName(`${path}.${name}`, name, others, suspect);
      const fields = objects.map((object) => object[name]);
      return doubtAbout(`${path}.${name}`, field, fields, suspect);
    });
  }
  if (values.some((value) => typeof value === type)) return undefined;
  // '15' is meant for a number, but 'unknown' may be a value that no message has so far.
  const isMeant = (value: unknown) =>
    type === 'string' ? typeof parsed(expected) === typeof value : typeof parsed(value) === type;
  const found = values.find((value) => typeof value !== 'object' && isMeant(value));
  if (found === undefined) return undefined;
  return `${path} is ${shown(found)} in a message, not the ${type} ${shown(expected)}`;
}

/** A schema fixes the type of a field, so a pattern of another type is a mistake. */
function doubtAboutDecoded(
  path: string,
  given: unknown,
  all: readonly unknown[],
  isInMatcher = false,
): string | undefined {
  const expected = asInJson(partsOf(given));
  const values = all.filter((value) => value !== undefined && value !== null);
  const kind = kindOf(expected);
  if (values.length === 0 || kind === undefined) return undefined;
  const fitting = values.filter((value) => kindOf(value) === kind);
  const inner = (step: string, part: unknown, parts: readonly unknown[]) =>
    doubtAboutDecoded(path + step, part, parts, isInMatcher || isMatcher(given));
  const insteadOf = (found: unknown) =>
    `${path} is ${shown(found)} in a message, not ${shown(partsOf(given))}`;
  if (fitting.length === 0) {
    const isComparable =
      (kind === 'number' && values.some(isDecimal) && !isInMatcher) ||
      (kind === 'bytes' && values.some((value) => typeof value === 'string'));
    return isComparable ? undefined : insteadOf(values[0]);
  }
  if (Array.isArray(expected)) {
    return firstOf(expected, (item, at) => inner(`[${at}]`, item, fitting.flat()));
  }
  if (isObject(expected)) {
    const objects = fitting.filter(isObject);
    const names = [...new Set(objects.flatMap((object) => Object.keys(object)))];
    const others = names.filter((name) => !Object.hasOwn(expected, name));
    return firstOf(Object.entries(expected), ([name, field]) => {
      const fields = objects.map((object) => object[name]);
      // The generated code of Protobuf has `orderId` for `order_id`, and null for what is not set.
      const meant = names.includes(name) ? undefined : similarName(name, others);
      if (meant !== undefined) return `none has ${path}.${name}, and the schema has '${meant}'`;
      if (field === null && !fields.includes(null) && fields.includes(undefined)) {
        return `${path}.${name} is missing in a message, not null`;
      }
      return inner(`.${name}`, field, fields);
    });
  }
  // Deserializers return a float with the digits of a double: 0.10000000149011612 for 0.1.
  if (typeof expected === 'number' && !Number.isInteger(expected) && !fitting.includes(expected)) {
    const float = shortestFloat(expected);
    return fitting.includes(float) ? insteadOf(float) : undefined;
  }
  // '12.5' may be meant for the decimal '12.50', or it may be another version than '12.50'.
  const short = (text: unknown) => String(text).replace(/(?:\.0+|(\.\d*[1-9])0+)(Z?)$/, '$1$2');
  if (kind !== 'string' || fitting.includes(expected as string)) return undefined;
  const similar = fitting.find((value) =>
    meansTheSame(value, expected)
      ? isInMatcher || typeof given === 'string'
      : short(value) === short(expected),
  );
  return similar === undefined ? undefined : insteadOf(similar);
}

/** Undefined for null, a RegExp and the like. */
function kindOf(value: unknown): string | undefined {
  if (isNumber(value)) return 'number';
  if (types.isUint8Array(value)) return 'bytes';
  if (Array.isArray(value)) return 'array';
  return isObject(value) || ['string', 'boolean'].includes(typeof value) ? typeof value : undefined;
}

/** A field that no message has can be what the test expects. So only a similar name counts. */
function checkName(path: string, name: string, names: readonly string[], suspect: Suspect): void {
  const meant = similarName(name, names);
  if (meant !== undefined) suspect(`none has ${path}, and some have '${meant}'`);
}

function similarName(name: string, names: readonly string[]): string | undefined {
  const letters = (word: string) => [...word.toLowerCase()].sort().join();
  // Short words that differ in a letter are often two words, like `card` and `cart`.
  const isOtherWord = (other: string) =>
    name.length <= 5 && other.length === name.length && letters(other) !== letters(name);
  return [...new Set(names)].find((other) => isTypo(name, other) && !isOtherWord(other));
}

/** What a pattern asks for. Undefined for a matcher that does not tell. */
function partsOf(pattern: unknown): unknown {
  if (!isMatcher(pattern)) return pattern;
  return /^(Object|Array)Containing$/.test(String(pattern)) ? pattern.sample : undefined;
}

/** Numbers like 00 00 00 0f are valid UTF-8, but texts have no such control characters. */
export const isBinary = (bytes: Buffer): boolean =>
  !isUtf8(bytes) || bytes.some((byte) => byte < 9);

const firstOf = <T>(items: T[], doubt: (item: T, at: number) => string | undefined) =>
  items.map(doubt).find((found) => found !== undefined);

const parsed = (text: unknown): unknown => attempt(() => JSON.parse(String(text)));

function doubtAboutFunction(
  topic: string,
  messages: readonly ReadMessage[],
  where: Predicate,
  as: Decoding | undefined,
  decode: Decode,
  suspect: Suspect,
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
  const results = messages.map((message) => where(watched(decode(message, as), '')));
  for (const part of PARTS) {
    const message = messages.find((candidate) => problemIn(candidate, part) !== undefined);
    if (message === undefined || (part === 'key' && hasTextKeys(messages))) continue;
    const needsFields = as === 'json' ? present.has(part) : asksForFields(where, message, part);
    if (needsFields)
      return `the ${notDecoded(topic, message, part, problemIn(message, part) ?? '')}`;
  }
  const isSilent = results.every((result) => result === undefined);
  const unknownField = [...missing.keys()].find((path) => !path.includes('.'));
  if (isSilent && unknownField !== undefined) return `a message has no field '${unknownField}'`;
  for (const [path, { name, names }] of missing) {
    if (!present.has(path)) checkName(path, name, names, suspect);
  }
  for (const other of as === undefined || isSilent ? (['string', 'json'] as const) : []) {
    if (messages.some((one) => attempt(() => where(withoutText(decode(one, other)))))) {
      return wouldMatch(other, as ? undefined : 'buffer');
    }
  }
  // Undefined alone is no mistake: `({ headers }) => headers.retry` returns it too.
  if (!isSilent || RETURNS_A_VALUE.test(String(where))) return undefined;
  return 'the function in where has only returned undefined. Return true or false';
}

/** Whether the function reads something of the part that neither a Buffer nor a string has. */
function asksForFields(where: Predicate, message: Message, part: Part): boolean {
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

/** `present` is what `where` was compared with, if the test has not chosen that itself. */
const wouldMatch = (other: Decoding, present?: Decoding): string =>
  `one would match with { as: '${other}' }` +
  (present === undefined ? '' : `. If where is meant for { as: '${present}' }, give that option`);

/** A function that turns the value into a text is not meant for JSON. It then fails. */
function withoutText(message: Message<Decoding>): Message<Decoding> {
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

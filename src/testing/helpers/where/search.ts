/**
 * The building blocks of the searches for a mistake in the option `where`, which start in
 * `mistakes.ts`. The broker may run on this thread, so loops over the messages yield.
 */
import { isTypo } from '../../../base/closest';
import type { Steps } from '../../../base/steps';
import { isBinary } from '../contents';
import type { ReadMessage } from '../decoded';
import { formatValue } from '../format';
import type { Decoding } from '../types';

/** A search that returns a clause about the mistake, or undefined if there is none. */
export type MistakeSearch = Steps<string | undefined>;

/** Reports something that only looks like a mistake, and so must not fail a test. */
export type Warn = (warning: string) => void;

/** The messages of a topic, none of which has matched. */
export interface SearchContext {
  readonly topic: string;
  readonly messages: readonly ReadMessage[];
  /** The option `as`, if the test has set it. */
  readonly decoding: Decoding | undefined;
  readonly warn: Warn;
}

/** One place in a pattern, with what the messages have there. */
export interface FieldContext {
  /** For example `value.items[0].price`. */
  readonly path: string;
  /** Bytes for a whole key, value or header, and otherwise parts of the parsed JSON. */
  readonly values: readonly unknown[];
  readonly warn: Warn;
}

/** Names this short that differ in one letter are often not typos, like `card` and `cart`. */
const MAX_SHORT_NAME_LENGTH = 5;

/** Returns the first mistake, but searches all items, because later ones can add warnings. */
export function* findFirstMistake<Item>(
  items: readonly Item[],
  search: (item: Item, index: number) => MistakeSearch,
): MistakeSearch {
  let firstMistake: string | undefined;
  for (const [index, item] of items.entries()) {
    const mistake = yield* search(item, index);
    firstMistake ??= mistake;
    yield;
  }
  return firstMistake;
}

/** Lists each name that at least one of the objects has. */
export function* collectFieldNames(objects: readonly object[]): Steps<string[]> {
  const names = new Set<string>();
  for (const object of objects) {
    for (const name of Object.keys(object)) names.add(name);
    yield;
  }
  return [...names];
}

/** Warns if a field that no message has looks mistyped. A test may well expect its absence. */
export function warnOfTypo(
  path: string,
  name: string,
  candidates: readonly string[],
  warn: Warn,
): void {
  const similarName = findSimilarName(name, candidates);
  if (similarName !== undefined) warn(`no message has ${path}, and some have '${similarName}'`);
}

/** Returns the first candidate of which `name` looks like a misspelling. */
export function findSimilarName(name: string, candidates: readonly string[]): string | undefined {
  // Swapped letters are a typo even in a short name.
  const sortLetters = (word: string) => [...word.toLowerCase()].sort().join();
  const isOtherWord = (candidate: string) =>
    name.length <= MAX_SHORT_NAME_LENGTH &&
    candidate.length === name.length &&
    sortLetters(candidate) !== sortLetters(name);
  return [...new Set(candidates)].find(
    (candidate) => isTypo(name, candidate) && !isOtherWord(candidate),
  );
}

/**
 * Whether a message has a plain text key. The topic's keys then have no schema, and a binary key
 * starts like a schema id only by chance.
 */
export function hasTextKeys(messages: readonly ReadMessage[]): boolean {
  return messages.some(({ key, decoded }) => key !== null && !decoded?.key && !isBinary(key));
}

/** Says that a message has the expected value in another notation. */
export function describeMismatch(path: string, actual: unknown, expected: unknown): string {
  return `${path} is ${formatValue(actual)} in a message, not ${formatValue(expected)}`;
}

/** Suggests another option `as`. Pass the default that applied if the test did not set one. */
export function suggestDecoding(decoding: Decoding, appliedDefault: Decoding | undefined): string {
  const suggestion = `one would match with { as: '${decoding}' }`;
  if (appliedDefault === undefined) return suggestion;
  return `${suggestion}. If where is meant for { as: '${appliedDefault}' }, pass that option`;
}

/** Whether the bytes are JSON other than `null`, which says nothing about a topic's format. */
export function isNonNullJson(bytes: Buffer | null): boolean {
  const value = tryParseJson(bytes);
  return value !== undefined && value !== null;
}

/** Parses the text of a value. Returns undefined if it is not JSON. */
export function tryParseJson(value: unknown): unknown {
  return tryGuess(() => JSON.parse(String(value)));
}

/** Evaluates a guess about what the test meant. Returns undefined if that throws. */
export function tryGuess<Result>(evaluate: () => Result): Result | undefined {
  try {
    return evaluate();
  } catch {
    // The guess was wrong: the value is not JSON, or the test's filter needs another type.
    return undefined;
  }
}

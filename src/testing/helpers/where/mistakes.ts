/**
 * Finds out whether the option `where` itself is the reason that no message matches. A test that
 * expects no match must not pass because of such a mistake, but it must pass if the topic merely
 * has other messages.
 */
import { finding, flatMapping, mapping, type Steps } from '../../../base/steps';
import { PARTS } from '../../../tools/schemas/frame';
import { getDecodedJson, getDecodingProblem } from '../../../tools/schemas/messages';
import { toHeaderList } from '../contents';
import type { ReadMessage } from '../decoded';
import { describeDecodeFailure, formatPosition } from '../format';
import type { Message, MessagePattern, MessagesOptions } from '../types';
import { type Difference, findDifferences } from './compare';
import { isMatcher } from './patterns';
import { findPredicateMistake } from './predicate-mistakes';
import { findDecodedMistake } from './schema-mistakes';
import {
  findFirstMistake,
  hasTextKeys,
  isNonNullJson,
  type MistakeSearch,
  type SearchContext,
  suggestDecoding,
  tryGuess,
} from './search';
import { findValueMistake } from './value-mistakes';

/** Each text is a clause in lower case, such as `value.items is an array in each message`. */
interface FilterDiagnosis {
  readonly mistake: string | undefined;
  /** What only looks like a mistake, and so must not fail a test. */
  readonly warnings: readonly string[];
}

/** Searches for a mistake in `where`. The caller has found that none of the messages matches. */
export function* diagnoseFilter(
  topic: string,
  messages: readonly ReadMessage[],
  { as: decoding, where = {} }: MessagesOptions,
): Steps<FilterDiagnosis> {
  if (messages.length === 0) return { mistake: undefined, warnings: [] };

  const warnings: string[] = [];
  const context: SearchContext = { topic, messages, decoding, warn: (text) => warnings.push(text) };
  const search =
    typeof where === 'function'
      ? findPredicateMistake(where, context)
      : findPatternMistake(where, context);
  const mistake = yield* search;
  return { mistake, warnings };
}

/** Describes the first message that might match the pattern, but cannot be decoded. */
export function* findUndecodable(
  topic: string,
  messages: readonly ReadMessage[],
  { as: decoding, where = {} }: MessagesOptions,
): MistakeSearch {
  if (typeof where === 'function') return undefined;
  const candidates = messages.filter((message) =>
    PARTS.some((part) => getDecodingProblem(message, part)),
  );
  if (candidates.length === 0) return undefined;

  const areKeysPlain = hasTextKeys(messages);
  // A message cannot match if a readable part differs. Plain keys need no decoding.
  const rulesOutMatch = ({ path, decodeProblem }: Difference) =>
    !decodeProblem || (path === 'key' && areKeysPlain);
  for (const message of candidates) {
    yield;
    const differences = findDifferences(message, where, decoding);
    const [difference] = differences;
    if (difference?.decodeProblem && !differences.some(rulesOutMatch)) {
      const { path, decodeProblem } = difference;
      return `the ${describeDecodeFailure(topic, message, path, decodeProblem)}`;
    }
  }
  return undefined;
}

/** Runs the searches from the most specific to the most general, until one finds a mistake. */
function* findPatternMistake(pattern: MessagePattern, context: SearchContext): MistakeSearch {
  // `checkPattern` has rejected all other names.
  const names = Object.keys(pattern) as (keyof Message)[];
  return (
    (yield* findFirstMistake(names, (name) => findFieldMistake(name, pattern[name], context))) ??
    (yield* findNonJsonMessage(pattern, context)) ??
    (yield* findMatchingDecoding(pattern, context))
  );
}

function* findFieldMistake(
  name: keyof Message,
  expected: unknown,
  { messages, decoding, warn }: SearchContext,
): MistakeSearch {
  const canHaveSchema = name === 'key' || name === 'value';
  if (canHaveSchema && messages.some((message) => getDecodedJson(message, name) !== undefined)) {
    const isForBytes = decoding === 'base64' && typeof expected === 'string';
    if (isForBytes) return undefined;
    return yield* findDecodedMistake(name, expected, messages, warn);
  }
  // The search below would take a base64 pattern for plain text.
  if (decoding === 'base64') return undefined;

  const values = yield* collectValues(messages, name, expected);
  return yield* findValueMistake(expected, { path: name, values, warn });
}

/** Lists what the messages have in a field. Each header becomes an object with one property. */
function collectValues(
  messages: readonly ReadMessage[],
  name: keyof Message,
  expected: unknown,
): Steps<unknown[]> {
  if (name !== 'headers') return mapping(messages, (message) => message[name]);

  // A matcher for all headers receives them as strings.
  const needsStrings = isMatcher(expected);
  return flatMapping(messages, ({ headers }) =>
    toHeaderList(headers).map(({ key, value }) => ({
      [key]: needsStrings ? value?.toString() : value,
    })),
  );
}

/** Finds a message that differs only because the pattern expects JSON where it has none. */
function* findNonJsonMessage(
  pattern: MessagePattern,
  { topic, messages, decoding }: SearchContext,
): MistakeSearch {
  // One malformed value among valid JSON is not a mistake. Tests write those on purpose.
  const jsonMessage = yield* finding(
    messages,
    ({ value, decoded }) => decoded?.value !== undefined || isNonNullJson(value),
  );
  const isMistake = ({ isNotJson, path }: Difference) =>
    isNotJson && (path !== 'value' || jsonMessage === undefined);

  for (const message of messages) {
    yield;
    const differences = findDifferences(message, pattern, decoding);
    const path = differences[0]?.path;
    if (path === undefined || !differences.every(isMistake)) continue;
    const position = formatPosition(topic, message);
    return `the ${path} at ${position} is not JSON. Compare it with a string or with bytes`;
  }
  return undefined;
}

/** Tries another option `as`. A custom matcher, for example, does not say that it expects JSON. */
function* findMatchingDecoding(
  pattern: MessagePattern,
  { messages, decoding }: SearchContext,
): MistakeSearch {
  if (decoding !== undefined && decoding !== 'base64') return undefined;

  const alternative = decoding === undefined ? 'json' : 'string';
  const match = yield* finding(messages, (message) =>
    tryGuess(() => findDifferences(message, pattern, alternative).length === 0),
  );
  if (match === undefined) return undefined;
  // Without `as`, messages are returned as Buffers, but a matcher without a type receives text.
  const appliedDefault = decoding === undefined ? 'string' : undefined;
  return suggestDecoding(alternative, appliedDefault);
}

/**
 * Finds mistakes in a function that a test passes as the option `where`. A function cannot be
 * inspected, so the search calls it with proxies that record which fields it reads.
 */
import { finding, mapping } from '../../../base/steps';
import { PARTS, type Part } from '../../../tools/schemas/frame';
import { getDecodingProblem } from '../../../tools/schemas/messages';
import { isObject } from '../arguments';
import { decodeMessage } from '../decode-message';
import { describeDecodeFailure } from '../format';
import type { Decoding, Message } from '../types';
import {
  hasTextKeys,
  type MistakeSearch,
  type SearchContext,
  suggestDecoding,
  tryGuess,
  warnOfTypo,
} from './search';

type Predicate = (message: Message<Decoding>) => unknown;

/** The fields that a predicate has read, by paths like `value.total`. */
interface FieldReads {
  /** The fields that at least one message has. */
  readonly present: Set<string>;
  /** The fields that at least one message lacks, with the names that it has at that level. */
  readonly missing: Map<string, { readonly name: string; readonly siblings: string[] }>;
}

/** Searches for the reason why a predicate has accepted none of the messages. */
export function* findPredicateMistake(predicate: Predicate, context: SearchContext): MistakeSearch {
  const { topic, messages, decoding, warn } = context;
  const reads: FieldReads = { present: new Set(), missing: new Map() };
  const undefinedFlags = yield* mapping(messages, (message) => {
    const proxy = recordReads(decodeMessage(topic, message, decoding), reads);
    // A valid predicate can throw for a proxy, for example in `structuredClone`.
    return tryGuess(() => predicate(proxy) === undefined);
  });

  const decodeFailure = findDecodeFailure(predicate, reads, context);
  if (decodeFailure !== undefined) return decodeFailure;

  // A predicate that returns undefined, and never false, probably looks in the wrong place:
  // in `message.paid` instead of `message.value.paid`, or in a value that is not parsed.
  const isAlwaysUndefined = undefinedFlags.every(Boolean);
  const unknownTopLevelField = [...reads.missing.keys()].find((path) => !path.includes('.'));
  if (isAlwaysUndefined && unknownTopLevelField !== undefined) {
    return `a message has no field '${unknownTopLevelField}'`;
  }
  for (const [path, { name, siblings }] of reads.missing) {
    if (!reads.present.has(path)) warnOfTypo(path, name, siblings, warn);
  }

  // Without that sign, an explicit option `as` is taken to be intended.
  if (decoding !== undefined && !isAlwaysUndefined) return undefined;
  return yield* findMatchingDecoding(predicate, context);
}

/** Wraps an object in a proxy that adds each read, also of nested objects, to `reads`. */
function recordReads<Fields extends object>(
  fields: Fields,
  reads: FieldReads,
  pathPrefix = '',
): Fields {
  return new Proxy(fields, {
    get(_target, key) {
      const name = String(key);
      const path = pathPrefix + name;
      if (key in fields) reads.present.add(path);
      else reads.missing.set(path, { name, siblings: Object.keys(fields) });

      const value: unknown = Reflect.get(fields, key);
      return isObject(value) ? recordReads(value, reads, `${path}.`) : value;
    },
  });
}

/** Describes the first key or value that cannot be decoded, if the predicate needs its fields. */
function findDecodeFailure(
  predicate: Predicate,
  reads: FieldReads,
  { topic, messages, decoding }: SearchContext,
): string | undefined {
  for (const part of PARTS) {
    const message = messages.find((candidate) => getDecodingProblem(candidate, part) !== undefined);
    const problem = message && getDecodingProblem(message, part);
    if (message === undefined || problem === undefined) continue;
    if (part === 'key' && hasTextKeys(messages)) continue;

    // With `json`, any read of the part is meant for its fields. Otherwise it may be meant for the
    // bytes or the text, and `reads` does not cover the properties of those.
    const needsFields =
      decoding === 'json' ? reads.present.has(part) : accessesFields(predicate, message, part);
    if (needsFields) return `the ${describeDecodeFailure(topic, message, part, problem)}`;
  }
  return undefined;
}

/** Whether the predicate reads a property of the part that neither a Buffer nor a string has. */
function accessesFields(predicate: Predicate, message: Message, part: Part): boolean {
  let hasReadField = false;
  const handler: ProxyHandler<object> = {
    get(_target, key) {
      if (typeof key === 'string' && !isBufferOrStringProperty(key)) hasReadField = true;
    },
  };
  tryGuess(() => predicate({ ...message, [part]: new Proxy({}, handler) }));
  return hasReadField;
}

function isBufferOrStringProperty(name: string): boolean {
  const isIndex = /^\d/.test(name);
  return isIndex || name in Buffer.prototype || name in String.prototype;
}

/** Tries the predicate with other values of the option `as`. */
function* findMatchingDecoding(
  predicate: Predicate,
  { topic, messages, decoding }: SearchContext,
): MistakeSearch {
  const appliedDefault = decoding === undefined ? 'buffer' : undefined;
  for (const alternative of ['string', 'json'] as const) {
    const match = yield* finding(messages, (message) =>
      tryGuess(() => predicate(forbidToString(decodeMessage(topic, message, alternative)))),
    );
    if (match !== undefined) return suggestDecoding(alternative, appliedDefault);
  }
  return undefined;
}

/**
 * Changes a parsed value in place, so that a call of its `toString` throws. A predicate that calls
 * it is not meant for JSON.
 */
function forbidToString(message: Message<Decoding>): Message<Decoding> {
  const { value } = message;
  if (isObject(value) || Array.isArray(value)) {
    Object.defineProperty(value, 'toString', { value: undefined });
  }
  return message;
}

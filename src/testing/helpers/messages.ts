/** Decodes, filters and awaits messages, for a broker in this process or in another. */

import { inspect, isDeepStrictEqual, types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { addTo } from '../../base/group-by';
import { OperatorError } from '../../base/operator-error';
import { flatMapping, inTurns, mapping, type Steps } from '../../base/steps';
import type { Clock } from '../../platform/platform';
import { printWarning } from '../../platform/process/host-process';
import type { Header } from '../../tools/admin/messages';
import { summarize } from '../../tools/explain/summary';
import { PARTS } from '../../tools/schemas/frame';
import { jsonIn } from '../../tools/schemas/messages';
import {
  check,
  checkFields,
  IDLE_OPTIONS,
  integer,
  isObject,
  NAME,
  oneOf,
  rule,
  WAIT_OPTIONS,
} from './arguments';
import { fieldsOf, type ReadMessage } from './decoded';
import { findFilterMistake, findUndecodable, isBinary } from './filter-mistakes';
import type {
  Decoding,
  ExpectOptions,
  HelperCalls,
  Message,
  MessagesOptions,
  NewMessage,
  TestHelpers,
} from './types';
import { formatList, groupSummary, NotReadyError, pluralize, TimeoutError, waitFor } from './wait';
import {
  checkPattern,
  type Difference,
  describeDecodeFailure,
  differences,
  formatValue,
  positionOf,
  stringOrBytes,
} from './where';

const CLOSEST_COUNT = 3;
const MAX_SHOWN_LENGTH = 500;
const SHOWN_DIFFERENCES = 10;
const SHOWN_EXPLANATIONS = 5;
const SHOWN_MESSAGES = 5;
const DURING_MS = 500;
const MIN_DURING_MS = 10;

interface Contents<T> {
  readonly key: T | null;
  readonly value: T | null;
  readonly headers: Readonly<Record<string, T | null | (T | null)[]>>;
}

export type EncodedMessage = Contents<Buffer> & Pick<NewMessage, 'partition' | 'timestamp'>;

/** Converts the key, the value and the headers, unless they are null. */
export function mapContents<From, To>(
  message: { readonly [field in keyof Contents<From>]?: Contents<From>[field] | undefined },
  convert: (content: From) => To,
): Contents<To> {
  const one = (content: From | null = null) => (content === null ? null : convert(content));
  const headers = Object.entries(message.headers ?? {}).map(([name, value]) => [
    name,
    Array.isArray(value) ? value.map(one) : one(value),
  ]);
  return { key: one(message.key), value: one(message.value), headers: Object.fromEntries(headers) };
}

/** The headers of a record by name. As in KafkaJS, a repeated header has an array of values. */
export function headersByName(list: readonly Header[]): Message['headers'] {
  const byName = new Map<string, Header['value'][]>();
  for (const { key, value } of list) addTo(byName, key, value);
  return Object.fromEntries(
    Array.from(byName, ([name, all]) => [name, all.length > 1 ? all : (all[0] ?? null)]),
  );
}

/** The opposite of `headersByName`. */
export const headerList = (headers: Message['headers']): Header[] =>
  Object.entries(headers).flatMap(([key, all]) => [all].flat().map((value) => ({ key, value })));

const OPTIONS = {
  as: oneOf(['buffer', 'string', 'json', 'base64']),
  isolation: oneOf(['read_committed', 'read_uncommitted']),
  where: rule(
    "a function or fields like { key: 'a' }",
    (value) => typeof value === 'function' || isObject(value),
  ),
  from: rule(
    'offsets by partition, like { 0: 17 }',
    (value) =>
      isObject(value) &&
      Object.entries(value).every(
        ([key, offset]) => /^(0|[1-9]\d*)$/.test(key) && integer(0)(offset) === undefined,
      ),
  ),
  ...WAIT_OPTIONS,
};

export function checkMessagesOptions(method: string, topic: string, options: MessagesOptions) {
  check(method, 'topic', topic, NAME);
  checkFields(method, 'options', options, OPTIONS);
  const { where = {} } = options;
  if (typeof where !== 'function') checkPattern(method, where);
  else if (types.isAsyncFunction(where) || types.isGeneratorFunction(where))
    throw asyncPredicateError();
}

const asyncPredicateError = () =>
  new ArgumentError('The function in where must return true or false. It cannot be async.');

/** Adds the partition of `where` to `from`, so that the read checks that it exists. */
export function readOptions({ where, from, isolation = 'read_committed' }: MessagesOptions) {
  const partition = typeof where === 'object' ? where.partition : undefined;
  return { isolation, from: { ...(typeof partition === 'number' && { [partition]: 0 }), ...from } };
}

/**
 * Applies the options `as` and `where` to all messages of a topic. Throws instead of returning
 * nothing because of a mistake in `where`, since a test may expect nothing. A name that only looks
 * mistyped gets a warning.
 */
export function* selectMessages(
  topic: string,
  messages: readonly ReadMessage[],
  options: MessagesOptions,
): Steps<Message<Decoding>[]> {
  const undecodable = yield* findUndecodable(topic, messages, options);
  if (undecodable !== undefined) throw new OperatorError(`Cannot search ${topic}: ${undecodable}.`);
  const found = yield* matching(topic, messages, options);
  if (found.length > 0) return found;
  const { mistake, warnings } = yield* diagnoseFilter(topic, messages, options);
  const start = `No message of ${topic} matches, but`;
  if (mistake !== undefined) throw new ArgumentError(`${start} ${mistake}.`);
  for (const warning of warnings) printWarning(`ottla: ${start} ${warning}.`);
  return found;
}

/** With this option, messages keep their bytes. The control port then encodes them itself. */
export const KEEP_BYTES = Symbol('keep bytes');

function matching(topic: string, messages: readonly ReadMessage[], options: MessagesOptions) {
  const { as, where = {} } = options;
  const decode = (message: ReadMessage) => {
    // This throws for a value that is not JSON.
    const result = decoded(topic, message, as);
    return KEEP_BYTES in options ? message : result;
  };
  return flatMapping(messages, (read) => {
    if (typeof where !== 'function') {
      return differences(read, where, as).length === 0 ? [decode(read)] : [];
    }
    const message = decode(read);
    const result = where(message);
    if (typeof (result as PromiseLike<unknown> | null)?.then === 'function')
      throw asyncPredicateError();
    return result ? [message] : [];
  });
}

function* diagnoseFilter(
  topic: string,
  messages: readonly ReadMessage[],
  options: MessagesOptions,
) {
  const warnings: string[] = [];
  const decode = (message: ReadMessage, as: Decoding | undefined) => decoded(topic, message, as);
  const mistake = yield* findFilterMistake(topic, messages, options, decode, (text) =>
    warnings.push(text),
  );
  return { mistake, warnings };
}

function decoded(topic: string, read: ReadMessage, as: Decoding = 'buffer'): Message<Decoding> {
  const { decoded: parts = {}, ...message } = read;
  if (as === 'buffer') {
    mapContents(message, addCompactToJson);
    for (const part of PARTS) addFieldInspector(message[part], jsonIn(read, part));
    return message;
  }
  const encoding = as === 'base64' ? 'base64' : 'utf8';
  const strings = mapContents<Buffer, string>(message, (bytes) => bytes.toString(encoding));
  if (as !== 'json') return { ...message, ...strings };
  // A key that cannot be decoded may have no schema at all.
  const keyJson = jsonIn(read, 'key');
  const key = keyJson === undefined ? strings.key : fieldsOf(keyJson);
  if (strings.value === null) return { ...message, ...strings, key };
  if (parts.value !== undefined) {
    if ('json' in parts.value)
      return { ...message, ...strings, key, value: fieldsOf(parts.value.json) };
    throw new OperatorError(
      `The ${describeDecodeFailure(topic, message, 'value', parts.value.problem)}.`,
    );
  }
  const value = stringOrBytes(message.value as Buffer);
  try {
    // An empty string is not valid JSON, so a binary value fails too.
    return {
      ...message,
      ...strings,
      key,
      value: JSON.parse(typeof value === 'string' ? value : ''),
    };
  } catch {
    const problem = `The value at ${positionOf(topic, message)} is not JSON: ${formatValue(value)}`;
    throw new OperatorError(`${problem}. Use { as: 'string' }, or { as: 'base64' } for bytes.`);
  }
}

/**
 * Jest and Vitest print what `toJSON()` returns, which for a Buffer takes a line for each byte.
 * `JSON.stringify` passes an argument, and still gets the usual result.
 */
function addCompactToJson(bytes: Buffer): Buffer {
  const toJSON = (key?: string) => {
    if (key !== undefined) return Buffer.prototype.toJSON.call(bytes);
    return isBinary(bytes) ? `<Buffer 0x${bytes.toString('hex')}>` : `<Buffer ${bytes}>`;
  };
  return Object.defineProperty(bytes, 'toJSON', { value: toJSON, configurable: true });
}

/** Matchers and `console.log` then show the fields, and not the bytes. */
function addFieldInspector(bytes: Buffer | null, json: string | undefined): void {
  if (bytes === null || json === undefined) return;
  const text = `<Buffer with ${json.slice(0, MAX_SHOWN_LENGTH)}>`;
  Object.defineProperty(bytes, inspect.custom, { value: () => text, configurable: true });
}

/** Shows the messages that differ least from `where`. In a tie, the later message wins. */
function* closestMessages(topic: string, others: readonly ReadMessage[], options: MessagesOptions) {
  const { as, where = {} } = options;
  const describe = ({ path, expected, actual, isNotJson }: Difference) => {
    const areStrings = [expected, actual].every((one) => Buffer.isBuffer(one) && !isBinary(one));
    const format = (value: unknown) => formatValue(areStrings ? String(value) : value);
    return [
      `    - ${path}: ${format(expected)}`,
      `    + ${path}: ${format(actual)}${isNotJson ? ' (not JSON)' : ''}`,
    ];
  };
  let closest: { message: ReadMessage; all: Difference[]; distance: number }[] = [];
  for (const message of others) {
    const all = typeof where === 'function' ? [] : differences(message, where, as);
    // A tombstone differs in only one place, but is further away than a value with wrong fields.
    const distance = all.reduce((sum, { path }) => sum + (path === 'value' ? 10 : 1), 0);
    closest = [{ message, all, distance }, ...closest]
      .sort((one, other) => one.distance - other.distance)
      .slice(0, CLOSEST_COUNT);
    yield;
  }
  const lines = closest.flatMap(({ message, all }) => [
    lineOf(topic, message),
    ...all.slice(0, SHOWN_DIFFERENCES).flatMap(describe),
  ]);
  const title = typeof where === 'function' ? 'the latest' : 'the closest (- expected, + received)';
  return [`${others.length} more did not match 'where'; ${title}:`, ...lines].join('\n');
}

/** `message` is as it was read, or in the form that the option `as` has given it. */
function lineOf(topic: string, message: Message<Decoding> & Pick<ReadMessage, 'decoded'>): string {
  const [key, value] = PARTS.map((part) => {
    const [json, content] = [jsonIn(message, part), message[part]];
    if (json !== undefined) return fieldsOf(json);
    // A Buffer with a schema id prints its own fields.
    const isPlain = Buffer.isBuffer(content) && !Object.hasOwn(content, inspect.custom);
    return isPlain ? stringOrBytes(content) : content;
  });
  return `  ${positionOf(topic, message)}: key ${formatValue(key)}, value ${formatValue(value)}`;
}

export type ReadOptions = Pick<MessagesOptions, 'isolation' | 'from'>;

export interface MessageSource
  extends Pick<TestHelpers, 'groups' | 'explain' | 'faults'>,
    Pick<HelperCalls, 'prepareAssertion'> {
  messages(topic: string, options: MessagesOptions): Promise<Message<Decoding>[]>;
  readonly clock: Clock;
  readonly waitTimeout: number;
  /** Throws NotReadyError if the topic cannot be read now. */
  read(topic: string, options: ReadOptions): Promise<ReadMessage[]>;
}

/** What `expectMessages` changes in the errors of `waitForMessages`. */
interface ErrorOptions {
  readonly method?: string;
  readonly explainsTimeout?: boolean;
  /** The option `groups` of the call. `explain()` already covers that of the broker. */
  readonly namedGroups?: readonly string[] | undefined;
}

export async function waitForMessages(
  source: MessageSource,
  topic: string,
  count: number,
  options: MessagesOptions = {},
  { method = 'waitForMessages', explainsTimeout = true, namedGroups = [] }: ErrorOptions = {},
): Promise<Message<Decoding>[]> {
  if (count === 0) {
    throw new ArgumentError(
      'waitForMessages: a count of 0 is always reached. ' +
        'To show that nothing was sent, call expectMessages().',
    );
  }
  check(method, 'count', count, integer(1));
  checkMessagesOptions(method, topic, options);
  const { isolation, from } = readOptions(options);
  const reader = new TopicReader(source, topic, from);
  let found: Message<Decoding>[] = [];
  let read: ReadMessage[] = [];
  const progress = () => `${found.length} of ${pluralize(count, 'message')}`;
  const run = <Result>(steps: Steps<Result>) => inTurns(source.clock, steps);
  const explain = async () => {
    const [hidden, groups, explanations] = await Promise.all([
      source
        .read(topic, { from: reader.nextOffsets, isolation: 'read_uncommitted' })
        .catch(noneIfUnavailable),
      source.groups({ timeout: 0 }).catch(noneIfUnavailable),
      source.explain(undefined, { timeout: 0 }).catch(noneIfUnavailable),
    ]);
    const matched = new Set(await run(mapping(found, (message) => positionOf(topic, message))));
    const others = await run(
      flatMapping(read, (one) => (matched.has(positionOf(topic, one)) ? [] : [one])),
    );
    const { mistake = '', warnings } = await run(
      diagnoseFilter(topic, found.length > 0 ? [] : read, options),
    );
    const missing = namedGroups.filter((name) => !groups.some(({ groupId }) => groupId === name));
    return [
      ...missing.map((name) => `group ${name} was not found`),
      formatList(groups.map(groupSummary), '; '),
      hidden.length > 0 ? `${hidden.length} more in or behind an open or aborted transaction` : '',
      (await run(findUndecodable(topic, others, options))) ?? mistake,
      ...warnings,
      ...summarize(explanations, SHOWN_EXPLANATIONS).map((sentence) => `\n${sentence}`),
      ...(await describeFaults(source)),
      others.length > 0 ? await run(closestMessages(topic, others, options)) : '',
    ].filter((fact) => fact !== '');
  };
  const call = `${method}('${topic}', ${count})`;
  const { timeout = source.waitTimeout } = options;
  const wait = { timeout, clock: source.clock, call, ...(explainsTimeout && { explain }) };
  return await waitFor(wait, async () => {
    const { added, hasRestarted } = await reader.readNew(isolation).catch((error: unknown) => {
      throw error instanceof NotReadyError
        ? new NotReadyError(`${progress()}; ${error.message}`)
        : error;
    });
    if (hasRestarted) [found, read] = [[], []];
    if (added.length > 0) {
      read = read.concat(added);
      found = found.concat(await run(matching(topic, added, options)));
    }
    if (found.length < count) throw new NotReadyError(progress());
    return found.sort((one, other) => one.partition - other.partition);
  });
}

/** A value meant as seconds would be so short that the test would always pass. */
const DURING = rule(
  `in milliseconds: 0, or at least ${MIN_DURING_MS}`,
  (value) => value === 0 || integer(MIN_DURING_MS)(value) === undefined,
);

class WrongCountError extends OperatorError {
  override readonly name = 'WrongCountError';
}

export async function expectMessages(
  source: MessageSource,
  topic: string,
  count: number,
  given: ExpectOptions = {},
): Promise<Message<Decoding>[]> {
  const method = 'expectMessages';
  check(method, 'count', count, integer(0));
  checkFields(method, 'options', given, { ...OPTIONS, ...IDLE_OPTIONS, during: DURING });
  const { during = DURING_MS, groups, ignoreGroups, ignoreTopics, ...options } = given;
  const { timeout = source.waitTimeout } = options;
  const call = `${method}('${topic}', ${count})`;
  /** Returns the messages if there are too many within this time. */
  const watch = (watchMs: number) =>
    waitForMessages(
      source,
      topic,
      count + 1,
      { ...options, timeout: watchMs },
      { method, explainsTimeout: false },
    ).catch((error: unknown) =>
      error instanceof TimeoutError ? undefined : Promise.reject(error),
    );

  if (count > 0) {
    await waitForMessages(source, topic, count, options, { method, namedGroups: groups });
  }
  let tooMany = await watch(during);
  try {
    const idleOptions = { groups, ignoreGroups, ignoreTopics, timeout };
    if (tooMany === undefined) await source.prepareAssertion(call, idleOptions);
  } catch (error) {
    // An unexpected message says more than a group that is still busy.
    if (error instanceof TimeoutError) tooMany = await watch(0);
    if (tooMany === undefined) throw error;
  }
  // `watch` also finds nothing if the topic is mistyped or the broker is down. This rejects then.
  const found =
    tooMany ??
    (await source.messages(topic, options).catch((error: unknown) => {
      if (!(error instanceof TimeoutError)) throw error;
      throw new TimeoutError(error.message.replace(`messages('${topic}')`, () => call));
    }));
  if (found.length === count) return found;
  const title = `Expected ${count} matching messages, but found ${found.length}:`;
  const lines = found.slice(0, SHOWN_MESSAGES).map((message) => lineOf(topic, message));
  throw new WrongCountError([title, ...lines].join('\n'));
}

/** Reads what was added to a topic since the last time. */
class TopicReader {
  /** The last message that it has read of each partition. */
  readonly #last = new Map<number, Message>();

  constructor(
    private readonly source: MessageSource,
    private readonly topic: string,
    private readonly from: MessagesOptions['from'],
  ) {}

  get nextOffsets() {
    return this.#lastOffsetsPlus(1);
  }

  /** Also reads each last message again. If one has changed, as after a reset, it starts over. */
  async readNew(
    isolation: NonNullable<ReadOptions['isolation']>,
  ): Promise<{ added: Message[]; hasRestarted: boolean }> {
    const { source, topic } = this;
    const read = await source
      .read(topic, { from: this.#lastOffsetsPlus(0), isolation })
      .catch((error: unknown) => {
        // After a reset, the last offsets can be beyond the end. The read below reports the rest.
        if (error instanceof NotReadyError && this.#last.size > 0) return [];
        throw error;
      });
    let added = read.filter((one) => {
      const last = this.#last.get(one.partition);
      return one.offset !== last?.offset || !isDeepStrictEqual(one, last);
    });
    const hasRestarted = read.length - added.length < this.#last.size;
    if (hasRestarted) {
      added = await source.read(topic, { from: { ...this.from }, isolation });
      this.#last.clear();
    }
    for (const message of added) this.#last.set(message.partition, message);
    return { added, hasRestarted };
  }

  #lastOffsetsPlus(count: number): Record<number, number> {
    const offsets = { ...this.from };
    for (const [partition, { offset }] of this.#last) offsets[partition] = offset + count;
    return offsets;
  }
}

/**
 * Why a read cannot start at `from`, if it cannot. `endOffsets` has the high watermark of each
 * partition. Such a read must not look as if nothing was sent.
 */
export function validateFromOffsets(
  topic: string,
  from: ReadOptions['from'],
  endOffsets: number[],
) {
  for (const [partition, offset] of Object.entries(from ?? {})) {
    const end = endOffsets[Number(partition)];
    if (end === undefined) {
      const size = pluralize(endOffsets.length, 'partition');
      return `there is no partition ${partition}; topic ${topic} has ${size}`;
    }
    if (offset > end) return `'from' is ${offset}, but ${topic}-${partition} ends at offset ${end}`;
  }
  return undefined;
}

/** A timeout's explanation omits what is unavailable. */
export function noneIfUnavailable(error: unknown): never[] {
  if (error instanceof NotReadyError || error instanceof TimeoutError) return [];
  throw error;
}

/** The faults of this test, for timeout errors. */
export async function describeFaults(source: MessageSource): Promise<string[]> {
  const events = (await source.faults()).map(({ description }) => description);
  return events.length > 0 ? [`\ninjected faults:\n  ${formatList(events, '\n  ')}`] : [];
}

/** Encodes, decodes, filters and awaits messages, for a broker in this process or in another. */
import { isDeepStrictEqual, types } from 'node:util';
import { errorMessage } from '../../base/system-error';
import type { Clock } from '../../platform/platform';
import {
  check,
  checkFields,
  integer,
  isObject,
  MILLISECONDS,
  NAME,
  OBJECT,
  oneOf,
  rule,
  WAIT_OPTIONS,
} from './arguments';
import type { Decoding, Message, MessagesOptions, NewMessage, Payload, TestHelpers } from './types';
import { counted, groupSummary, listed, NotYet, TimeoutError, waitFor } from './wait';

interface Contents<T> {
  readonly key: T | null;
  readonly value: T | null;
  readonly headers: Readonly<Record<string, T | null>>;
}

export type EncodedMessage = Contents<Buffer> & Pick<NewMessage, 'partition' | 'timestamp'>;

/** Converts the key, the value and the headers, unless they are null. */
export function mapContents<From, To>(
  message: { readonly [field in keyof Contents<From>]?: Contents<From>[field] | undefined },
  convert: (content: From) => To,
): Contents<To> {
  const one = (content: From | null = null) => (content === null ? null : convert(content));
  const headers = Object.entries(message.headers ?? {}).map(([name, value]) => [name, one(value)]);
  return { key: one(message.key), value: one(message.value), headers: Object.fromEntries(headers) };
}

const PAYLOAD = rule('a string, a Buffer, null or a value for JSON', (value) =>
  ['string', 'number', 'boolean', 'object'].includes(typeof value),
);
const NEW_MESSAGE = {
  key: PAYLOAD,
  value: PAYLOAD,
  headers: OBJECT,
  partition: integer(0),
  timestamp: MILLISECONDS,
};

/** Checks the messages for `produce`. `encoding` is that of their strings. */
export function encodeMessages(
  messages: readonly NewMessage[],
  encoding: 'utf8' | 'base64' = 'utf8',
): EncodedMessage[] {
  check('produce', 'messages', messages, rule("an array like [{ value: 'a' }]", Array.isArray));
  return Array.from(messages, (message, index) => {
    const name = `messages[${index}]`;
    check('produce', name, message, rule("an object like { value: 'a' }", isObject));
    checkFields('produce', name, message, NEW_MESSAGE);
    check('produce', `${name}.value`, message.value, PAYLOAD);
    const contents = mapContents<Payload, Buffer>(message, (content) => {
      check('produce', `each header of ${name}`, content, PAYLOAD);
      if (typeof content === 'string') return Buffer.from(content, encoding);
      if (types.isAnyArrayBuffer(content)) return Buffer.from(content);
      if (types.isUint8Array(content)) return Buffer.from(content);
      return Buffer.from(JSON.stringify(content));
    });
    return { ...message, ...contents };
  });
}

const ANYTHING = () => undefined;
const WHERE = {
  key: ANYTHING,
  value: ANYTHING,
  headers: OBJECT,
  partition: integer(0),
  offset: integer(0),
  timestamp: MILLISECONDS,
};
const OPTIONS = {
  as: oneOf(['buffer', 'string', 'json', 'base64']),
  isolation: oneOf(['read_committed', 'read_uncommitted']),
  where: rule('a function or an object', (value) => typeof value === 'function' || isObject(value)),
  from: rule(
    'offsets by partition, like { 0: 17 }',
    (value) =>
      isObject(value) &&
      Object.entries(value).every(
        ([key, offset]) => /^\d+$/.test(key) && Number.isSafeInteger(offset),
      ),
  ),
  ...WAIT_OPTIONS,
};

export function checkMessagesOptions(method: string, topic: string, options: MessagesOptions) {
  check(method, 'topic', topic, NAME);
  checkFields(method, 'options', options, OPTIONS);
  if (isObject(options.where)) checkFields(method, 'where', options.where, WHERE);
}

/** Applies the options `as` and `where`. */
export function selectMessages(
  topic: string,
  messages: readonly Message[],
  { as = 'buffer', where = {} }: MessagesOptions,
): Message<Decoding>[] {
  const encoding = as === 'base64' ? 'base64' : 'utf8';
  const decoded: readonly Message<Decoding>[] =
    as === 'buffer'
      ? messages
      : messages.map((one) => ({
          ...one,
          ...mapContents<Buffer, string>(one, (bytes) => bytes.toString(encoding)),
        }));
  const parse = (one: Message<Decoding>) => (as === 'json' ? parsed(topic, one) : one);
  if (typeof where === 'function') return decoded.map(parse).filter((one) => where(one));
  // The other fields come first, so that they can exclude a value that is not JSON.
  const { value, ...others } = where;
  return decoded
    .filter((one) => contains(one, others))
    .map(parse)
    .filter((one) => contains(one.value, value));
}

function parsed(topic: string, message: Message<Decoding>): Message<Decoding> {
  try {
    return { ...message, value: JSON.parse(message.value) };
  } catch (error) {
    const position = `offset ${message.offset} of ${topic}-${message.partition}`;
    throw new Error(
      `The value at ${position} is not JSON: ${errorMessage(error)}. Use { as: 'string' }.`,
    );
  }
}

/** Objects may have more fields than expected. Bytes equal the string that they encode. */
function contains(actual: unknown, expected: unknown): boolean {
  if (expected === undefined || expected === actual) return true;
  const isBytes = (one: unknown): one is string =>
    typeof one === 'string' || types.isUint8Array(one);
  if (isBytes(expected))
    return isBytes(actual) && Buffer.from(actual).equals(Buffer.from(expected));
  if (Array.isArray(expected)) {
    const hasLength = Array.isArray(actual) && actual.length === expected.length;
    return hasLength && expected.every((item, index) => contains(actual[index], item));
  }
  if (!isObject(expected) || !isObject(actual)) return false;
  return Object.entries(expected).every(([name, field]) => contains(actual[name], field));
}

export type ReadOptions = Pick<MessagesOptions, 'isolation' | 'from'>;

export interface MessageSource extends Pick<TestHelpers, 'groups' | 'faults'> {
  readonly clock: Clock;
  /** Throws NotYet if the topic cannot be read now. */
  read(topic: string, options: ReadOptions): Promise<Message[]>;
}

export async function waitForMessages(
  source: MessageSource,
  topic: string,
  count: number,
  options: MessagesOptions = {},
): Promise<Message<Decoding>[]> {
  check('waitForMessages', 'count', count, integer(0));
  checkMessagesOptions('waitForMessages', topic, options);
  const { isolation = 'read_committed' } = options;
  const reader = new TopicReader(source, topic, options.from);
  let found: Message<Decoding>[] = [];
  let readCount = 0;
  const progress = () => `${found.length} of ${counted(count, 'message')}`;
  const explain = async () => {
    const [hidden, groups] = await Promise.all([
      source
        .read(topic, { from: reader.nextOffsets, isolation: 'read_uncommitted' })
        .catch(noneIfUnavailable),
      source.groups({ timeout: 0 }).catch(noneIfUnavailable),
    ]);
    return [
      listed(groups.map(groupSummary), '; '),
      readCount > found.length ? `${readCount - found.length} more did not match 'where'` : '',
      hidden.length > 0 ? `${hidden.length} more in or behind an open or aborted transaction` : '',
      ...(await faultSummary(source)),
    ].filter((fact) => fact !== '');
  };
  const call = `waitForMessages('${topic}', ${count})`;
  return await waitFor({ ...options, clock: source.clock, call, explain }, async () => {
    const { added, hasRestarted } = await reader.readNew(isolation).catch((error: unknown) => {
      throw error instanceof NotYet ? new NotYet(`${progress()}; ${error.message}`) : error;
    });
    if (hasRestarted) [found, readCount] = [[], 0];
    readCount += added.length;
    if (added.length > 0) found = found.concat(selectMessages(topic, added, options));
    if (found.length < count) throw new NotYet(progress());
    return found.sort((one, other) => one.partition - other.partition);
  });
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

  /** Starts again if a last message has changed or is gone, for example after a reset. */
  async readNew(
    isolation: NonNullable<ReadOptions['isolation']>,
  ): Promise<{ added: Message[]; hasRestarted: boolean }> {
    const { source, topic } = this;
    const read = await source.read(topic, { from: this.#lastOffsetsPlus(0), isolation });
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

/** An explanation leaves out what it cannot find out. */
function noneIfUnavailable(error: unknown): never[] {
  if (error instanceof NotYet || error instanceof TimeoutError) return [];
  throw error;
}

/** For the error of a wait. */
export async function faultSummary(source: Pick<TestHelpers, 'faults'>): Promise<string[]> {
  const events = (await source.faults()).map(({ description }) => description);
  return events.length === 0 ? [] : [`injected faults:\n  ${listed(events, '\n  ')}`];
}

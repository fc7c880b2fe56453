/**
 * Validates and applies the options of the helpers that read messages. This code runs in the
 * test's process even if the broker does not, because `where` can contain functions and matchers.
 */
import { types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import type { Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import type { Steps } from '../../base/steps';
import type { Clock } from '../../platform/platform';
import { printWarning } from '../../platform/process/host-process';
import {
  check,
  checkFields,
  integer,
  isObject,
  isValid,
  NAME,
  oneOf,
  rule,
  WAIT_OPTIONS,
} from './arguments';
import { KEEP_BYTES } from './contents';
import { decodeMessage } from './decode-message';
import type { ReadMessage } from './decoded';
import type {
  Decoding,
  HelperCalls,
  IdleOptions,
  Message,
  MessagesOptions,
  TestHelpers,
} from './types';
import { checkPattern } from './where/check-pattern';
import { findDifferences } from './where/compare';
import { diagnoseFilter, findUndecodable } from './where/mistakes';
import { hasMethod } from './where/patterns';

/** The options that the broker applies while it reads a topic. */
export type ReadOptions = Required<Pick<MessagesOptions, 'isolation' | 'from'>>;

/** What the waits for messages need from a broker, in this process or in another. */
export interface MessageSource extends Pick<TestHelpers & HelperCalls, 'groups' | 'diagnose'> {
  /** The real clock. */
  readonly clock: Clock;
  /** The default timeout in milliseconds. */
  readonly waitTimeout: number;
  /** The public helper, which waits for the topic's leaders and applies all options. */
  messages(topic: string, options: MessagesOptions): Promise<Message<Decoding>[]>;
  /** Waits until the services are idle. The error of a timeout starts with `call`. */
  waitBeforeAssertion(call: Text, options: IdleOptions): Promise<void>;
  /** Reads a topic once, without a filter. Throws NotReadyError if that is not possible now. */
  read(topic: string, options: ReadOptions): Promise<ReadMessage[]>;
}

const PARTITION_NUMBER = /^(0|[1-9]\d*)$/;
const ASYNC_PREDICATE_ERROR =
  'The function in where must return true or false. It cannot be async.';

/** The rules for the fields of `MessagesOptions`. */
export const MESSAGES_OPTIONS = {
  as: oneOf(['buffer', 'string', 'json', 'base64']),
  isolation: oneOf(['read_committed', 'read_uncommitted']),
  where: rule(
    "a function or fields like { key: 'a' }",
    (value) => typeof value === 'function' || isObject(value),
  ),
  from: rule('offsets by partition, like { 0: 17 }', isOffsetsByPartition),
  ...WAIT_OPTIONS,
};

function isOffsetsByPartition(value: unknown): boolean {
  if (!isObject(value)) return false;
  return Object.entries(value).every(
    ([partition, offset]) => PARTITION_NUMBER.test(partition) && isValid(offset, integer(0)),
  );
}

/** Validates the topic and the options of the helper `method`. Throws ArgumentError. */
export function checkMessagesOptions(
  method: string,
  topic: string,
  options: MessagesOptions,
): void {
  check(method, 'topic', topic, NAME);
  checkFields(method, 'options', options, MESSAGES_OPTIONS);

  const { where = {} } = options;
  if (typeof where !== 'function') {
    checkPattern(method, where);
  } else if (types.isAsyncFunction(where) || types.isGeneratorFunction(where)) {
    throw new ArgumentError(ASYNC_PREDICATE_ERROR);
  }
}

/** Extracts the options for the read, with their defaults. */
export function toReadOptions(options: MessagesOptions): ReadOptions {
  const { where, isolation = 'read_committed' } = options;
  const from = { ...options.from };
  // The read fails for an unknown partition in `from`. Adding the partition of `where` gets it
  // the same check, so that a wrong number does not look like an empty partition.
  if (typeof where === 'object' && typeof where.partition === 'number') from[where.partition] ??= 0;
  return { isolation, from };
}

/**
 * Applies the options `as` and `where` to all messages of a topic. A test may expect an empty
 * result, so this throws if a mistake in `where` or an undecodable message could be the reason.
 * A name that only looks mistyped gets a warning.
 */
export function* selectMessages(
  topic: string,
  messages: readonly ReadMessage[],
  options: MessagesOptions,
): Steps<Message<Decoding>[]> {
  const undecodable = yield* findUndecodable(topic, messages, options);
  if (undecodable !== undefined) throw new OperatorError(`Cannot search ${topic}: ${undecodable}.`);

  const matches = yield* filterMessages(topic, messages, options);
  if (matches.length > 0) return matches;

  const { mistake, warnings } = yield* diagnoseFilter(topic, messages, options);
  if (mistake !== undefined) {
    throw new ArgumentError(`No message of ${topic} matches, but ${mistake}.`);
  }
  for (const warning of warnings) {
    printWarning(`ottla: No message of ${topic} matches, but ${warning}.`);
  }
  return [];
}

/** Applies the options `as` and `where`, without a search for mistakes. */
export function* filterMessages(
  topic: string,
  messages: readonly ReadMessage[],
  options: MessagesOptions,
): Steps<Message<Decoding>[]> {
  const { as: decoding, where = {} } = options;
  const toResult = (message: ReadMessage) => {
    // The control port sets KEEP_BYTES, because it encodes the result itself. Decoding still comes
    // first, so that `as: 'json'` fails there too for a value that is not JSON.
    const decodedMessage = decodeMessage(topic, message, decoding);
    return KEEP_BYTES in options ? message : decodedMessage;
  };

  const matches: Message<Decoding>[] = [];
  for (const message of messages) {
    if (typeof where === 'function') {
      const candidate = toResult(message);
      const verdict = where(candidate);
      if (hasMethod(verdict, 'then')) throw new ArgumentError(ASYNC_PREDICATE_ERROR);
      if (verdict) matches.push(candidate);
    } else if (findDifferences(message, where, decoding).length === 0) {
      matches.push(toResult(message));
    }
    yield;
  }
  return matches;
}

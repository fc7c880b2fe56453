/**
 * The helpers of `connectBroker` that write and read messages. They transfer bytes as base64, and
 * filter in the test's process, because a function or a matcher in `where` cannot be sent.
 */
import { formatText } from '../../base/language';
import { inTurns } from '../../base/steps';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { nodeClock } from '../../platform/clock/node-clock';
import type { Decoded } from '../../tools/schemas/formats/jobs';
import { PARTS, type Part } from '../../tools/schemas/frame';
import { createMethods, type Dispatch } from '../declarations';
import { mapContents } from '../helpers/contents';
import type { ReadMessage } from '../helpers/decoded';
import { encodeMessages, parseSchemaChoices } from '../helpers/encoding';
import { RawJson } from '../helpers/exact-json';
import { expectMessages } from '../helpers/expect-messages';
import { mapValues } from '../helpers/map-values';
import {
  checkMessagesOptions,
  type MessageSource,
  type ReadOptions,
  selectMessages,
  toReadOptions,
} from '../helpers/messages';
import type {
  ExpectOptions,
  Message,
  MessagesOptions,
  NewMessage,
  ProduceOptions,
  TestHelpers,
} from '../helpers/types';
import { NotReadyError, StateError, TimeoutError } from '../helpers/wait';
import { waitForMessages } from '../helpers/wait-for-messages';
import type { CompactDecoded, TypeTable } from './responses';

type MessageHelpers = Pick<
  TestHelpers,
  'produce' | 'messages' | 'waitForMessages' | 'expectMessages'
>;
type ReceivedMessage = Message<'base64'> & {
  readonly decoded?: { [Name in Part]?: CompactDecoded };
};

/** Creates the helpers on top of `call`, which sends one request to the control port. */
export function createMessageHelpers(call: Dispatch, waitTimeoutMs: number): MessageHelpers {
  const source = createMessageSource(call, waitTimeoutMs);
  const helpers = {
    produce: (topic: string, messages: readonly NewMessage[], options: ProduceOptions = {}) =>
      produce(call, topic, messages, options),
    messages: source.messages,
    waitForMessages: (topic: string, count: number, options?: MessagesOptions) =>
      keepProcessAlive(() => waitForMessages(source, topic, count, options)),
    expectMessages: (topic: string, count: number, options?: ExpectOptions) =>
      keepProcessAlive(() => expectMessages(source, topic, count, options)),
  };
  // The compiler cannot see that the type of the results follows the option `as`.
  return helpers as MessageHelpers;
}

async function produce(
  call: Dispatch,
  topic: string,
  messages: readonly NewMessage[],
  options: ProduceOptions,
): Promise<unknown> {
  const choices = parseSchemaChoices(topic, options);
  const jsonMessages = encodeMessages(messages, choices).map((message) => {
    const contents = mapContents(message, (bytes: Buffer) => bytes.toString('base64'));
    const fields: Record<string, unknown> = { ...message, ...contents };
    for (const part of PARTS) {
      // The broker encodes a part that has a schema. `encodeMessages` has made it JSON text or
      // null, and `String(null)` is valid JSON too.
      if (choices[part] !== undefined) fields[part] = new RawJson(String(message[part]));
    }
    return fields;
  });
  return await call('produce', [topic, jsonMessages, { ...options, as: 'base64' }]);
}

function createMessageSource(call: Dispatch, waitTimeoutMs: number): MessageSource {
  const clock = nodeClock();
  return {
    ...createMethods('TestHelpers', call),
    ...createMethods('HelperCalls', call),
    clock,
    waitTimeout: waitTimeoutMs,

    async messages(topic, options = {}) {
      checkMessagesOptions('messages', topic, options);
      const messages = await fetchMessages(call, topic, {
        ...toReadOptions(options),
        timeout: options.timeout,
      });
      return await inTurns(clock, selectMessages(topic, messages, options));
    },

    async waitBeforeAssertion(assertionCall, options) {
      await call('prepareAssertion', [formatText(assertionCall), options]);
    },

    async read(topic, options) {
      try {
        return await fetchMessages(call, topic, { ...options, timeout: 0 });
      } catch (error) {
        // The wait that the test has called adds its own name, timeout and diagnosis.
        if (error instanceof TimeoutError) throw new NotReadyError(error.parts.lastState);
        throw error instanceof StateError ? new NotReadyError(error.lastState) : error;
      }
    },
  };
}

async function fetchMessages(
  call: Dispatch,
  topic: string,
  options: ReadOptions & { readonly timeout: number | undefined },
): Promise<ReadMessage[]> {
  const request = { ...options, as: 'base64', decoded: true };
  const response = (await call('messages', [topic, request])) as ReceivedMessage[];

  // A response has each type table only once, and later messages refer to it by index.
  const tables: TypeTable[] = [];
  return response.map(({ decoded, ...fields }) => {
    const contents = mapContents(fields, (text: string) => Buffer.from(text, 'base64'));
    const message = { ...fields, ...contents };
    if (decoded === undefined) return message;
    return { ...message, decoded: mapValues(decoded, (part) => expandDecoded(part, tables)) };
  });
}

/** Resolves the index of a type table that came earlier in the response, or remembers a new one. */
function expandDecoded(part: CompactDecoded, tables: TypeTable[]): Decoded {
  if ('problem' in part) return part;
  const { table: tableOrIndex, row } = part.type;
  if (typeof tableOrIndex !== 'number') {
    tables.push(tableOrIndex);
    return { ...part, type: { table: tableOrIndex, row } };
  }
  const table = tables[tableOrIndex];
  if (table === undefined) return { problem: 'The response lacks the types of this schema.' };
  return { ...part, type: { table, row } };
}

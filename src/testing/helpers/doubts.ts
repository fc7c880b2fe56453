/**
 * Finds out why `where` itself may be the reason that no message matches. A test that expects
 * nothing must not pass because of such a mistake, but it must pass if there are other messages.
 */
import { isObject } from './arguments';
import type { Decoding, Message, MessagePattern, MessagesOptions } from './types';
import { differences, positionOf } from './where';

type Decode = (message: Message, as: Decoding | undefined) => Message<Decoding>;
type Predicate = (message: Message<Decoding>) => unknown;

/** The source of a function with `return`, or of an arrow function without braces. */
const RETURNS_A_VALUE = /\breturn\b|^[^{]*=>\s*[^\s{]|^\([^)]*\)\s*=>\s*[^\s{]/;

/** For `messages` of which none matches. Undefined if there is no doubt. */
export function doubtAboutWhere(
  topic: string,
  messages: readonly Message[],
  { as, where = {} }: MessagesOptions,
  decode: Decode,
): string | undefined {
  if (messages.length === 0) return undefined;
  return typeof where === 'function'
    ? doubtAboutFunction(messages, where, as, decode)
    : doubtAboutFields(topic, messages, where, as);
}

function doubtAboutFields(
  topic: string,
  messages: readonly Message[],
  where: MessagePattern,
  as: Decoding | undefined,
) {
  // One broken message among JSON is no reason for doubt. Tests write those on purpose.
  const hasJson = messages.some(({ value }) => succeeds(() => JSON.parse(String(value))));
  for (const message of messages) {
    const all = differences(message, where, as);
    if (!all.every(({ isNotJson, path }) => isNotJson && !(hasJson && path === 'value'))) continue;
    const problem = `the ${all[0]?.path} at ${positionOf(topic, message)} is not JSON`;
    return `${problem}. Compare it with a string, a RegExp or a Buffer`;
  }
  if (as !== undefined && as !== 'base64') return undefined;
  // A custom matcher does not tell that it is for JSON.
  const other = as === undefined ? 'json' : 'string';
  const matches = (one: Message) => succeeds(() => differences(one, where, other).length === 0);
  return messages.some(matches) ? wouldMatch(other, as ? undefined : 'string') : undefined;
}

function doubtAboutFunction(
  messages: readonly Message[],
  where: Predicate,
  as: Decoding | undefined,
  decode: Decode,
) {
  let unknownField: string | undefined;
  const watcher: ProxyHandler<Message<Decoding>> = {
    get(message, name) {
      if (!(name in message)) unknownField ??= String(name);
      return Reflect.get(message, name);
    },
  };
  const isSilent = messages.every(
    (one) => where(new Proxy(decode(one, as), watcher)) === undefined,
  );
  for (const other of as === undefined || isSilent ? (['string', 'json'] as const) : []) {
    if (messages.some((one) => succeeds(() => where(withoutText(decode(one, other)))))) {
      return wouldMatch(other, as ? undefined : 'buffer');
    }
  }
  // Undefined alone is no mistake: `({ headers }) => headers.retry` returns it too.
  if (!isSilent || (unknownField === undefined && RETURNS_A_VALUE.test(String(where)))) {
    return undefined;
  }
  const advice = unknownField ? `A message has no field '${unknownField}'` : 'Return true or false';
  return `the function in where has only returned undefined. ${advice}`;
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

/** False also if `attempt` throws: the value is not JSON, or `where` needs another type. */
function succeeds(attempt: () => unknown): boolean {
  try {
    return Boolean(attempt());
  } catch {
    return false;
  }
}

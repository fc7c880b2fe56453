/** Formats messages, their values and the parts of a `where` pattern for the helpers' errors. */
import { type InspectOptions, inspect } from 'node:util';
import type { Part } from '../../tools/schemas/frame';
import { getDecodedJson } from '../../tools/schemas/messages';
import { toStringIfUtf8 } from './contents';
import { parseDecodedJson, type ReadMessage } from './decoded';
import type { Decoding, Message, MessagePosition } from './types';
import { isMatcher } from './where/patterns';

/** A message as it was read, or in the form that the option `as` has given it. */
type AnyMessage = Message<Decoding> & Pick<ReadMessage, 'decoded'>;

/** Errors cut a value off after this many characters. */
export const MAX_VALUE_LENGTH = 500;

const ONE_LINE: InspectOptions = {
  depth: 4,
  maxArrayLength: 10,
  maxStringLength: 200,
  breakLength: Infinity,
  compact: true,
};

/** Formats a message as an indented line with its position, key and value. */
export function formatMessageLine(topic: string, message: AnyMessage): string {
  const key = formatPart(message, 'key');
  const value = formatPart(message, 'value');
  return `  ${formatPosition(topic, message)}: key ${key}, value ${value}`;
}

function formatPart(message: AnyMessage, part: Part): string {
  const json = getDecodedJson(message, part);
  if (json !== undefined) return formatValue(parseDecodedJson(json));

  const content = message[part];
  // `decodeMessage` gives a Buffer with a schema id its own inspector, which prints the fields.
  const isPlainBuffer = Buffer.isBuffer(content) && !Object.hasOwn(content, inspect.custom);
  return formatValue(isPlainBuffer ? toStringIfUtf8(content) : content);
}

/** Formats a value or a matcher as one line that is short enough for an error. */
export function formatValue(value: unknown): string {
  if (!isMatcher(value)) return inspect(value, ONE_LINE).slice(0, MAX_VALUE_LENGTH);

  const { sample } = value;
  if (sample === undefined) return String(value);
  const argument = typeof sample === 'function' ? sample.name : formatValue(sample);
  return `${String(value)}(${argument})`;
}

/** Returns, for example, `offset 17 of orders-0`. */
export function formatPosition(topic: string, { partition, offset }: MessagePosition): string {
  return `offset ${offset} of ${topic}-${partition}`;
}

/** Says why a key or a value cannot be decoded. The caller adds the article and the last period. */
export function describeDecodeFailure(
  topic: string,
  position: MessagePosition,
  part: string,
  problem: string,
): string {
  const reason = problem.replace(/\.$/, '');
  return `${part} at ${formatPosition(topic, position)} cannot be decoded. ${reason}`;
}

/** Applies the option `as`: turns the bytes of a message into the form that the test asked for. */
import { inspect } from 'node:util';
import { OperatorError } from '../../base/operator-error';
import { PARTS } from '../../tools/schemas/frame';
import { getDecodedJson } from '../../tools/schemas/messages';
import { isBinary, mapContents, toStringIfUtf8, toText } from './contents';
import { parseDecodedJson, type ReadMessage } from './decoded';
import { describeDecodeFailure, formatPosition, formatValue, MAX_VALUE_LENGTH } from './format';
import type { Decoding, Message } from './types';

/**
 * Returns the message as the test sees it. With `json`, throws OperatorError if the value is
 * neither JSON nor decodable with its schema. With `buffer`, adds hidden methods for printing to
 * the Buffers of `message`.
 */
export function decodeMessage(
  topic: string,
  message: ReadMessage,
  decoding: Decoding = 'buffer',
): Message<Decoding> {
  const { decoded: _decoded, ...publicFields } = message;
  if (decoding === 'buffer') {
    for (const part of PARTS) addFieldInspector(message[part], getDecodedJson(message, part));
    return { ...publicFields, ...mapContents(message, addCompactToJson) };
  }

  const texts = mapContents(message, (bytes: Buffer) => toText(bytes, decoding));
  if (decoding !== 'json') return { ...publicFields, ...texts };

  // A key that cannot be decoded is no error, because it may have no schema at all.
  const keyJson = getDecodedJson(message, 'key');
  const key = keyJson === undefined ? texts.key : parseDecodedJson(keyJson);
  return { ...publicFields, ...texts, key, value: parseValue(topic, message) };
}

function parseValue(topic: string, message: ReadMessage): unknown {
  if (message.value === null) return null;

  const decoded = message.decoded?.value;
  if (decoded !== undefined) {
    if ('json' in decoded) return parseDecodedJson(decoded.json);
    throw new OperatorError(
      `The ${describeDecodeFailure(topic, message, 'value', decoded.problem)}.`,
    );
  }

  const content = toStringIfUtf8(message.value);
  try {
    if (typeof content === 'string') return JSON.parse(content);
  } catch {
    // The error below shows the value, which says more than the parser's message.
  }
  throw new OperatorError(
    `The value at ${formatPosition(topic, message)} is not JSON: ${formatValue(content)}. ` +
      "Use { as: 'string' }, or { as: 'base64' } for bytes.",
  );
}

/**
 * Makes Jest and Vitest print the Buffer on one line. They print the result of `toJSON()`, which
 * usually takes a line for each byte. `JSON.stringify` passes a key, and gets the usual result.
 */
function addCompactToJson(bytes: Buffer): Buffer {
  const toJSON = (key?: string) => {
    if (key !== undefined) return Buffer.prototype.toJSON.call(bytes);
    return isBinary(bytes) ? `<Buffer 0x${bytes.toString('hex')}>` : `<Buffer ${bytes}>`;
  };
  return Object.defineProperty(bytes, 'toJSON', { value: toJSON, configurable: true });
}

/** Makes matchers and `console.log` show the decoded fields of a Buffer, and not its bytes. */
function addFieldInspector(bytes: Buffer | null, json: string | undefined): void {
  if (bytes === null || json === undefined) return;
  const text = `<Buffer with ${json.slice(0, MAX_VALUE_LENGTH)}>`;
  Object.defineProperty(bytes, inspect.custom, { value: () => text, configurable: true });
}

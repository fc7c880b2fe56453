/**
 * Parses the body of a request to the control port. JSON has no bytes, so they arrive as
 * `{ "$base64": "AP8=" }`, and its numbers must keep all their digits. The helpers validate their
 * own arguments, so this file passes malformed ones through.
 */
import { isUtf8 } from 'node:buffer';
import { ArgumentError } from '../../base/argument-error';
import { invariant } from '../../base/invariant';
import { jsonAt } from '../../base/json-tokens';
import { errorMessage } from '../../base/system-error';
import type { MethodName } from '../declarations';
import { BOOLEAN, check, checkObject, isObject, oneOf, rule } from '../helpers/arguments';
import { KEEP_BYTES, mapContents } from '../helpers/contents';
import { parseExactly, parseWithBigInts, RawJson, stringifyExactly } from '../helpers/exact-json';
import { mapValues } from '../helpers/map-values';
import type { Fields } from './methods';
import type { MessageFormat } from './responses';

/** How the strings in the messages of `produce` become bytes. */
type StringEncoding = 'utf8' | 'base64';

interface ParsedRequest {
  readonly fields: Fields;
  /** How to serialize the result. Undefined unless the method returns messages. */
  readonly messageFormat?: MessageFormat;
}

/** A character outside both base64 alphabets, or data after the padding. Any length passes. */
const INVALID_BASE64 = /[^\w+/=\s-]|=[^=\s]/;
/** Node.js would skip invalid characters, and write different bytes than the caller meant. */
const BASE64 = rule('base64', (text) => typeof text === 'string' && !INVALID_BASE64.test(text));

/** Returns the fields in the form that the helper takes, or throws ArgumentError. */
export function parseRequest(method: MethodName, body: Buffer): ParsedRequest {
  if (!isUtf8(body)) throw new ArgumentError(`${method}: the body is not UTF-8.`);
  const json = body.toString() || '{}';
  switch (method) {
    case 'produce':
      return { fields: parseProduce(json) };
    case 'registerSchema':
      return { fields: parseRegisterSchema(json) };
    case 'messages':
    case 'waitForMessages':
    case 'expectMessages':
      return parseMessagesRequest(method, json);
    default:
      return { fields: parseFields(method, json) };
  }
}

/** Parses a JSON object. By default it keeps 64-bit integers, which settings and `where` need. */
function parseFields(method: MethodName, json: string, parse = parseWithBigInts): Fields {
  let body: unknown;
  try {
    body = parse(json) ?? {};
  } catch (error) {
    throw new ArgumentError(`${method}: the body is not JSON: ${errorMessage(error)}`);
  }
  checkObject(method, 'the body', body);
  return omitNulls(body);
}

/** Null counts as missing, because many languages write optional arguments that way. */
function omitNulls(fields: Readonly<Record<string, unknown>>): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}

function parseRegisterSchema(json: string): Fields {
  const fields = parseFields('registerSchema', json);
  if (!isObject(fields.schema)) return fields;
  // The source text keeps a default like `1.0` and the order of the keys. If the body repeats the
  // field, the last one counts, as in `JSON.parse`.
  const source = [...jsonAt(json, ['schema'])].at(-1);
  return { ...fields, schema: source?.text };
}

function parseMessagesRequest(method: MethodName, json: string): ParsedRequest {
  const { as = 'string', where, decoded = false, ...otherFields } = parseFields(method, json);
  check(method, 'decoded', decoded, BOOLEAN);
  check(method, 'as', as, oneOf(['string', 'json', 'base64']));
  return {
    fields: { ...otherFields, as, where: reviveBytes(method, where), [KEEP_BYTES]: true },
    messageFormat: { as, decoded } as MessageFormat,
  };
}

/** Replaces each `{ "$base64": … }` in a value with a Buffer. */
function reviveBytes(method: MethodName, root: unknown): unknown {
  function revive(value: unknown): unknown {
    if (Array.isArray(value)) return value.map(revive);
    if (!isObject(value)) return value;
    if (isWrappedBytes(value)) return decodeBase64(method, '$base64', value.$base64);
    return mapValues(value, revive);
  }
  return revive(root);
}

/**
 * Parses the body up to twice. Fields like `partition` need ordinary numbers, whereas the numbers
 * in a key, value or header must reach the record as the caller wrote them.
 */
function parseProduce(json: string): Fields {
  const { as = 'string', ...fields } = parseFields('produce', json, JSON.parse);
  check('produce', 'as', as, oneOf(['string', 'base64']));
  if (isObject(fields.schema)) fields.schema = omitNulls(fields.schema);
  if (isObject(fields.keySchema)) fields.keySchema = omitNulls(fields.keySchema);
  const { messages } = fields;
  if (!Array.isArray(messages)) return fields;

  // The exact parser is slow, so a request that has only strings skips it.
  const hasNonStrings = messages.some((message) => isMessage(message) && !hasOnlyStrings(message));
  const exactMessages = hasNonStrings ? parseExactMessages(json) : messages;
  const stringEncoding = as === 'base64' ? 'base64' : 'utf8';
  const encodedMessages = messages.map((message, index) => {
    if (!isMessage(message)) return message;
    return {
      ...omitNulls(message),
      ...encodeContents(exactMessages[index], fields, stringEncoding),
    };
  });
  return { ...fields, messages: encodedMessages };
}

function isMessage(message: unknown): message is Fields {
  return isObject(message) && message.value !== undefined && isObject(message.headers ?? {});
}

function hasOnlyStrings({ key, value, headers }: Fields): boolean {
  const contents = [key, value, ...Object.values(headers ?? {}).flat()];
  return contents.every(
    (content) => content === undefined || content === null || typeof content === 'string',
  );
}

/** Parses the messages again, and keeps the source text of each number. */
function parseExactMessages(json: string): Fields[] {
  const parse = (body: string) => parseExactly(body, (text) => new RawJson(text));
  const { messages } = parseFields('produce', json, parse);
  invariant(Array.isArray(messages), 'both parsers find the same structure');
  return messages;
}

/** Turns the contents into bytes. A key or value with a schema stays JSON, regardless of `as`. */
function encodeContents(
  message: Fields,
  { keySchema, schema }: Fields,
  stringEncoding: StringEncoding,
): Fields {
  const schemaless = { ...message };
  if (keySchema) delete schemaless.key;
  if (schema) delete schemaless.value;
  const contents = mapContents(schemaless, (content) => toBytes(content, stringEncoding));
  return {
    key: keySchema ? message.key : contents.key,
    value: schema ? message.value : contents.value,
    headers: contents.headers,
  };
}

function toBytes(content: unknown, stringEncoding: StringEncoding): Buffer {
  if (isWrappedBytes(content)) return decodeBase64('produce', '$base64', content.$base64);
  if (typeof content !== 'string') return Buffer.from(stringifyExactly(content));
  if (stringEncoding === 'utf8') return Buffer.from(content);
  return decodeBase64('produce', 'each key, value and header', content);
}

function isWrappedBytes(value: unknown): value is { $base64: unknown } {
  return isObject(value) && '$base64' in value && Object.keys(value).length === 1;
}

function decodeBase64(method: MethodName, name: string, text: unknown): Buffer {
  check(method, name, text, BASE64);
  return Buffer.from(String(text), 'base64');
}

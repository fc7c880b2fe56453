/** Turns the body of a request into the arguments of a helper, and its result into JSON. */
import { isUtf8 } from 'node:buffer';
import { ArgumentError } from '../../base/argument-error';
import { jsonAt } from '../../base/json-tokens';
import { mapping, type Steps } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import type { Decoded } from '../../tools/schemas/formats/jobs';
import { jsonIn } from '../../tools/schemas/messages';
import { BOOLEAN, check, isObject, OBJECT, oneOf, rule } from '../helpers/arguments';
import type { ReadMessage } from '../helpers/decoded';
import { parseExactly, parseWithBigInts, RawJson, stringifyExactly } from '../helpers/exact-json';
import { KEEP_BYTES, mapContents } from '../helpers/messages';
import type { MethodName } from './methods';

export type Fields = Record<string | symbol, unknown>;

/** Carries the option `decoded`, which only the control API has. */
const WITH_DECODED = Symbol('with decoded');

/** Node.js would skip all other characters, and write different bytes than the caller meant. */
const BASE64 = rule(
  'base64',
  (text) => typeof text === 'string' && !/[^\w+/=\s-]|=[^=\s]/.test(text),
);

/** JSON has no bytes, so they are written as `{ "$base64": "AP8=" }`. */
function bytesOf(name: MethodName, content: unknown): Buffer | undefined {
  if (!isObject(content) || Object.keys(content).join() !== '$base64') return undefined;
  check(name, '$base64', content.$base64, BASE64);
  return Buffer.from(content.$base64 as string, 'base64');
}

export function fieldsOf(name: MethodName, body: Buffer): Fields {
  if (!isUtf8(body)) throw new ArgumentError(`${name}: the body is not UTF-8.`);
  const json = body.toString() || '{}';
  if (name === 'produce') return produceFields(json);
  // A setting or a number in `where` can need all 64 bits.
  const fields = parse(name, () => parseWithBigInts(json));
  if (name === 'registerSchema' && isObject(fields.schema)) {
    // As a string, the schema keeps a default like `1.0` and the order of its keys.
    return { ...fields, schema: [...jsonAt(json, ['schema'])].at(-1)?.text };
  }
  if (!returnsMessages(name)) return fields;
  const { as = 'string', where, decoded = false, ...others } = fields;
  check(name, 'decoded', decoded, BOOLEAN);
  check(name, 'as', as, oneOf(['string', 'json', 'base64']));
  const withBytes = (part: unknown): unknown => {
    if (Array.isArray(part)) return part.map(withBytes);
    if (!isObject(part)) return part;
    const parts = Object.entries(part).map(([field, value]) => [field, withBytes(value)]);
    return bytesOf(name, part) ?? Object.fromEntries(parts);
  };
  return { ...others, as, where: withBytes(where), [KEEP_BYTES]: true, [WITH_DECODED]: decoded };
}

export function* jsonOf(name: MethodName, fields: Fields, result: unknown): Steps<string> {
  const { as } = fields;
  if (!returnsMessages(name)) return JSON.stringify(result ?? null);
  const encode = (bytes: Buffer) => {
    if (as === 'base64') return bytes.toString('base64');
    return isUtf8(bytes) ? bytes.toString() : { $base64: bytes.toString('base64') };
  };
  // A table of types can be long. So it is sent once, and then referenced by its index.
  const tables = new Map<unknown, number>();
  const compact = ([part, found]: [string, Decoded]) => {
    if (!('type' in found)) return [part, found];
    const { table, row } = found.type;
    const number = tables.get(table);
    if (number === undefined) tables.set(table, tables.size);
    return [part, { ...found, type: { table: number ?? table, row } }];
  };
  const messages = yield* mapping(result as ReadMessage[], (read) => {
    const { decoded, ...message } = read;
    const [key, value = message.value?.toString()] = [jsonIn(read, 'key'), jsonIn(read, 'value')];
    return stringifyExactly({
      ...message,
      ...mapContents(message, encode),
      ...(as === 'json' && key !== undefined && { key: new RawJson(key) }),
      ...(as === 'json' && value !== undefined && { value: new RawJson(value) }),
      ...(fields[WITH_DECODED] === true &&
        decoded && { decoded: Object.fromEntries(Object.entries(decoded).map(compact)) }),
    });
  });
  return `[${messages.join()}]`;
}

const returnsMessages = (name: MethodName): boolean =>
  name === 'messages' || name === 'waitForMessages' || name === 'expectMessages';

function parse(name: MethodName, parseBody: () => unknown): Fields {
  let body: unknown;
  try {
    body = parseBody() ?? {};
  } catch (error) {
    throw new ArgumentError(`${name}: the body is not JSON: ${errorMessage(error)}`);
  }
  check(name, 'the body', body, OBJECT);
  return withoutNulls(body as Fields);
}

/** Null counts as missing, because many languages write optional arguments that way. */
const withoutNulls = (fields: object): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));

/** Passes malformed input through unchanged, because `produce` reports those errors. */
function produceFields(json: string): Fields {
  const { as = 'string', ...fields } = parse('produce', () => JSON.parse(json));
  check('produce', 'as', as, oneOf(['string', 'base64']));
  for (const name of ['schema', 'keySchema']) {
    if (isObject(fields[name])) fields[name] = withoutNulls(fields[name]);
  }
  if (!Array.isArray(fields.messages)) return fields;

  const toBytes = (content: unknown): Buffer => {
    if (typeof content !== 'string')
      return bytesOf('produce', content) ?? Buffer.from(stringifyExactly(content));
    if (as === 'string') return Buffer.from(content);
    check('produce', 'each key, value and header', content, BASE64);
    return Buffer.from(content, 'base64');
  };
  let exact: Fields | undefined;
  /** This is slow, so it is skipped for messages that have only strings. */
  const withExactNumbers = (index: number): object => {
    exact ??= parse('produce', () => parseExactly(json, (text) => new RawJson(text)));
    return (exact.messages as object[])[index] as object;
  };
  const messages = fields.messages.map((message: unknown, index) => {
    if (!isObject(message) || message.value === undefined) return message;
    const headers = message.headers ?? {};
    if (!isObject(headers)) return message;
    const contents = [message.key, message.value, ...Object.values(headers).flat()];
    const hasOnlyStrings = contents.every((content) => typeof (content ?? '') === 'string');
    const source = hasOnlyStrings ? message : withExactNumbers(index);
    // A part that is encoded with a schema is a JSON value, regardless of `as`.
    const { key, value } = source as Fields;
    const kept = { ...(fields.keySchema ? { key } : {}), ...(fields.schema ? { value } : {}) };
    const others = Object.entries(source).filter(([name]) => !(name in kept));
    return {
      ...withoutNulls(message),
      ...mapContents(Object.fromEntries(others), toBytes),
      ...kept,
    };
  });
  return { ...fields, messages };
}

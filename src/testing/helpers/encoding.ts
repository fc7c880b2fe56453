/** Checks the arguments of `produce` and `registerSchema`, and encodes messages and schemas. */
import { types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { PARTS, type Part } from '../../tools/schemas/frame';
import type { SchemaChoices } from '../../tools/schemas/messages';
import {
  check,
  checkFields,
  integer,
  isObject,
  MILLISECONDS,
  NAME,
  OBJECT,
  rule,
  WAIT_OPTIONS,
} from './arguments';
import { RawJson, stringifyExactly } from './exact-json';
import { type EncodedMessage, mapContents } from './messages';
import type { NewMessage, Payload, ProduceOptions } from './types';
import { applyToJson } from './where';

const MAX_DEPTH = 500;

/** JSON would turn a promise, a Map or a Set into `{}`, and NaN into null. */
const PAYLOAD = rule(
  'a string, a Buffer, null or a JSON value',
  (value) =>
    ['string', 'boolean'].includes(typeof value) ||
    Number.isFinite(value) ||
    (typeof value === 'object' &&
      ![types.isPromise, types.isMap, types.isSet, types.isRegExp].some((is) => is(value))),
);
const NEW_MESSAGE = {
  key: PAYLOAD,
  value: PAYLOAD,
  headers: OBJECT,
  partition: integer(0),
  timestamp: MILLISECONDS,
};

const SCHEMA_CHOICE = rule(
  'true, or an object like { subject, version, message }',
  (value) => typeof value === 'boolean' || isObject(value),
);

/** Checks the other arguments of `produce`, and returns the schemas that its options select. */
export function schemaChoices(topic: string, options: ProduceOptions): SchemaChoices {
  check('produce', 'topic', topic, NAME);
  const rules = { schema: SCHEMA_CHOICE, keySchema: SCHEMA_CHOICE, ...WAIT_OPTIONS };
  checkFields('produce', 'options', options, rules);
  const choice = (name: 'schema' | 'keySchema', part: Part) => {
    const given = options[name] === true ? {} : options[name];
    if (!given) return undefined;
    checkFields('produce', name, given, { subject: NAME, version: integer(1), message: NAME });
    return { ...given, subject: given.subject ?? `${topic}-${part}` };
  };
  return { key: choice('keySchema', 'key'), value: choice('schema', 'value') };
}

/** Checks the messages for `produce`. A part that will be encoded with a schema becomes JSON. */
export function encodeMessages(
  messages: readonly NewMessage[],
  choices: SchemaChoices,
): EncodedMessage[] {
  check('produce', 'messages', messages, rule("an array like [{ value: 'a' }]", Array.isArray));
  return Array.from(messages, (message, index) => {
    const name = `messages[${index}]`;
    check('produce', name, message, rule("an object like { value: 'a' }", isObject));
    const plain = { ...message };
    for (const part of PARTS) {
      if (choices[part] === undefined || (message[part] ?? null) === null) continue;
      plain[part] = stringifyExactly(forSchema('produce', `${name}.${part}`, message[part]));
    }
    checkFields('produce', name, plain, NEW_MESSAGE);
    check('produce', `${name}.value`, plain.value, PAYLOAD);
    const contents = mapContents<Payload, Buffer>(plain, (content) => {
      check('produce', `each header of ${name}`, content, PAYLOAD);
      if (typeof content === 'string') return Buffer.from(content);
      if (types.isAnyArrayBuffer(content)) return Buffer.from(content);
      if (types.isUint8Array(content)) return Buffer.from(content);
      return Buffer.from(payloadJson(name, content));
    });
    return { ...message, ...contents };
  });
}

const NESTED_PAYLOAD = rule('a JSON value', (value) =>
  types.isDate(value) ? !Number.isNaN(value.getTime()) : PAYLOAD(value) === undefined,
);

/** Like `JSON.stringify`, but throws for a part that would become `{}` or null by mistake. */
function payloadJson(name: string, content: Payload): string {
  return JSON.stringify(content, function (this: Record<string, unknown>, field, value: unknown) {
    const isLeftOut = value === undefined || typeof value === 'function';
    if (isLeftOut && field !== '' && !Array.isArray(this)) return undefined;
    // `value` is the result of `toJSON`, which is null for an invalid Date.
    const part = value === null && types.isDate(this[field]) ? this[field] : value;
    check('produce', field === '' ? name : `'${field}' in ${name}`, part, NESTED_PAYLOAD);
    return value;
  });
}

/** A value for `stringifyExactly`, with bytes and times as the registry's formats take them. */
function forSchema(method: string, path: string, given: unknown, depth = 0): unknown {
  if (depth > MAX_DEPTH) throw new ArgumentError(`${method}: a value contains itself.`);
  if (given instanceof RawJson || typeof given === 'bigint') return given;
  if (types.isUint8Array(given)) return { $base64: Buffer.from(given).toString('base64') };
  check(method, path, given, NESTED_PAYLOAD);
  const value = applyToJson(given);
  // JSON has 2^60 as 1152921504606847000, which is a different 64-bit number.
  const size = typeof value === 'number' ? Math.abs(value) : 0;
  if (method === 'produce' && size >= 2 ** 53 && size < 2 ** 64) return BigInt(value as number);
  const inner = (step: string, part: unknown) => forSchema(method, path + step, part, depth + 1);
  if (Array.isArray(value)) return Array.from(value, (item, at) => inner(`[${at}]`, item));
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, inner(`.${name}`, field)]));
}

/** For `registerSchema`. A Buffer is what `readFileSync` returns. */
export function stringifySchema(schema: unknown): string {
  if (typeof schema === 'string' || Buffer.isBuffer(schema)) return String(schema);
  const isJson = isObject(schema) || Array.isArray(schema);
  check(
    'registerSchema',
    'schema',
    schema,
    rule('a string or an object', () => isJson),
  );
  return stringifyExactly(forSchema('registerSchema', 'schema', schema));
}

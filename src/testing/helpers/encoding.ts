/**
 * Validates the arguments of `produce` and `registerSchema`, and serializes messages and schemas.
 * JSON silently turns a promise, a Map or a Set into `{}`, and NaN into null. A test would then
 * send something else than it meant, so all functions throw ArgumentError for such values.
 */
import { types } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { PARTS } from '../../tools/schemas/frame';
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
import { type EncodedMessage, mapContents } from './contents';
import { RawJson, stringifyExactly } from './exact-json';
import { mapValues } from './map-values';
import type { NewMessage, Payload, ProduceOptions } from './types';
import { applyToJson } from './where/patterns';

/** A value that is nested more deeply counts as a cycle. */
const MAX_DEPTH = 500;

const PAYLOAD = rule('a string, a Buffer, null or a JSON value', isPayload);
const JSON_VALUE = rule('a JSON value', (value) =>
  types.isDate(value) ? !Number.isNaN(value.getTime()) : isPayload(value),
);
const MESSAGES = rule("an array like [{ value: 'a' }]", Array.isArray);
const MESSAGE = rule("an object like { value: 'a' }", isObject);
const MESSAGE_FIELDS = {
  key: PAYLOAD,
  value: PAYLOAD,
  headers: OBJECT,
  partition: integer(0),
  timestamp: MILLISECONDS,
};

/** `stringifySchema` has already accepted strings. An array is an Avro union. */
const SCHEMA = rule('a string or an object', (value) => isObject(value) || Array.isArray(value));
const SCHEMA_CHOICE = rule(
  'true, or an object like { subject, version, message }',
  (value) => typeof value === 'boolean' || isObject(value),
);
const SCHEMA_CHOICE_FIELDS = { subject: NAME, version: integer(1), message: NAME };
const PRODUCE_OPTIONS = { schema: SCHEMA_CHOICE, keySchema: SCHEMA_CHOICE, ...WAIT_OPTIONS };

/** Validates the topic and the options of `produce`, and returns the schemas that they select. */
export function parseSchemaChoices(topic: string, options: ProduceOptions): SchemaChoices {
  check('produce', 'topic', topic, NAME);
  checkFields('produce', 'options', options, PRODUCE_OPTIONS);

  const parseChoice = (option: 'schema' | 'keySchema', defaultSubject: string) => {
    const choice = options[option];
    if (!choice) return undefined;
    if (choice === true) return { subject: defaultSubject };
    checkFields('produce', option, choice, SCHEMA_CHOICE_FIELDS);
    return { ...choice, subject: choice.subject ?? defaultSubject };
  };
  return {
    key: parseChoice('keySchema', `${topic}-key`),
    value: parseChoice('schema', `${topic}-value`),
  };
}

/** Turns the contents into bytes. A key or value with a schema becomes JSON, for its encoder. */
export function encodeMessages(
  messages: readonly NewMessage[],
  choices: SchemaChoices,
): EncodedMessage[] {
  check('produce', 'messages', messages, MESSAGES);
  // Unlike `map`, `Array.from` also visits the holes of a sparse array.
  return Array.from(messages, (message, index) =>
    encodeMessage(`messages[${index}]`, message, choices),
  );
}

/** Returns the text of a schema. It also takes a Buffer, which is what `readFileSync` returns. */
export function stringifySchema(schema: unknown): string {
  if (typeof schema === 'string' || Buffer.isBuffer(schema)) return String(schema);
  check('registerSchema', 'schema', schema, SCHEMA);
  return stringifyExactly(toExactJson('registerSchema', 'schema', schema));
}

function encodeMessage(path: string, message: NewMessage, choices: SchemaChoices): EncodedMessage {
  check('produce', path, message, MESSAGE);
  const fields = { ...message };
  for (const part of PARTS) {
    const payload = message[part];
    if (choices[part] === undefined || payload === undefined || payload === null) continue;
    fields[part] = stringifyExactly(toExactJson('produce', `${path}.${part}`, payload));
  }

  checkFields('produce', path, fields, MESSAGE_FIELDS);
  // `checkFields` accepts a missing field, but the value is required.
  check('produce', `${path}.value`, fields.value, PAYLOAD);
  const contents = mapContents<Payload, Buffer>(fields, (payload) => encodePayload(path, payload));
  return { ...message, ...contents };
}

function encodePayload(path: string, payload: Payload): Buffer {
  // The key and the value have passed this check already, so only a header can fail it.
  check('produce', `each header of ${path}`, payload, PAYLOAD);
  if (types.isAnyArrayBuffer(payload)) return Buffer.from(payload);
  if (typeof payload === 'string' || types.isUint8Array(payload)) return Buffer.from(payload);
  return Buffer.from(stringifyPayload(path, payload));
}

/** Serializes like `JSON.stringify`, and validates each nested value on the way. */
function stringifyPayload(path: string, payload: Payload): string {
  return JSON.stringify(payload, function (this: Record<string, unknown>, key, value: unknown) {
    // A property with an empty name counts as the root too, which only makes its check stricter.
    const isRoot = key === '';
    const isProperty = !isRoot && !Array.isArray(this);
    // As usual in JSON, such a property is left out. In an array, it would silently become null.
    if (isProperty && (value === undefined || typeof value === 'function')) return undefined;

    // `value` is the result of `toJSON`, which is null for an invalid Date.
    const isInvalidDate = value === null && types.isDate(this[key]);
    const name = isRoot ? path : `'${key}' in ${path}`;
    check('produce', name, isInvalidDate ? this[key] : value, JSON_VALUE);
    return value;
  });
}

/** Prepares a value for `stringifyExactly`, with bytes and times as schema encoders take them. */
function toExactJson(
  method: 'produce' | 'registerSchema',
  path: string,
  input: unknown,
  depth = 0,
): unknown {
  if (depth > MAX_DEPTH) throw new ArgumentError(`${method}: a value contains itself.`);
  if (input instanceof RawJson || typeof input === 'bigint') return input;
  if (types.isUint8Array(input)) return { $base64: Buffer.from(input).toString('base64') };
  check(method, path, input, JSON_VALUE);

  const value = applyToJson(input);
  // `JSON.stringify` writes 2^60 as 1152921504606847000, which is a different 64-bit number.
  if (method === 'produce' && typeof value === 'number' && isUnsafeInt64(value)) {
    return BigInt(value);
  }
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    return Array.from(value, (item, index) =>
      toExactJson(method, `${path}[${index}]`, item, depth + 1),
    );
  }
  return mapValues({ ...value }, (field, name) =>
    field === undefined ? undefined : toExactJson(method, `${path}.${name}`, field, depth + 1),
  );
}

/** The upper bound is that of an unsigned 64-bit integer, which Protobuf has. */
function isUnsafeInt64(value: number): boolean {
  return Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) < 2 ** 64;
}

/** Knows only the common mistakes. An Error or a nested ArrayBuffer still becomes `{}`. */
function isPayload(value: unknown): boolean {
  if (typeof value !== 'object') {
    return typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);
  }
  const becomesEmptyObject =
    types.isPromise(value) || types.isMap(value) || types.isSet(value) || types.isRegExp(value);
  return !becomesEmptyObject;
}

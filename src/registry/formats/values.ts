/** How Avro and Protobuf write in JSON what JSON does not have. */
import { DataError } from './format';
import { isObject, type Json, printJson } from './json';

const BASE64 = /^[\w+/-]*={0,2}$/;
const MAX_SHOWN_LENGTH = 60;

/** A string could be mistaken for text. The control API writes bytes in the same way. */
export const bytesAsJson = (bytes: Uint8Array): string =>
  `{"$base64":"${Buffer.from(bytes).toString('base64')}"}`;

/** The opposite of `bytesAsJson`. Undefined for any other value. */
export function bytesOfJson(value: Json): Buffer | undefined {
  const text = isObject(value) && value.size === 1 ? value.get('$base64') : undefined;
  return typeof text === 'string' && BASE64.test(text) ? Buffer.from(text, 'base64') : undefined;
}

/** `path` is like `items[0].price`, or empty. `expected` is like `a string`. */
export function misfit(path: string, expected: string, value: Json | undefined): DataError {
  const subject = path === '' ? 'The value' : `The field ${path}`;
  if (value === undefined) return new DataError(`${subject} is missing. It must be ${expected}.`);
  const text = printJson(value);
  const shown = text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text;
  return new DataError(`${subject} must be ${expected}, but is ${shown}.`);
}

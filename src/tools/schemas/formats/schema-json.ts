/** Parses and prints the schemas that are written in JSON: those of Avro and JSON Schema. */
import { NotJsonError } from '../../../base/json-tokens';
import { SchemaError } from './format';
import { isObject, type Json, JsonNumber, parseJson, printJson } from './json';

/** Matches a Unicode escape. It also matches `\\`, so that a `u` after that starts no escape. */
const UNICODE_ESCAPE = /\\u(\w{4})|\\\\/g;

/** Throws a SchemaError if the text is not JSON. Its message calls the text `description`. */
export function parseSchemaJson(text: string, description = 'The schema'): Json {
  try {
    return parseJson(text);
  } catch (error) {
    if (!(error instanceof NotJsonError)) throw error;
    throw new SchemaError(`${description} is not JSON: ${error.message}.`);
  }
}

/** Prints a schema with capital hex digits in escapes, as Java does. Its GUID depends on that. */
export function printSchemaJson(json: Json): string {
  return printJson(json).replace(UNICODE_ESCAPE, (match, hexDigits?: string) =>
    hexDigits === undefined ? match : `\\u${hexDigits.toUpperCase()}`,
  );
}

/** Returns a deep copy in which `convert` has replaced each number. It can also sort all keys. */
export function mapNumbers(
  json: Json,
  convert: (number: JsonNumber) => Json,
  options: { readonly sortKeys: boolean },
): Json {
  if (json instanceof JsonNumber) return convert(json);
  if (Array.isArray(json)) return json.map((item) => mapNumbers(item, convert, options));
  if (!isObject(json)) return json;

  const members = [...json];
  if (options.sortKeys) members.sort(([leftKey], [rightKey]) => (leftKey < rightKey ? -1 : 1));
  return new Map(members.map(([key, value]) => [key, mapNumbers(value, convert, options)]));
}

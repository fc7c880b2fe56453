/** Reads and prints the schemas that are JSON: those of Avro and JSON Schema. */
import { NotJsonError } from '../../../base/json-tokens';
import { SchemaError } from './format';
import { isObject, type Json, JsonNumber, parseJson, printJson } from './json';

/** `what` starts the sentence of the SchemaError. */
export function parseSchemaJson(text: string, what = 'The schema'): Json {
  try {
    return parseJson(text);
  } catch (error) {
    if (!(error instanceof NotJsonError)) throw error;
    throw new SchemaError(`${what} is not JSON: ${error.message}.`);
  }
}

/** Java writes the hex digits of an escape as capitals, and the GUID depends on them. */
export const printSchemaJson = (json: Json): string =>
  printJson(json).replace(/\\u(\w{4})|\\\\/g, (found, hex?: string) =>
    hex === undefined ? found : `\\u${hex.toUpperCase()}`,
  );

export const membersOf = (
  object: ReadonlyMap<string, Json>,
  isSorted: boolean,
): [string, Json][] => (isSorted ? [...object].sort(([a], [b]) => (a < b ? -1 : 1)) : [...object]);

/** A copy with other values for its numbers, and perhaps with sorted keys. */
export function mapNumbers(json: Json, number: (old: JsonNumber) => Json, isSorted: boolean): Json {
  const copy = (child: Json) => mapNumbers(child, number, isSorted);
  if (json instanceof JsonNumber) return number(json);
  if (Array.isArray(json)) return json.map(copy);
  if (!isObject(json)) return json;
  return new Map(membersOf(json, isSorted).map(([key, child]) => [key, copy(child)]));
}

/**
 * JSON as a tree that loses nothing. `JSON.parse` would round 9223372036854775807, turn `1.0` into
 * `1`, and move keys such as `"1"` to the front.
 */
import {
  isClosing,
  isOpening,
  jsonTokens,
  NotJsonError,
  unquoted,
} from '../../../base/json-tokens';

/** No schema and no record is nested more deeply, so that no format runs out of stack. */
export const MAX_DEPTH = 200;

export class JsonNumber {
  constructor(readonly text: string) {}
}

export type JsonObject = Map<string, Json>;
export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;

export const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && 'size' in value;

const WORDS = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
]);

/** Of a repeated key, the last value counts. Throws a NotJsonError. */
export function parseJson(source: string): Json {
  const root: Json[] = [];
  const open: (Json[] | JsonObject)[] = [root];
  for (const token of jsonTokens(source)) {
    if (isClosing(token)) {
      open.pop();
      continue;
    }
    const parent = open.at(-1) ?? root;
    const child = isOpening(token) ? (token.text === '{' ? new Map() : []) : undefined;
    const value = child ?? scalarOf(token.text);
    if (Array.isArray(parent)) parent.push(value);
    else parent.set(token.step ?? '', value);
    if (child !== undefined && open.push(child) > MAX_DEPTH) {
      throw new NotJsonError(`expected at most ${MAX_DEPTH} levels at character ${token.at + 1}`);
    }
  }
  return root[0] ?? null;
}

function scalarOf(text: string): Json {
  if (text.startsWith('"')) return unquoted(text);
  const word = WORDS.get(text);
  return word === undefined ? new JsonNumber(text) : word;
}

/** Without white space. */
export function printJson(value: Json): string {
  if (value instanceof JsonNumber) return value.text;
  if (Array.isArray(value)) return `[${value.map(printJson).join()}]`;
  if (!isObject(value)) return JSON.stringify(value);
  const members = Array.from(value, ([key, child]) => `${JSON.stringify(key)}:${printJson(child)}`);
  return `{${members.join()}}`;
}

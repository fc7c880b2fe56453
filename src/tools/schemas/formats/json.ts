/**
 * JSON as a tree that loses nothing, for schemas and for the values of records. `JSON.parse` would
 * round 9223372036854775807, turn `1.0` into `1`, and move keys such as `"1"` to the front.
 */
import { invariant } from '../../../base/invariant';
import {
  isClosing,
  isOpening,
  jsonTokens,
  NotJsonError,
  unquoted,
} from '../../../base/json-tokens';

/**
 * Limits the nesting of schemas and records, so that no format runs out of stack. The content of
 * the innermost container counts as a level even if it is empty, so `[1]` and `[]` both have two.
 */
export const MAX_DEPTH = 200;

/** A number, exactly as it was written. */
export class JsonNumber {
  constructor(readonly text: string) {}
}

export type JsonObject = Map<string, Json>;
export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;
type Container = Json[] | JsonObject;

/**
 * Parses JSON. If an object repeats a key, the last value counts. Throws a NotJsonError if the text
 * is invalid or nested too deeply.
 */
export function parseJson(text: string): Json {
  // This array receives the root, so that every value has a parent.
  const topLevel: Json[] = [];
  const openContainers: Container[] = [topLevel];
  for (const token of jsonTokens(text)) {
    if (isClosing(token)) {
      openContainers.pop();
      continue;
    }

    const parent = openContainers.at(-1);
    invariant(parent !== undefined, 'the tokenizer closes only containers that it has opened');
    if (!isOpening(token)) {
      addChild(parent, token.step, parseScalar(token.text));
      continue;
    }

    if (openContainers.length >= MAX_DEPTH) {
      throw new NotJsonError(`expected at most ${MAX_DEPTH} levels at character ${token.at + 1}`);
    }
    const container: Container = token.text === '{' ? new Map() : [];
    addChild(parent, token.step, container);
    openContainers.push(container);
  }

  const [root] = topLevel;
  invariant(root !== undefined, 'the tokenizer rejects input without a value');
  return root;
}

/** Prints JSON without white space. */
export function printJson(value: Json): string {
  if (value instanceof JsonNumber) return value.text;
  if (Array.isArray(value)) return `[${value.map(printJson).join()}]`;
  if (!isObject(value)) return JSON.stringify(value);
  const members = Array.from(value, ([key, child]) => `${JSON.stringify(key)}:${printJson(child)}`);
  return `{${members.join()}}`;
}

/** Whether a value is a JSON object, which among these types is the only one with a `size`. */
export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && 'size' in value;
}

/** Returns the string at `key`, or undefined if `json` is not an object with such a string. */
export function getString(json: Json, key: string): string | undefined {
  const value = isObject(json) ? json.get(key) : undefined;
  return typeof value === 'string' ? value : undefined;
}

function addChild(parent: Container, key: string | undefined, child: Json): void {
  if (Array.isArray(parent)) {
    parent.push(child);
  } else {
    invariant(key !== undefined, 'each value in an object has a key');
    parent.set(key, child);
  }
}

function parseScalar(text: string): Json {
  if (text.startsWith('"')) return unquoted(text);
  if (text === 'true') return true;
  if (text === 'false') return false;
  if (text === 'null') return null;
  return new JsonNumber(text);
}

/** Values of keywords that have a clear meaning, but that Confluent's registry rejects. */
import { parseDecimal } from '../decimal';
import { isObject, type Json, JsonNumber, type JsonObject } from '../json';
import type { Documents } from './documents';
import { isUri, notUri } from './uri';

const COUNT = /^(max|min)(Length|Items|Properties)$/;

/** The error message for the first such keyword of a schema. It does not look into subschemas. */
export function keywordError(json: JsonObject, draft: number, path: string): string | undefined {
  const id = json.get(draft === 4 ? 'id' : '$id');
  if (typeof id === 'string' && !isUri(id)) return notUri('The id', id);
  if (draft < 2019 && json.has('$ref')) return undefined;
  for (const [key, value] of json) {
    const expected = expectedAt(key, value, draft);
    if (expected !== undefined) return `The value at ${path}/${key} must be ${expected}.`;
  }
  return undefined;
}

/** Undefined if the value is fine. */
function expectedAt(key: string, value: Json, draft: number): string | undefined {
  if (draft >= 2019) {
    return key === 'items' && Array.isArray(value) ? 'one schema. Use prefixItems' : undefined;
  }
  if (draft === 4 && key === 'items' && typeof value === 'boolean') return 'an object or an array';
  if (!(value instanceof JsonNumber)) return undefined;
  const number = Number(value.text);
  if (key === 'multipleOf' && (number === 0 || !Number.isFinite(number)))
    return 'more than 0, and fit into a double';
  const isInt = parseDecimal(value.text)?.scale === 0 && number === (number | 0);
  if (!COUNT.test(key) || isInt) return undefined;
  return 'an integer up to 2147483647, without a fraction or an exponent';
}

/** Confluent's registry inlines the target of a `$dynamicRef`, so it cannot be recursive. */
export function dynamicRefError(documents: Documents, json: JsonObject, path: string) {
  const ref = json.get('$dynamicRef');
  if (typeof ref !== 'string') return undefined;
  const target = documents.target(ref, json);
  if (target !== undefined && !contains(target, json)) return undefined;
  return `${path}/$dynamicRef must point to a schema that does not contain it. Use $ref.`;
}

function contains(outer: Json, inner: JsonObject): boolean {
  const children = isObject(outer) ? [...outer.values()] : Array.isArray(outer) ? outer : [];
  return outer === inner || children.some((child) => contains(child, inner));
}

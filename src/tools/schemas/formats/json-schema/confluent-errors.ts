/**
 * Finds the keywords of a JSON Schema that have a clear meaning, but that Confluent's registry
 * rejects. ottla refuses to register them too, so that a test does not pass with a schema that
 * fails in production. The `find` functions return a message, or undefined if all is well.
 */

import { MAX_INT32 } from '../../../../base/limits';
import { parseDecimal } from '../decimal';
import { isObject, type Json, JsonNumber, type JsonObject } from '../json';
import type { Documents } from './documents';
import { type Draft, getIdKeyword, isModernDraft } from './drafts';
import { describeInvalidUri, isUri } from './uri';

const COUNT_KEYWORD = /^(max|min)(Length|Items|Properties)$/;
const MIN_INT32 = -(2 ** 31);

/** Finds the first rejected keyword of the schema at `path`. It does not look into subschemas. */
export function findKeywordError(json: JsonObject, draft: Draft, path: string): string | undefined {
  const id = json.get(getIdKeyword(draft));
  if (typeof id === 'string' && !isUri(id)) return describeInvalidUri('id', id);

  if (isModernDraft(draft)) {
    if (!Array.isArray(json.get('items'))) return undefined;
    return `The value at ${path}/items must be one schema. Use prefixItems.`;
  }

  // Up to draft 7, the keywords beside a `$ref` do not count.
  if (json.has('$ref')) return undefined;
  for (const [keyword, value] of json) {
    if (draft === 4 && keyword === 'items' && typeof value === 'boolean') {
      return `The value at ${path}/items must be an object or an array.`;
    }
    if (!(value instanceof JsonNumber)) continue;
    const error = findNumberError(keyword, value, path);
    if (error !== undefined) return error;
  }
  return undefined;
}

function findNumberError(keyword: string, value: JsonNumber, path: string): string | undefined {
  const double = Number(value.text);
  if (keyword === 'multipleOf' && (double === 0 || !Number.isFinite(double))) {
    return `The value at ${path}/multipleOf must be more than 0, and fit into a double.`;
  }
  if (COUNT_KEYWORD.test(keyword) && !isPlainInt32(value)) {
    return (
      `The value at ${path}/${keyword} must be an integer up to ${MAX_INT32}, ` +
      'without a fraction or an exponent.'
    );
  }
  return undefined;
}

function isPlainInt32({ text }: JsonNumber): boolean {
  const decimal = parseDecimal(text);
  return decimal?.scale === 0 && decimal.unscaled >= MIN_INT32 && decimal.unscaled <= MAX_INT32;
}

/** Finds a dangling or recursive `$dynamicRef`. Confluent's registry inlines its target. */
export function findDynamicRefError(
  documents: Documents,
  json: JsonObject,
  path: string,
): string | undefined {
  const ref = json.get('$dynamicRef');
  if (typeof ref !== 'string') return undefined;

  const target = documents.resolveRef(ref, json);
  if (target !== undefined && !contains(target, json)) return undefined;
  return `${path}/$dynamicRef must point to a schema that does not contain it. Use $ref.`;
}

function contains(outer: Json, inner: JsonObject): boolean {
  if (outer === inner) return true;
  if (!isObject(outer) && !Array.isArray(outer)) return false;
  return [...outer.values()].some((child) => contains(child, inner));
}

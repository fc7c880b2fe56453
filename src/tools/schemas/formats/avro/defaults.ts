/** Reads, validates and normalizes the defaults of Avro fields, as Confluent's registry does. */
import { shortestFloat } from '../../../../base/shortest-float';
import { isObject, type Json, JsonNumber, type JsonObject, MAX_DEPTH } from '../json';
import { toJavaDouble } from './java-json';
import { parseInteger } from './numbers';
import { PairCache } from './pair-cache';
import { isCollection, type RecordType, type Type } from './types';

const JAVA_DOUBLE_LITERAL = /^[+-]?(NaN|Infinity|(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?)$/;
const JAVA_INTEGER_LITERAL = /^[+-]?\d+$/;
const KINDS_WITH_STRING_DEFAULT: readonly Type['kind'][] = ['string', 'bytes', 'enum', 'fixed'];

/**
 * Returns the default that a schema means. A float or a double may have its default in a string,
 * because JSON has no NaN. All other defaults stay as they are.
 */
export function parseDefault(type: Type, json: Json | undefined): Json | undefined {
  if (typeof json !== 'string' || (type.kind !== 'float' && type.kind !== 'double')) return json;
  const literal = json.trim();
  // The fraction marks the number as a floating-point one.
  if (JAVA_INTEGER_LITERAL.test(literal)) return new JsonNumber(`${literal}.0`);
  return JAVA_DOUBLE_LITERAL.test(literal) ? new JsonNumber(literal) : json;
}

/** Checks defaults against their types. It caches verdicts, so the types must not change. */
export class DefaultValidator {
  /** A default that contains itself is infinite, and therefore invalid. */
  readonly #recordVerdicts = new PairCache<RecordType, Json, boolean>({ resultOnCycle: false });

  /**
   * Whether the value fits. It does not if the check recurses more than MAX_DEPTH levels. Like
   * Java, this ignores an enum's symbols and the size of a fixed.
   */
  isValid(type: Type, json: Json, depth = 0): boolean {
    if (depth > MAX_DEPTH) return false;
    switch (type.kind) {
      case 'null':
        return json === null;
      case 'boolean':
        return typeof json === 'boolean';
      case 'int':
      case 'long':
        return parseInteger(json, type.kind) !== undefined;
      case 'float':
      case 'double':
        return json instanceof JsonNumber;
      case 'array':
        return Array.isArray(json) && this.#areItemsValid(type.itemType, json, depth + 1);
      case 'map':
        return isObject(json) && this.#areItemsValid(type.itemType, [...json.values()], depth + 1);
      case 'union':
        return type.branches.some((branch) => this.isValid(branch, json, depth));
      case 'record':
        return isObject(json) && this.#areFieldsValid(type, json, depth + 1);
      case 'string':
      case 'bytes':
      case 'enum':
      case 'fixed':
        return typeof json === 'string';
    }
  }

  #areItemsValid(itemType: Type, items: readonly Json[], depth: number): boolean {
    return items.every((item) => this.isValid(itemType, item, depth));
  }

  #areFieldsValid(record: RecordType, json: JsonObject, depth: number): boolean {
    // The key omits the depth, whose limit only protects the stack: a cached verdict needs no
    // recursion. So near the limit, the depth of a value's first check decides.
    return this.#recordVerdicts.getOrCompute(record, json, () =>
      [...record.fields.values()].every((field) => {
        // An explicit null overrides the field's default, so `??` would be wrong.
        const value = json.has(field.name) ? json.get(field.name) : field.default;
        return value !== undefined && this.isValid(field.type, value, depth);
      }),
    );
  }
}

/**
 * Converts a default to its type, which for a union is the first branch. Returns undefined if that
 * fails, in which case the normalized schema has no default.
 */
export function normalizeDefault(declaredType: Type, json: Json): Json | undefined {
  const type = declaredType.kind === 'union' ? declaredType.branches[0] : declaredType;
  // An empty union has no type to convert to.
  if (type === undefined) return json;

  if (Array.isArray(json)) return json.map((item, index) => normalizeMember(type, item, index));
  if (isObject(json)) {
    return new Map(Array.from(json, ([key, member]) => [key, normalizeMember(type, member, key)]));
  }
  if (json instanceof JsonNumber) return normalizeNumber(type, json);
  if (typeof json === 'string' && !KINDS_WITH_STRING_DEFAULT.includes(type.kind)) return undefined;
  return json;
}

/** Inside an array or an object, a value that cannot be converted stays as it is. */
function normalizeMember(parent: Type, member: Json, key: string | number): Json {
  const type = findMemberType(parent, key);
  if (type === undefined) return member;
  const normalizedMember = normalizeDefault(type, member);
  return normalizedMember === undefined ? member : normalizedMember;
}

function findMemberType(parent: Type, key: string | number): Type | undefined {
  if (isCollection(parent)) return parent.itemType;
  if (parent.kind !== 'record' || typeof key !== 'string') return undefined;
  return parent.fields.get(key)?.type;
}

function normalizeNumber({ kind }: Type, json: JsonNumber): Json | undefined {
  if (kind === 'int' || kind === 'long') {
    // An int keeps a default beyond 32 bits here. Checking its range is up to DefaultValidator.
    return parseInteger(json, 'long') === undefined ? undefined : json;
  }
  // Java reads `-0` as an integer, which has no negative zero.
  const number = json.text === '-0' ? 0 : Number(json.text);
  if (kind === 'float') return toJavaDouble(shortestFloat(Math.fround(number)));
  return kind === 'double' ? toJavaDouble(number) : undefined;
}

/** Prints schemas byte for byte as Confluent's registry does, because a GUID is a hash of that. */

import { shortestFloat } from '../../../../base/shortest-float';
import { SchemaError } from '../format';
import { isObject, type Json, JsonNumber, MAX_DEPTH } from '../json';
import { mapNumbers, membersOf, printSchemaJson } from '../schema-json';
import { isUuidString, logicalOfBytes, logicalOfInteger } from './logical';
import { integerOf } from './numbers';
import { isNamed, type NamedType, namespaceOf, PRIMITIVES, shortName, type Type } from './types';

const KINDS = [...PRIMITIVES, 'record', 'enum', 'array', 'map', 'union', 'fixed'];

/** `shape` has only what must be equal if a type is defined twice. */
type Style = 'stored' | 'normalized' | 'shape';
type Member = readonly [key: string, value: Json | undefined];

export const shapeOf = (type: NamedType): string => print(type, [], 'shape');

/** Types with the `known` names appear only by their names. */
export function print(root: Type, known: readonly string[], style: Style): string {
  const printed = new Set(known);
  const isSorted = style !== 'stored';
  const value = (json: Json | undefined) => json && mapNumbers(json, toJavaNumber, isSorted);
  const unlessShape = (json: Json | undefined) => (style === 'shape' ? undefined : json);
  const members = (custom: ReadonlyMap<string, Json>): Member[] =>
    membersOf(custom, isSorted).map(([key, json]) => [key, value(json)]);
  const aliasesOf = (aliases: readonly string[], shown = (alias: string) => alias) =>
    aliases.length === 0 ? undefined : (isSorted ? [...aliases].sort() : aliases).map(shown);

  function jsonOf(type: Type, space: string, depth: number): Json {
    if (depth > MAX_DEPTH) throw new SchemaError(`The schema has more than ${MAX_DEPTH} levels.`);
    if (type.kind === 'union') return type.branches.map((of) => jsonOf(of, space, depth + 1));
    // A repeated key keeps its first position.
    const custom = [...(isSorted ? logicalMembers(type) : []), ...members(type.custom)];
    if (!isNamed(type)) {
      if (!('of' in type))
        return custom.length ? object(['type', type.kind], ...custom) : type.kind;
      const key = type.kind === 'array' ? 'items' : 'values';
      return object(['type', type.kind], [key, jsonOf(type.of, space, depth + 1)], ...custom);
    }
    if (printed.has(type.name) || (style === 'shape' && depth > 0)) {
      return relativeName(type.name, space);
    }
    printed.add(type.name);
    const own = namespaceOf(type.name);
    const fields = Array.from(type.kind === 'record' ? type.fields.values() : [], (field) =>
      object(
        ['name', field.name],
        ['type', jsonOf(field.type, own, depth + 3)],
        ['doc', unlessShape(field.doc)],
        [
          'default',
          value(style === 'normalized' ? typed(field.type, field.default) : field.default),
        ],
        ['order', field.order === 'ascending' ? undefined : field.order],
        ['aliases', unlessShape(aliasesOf(field.aliases))],
        ...members(field.custom),
      ),
    );
    // Confluent's normalization drops `error`, an empty doc and an empty namespace.
    const isInherited = own === space || (style === 'normalized' && own === '');
    const aliases = aliasesOf(type.aliases, (alias) =>
      relativeName(style === 'stored' ? alias.replace(/^\./, '') : alias, own),
    );
    return object(
      ['type', type.kind === 'record' && type.isError && !isSorted ? 'error' : type.kind],
      ['name', shortName(type.name)],
      ['namespace', isInherited ? undefined : own],
      ['doc', unlessShape(isSorted ? type.doc || undefined : type.doc)],
      ['fields', type.kind === 'record' ? fields : undefined],
      ['symbols', type.kind === 'enum' ? [...type.symbols] : undefined],
      ['default', unlessShape(type.kind === 'enum' ? type.default : undefined)],
      ['size', type.kind === 'fixed' ? new JsonNumber(String(type.size)) : undefined],
      ...custom,
      ['aliases', unlessShape(aliases)],
    );
  }

  return printSchemaJson(jsonOf(root, '', 0));
}

const object = (...members: Member[]): Json =>
  new Map(members.filter((member): member is [string, Json] => member[1] !== undefined));

function relativeName(name: string, space: string): string {
  const short = shortName(name);
  return space !== '' && namespaceOf(name) === space && !KINDS.includes(short) ? short : name;
}

/** The keys of a valid logical type come before the sorted ones. */
function logicalMembers(type: Type): Member[] {
  if (!(logicalOfInteger(type) || logicalOfBytes(type) || isUuidString(type))) return [];
  const keys = ['logicalType'];
  if (type.custom.get('logicalType') === 'decimal') {
    keys.push('precision', ...(integerOf(type.custom.get('scale'), 32) ? ['scale'] : []));
  }
  return keys.map((key) => [key, type.custom.get(key)]);
}

/** Java reads a number with a point or an exponent as a double, and prints that. */
export function toJavaNumber(json: JsonNumber): Json {
  if (/^-?\d+$/.test(json.text)) return json.text === '-0' ? new JsonNumber('0') : json;
  return javaDouble(Number(json.text));
}

function javaDouble(number: number): Json {
  if (!Number.isFinite(number)) return String(number);
  const size = Math.abs(number);
  const isPlain = size === 0 || (size >= 1e-3 && size < 1e7);
  const text = isPlain ? String(size) : size.toExponential().replace(/e\+?/, 'E');
  const sign = number < 0 || Object.is(number, -0) ? '-' : '';
  return new JsonNumber(sign + text.replace(/^\d+(?=E|$)/, '$&.0'));
}

/** Normalization reads a default as the first branch of a union, and drops it if that fails. */
function typed(given: Type | undefined, json: Json | undefined): Json | undefined {
  const type = given?.kind === 'union' ? given.branches[0] : given;
  if (type === undefined) return json;
  const inner = (item: Json, key = ''): Json => {
    const of = type.kind === 'record' ? type.fields.get(key)?.type : 'of' in type && type.of;
    return typed(of || undefined, item) ?? item;
  };
  if (Array.isArray(json)) return json.map((item) => inner(item));
  if (isObject(json)) return new Map([...json].map(([key, item]) => [key, inner(item, key)]));
  if (typeof json === 'string') {
    return ['string', 'bytes', 'enum', 'fixed'].includes(type.kind) ? json : undefined;
  }
  if (!(json instanceof JsonNumber)) return json;
  if (type.kind === 'int' || type.kind === 'long') {
    return integerOf(json, 64) === undefined ? undefined : json;
  }
  if (type.kind !== 'float' && type.kind !== 'double') return undefined;
  const double = json.text === '-0' ? 0 : Number(json.text);
  return javaDouble(type.kind === 'float' ? shortestFloat(Math.fround(double)) : double);
}

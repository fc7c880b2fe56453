/** Decides which Avro schemas are the same in a lookup. */
import { type Json, printJson } from '../json';
import { mapNumbers } from '../schema-json';
import { toJavaNumber } from './print';
import { type Field, isNamed, type NamedType, type Type } from './types';

/**
 * Returns equal strings for the schemas that Confluent's registry treats as equivalent: those that
 * are equal in Avro for Java, and have the same docs, aliases and defaults of enums. The order of
 * keys and of aliases does not count, nor does `error` for `record`, or where a type is defined.
 */
export function identityOf(root: Type): string {
  // Definitions follow each other, so that a long chain of references needs no deep recursion.
  const named = new Map<string, NamedType>();
  const value = (json: Json) => printJson(mapNumbers(json, toJavaNumber, true));
  const attributes = ({ name, doc, aliases, custom }: Field | NamedType) => [
    name,
    doc,
    [...aliases].sort(),
    value(custom),
  ];

  function use(type: Type): unknown {
    if (type.kind === 'union') return [type.kind, type.branches.map(use)];
    if (!isNamed(type)) return [type.kind, value(type.custom), 'of' in type && use(type.of)];
    if (!named.has(type.name)) named.set(type.name, type);
    return type.name;
  }

  function contentOf(type: NamedType): unknown {
    if (type.kind === 'fixed') return type.size;
    if (type.kind === 'enum') return [type.symbols, type.default];
    return Array.from(type.fields.values(), (field) => [
      attributes(field),
      use(field.type),
      field.order,
      field.default !== undefined && value(field.default),
    ]);
  }

  const parts = [use(root)];
  // The loop also visits the types that it adds.
  for (const type of named.values()) parts.push([type.kind, attributes(type), contentOf(type)]);
  return JSON.stringify(parts);
}

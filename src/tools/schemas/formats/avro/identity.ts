/** Decides which Avro schemas count as the same when a client looks a schema up in the registry. */
import { type Json, printJson } from '../json';
import { toJavaJson } from './java-json';
import { type Declaration, isCollection, isNamed, type NamedType, type Type } from './types';

/** A piece of the identity. Nothing reads it back, so its values need no keys. */
type IdentityPart = string | number | undefined | readonly IdentityPart[];

/** The named types that the walk has reached so far, by full name. */
type NamedTypes = Map<string, NamedType>;

/**
 * Returns equal strings for the schemas that Confluent's registry treats as equivalent: those that
 * are equal in Avro for Java, and have the same docs, aliases and defaults of enums. The order of
 * keys and of aliases does not count, nor does `error` for `record`, or where a type is defined.
 */
export function computeIdentity(root: Type): string {
  const namedTypes: NamedTypes = new Map();
  const parts = [visitType(root, namedTypes)];
  // The loop also visits the types that it adds, so a long chain of names needs no deep recursion.
  for (const type of namedTypes.values()) {
    parts.push([type.kind, describeDeclaration(type), visitContent(type, namedTypes)]);
  }
  return JSON.stringify(parts);
}

/** Describes a use of a type. A named type gives only its name, and is added to `namedTypes`. */
function visitType(type: Type, namedTypes: NamedTypes): IdentityPart {
  if (isNamed(type)) {
    if (!namedTypes.has(type.name)) namedTypes.set(type.name, type);
    return type.name;
  }
  if (type.kind === 'union') {
    return [type.kind, type.branches.map((branch) => visitType(branch, namedTypes))];
  }
  const items = isCollection(type) ? visitType(type.itemType, namedTypes) : undefined;
  return [type.kind, printCanonicalJson(type.properties), items];
}

function describeDeclaration({ name, doc, aliases, properties }: Declaration): IdentityPart {
  return [name, doc, [...aliases].sort(), printCanonicalJson(properties)];
}

function visitContent(type: NamedType, namedTypes: NamedTypes): IdentityPart {
  if (type.kind === 'fixed') return type.size;
  if (type.kind === 'enum') return [type.symbols, type.default];
  return Array.from(type.fields.values(), (field) => [
    describeDeclaration(field),
    visitType(field.type, namedTypes),
    field.order,
    field.default === undefined ? undefined : printCanonicalJson(field.default),
  ]);
}

function printCanonicalJson(json: Json): string {
  return printJson(toJavaJson(json, { sortKeys: true }));
}

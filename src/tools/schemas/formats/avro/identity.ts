/** Decides which Avro schemas count as the same when a client looks a schema up in the registry. */
import { type Json, printJson } from '../json';
import { toJavaJson } from './java-json';
import { type Declaration, isCollection, isNamed, type NamedType, type Type } from './types';

/** The named types that the walk has reached so far, by full name. */
type NamedTypes = Map<string, NamedType>;

/**
 * Returns equal strings for the schemas that Confluent's registry treats as equivalent: those that
 * are equal in Avro for Java, and have the same docs, aliases and defaults of enums. The order of
 * keys and of aliases does not count, nor does `error` for `record`, or where a type is defined.
 */
export function computeIdentity(root: Type): string {
  const namedTypes: NamedTypes = new Map();
  const parts = [describeUse(root, namedTypes)];
  // The loop also visits the types that it adds, so a long chain of names needs no deep recursion.
  for (const type of namedTypes.values()) {
    parts.push([type.kind, describeDeclaration(type), describeContent(type, namedTypes)]);
  }
  return JSON.stringify(parts);
}

/** Describes a named type only by its name, and adds it to `namedTypes`. */
function describeUse(type: Type, namedTypes: NamedTypes): unknown {
  if (isNamed(type)) {
    if (!namedTypes.has(type.name)) namedTypes.set(type.name, type);
    return type.name;
  }
  if (type.kind === 'union') {
    return [type.kind, type.branches.map((branch) => describeUse(branch, namedTypes))];
  }
  const items = isCollection(type) && describeUse(type.itemType, namedTypes);
  return [type.kind, printCanonicalJson(type.properties), items];
}

function describeDeclaration({ name, doc, aliases, properties }: Declaration): unknown {
  return [name, doc, [...aliases].sort(), printCanonicalJson(properties)];
}

function describeContent(type: NamedType, namedTypes: NamedTypes): unknown {
  if (type.kind === 'fixed') return type.size;
  if (type.kind === 'enum') return [type.symbols, type.default];
  return Array.from(type.fields.values(), (field) => [
    describeDeclaration(field),
    describeUse(field.type, namedTypes),
    field.order,
    field.default !== undefined && printCanonicalJson(field.default),
  ]);
}

function printCanonicalJson(json: Json): string {
  return printJson(toJavaJson(json, { sortKeys: true }));
}

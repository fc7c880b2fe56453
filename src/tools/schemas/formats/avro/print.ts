/**
 * Prints Avro schemas byte for byte as Confluent's registry does, because the GUID of a schema is a
 * hash of that text. The order in which this file adds keys therefore matters.
 */
import { SchemaError } from '../format';
import { type Json, JsonNumber, type JsonObject, MAX_DEPTH } from '../json';
import { printSchemaJson } from '../schema-json';
import { normalizeDefault } from './defaults';
import { toJavaJson } from './java-json';
import { findLogicalType, isUuidString } from './logical';
import { parseInteger } from './numbers';
import {
  type Declaration,
  type Field,
  getNamespace,
  ITEM_KEYS,
  isCollection,
  isNamed,
  isPrimitiveKind,
  type NamedType,
  stripNamespace,
  type Type,
} from './types';

/**
 * - `stored` keeps the author's order of properties and aliases.
 * - `normalized` sorts them, prints `error` as `record`, and omits the doc or the namespace of a
 *   type if it is empty.
 * - `shape` has only what must be equal if a schema defines a type twice.
 */
type Style = 'stored' | 'normalized' | 'shape';

const COMPLEX_KINDS = ['record', 'enum', 'array', 'map', 'union', 'fixed'];
/** In JSON, the type of a field is inside the record, its array of fields, and the field. */
const LEVELS_PER_FIELD = 3;

/**
 * Returns the schema as JSON without white space. The types in `referencedNames` appear only by
 * name. Throws a SchemaError if the result would be nested too deeply.
 */
export function printSchema(
  root: Type,
  style: Style,
  referencedNames: readonly string[] = [],
): string {
  return printSchemaJson(new JsonBuilder(style, referencedNames).buildType(root, '', 0));
}

class JsonBuilder {
  readonly #style: Style;
  readonly #isSorted: boolean;
  /** The first use of a named type defines it, and all later ones give only its name. */
  readonly #definedNames: Set<string>;

  constructor(style: Style, referencedNames: readonly string[]) {
    this.#style = style;
    this.#isSorted = style !== 'stored';
    this.#definedNames = new Set(referencedNames);
  }

  /** `namespace` is that of the enclosing record. */
  buildType(type: Type, namespace: string, depth: number): Json {
    if (depth > MAX_DEPTH) throw new SchemaError(`The schema has more than ${MAX_DEPTH} levels.`);
    if (isNamed(type)) return this.#buildNamedType(type, namespace, depth);
    if (type.kind === 'union') {
      return type.branches.map((branch) => this.buildType(branch, namespace, depth + 1));
    }
    if (!isCollection(type) && type.properties.size === 0) return type.kind;

    const json: JsonObject = new Map([['type', type.kind]]);
    if (isCollection(type)) {
      json.set(ITEM_KEYS[type.kind], this.buildType(type.itemType, namespace, depth + 1));
    }
    this.#addProperties(json, type.properties, listLogicalKeys(type));
    return json;
  }

  #buildNamedType(type: NamedType, namespace: string, depth: number): Json {
    // Nested types are compared where they are defined, so a shape needs only their names.
    const isInsideShape = this.#style === 'shape' && depth > 0;
    if (isInsideShape || this.#definedNames.has(type.name)) {
      return shortenName(type.name, namespace);
    }
    this.#definedNames.add(type.name);

    const json = this.#buildHeader(type, namespace);
    this.#addContent(json, type, depth);
    this.#addProperties(json, type.properties, listLogicalKeys(type));
    const aliases = this.#listAliases(type).map((alias) => this.#formatAlias(alias, type));
    if (aliases.length > 0) json.set('aliases', aliases);
    return json;
  }

  #buildHeader(type: NamedType, enclosingNamespace: string): JsonObject {
    const json: JsonObject = new Map();
    const isError = this.#style === 'stored' && type.kind === 'record' && type.isError;
    json.set('type', isError ? 'error' : type.kind);
    json.set('name', stripNamespace(type.name));

    const keepsEmptyText = this.#style !== 'normalized';
    const namespace = getNamespace(type.name);
    if (namespace !== enclosingNamespace && (namespace !== '' || keepsEmptyText)) {
      json.set('namespace', namespace);
    }
    const doc = this.#style === 'shape' ? undefined : type.doc;
    if (doc !== undefined && (doc !== '' || keepsEmptyText)) json.set('doc', doc);
    return json;
  }

  #addContent(json: JsonObject, type: NamedType, depth: number): void {
    if (type.kind === 'record') {
      const namespace = getNamespace(type.name);
      const fields = Array.from(type.fields.values(), (field) =>
        this.#buildField(field, namespace, depth + LEVELS_PER_FIELD),
      );
      json.set('fields', fields);
    } else if (type.kind === 'enum') {
      json.set('symbols', [...type.symbols]);
      if (type.default !== undefined && this.#style !== 'shape') json.set('default', type.default);
    } else {
      json.set('size', new JsonNumber(String(type.size)));
    }
  }

  #buildField(field: Field, namespace: string, depth: number): Json {
    const json: JsonObject = new Map();
    json.set('name', field.name);
    json.set('type', this.buildType(field.type, namespace, depth));
    if (field.doc !== undefined && this.#style !== 'shape') json.set('doc', field.doc);
    this.#addJavaJson(json, 'default', this.#getDefault(field));
    if (field.order !== 'ascending') json.set('order', field.order);

    const aliases = this.#listAliases(field);
    if (aliases.length > 0) json.set('aliases', aliases);
    this.#addProperties(json, field.properties);
    return json;
  }

  #getDefault(field: Field): Json | undefined {
    if (field.default === undefined || this.#style !== 'normalized') return field.default;
    return normalizeDefault(field.type, field.default);
  }

  /** If the style sorts properties, `leadingKeys` come before all others. */
  #addProperties(
    json: JsonObject,
    properties: JsonObject,
    leadingKeys: readonly string[] = [],
  ): void {
    const keys = [...properties.keys()];
    const orderedKeys = this.#isSorted ? new Set([...leadingKeys, ...keys.sort()]) : keys;
    for (const key of orderedKeys) this.#addJavaJson(json, key, properties.get(key));
  }

  #addJavaJson(json: JsonObject, key: string, value: Json | undefined): void {
    if (value !== undefined) json.set(key, toJavaJson(value, { sortKeys: this.#isSorted }));
  }

  #listAliases({ aliases }: Declaration): string[] {
    if (this.#style === 'shape') return [];
    return this.#isSorted ? [...aliases].sort() : [...aliases];
  }

  /** An alias like `.Order` has no namespace. Only the normalized text keeps that dot. */
  #formatAlias(alias: string, type: NamedType): string {
    const dropsLeadingDot = this.#style === 'stored' && alias.startsWith('.');
    return shortenName(dropsLeadingDot ? alias.slice(1) : alias, getNamespace(type.name));
  }
}

/** Drops the enclosing namespace from a name, unless the rest would read as a built-in type. */
function shortenName(fullName: string, namespace: string): string {
  if (namespace === '' || getNamespace(fullName) !== namespace) return fullName;
  const shortName = stripNamespace(fullName);
  return isPrimitiveKind(shortName) || COMPLEX_KINDS.includes(shortName) ? fullName : shortName;
}

/** Returns the keys of a valid logical type, which sort first. A scale of zero does not. */
function listLogicalKeys(type: Type): string[] {
  if (findLogicalType(type) === undefined && !isUuidString(type)) return [];
  if (type.properties.get('logicalType') !== 'decimal') return ['logicalType'];
  const scale = parseInteger(type.properties.get('scale'), 'int') ?? 0n;
  return scale === 0n ? ['logicalType', 'precision'] : ['logicalType', 'precision', 'scale'];
}

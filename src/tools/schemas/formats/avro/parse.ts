/**
 * Reads and checks Avro schemas as Apache Avro 1.12 for Java does. Throughout this file, `label`
 * is what an error message calls the current place, for example `The field id of Order`.
 */
import { checkNameLength, SchemaError } from '../format';
import { getString, isObject, type Json, type JsonObject, printJson } from '../json';
import { parseSchemaJson } from '../schema-json';
import { DefaultValidator, parseDefault } from './defaults';
import { parseInteger } from './numbers';
import { printSchema } from './print';
import {
  type Declaration,
  type EnumType,
  type Field,
  type FixedType,
  formatType,
  getNamespace,
  ITEM_KEYS,
  isPrimitiveKind,
  type NamedType,
  type RecordType,
  SORT_ORDERS,
  type SortOrder,
  stripNamespace,
  type Type,
  type UnionType,
} from './types';

/** These are the keys that Avro reserves. All others become `properties`. */
const TYPE_KEYS = [
  'type',
  'name',
  'namespace',
  'doc',
  'aliases',
  'fields',
  'symbols',
  'items',
  'values',
  'size',
];
const ENUM_KEYS = [...TYPE_KEYS, 'default'];
const FIELD_KEYS = ['name', 'type', 'doc', 'default', 'order', 'aliases'];

/** Avro's protocols use `error` for a record that can be thrown. */
const NAMED_KINDS = ['record', 'error', 'enum', 'fixed'];
const MAX_QUOTED_DEFAULT_LENGTH = 60;

/** Matches a string or a comment, even if unterminated. `//` inside a string is no comment. */
const STRING_OR_COMMENT = /"[^"\\]*(?:\\.[^"\\]*)*"?|\/\/[^\r\n]*|\/\*.*?(?:\*\/|$)/gs;
const ASCII_NAME = /^[A-Za-z_]\w*$/;
const UNICODE_NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u;
/** Matches the dot of `.Order`, which means that the type has no namespace. */
const EMPTY_NAMESPACE_PREFIX = /^\.(?=\w*$)/;

interface FieldDefault {
  readonly type: Type;
  readonly value: Json;
  readonly label: string;
}

/**
 * Parses a series of schemas, each of which may use the named types of the earlier ones. It throws
 * for errors in the structure. It only notes invalid names and defaults, because older
 * registries accepted them, and so such records exist.
 */
export class Parser {
  readonly #definedTypes = new Map<string, NamedType>();
  /** Placeholders for the types that were used before their definition, which fills them in. */
  readonly #forwardReferences = new Map<string, NamedType>();
  #defaultsToRecheck: FieldDefault[] = [];
  #defaultValidator = new DefaultValidator();
  #registrationError: string | undefined;
  #lookupError: string | undefined;

  /** Describes the first invalid name or default, which rules out registering the schema. */
  get registrationError(): string | undefined {
    return this.#registrationError;
  }

  /** Describes the first invalid name that Confluent's registry rejects even in a lookup. */
  get lookupError(): string | undefined {
    return this.#lookupError;
  }

  /**
   * Returns the top-level type. Throws a SchemaError if the text is not a schema. Discard the
   * parser in that case, because it keeps the types that it has read so far.
   */
  parse(text: string): Type {
    const json = parseSchemaJson(blankOutComments(text.trimEnd()));
    const type = this.#parseType(json, '', 'The schema');
    const [missingName] = this.#forwardReferences.keys();
    if (missingName !== undefined) {
      throw new SchemaError(
        `The type ${missingName} is not defined. Define it, or add a reference.`,
      );
    }

    // Java checks each default twice: at its field, where a forward reference counts as an empty
    // record, and again when all types are complete. The cached verdicts are stale by then.
    this.#defaultValidator = new DefaultValidator();
    for (const fieldDefault of this.#defaultsToRecheck) this.#noteInvalidDefault(fieldDefault);
    this.#defaultsToRecheck = [];
    return type;
  }

  #parseType(json: Json | undefined, namespace: string, label: string): Type {
    if (Array.isArray(json)) return this.#parseUnion(json, namespace, label);
    const kind = isObject(json) ? json.get('type') : json;
    if (typeof kind !== 'string') {
      throw new SchemaError(`${label} needs a type: a name, a union, or a name under "type".`);
    }

    const properties: JsonObject = isObject(json) ? omitKeys(json, TYPE_KEYS) : new Map();
    if (isPrimitiveKind(kind)) return { kind, name: kind, properties };
    if (!isObject(json)) return this.#resolveOrDeclare(kind, namespace);
    if (kind === 'array' || kind === 'map') {
      const key = ITEM_KEYS[kind];
      if (!json.has(key)) throw new SchemaError(`${label} has a type ${kind} without "${key}".`);
      const itemType = this.#parseType(json.get(key), namespace, label);
      return { kind, name: kind, properties, itemType };
    }
    if (!NAMED_KINDS.includes(kind)) return this.#resolveOrDeclare(kind, namespace);
    return this.#define(this.#parseNamedType(json, kind, namespace));
  }

  #parseUnion(json: Json[], namespace: string, label: string): UnionType {
    if (json.some(Array.isArray)) throw new SchemaError(`${label} has a union inside a union.`);
    const branches = json.map((branch) => this.#parseType(branch, namespace, label));
    const duplicate = findDuplicate(branches.map((branch) => branch.name));
    if (duplicate !== undefined) {
      throw new SchemaError(`${label} has a union with the branch ${duplicate} twice.`);
    }
    return { kind: 'union', name: 'union', properties: new Map(), branches };
  }

  #parseNamedType(json: JsonObject, kind: string, enclosingNamespace: string): NamedType {
    const declaredName = getString(json, 'name');
    if (declaredName === undefined) throw new SchemaError(`Each ${kind} needs a "name".`);
    const namespace = getString(json, 'namespace') ?? enclosingNamespace;
    const name = qualifyName(declaredName, namespace).replace(EMPTY_NAMESPACE_PREFIX, '');
    const label = `The ${kind} ${name}`;
    if (isPrimitiveKind(name)) throw new SchemaError(`${label} has the name of a primitive.`);

    const aliases = parseAliases(json, label).map((alias) =>
      qualifyName(alias, getNamespace(name)),
    );
    this.#noteInvalidNames([stripNamespace(name)], label);
    // A lookup accepts any namespace and any alias, so these never set `lookupError`.
    const segmentsAndAliases = [...name.split('.'), ...aliases.map(stripNamespace)];
    this.#registrationError ??= findNameError(segmentsAndAliases, ASCII_NAME, label);

    const declaration: Declaration = {
      name,
      doc: getString(json, 'doc'),
      // A short and a full alias can turn out to be the same name.
      aliases: [...new Set(aliases)],
      properties: omitKeys(json, kind === 'enum' ? ENUM_KEYS : TYPE_KEYS),
    };
    if (kind === 'fixed') return parseFixed(json, declaration, label);
    if (kind === 'enum') return this.#parseEnum(json, declaration, label);
    const fields = this.#parseFields(json.get('fields'), name, label);
    return { ...declaration, kind: 'record', isError: kind === 'error', fields };
  }

  #parseEnum(json: JsonObject, declaration: Declaration, label: string): EnumType {
    const symbols = json.get('symbols');
    if (!isStringArray(symbols)) {
      throw new SchemaError(`${label} needs "symbols", an array of strings.`);
    }
    this.#noteInvalidNames(symbols, label);
    const duplicate = findDuplicate(symbols);
    if (duplicate !== undefined) {
      throw new SchemaError(`${label} has the symbol ${duplicate} twice.`);
    }

    const defaultSymbol = getString(json, 'default');
    if (defaultSymbol !== undefined && !symbols.includes(defaultSymbol)) {
      throw new SchemaError(
        `${label} has the default ${defaultSymbol}, which is not a symbol of it.`,
      );
    }
    return { ...declaration, kind: 'enum', symbols, default: defaultSymbol };
  }

  #parseFields(json: Json | undefined, recordName: string, label: string): Map<string, Field> {
    if (!Array.isArray(json)) throw new SchemaError(`${label} needs "fields", an array.`);
    // A record is defined after its fields, so a definition that appears meanwhile is nested in it.
    const wasDefined = this.#definedTypes.has(recordName);
    const fields = json.map((field) => this.#parseField(field, recordName));
    if (!wasDefined && this.#definedTypes.has(recordName)) {
      throw new SchemaError(`${label} is redefined inside itself.`);
    }

    const names = fields.map((field) => field.name);
    this.#noteInvalidNames(names, label);
    const duplicate = findDuplicate(names);
    if (duplicate !== undefined) {
      throw new SchemaError(`${label} has the field ${duplicate} twice.`);
    }
    return new Map(fields.map((field) => [field.name, field]));
  }

  #parseField(json: Json, recordName: string): Field {
    const name = getString(json, 'name');
    if (!isObject(json) || name === undefined) {
      throw new SchemaError(`Each field of ${recordName} must be an object with a "name".`);
    }
    const label = `The field ${name} of ${recordName}`;
    const type = this.#parseType(json.get('type'), getNamespace(recordName), label);
    const order = parseSortOrder(json, label);

    const defaultValue = parseDefault(type, json.get('default'));
    if (defaultValue !== undefined) {
      const fieldDefault = { type, value: defaultValue, label };
      this.#noteInvalidDefault(fieldDefault);
      this.#defaultsToRecheck.push(fieldDefault);
    }
    return {
      name,
      type,
      order,
      default: defaultValue,
      doc: getString(json, 'doc'),
      aliases: parseAliases(json, label),
      properties: omitKeys(json, FIELD_KEYS),
    };
  }

  /** Returns the type with this name, or a placeholder if its definition is still to come. */
  #resolveOrDeclare(name: string, namespace: string): NamedType {
    const fullName = qualifyName(name, namespace);
    const type =
      this.#definedTypes.get(fullName) ??
      this.#definedTypes.get(name) ??
      this.#forwardReferences.get(fullName);
    if (type !== undefined) return type;

    const placeholder: RecordType = {
      kind: 'record',
      name: fullName,
      isError: false,
      fields: new Map(),
      doc: undefined,
      aliases: [],
      properties: new Map(),
    };
    this.#forwardReferences.set(fullName, placeholder);
    return placeholder;
  }

  /**
   * Registers the type under its name, and returns the object that stands for it. A repeated
   * definition stays a separate object, and the name keeps pointing to the first one.
   */
  #define(type: NamedType): NamedType {
    const earlierType = this.#definedTypes.get(type.name);
    if (earlierType !== undefined) {
      if (printSchema(earlierType, 'shape') === printSchema(type, 'shape')) return type;
      throw new SchemaError(`The type ${type.name} has two different definitions.`);
    }

    // Earlier uses already point to the placeholder, so it must become the definition.
    // An enum or a fixed keeps the placeholder's empty `fields`, which its `kind` hides.
    const placeholder = this.#forwardReferences.get(type.name);
    const definition = placeholder === undefined ? type : Object.assign(placeholder, type);
    this.#forwardReferences.delete(type.name);
    this.#definedTypes.set(type.name, definition);
    return definition;
  }

  /** Registering requires ASCII names, whereas a lookup also accepts other letters and digits. */
  #noteInvalidNames(names: readonly string[], label: string): void {
    this.#registrationError ??= findNameError(names, ASCII_NAME, label);
    this.#lookupError ??= findNameError(names, UNICODE_NAME, label);
  }

  #noteInvalidDefault({ type, value, label }: FieldDefault): void {
    if (this.#registrationError !== undefined) return;
    if (this.#defaultValidator.isValid(type, value)) return;
    const text = printJson(value).slice(0, MAX_QUOTED_DEFAULT_LENGTH);
    const message = `${label} has the default ${text}, which does not fit ${formatType(type)}.`;
    this.#registrationError = message;
  }
}

/**
 * Replaces comments with spaces, which keeps the positions in error messages right. Java allows no
 * comment after the schema, so that one stays for the JSON parser to reject.
 */
function blankOutComments(text: string): string {
  return text.replace(STRING_OR_COMMENT, (match: string, position: number) => {
    const isString = match.startsWith('"');
    const isAtEnd = position + match.length === text.length;
    return isString || isAtEnd ? match : ' '.repeat(match.length);
  });
}

function parseFixed(json: JsonObject, declaration: Declaration, label: string): FixedType {
  const size = parseInteger(json.get('size'), 'int');
  if (size === undefined || size < 0n) throw new SchemaError(`${label} needs a "size" in bytes.`);
  return { ...declaration, kind: 'fixed', size: Number(size) };
}

function parseSortOrder(json: JsonObject, label: string): SortOrder {
  if (!json.has('order')) return 'ascending';
  const declaredOrder = getString(json, 'order')?.toLowerCase();
  const order = SORT_ORDERS.find((name) => name === declaredOrder);
  if (order !== undefined) return order;
  throw new SchemaError(`${label} needs the "order" ascending, descending or ignore.`);
}

function parseAliases(json: JsonObject, label: string): string[] {
  const aliases = json.get('aliases');
  if (aliases === undefined) return [];
  if (isStringArray(aliases)) return [...new Set(aliases)];
  throw new SchemaError(`${label} has "aliases" that are not an array of strings.`);
}

function findNameError(
  names: readonly string[],
  pattern: RegExp,
  label: string,
): string | undefined {
  const invalidName = names.find((name) => !pattern.test(name));
  if (invalidName === undefined) return undefined;
  return (
    `${label} uses the name ${JSON.stringify(invalidName)}. ` +
    'A name has only A to Z, a to z, digits and _, and does not start with a digit.'
  );
}

function findDuplicate(names: readonly string[]): string | undefined {
  const seenNames = new Set<string>();
  for (const name of names) {
    if (seenNames.has(name)) return name;
    seenNames.add(name);
  }
  return undefined;
}

function qualifyName(name: string, namespace: string): string {
  const isFullName = namespace === '' || name.includes('.');
  return checkNameLength(isFullName ? name : `${namespace}.${name}`);
}

function isStringArray(json: Json | undefined): json is string[] {
  return Array.isArray(json) && json.every((item) => typeof item === 'string');
}

function omitKeys(json: JsonObject, keys: readonly string[]): JsonObject {
  return new Map([...json].filter(([key]) => !keys.includes(key)));
}

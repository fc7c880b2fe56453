/** Reads and checks Avro schemas as Apache Avro 1.12 for Java does. */

import { checkNameLength, SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, MAX_DEPTH, printJson } from '../json';
import { parseSchemaJson } from '../schema-json';
import { integerOf } from './numbers';
import { shapeOf } from './print';
import {
  describeType,
  type Field,
  type NamedType,
  namespaceOf,
  PairMap,
  PRIMITIVES,
  type Primitive,
  shortName,
  type Type,
} from './types';

const TYPE_KEYS = 'type name namespace doc aliases fields symbols items values size'.split(' ');
const FIELD_KEYS = 'name type doc default order aliases'.split(' ');
const STRING_OR_COMMENT = /"[^"\\]*(?:\\.[^"\\]*)*"?|\/\/[^\r\n]*|\/\*.*?(?:\*\/|$)/gs;
const ASCII_NAME = /^[A-Za-z_]\w*$/;
const UNICODE_NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u;
const JAVA_DOUBLE = /^[+-]?(NaN|Infinity|(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?)$/;

/** A schema may use the types of the schemas that were parsed before it. */
export class Parser {
  /** The first bad name or default. Older registries accepted them, so their records exist. */
  validationError: string | undefined;
  /** The first of the bad names that Confluent's registry rejects in a lookup too. */
  confluentError: string | undefined;
  readonly #defined = new Map<string, NamedType>();
  /** Forward references to types. The definition later fills in the same object. */
  readonly #awaited = new Map<string, NamedType>();
  #checks: (() => void)[] = [];
  #fitting = new PairMap<Type, Json, boolean>();

  parse(text: string): Type {
    const type = this.#type(jsonOf(text), '', 'The schema');
    for (const name of this.#awaited.keys()) {
      throw new SchemaError(`The type ${name} is not defined. Define it, or add a reference.`);
    }
    this.#fitting = new PairMap();
    for (const check of this.#checks.splice(0)) check();
    return type;
  }

  /** `where` starts a sentence, for example `The field id of Order`. */
  #type(json: Json | undefined, space: string, where: string): Type {
    if (Array.isArray(json)) return this.#union(json, space, where);
    const object: JsonObject = isObject(json) ? json : new Map([['type', json ?? null]]);
    const kind = textOf(object, 'type');
    if (kind === undefined) {
      throw new SchemaError(`${where} needs a type: a name, a union, or a name under "type".`);
    }
    const common = { name: kind, custom: without(object, TYPE_KEYS) };
    if (PRIMITIVES.includes(kind)) return { ...common, kind: kind as Primitive['kind'] };
    if (!isObject(json)) return this.#find(kind, space);
    if (kind === 'array' || kind === 'map') {
      const key = kind === 'array' ? 'items' : 'values';
      if (!json.has(key)) throw new SchemaError(`${where} has a type ${kind} without "${key}".`);
      return { ...common, kind, of: this.#type(json.get(key), space, where) };
    }
    if (!['record', 'error', 'enum', 'fixed'].includes(kind)) return this.#find(kind, space);
    return this.#define(this.#named(json, kind, space));
  }

  #union(json: Json[], space: string, where: string): Type {
    if (json.some(Array.isArray)) throw new SchemaError(`${where} has a union inside a union.`);
    const branches = json.map((branch) => this.#type(branch, space, where));
    const names = branches.map(({ name }) => name);
    rejectDuplicates(names, `${where} has a union with the branch`);
    return { kind: 'union', name: 'union', custom: new Map(), branches };
  }

  #named(json: JsonObject, kind: string, enclosing: string): NamedType {
    const given = textOf(json, 'name');
    if (given === undefined) throw new SchemaError(`Each ${kind} needs a "name".`);
    const name = fullName(given, textOf(json, 'namespace') ?? enclosing).replace(/^\.(?=\w*$)/, '');
    const [space, where] = [namespaceOf(name), `The ${kind} ${name}`];
    if (PRIMITIVES.includes(name)) throw new SchemaError(`${where} has the name of a primitive.`);
    const aliases = aliasesOf(json, where).map((alias) => fullName(alias, space));
    this.#checkNames([shortName(name)], where);
    this.validationError ??= nameProblem(
      [...name.split('.'), ...aliases.map(shortName)],
      ASCII_NAME,
      where,
    );
    const custom = without(json, kind === 'enum' ? [...TYPE_KEYS, 'default'] : TYPE_KEYS);
    const common = { name, custom, doc: textOf(json, 'doc'), aliases: [...new Set(aliases)] };
    if (kind === 'fixed') {
      const size = Number(integerOf(json.get('size'), 32) ?? -1);
      if (size < 0) throw new SchemaError(`${where} needs a "size" in bytes.`);
      return { ...common, kind, size };
    }
    const list = json.get(kind === 'enum' ? 'symbols' : 'fields');
    if (kind === 'enum') {
      if (!isStringArray(list))
        throw new SchemaError(`${where} needs "symbols", an array of strings.`);
      this.#checkNames(list, where);
      rejectDuplicates(list, `${where} has the symbol`);
      const fallback = textOf(json, 'default');
      if (fallback !== undefined && !list.includes(fallback)) {
        throw new SchemaError(`${where} has the default ${fallback}, which is not a symbol of it.`);
      }
      return { ...common, kind, symbols: list, default: fallback };
    }
    if (!Array.isArray(list)) throw new SchemaError(`${where} needs "fields", an array.`);
    const earlier = this.#defined.get(name);
    const fields = list.map((field) => this.#field(field, name));
    if (this.#defined.get(name) !== earlier)
      throw new SchemaError(`${where} is redefined inside itself.`);
    const names = fields.map((field) => field.name);
    this.#checkNames(names, where);
    rejectDuplicates(names, `${where} has the field`);
    const byName = new Map(fields.map((field) => [field.name, field]));
    return { ...common, kind: 'record', isError: kind === 'error', fields: byName };
  }

  #field(json: Json, record: string): Field {
    const name = isObject(json) ? textOf(json, 'name') : undefined;
    if (name === undefined || !isObject(json)) {
      throw new SchemaError(`Each field of ${record} must be an object with a "name".`);
    }
    const where = `The field ${name} of ${record}`;
    const type = this.#type(json.get('type'), namespaceOf(record), where);
    const order = json.has('order') ? (textOf(json, 'order') ?? '').toLowerCase() : 'ascending';
    if (!['ascending', 'descending', 'ignore'].includes(order)) {
      throw new SchemaError(`${where} needs the "order" ascending, descending or ignore.`);
    }
    const value = defaultOf(type, json.get('default'));
    const check = (): void => {
      if (value === undefined || this.validationError !== undefined || this.#fits(type, value, 0))
        return;
      const shown = printJson(value).slice(0, 60);
      const problem = `has the default ${shown}, which does not fit ${describeType(type)}`;
      this.validationError = `${where} ${problem}.`;
    };
    // Java checks twice. The first time, it takes a type that comes later for an empty record.
    check();
    this.#checks.push(check);
    const [custom, aliases] = [without(json, FIELD_KEYS), aliasesOf(json, where)];
    return { name, type, doc: textOf(json, 'doc'), default: value, order, aliases, custom };
  }

  #find(given: string, space: string): Type {
    const name = fullName(given, space);
    const known = this.#defined.get(name) ?? this.#defined.get(given) ?? this.#awaited.get(name);
    if (known !== undefined) return known;
    const empty = { custom: new Map(), doc: undefined, aliases: [], fields: new Map() };
    const awaited: NamedType = { ...empty, kind: 'record', name, isError: false };
    this.#awaited.set(name, awaited);
    return awaited;
  }

  #define(type: NamedType): NamedType {
    const earlier = this.#defined.get(type.name);
    if (earlier !== undefined) {
      if (shapeOf(earlier) === shapeOf(type)) return type;
      throw new SchemaError(`The type ${type.name} has two different definitions.`);
    }
    const defined = Object.assign(this.#awaited.get(type.name) ?? {}, type);
    this.#awaited.delete(type.name);
    this.#defined.set(type.name, defined);
    return defined;
  }

  #checkNames(names: readonly string[], where: string): void {
    this.validationError ??= nameProblem(names, ASCII_NAME, where);
    this.confluentError ??= nameProblem(names, UNICODE_NAME, where);
  }

  /** Like Java, it does not look at the symbol of an enum or at the size of a fixed. */
  #fits(type: Type, value: Json | undefined, depth: number): boolean {
    if (value === undefined || depth > MAX_DEPTH) return false;
    const fits = (inner: Type, child: Json | undefined) => this.#fits(inner, child, depth + 1);
    switch (type.kind) {
      case 'null':
        return value === null;
      case 'boolean':
        return typeof value === 'boolean';
      case 'int':
      case 'long':
        return integerOf(value, type.kind === 'int' ? 32 : 64) !== undefined;
      case 'float':
      case 'double':
        return value instanceof JsonNumber;
      case 'array':
        return Array.isArray(value) && value.every((item) => fits(type.of, item));
      case 'map':
        return isObject(value) && [...value.values()].every((item) => fits(type.of, item));
      case 'union':
        return type.branches.some((branch) => this.#fits(branch, value, depth));
      case 'record':
        if (!isObject(value)) return false;
        return this.#fitting.memoize(type, value, false, () =>
          [...type.fields.values()].every((field) =>
            fits(field.type, value.has(field.name) ? value.get(field.name) : field.default),
          ),
        );
      default:
        return typeof value === 'string';
    }
  }
}

/** Java allows comments, but not after the schema. Spaces keep the positions in messages right. */
function jsonOf(source: string): Json {
  const text = source.trimEnd();
  const blank = (found: string, at: number): string =>
    found.startsWith('"') || at + found.length === text.length ? found : ' '.repeat(found.length);
  return parseSchemaJson(text.replace(STRING_OR_COMMENT, blank));
}

/** A float or a double may have its default in a string, because JSON has no NaN. */
function defaultOf({ kind }: Type, value: Json | undefined): Json | undefined {
  if (typeof value !== 'string' || (kind !== 'float' && kind !== 'double')) return value;
  if (!JAVA_DOUBLE.test(value.trim())) return value;
  return new JsonNumber(/^[+-]?\d+$/.test(value.trim()) ? `${value.trim()}.0` : value.trim());
}

function aliasesOf(json: JsonObject, where: string): string[] {
  const aliases = json.has('aliases') ? json.get('aliases') : [];
  if (isStringArray(aliases)) return [...new Set(aliases)];
  throw new SchemaError(`${where} has "aliases" that are not an array of strings.`);
}

function nameProblem(names: readonly string[], valid: RegExp, where: string): string | undefined {
  const bad = names.find((name) => !valid.test(name));
  if (bad === undefined) return undefined;
  const rule = 'A name has only A to Z, a to z, digits and _, and does not start with a digit.';
  return `${where} uses the name ${JSON.stringify(bad)}. ${rule}`;
}

function rejectDuplicates(names: readonly string[], start: string): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw new SchemaError(`${start} ${name} twice.`);
    seen.add(name);
  }
}

function textOf(json: JsonObject, key: string): string | undefined {
  const value = json.get(key);
  return typeof value === 'string' ? value : undefined;
}

const fullName = (name: string, space: string): string =>
  checkNameLength(space === '' || name.includes('.') ? name : `${space}.${name}`);
const isStringArray = (json: Json | undefined): json is string[] =>
  Array.isArray(json) && json.every((item) => typeof item === 'string');
const without = (json: JsonObject, keys: readonly string[]): JsonObject =>
  new Map([...json].filter(([key]) => !keys.includes(key)));

/** Resolves the names of types and extensions in .proto files to their definitions. */
import { SchemaError } from '../format';
import {
  type Block,
  type Field,
  type File,
  isMapEntry,
  listChildrenAndGroups,
  MAP_KEY_NUMBER,
  MAP_VALUE_NUMBER,
  SCALAR_TYPE,
} from './tree';

/** A block together with the file that has it. */
export interface Definition {
  readonly block: Block;
  readonly file: File;
}

interface TypeDefinition extends Definition {
  readonly importPath: string;
}

/** The resolved type of a field. For a map, `name` and `definition` describe its values. */
export interface FieldType {
  /** A scalar type like `int32`, or a full name like `.shop.Order`. */
  readonly name: string;
  /** A scalar type has no definition. */
  readonly definition?: TypeDefinition;
  /** Only a map has a key type. */
  readonly keyType?: string | undefined;
}

interface Extension {
  /** The full name without its leading dot. */
  readonly name: string;
  readonly field: Field;
}

/**
 * The symbol table of some files. As in Confluent's registry, each file may use all of the names,
 * even without an import.
 */
export class Names {
  readonly #types = new Map<string, TypeDefinition>();
  readonly #extensions = new Map<string, Extension>();
  #resolvedNamesLength = 0;

  /**
   * `files` is keyed by import path. Lookups turn to `fallback` for the paths and names that these
   * files lack. If several files define a name, the last one counts. Throws a SchemaError if one
   * file defines a type twice.
   */
  constructor(
    private readonly files: ReadonlyMap<string, File>,
    private readonly fallback?: Names,
  ) {
    for (const [importPath, file] of files) this.#register({ block: file, file, importPath });
  }

  /**
   * The total length of the full names that lookups have found so far. Each lookup adds to it, so
   * that callers can limit how much a schema grows when its names are expanded.
   */
  get resolvedNamesLength(): number {
    return this.#resolvedNamesLength;
  }

  /** Returns the file with this import path, if there is one. */
  findFile(importPath: string): File | undefined {
    return this.files.get(importPath) ?? this.fallback?.findFile(importPath);
  }

  /** Resolves a name that is used in `block`. Throws a SchemaError if there is no such type. */
  resolveType(block: Block, name: string): FieldType {
    if (SCALAR_TYPE.test(name)) return { name };
    const definition = this.#findAndCount(block, name, (names) => names.#types);
    if (definition !== undefined) return { name: definition.block.scope, definition };
    throw new SchemaError(
      `The ${block.kind} ${block.name} uses the type ${name}, but neither the schema nor its ` +
        'references define it.',
    );
  }

  /** Like `resolveType`, but treats `map<K, V>` and an explicit map entry alike. */
  resolveFieldType(block: Block, field: Field): FieldType {
    const type = this.resolveType(block, field.type);
    if (field.keyType !== undefined) return { ...type, keyType: field.keyType };
    const entry = type.definition?.block;
    if (entry === undefined || !isMapEntry(entry)) return type;

    const key = entry.fields.find(({ number }) => number === MAP_KEY_NUMBER);
    const value = entry.fields.find(({ number }) => number === MAP_VALUE_NUMBER);
    if (key === undefined || value === undefined || !SCALAR_TYPE.test(key.type)) {
      throw new SchemaError(`The map entry ${entry.name} needs a scalar key and a value.`);
    }
    return { ...this.resolveType(entry, value.type), keyType: key.type };
  }

  /** Resolves `(name)` or `[name]`. Returns undefined if it is unknown or has no brackets. */
  findExtension(block: Block, name: string): Extension | undefined {
    if (!isExtensionName(name)) return undefined;
    return this.#findAndCount(block, name.slice(1, -1), (names) => names.#extensions);
  }

  /** Spells a name as a key in Protobuf's text format, where an extension is `[full.name]`. */
  toTextFormatKey(block: Block, name: string): string {
    if (!isExtensionName(name)) return name;
    const fullName = this.findExtension(block, name)?.name ?? name.slice(1, -1);
    return `[${fullName}]`;
  }

  #register(definition: TypeDefinition): void {
    const { block, file } = definition;
    if (block.kind === 'extend') {
      for (const field of block.fields) {
        const fullName = `${block.scope}.${field.name}`;
        this.#extensions.set(fullName, { name: fullName.slice(1), field });
      }
    } else if (block.kind === 'message' || block.kind === 'enum') {
      if (this.#types.get(block.scope)?.file === file) {
        throw new SchemaError(`The type ${block.scope.slice(1)} is defined twice.`);
      }
      this.#types.set(block.scope, definition);
    }
    for (const child of listChildrenAndGroups(block)) {
      this.#register({ ...definition, block: child });
    }
  }

  /** Finds the innermost definition of a name, and counts it in `resolvedNamesLength`. */
  #findAndCount<Entry>(
    block: Block,
    name: string,
    getTable: (names: Names) => Map<string, Entry>,
  ): Entry | undefined {
    const table = getTable(this);
    const fallbackTable = this.fallback && getTable(this.fallback);
    for (const fullName of generateFullNames(block.scope, name)) {
      const entry = table.get(fullName) ?? fallbackTable?.get(fullName);
      if (entry === undefined) continue;
      this.#resolvedNamesLength += fullName.length;
      return entry;
    }
    return undefined;
  }
}

/** Yields what a name can mean, from the innermost scope outward: `.a.b.X`, `.a.X`, `.X`. */
function* generateFullNames(scope: string, name: string): Generator<string> {
  if (name.startsWith('.')) {
    yield name;
    return;
  }
  for (let end = scope.length; end > 0; end = scope.lastIndexOf('.', end - 1)) {
    yield `${scope.slice(0, end)}.${name}`;
  }
  yield `.${name}`;
}

function isExtensionName(name: string): boolean {
  return name.startsWith('(') || name.startsWith('[');
}

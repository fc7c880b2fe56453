/** Resolves names to their definitions. */
import { SchemaError } from '../format';
import { type Block, type Field, type File, innerBlocks, isMapEntry, SCALAR } from './tree';

export interface Definition {
  readonly block: Block;
  readonly file: File;
  /** How others import the file. */
  readonly path: string;
}

/** The type of a field, or of the values of a map. A scalar type has no definition. */
export interface FieldType {
  readonly name: string;
  readonly definition?: Definition;
  readonly keyType?: string | undefined;
}

/**
 * The names that some files define, on top of those of `outer`. As in Confluent's registry, a file
 * may use all of them, also without an import.
 */
export class Names {
  readonly #types = new Map<string, Definition>();
  readonly #extensions = new Map<string, Field>();
  /** The total length of all full names that were looked up. */
  foundLength = 0;

  /** `files` is keyed by import path. */
  constructor(
    private readonly files: ReadonlyMap<string, File>,
    private readonly outer?: Names,
  ) {
    for (const [path, file] of files) this.#add({ block: file, file, path });
  }

  #add(definition: Definition): void {
    const { block, file } = definition;
    if (block.kind === 'extend') {
      for (const field of block.fields) this.#extensions.set(`${block.scope}.${field.name}`, field);
    } else if (block.kind === 'message' || block.kind === 'enum') {
      if (this.#types.get(block.scope)?.file === file) {
        throw new SchemaError(`The type ${block.scope.slice(1)} is defined twice.`);
      }
      this.#types.set(block.scope, definition);
    }
    for (const inner of innerBlocks(block)) this.#add({ ...definition, block: inner });
  }

  file(path: string): File | undefined {
    return this.files.get(path) ?? this.outer?.file(path);
  }

  /** Throws a SchemaError if there is no such type. */
  type(user: Block, name: string): FieldType {
    if (SCALAR.test(name)) return { name };
    const found = this.#search(user.scope, name, (names) => names.#types);
    if (found !== undefined) return { name: found[1].block.scope, definition: found[1] };
    throw new SchemaError(
      `The ${user.kind} ${user.name} uses the type ${name}, but neither the schema nor its ` +
        'references define it.',
    );
  }

  /** Returns the same type for `map<K, V>` and for an explicit map entry message. */
  typeOfField(user: Block, field: Field): FieldType {
    const type = this.type(user, field.type);
    const entry = type.definition?.block;
    if (entry !== undefined && field.keyType === undefined && isMapEntry(entry)) {
      const [key, value] = [1, 2].map((at) => entry.fields.find(({ number }) => number === at));
      if (key !== undefined && value !== undefined && SCALAR.test(key.type)) {
        return { ...this.type(entry, value.type), keyType: key.type };
      }
      throw new SchemaError(`The map entry ${entry.name} needs a scalar key and a value.`);
    }
    return { ...type, keyType: field.keyType };
  }

  /** `name` may be in brackets. The name in the result is the full one, without the first dot. */
  extension(user: Block, name: string): { name: string; field: Field } | undefined {
    if (!/^[([]/.test(name)) return undefined;
    const found = this.#search(user.scope, name.slice(1, -1), (names) => names.#extensions);
    return found && { name: found[0].slice(1), field: found[1] };
  }

  #search<Item>(
    scope: string,
    name: string,
    table: (names: Names) => Map<string, Item>,
  ): [fullName: string, item: Item] | undefined {
    const isAbsolute = name.startsWith('.');
    for (let end = isAbsolute ? 0 : scope.length; ; end = scope.lastIndexOf('.', end - 1)) {
      const fullName = isAbsolute ? name : `${scope.slice(0, end)}.${name}`;
      const item = table(this).get(fullName) ?? (this.outer && table(this.outer).get(fullName));
      if (item !== undefined) {
        this.foundLength += fullName.length;
        return [fullName, item];
      }
      if (end === 0) return undefined;
    }
  }
}

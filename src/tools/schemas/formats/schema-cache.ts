/** Parses schemas of any format, and caches them, because many jobs use the same schema. */
import type * as Avro from './avro';
import { type Schema, SchemaError, type SchemaSource } from './format';
import type * as JsonSchema from './json-schema';
import type * as Protobuf from './protobuf';

/** Limits the characters of all cached sources. Parsed schemas take far more memory than that. */
const MAX_TOTAL_LENGTH = 512 * 1024;

/** A first-in, first-out cache. It keeps the newest schema, however large that is. */
export class SchemaCache {
  /** The keys are the sources as JSON, oldest first. */
  readonly #schemas = new Map<string, Schema>();
  #totalLength = 0;

  /** Returns the parsed schema. Throws a SchemaError if the source is invalid. */
  getOrParse(source: SchemaSource): Schema {
    const key = JSON.stringify(source);
    const cachedSchema = this.#schemas.get(key);
    if (cachedSchema !== undefined) return cachedSchema;

    const schema = parseSource(source);
    this.#makeRoom(key.length);
    this.#schemas.set(key, schema);
    this.#totalLength += key.length;
    return schema;
  }

  clear(): void {
    this.#schemas.clear();
    this.#totalLength = 0;
  }

  #makeRoom(neededLength: number): void {
    for (const oldestKey of this.#schemas.keys()) {
      if (this.#totalLength + neededLength <= MAX_TOTAL_LENGTH) return;
      this.#schemas.delete(oldestKey);
      this.#totalLength -= oldestKey.length;
    }
  }
}

/** Loads the code of each format only with its first schema, which keeps a worker's start fast. */
function parseSource(source: SchemaSource): Schema {
  switch (source.type) {
    case 'AVRO':
      return (require('./avro') as typeof Avro).parseAvro(source);
    case 'JSON':
      return (require('./json-schema') as typeof JsonSchema).parseJsonSchema(source);
    case 'PROTOBUF':
      return (require('./protobuf') as typeof Protobuf).parseProtobuf(source);
    default:
      // Another producer can write any type into the topic `_schemas`.
      throw new SchemaError(`There is no format ${source.type}.`);
  }
}

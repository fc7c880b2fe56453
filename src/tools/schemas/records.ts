/** Decodes and encodes keys and values with the schemas of a registry. */
import { addTo } from '../../base/group-by';
import { OperatorError } from '../../base/operator-error';
import type { ValueType } from '../../base/value-types';
import type { Offload } from '../../platform/platform';
import { maxRecordMemoryBytes } from '../../platform/process/memory-limit';
import { type RegistryClient, RegistryError } from './client';
import { SchemaError, type SchemaSource, sourceLength } from './formats/format';
import type { Decoded } from './formats/jobs';
import { type Frame, withSchemaId } from './frame';
import { SchemaWorker } from './schema-worker';

/** Binary keys that only look as if they had an id can name any number of unknown schemas. */
const MAX_UNKNOWN_IDS = 100;
const MAX_CACHED_LENGTH = 16 * 1024 * 1024;
/** A few bytes can decode to megabytes. So the JSON of one call is limited by its payloads. */
const MAX_GROWTH = 100;
const MAX_EXTRA_LENGTH = 64 * 1024 * 1024;
const TOO_LONG = { problem: 'The records decode to too much JSON. Read fewer of them at once.' };
const UNKNOWN_SCHEMA = 40403;

export interface KnownSchema {
  readonly subject: string | undefined;
  readonly version: number | undefined;
  readonly source: SchemaSource;
}

/** Why there is no schema for an id. */
export interface NoSchema {
  readonly problem: string;
}

export function noSchema(id: Frame['id'], error: OperatorError): NoSchema {
  const isUnknown = error instanceof RegistryError && error.code === UNKNOWN_SCHEMA;
  return { problem: isUnknown ? `The registry has no schema with the id ${id}.` : error.message };
}

export interface SchemaChoice {
  readonly subject: string;
  /** By default the latest. */
  readonly version?: number | 'latest' | undefined;
  /** A message of Protobuf. By default the first in the file. */
  readonly message?: string | undefined;
}

/**
 * Each job of the worker returns its own copy of a schema's types, and a search would look at each
 * copy. The returned function replaces later copies with the first one.
 */
function typeSharer(): (type: ValueType) => ValueType {
  const byRow: ValueType[] = [];
  let table: ValueType['table'] | undefined;
  return ({ table: copy, row }) => {
    table ??= copy;
    byRow[row] ??= { table, row };
    return byRow[row];
  };
}

/** Caches schemas, because only an import can change the meaning of an id. */
export class RecordCodec {
  readonly #work: SchemaWorker;
  readonly #schemas = new Map<Frame['id'], KnownSchema>();
  #cachedLength = 0;

  constructor(
    private readonly client: RegistryClient,
    offload: Offload,
  ) {
    this.#work = new SchemaWorker(offload);
  }

  forget(): void {
    this.#schemas.clear();
    this.#cachedLength = 0;
  }

  /** Has an entry for each id. It does not reject if the registry fails. */
  async #schemasOf(ids: Iterable<Frame['id']>): Promise<Map<Frame['id'], KnownSchema | NoSchema>> {
    const found = new Map<Frame['id'], KnownSchema | NoSchema>();
    let unknownCount = 0;
    let stop: NoSchema | undefined;
    for (const id of new Set(ids)) {
      try {
        found.set(id, this.#schemas.get(id) ?? stop ?? (await this.#fetch(id)));
      } catch (error) {
        if (!(error instanceof OperatorError)) throw error;
        found.set(id, noSchema(id, error));
        if (!(error instanceof RegistryError)) stop = { problem: error.message };
        else if (++unknownCount === MAX_UNKNOWN_IDS) {
          stop = { problem: `ottla gave up after ${MAX_UNKNOWN_IDS} ids without a schema.` };
        }
      }
    }
    return found;
  }

  async #fetch(id: Frame['id']): Promise<KnownSchema> {
    const schema = await this.client.schemaOf(id);
    const length = sourceLength(schema.source);
    if (this.#cachedLength + length > MAX_CACHED_LENGTH) this.forget();
    this.#cachedLength += length;
    this.#schemas.set(id, schema);
    return schema;
  }

  /** Has a result for each frame, in their order. It does not reject if the registry fails. */
  async decode(frames: readonly Frame[]): Promise<(Decoded | NoSchema)[]> {
    const byId = new Map<Frame['id'], { index: number; payload: Buffer }[]>();
    for (const [index, { id, payload }] of frames.entries()) addTo(byId, id, { index, payload });
    const results = new Array<Decoded | NoSchema>(frames.length);
    const size = frames.reduce((sum, { payload }) => sum + payload.length, 0);
    let room = Math.min(MAX_GROWTH * size + MAX_EXTRA_LENGTH, maxRecordMemoryBytes());
    let stop: NoSchema | undefined;
    for (const [id, schema] of await this.#schemasOf(byId.keys())) {
      const members = byId.get(id) ?? [];
      const payloads = members.map(({ payload }) => payload);
      const decoded: Decoded[] = [];
      const shared = typeSharer();
      while ('source' in schema && stop === undefined && decoded.length < payloads.length) {
        try {
          for (const result of await this.#work.decode(schema.source, payloads, decoded.length)) {
            decoded.push('type' in result ? { ...result, type: shared(result.type) } : result);
            if ('json' in result) room -= result.json.length;
          }
          if (room < 0) stop = TOO_LONG;
        } catch (error) {
          if (!(error instanceof SchemaError)) throw error;
          stop = { problem: `ottla gave up at the records with the id ${id}. ${error.message}` };
        }
      }
      const rest = 'source' in schema ? (stop as NoSchema) : schema;
      for (const [at, { index }] of members.entries()) results[index] = decoded[at] ?? rest;
    }
    return results;
  }

  /**
   * `strings` are JSON. The results start with the id of the schema. Rejects with an
   * InvalidValueError, a SchemaError, or an OperatorError if the registry does not send the schema.
   */
  async encode(choice: SchemaChoice, strings: readonly string[]): Promise<Buffer[]> {
    const found = await this.client.version(choice.subject, choice.version ?? 'latest');
    const source = await this.client.sourceOf(found);
    const payloads = await this.#work.encode(source, strings, choice.message);
    return payloads.map((payload) => withSchemaId(found.id, payload));
  }

  /** JSON that `encode` takes, unless there is a `problem`. Rejects if there is no valid schema. */
  async sample(choice: SchemaChoice) {
    const found = await this.client.version(choice.subject, choice.version ?? 'latest');
    return this.#work.sample(await this.client.sourceOf(found), choice.message);
  }
}

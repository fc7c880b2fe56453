/**
 * Converts keys and values between JSON and Confluent's wire format. It fetches their schemas from
 * a registry, and leaves the conversion itself to a worker process.
 */
import { groupBy } from '../../base/group-by';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { sumBy } from '../../base/sum';
import type { ValueType } from '../../base/value-types';
import type { Offload } from '../../platform/platform';
import { maxRecordMemoryBytes } from '../../platform/process/memory-limit';
import { WorkerLostError } from '../../platform/workers/worker-lost-error';
import { type KnownSchema, type RegistryClient, RegistryError, RegistryFailure } from './client';
import { measureSource, SchemaError, type SchemaSource } from './formats/format';
import type { Decoded, Sample } from './formats/jobs';
import { type Frame, prependSchemaId, type SchemaId } from './frame';
import { SchemaWorker } from './schema-worker';

/** Binary keys that only look as if they had an id can name any number of unknown schemas. */
const MAX_REFUSED_IDS = 100;
/** Limits the characters of all cached schemas. A schema that does not fit empties the cache. */
const MAX_CACHED_LENGTH = 16 * 1024 * 1024;
/** A few bytes can decode to megabytes, so the JSON of one call has a budget in characters. */
const BASE_JSON_BUDGET = 64 * 1024 * 1024;
/** Each byte of the payloads adds this many characters to that budget. */
const JSON_BUDGET_PER_BYTE = 100;
/** Confluent's error code for an unknown schema id. */
const SCHEMA_NOT_FOUND = 40403;

/** Says why there is no schema for an id. */
export interface NoSchema {
  readonly problem: string;
}

/** Selects the schema with which to encode. */
export interface SchemaChoice {
  readonly subject: string;
  /** The default is the latest version. */
  readonly version?: number | 'latest' | undefined;
  /** The name of a Protobuf message. The default is the first one in the file. */
  readonly message?: string | undefined;
}

/** What all schemas share during one call of `decode`. */
interface DecodeProgress {
  remainingJsonLength: number;
  /** Once this is set, it is the result of all remaining records that have a schema. */
  abortResult?: Decoded;
}

/**
 * Decodes and encodes records. It caches the schema of each id for decoding. All methods reject
 * with a RegistryFailure if the worker process hangs or cannot start.
 */
export class RecordCodec {
  readonly #worker: SchemaWorker;
  readonly #cache = new Map<SchemaId, KnownSchema>();
  /** This is an upper bound, because concurrent fetches of one id each add its length. */
  #cachedLength = 0;

  constructor(
    private readonly client: RegistryClient,
    offload: Offload,
  ) {
    this.#worker = new SchemaWorker(offload);
  }

  /** Returns a result for each frame, in their order. A failure of the registry is a result too. */
  async decode(frames: readonly Frame[]): Promise<Decoded[]> {
    const indexedFrames = frames.map(({ id, payload }, index) => ({ id, payload, index }));
    const framesById = groupBy(indexedFrames, ({ id }) => id);
    const schemas = await this.#lookUpSchemas(framesById.keys());

    const results = new Array<Decoded>(frames.length);
    const progress: DecodeProgress = { remainingJsonLength: computeJsonBudget(frames) };
    for (const [id, group] of framesById) {
      const schema = schemas.get(id);
      invariant(schema !== undefined, 'the lookup has an entry for each id');
      if ('problem' in schema) {
        for (const { index } of group) results[index] = schema;
        continue;
      }

      const payloads = group.map(({ payload }) => payload);
      const groupResults = await this.#decodePayloads(id, schema.source, payloads, progress);
      for (const [position, { index }] of group.entries()) {
        const result = groupResults[position] ?? progress.abortResult;
        invariant(result !== undefined, 'decoding skips a payload only after it has been aborted');
        results[index] = result;
      }
    }
    return results;
  }

  /**
   * Encodes JSON values, each with the id of the schema in front. Rejects with an InvalidValueError
   * or a SchemaError, or with an OperatorError if the registry does not send the schema.
   */
  async encode(choice: SchemaChoice, jsonTexts: readonly string[]): Promise<Buffer[]> {
    const { id, source } = await this.#fetchChosenSchema(choice);
    const payloads = await explainLostWorker(
      'Encoding',
      this.#worker.encode(source, jsonTexts, choice.message),
    );
    return payloads.map((payload) => prependSchemaId(id, payload));
  }

  /** Creates a value for a user to edit. Rejects if the schema is missing or invalid. */
  async sample(choice: SchemaChoice): Promise<Sample> {
    const { source } = await this.#fetchChosenSchema(choice);
    return explainLostWorker('Creating a sample', this.#worker.sample(source, choice.message));
  }

  /** Empties the cache. Call it when ids may have new meanings, as after importing schemas. */
  clearCache(): void {
    this.#cache.clear();
    this.#cachedLength = 0;
  }

  /** Decodes the payloads of one schema in order, until they end or `progress` is aborted. */
  async #decodePayloads(
    id: SchemaId,
    source: SchemaSource,
    payloads: readonly Buffer[],
    progress: DecodeProgress,
  ): Promise<Decoded[]> {
    const results: Decoded[] = [];
    const internType = createTypeInterner();
    try {
      while (results.length < payloads.length && progress.abortResult === undefined) {
        const job = this.#worker.decode(source, payloads, results.length);
        const batchResults = await explainLostWorker(`Decoding with the schema ${id}`, job);
        for (const result of batchResults) {
          results.push('type' in result ? { ...result, type: internType(result.type) } : result);
          if ('json' in result) progress.remainingJsonLength -= result.json.length;
        }
        if (progress.remainingJsonLength < 0) {
          const problem = 'The records decode to too much JSON. Read fewer of them at once.';
          progress.abortResult = { problem };
        }
      }
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      // This also skips the other schemas, each of which could exhaust the worker again.
      const problem = `ottla gave up at the records with the id ${id}. ${error.message}`;
      progress.abortResult = { problem };
    }
    return results;
  }

  /** Looks up each id. It stops fetching if the registry is unreachable or refuses too many. */
  async #lookUpSchemas(ids: Iterable<SchemaId>): Promise<Map<SchemaId, KnownSchema | NoSchema>> {
    const schemas = new Map<SchemaId, KnownSchema | NoSchema>();
    let refusedCount = 0;
    let abortResult: NoSchema | undefined;
    for (const id of ids) {
      const knownResult = this.#cache.get(id) ?? abortResult;
      if (knownResult !== undefined) {
        schemas.set(id, knownResult);
        continue;
      }

      try {
        schemas.set(id, await this.#fetchAndCache(id));
      } catch (error) {
        if (!(error instanceof OperatorError)) throw error;
        schemas.set(id, explainMissingSchema(id, error));
        // An error response concerns only this id. Any other failure ends the fetching.
        if (error instanceof RegistryError) refusedCount += 1;
        else abortResult = { problem: error.message };
      }
      if (refusedCount === MAX_REFUSED_IDS) {
        abortResult = { problem: `ottla gave up after ${MAX_REFUSED_IDS} ids without a schema.` };
      }
    }
    return schemas;
  }

  async #fetchAndCache(id: SchemaId): Promise<KnownSchema> {
    const schema = await this.client.fetchSchema(id);
    const length = measureSource(schema.source);
    if (this.#cachedLength + length > MAX_CACHED_LENGTH) this.clearCache();
    this.#cachedLength += length;
    this.#cache.set(id, schema);
    return schema;
  }

  async #fetchChosenSchema(choice: SchemaChoice): Promise<{ id: number; source: SchemaSource }> {
    const version = await this.client.fetchVersion(choice.subject, choice.version ?? 'latest');
    const source = await this.client.fetchSource(version);
    return { id: version.id, source };
  }
}

/** Turns the error of a request for a schema id into the problem of the records with that id. */
export function explainMissingSchema(id: SchemaId, error: OperatorError): NoSchema {
  const isUnknown = error instanceof RegistryError && error.code === SCHEMA_NOT_FOUND;
  return { problem: isUnknown ? `The registry has no schema with the id ${id}.` : error.message };
}

/** The callers of the codec would take a WorkerLostError for a bug. */
async function explainLostWorker<Result>(action: string, job: Promise<Result>): Promise<Result> {
  try {
    return await job;
  } catch (cause) {
    if (!(cause instanceof WorkerLostError)) throw cause;
    throw new RegistryFailure(`${action} failed: ${cause.message}.`, { cause });
  }
}

function computeJsonBudget(frames: readonly Frame[]): number {
  const payloadBytes = sumBy(frames, ({ payload }) => payload.length);
  return Math.min(BASE_JSON_BUDGET + JSON_BUDGET_PER_BYTE * payloadBytes, maxRecordMemoryBytes());
}

/**
 * Returns a function that replaces later copies of a schema's types with the first one. Each job of
 * the worker returns its own copy, and a search would otherwise examine all of them. Use it for
 * only one schema, because it assumes that all tables are equal.
 */
function createTypeInterner(): (type: ValueType) => ValueType {
  const typesByRow: ValueType[] = [];
  let firstTable: ValueType['table'] | undefined;
  return ({ table, row }) => {
    firstTable ??= table;
    typesByRow[row] ??= { table: firstTable, row };
    return typesByRow[row];
  };
}

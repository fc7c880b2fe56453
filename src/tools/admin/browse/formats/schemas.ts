/**
 * Decodes keys and values that have a schema id. A scan cannot query the registry, so it gets the
 * schemas from `SchemaLookup`, and reports the ids that it still needs.
 */
import type { BatchRecord } from '../../../../protocol/records/record';
import type { KnownSchema } from '../../../schemas/client';
import { SchemaError, type SchemaType } from '../../../schemas/formats/format';
import type * as Jobs from '../../../schemas/formats/jobs';
import {
  type Frame,
  getSchemaHeaderName,
  type Part,
  parseFrame,
  type SchemaId,
} from '../../../schemas/frame';
import type { NoSchema } from '../../../schemas/records';
import { type SearchableRecord, TOO_SLOW } from './format';

export interface Schemas {
  /** The schema of each id that was looked up, or the reason why there is none. */
  readonly byId: ReadonlyMap<SchemaId, KnownSchema | NoSchema>;
  /** The parts (key, value) whose unknown ids are still worth fetching. */
  readonly fetchableParts: readonly Part[];
}

/**
 * The schema ids to fetch. Binary data can look like an id by chance, but such ids seldom repeat,
 * so the most frequent id of each part comes first.
 */
export type NeededIds = readonly { readonly part: Part; readonly ids: readonly SchemaId[] }[];

/** Identifies a schema for the user. It has only an id if the schema could not be fetched. */
export interface SchemaName {
  readonly id: SchemaId;
  readonly type?: SchemaType;
  readonly subject?: string | undefined;
  readonly version?: number | undefined;
}

const MAX_IDS_PER_PART = 1000;
/** A batch can have a million different ids. To limit memory, those after this many are ignored. */
const MAX_COUNTED_IDS = 100 * MAX_IDS_PER_PART;
const TOO_MANY_IDS = {
  problem: 'The records have too many schema ids, so ottla did not fetch this schema.',
};

/** Loads the code of the schema formats only when there is a schema to decode with. */
const loadJobs = (): typeof Jobs => require('../../../schemas/formats/jobs');

/** Decodes the records of one scan. */
export class SchemaDecoder {
  #needsSchemas = false;
  #isTooSlow = false;
  readonly #decoders = new Map<SchemaId, (payload: Uint8Array) => Jobs.Decoded>();

  constructor(private readonly schemas: Schemas) {}

  /** Whether `decode` has seen an id whose schema still has to be fetched. */
  get needsSchemas(): boolean {
    return this.#needsSchemas;
  }

  /**
   * Runs `scan`. A few bytes can decode to megabytes, so a scan that takes too long is repeated
   * without decoding.
   */
  runWithTimeLimit<Result>(scan: () => Result): Result {
    // Without schemas, nothing is decoded, so the code of the formats need not be loaded.
    if (this.schemas.byId.size === 0) return scan();
    try {
      return loadJobs().withTimeLimit(scan);
    } catch (error) {
      // `withTimeLimit` reports a timeout or an overflow as a SchemaError.
      if (!(error instanceof SchemaError)) throw error;
      this.#isTooSlow = true;
      return scan();
    }
  }

  /** Returns the schema id and the payload of a key or a value, or undefined if it has no id. */
  findFrame(record: SearchableRecord, part: Part): Frame | undefined {
    const headerName = getSchemaHeaderName(part);
    // A record can have millions of headers. Only the last one with this name counts.
    let lastHeader: BatchRecord['headers'][number] | undefined;
    for (const header of record.eachHeader()) {
      if (header.key === headerName) lastHeader = header;
    }
    return parseFrame(record[part], lastHeader ? [lastHeader] : [], part);
  }

  /** Decodes a payload to JSON, or returns why it cannot. An unknown id can set `needsSchemas`. */
  decode({ id, payload }: Frame, part: Part): Jobs.Decoded & { schema: SchemaName } {
    const entry = this.schemas.byId.get(id);
    if (entry === undefined) {
      // If the schema can be fetched, the scan runs again and the user never sees this problem.
      if (this.schemas.fetchableParts.includes(part)) this.#needsSchemas = true;
      return { ...TOO_MANY_IDS, schema: { id } };
    }
    if ('problem' in entry) return { problem: entry.problem, schema: { id } };

    const { source, subject, version } = entry;
    const schema = { id, type: source.type, subject, version };
    if (this.#isTooSlow) return { ...TOO_SLOW, schema };
    const decodePayload = this.#decoders.get(id) ?? loadJobs().createSchemaDecoder(source);
    this.#decoders.set(id, decodePayload);
    return { ...decodePayload(payload), schema };
  }

  /** Returns the most frequent schema ids of the values, and then those of the keys. */
  collectIds(records: Iterable<BatchRecord>): NeededIds {
    const valueCounts = new Map<SchemaId, number>();
    const keyCounts = new Map<SchemaId, number>();
    for (const record of records) {
      countId(valueCounts, this.findFrame(record, 'value')?.id);
      countId(keyCounts, this.findFrame(record, 'key')?.id);
    }
    return [
      { part: 'value', ids: pickFrequentIds(valueCounts) },
      { part: 'key', ids: pickFrequentIds(keyCounts) },
    ];
  }
}

function countId(counts: Map<SchemaId, number>, id: SchemaId | undefined): void {
  if (id === undefined) return;
  if (counts.size === MAX_COUNTED_IDS && !counts.has(id)) return;
  counts.set(id, (counts.get(id) ?? 0) + 1);
}

function pickFrequentIds(counts: ReadonlyMap<SchemaId, number>): SchemaId[] {
  const entries = [...counts].sort(([, leftCount], [, rightCount]) => rightCount - leftCount);
  return entries.slice(0, MAX_IDS_PER_PART).map(([id]) => id);
}

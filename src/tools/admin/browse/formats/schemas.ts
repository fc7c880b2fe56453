/**
 * Decodes keys and values that have a schema id. A scan cannot query the registry, so it gets the
 * schemas from `SchemaLookup`, and reports the ids that it still needs.
 */
import type { BatchRecord } from '../../../../protocol/records/record';
import { SchemaError, type SchemaType } from '../../../schemas/formats/format';
import type * as Work from '../../../schemas/formats/jobs';
import { type Frame, framed, type Part, schemaHeaderOf } from '../../../schemas/frame';
import type { KnownSchema, NoSchema } from '../../../schemas/records';

type Id = Frame['id'];

export interface Schemas {
  readonly known: ReadonlyMap<Id, KnownSchema | NoSchema>;
  /** The parts (key, value) whose unknown ids are still worth fetching. */
  readonly mayFetch: readonly Part[];
}

/** In each part, the most frequent id comes first, because false ids seldom repeat. */
export type NeededIds = readonly (readonly [Part, readonly Id[]])[];

export interface SchemaName {
  readonly id: Id;
  readonly type?: SchemaType;
  readonly subject?: string | undefined;
  readonly version?: number | undefined;
}

const MAX_IDS = 1000;
/** A batch can have a million different ids. */
const MAX_COUNTED_IDS = 100 * MAX_IDS;
const TOO_MANY_IDS = {
  problem: 'The records have too many schema ids, so ottla did not fetch this schema.',
};
const TOO_SLOW = { problem: 'Decoding this record and its neighbours took too long.' };

const work = (): typeof Work => require('../../../schemas/formats/jobs');

/** For one scan. */
export class SchemaDecoder {
  /** Whether a record refers to a schema that has to be fetched. */
  needsSchemas = false;
  #isTooSlow = false;
  readonly #decoders = new Map<Id, ReturnType<typeof Work.decoderOf>>();

  constructor(private readonly schemas: Schemas) {}

  /** A few bytes can decode to megabytes. If `scan` takes too long, it reruns without decoding. */
  withTimeLimit<Result>(scan: () => Result): Result {
    if (this.schemas.known.size === 0) return scan();
    try {
      return work().withTimeLimit(scan);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      this.#isTooSlow = true;
      return scan();
    }
  }

  frameOf(record: BatchRecord, part: Part): Frame | undefined {
    const name = schemaHeaderOf(part);
    let headers: BatchRecord['headers'] = [];
    // A record can have millions of headers, so they are not kept.
    for (const header of record.eachHeader()) if (header.key === name) headers = [header];
    return framed(record[part], headers, part);
  }

  decode({ id, payload }: Frame, part: Part): Work.Decoded & { schema: SchemaName } {
    const found = this.schemas.known.get(id) ?? TOO_MANY_IDS;
    this.needsSchemas ||= found === TOO_MANY_IDS && this.schemas.mayFetch.includes(part);
    if ('problem' in found) return { problem: found.problem, schema: { id } };
    const { source, subject, version } = found;
    const schema = { id, type: source.type, subject, version };
    if (this.#isTooSlow) return { ...TOO_SLOW, schema };
    const decoder = this.#decoders.get(id) ?? work().decoderOf(source);
    this.#decoders.set(id, decoder);
    return { ...decoder(payload), schema };
  }

  idsIn(records: Iterable<BatchRecord>): NeededIds {
    const counts = (['value', 'key'] as const).map(
      (part) => [part, new Map<Id, number>()] as const,
    );
    for (const record of records) {
      for (const [part, byId] of counts) {
        const id = this.frameOf(record, part)?.id;
        if (id === undefined || (byId.size === MAX_COUNTED_IDS && !byId.has(id))) continue;
        byId.set(id, (byId.get(id) ?? 0) + 1);
      }
    }
    return counts.map(([part, byId]) => {
      const sorted = [...byId].sort(([, first], [, second]) => second - first);
      return [part, sorted.slice(0, MAX_IDS).map(([id]) => id)];
    });
  }
}

/**
 * Fetches schemas from a registry for the scans of one reader. A scan may run in a worker and
 * cannot send requests, so it reports the ids that it needs, and runs again with their schemas.
 */
import { OperatorError } from '../../../base/operator-error';
import type { Clock } from '../../../platform/platform';
import { type KnownSchema, type RegistryClient, RegistryError } from '../../schemas/client';
import { PARTS, type Part, type SchemaId } from '../../schemas/frame';
import { explainMissingSchema, type NoSchema } from '../../schemas/records';
import type { NeededIds, Schemas } from './formats/schemas';

/** An item of the registry's list of ids or versions. A missing or invalid field is undefined. */
interface ListEntry {
  readonly id: number | undefined;
  readonly subject: string | undefined;
  readonly version: number | undefined;
}

interface TopicState {
  readonly topic: string;
  /** The schemas that the topic needed last. */
  readonly schemas: Schemas['byId'];
  /** For how many ids of keys and of values the registry has returned an error. */
  readonly failureCounts: Record<Part, number>;
}

/** Limits the requests, because binary keys that start with a zero can look like a million ids. */
const MAX_FAILURES_PER_PART = 20;
/** Limits the cache, and the schemas of one scan, which the event loop copies to a worker. */
const MAX_SCHEMA_CHARACTERS = 8 * 1024 * 1024;
/** Cached results expire after this time, because a live list outlasts a registry outage. */
const CACHE_TTL_MS = 10_000;

/** Provides scans with their schemas, and caches these by topic. */
export class SchemaLookup {
  readonly #topics = new Map<string, TopicState>();
  /** Why the registry did not respond. While set, no request is sent, as each could time out. */
  #outage: NoSchema | undefined;
  #expiresAtMs = 0;
  /** The total length of the schemas that were added to `#topics` since it was cleared. */
  #cachedCharacters = 0;

  constructor(
    private readonly registry: RegistryClient,
    private readonly clock: Clock,
  ) {}

  /** Runs `scan` with the cached schemas of the topic, and once more if it needs others. */
  async run<Output extends { readonly neededIds?: NeededIds }>(
    topic: string,
    scan: (schemas: Schemas) => Promise<Output>,
  ): Promise<Output> {
    this.#expireCache();
    const state = this.#topics.get(topic) ?? {
      topic,
      schemas: new Map(),
      failureCounts: { key: 0, value: 0 },
    };
    const fetchableParts = PARTS.filter((part) => canFetch(state, part));
    const output = await scan({ byId: state.schemas, fetchableParts });
    if (output.neededIds === undefined) return output;

    const byId = await this.#loadSchemas(state, output.neededIds);
    // No part is fetchable now, so the second scan is the last.
    return scan({ byId, fetchableParts: [] });
  }

  /** Replaces the cached schemas of a topic with the needed ones, as far as the limits allow. */
  async #loadSchemas(state: TopicState, neededIds: NeededIds): Promise<Schemas['byId']> {
    const schemas = new Map<SchemaId, KnownSchema | NoSchema>();
    let characters = 0;
    for (const { part, ids } of neededIds) {
      for (const id of ids) {
        const cachedSchema = schemas.get(id) ?? state.schemas.get(id);
        const schema = cachedSchema ?? (await this.#fetchIfAllowed(id, part, state));
        if (schema === undefined) continue;
        schemas.set(id, schema);
        characters += JSON.stringify(schema).length;
        // This ends only the current part, so the next still gets its most frequent schema.
        if (characters > MAX_SCHEMA_CHARACTERS) break;
      }
    }

    if (this.#cachedCharacters + characters > MAX_SCHEMA_CHARACTERS) this.#clearTopics();
    this.#cachedCharacters += characters;
    this.#topics.set(state.topic, { ...state, schemas });
    return schemas;
  }

  /** Returns undefined once the part has had too many failures. An outage does not count as one. */
  async #fetchIfAllowed(
    id: SchemaId,
    part: Part,
    state: TopicState,
  ): Promise<KnownSchema | NoSchema | undefined> {
    if (this.#outage !== undefined) return this.#outage;
    if (!canFetch(state, part)) return undefined;
    const schema = await this.#fetchSchema(id, `${state.topic}-${part}`);
    if ('problem' in schema && schema !== this.#outage) state.failureCounts[part] += 1;
    return schema;
  }

  #expireCache(): void {
    if (this.clock.monotonicMs() < this.#expiresAtMs) return;
    this.#clearTopics();
    this.#outage = undefined;
    this.#expiresAtMs = this.clock.monotonicMs() + CACHE_TTL_MS;
  }

  #clearTopics(): void {
    this.#topics.clear();
    this.#cachedCharacters = 0;
  }

  /** Returns the schema or the reason why there is none. Without a response, sets `#outage`. */
  async #fetchSchema(id: SchemaId, subject: string): Promise<KnownSchema | NoSchema> {
    try {
      const schema = await this.registry.fetchSchema(id, subject);
      if (schema.subject !== undefined) return schema;
      // The response for a GUID names no subject, and neither does that of an older registry.
      const versions = await this.#listVersions(id);
      const bestVersion = versions.find((version) => version.subject === subject) ?? versions[0];
      return { ...schema, subject: bestVersion?.subject, version: bestVersion?.version };
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      if (error instanceof RegistryError) return explainMissingSchema(id, error);
      this.#outage = { problem: error.message };
      // A request that timed out may have used up the TTL, which would end the outage at once.
      this.#expiresAtMs = this.clock.monotonicMs() + CACHE_TTL_MS;
      return this.#outage;
    }
  }

  /** Lists the subjects and versions that use a schema. The registry needs its numeric id. */
  async #listVersions(id: SchemaId): Promise<ListEntry[]> {
    if (typeof id === 'number') return this.#fetchList(`/schemas/ids/${id}/versions`);
    const [entry] = await this.#fetchList(`/schemas/guids/${id}/ids`);
    return entry?.id === undefined ? [] : this.#listVersions(entry.id);
  }

  async #fetchList(path: string): Promise<ListEntry[]> {
    try {
      const entries = await this.registry.request('GET', path);
      return Array.isArray(entries) ? entries.map(parseListEntry) : [];
    } catch (error) {
      // A user may be allowed to read schemas but not subjects. The records still decode.
      if (error instanceof RegistryError) return [];
      throw error;
    }
  }
}

function parseListEntry(json: unknown): ListEntry {
  const { id, subject, version }: Partial<Record<keyof ListEntry, unknown>> = json ?? {};
  return {
    id: typeof id === 'number' && Number.isInteger(id) ? id : undefined,
    subject: typeof subject === 'string' ? subject : undefined,
    version: typeof version === 'number' ? version : undefined,
  };
}

function canFetch({ failureCounts }: TopicState, part: Part): boolean {
  return failureCounts[part] < MAX_FAILURES_PER_PART;
}

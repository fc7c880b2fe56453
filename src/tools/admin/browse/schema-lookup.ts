/** Gets the schemas for the scans of one reader from a registry. */
import { OperatorError } from '../../../base/operator-error';
import type { Clock } from '../../../platform/platform';
import { type RegistryClient, RegistryError, type Version } from '../../schemas/client';
import type { Frame, Part } from '../../schemas/frame';
import { type KnownSchema, type NoSchema, noSchema } from '../../schemas/records';
import type { NeededIds, Schemas } from './formats/schemas';

/** For each part of a topic. Binary keys that start with a zero can look like a million ids. */
const MAX_FAILURES = 20;
/** Limits the schemas of one scan, which the event loop copies to the worker process. */
const MAX_LENGTH = 8 * 1024 * 1024;
/** Cached results expire after this time, because a live list outlasts a registry outage. */
const CACHE_MS = 10_000;

export class SchemaLookup {
  /** `known` has the schemas that the topic needed last. */
  readonly #topics = new Map<string, Pick<Schemas, 'known'> & Record<Part, number>>();
  /** Why the registry did not respond. Each further request could take as long to fail. */
  #outage: NoSchema | undefined;
  #expiresAtMs = 0;
  /** The total length of the schemas that were added to `#topics` since it was cleared. */
  #length = 0;

  constructor(
    private readonly registry: RegistryClient,
    private readonly clock: Clock,
  ) {}

  /** Runs `scan` once more if it finds new ids. */
  async run<Output extends { readonly needed?: NeededIds }>(
    topic: string,
    scan: (schemas: Schemas) => Promise<Output>,
  ): Promise<Output> {
    if (this.clock.monotonicMs() >= this.#expiresAtMs) {
      this.#clearTopics();
      this.#outage = undefined;
      this.#expiresAtMs = this.clock.monotonicMs() + CACHE_MS;
    }
    const state = this.#topics.get(topic) ?? { known: new Map(), key: 0, value: 0 };
    const mayFetch = (['key', 'value'] as const).filter((part) => state[part] < MAX_FAILURES);
    const output = await scan({ known: state.known, mayFetch });
    if (output.needed === undefined) return output;
    const known = new Map<Frame['id'], KnownSchema | NoSchema>();
    let length = 0;
    for (const [part, ids] of output.needed) {
      for (const id of ids) {
        let schema = known.get(id) ?? state.known.get(id) ?? this.#outage;
        if (schema === undefined && state[part] < MAX_FAILURES) {
          schema = await this.#fetch(id, `${topic}-${part}`);
          if ('problem' in schema && schema !== this.#outage) state[part] += 1;
        }
        if (schema !== undefined) known.set(id, schema);
        length += JSON.stringify(schema ?? '').length;
        if (length > MAX_LENGTH) break;
      }
    }
    if (this.#length + length > MAX_LENGTH) this.#clearTopics();
    this.#length += length;
    this.#topics.set(topic, { ...state, known });
    return scan({ known, mayFetch: [] });
  }

  #clearTopics(): void {
    this.#topics.clear();
    this.#length = 0;
  }

  async #fetch(id: Frame['id'], subject: string): Promise<KnownSchema | NoSchema> {
    try {
      const schema = await this.registry.schemaOf(id, subject);
      if (schema.subject !== undefined) return schema;
      return { ...schema, ...(await this.#versionOf(id, subject)) };
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      if (error instanceof RegistryError) return noSchema(id, error);
      this.#outage = { problem: error.message };
      this.#expiresAtMs = this.clock.monotonicMs() + CACHE_MS;
      return this.#outage;
    }
  }

  /** The response for a GUID names no subject, and neither does that of an older registry. */
  async #versionOf(id: Frame['id'], wanted: string) {
    const list = (path: string) =>
      this.registry.request<Omit<Version, 'schema'>[]>('GET', path).then(
        (items) => (Array.isArray(items) ? items : []),
        (error: unknown) => {
          // A user may be allowed to read schemas but not subjects. The records still decode.
          if (error instanceof RegistryError) return [];
          throw error;
        },
      );
    const number = typeof id === 'number' ? id : (await list(`/schemas/guids/${id}/ids`))[0]?.id;
    const uses = Number.isInteger(number) ? await list(`/schemas/ids/${number}/versions`) : [];
    const { subject, version } = uses.find((use) => use?.subject === wanted) ?? uses[0] ?? {};
    return { subject, version };
  }
}

/** The records of `_schemas` in Confluent's format, and the state that they produce. */

import { createHash } from 'node:crypto';
import { COMPATIBILITY_LEVELS } from '../../base/compatibility-levels';
import { formatUuid } from '../../base/format-uuid';
import type { Steps } from '../../base/steps';
import { DEFAULT_REGISTRY_BYTES, REGISTRY_MAX_BYTES } from '../../settings/http-port';
import type { SchemaType } from '../schemas/formats/format';
import type { Reference } from '../schemas/references';
import { memoryOf } from './memory';
import { type Metadata, metadataOf, stringsOf } from './metadata';

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];
/** Ids and versions are 32-bit integers. */
export const MAX_NUMBER = 2 ** 31 - 1;
/** V8 does not hash very long keys of a Map, so each lookup would compare all of them. */
export const MAX_SUBJECT_LENGTH = 4096;
/** What an entry in the lists and indexes takes in memory. */
const ENTRY_BYTES = 300;
/**
 * When the state has this multiple of `maxBytes`, the replay skips records that need more memory.
 * Other producers get half, so that they cannot prevent registrations. The registry's own records
 * may exceed `maxBytes`: after a compaction, a replay can accept records of other producers that it
 * skipped before, and acknowledged schemas must still fit.
 */
const REPLAY_LIMITS = { other: 0.5, registry: 1.5 };

/** Who wrote a record: a registry of ottla, or any other producer. */
export type Writer = keyof typeof REPLAY_LIMITS;

export interface Content {
  /** Records of other registries can have types that ottla does not know. */
  readonly schemaType: SchemaType;
  readonly references: readonly Reference[];
  readonly schema: string;
  readonly metadata?: Metadata | undefined;
}

export interface NewVersion extends Content {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Only other registries write it. It is kept and shown. */
  readonly ruleSet?: unknown;
}

export interface Version extends NewVersion {
  readonly guid: string;
  readonly ts: number;
  deleted: boolean;
}

/** Other registries can have written more fields. */
export interface Config {
  readonly compatibilityLevel?: string | undefined;
  readonly normalize?: boolean | undefined;
}

/** A subject, or null for the whole registry. */
export type Scope = string | null;

/** A record to append. Its key is a string, because compaction compares the bytes of keys. */
export interface Change {
  readonly key: string;
  readonly value: object | null;
}

/** Removes a version permanently. */
export const tombstoneOf = ({ subject, version }: NewVersion): Change => ({
  key: JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 }),
  value: null,
});

export function versionChange(stored: NewVersion, deleted: boolean): Change {
  const { subject, version, id, schemaType, metadata, ruleSet, schema } = stored;
  const references = stored.references.length > 0 ? stored.references : undefined;
  return {
    key: tombstoneOf(stored).key,
    value: { subject, version, id, schemaType, references, metadata, ruleSet, schema, deleted },
  };
}

export function scopeChange(
  keytype: 'CONFIG' | 'MODE' | 'DELETE_SUBJECT',
  scope: Scope,
  fields: object | null,
): Change {
  const subject = scope ?? undefined;
  return {
    key: JSON.stringify({ keytype, subject, magic: 0 }),
    value: fields && { subject, ...fields },
  };
}

export function guidOf({ schema, references, metadata }: Content): string {
  const hash = createHash('md5').update(schema);
  const digits = Buffer.alloc(4);
  for (const { name, subject, version } of references) {
    digits.writeInt32BE(version);
    hash.update(name).update(subject).update(digits);
  }
  if (metadata !== undefined) hash.update(`\x01${stringsOf(metadata).join('')}`);
  return formatUuid(hash.digest());
}

/** Its key for `State.referrers`. */
export const targetOf = ({ subject, version }: Omit<Reference, 'name'>) => `${version} ${subject}`;

export const isNumber = (value: unknown, min = 1): value is number =>
  Number.isInteger(value) && Number(value) >= min && Number(value) <= MAX_NUMBER;

export const isReference = (value: Partial<Reference> | null): value is Reference =>
  typeof value?.name === 'string' &&
  typeof value.subject === 'string' &&
  value.subject.length <= MAX_SUBJECT_LENGTH &&
  isNumber(value.version, -1);

/** A record that the replay leaves out. */
export class BadRecordError extends Error {}

export class RegistryFullError extends BadRecordError {
  constructor() {
    super(
      `the registry is full: delete subjects with permanent=true, or raise ${REGISTRY_MAX_BYTES}`,
    );
  }
}

class Index<Key> extends Map<Key, Set<Version>> {
  add(key: Key, version: Version): void {
    this.set(key, (this.get(key) ?? new Set()).add(version));
  }

  remove(key: Key, version: Version): void {
    if (this.get(key)?.delete(version) && this.get(key)?.size === 0) this.delete(key);
  }

  first(key: Key): Version | undefined {
    return this.get(key)?.values().next().value;
  }
}

type Fields = Record<string, unknown>;

/** All public lists and indexes include the soft-deleted versions. */
export class State {
  /** Sorted by version, and never empty. */
  readonly subjects = new Map<string, Version[]>();
  readonly byId = new Index<number>();
  readonly byGuid = new Index<string>();
  readonly referrers = new Index<string>();
  readonly configs = new Map<Scope, Config>();
  readonly modes = new Map<Scope, string>();
  /** By subject. With these two, a delete visits only the versions that it changes. */
  readonly #live = new Map<string, Version[]>();
  readonly #deleted = new Index<string>();
  /** An estimate of its memory. */
  sizeInBytes = 0;

  /** `maxId` is the highest id that has ever been in use. */
  constructor(
    public maxId: number,
    readonly maxBytes = DEFAULT_REGISTRY_BYTES,
  ) {}

  versions(subject: string, withDeleted = false): Version[] {
    return (withDeleted ? this.subjects : this.#live).get(subject)?.slice() ?? [];
  }

  /** Version -1 is the latest one that is not deleted. */
  find(subject: string, number: number): Version | undefined {
    if (number === -1) return this.#live.get(subject)?.at(-1);
    const versions = this.subjects.get(subject) ?? [];
    const found = versions[positionOf(versions, number)];
    return found?.version === number ? found : undefined;
  }

  /** `value` is null for a tombstone. Throws a BadRecordError. */
  *replay(key: Fields, value: Fields | null, ts: number, writer: Writer = 'registry'): Steps {
    const scope = key.subject ?? null;
    if (scope !== null && typeof scope !== 'string') throw new BadRecordError('bad subject');
    if (scope !== null && scope.length > MAX_SUBJECT_LENGTH) {
      throw new BadRecordError('the subject is too long');
    }
    // Each context has ids of its own, which would collide with those of the default context.
    if (scope?.startsWith(':.')) throw new BadRecordError('contexts are not supported');
    switch (key.keytype) {
      case 'SCHEMA': {
        if (scope === null || !isNumber(key.version)) throw new BadRecordError('bad key');
        const added = value && this.#read(scope, key.version, value, ts);
        if (added !== null) this.#checkCapacity(writer, () => this.#growsWith(added));
        return this.#put(scope, key.version, added);
      }
      case 'CONFIG': {
        if (value === null) return this.#set(this.configs, scope, undefined, writer);
        const { subject: _, ...config } = value;
        const level = config.compatibilityLevel ?? 'NONE';
        if (!COMPATIBILITY_LEVELS.includes(level as string))
          throw new BadRecordError('unknown level');
        return this.#set(this.configs, scope, config, writer);
      }
      case 'MODE':
        if (value === null) return this.#set(this.modes, scope, undefined, writer);
        if (!MODES.includes(value.mode as string)) throw new BadRecordError('unknown mode');
        return this.#set(this.modes, scope, value.mode as string, writer);
      case 'DELETE_SUBJECT': {
        if (value === null) return;
        if (scope === null || !isNumber(value.version, 0)) throw new BadRecordError('bad version');
        const live = this.#live.get(scope) ?? [];
        for (const stored of live.splice(0, positionOf(live, value.version + 1))) {
          stored.deleted = true;
          this.#deleted.add(scope, stored);
          yield;
        }
        return;
      }
      case 'CLEAR_SUBJECT':
        if (value === null) return;
        for (const subject of scope === null ? this.#deleted.keys() : [scope]) {
          for (const { version } of [...(this.#deleted.get(subject) ?? [])].reverse()) {
            this.#put(subject, version, null);
            yield;
          }
        }
    }
  }

  #read(subject: string, version: number, value: Fields, ts: number): Version {
    const { id, schema, ruleSet } = value;
    if (!isNumber(id, 0)) throw new BadRecordError('bad id');
    this.maxId = Math.max(this.maxId, id);
    const references = value.references ?? [];
    const schemaType = (value.schemaType ?? 'AVRO') as SchemaType;
    const hasReferences = Array.isArray(references) && references.every(isReference);
    if (typeof schema !== 'string' || typeof schemaType !== 'string' || !hasReferences) {
      throw new BadRecordError('bad schema or references');
    }
    const owner = this.byId.first(id);
    if (owner !== undefined && owner.schema !== schema) {
      throw new BadRecordError(`another schema has the id ${id}`);
    }
    const metadata = metadataOf(value.metadata, (problem) => new BadRecordError(problem));
    const content = { schemaType, references, metadata, schema: owner?.schema ?? schema };
    const guid = guidOf(content);
    const deleted = value.deleted === true;
    return { subject, version, id, guid, ...content, ruleSet, ts, deleted };
  }

  #checkCapacity(writer: Writer, grows: () => boolean): void {
    if (this.sizeInBytes >= REPLAY_LIMITS[writer] * this.maxBytes && grows())
      throw new RegistryFullError();
  }

  /** A soft delete writes a version again, which needs no more memory. */
  #growsWith(added: Version): boolean {
    const old = this.find(added.subject, added.version);
    return old?.id !== added.id || memoryOfVersion(added) > memoryOfVersion(old);
  }

  /** Sets or removes a config or a mode. */
  #set<Value>(all: Map<Scope, Value>, scope: Scope, value: Value | undefined, writer: Writer) {
    const bytesOf = (one: unknown) => (one === undefined ? 0 : memoryOf([scope, one]));
    const growth = bytesOf(value) - bytesOf(all.get(scope));
    this.#checkCapacity(writer, () => growth > 0);
    this.sizeInBytes += growth;
    if (value === undefined) all.delete(scope);
    else all.set(scope, value);
  }

  #put(subject: string, number: number, added: Version | null): void {
    const removed = replace(this.subjects, subject, number, added);
    replace(this.#live, subject, number, added?.deleted ? null : added);
    if (removed !== undefined) this.#index('remove', removed);
    if (added !== null) this.#index('add', added);
  }

  #index(action: 'add' | 'remove', stored: Version): void {
    // The versions with one id share their schema, so it counts only once.
    const hasOthers = (this.byId.get(stored.id)?.size ?? 0) > (action === 'add' ? 0 : 1);
    const bytes = memoryOfVersion(stored) + (hasOthers ? 0 : memoryOf(stored.schema));
    this.sizeInBytes += action === 'add' ? bytes : -bytes;
    this.byId[action](stored.id, stored);
    this.byGuid[action](stored.guid, stored);
    if (stored.deleted) this.#deleted[action](stored.subject, stored);
    for (const reference of stored.references) this.referrers[action](targetOf(reference), stored);
  }
}

/** Without its schema. */
const memoryOfVersion = ({ schema: _, ...rest }: Version): number =>
  rest.references.reduce(
    (sum, { subject }) => sum + ENTRY_BYTES + memoryOf(subject),
    ENTRY_BYTES + memoryOf(rest),
  );

/** Returns the version that had the number. */
function replace(
  lists: Map<string, Version[]>,
  subject: string,
  number: number,
  added: Version | null,
): Version | undefined {
  const versions = lists.get(subject) ?? [];
  const at = positionOf(versions, number);
  const count = versions[at]?.version === number ? 1 : 0;
  const [removed] = versions.splice(at, count, ...(added === null ? [] : [added]));
  if (versions.length === 0) lists.delete(subject);
  else lists.set(subject, versions);
  return removed;
}

/** Where a version is or belongs. */
function positionOf(versions: readonly Version[], number: number): number {
  let [low, high] = [0, versions.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((versions[middle] as Version).version < number) low = middle + 1;
    else high = middle;
  }
  return low;
}

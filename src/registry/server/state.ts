/** The records of `_schemas` in Confluent's format, and what follows from them. */

import { createHash } from 'node:crypto';
import { COMPATIBILITY_LEVELS } from '../../base/compatibility-levels';
import type { Steps } from '../../base/steps';
import { uuidText } from '../../base/uuid-text';
import type { SchemaType } from '../formats/format';
import type { Reference } from '../references';
import { type Metadata, metadataOf, stringsOf } from './metadata';

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];
/** Ids and versions are 32-bit integers. */
export const MAX_NUMBER = 2 ** 31 - 1;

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

/** A record to append. Its key is text, because compaction compares the bytes of keys. */
export interface Change {
  readonly key: string;
  readonly value: object | null;
}

/** Removes a version for good. */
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
  return uuidText(hash.digest());
}

/** Its key for `State.referrers`. */
export const targetOf = ({ subject, version }: Omit<Reference, 'name'>) => `${version} ${subject}`;

export const isNumber = (value: unknown, least = 1): value is number =>
  Number.isInteger(value) && Number(value) >= least && Number(value) <= MAX_NUMBER;

export const isReference = (value: Partial<Reference> | null): value is Reference =>
  typeof value?.name === 'string' &&
  typeof value.subject === 'string' &&
  isNumber(value.version, -1);

/** A record that the replay leaves out. */
export class BadRecordError extends Error {}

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
  /** The characters of all schemas, with their subjects, references and metadata. */
  length = 0;

  /** `maxId` is the highest id that has ever been in use. */
  constructor(public maxId: number) {}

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
  *replay(key: Fields, value: Fields | null, ts: number): Steps {
    const scope = key.subject ?? null;
    if (scope !== null && typeof scope !== 'string') throw new BadRecordError('bad subject');
    // Each context has ids of its own, which would collide with those of the default context.
    if (scope?.startsWith(':.')) throw new BadRecordError('contexts are not supported');
    switch (key.keytype) {
      case 'SCHEMA':
        if (scope === null || !isNumber(key.version)) throw new BadRecordError('bad key');
        return this.#put(scope, key.version, value && this.#read(scope, key.version, value, ts));
      case 'CONFIG': {
        if (value === null) return void this.configs.delete(scope);
        const { subject: _, ...config } = value;
        const level = config.compatibilityLevel ?? 'NONE';
        if (!COMPATIBILITY_LEVELS.includes(level as string))
          throw new BadRecordError('unknown level');
        return void this.configs.set(scope, config);
      }
      case 'MODE':
        if (value === null) return void this.modes.delete(scope);
        if (!MODES.includes(value.mode as string)) throw new BadRecordError('unknown mode');
        return void this.modes.set(scope, value.mode as string);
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

  #put(subject: string, number: number, added: Version | null): void {
    const removed = replace(this.subjects, subject, number, added);
    replace(this.#live, subject, number, added?.deleted ? null : added);
    if (removed !== undefined) this.#index('remove', removed);
    if (added !== null) this.#index('add', added);
    this.length += (added ? lengthOf(added) : 0) - (removed ? lengthOf(removed) : 0);
  }

  #index(action: 'add' | 'remove', stored: Version): void {
    this.byId[action](stored.id, stored);
    this.byGuid[action](stored.guid, stored);
    if (stored.deleted) this.#deleted[action](stored.subject, stored);
    for (const reference of stored.references) this.referrers[action](targetOf(reference), stored);
  }
}

const lengthOf = ({ subject, schema, references, metadata }: Version): number =>
  references.reduce(
    (sum, reference) => sum + reference.name.length + reference.subject.length,
    subject.length + schema.length + (metadata ? JSON.stringify(metadata).length : 0),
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

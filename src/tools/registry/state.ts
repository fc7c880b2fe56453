/**
 * The state of a registry in memory, which results from applying the records of `_schemas` in their
 * order. Anybody who may write to the topic can have produced a record, so each one is validated.
 */
import { COMPATIBILITY_LEVELS } from '../../base/compatibility-levels';
import type { Steps } from '../../base/steps';
import { DEFAULT_REGISTRY_BYTES, REGISTRY_MAX_BYTES } from '../../settings/http-port';
import type { SchemaType } from '../schemas/formats/format';
import type { JsonFields } from './json';
import { estimateBytes } from './memory';
import { parseMetadata } from './metadata';
import {
  CONTEXT_PREFIX,
  type Config,
  type Content,
  computeGuid,
  GLOBAL_SCOPE,
  isInt32AtLeast,
  isMode,
  isReference,
  LATEST_VERSION,
  MAX_SUBJECT_LENGTH,
  type Mode,
  type Scope,
  type SubjectVersion,
  type Version,
} from './model';
import { VersionIndex, VersionLists } from './version-indexes';

/** What an entry in the lists and indexes takes in memory. */
const ENTRY_BYTES = 300;

/** Who wrote a record: a registry of ottla, or any other producer. */
export type Writer = 'registry' | 'other';

/**
 * When the state has this multiple of `maxBytes`, it rejects records that need more memory. Other
 * producers get half, so that they cannot prevent registrations. The registry's own records may
 * exceed `maxBytes`: after a compaction, a replay can accept records of other producers that it
 * skipped before, and acknowledged schemas must still fit.
 */
const CAPACITY_FACTORS: Readonly<Record<Writer, number>> = { other: 0.5, registry: 1.5 };

/** A record cannot be applied, so the replay skips it. */
export class BadRecordError extends Error {}

/** A record is valid, but needs more memory than its writer may use. */
export class RegistryFullError extends BadRecordError {
  constructor() {
    super(
      `the registry is full: delete subjects with permanent=true, or raise ${REGISTRY_MAX_BYTES}`,
    );
  }
}

/** All versions, configs and modes. The public collections include soft-deleted versions. */
export class State {
  readonly #allVersions = new VersionLists();
  readonly #byId = new VersionIndex<number>();
  readonly #byGuid = new VersionIndex<string>();
  readonly #configs = new Map<Scope, Config>();
  readonly #modes = new Map<Scope, Mode>();
  /** The versions that have a reference, by the `toTargetKey` of that reference. */
  readonly #referrers = new VersionIndex<string>();
  // With these two, the deletion of a subject visits only the versions that it changes.
  readonly #liveVersions = new VersionLists();
  readonly #deletedBySubject = new VersionIndex<string>();
  /** The sum of the estimates for all versions and settings, and for the text of each id. */
  #sizeInBytes = 0;
  #maxId: number;

  // These are read-only views, because only `apply` may change the collections.
  readonly subjects = this.#allVersions.bySubject;
  readonly byId = this.#byId.byKey;
  readonly byGuid = this.#byGuid.byKey;
  readonly configs: ReadonlyMap<Scope, Config> = this.#configs;
  readonly modes: ReadonlyMap<Scope, Mode> = this.#modes;

  constructor(
    maxId: number,
    readonly maxBytes = DEFAULT_REGISTRY_BYTES,
  ) {
    this.#maxId = maxId;
  }

  /** The highest id that has ever been in use. */
  get maxId(): number {
    return this.#maxId;
  }

  /** An estimate of the memory that the state takes. */
  get sizeInBytes(): number {
    return this.#sizeInBytes;
  }

  /** Returns a copy of the list of a subject's versions, with the oldest first. */
  listVersions(subject: string, { includeDeleted = false } = {}): Version[] {
    const lists = includeDeleted ? this.#allVersions : this.#liveVersions;
    return lists.bySubject.get(subject)?.slice() ?? [];
  }

  /** Finds a version by its number, even a soft-deleted one. LATEST_VERSION skips those. */
  find(target: SubjectVersion): Version | undefined {
    if (target.version === LATEST_VERSION) return this.findLatest(target.subject);
    return this.#allVersions.find(target);
  }

  /** Finds the version that was stored first among those with this id. */
  findById(id: number): Version | undefined {
    return this.#byId.getFirst(id);
  }

  /** Like `findById`, for a GUID in upper or lower case. */
  findByGuid(guid: string): Version | undefined {
    return this.#byGuid.getFirst(guid.toLowerCase());
  }

  /** Finds the latest version of a subject that is not deleted. */
  findLatest(subject: string): Version | undefined {
    return this.#liveVersions.bySubject.get(subject)?.at(-1);
  }

  /** Returns the highest version number of a subject, even a soft-deleted one, or else 0. */
  getHighestVersionNumber(subject: string): number {
    return this.subjects.get(subject)?.at(-1)?.version ?? 0;
  }

  /** Returns the versions that have a reference to this one, including soft-deleted ones. */
  getReferrers(target: SubjectVersion): ReadonlySet<Version> {
    return this.#referrers.byKey.get(toTargetKey(target)) ?? new Set();
  }

  /** Makes sure that no new schema gets this id or a lower one. */
  reserveId(id: number): void {
    this.#maxId = Math.max(this.#maxId, id);
  }

  /**
   * Applies a record, whose `value` is null for a tombstone. It ignores unknown types of keys.
   * Throws a BadRecordError if the record is malformed or does not fit.
   */
  *apply(key: JsonFields, value: JsonFields | null, timestampMs: number, writer: Writer): Steps {
    const scope = parseScope(key);
    switch (key.keytype) {
      case 'SCHEMA': {
        const target = parseVersionKey(scope, key);
        if (value === null) {
          this.#removeVersion(target);
        } else {
          // The writer may have given out the id, even if the rest of its record is malformed.
          if (isInt32AtLeast(value.id, 0)) this.reserveId(value.id);
          this.#putVersion(this.#parseVersion(target, value, timestampMs), writer);
        }
        break;
      }
      case 'CONFIG':
        this.#putSetting(this.#configs, scope, parseConfig(value), writer);
        break;
      case 'MODE':
        this.#putSetting(this.#modes, scope, parseMode(value), writer);
        break;
      case 'DELETE_SUBJECT':
        if (value !== null) yield* this.#softDeleteUpTo(scope, value.version);
        break;
      case 'CLEAR_SUBJECT':
        if (value !== null) yield* this.#removeSoftDeleted(scope);
        break;
    }
  }

  /** Also rejects a well-formed record if its id belongs to another schema. */
  #parseVersion(target: SubjectVersion, value: JsonFields, timestampMs: number): Version {
    const { id, schema, ruleSet } = value;
    if (!isInt32AtLeast(id, 0)) throw new BadRecordError('bad id');

    const references = value.references ?? [];
    const schemaType = value.schemaType ?? 'AVRO';
    const areReferencesValid = Array.isArray(references) && references.every(isReference);
    if (typeof schema !== 'string' || typeof schemaType !== 'string' || !areReferencesValid) {
      throw new BadRecordError('bad schema or references');
    }
    const schemaWithSameId = this.#byId.getFirst(id)?.schema;
    if (schemaWithSameId !== undefined && schemaWithSameId !== schema) {
      throw new BadRecordError(`another schema has the id ${id}`);
    }

    const content: Content = {
      // A type that only another registry knows is kept, so that its schemas stay readable.
      schemaType: schemaType as SchemaType,
      references,
      metadata: parseMetadata(value.metadata, (problem) => new BadRecordError(problem)),
      // All versions with one id share one string in memory.
      schema: schemaWithSameId ?? schema,
    };
    const { subject, version } = target;
    const guid = computeGuid(content);
    const deleted = value.deleted === true;
    return { subject, version, id, guid, ...content, ruleSet, ts: timestampMs, deleted };
  }

  #putVersion(newVersion: Version, writer: Writer): void {
    const oldVersion = this.#allVersions.find(newVersion);
    if (this.#isFullFor(writer) && needsMoreMemory(newVersion, oldVersion)) {
      throw new RegistryFullError();
    }

    this.#allVersions.put(newVersion);
    if (newVersion.deleted) this.#liveVersions.remove(newVersion);
    else this.#liveVersions.put(newVersion);
    if (oldVersion !== undefined) this.#removeFromIndexes(oldVersion);
    this.#addToIndexes(newVersion);
  }

  #removeVersion(target: SubjectVersion): void {
    const version = this.#allVersions.find(target);
    if (version === undefined) return;
    this.#allVersions.remove(target);
    this.#liveVersions.remove(target);
    this.#removeFromIndexes(version);
  }

  *#softDeleteUpTo(scope: Scope, lastNumber: unknown): Steps {
    if (scope === GLOBAL_SCOPE || !isInt32AtLeast(lastNumber, 0)) {
      throw new BadRecordError('bad version');
    }
    for (const version of this.#liveVersions.removeRange(scope, 1, lastNumber)) {
      version.deleted = true;
      this.#deletedBySubject.add(scope, version);
      yield;
    }
  }

  *#removeSoftDeleted(scope: Scope): Steps {
    const subjects = scope === GLOBAL_SCOPE ? this.#deletedBySubject.byKey.keys() : [scope];
    for (const subject of subjects) {
      const versions = this.#deletedBySubject.byKey.get(subject) ?? [];
      // Removing from the end of a list moves fewer of its items.
      for (const version of [...versions].reverse()) {
        this.#removeVersion(version);
        yield;
      }
    }
  }

  /** Sets the config or the mode of a scope. Undefined removes it. */
  #putSetting<Value>(
    settings: Map<Scope, Value>,
    scope: Scope,
    value: Value | undefined,
    writer: Writer,
  ): void {
    const oldBytes = estimateSettingBytes(scope, settings.get(scope));
    const newBytes = estimateSettingBytes(scope, value);
    if (this.#isFullFor(writer) && newBytes > oldBytes) throw new RegistryFullError();

    this.#sizeInBytes += newBytes - oldBytes;
    if (value === undefined) settings.delete(scope);
    else settings.set(scope, value);
  }

  #isFullFor(writer: Writer): boolean {
    return this.#sizeInBytes >= CAPACITY_FACTORS[writer] * this.maxBytes;
  }

  /** This and `#removeFromIndexes` also count the version's memory in `#sizeInBytes`. */
  #addToIndexes(version: Version): void {
    this.#sizeInBytes += estimateVersionBytes(version);
    if (!this.byId.has(version.id)) this.#sizeInBytes += estimateBytes(version.schema);

    this.#byId.add(version.id, version);
    this.#byGuid.add(version.guid, version);
    if (version.deleted) this.#deletedBySubject.add(version.subject, version);
    for (const target of version.references) this.#referrers.add(toTargetKey(target), version);
  }

  #removeFromIndexes(version: Version): void {
    this.#byId.remove(version.id, version);
    this.#byGuid.remove(version.guid, version);
    if (version.deleted) this.#deletedBySubject.remove(version.subject, version);
    for (const target of version.references) this.#referrers.remove(toTargetKey(target), version);

    this.#sizeInBytes -= estimateVersionBytes(version);
    if (!this.byId.has(version.id)) this.#sizeInBytes -= estimateBytes(version.schema);
  }
}

function parseScope({ subject }: JsonFields): Scope {
  if (subject === undefined || subject === null) return GLOBAL_SCOPE;
  if (typeof subject !== 'string') throw new BadRecordError('bad subject');
  if (subject.length > MAX_SUBJECT_LENGTH) throw new BadRecordError('the subject is too long');
  // Each context has ids of its own, which would collide with those of the default context.
  if (subject.startsWith(CONTEXT_PREFIX)) throw new BadRecordError('contexts are not supported');
  return subject;
}

function parseVersionKey(scope: Scope, { version }: JsonFields): SubjectVersion {
  if (scope === GLOBAL_SCOPE || !isInt32AtLeast(version, 1)) throw new BadRecordError('bad key');
  return { subject: scope, version };
}

/** Validates only the level, and keeps the other fields as their writer has stored them. */
function parseConfig(value: JsonFields | null): Config | undefined {
  if (value === null) return undefined;
  // A `subject` in the value is not a setting. The key decides the scope.
  const { subject, ...config } = value;
  const level = config.compatibilityLevel ?? undefined;
  const isKnownLevel = COMPATIBILITY_LEVELS.some((name) => name === level);
  if (level !== undefined && !isKnownLevel) throw new BadRecordError('unknown level');
  return config;
}

function parseMode(value: JsonFields | null): Mode | undefined {
  if (value === null) return undefined;
  const { mode } = value;
  if (!isMode(mode)) throw new BadRecordError('unknown mode');
  return mode;
}

function toTargetKey({ subject, version }: SubjectVersion): string {
  return `${version} ${subject}`;
}

/** A soft delete writes a version again, which must also work in a full registry. */
function needsMoreMemory(newVersion: Version, oldVersion: Version | undefined): boolean {
  if (oldVersion?.id !== newVersion.id) return true;
  return estimateVersionBytes(newVersion) > estimateVersionBytes(oldVersion);
}

/** Leaves out the text of the schema, which counts only once for all versions with its id. */
function estimateVersionBytes({ schema, ...fields }: Version): number {
  let bytes = ENTRY_BYTES + estimateBytes(fields);
  for (const { subject } of fields.references) bytes += ENTRY_BYTES + estimateBytes(subject);
  return bytes;
}

function estimateSettingBytes(scope: Scope, value: unknown): number {
  return value === undefined ? 0 : estimateBytes([scope, value]);
}

/**
 * What a registry stores. A subject is a named history of schemas, whose entries are its versions.
 * Versions with the same content share one id, also across subjects. A soft delete hides a version
 * but keeps its id readable, and only a permanent delete removes it.
 */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { formatUuid } from '../../base/format-uuid';
import { MAX_INT32 } from '../../base/limits';
import type { SchemaType } from '../schemas/formats/format';
import type { Reference } from '../schemas/references';
import { isJsonObject } from './json';
import { listMetadataStrings, type Metadata } from './metadata';
import { hasUnsupportedField } from './unsupported';

/** A mode says which changes a subject or the whole registry accepts. */
export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const;
export type Mode = (typeof MODES)[number];
export const DEFAULT_MODE: Mode = 'READWRITE';

/** This version number stands for the latest version that is not deleted. */
export const LATEST_VERSION = -1;
/** V8 does not hash very long keys of a Map, so each lookup would compare all of them. */
export const MAX_SUBJECT_LENGTH = 4096;
/** In Confluent's registry, a subject that starts like this is in a namespace, its context. */
export const CONTEXT_PREFIX = ':.';
/** The name of the only context that ottla has. */
export const DEFAULT_CONTEXT = '.';

/** What a config or a mode applies to: a subject, or GLOBAL_SCOPE for the whole registry. */
export type Scope = string | null;
export const GLOBAL_SCOPE = null;

/** A schema with everything that decides its id. */
export interface Content {
  /** Despite its type, this can be any string in a version that another registry has written. */
  readonly schemaType: SchemaType;
  readonly references: readonly Reference[];
  readonly schema: string;
  readonly metadata?: Metadata | undefined;
}

/** Identifies one version of one subject. */
export interface SubjectVersion {
  readonly subject: string;
  readonly version: number;
}

/** A version that need not have been written yet. */
export interface NewVersion extends Content, SubjectVersion {
  readonly id: number;
  /** Only other registries write rules. ottla keeps and shows them, but does not apply them. */
  readonly ruleSet?: unknown;
}

/** A version that was read from the topic. Its fields have the names of Confluent's responses. */
export interface Version extends NewVersion {
  readonly guid: string;
  /** The timestamp of its record, in milliseconds since 1970. */
  readonly ts: number;
  /** Whether it is soft-deleted. `State` sets this in place when a whole subject is deleted. */
  deleted: boolean;
}

/** The settings of a scope. Other registries can have written more fields. */
export interface Config {
  /** One of COMPATIBILITY_LEVELS. */
  readonly compatibilityLevel?: string | undefined;
  readonly normalize?: boolean | undefined;
}

/** Computes the GUID of a schema. It hashes the same bytes as Confluent's registry does. */
export function computeGuid({ schema, references, metadata }: Content): string {
  const hash = createHash('md5').update(schema);
  const versionBytes = Buffer.alloc(Int32Array.BYTES_PER_ELEMENT);
  for (const { name, subject, version } of references) {
    versionBytes.writeInt32BE(version);
    hash.update(name).update(subject).update(versionBytes);
  }
  // The first byte tells empty metadata from none.
  if (metadata !== undefined) hash.update(`\x01${listMetadataStrings(metadata).join('')}`);
  return formatUuid(hash.digest());
}

/**
 * Whether a version has exactly this content, and no rules. `guid` must be that of `content`, so
 * that a search computes it only once.
 */
export function isIdentical(stored: Version, content: Content, guid: string): boolean {
  return (
    stored.guid === guid &&
    hasSameSource(stored, content) &&
    isDeepStrictEqual(stored.metadata, content.metadata) &&
    !hasUnsupportedField(stored)
  );
}

/** Whether two schemas have the same type, text and references. Their metadata may differ. */
export function hasSameSource(a: Content, b: Content): boolean {
  return a.schemaType === b.schemaType && a.schema === b.schema && hasSameReferences(a, b);
}

/** Whether two schemas have the same references in the same order. */
export function hasSameReferences(a: Content, b: Content): boolean {
  if (a.references.length !== b.references.length) return false;
  return a.references.every(({ name, subject, version }, index) => {
    const other = b.references[index];
    return other?.name === name && other.subject === subject && other.version === version;
  });
}

export function isMode(value: unknown): value is Mode {
  return MODES.some((mode) => mode === value);
}

/** Whether a value is an integer from `min` to MAX_INT32. */
export function isInt32AtLeast(value: unknown, min: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= MAX_INT32;
}

/** Whether parsed JSON is a well-formed reference. Its target need not exist. */
export function isReference(value: unknown): value is Reference {
  return (
    isJsonObject(value) &&
    typeof value.name === 'string' &&
    typeof value.subject === 'string' &&
    value.subject.length <= MAX_SUBJECT_LENGTH &&
    isInt32AtLeast(value.version, LATEST_VERSION)
  );
}

/**
 * Builds the records that the registry appends to `_schemas`, in Confluent's format, and the
 * batches that carry them. docs/decisions/schema-registry.md explains the turns and receipts.
 */
import type { Offset } from '../../base/ids';
import { buildBatch } from '../../protocol/records/builder';
import type { JsonFields } from './json';
import { GLOBAL_SCOPE, type NewVersion, type Scope, type SubjectVersion } from './model';

/** A registry's producer ids start here. Brokers count theirs from 0, and never get this far. */
export const FIRST_PRODUCER_ID = 2 ** 52;
/**
 * Each batch ends with this key. Other registries ignore its value. The space after the comma keeps
 * their own NOOP records from replacing it when the log is compacted.
 */
const RECEIPT_KEY = '{"keytype":"NOOP", "magic":0}';
// Changes that exceed these total lengths, in UTF-16 code units, are written in several batches.
// They only keep batches small. `Store` checks the size of the encoded batch in bytes.
const MAX_KEYS_LENGTH = 32 * 1024;
const MAX_VALUES_LENGTH = 256 * 1024;

type ScopeKeyType = 'CONFIG' | 'MODE' | 'DELETE_SUBJECT';

/** A record to append. */
export interface Change {
  /** The key is already encoded, because compaction compares the bytes of keys. */
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: JsonFields | null;
}

/** What a request wants to append, and what it returns once that is written. */
export interface Plan<Result> {
  readonly changes: readonly Change[];
  readonly result: Result;
}

interface BatchOptions {
  /** The offset after the last batch of any ottla registry. Only one batch can win a turn. */
  readonly turnOffset: Offset;
  /** A random string by which the writer recognizes its batch in the log. */
  readonly receipt: string;
  /** The highest schema id before this batch. */
  readonly maxId: number;
  readonly timestampMs: number;
}

/** Creates the record that stores a version, or that soft-deletes it. */
export function createVersionChange(stored: NewVersion, { deleted = false } = {}): Change {
  const { subject, version, id, schemaType, metadata, ruleSet, schema } = stored;
  const references = stored.references.length > 0 ? stored.references : undefined;
  return {
    key: encodeVersionKey(stored),
    value: { subject, version, id, schemaType, references, metadata, ruleSet, schema, deleted },
  };
}

/** Creates the record that removes a version permanently. */
export function createVersionTombstone(target: SubjectVersion): Change {
  return { key: encodeVersionKey(target), value: null };
}

function encodeVersionKey({ subject, version }: SubjectVersion): string {
  return JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 });
}

/** Creates a record about a subject or the whole registry. */
export function createScopeChange(keytype: ScopeKeyType, scope: Scope, fields: JsonFields): Change {
  return { key: encodeScopeKey(keytype, scope), value: { ...toSubjectField(scope), ...fields } };
}

/** Creates the record that removes the config or the mode of a scope. */
export function createScopeTombstone(keytype: 'CONFIG' | 'MODE', scope: Scope): Change {
  return { key: encodeScopeKey(keytype, scope), value: null };
}

function encodeScopeKey(keytype: ScopeKeyType, scope: Scope): string {
  return JSON.stringify({ keytype, ...toSubjectField(scope), magic: 0 });
}

function toSubjectField(scope: Scope): { subject?: string } {
  return scope === GLOBAL_SCOPE ? {} : { subject: scope };
}

/** Returns the leading changes that fit into one batch. The first change always fits. */
export function takeFirstBatch(changes: readonly Change[]): readonly Change[] {
  let keysLength = 0;
  let valuesLength = 0;
  for (const [index, { key, value }] of changes.entries()) {
    keysLength += key.length;
    if (value !== null) valuesLength += JSON.stringify(value).length;

    // Tombstones can follow a schema of any size.
    const isValueTooLong = value !== null && valuesLength > MAX_VALUES_LENGTH;
    const isOverLimit = keysLength > MAX_KEYS_LENGTH || isValueTooLong;
    if (isOverLimit && index > 0) return changes.slice(0, index);
  }
  return changes;
}

/** Encodes changes as a record batch that ends with a receipt. */
export function encodeBatch(changes: readonly Change[], options: BatchOptions): Buffer {
  const { turnOffset, receipt, timestampMs } = options;
  // The receipt has the highest id, so that compaction does not free the ids of deleted schemas.
  const batchIds = changes.map(({ value }) => value?.id).filter((id) => typeof id === 'number');
  const maxId = Math.max(options.maxId, ...batchIds);
  const receiptChange: Change = { key: RECEIPT_KEY, value: { receipt, maxId } };

  const records = [...changes, receiptChange].map(({ key, value }) => ({
    key,
    value: value === null ? null : JSON.stringify(value),
    timestamp: timestampMs,
  }));
  // Writers with the same turn send the same producer id and sequence, so only one is appended.
  const producerId = FIRST_PRODUCER_ID + turnOffset;
  return buildBatch(records, { producerId, producerEpoch: 0, baseSequence: 0 });
}

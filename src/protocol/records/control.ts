/**
 * Control records: transaction markers (KIP-98), and the control records of the metadata log and
 * its snapshots (KIP-595, KIP-630, KIP-853). The key contains a version and a type (i16 each). The
 * value of a marker starts with its version (i16); the other values are messages of version 0.
 */
import type { LeaderEpoch, Offset, ProducerEpoch, ProducerId } from '../../base/ids';
import type { MessageDraft, MessageOf } from '../api';
import { encodeMessage, readMessage } from '../codec/codec';
import { Reader } from '../codec/reader';
import { MalformedFrameError } from '../errors';
import {
  EndTxnMarker,
  KRaftVersionRecord,
  LeaderChangeMessage,
  SnapshotFooterRecord,
  SnapshotHeaderRecord,
  VotersRecord,
} from '../messages';
import * as batch from './batch';
import { type BatchOptions, buildBatch } from './builder';
import { asBuffer } from './bytes';
import { CorruptRecordError } from './corrupt-record-error';
import { readAllRecords } from './record';

export type TransactionMarker = {
  readonly type: 'abort' | 'commit';
  /** The epoch of the transaction coordinator that wrote the marker. */
  readonly coordinatorEpoch: number;
};

interface QuorumMessages {
  readonly 'leader-change': typeof LeaderChangeMessage;
  readonly 'snapshot-header': typeof SnapshotHeaderRecord;
  readonly 'snapshot-footer': typeof SnapshotFooterRecord;
  readonly 'kraft-version': typeof KRaftVersionRecord;
  readonly 'kraft-voters': typeof VotersRecord;
}

/** A decoded control record of the metadata log. */
export type QuorumControl = {
  [T in keyof QuorumMessages]: { readonly type: T; readonly message: MessageOf<QuorumMessages[T]> };
}[keyof QuorumMessages];

/** A control record of the metadata log to encode: fields with a default are optional. */
export type QuorumControlDraft = {
  [T in keyof QuorumMessages]: {
    readonly type: T;
    readonly message: MessageDraft<QuorumMessages[T]>;
  };
}[keyof QuorumMessages];

/** A control record to encode. */
export type ControlRecordDraft = TransactionMarker | QuorumControlDraft;
/** A decoded control record. Types of later releases are `unknown` and must be ignored. */
export type ControlRecord =
  | TransactionMarker
  | QuorumControl
  | { readonly type: 'unknown'; readonly typeId: number };

/** The index is the type in the key. */
const TYPES = [
  'abort',
  'commit',
  'leader-change',
  'snapshot-header',
  'snapshot-footer',
  'kraft-version',
  'kraft-voters',
] as const satisfies readonly ControlRecordDraft['type'][];

/** Encodes the key and value of a control record. Pass them to `buildBatch` with `isControl`. */
export function encodeControlRecord(control: ControlRecordDraft): { key: Buffer; value: Buffer } {
  const key = Buffer.alloc(4);
  key.writeInt16BE(TYPES.indexOf(control.type), 2);
  return { key, value: encodeValue(control) };
}

/** Decodes a control record. Throws `CorruptRecordError` if the key or value is invalid. */
export function parseControlRecord(record: {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}): ControlRecord {
  if (record.key === null || record.key.length < 4) {
    throw new CorruptRecordError('the key of a control record is too short');
  }
  const key = asBuffer(record.key);
  if (key.readInt16BE(0) < 0)
    throw new CorruptRecordError('the version of a control record is invalid');
  const typeId = key.readInt16BE(2);
  const type = TYPES[typeId];
  if (type === undefined) return { type: 'unknown', typeId };
  if (record.value === null) throw new CorruptRecordError(`a ${type} record has no value`);
  try {
    return parseValue(type, asBuffer(record.value));
  } catch (error) {
    if (!(error instanceof MalformedFrameError)) throw error;
    throw new CorruptRecordError(`invalid ${type} record: ${error.message}`);
  }
}

/** Builds a batch of one or more control records. Kafka cannot read an empty control batch. */
export function buildControlBatch(
  controls: readonly [ControlRecordDraft, ...ControlRecordDraft[]],
  timestampMs: number,
  options: Omit<BatchOptions, 'isControl'> = {},
): Buffer {
  const records = controls.map((control) => ({
    timestamp: timestampMs,
    ...encodeControlRecord(control),
  }));
  return buildBatch(records, { ...options, isControl: true });
}

/** Builds the batch that ends the transaction of a producer in a partition. */
export function buildTransactionMarker(marker: {
  readonly type: 'abort' | 'commit';
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  readonly coordinatorEpoch: number;
  readonly timestampMs: number;
  readonly baseOffset?: Offset;
  readonly leaderEpoch?: LeaderEpoch;
}): Buffer {
  const { type, coordinatorEpoch, timestampMs, ...options } = marker;
  const control = { type, coordinatorEpoch };
  return buildControlBatch([control], timestampMs, { ...options, isTransactional: true });
}

/**
 * Reads the transaction marker in the control batch at `position`. Returns `undefined` if the batch
 * contains another control record.
 */
export function transactionMarkerOf(
  buffer: Uint8Array,
  position: number,
): TransactionMarker | undefined {
  if (!batch.isControl(buffer, position)) return undefined;
  const [first] = readAllRecords(buffer, position);
  if (first === undefined) return undefined;
  const control = parseControlRecord(first);
  return control.type === 'abort' || control.type === 'commit' ? control : undefined;
}

function encodeValue(control: ControlRecordDraft): Buffer {
  switch (control.type) {
    case 'abort':
    case 'commit': {
      const { coordinatorEpoch } = control;
      return Buffer.concat([Buffer.alloc(2), encodeMessage(EndTxnMarker, 0, { coordinatorEpoch })]);
    }
    case 'leader-change':
      return encodeMessage(LeaderChangeMessage, 0, control.message);
    case 'snapshot-header':
      return encodeMessage(SnapshotHeaderRecord, 0, control.message);
    case 'snapshot-footer':
      return encodeMessage(SnapshotFooterRecord, 0, control.message);
    case 'kraft-version':
      return encodeMessage(KRaftVersionRecord, 0, control.message);
    case 'kraft-voters':
      return encodeMessage(VotersRecord, 0, control.message);
  }
}

/** Extra bytes at the end are ignored, as in Kafka. */
function parseValue(type: ControlRecordDraft['type'], value: Buffer): ControlRecord {
  switch (type) {
    case 'abort':
    case 'commit':
      return parseMarker(type, value);
    case 'leader-change':
      return { type, message: readMessage(LeaderChangeMessage, 0, new Reader(value)) };
    case 'snapshot-header':
      return { type, message: readMessage(SnapshotHeaderRecord, 0, new Reader(value)) };
    case 'snapshot-footer':
      return { type, message: readMessage(SnapshotFooterRecord, 0, new Reader(value)) };
    case 'kraft-version':
      return { type, message: readMessage(KRaftVersionRecord, 0, new Reader(value)) };
    case 'kraft-voters':
      return { type, message: readMessage(VotersRecord, 0, new Reader(value)) };
  }
}

/** Later versions are read as version 0, because they only append fields. */
function parseMarker(type: 'abort' | 'commit', value: Buffer): TransactionMarker {
  if (value.length < 6 || value.readInt16BE(0) < 0) {
    throw new CorruptRecordError('invalid transaction marker');
  }
  return { type, coordinatorEpoch: value.readInt32BE(2) };
}

/** Decodes the records of a batch, including control records and those of internal topics. */
import {
  METADATA_TOPIC,
  OFFSETS_TOPIC,
  type Offset,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../base/ids';
import { GROUP_RECORDS } from '../../group/records';
import { decodeMetadataRecord } from '../../metadata/records/metadata-record';
import * as batch from '../../protocol/records/batch';
import { parseControlRecord } from '../../protocol/records/control';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { storedMessageToBatch } from '../../protocol/records/message-set';
import { type BatchRecord, readRecords } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import type * as Share from '../../share/coordinator/records';
import { type RecordTable, recordCodec } from '../../state-machine/record-codec';
import { hasValidCrc } from '../../storage/segment/batch-header';
import { TRANSACTION_RECORDS } from '../../transaction/records';
import { describeReadError } from './files';

interface RecordContents {
  /** For example `commit` or `OffsetCommit`. Without a type, key and value are bytes. */
  readonly type?: string;
  readonly key: unknown;
  readonly value: unknown;
}

/** A record whose key and value are decoded if the broker itself wrote them. */
export interface DecodedRecord extends RecordContents, Pick<BatchRecord, 'timestamp' | 'headers'> {
  readonly offset: Offset;
}

export interface DecodedBatch {
  /** The records that could be decoded. */
  readonly records: readonly DecodedRecord[];
  /** What is wrong with the batch, such as "has a wrong CRC". The caller adds its position. */
  readonly problem: string | undefined;
}

const CURRENT_MESSAGE_FORMAT = 2;

type Decoder = (record: BatchRecord) => RecordContents;

const keepBytes: Decoder = ({ key, value }) => ({ key, value });

const decodeControlRecord: Decoder = (record) => {
  const { type, ...value } = parseControlRecord(record);
  return { type, key: null, value: 'message' in value ? value.message : value };
};

function createCoordinatorDecoder(table: RecordTable): Decoder {
  const codec = recordCodec(table);
  return (record) => {
    const decoded = codec.decode(record.key, record.value);
    // A newer release can write types of records that this one does not know.
    return decoded.kind === 'record' ? (decoded.record as RecordContents) : keepBytes(record);
  };
}

/** Few logs have records of share groups, so their code loads with the first such record. */
let shareDecoder: Decoder | undefined;
const decodeShareRecord: Decoder = (record) => {
  const { SHARE_RECORDS }: typeof Share = require('../../share/coordinator/records');
  shareDecoder ??= createCoordinatorDecoder(SHARE_RECORDS);
  return shareDecoder(record);
};

const DECODERS_BY_TOPIC: ReadonlyMap<string, Decoder> = new Map([
  [METADATA_TOPIC, ({ value }) => ({ key: null, ...decodeMetadataRecord(value ?? NO_BYTES) })],
  [OFFSETS_TOPIC, createCoordinatorDecoder(GROUP_RECORDS)],
  [TRANSACTIONS_TOPIC, createCoordinatorDecoder(TRANSACTION_RECORDS)],
  [SHARE_STATE_TOPIC, decodeShareRecord],
]);

/** Whether a batch has message format 0 or 1, which Kafka wrote before 0.11 (KIP-98). */
export function isLegacyBatch(bytes: Buffer): boolean {
  return batch.magic(bytes, 0) < CURRENT_MESSAGE_FORMAT;
}

/** Decodes as many records as possible, even with a wrong CRC. Corruption does not throw. */
export function decodeBatch(storedBytes: Buffer, topic: string | undefined): DecodedBatch {
  const records: DecodedRecord[] = [];
  const crcProblem = hasValidCrc(storedBytes, 0, storedBytes.length)
    ? undefined
    : 'has a wrong CRC';
  try {
    const bytes = isLegacyBatch(storedBytes) ? storedMessageToBatch(storedBytes) : storedBytes;
    const decode = selectDecoder(bytes, topic);
    let minOffsetDelta = 0;
    for (const record of readRecords(bytes)) {
      const { offset, offsetDelta, timestamp, headers } = record;
      // A record that is out of order is kept, so that a dump shows it.
      records.push({ offset, timestamp, ...decode(record), headers });
      if (offsetDelta < minOffsetDelta || offsetDelta > batch.lastOffsetDelta(bytes, 0)) {
        throw new CorruptRecordError(`offset ${offset} is out of order`);
      }
      minOffsetDelta = offsetDelta + 1;
    }
  } catch (error) {
    // Bytes with a wrong CRC can make a decoder fail in any way. With a valid CRC,
    // `describeReadError` rethrows the errors that are bugs.
    return { records, problem: crcProblem ?? `has an invalid record: ${describeReadError(error)}` };
  }
  return { records, problem: crcProblem };
}

function selectDecoder(batchBytes: Buffer, topic: string | undefined): Decoder {
  if (batch.isControl(batchBytes, 0)) return decodeControlRecord;
  if (topic === undefined) return keepBytes;
  return DECODERS_BY_TOPIC.get(topic) ?? keepBytes;
}

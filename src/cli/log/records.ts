/** Decodes the records of a batch, including control records and those of internal topics. */
import { METADATA_TOPIC, type Offset } from '../../base/ids';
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
import { problemOf } from './files';

interface Contents {
  /** For example `commit` or `OffsetCommit`. Without a type, key and value are bytes. */
  readonly type?: string;
  readonly key: unknown;
  readonly value: unknown;
}

export interface DecodedRecord extends Contents, Pick<BatchRecord, 'timestamp' | 'headers'> {
  readonly offset: Offset;
}

type Decoder = (record: BatchRecord) => Contents;

const asBytes: Decoder = ({ key, value }) => ({ key, value });

const asControl: Decoder = (record) => {
  const { type, ...value } = parseControlRecord(record);
  return { type, key: null, value: 'message' in value ? value.message : value };
};

function coordinatorDecoder(table: RecordTable): Decoder {
  const codec = recordCodec(table);
  return (record) => {
    const decoded = codec.decode(record.key, record.value);
    return decoded.kind === 'record' ? (decoded.record as Contents) : asBytes(record);
  };
}

/** Every command loads this file, so the code of share groups loads with their first record. */
let shareDecoder: Decoder | undefined;
const asShareState: Decoder = (record) => {
  const { SHARE_RECORDS }: typeof Share = require('../../share/coordinator/records');
  shareDecoder ??= coordinatorDecoder(SHARE_RECORDS);
  return shareDecoder(record);
};

const DECODERS: ReadonlyMap<string, Decoder> = new Map([
  [METADATA_TOPIC, ({ value }) => ({ key: null, ...decodeMetadataRecord(value ?? NO_BYTES) })],
  ['__consumer_offsets', coordinatorDecoder(GROUP_RECORDS)],
  ['__transaction_state', coordinatorDecoder(TRANSACTION_RECORDS)],
  ['__share_group_state', asShareState],
]);

export interface DecodedBatch {
  /** The records that could be decoded. */
  readonly records: readonly DecodedRecord[];
  /** Continues the sentence "The batch …". */
  readonly problem: string | undefined;
}

export function decodeBatch(stored: Buffer, topic: string): DecodedBatch {
  const records: DecodedRecord[] = [];
  const problem = hasValidCrc(stored, 0, stored.length) ? undefined : 'has a wrong CRC';
  try {
    const bytes = batch.magic(stored, 0) < 2 ? storedMessageToBatch(stored) : stored;
    const decode = batch.isControl(bytes, 0) ? asControl : (DECODERS.get(topic) ?? asBytes);
    let least = 0;
    for (const record of readRecords(bytes)) {
      const { offset, offsetDelta, timestamp, headers } = record;
      records.push({ offset, timestamp, ...decode(record), headers });
      if (offsetDelta < least || offsetDelta > batch.lastOffsetDelta(bytes, 0)) {
        throw new CorruptRecordError(`offset ${offset} is out of order`);
      }
      least = offsetDelta + 1;
    }
  } catch (error) {
    return { records, problem: problem ?? `has an invalid record: ${problemOf(error)}` };
  }
  return { records, problem };
}

/** Turns the records of Kafka's coordinators into JSON text. */
import { GROUP_RECORDS } from '../../../../group/records';
import { MalformedFrameError } from '../../../../protocol/errors';
import type { FieldType, Shape, UnknownTag } from '../../../../protocol/schema';
import { SHARE_RECORDS } from '../../../../share/coordinator/records';
import { type RecordTable, recordCodec } from '../../../../state-machine/record-codec';
import { TRANSACTION_RECORDS } from '../../../../transaction/records';
import { bytesAsJson, type Format, FormatError } from './format';

export const DECODERS = {
  groups: decoderOf(GROUP_RECORDS),
  transactions: decoderOf(TRANSACTION_RECORDS),
  shares: decoderOf(SHARE_RECORDS),
};

/** A key starts with the `type` of the record, and a value with its `recordVersion`. */
function decoderOf(table: RecordTable): Format['decode'] {
  const codec = recordCodec(table);
  const decode = (key: Buffer | null, value: Buffer | null) => {
    try {
      return codec.decode(key, value);
    } catch (error) {
      throw error instanceof MalformedFrameError ? new FormatError(error.message) : error;
    }
  };
  return (bytes, recordKey) => {
    const decoded = recordKey === undefined ? decode(bytes, null) : decode(recordKey, bytes);
    if (decoded.kind === 'unknown') {
      throw new FormatError(`the key has the unknown type ${decoded.id}`);
    }
    const { type, key, value, version = 0 } = decoded.record;
    const messages = table[type] as RecordTable[string];
    return recordKey === undefined
      ? `{"type":"${type}",${membersOf(messages.key.shape, key, 0)}}`
      : `{${[`"recordVersion":${version}`, ...membersOf(messages.value.shape, value, version)]}}`;
  };
}

/** The codec gives defaults to the fields that a version lacks. They are not in the record. */
function membersOf(shape: Shape, struct: unknown, version: number): string[] {
  const values = struct as Record<string, unknown> & { unknownTags?: readonly UnknownTag[] };
  const known = Object.entries(shape)
    .filter(([, { spec }]) => spec.versions.first <= version && version <= spec.versions.last)
    .map(([name, { spec }]) => `"${name}":${jsonOf(spec.type, values[name], version)}`);
  const unknown = values.unknownTags?.map(({ tag, bytes }) => `"$tag${tag}":${bytesAsJson(bytes)}`);
  return known.concat(unknown ?? []);
}

function jsonOf(type: FieldType, value: unknown, version: number): string {
  if (value === null) return 'null';
  if (type.kind === 'struct') return `{${membersOf(type.shape, value, version)}}`;
  if (type.kind === 'bytes') return bytesAsJson(value as Uint8Array);
  if (type.kind !== 'array') return typeof value === 'string' ? JSON.stringify(value) : `${value}`;
  return `[${(value as unknown[]).map((item) => jsonOf(type.element, item, version))}]`;
}

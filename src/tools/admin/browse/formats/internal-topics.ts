/**
 * Turns the records of Kafka's internal topics into JSON text, with the record definitions of the
 * coordinators. It writes the text itself, because `JSON.stringify` cannot write 64-bit integers.
 */
import { invariant } from '../../../../base/invariant';
import { GROUP_RECORDS } from '../../../../group/records';
import { MalformedFrameError } from '../../../../protocol/errors';
import type { FieldType, Shape, UnknownTag } from '../../../../protocol/schema';
import { SHARE_RECORDS } from '../../../../share/coordinator/records';
import { type RecordTable, recordCodec } from '../../../../state-machine/record-codec';
import { TRANSACTION_RECORDS } from '../../../../transaction/records';
import { type Format, FormatError, formatBytes } from './format';

type Struct = Record<string, unknown> & { unknownTags?: readonly UnknownTag[] };

/** Keys have only one version. */
const KEY_VERSION = 0;

/** The decoders for `__consumer_offsets`, `__transaction_state` and `__share_group_state`. */
export const DECODERS = {
  groups: createDecoder(GROUP_RECORDS),
  transactions: createDecoder(TRANSACTION_RECORDS),
  shares: createDecoder(SHARE_RECORDS),
};

/** The JSON of a key starts with the record's `type`, that of a value with its `recordVersion`. */
function createDecoder(table: RecordTable): Format['decode'] {
  const codec = recordCodec(table);
  const decode = (key: Buffer | null, value: Buffer | null) => {
    try {
      return codec.decode(key, value);
    } catch (error) {
      throw error instanceof MalformedFrameError ? new FormatError(error.message) : error;
    }
  };

  return (bytes, { isKey, recordKey }) => {
    // The codec reads whole records, so a key on its own is decoded as a tombstone.
    const result = isKey ? decode(bytes, null) : decode(recordKey, bytes);
    if (result.kind === 'unknown') {
      throw new FormatError(`the key has the unknown type ${result.id}`);
    }

    const { type, key, value, version = 0 } = result.record;
    const definition = table[type];
    invariant(definition, 'a codec decodes only the record types of its table');
    const members = isKey
      ? [`"type":"${type}"`, ...formatMembers(definition.key.shape, key, KEY_VERSION)]
      : [`"recordVersion":${version}`, ...formatMembers(definition.value.shape, value, version)];
    return `{${members.join(',')}}`;
  };
}

/** Returns `"name":value` for each field of a struct that the codec has decoded with `shape`. */
function formatMembers(shape: Shape, struct: unknown, version: number): string[] {
  const values = struct as Struct;
  const members: string[] = [];
  for (const [name, { spec }] of Object.entries(shape)) {
    // The codec gives defaults to the fields that a version lacks. They are not in the record.
    if (version < spec.versions.first || version > spec.versions.last) continue;
    members.push(`"${name}":${formatValue(spec.type, values[name], version)}`);
  }
  for (const { tag, bytes } of values.unknownTags ?? []) {
    members.push(`"$tag${tag}":${formatBytes(bytes)}`);
  }
  return members;
}

/** The casts hold because the codec has decoded `value` according to `type`. */
function formatValue(type: FieldType, value: unknown, version: number): string {
  if (value === null) return 'null';
  switch (type.kind) {
    case 'struct':
      return `{${formatMembers(type.shape, value, version).join(',')}}`;
    case 'bytes':
      return formatBytes(value as Uint8Array);
    case 'array': {
      const items = (value as unknown[]).map((item) => formatValue(type.element, item, version));
      return `[${items.join(',')}]`;
    }
    default:
      return typeof value === 'string' ? JSON.stringify(value) : String(value);
  }
}

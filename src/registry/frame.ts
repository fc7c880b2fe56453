/** How a record names its schema, in the format of Confluent's serializers. */
import { uuidText } from '../base/uuid-text';

const ID_PREFIX_BYTES = 5;
const GUID_PREFIX_BYTES = 17;

export interface Frame {
  /** The id of the schema, or its GUID. */
  readonly id: number | string;
  /** What a format decodes. */
  readonly payload: Buffer;
}

/**
 * Undefined if the key or value names no schema. The opposite proves little, because the number 7
 * as a Long also starts with a zero: only a successful decoding does.
 */
export function framed(
  bytes: Buffer | null,
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
  part: 'key' | 'value',
): Frame | undefined {
  if (bytes === null) return undefined;
  const header = headers.filter(({ key }) => key === `__${part}_schema_id`).at(-1)?.value;
  if (!header) return prefixed(bytes);
  const frame = prefixed(header);
  // The header also has the path to the message of Protobuf.
  return frame && { id: frame.id, payload: Buffer.concat([frame.payload, bytes]) };

  function prefixed(start: Buffer): Frame | undefined {
    if (start[0] === 0 && start.length >= ID_PREFIX_BYTES && start.readInt32BE(1) > 0) {
      return { id: start.readInt32BE(1), payload: start.subarray(ID_PREFIX_BYTES) };
    }
    // Serializers write a GUID only into a header.
    if (start !== header || start[0] !== 1 || start.length < GUID_PREFIX_BYTES) return undefined;
    const id = uuidText(start.subarray(1, GUID_PREFIX_BYTES));
    return { id, payload: start.subarray(GUID_PREFIX_BYTES) };
  }
}

export function withSchemaId(id: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(ID_PREFIX_BYTES), payload]);
  bytes.writeInt32BE(id, 1);
  return bytes;
}

/** Confluent's wire format: the schema id in front of a payload, or in a header. */
import { formatUuid } from '../../base/format-uuid';

const ID_PREFIX_BYTES = 5;
const GUID_PREFIX_BYTES = 17;

export const PARTS = ['key', 'value'] as const;
export type Part = (typeof PARTS)[number];

/** With this header, the bytes of the part have no prefix. */
export const schemaHeaderOf = (part: Part): string => `__${part}_schema_id`;

export interface Frame {
  /** The id of the schema, or its GUID. */
  readonly id: number | string;
  /** What a format decodes. */
  readonly payload: Buffer;
}

/**
 * Undefined if the key or value has no schema id. A result can be a false positive, because the
 * Long 7 also starts with a zero byte. Only successful decoding confirms it.
 */
export function framed(
  bytes: Buffer | null,
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
  part: Part,
): Frame | undefined {
  if (bytes === null) return undefined;
  const header = headers.filter(({ key }) => key === schemaHeaderOf(part)).at(-1)?.value;
  if (!header) return readId(bytes);
  // Serializers write a GUID only into a header.
  const frame = readId(header) ?? readGuid(header);
  // The header also has the path to the message of Protobuf.
  return frame && { id: frame.id, payload: Buffer.concat([frame.payload, bytes]) };
}

function readId(bytes: Buffer): Frame | undefined {
  const id = bytes[0] === 0 && bytes.length >= ID_PREFIX_BYTES ? bytes.readInt32BE(1) : 0;
  return id > 0 ? { id, payload: bytes.subarray(ID_PREFIX_BYTES) } : undefined;
}

function readGuid(bytes: Buffer): Frame | undefined {
  if (bytes[0] !== 1 || bytes.length < GUID_PREFIX_BYTES) return undefined;
  const id = formatUuid(bytes.subarray(1, GUID_PREFIX_BYTES));
  return { id, payload: bytes.subarray(GUID_PREFIX_BYTES) };
}

export function withSchemaId(id: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(ID_PREFIX_BYTES), payload]);
  bytes.writeInt32BE(id, 1);
  return bytes;
}

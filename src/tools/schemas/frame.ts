/**
 * Confluent's wire format, which ties a key or a value to its schema. A magic byte is followed by
 * the schema's 4-byte id or 16-byte GUID. That prefix precedes the payload, or is in a header.
 */
import { formatUuid } from '../../base/format-uuid';

const ID_MAGIC = 0;
const GUID_MAGIC = 1;
const MAGIC_BYTES = 1;
const ID_PREFIX_BYTES = MAGIC_BYTES + 4;
const GUID_PREFIX_BYTES = MAGIC_BYTES + 16;

/** The parts of a record that can have a schema. */
export const PARTS = ['key', 'value'] as const;
export type Part = (typeof PARTS)[number];

/** The numeric id of a schema, or its GUID. */
export type SchemaId = number | string;

/** A key or a value, split into the id of its schema and the bytes that the schema describes. */
export interface Frame {
  readonly id: SchemaId;
  readonly payload: Buffer;
}

interface Header {
  readonly key: string;
  readonly value: Buffer | null;
}

/**
 * Finds the schema id of a key or a value. Returns undefined if it has none. A result can be a
 * false positive, because a binary number may also start with a zero byte. Only decoding tells.
 */
export function parseFrame(
  bytes: Buffer | null,
  headers: readonly Header[],
  part: Part,
): Frame | undefined {
  if (bytes === null) return undefined;
  const headerName = getSchemaHeaderName(part);
  // If a header is repeated, the last one counts, as with `lastHeader` in Kafka's Java client.
  const headerValue = headers.filter(({ key }) => key === headerName).at(-1)?.value;
  // Serializers write a GUID only into a header.
  if (!headerValue) return readIdPrefix(bytes);

  const prefix = readIdPrefix(headerValue) ?? readGuidPrefix(headerValue);
  if (prefix === undefined) return undefined;
  // For Protobuf, the rest of the header has the message indexes, with which a payload starts.
  return { id: prefix.id, payload: Buffer.concat([prefix.payload, bytes]) };
}

/** Returns a copy of the payload with the prefix for a schema id. */
export function prependSchemaId(id: number, payload: Uint8Array): Buffer {
  const prefix = Buffer.alloc(ID_PREFIX_BYTES);
  prefix.writeUInt8(ID_MAGIC);
  prefix.writeInt32BE(id, MAGIC_BYTES);
  return Buffer.concat([prefix, payload]);
}

/** Returns the name of the header that can hold the prefix of a key or a value. */
export function getSchemaHeaderName(part: Part): string {
  return `__${part}_schema_id`;
}

function readIdPrefix(bytes: Buffer): Frame | undefined {
  if (bytes[0] !== ID_MAGIC || bytes.length < ID_PREFIX_BYTES) return undefined;
  const id = bytes.readInt32BE(MAGIC_BYTES);
  // Registries count ids from 1, so anything lower is other binary data.
  return id > 0 ? { id, payload: bytes.subarray(ID_PREFIX_BYTES) } : undefined;
}

function readGuidPrefix(bytes: Buffer): Frame | undefined {
  if (bytes[0] !== GUID_MAGIC || bytes.length < GUID_PREFIX_BYTES) return undefined;
  const id = formatUuid(bytes.subarray(MAGIC_BYTES, GUID_PREFIX_BYTES));
  return { id, payload: bytes.subarray(GUID_PREFIX_BYTES) };
}

/**
 * Finds the schema reference that Confluent's serializers add to a key or value. It consists of a
 * magic byte and either a 4-byte id or a 16-byte GUID, followed by message indexes for Protobuf. It
 * is at the start of the payload, or else in a header.
 */
import { fromBase64 } from './bytes';
import type { KeyOrValue, RecordDetail, RecordHeader } from './types';

const ID_MAGIC_BYTE = 0;
const ID_PREFIX_BYTES = 5;
const GUID_PREFIX_BYTES = 17;
/** How much of a payload to decode to get its prefix. Base64 requires a multiple of 4. */
const LEADING_BASE64_CHARACTERS = 400;

/** Returns the name of the header that can hold the schema reference. */
export function getSchemaHeaderName(source: KeyOrValue): string {
  return `__${source}_schema_id`;
}

/** Guesses, without a registry, whether a key or value of unknown format refers to a schema. */
export function mayReferToSchema(detail: RecordDetail, source: KeyOrValue): boolean {
  const payload = detail[source];
  if (payload === null || payload.format !== undefined) return false;
  if (findSchemaHeader(detail, source) !== undefined) return true;

  const bytes = readLeadingBytes(detail, source);
  if (bytes.length < ID_PREFIX_BYTES || bytes[0] !== ID_MAGIC_BYTE) return false;
  // An id of 0 suggests ordinary data that starts with zeros, such as a small 64-bit integer.
  const idBytes = bytes.subarray(1, ID_PREFIX_BYTES);
  return idBytes.some((byte) => byte !== 0);
}

/** Returns the first bytes after the id or GUID, for a key or value that has a schema. */
export function readBytesAfterSchemaId(detail: RecordDetail, source: KeyOrValue): Uint8Array {
  const hasNumericId = typeof detail[source]?.schema?.id === 'number';
  const prefixBytes = hasNumericId ? ID_PREFIX_BYTES : GUID_PREFIX_BYTES;
  return readLeadingBytes(detail, source).subarray(prefixBytes);
}

function findSchemaHeader(detail: RecordDetail, source: KeyOrValue): RecordHeader | undefined {
  return detail.headers.findLast(({ key }) => key === getSchemaHeaderName(source));
}

/** Returns the start of the schema header, or else of the payload. Null has no bytes. */
function readLeadingBytes(detail: RecordDetail, source: KeyOrValue): Uint8Array {
  const payload = findSchemaHeader(detail, source)?.value ?? detail[source];
  return fromBase64(payload?.base64.slice(0, LEADING_BASE64_CHARACTERS) ?? '');
}

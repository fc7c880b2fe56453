/** Verifies the CRC-32 (not CRC-32C) of batches with magic 0 or 1, which old segments contain. */
import { crc32 } from 'node:zlib';

const CRC = 12;
const CHECKED = 16;

/** Whether the stored checksum of the batch at `position` is correct. */
export function hasValidLegacyCrc(buffer: Buffer, position: number, size: number): boolean {
  const stored = buffer.readUInt32BE(position + CRC);
  return stored === crc32(buffer.subarray(position + CHECKED, position + size));
}

/** gzip (RFC 1952), with Node's zlib. */
import { constants, gunzipSync, gzipSync } from 'node:zlib';
import { asBuffer } from '../bytes';
import {
  CorruptRecordError,
  checkEmptyStreamCount,
  DecompressionLimitError,
} from '../corrupt-record-error';
import { trackGarbage } from './garbage';

/** The maximum compression ratio of deflate. */
const MAX_RATIO = 1032;
const MIN_CHUNK = 16 * 1024;
/** The trailer of an empty member, and the start of the next member. */
const AFTER_EMPTY_MEMBER = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 0x1f, 0x8b, 0x08]);

/** Levels 1 to 9, or -1 for zlib's default, which is also Kafka's. */
export function compressGzip(bytes: Uint8Array, level = constants.Z_DEFAULT_COMPRESSION): Buffer {
  return gzipSync(bytes, { level });
}

/** Decompresses all gzip members. Other bytes at the end are ignored if the first is zero. */
export function decompressGzip(bytes: Uint8Array, limitBytes: number): Buffer {
  const content = gunzip(bytes, limitBytes);
  checkEmptyStreamCount(countEmptyMembers(asBuffer(bytes), content));
  return content;
}

function gunzip(bytes: Uint8Array, limitBytes: number): Buffer {
  try {
    const chunkSize = Math.max(Math.min(claimedSize(bytes), limitBytes) + 1, MIN_CHUNK);
    // If the output filled the chunk exactly, zlib would allocate a second one.
    const content = gunzipSync(bytes, { maxOutputLength: limitBytes, chunkSize });
    trackGarbage(content.length);
    return content;
  } catch (error) {
    // The decoder may have written up to the limit.
    trackGarbage(limitBytes);
    const code = (error as NodeJS.ErrnoException).code;
    if (code === 'ERR_BUFFER_TOO_LARGE') throw new DecompressionLimitError(limitBytes);
    throw new CorruptRecordError(`gzip: ${(error as Error).message}`);
  }
}

/**
 * zlib does not say where the members end, so this searches for the empty ones. A stored block can
 * have the same bytes, which are then in the content too.
 */
function countEmptyMembers(bytes: Buffer, content: Buffer): number {
  const count = countMatches(bytes);
  return count === 0 ? 0 : count - countMatches(content);
}

function countMatches(bytes: Buffer): number {
  let count = 0;
  let at = bytes.indexOf(AFTER_EMPTY_MEMBER);
  while (at >= 0) {
    count += 1;
    at = bytes.indexOf(AFTER_EMPTY_MEMBER, at + 1);
  }
  return count;
}

/** The decompressed size according to the trailer, if it is possible. It avoids reallocation. */
function claimedSize(bytes: Uint8Array): number {
  const end = bytes.length;
  const claimed =
    (bytes[end - 1] ?? 0) * 0x1000000 +
    (((bytes[end - 2] ?? 0) << 16) | ((bytes[end - 3] ?? 0) << 8) | (bytes[end - 4] ?? 0));
  return claimed > end * MAX_RATIO ? 0 : claimed;
}

/** Compresses and decompresses the records of a batch with any of Kafka's compression types. */
import type { CompressionType } from '../batch';
import { collectIfDue, trackGarbage } from './garbage';
import { compressGzip, decompressGzip } from './gzip';
import { compressLz4, decompressLz4 } from './lz4';
import { compressSnappy, decompressSnappy } from './snappy';
import { compressZstd, decompressZstd } from './zstd';

/** The limit for the decompressed size of a batch in a log. Kafka has no such limit. */
export const DEFAULT_DECOMPRESSED_LIMIT_BYTES = 128 * 1024 * 1024;

/**
 * Decompresses records. Throws `DecompressionLimitError` before it allocates more than
 * `limitBytes`, and `CorruptRecordError` if the bytes are invalid.
 */
export function decompress(
  compression: Exclude<CompressionType, 'none'>,
  bytes: Uint8Array,
  limitBytes: number,
): Buffer {
  collectIfDue('minor');
  // A decoder that fails may have written up to the limit.
  let writtenBytes = limitBytes;
  try {
    const decompressed = decompressWith(compression, bytes, limitBytes);
    writtenBytes = decompressed.length;
    return decompressed;
  } finally {
    trackGarbage(writtenBytes);
  }
}

function decompressWith(
  compression: Exclude<CompressionType, 'none'>,
  bytes: Uint8Array,
  limitBytes: number,
): Buffer {
  switch (compression) {
    case 'gzip':
      return decompressGzip(bytes, limitBytes);
    case 'snappy':
      return decompressSnappy(bytes, limitBytes);
    case 'lz4':
      return decompressLz4(bytes, limitBytes);
    case 'zstd':
      return decompressZstd(bytes, limitBytes);
  }
}

/** `level` is Kafka's `compression.*.level`, with the same default. Snappy has no levels. */
export function compress(
  compression: Exclude<CompressionType, 'none'>,
  bytes: Uint8Array,
  level?: number,
): Buffer {
  switch (compression) {
    case 'gzip':
      return compressGzip(bytes, level);
    case 'snappy':
      return compressSnappy(bytes);
    case 'lz4':
      return compressLz4(bytes, level);
    case 'zstd':
      return compressZstd(bytes, level);
  }
}

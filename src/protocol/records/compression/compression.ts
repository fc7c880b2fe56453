/** Compresses and decompresses the records of a batch with any of Kafka's compression types. */
import type { CompressionType } from '../batch';
import { collectIfDue } from './garbage';
import { compressGzip, decompressGzip } from './gzip';
import { compressLz4, decompressLz4 } from './lz4';
import { compressSnappy, decompressSnappy } from './snappy';
import { keepDecompressed } from './wasm-codecs';
import { compressZstd, decompressZstd } from './zstd';

/** The limit for the decompressed size of a batch in a log. Kafka has no such limit. */
export const DEFAULT_DECOMPRESSED_LIMIT_BYTES = 128 * 1024 * 1024;

/**
 * Decompresses records. Throws `DecompressionLimitError` as soon as they exceed `limitBytes`,
 * `CorruptRecordError` if the bytes are invalid, and `CodecUnavailableError` if loading fails.
 */
export function decompress(
  compression: Exclude<CompressionType, 'none'>,
  bytes: Uint8Array,
  limitBytes: number,
): Buffer {
  return keepDecompressed(decompressTemporarily(compression, bytes, limitBytes));
}

/**
 * Like `decompress`, but the result is valid only until this thread uses the same codec again.
 * That saves a buffer, whose garbage collection costs more than decompressing lz4.
 */
export function decompressTemporarily(
  compression: Exclude<CompressionType, 'none'>,
  bytes: Uint8Array,
  limitBytes: number,
): Buffer {
  collectIfDue('minor');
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

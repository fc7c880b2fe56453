/** The errors for records that cannot be read. */
import {
  asError,
  errorMessage,
  isOutOfDescriptors,
  systemErrorCode,
} from '../../base/system-error';

/** The bytes are not valid records. */
export class CorruptRecordError extends Error {
  override readonly name: string = 'CorruptRecordError';
}

/** Decompression was stopped because the result would exceed the limit. */
export class DecompressionLimitError extends CorruptRecordError {
  override readonly name = 'DecompressionLimitError';

  constructor(readonly limitBytes: number) {
    super(`the records decompress to more than ${limitBytes} bytes`);
  }
}

/** A record in a compressed batch exceeds `max.decompressed.message.bytes`. */
export class RecordTooLargeError extends CorruptRecordError {
  override readonly name = 'RecordTooLargeError';

  constructor(sizeInBytes: number, limitBytes: number) {
    super(`a record has ${sizeInBytes} bytes, and max.decompressed.message.bytes is ${limitBytes}`);
  }
}

/** The codec of the records, which may well be valid, cannot be loaded at the moment. */
export class CodecUnavailableError extends Error {
  override readonly name = 'CodecUnavailableError';

  /** `fix` says what the user can change. */
  constructor(
    codec: string,
    cause: unknown,
    readonly fix: string,
  ) {
    // An error loses its code between threads, but a plain object keeps it.
    const options = { cause: { code: systemErrorCode(cause) } };
    super(`${codec} is not available: ${errorMessage(cause)}`, options);
  }
}

/** Whether too many files were open to load a codec. The error may be from another thread. */
export const isCodecOutOfDescriptors = (error: unknown): boolean =>
  isOutOfDescriptors(asError(error).cause);

/**
 * Each block or frame costs an object and a call to the decoder, even if it is empty. So their
 * number is limited too: throws beyond 1,024 and one more for each KiB of `limitBytes`.
 */
export function checkBlockCount(count: number, limitBytes: number): void {
  if (count > 1024 + limitBytes / 1024) throw new DecompressionLimitError(limitBytes);
}

/**
 * Java's decoders for gzip and snappy call themselves to skip an empty stream. A few thousand such
 * streams overflow the stack of Kafka, and of a consumer.
 */
export function checkEmptyStreamCount(count: number): void {
  if (count > 500) throw new CorruptRecordError('too many concatenated streams are empty');
}

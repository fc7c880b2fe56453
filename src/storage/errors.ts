/** The errors that storage throws. A batch that is rejected is not an error, see `AppendResult`. */
import { OperatorError } from '../base/operator-error';
import { isOutOfDescriptors } from '../base/system-error';

/**
 * A log directory failed or was already offline. Clients get KAFKA_STORAGE_ERROR. The directory
 * stays offline until the next startup, except after a TooManyOpenFilesError.
 */
export class StorageError extends OperatorError {
  override readonly name = 'StorageError';
}

/** The call failed because no more files can be opened. It changed nothing and can be retried. */
export class TooManyOpenFilesError extends StorageError {}

export const isTooManyOpenFiles = (error: unknown): boolean =>
  error instanceof TooManyOpenFilesError || isOutOfDescriptors(error);

/** For callers that need not react: the directory has logged its failure and is offline. */
export function ignoreStorageError(error: unknown): void {
  if (!(error instanceof StorageError)) throw error;
}

/** A log is corrupt in a way that recovery must not repair on its own. */
export class CorruptLogError extends OperatorError {
  override readonly name = 'CorruptLogError';
}

/** Fetched batches do not continue at the end of the follower's log. Nothing was appended. */
export class OffsetsOutOfOrderError extends Error {
  override readonly name = 'OffsetsOutOfOrderError';
}

/** The log was truncated, closed or is no longer compacted, or the broker is stopping. */
export class CleaningAbortedError extends Error {
  override readonly name = 'CleaningAbortedError';
}

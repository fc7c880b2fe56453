/** Distinguishes the expected errors of helpers from those that indicate a bug in ottla. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import { ChannelError } from '../../client/channel';
import { ApiError, Errors } from '../../protocol/errors';
import { NotFoundError } from '../../tools/admin/cluster-client';

/** With these errors, the broker rejects the input regardless of its state. */
const INVALID_INPUT_CODES: readonly number[] = [
  Errors.INVALID_TOPIC_EXCEPTION,
  Errors.INVALID_CONFIG,
  Errors.INVALID_PARTITIONS,
  Errors.INVALID_REQUEST,
  Errors.INVALID_RECORD,
  Errors.INVALID_TIMESTAMP,
  Errors.MESSAGE_TOO_LARGE,
];

/** Whether the caller's input is at fault, according to a helper or to the broker behind it. */
export function isInvalidArgument(error: unknown): boolean {
  if (error instanceof OperatorError) return isInvalidArgument(error.cause);
  if (error instanceof ApiError) return INVALID_INPUT_CODES.includes(error.code);
  return error instanceof ArgumentError;
}

/** Whether the cluster has rejected the operation, or cannot perform it in its current state. */
export function isClusterFailure(error: unknown): error is Error {
  return (
    error instanceof OperatorError ||
    error instanceof ApiError ||
    error instanceof ChannelError ||
    error instanceof NotFoundError
  );
}

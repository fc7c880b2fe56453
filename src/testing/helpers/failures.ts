/** Distinguishes the expected errors of helpers from those that indicate a bug in ottla. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import { ChannelError } from '../../client/channel';
import { ApiError, Errors } from '../../protocol/errors';
import { NotFoundError } from '../../tools/admin/cluster-client';

/** With these errors, the broker rejects the input regardless of its state. */
const INVALID_INPUT: readonly number[] = [
  Errors.INVALID_TOPIC_EXCEPTION,
  Errors.INVALID_CONFIG,
  Errors.INVALID_PARTITIONS,
  Errors.INVALID_REQUEST,
  Errors.INVALID_RECORD,
  Errors.INVALID_TIMESTAMP,
  Errors.MESSAGE_TOO_LARGE,
];

export function isInvalidArgument(error: unknown): boolean {
  if (error instanceof OperatorError) return isInvalidArgument(error.cause);
  return error instanceof ApiError
    ? INVALID_INPUT.includes(error.code)
    : error instanceof ArgumentError;
}

/** The cluster rejected the operation, or cannot perform it in its current state. */
export const isClusterFailure = (error: unknown): error is Error =>
  error instanceof OperatorError ||
  error instanceof ApiError ||
  error instanceof ChannelError ||
  error instanceof NotFoundError;

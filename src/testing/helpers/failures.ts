/** Tells the errors that a helper is expected to have from those that show a bug in ottla. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import { ChannelError } from '../../client/channel';
import { ApiError, Errors } from '../../protocol/errors';
import { NotFoundError } from '../../tools/admin/cluster-client';

/** With these errors, the broker rejects what it was given, whatever its state is. */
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

/** The cluster has refused something, or it cannot do it in its present state. */
export const isClusterFailure = (error: unknown): error is Error =>
  error instanceof OperatorError ||
  error instanceof ApiError ||
  error instanceof ChannelError ||
  error instanceof NotFoundError;

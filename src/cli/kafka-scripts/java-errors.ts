/** What Kafka's Java client would call an error. Some tools print that on standard output. */
import { errorMessage } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { ApiError, Errors, errorName } from '../../protocol/errors';
import { isTemporary, ResponseError } from '../../tools/admin/cluster-client';

/** A tool cannot do what it was asked to. The message is that of the original. */
export class ToolError extends Error {
  override readonly name = 'ToolError';
}

/** The Java client uses these if the response has only an error code. */
const DEFAULT_MESSAGES: Readonly<Record<number, string>> = {
  [Errors.UNKNOWN_TOPIC_OR_PARTITION]: 'This server does not host this topic-partition.',
  [Errors.TOPIC_AUTHORIZATION_FAILED]: 'Topic authorization failed.',
  [Errors.GROUP_AUTHORIZATION_FAILED]: 'Group authorization failed.',
  [Errors.CLUSTER_AUTHORIZATION_FAILED]: 'Cluster authorization failed.',
  [Errors.INVALID_GROUP_ID]: 'The group id is invalid.',
  [Errors.GROUP_ID_NOT_FOUND]: 'The group id does not exist.',
  [Errors.NON_EMPTY_GROUP]: 'The group is not empty.',
  [Errors.GROUP_SUBSCRIBED_TO_TOPIC]:
    'Deleting offsets of a topic is forbidden while the consumer group is ' +
    'actively subscribed to it.',
  [Errors.TOPIC_DELETION_DISABLED]: 'Topic deletion is disabled.',
};

/** The error in a part of a response, if it has one. */
export function errorIn(part: { errorCode: number; errorMessage?: string | null } | undefined) {
  if (part === undefined || part.errorCode === Errors.NONE) return undefined;
  return new ResponseError(part.errorCode, 'the cluster', part.errorMessage || undefined);
}

/** What `getMessage()` of the exception returns. `call` is the method of Java's `Admin`. */
export function javaMessage(error: unknown, call: string): string {
  if (error instanceof ResponseError) {
    return error.brokerMessage ?? DEFAULT_MESSAGES[error.code] ?? error.message;
  }
  if (isTemporary(error)) return `Timed out waiting for a node assignment. Call: ${call}`;
  const isRefused = error instanceof ChannelError && error.failure === 'unauthenticated';
  return errorMessage(isRefused ? error.cause : error);
}

/** What `toString()` of the exception returns: its class, and then its message. */
export const javaException = (error: unknown, call: string): string =>
  `org.apache.kafka.common.errors.${javaClass(error)}Exception: ${javaMessage(error, call)}`;

/** Nearly all classes are named after their error code. */
function javaClass(error: unknown): string {
  if (!(error instanceof ApiError)) return isTemporary(error) ? 'Timeout' : 'SaslAuthentication';
  if (error.code === Errors.NON_EMPTY_GROUP) return 'GroupNotEmpty';
  return errorName(error.code)
    .replace(/_(FAILED|EXCEPTION)$/, '')
    .replace(/([A-Z])([A-Z]*)_?/g, (_word, first, rest) => first + rest.toLowerCase());
}

/**
 * Formats errors as exceptions of Kafka's Java client. Some of Kafka's scripts print exceptions on
 * standard output, where users' shell scripts can search for them.
 */
import { errorMessage } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { ApiError, Errors, errorName, UNKNOWN_TOPIC_MESSAGE } from '../../protocol/errors';
import { isRetriableError, ResponseError } from '../../tools/admin/cluster-client';

/** A tool cannot do its work. Some tools also print the message on standard output. */
export class ToolError extends Error {
  override readonly name = 'ToolError';
}

/** The Java package of Kafka's exceptions. */
export const ERRORS_PACKAGE = 'org.apache.kafka.common.errors';

/** The messages for responses that have only an error code. */
const DEFAULT_MESSAGES: Readonly<Partial<Record<number, string>>> = {
  [Errors.UNKNOWN_TOPIC_OR_PARTITION]: UNKNOWN_TOPIC_MESSAGE,
  [Errors.TOPIC_AUTHORIZATION_FAILED]: 'Topic authorization failed.',
  [Errors.GROUP_AUTHORIZATION_FAILED]: 'Group authorization failed.',
  [Errors.CLUSTER_AUTHORIZATION_FAILED]: 'Cluster authorization failed.',
  [Errors.INVALID_GROUP_ID]: 'The group id is invalid.',
  [Errors.GROUP_ID_NOT_FOUND]: 'The group id does not exist.',
  [Errors.NON_EMPTY_GROUP]: 'The group is not empty.',
  [Errors.GROUP_SUBSCRIBED_TO_TOPIC]: 'The group still reads this topic. Stop its members first.',
  [Errors.TOPIC_DELETION_DISABLED]: 'Topic deletion is disabled.',
};

/** The part of a response that concerns one topic, partition or feature. */
interface ItemResult {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}

/** Returns the error that a part of a response reports, or undefined if it reports none. */
export function extractError(result: ItemResult | undefined): ResponseError | undefined {
  if (result === undefined || result.errorCode === Errors.NONE) return undefined;
  return new ResponseError(result.errorCode, 'the cluster', result.errorMessage || undefined);
}

/**
 * Returns the message of the exception, without its class. `adminCall` is the method of Java's
 * `Admin` that failed. Only the message of a timeout contains it.
 */
export function formatJavaMessage(error: unknown, adminCall = ''): string {
  if (error instanceof ResponseError) {
    return error.brokerMessage ?? DEFAULT_MESSAGES[error.code] ?? error.message;
  }
  // Shell scripts recognize an unreachable cluster by this sentence.
  if (isRetriableError(error)) return `Timed out waiting for a node assignment. Call: ${adminCall}`;

  const isLoginFailure = error instanceof ChannelError && error.failure === 'unauthenticated';
  return errorMessage(isLoginFailure ? error.cause : error);
}

/** Returns what `toString()` of Java's exception would: its class, and then its message. */
export function formatJavaException(error: unknown, adminCall?: string): string {
  return `${ERRORS_PACKAGE}.${getExceptionClass(error)}: ${formatJavaMessage(error, adminCall)}`;
}

/** Like `formatJavaException`, where Kafka does not unwrap the exception of `Future.get()`. */
export function formatExecutionException(error: unknown, adminCall: string): string {
  return `java.util.concurrent.ExecutionException: ${formatJavaException(error, adminCall)}`;
}

function getExceptionClass(error: unknown): string {
  if (!(error instanceof ApiError)) {
    // No broker responded: retriable failures end in a timeout. All others get the class of the
    // usual one, a failed login, and only their message tells them apart.
    return isRetriableError(error) ? 'TimeoutException' : 'SaslAuthenticationException';
  }
  if (error.code === Errors.NON_EMPTY_GROUP) return 'GroupNotEmptyException';

  // Nearly all classes are named after their code: TOPIC_AUTHORIZATION_FAILED becomes
  // TopicAuthorizationException.
  const baseName = errorName(error.code).replace(/_(FAILED|EXCEPTION)$/, '');
  const words = baseName.split('_').map((word) => word.charAt(0) + word.slice(1).toLowerCase());
  return `${words.join('')}Exception`;
}

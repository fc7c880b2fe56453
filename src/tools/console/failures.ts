/** Turns the errors of all endpoints into a status, Kafka's name for the error, and a remedy. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import { asError } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { WorkerLostError } from '../../platform/workers/worker-lost-error';
import { ApiError, type ErrorName, errorName, isRetriable } from '../../protocol/errors';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { NotFoundError } from '../admin/cluster-client';
import { HttpError } from '../http/types';

/** The body of every response whose status is not 200. */
export interface Failure {
  readonly error: string;
  readonly kafkaError?: ErrorName;
}

const NEEDS_ACL =
  'Add an ACL that allows this to the user of the console. The console of a broker uses the ' +
  'user with which that broker connects to the others.';
const REMEDIES: Readonly<Partial<Record<ErrorName, string>>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'Check the name, or create the topic.',
  TOPIC_ALREADY_EXISTS: 'Choose another name, or delete that topic first.',
  INVALID_TOPIC_EXCEPTION: "Use at most 249 letters, digits, '.', '_' and '-'.",
  INVALID_REPLICATION_FACTOR: 'Use no more replicas than there are running brokers.',
  MESSAGE_TOO_LARGE: 'Send less data, or raise max.message.bytes of the topic.',
  NOT_ENOUGH_REPLICAS: 'Start the missing brokers, or lower min.insync.replicas.',
  GROUP_ID_NOT_FOUND: 'Check the name of the group.',
  NON_EMPTY_GROUP: 'Stop the members of the group first.',
  GROUP_SUBSCRIBED_TO_TOPIC: 'Stop the members of the group first.',
  TOPIC_AUTHORIZATION_FAILED: NEEDS_ACL,
  GROUP_AUTHORIZATION_FAILED: NEEDS_ACL,
  CLUSTER_AUTHORIZATION_FAILED: NEEDS_ACL,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: NEEDS_ACL,
};
const TRY_AGAIN = 'Check that the nodes are running, and try again.';

/** Undefined if the error is a bug. Status 401 and 403 are only for the token and the origin. */
export function httpErrorOf(error: unknown): HttpError | undefined {
  if (error instanceof HttpError) return error;
  if (error instanceof ApiError) {
    const kafkaError = errorName(error.code);
    const isMissing = /^UNKNOWN_TOPIC|NOT_FOUND$/.test(kafkaError);
    const status = isMissing ? 404 : isRetriable(error.code) ? 503 : 409;
    const remedy = REMEDIES[kafkaError] ?? (status === 503 ? TRY_AGAIN : undefined);
    return new HttpError(status, sentences(error, remedy), {}, { kafkaError });
  }
  if (error instanceof ChannelError) {
    const remedy = error.failure === 'unsupported' ? undefined : TRY_AGAIN;
    return new HttpError(remedy === undefined ? 409 : 503, sentences(error, remedy));
  }
  // The broker terminates its workers when it stops, even during a search.
  if (asError(error).name === 'AbortError' || error instanceof WorkerLostError) {
    return new HttpError(503, `The request was stopped. ${TRY_AGAIN}`);
  }
  if (error instanceof NotFoundError) return new HttpError(404, sentences(error));
  if (error instanceof ArgumentError) return new HttpError(400, error.message);
  const isExpected = error instanceof OperatorError || error instanceof CorruptRecordError;
  return isExpected ? new HttpError(409, sentences(error)) : undefined;
}

/** For an endpoint that reports the failure of one part next to the others. Rethrows bugs. */
export function failureOf(error: unknown): Failure {
  const known = httpErrorOf(error);
  if (known === undefined) throw error;
  return { error: known.message, ...known.fields };
}

/** The messages of `admin` are written for a terminal, where they follow `ottla:`. */
function sentences({ message }: Error, remedy?: string): string {
  const sentence = message
    .replace(/^[a-z]+ /, (word) => word.charAt(0).toUpperCase() + word.slice(1))
    .replace(/(?<![.?!])$/, '.');
  return remedy === undefined ? sentence : `${sentence} ${remedy}`;
}

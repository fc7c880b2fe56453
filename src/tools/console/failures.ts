/** Turns the errors of all endpoints into a status, Kafka's name for the error, and a remedy. */
import { ArgumentError } from '../../base/argument-error';
import { MAX_TOPIC_LENGTH, type NodeId } from '../../base/ids';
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

/** The failure of one broker, in a response that still has the data of the others. */
export interface NodeFailure extends Failure {
  readonly nodeId: NodeId;
}

/** Matches an ordinary first word, but not a name such as `max.message.bytes`. */
const LOWER_CASE_FIRST_WORD = /^[a-z]+ /;
const FINAL_PUNCTUATION = /[.?!]$/;

const NEEDS_ACL =
  'Add an ACL that allows this to the user of the console. The console of a broker uses the ' +
  'user with which that broker connects to the others.';
const REMEDIES: Readonly<Partial<Record<ErrorName, string>>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'Check the name, or create the topic.',
  TOPIC_ALREADY_EXISTS: 'Choose another name, or delete that topic first.',
  INVALID_TOPIC_EXCEPTION: `Use at most ${MAX_TOPIC_LENGTH} letters, digits, '.', '_' and '-'.`,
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

/**
 * Converts an expected error to an HttpError, and returns undefined for a bug. No Kafka error gets
 * status 401 or 403, because those are for the console's own access checks.
 */
export function toHttpError(error: unknown): HttpError | undefined {
  if (error instanceof HttpError) return error;
  if (error instanceof ApiError) return convertApiError(error);
  if (error instanceof ChannelError) {
    if (error.failure === 'unsupported') return new HttpError(409, formatMessage(error));
    return new HttpError(503, formatMessage(error, TRY_AGAIN));
  }
  // A worker can hang, and the broker terminates its workers when it stops, even during a search.
  const workerError = [error, asError(error).cause].find((each) => each instanceof WorkerLostError);
  if (workerError !== undefined) {
    return new HttpError(503, `The request was stopped: ${workerError.message}.`);
  }
  if (asError(error).name === 'AbortError') {
    return new HttpError(503, `The request was stopped. ${TRY_AGAIN}`);
  }
  if (error instanceof NotFoundError) return new HttpError(404, formatMessage(error));
  if (error instanceof ArgumentError) return new HttpError(400, error.message);
  const isExpected = error instanceof OperatorError || error instanceof CorruptRecordError;
  return isExpected ? new HttpError(409, formatMessage(error)) : undefined;
}

/** Converts an error to data, for a response in which only one part has failed. Rethrows bugs. */
export function toFailure(error: unknown): Failure {
  const httpError = toHttpError(error);
  if (httpError === undefined) throw error;
  return { error: httpError.message, ...httpError.fields };
}

function convertApiError(error: ApiError): HttpError {
  const kafkaError = errorName(error.code);
  const status = chooseStatus(error);
  const defaultRemedy = status === 503 ? TRY_AGAIN : undefined;
  const message = formatMessage(error, REMEDIES[kafkaError] ?? defaultRemedy);
  return new HttpError(status, message, { fields: { kafkaError } });
}

function chooseStatus({ code }: ApiError): number {
  const name = errorName(code);
  if (name.startsWith('UNKNOWN_TOPIC') || name.endsWith('NOT_FOUND')) return 404;
  return isRetriable(code) ? 503 : 409;
}

/**
 * Makes a sentence of an error's message, and appends the remedy. The admin client writes its
 * messages for a terminal, where they follow `ottla:` in lower case.
 */
function formatMessage({ message }: Error, remedy?: string): string {
  let sentence = message.replace(
    LOWER_CASE_FIRST_WORD,
    (word) => word.charAt(0).toUpperCase() + word.slice(1),
  );
  if (!FINAL_PUNCTUATION.test(sentence)) sentence += '.';
  return remedy === undefined ? sentence : `${sentence} ${remedy}`;
}

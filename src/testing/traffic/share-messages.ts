/**
 * Injects errors into ShareFetch and ShareAcknowledge (KIP-932). `faulty-responses.ts` does this
 * for all other APIs, and loads this file on first use.
 */
import { groupBy } from '../../base/group-by';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { Errors } from '../../protocol/errors';
import { NO_BYTES } from '../../protocol/schema';
import type { NamedTopic } from '../../tools/observer/request-names';
import type { SharePartition } from './client-connection';
import type { ClientRequest } from './traffic';

/** Also stands for ShareAcknowledge, whose topics and acknowledgements have the same fields. */
type ShareRequest = RequestOf<typeof ShareFetch>;
type ShareResponse = ResponseDraft<typeof ShareFetch>;

/** An injected error, and the topics that get it. */
export interface TopicFailure {
  readonly errorCode: number;
  readonly isHit: (topic: NamedTopic) => boolean;
}

interface FailedPartition extends SharePartition {
  readonly acknowledgeErrorCode: number;
}

const UNKNOWN_LEADER = { leaderId: -1, leaderEpoch: -1 };

/** Errors that Kafka reports for a whole request. It reports all others for partitions. */
const REQUEST_ERRORS: readonly number[] = [
  Errors.SHARE_SESSION_NOT_FOUND,
  Errors.INVALID_SHARE_SESSION_EPOCH,
  Errors.SHARE_SESSION_LIMIT_REACHED,
  Errors.GROUP_AUTHORIZATION_FAILED,
  Errors.UNSUPPORTED_VERSION,
];

/**
 * Fails the partitions of the matching topics: nothing is acknowledged or locked in them. The
 * broker still gets the request without them, so that the share session stays valid.
 */
export async function failShareRequest(
  { request, connection, entry, services }: ClientRequest,
  runHandler: () => unknown,
  { errorCode, isHit }: TopicFailure,
): Promise<unknown> {
  const body = request.body as ShareRequest;
  if (REQUEST_ERRORS.includes(errorCode)) {
    return request.handler.api.errorResponse(body, errorCode, request.apiVersion);
  }

  const acknowledgedPartitions = listAcknowledgedPartitions(body.topics.filter(isHit));
  const sessionPartitions =
    entry.api === 'ShareFetch' ? connection.listSharePartitions(services.image()) : [];
  const fetchedPartitions = sessionPartitions.filter(isHit);
  // The handler reads this same object, so it has to change in place.
  Object.assign(body, { topics: body.topics.filter((topic) => !isHit(topic)) });
  if (fetchedPartitions.length > 0) {
    // A ShareFetch reads all partitions of its session. The next one adds these again.
    connection.onShareSessionTrimmed();
    removeFromSession(body, fetchedPartitions);
  }

  const response = (await runHandler()) as ShareResponse;
  if (response.errorCode) return response;

  const failedPartitions = [
    ...fetchedPartitions.map((id) => ({ ...id, acknowledgeErrorCode: Errors.NONE })),
    ...acknowledgedPartitions.map((id) => ({ ...id, acknowledgeErrorCode: errorCode })),
  ];
  const failedTopics = buildFailedTopics(failedPartitions, errorCode);
  const otherTopics = response.responses.filter((topic) => !isHit(topic));
  return { ...response, responses: [...otherTopics, ...failedTopics] };
}

function listAcknowledgedPartitions(topics: ShareRequest['topics']): SharePartition[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions
      .filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
      .map(({ partitionIndex }) => ({ topicId, partition: partitionIndex })),
  );
}

/** Changes the request so that the broker forgets the partitions, and responds without waiting. */
function removeFromSession(body: ShareRequest, partitions: readonly SharePartition[]): void {
  const removals = partitions.map(({ topicId, partition }) => ({
    topicId,
    partitions: [partition],
  }));
  // A request that opens or closes a session has no partitions to forget.
  const continuesSession = body.shareSessionEpoch > 0;
  const forgottenTopicsData = continuesSession ? [...body.forgottenTopicsData, ...removals] : [];
  Object.assign(body, { forgottenTopicsData, maxWaitMs: 0 });
}

/** If a partition occurs twice in `failures`, its later entry counts. */
function buildFailedTopics(
  failures: readonly FailedPartition[],
  errorCode: number,
): ShareResponse['responses'] {
  const failuresByTopic = groupBy(failures, ({ topicId }) => topicId);
  return Array.from(failuresByTopic, ([topicId, topicFailures]) => {
    const failuresByIndex = new Map(topicFailures.map((failure) => [failure.partition, failure]));
    const partitions = Array.from(failuresByIndex.values(), (failure) => ({
      partitionIndex: failure.partition,
      errorCode,
      acknowledgeErrorCode: failure.acknowledgeErrorCode,
      currentLeader: UNKNOWN_LEADER,
      records: NO_BYTES,
      acquiredRecords: [],
    }));
    return { topicId, partitions };
  });
}

/** Changes ShareFetch and ShareAcknowledge, so that a test can decide the result of a partition. */
import { groupBy } from '../../base/group-by';
import type { Uuid } from '../../base/ids';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { Errors } from '../../protocol/errors';
import { NO_BYTES } from '../../protocol/schema';
import type { NamedTopic } from '../../server/activity/request-names';
import type { ClientRequest } from './traffic';

/** The messages of ShareAcknowledge have some of the same fields, and ignore the others. */
export type ShareRequest = RequestOf<typeof ShareFetch>;
export type ShareResponse = ResponseDraft<typeof ShareFetch>;

export interface SharePartitionId {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** Errors that Kafka reports for a whole request. It reports all others for partitions. */
const REQUEST_ERRORS: readonly number[] = [
  Errors.SHARE_SESSION_NOT_FOUND,
  Errors.INVALID_SHARE_SESSION_EPOCH,
  Errors.SHARE_SESSION_LIMIT_REACHED,
  Errors.GROUP_AUTHORIZATION_FAILED,
  Errors.UNSUPPORTED_VERSION,
];

/** The partitions for which the request acknowledges records. */
export const acknowledgedIn = ({ topics }: ShareRequest): SharePartitionId[] =>
  topics.flatMap(({ topicId, partitions }) =>
    partitions
      .filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
      .map(({ partitionIndex }) => ({ topicId, partition: partitionIndex })),
  );

/** The result of a partition for which the broker has done nothing. */
export const resultOf = (partition: number, errorCode: number, acknowledgeErrorCode: number) => ({
  partitionIndex: partition,
  errorCode,
  acknowledgeErrorCode,
  currentLeader: { leaderId: -1, leaderEpoch: -1 },
  records: NO_BYTES,
  acquiredRecords: [],
});

/** Adds results for the partitions that the response does not list. */
export function withResults(
  response: ShareResponse,
  partitions: readonly SharePartitionId[],
  result: (id: SharePartitionId) => ReturnType<typeof resultOf>,
): ShareResponse {
  if (response.errorCode) return response;
  const byTopic = new Map(response.responses.map((one) => [one.topicId, one.partitions]));
  for (const [topicId, ids] of groupBy(partitions, (one) => one.topicId)) {
    const listed = (byTopic.get(topicId) ?? []).map((one) => [one.partitionIndex, one] as const);
    const added = ids.map((id) => [id.partition, result(id)] as const);
    byTopic.set(topicId, [...new Map([...added, ...listed]).values()]);
  }
  const responses = Array.from(byTopic, ([topicId, partitions]) => ({ topicId, partitions }));
  return { ...response, responses };
}

/**
 * Lets the partitions of the hit topics fail: nothing is acknowledged or locked in them. The broker
 * still gets the request without them, so that the share session stays valid.
 */
export async function failedShareResponse(
  { request, connection, entry, services }: ClientRequest,
  run: () => unknown,
  errorCode: number,
  isHit: (topic: NamedTopic) => boolean,
): Promise<unknown> {
  const body = request.body as ShareRequest;
  if (REQUEST_ERRORS.includes(errorCode)) {
    return request.handler.api.errorResponse(body, errorCode, request.apiVersion);
  }
  const acknowledged = acknowledgedIn(body).filter(isHit);
  const inSession = entry.api === 'ShareFetch' ? connection.sharePartitions(services.image()) : [];
  const fetched = inSession.filter(isHit);
  Object.assign(body, { topics: body.topics.filter((one) => !isHit(one)) });
  if (fetched.length > 0) {
    // A ShareFetch reads all partitions of its session. The next one adds these again.
    connection.isShareSessionCut = true;
    const cut = fetched.map(({ topicId, partition }) => ({ topicId, partitions: [partition] }));
    const forgotten = body.shareSessionEpoch > 0 ? [...body.forgottenTopicsData, ...cut] : [];
    Object.assign(body, { forgottenTopicsData: forgotten, maxWaitMs: 0 });
  }
  const response = (await run()) as ShareResponse;
  const failed = withResults(response, acknowledged, ({ partition }) =>
    resultOf(partition, errorCode, errorCode),
  );
  return withResults(failed, fetched, ({ partition }) =>
    resultOf(partition, errorCode, Errors.NONE),
  );
}

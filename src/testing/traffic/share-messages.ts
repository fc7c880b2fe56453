/** Changes ShareFetch and ShareAcknowledge, so that a test can decide the result of a partition. */
import { groupBy } from '../../base/group-by';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { Errors } from '../../protocol/errors';
import { NO_BYTES } from '../../protocol/schema';
import type { NamedTopic } from '../../tools/observer/request-names';
import type { ClientRequest } from './traffic';

/** The messages of ShareAcknowledge have some of the same fields, and ignore the others. */
type ShareRequest = RequestOf<typeof ShareFetch>;
type ShareResponse = ResponseDraft<typeof ShareFetch>;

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
  const acknowledged = body.topics
    .filter(isHit)
    .flatMap(({ topicId, partitions }) =>
      partitions
        .filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
        .map(({ partitionIndex }) => ({ topicId, partition: partitionIndex })),
    );
  const inSession = entry.api === 'ShareFetch' ? connection.sharePartitions(services.image()) : [];
  const fetched = inSession.filter(isHit);
  Object.assign(body, { topics: body.topics.filter((one) => !isHit(one)) });
  if (fetched.length > 0) {
    // A ShareFetch reads all partitions of its session. The next one adds these again.
    connection.isShareSessionTrimmed = true;
    const cut = fetched.map(({ topicId, partition }) => ({ topicId, partitions: [partition] }));
    const forgotten = body.shareSessionEpoch > 0 ? [...body.forgottenTopicsData, ...cut] : [];
    Object.assign(body, { forgottenTopicsData: forgotten, maxWaitMs: 0 });
  }
  const response = (await run()) as ShareResponse;
  if (response.errorCode) return response;
  const failed = [
    ...fetched.map((id) => ({ ...id, acknowledgeErrorCode: Errors.NONE })),
    ...acknowledged.map((id) => ({ ...id, acknowledgeErrorCode: errorCode })),
  ];
  const added = Array.from(
    groupBy(failed, ({ topicId }) => topicId),
    ([topicId, ids]) => ({
      topicId,
      partitions: Array.from(
        new Map(ids.map((id) => [id.partition, id])),
        ([partitionIndex, id]) => ({
          partitionIndex,
          errorCode,
          acknowledgeErrorCode: id.acknowledgeErrorCode,
          currentLeader: { leaderId: -1, leaderEpoch: -1 },
          records: NO_BYTES,
          acquiredRecords: [],
        }),
      ),
    }),
  );
  return {
    ...response,
    responses: [...response.responses.filter((topic) => !isHit(topic)), ...added],
  };
}

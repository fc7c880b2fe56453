/**
 * ShareFetch 1–2: acknowledges records, and then acquires new ones from all partitions of the
 * member's session (KIP-932). Supports exact record limits (KIP-1206) and renewing (KIP-1222).
 */
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import type { ShareFetch } from '../../../protocol/apis/share-fetch';
import { ApiError, Errors } from '../../../protocol/errors';
import { NO_BYTES } from '../../../protocol/schema';
import type { Handler } from '../../handler';
import { maxItemsOf } from '../../request-budget';
import {
  CLOSING_EPOCH,
  OPENING_EPOCH,
  partitionKey,
  type ShareSession,
  type TopicIdPartition,
} from '../../share/sessions';
import { mapInTurns } from '../../turns';
import { ACQUIRE_MODES, DelayedShareFetch } from './delayed-share-fetch';
import { type AcknowledgeResult, byTopic, DeliveryRequest } from './delivery-request';
import type { FetchedPartition } from './fetched-partition';

type Request = RequestOf<typeof ShareFetch>;
type Response = ResponseDraft<typeof ShareFetch>;

export const shareFetch: Handler<typeof ShareFetch>['handle'] = (request, context, services) => {
  const delivery = new DeliveryRequest(request, context, services);
  checkOptions(request, delivery);
  const { groupId, memberId } = delivery;
  const { sessions } = services.share.leader;
  const epoch = request.shareSessionEpoch;
  const maxSessions = services.settings.get('group.share.max.share.sessions');
  const session =
    epoch === OPENING_EPOCH
      ? sessions.open(groupId, memberId, context, maxSessions)
      : sessions.continue(groupId, memberId, epoch);
  if (session === undefined) return rejectSession(request, delivery);
  return fetchInSession(request, delivery, session);
};

function checkOptions(request: Request, { hasAcknowledgements }: DeliveryRequest): void {
  const invalid = (message: string) => new ApiError(Errors.INVALID_REQUEST, message);
  if (request.isRenewAck) {
    const wrong = (['maxBytes', 'minBytes', 'maxRecords', 'maxWaitMs'] as const).filter(
      (name) => request[name] !== 0,
    );
    if (wrong.length > 0) throw invalid(`A renewal fetches nothing: set ${wrong.join(', ')} to 0.`);
  }
  if (!Object.values<number>(ACQUIRE_MODES).includes(request.shareAcquireMode)) {
    throw invalid(`Unknown share acquire mode: ${request.shareAcquireMode}.`);
  }
  if (request.shareSessionEpoch === OPENING_EPOCH && hasAcknowledgements) {
    throw invalid('The request that opens a share session cannot acknowledge records.');
  }
}

/** The error comes after the wait, because clients retry at once. */
function rejectSession({ maxWaitMs }: Request, { context, services }: DeliveryRequest) {
  return new Promise<Response>((_resolve, reject) => {
    const timer = services.clock.setTimer(Math.max(0, maxWaitMs), () => {
      stopListening();
      reject(new ApiError(Errors.SHARE_SESSION_LIMIT_REACHED));
    });
    const stopListening = context.onClosed(() => timer.cancel());
  });
}

async function fetchInSession(
  request: Request,
  delivery: DeliveryRequest,
  session: ShareSession,
): Promise<Response> {
  const { context, services } = delivery;
  const { sessions } = services.share.leader;
  const search = new DelayedShareFetch(request, delivery, session);
  session.endFetch?.();
  session.endFetch = search.cancel;
  if (!sessions.isOpen(session)) search.cancel();
  // The session may have been opened on another connection.
  const stopListening = context.onClosed(search.cancel);
  try {
    // Acknowledging comes first, because it moves the window and can make records available.
    const acknowledging = delivery.hasAcknowledgements ? delivery.acknowledge() : [];
    if (request.shareSessionEpoch === CLOSING_EPOCH) {
      return await respond(delivery, [], await sessions.closeAfter(session, acknowledging), 0);
    }
    const acknowledged = await acknowledging;
    await updateSession(request, delivery, session, search);
    // A client above its quota acquires nothing, so that throttling uses up no delivery attempts.
    const waitMs = services.quotas?.recordShareFetch(context, 0) ?? 0;
    if (waitMs === 0 && !request.isRenewAck) await search.run();
    const throttleTimeMs = services.quotas?.recordShareFetch(context, search.bytes) ?? 0;
    return await respond(delivery, search.partitions, acknowledged, throttleTimeMs);
  } finally {
    stopListening();
    if (session.endFetch === search.cancel) session.endFetch = undefined;
  }
}

/** Adds and forgets partitions, unless the session ends or gets a newer fetch meanwhile. */
async function updateSession(
  request: Request,
  { listed, services }: DeliveryRequest,
  session: ShareSession,
  search: DelayedShareFetch,
): Promise<void> {
  const { sessions } = services.share.leader;
  const maxPartitions = maxItemsOf(services);
  await mapInTurns(listed, services.clock, (added) => {
    if (!search.isCancelled) sessions.add(session, added, maxPartitions);
  });
  if (request.shareSessionEpoch === OPENING_EPOCH) return;
  const forgotten = request.forgottenTopicsData.flatMap(({ topicId, partitions }) =>
    partitions.map((partition) => ({ topicId, partition })),
  );
  await mapInTurns(forgotten, services.clock, (one) => {
    if (!search.isCancelled) sessions.forget(session, one);
  });
}

interface PartitionResult extends TopicIdPartition {
  readonly fetched?: FetchedPartition;
  acknowledged?: AcknowledgeResult;
}

/** Lists the partitions that have changes or acknowledgements, each of them once. */
async function respond(
  delivery: DeliveryRequest,
  partitions: readonly FetchedPartition[],
  acknowledged: readonly AcknowledgeResult[],
  throttleTimeMs: number,
): Promise<Response> {
  const { clock } = delivery.services;
  const results = new Map<string, PartitionResult>();
  await mapInTurns(partitions, clock, (fetched) => {
    if (!fetched.mustRespond) return;
    const { inSession } = fetched;
    inSession.reported = fetched.errorCode;
    const { topicId, partition } = inSession;
    results.set(partitionKey(inSession), { topicId, partition, fetched });
  });
  await mapInTurns(acknowledged, clock, (one) => {
    const key = partitionKey(one);
    const result = results.get(key) ?? { topicId: one.topicId, partition: one.partition };
    results.set(key, result);
    // If a request names a partition twice, a success must not hide an error.
    if (!result.acknowledged?.errorCode) result.acknowledged = one;
  });
  const responses = await byTopic([...results.values()], clock, (result) =>
    partitionResponse(delivery, result),
  );
  return {
    throttleTimeMs,
    errorCode: Errors.NONE,
    acquisitionLockTimeoutMs: delivery.rules.lockDurationMs,
    responses,
    nodeEndpoints: delivery.endpoints.list(),
  };
}

function partitionResponse(delivery: DeliveryRequest, result: PartitionResult) {
  const { fetched, acknowledged } = result;
  const errorCode = fetched?.errorCode ?? Errors.NONE;
  const acknowledgeErrorCode = acknowledged?.errorCode ?? Errors.NONE;
  const records = fetched?.delivery?.records;
  const topic = fetched?.sharePartition?.partition.topic;
  if (topic !== undefined) {
    delivery.services.counters.onFetched(topic, errorCode, records?.length ?? 0, false);
  }
  return {
    partitionIndex: result.partition,
    errorCode,
    acknowledgeErrorCode,
    acknowledgeErrorMessage: acknowledged?.errorMessage ?? null,
    currentLeader: delivery.currentLeader(result, errorCode, acknowledgeErrorCode),
    records: records ?? NO_BYTES,
    acquiredRecords: fetched?.delivery?.acquiredRecords ?? [],
  };
}

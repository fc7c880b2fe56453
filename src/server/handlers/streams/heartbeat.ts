/**
 * StreamsGroupHeartbeat 0–1: a stream thread joins a streams group, gets its tasks, or leaves
 * (KIP-1071). The broker also creates the internal topics of the topology.
 */
import { isInternalTopic } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { topicNameError } from '../../../controller/topic-names';
import { JOIN_EPOCH } from '../../../group/epochs/sessions';
import type { HeartbeatResult } from '../../../group/streams/groups';
import type { StreamsHeartbeatResponse } from '../../../group/streams/heartbeat';
import { layoutIn } from '../../../group/streams/layout';
import type { TopologyValue } from '../../../group/streams/record';
import { checkHeartbeat, checkSize } from '../../../group/streams/request';
import { StatusCode } from '../../../group/streams/status';
import { topicsOf, topologyFrom } from '../../../group/streams/topology';
import { StreamsGroupHeartbeat } from '../../../protocol/apis/streams-group-heartbeat';
import { ApiError, type ErrorCode, Errors } from '../../../protocol/errors';
import type { Handler } from '../../handler';
import type { Services } from '../../services';
import { callerOf } from '../groups/caller';
import { createInternalTopics } from './internal-topics';

/** A join with more topics and subtopologies than this is checked in several turns. */
const MAX_AT_ONCE = 1_000;

export const streamsGroupHeartbeat: Handler<typeof StreamsGroupHeartbeat>['handle'] = async (
  request,
  context,
  services,
) => {
  const { groupId } = request;
  const failure = (code: ErrorCode) =>
    StreamsGroupHeartbeat.errorResponse(request, code, context.apiVersion, null);
  checkSize(request);
  const topics = topicsOf(request.topology?.subtopologies ?? []);
  // A large topology takes several milliseconds in each step, so the steps get turns of their own.
  const isLarge = topics.length + (request.topology?.subtopologies.length ?? 0) > MAX_AT_ONCE;
  if (isLarge) await nextTurn(services.clock);
  checkNames(topics);
  if (topics.some((name) => !context.session.isAllowed('describe', { type: 'topic', name }))) {
    return failure(Errors.TOPIC_AUTHORIZATION_FAILED);
  }
  checkHeartbeat(request);
  if (isLarge && request.topology !== null) await prepare(request.topology, services);

  const send = async (topicsFirst: boolean): Promise<StreamsHeartbeatResponse> => {
    const { response, missingTopics } = await services.groups.handle<HeartbeatResult>(
      groupId,
      (all, ticket, now) =>
        all.streams.streamsHeartbeat(request, callerOf(context), ticket, now, topicsFirst),
      (code) => ({ response: failure(code), missingTopics: [] }),
    );
    if (response !== undefined && missingTopics.length === 0) return response;
    if (isLarge) await nextTurn(services.clock);
    const { done, problem } = createInternalTopics(groupId, missingTopics, context, services);
    if (response !== undefined) return withReason(response, problem);
    // The coordinator has deferred the join. Next time it responds, even if topics are missing.
    await done;
    return send(false);
  };
  const isJoin = request.memberEpoch === JOIN_EPOCH;
  return send(isJoin && services.settings.isLenient('internal-topics-at-once'));
};

/** The coordinator decides in one turn. It finds the results of these steps in their caches. */
async function prepare(value: TopologyValue, { clock, image }: Services): Promise<void> {
  await nextTurn(clock);
  const topology = topologyFrom(value);
  await nextTurn(clock);
  topology.hash();
  await nextTurn(clock);
  layoutIn(image(), topology);
  await nextTurn(clock);
}

/** Appends the reason why the creation failed to the status about missing internal topics. */
function withReason(response: StreamsHeartbeatResponse, reason: string | undefined) {
  if (reason === undefined) return response;
  const status = (response.status ?? []).map((one) =>
    one.statusCode === StatusCode.missingInternalTopics
      ? { ...one, statusDetail: `${one.statusDetail}; ${reason}` }
      : one,
  );
  return { ...response, status };
}

/** Throws STREAMS_INVALID_TOPOLOGY. */
function checkNames(topics: readonly string[]): void {
  const internal = topics.filter(isInternalTopic);
  const invalid = topics.filter((name) => topicNameError(name) !== undefined).slice(0, 100);
  if (internal.length + invalid.length === 0) return;
  throw new ApiError(
    Errors.STREAMS_INVALID_TOPOLOGY,
    internal.length > 0
      ? `Remove ${internal.join(', ')} from the topology: only brokers may use internal topics.`
      : `The topology has invalid topic names: ${invalid.join(', ')}.`,
  );
}

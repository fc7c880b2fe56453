/**
 * OffsetCommit 0–10: stores the committed offsets of a group. Versions 2 to 4 can set a retention
 * time, and version 10 uses topic ids (KIP-848).
 */
import { whenReady } from '../../../base/when-ready';
import type { CommitResponse } from '../../../group/offsets';
import type { RequestOf } from '../../../protocol/api';
import { OffsetCommit } from '../../../protocol/apis/offset-commit';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { coordinatorTopic } from '../topics/auto-topic-creation';
import { callerOf } from './caller';
import { ExistingPartitions } from './existing-partitions';

const FIRST_WITH_IDS = 10;

export const offsetCommit = serve({
  api: OffsetCommit,
  requires: { group: 'read' },
  checks: { 'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
  handle(request, context, services) {
    if (context.apiVersion > 0) return commit(request, context, services);
    // Version 0 used ZooKeeper, so the client has not sent FindCoordinator.
    const created = coordinatorTopic(services.groups.topic.name, services);
    return created.then(() => commit(request, context, services));
  },
});

function commit(
  request: RequestOf<typeof OffsetCommit>,
  context: RequestContext,
  services: Services,
) {
  const usesIds = context.apiVersion >= FIRST_WITH_IDS;
  const known = new ExistingPartitions(request.topics, services.image(), usesIds, context.session);
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch, retentionTimeMs } =
    request;
  const valid = {
    groupId,
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch,
    retentionTimeMs,
    topics: known.topics,
  };
  if (valid.topics.length === 0) return { topics: known.respond([]) };
  const response = services.groups.handle<CommitResponse>(
    groupId,
    (all, ticket, now) => all.commitOffsets(valid, callerOf(context), ticket, now),
    (errorCode) => OffsetCommit.errorResponse(valid, errorCode, 0),
  );
  if (known.isComplete) return response;
  return whenReady(response, ({ topics }) => ({ topics: known.respond(topics) }));
}

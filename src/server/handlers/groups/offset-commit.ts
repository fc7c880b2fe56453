/**
 * OffsetCommit 2–10: stores the committed offsets of a group. Versions 2 to 4 can set a retention
 * time, and version 10 uses topic ids (KIP-848).
 */

import { whenReady } from '../../../base/when-ready';
import type { CommitResponse } from '../../../group/offsets';
import { OffsetCommit } from '../../../protocol/apis/offset-commit';
import { serve } from '../../handler';
import { callerOf } from '../../helpers/caller';
import { existingPartitions } from '../../helpers/existing-partitions';

const FIRST_WITH_IDS = 10;

export const offsetCommit = serve({
  api: OffsetCommit,
  requires: { group: 'read' },
  checks: { 'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
  handle(request, context, services) {
    const usesIds = context.apiVersion >= FIRST_WITH_IDS;
    const known = existingPartitions(request.topics, services.image(), usesIds, context.session);
    const valid = { ...request, topics: known.topics };
    if (valid.topics.length === 0) return { topics: known.respond([]) };
    const response = services.groups.handle<CommitResponse>(
      request.groupId,
      (all, ticket, now) => all.commitOffsets(valid, callerOf(context), ticket, now),
      (errorCode) => OffsetCommit.errorResponse(valid, errorCode, 0),
    );
    return whenReady(response, ({ topics }) => ({ topics: known.respond(topics) }));
  },
});

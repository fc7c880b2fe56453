/**
 * SyncGroup 0–5: the leader sends the assignment of each member, and each member gets its own. From
 * version 5 on, members also send the protocol that they expect (KIP-559).
 */
import type { SyncResponse } from '../../../group/classic/messages';
import { SyncGroup } from '../../../protocol/apis/sync-group';
import { ApiError, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

export const syncGroup = serve({
  api: SyncGroup,
  requires: { group: 'read' },
  async handle(request, { apiVersion }, { groups }) {
    const { groupId, protocolType, protocolName } = request;
    if (apiVersion >= 5 && (protocolType === null || protocolName === null)) {
      throw new ApiError(Errors.INCONSISTENT_GROUP_PROTOCOL);
    }
    return groups.request<SyncResponse>(groupId, (all, ticket, now) =>
      all.classicProtocolOf(groupId).sync(request, ticket, now),
    );
  },
});

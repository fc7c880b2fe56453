/**
 * LeaveGroup 0–5: removes members from a classic group. From version 3 on, it can remove several
 * members, and static members by name (KIP-345). Version 5 adds the client's reason (KIP-800).
 */
import type { LeaveResponse } from '../../../group/classic/messages';
import { LeaveGroup } from '../../../protocol/apis/leave-group';
import { serve } from '../../handler';

export const leaveGroup = serve({
  api: LeaveGroup,
  requires: { group: 'read' },
  async handle(request, { apiVersion }, { groups }) {
    const { groupId, memberId } = request;
    const isSingle = apiVersion < 3;
    const members = isSingle
      ? [{ memberId, groupInstanceId: null, reason: null }]
      : request.members;
    const response = await groups.request<LeaveResponse>(groupId, (all, ticket, now) =>
      all.classicProtocolOf(groupId).leave(groupId, members, ticket, now),
    );
    if (!isSingle) return response;
    // Before version 3 the response has only one error code.
    return { errorCode: response.errorCode || (response.members?.[0]?.errorCode ?? 0) };
  },
});

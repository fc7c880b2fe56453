/** Heartbeat 0–4: extends the session of a member, and tells it whether to rejoin the group. */
import type { HeartbeatResponse } from '../../../group/classic/messages';
import { Heartbeat } from '../../../protocol/apis/heartbeat';
import { Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

export const heartbeat = serve({
  api: Heartbeat,
  requires: { group: 'read' },
  handle(request, _context, { groups }) {
    const { groupId } = request;
    return groups.handle<HeartbeatResponse>(
      groupId,
      (all, ticket, now) => all.classicProtocolOf(groupId).heartbeat(request, ticket, now),
      // All sessions start again once the coordinator is loaded, so the member can just continue.
      (code) => ({ errorCode: code === Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : code }),
    );
  },
});

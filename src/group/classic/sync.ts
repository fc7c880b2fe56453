/** SyncGroup: the leader sends the assignment of each member, and each member gets its own. */
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { Ticket } from '../../state-machine/machine';
import { syncTimer } from '../timers';
import { NO_ASSIGNMENT } from './group';
import { type SyncRequest, syncError } from './messages';
import { propagateAssignment } from './rebalance';
import { memberError } from './session';
import type { ClassicGroupUpdate } from './update';

/** Responds at once if the group is stable. Otherwise it waits for the leader's assignment. */
export function sync(update: ClassicGroupUpdate, request: SyncRequest, ticket: Ticket): void {
  const { memberId } = request;
  const error = errorOf(update, request);
  if (error !== Errors.NONE) {
    update.respondToSync(ticket, syncError(error));
    return;
  }
  const member = update.member(memberId);
  if (update.group.state === 'Stable') {
    update.putMember({ ...member, isSyncPending: false });
    cancelSyncTimerIfDone(update);
    const { protocolType, protocolName } = update.group;
    const { assignment } = member;
    update.respondToSync(ticket, {
      errorCode: Errors.NONE,
      protocolType,
      protocolName,
      assignment,
    });
    return;
  }
  if (member.awaitingSync !== undefined) {
    // The client has sent the request again over another connection. Only the newest one waits.
    update.respondToSync(member.awaitingSync, syncError(Errors.REBALANCE_IN_PROGRESS));
  }
  update.putMember({ ...member, awaitingSync: ticket, isSyncPending: false });
  cancelSyncTimerIfDone(update);
  if (update.group.leaderId === memberId) assign(update, request);
}

function errorOf(update: ClassicGroupUpdate, request: SyncRequest): ErrorCode {
  const { group } = update;
  if (group.state === 'Empty') return Errors.UNKNOWN_MEMBER_ID;
  const error = memberError(update, request.memberId, request.groupInstanceId, 'SyncGroup');
  if (error !== Errors.NONE) return error;
  if (request.generationId !== group.generationId) return Errors.ILLEGAL_GENERATION;
  const { protocolType, protocolName } = request;
  if (
    (protocolType !== null && protocolType !== group.protocolType) ||
    (protocolName !== null && protocolName !== group.protocolName)
  ) {
    return Errors.INCONSISTENT_GROUP_PROTOCOL;
  }
  return group.state === 'PreparingRebalance' ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE;
}

function assign(update: ClassicGroupUpdate, request: SyncRequest): void {
  const { group } = update;
  const assignments = new Map<string, Buffer>();
  for (const { memberId, assignment } of request.assignments) assignments.set(memberId, assignment);
  const missing = [...group.members.keys()].filter((memberId) => !assignments.has(memberId));
  for (const memberId of missing) assignments.set(memberId, NO_ASSIGNMENT);
  if (missing.length > 0) {
    update.log('warn', 'leader sent no assignment for some members', { memberIds: missing });
  }
  propagateAssignment(update, assignments);
  update.log('info', 'group is stable', {
    generation: group.generationId,
    members: group.members.size,
  });
}

function cancelSyncTimerIfDone(update: ClassicGroupUpdate): void {
  for (const member of update.group.members.values()) if (member.isSyncPending) return;
  update.cancelTimer(syncTimer(update.group.groupId));
}

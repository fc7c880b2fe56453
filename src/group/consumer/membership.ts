/** Membership of a consumer group: joining, leaving, sessions, static members and fencing. */

import { ApiError, Errors } from '../../protocol/errors';
import {
  createUnreleasedError,
  endSession,
  JOIN_EPOCH,
  LEAVE_STATIC_MEMBER_EPOCH,
  restartSession,
} from '../epochs/sessions';
import { replaceMember } from '../epochs/static-members';
import type { RebalanceCause } from '../rebalance-history';
import { rebalanceTimer } from '../timers';
import { type Assignment, type Member, newMember } from './member';
import { NO_PARTITIONS, withEpoch } from './owned-partitions';
import { assignmentRecord, memberRecord, memberTombstones } from './record';
import { removeRegexIfUnused } from './regex';
import type { ConsumerGroupUpdate } from './update';

/** Throws UNRELEASED_INSTANCE_ID if another member has the instance id and has not left. */
export function checkReleased(
  { group, settings }: ConsumerGroupUpdate,
  memberId: string,
  instanceId: string | null,
): void {
  const owner = group.staticMember(instanceId);
  // Static members of the classic protocol do not send LeaveGroup.
  if (owner === undefined || owner.classicMemberMetadata !== null) return;
  if (owner.memberId === memberId && settings.isLenient('static-member-rejoins')) return;
  if (group.assignmentOf(owner.memberId).memberEpoch === LEAVE_STATIC_MEMBER_EPOCH) return;
  throw createUnreleasedError(instanceId, owner.memberId);
}

/**
 * Returns the member for a client that joins. A new one is not stored yet. Throws
 * GROUP_MAX_SIZE_REACHED or INVALID_REQUEST.
 */
export function admit(
  update: ConsumerGroupUpdate,
  memberId: string,
  instanceId: string | null,
): Member {
  const { group, settings } = update;
  const known = group.members.get(memberId);
  const predecessor = group.staticMember(instanceId);
  if (predecessor !== undefined) {
    const store = { memberRecord, assignmentRecord, erase: (id: string) => erase(update, id) };
    return replaceMember<Member, Assignment>(update, predecessor, memberId, store);
  }
  const maxSize = settings.get('group.consumer.max.size');
  if (known === undefined && group.members.size >= maxSize) {
    throw new ApiError(
      Errors.GROUP_MAX_SIZE_REACHED,
      `The group is full: group.consumer.max.size is ${maxSize}.`,
    );
  }
  return known ?? newMember(memberId);
}

/** A static member leaves and intends to return. Its session timer keeps running. */
export function leaveTemporarily(
  update: ConsumerGroupUpdate,
  { memberId, instanceId }: Member,
): void {
  const assignment = update.group.assignmentOf(memberId);
  // Its successor starts with the epoch 0, and must be able to commit for these partitions.
  const assigned = withEpoch(assignment.assigned, JOIN_EPOCH);
  const away = {
    ...assignment,
    memberEpoch: LEAVE_STATIC_MEMBER_EPOCH,
    assigned,
    revoking: NO_PARTITIONS,
  };
  update.write(assignmentRecord(update.groupId, memberId, away));
  stopRebalanceTimer(update, memberId);
  update.log('info', 'static member left and may return', { memberId, instanceId });
}

/** Its partitions are free at once. */
export function removeMember(
  update: ConsumerGroupUpdate,
  member: Member,
  cause: RebalanceCause,
): void {
  erase(update, member.memberId);
  removeRegexIfUnused(update, member.subscribedTopicRegex);
  update.cause ??= { ...cause, member };
}

export function extendSession(update: ConsumerGroupUpdate, member: Member): void {
  restartSession(update, member.memberId, member.classicMemberMetadata?.sessionTimeoutMs);
}

/** The member is removed unless it does its next step of the rebalance in time. */
export function startRebalanceTimer(update: ConsumerGroupUpdate, member: Member): void {
  // Classic clients may set the rebalance timeout to 0.
  const minMs = member.classicMemberMetadata?.sessionTimeoutMs ?? 0;
  const timeoutMs = Math.max(member.rebalanceTimeoutMs, minMs);
  update.setTimer(rebalanceTimer(update.groupId, member.memberId), timeoutMs);
}

export function stopRebalanceTimer(update: ConsumerGroupUpdate, memberId: string): void {
  update.cancelTimer(rebalanceTimer(update.groupId, memberId));
  if (!update.soft.rejoining.has(memberId)) return;
  const rejoining = new Set(update.soft.rejoining);
  rejoining.delete(memberId);
  update.changeSoft({ rejoining });
}

function erase(update: ConsumerGroupUpdate, memberId: string): void {
  for (const record of memberTombstones(update.groupId, memberId)) update.write(record);
  endSession(update, memberId);
  stopRebalanceTimer(update, memberId);
}

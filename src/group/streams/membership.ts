/** Membership of a streams group: joining, changing, leaving and static members. */
import { ApiError, Errors } from '../../protocol/errors';
import {
  createUnreleasedError,
  endSession,
  JOIN_EPOCH,
  LEAVE_STATIC_MEMBER_EPOCH,
} from '../epochs/sessions';
import { replaceMember } from '../epochs/static-members';
import type { RebalanceCause } from '../rebalance-history';
import { joinTimer, rebalanceTimer } from '../timers';
import { type Assignment, type Member, NO_TASKS, newMember } from './member';
import { assignmentRecord, memberRecord, memberTombstones } from './record';
import type { StreamsGroupUpdate } from './update';

/**
 * Returns the member for a client that joins. A new one is not stored yet. Throws
 * UNRELEASED_INSTANCE_ID, GROUP_MAX_SIZE_REACHED or INVALID_REQUEST.
 */
export function admit(
  update: StreamsGroupUpdate,
  memberId: string,
  instanceId: string | null,
): Member {
  const { group, settings } = update;
  const known = group.members.get(memberId);
  const predecessor = group.staticMember(instanceId);
  if (predecessor !== undefined) {
    const mayRejoin = known === predecessor && settings.isLenient('static-member-rejoins');
    if (
      !mayRejoin &&
      group.assignmentOf(predecessor.memberId).memberEpoch !== LEAVE_STATIC_MEMBER_EPOCH
    ) {
      throw createUnreleasedError(instanceId, predecessor.memberId);
    }
    const store = { memberRecord, assignmentRecord, erase: (id: string) => erase(update, id) };
    return replaceMember<Member, Assignment>(update, predecessor, memberId, store);
  }
  const maxSize = settings.get('group.streams.max.size');
  if (known === undefined && group.members.size >= maxSize) {
    throw new ApiError(
      Errors.GROUP_MAX_SIZE_REACHED,
      `The group is full: group.streams.max.size is ${maxSize}.`,
    );
  }
  // The first assignment waits for more members, because moving a task means moving its state.
  const delayMs =
    group.members.size === 0 ? update.number('streams.initial.rebalance.delay.ms') : 0;
  if (delayMs > 0) {
    update.changeSoft({ isDelayed: true });
    update.setTimer(joinTimer(update.groupId), delayMs);
  }
  return known ?? newMember(memberId);
}

/** The fields that affect the assignment. A static member changes the rest without a rebalance. */
const ASSIGNMENT_FIELDS = ['topologyEpoch', 'rackId', 'clientTags', 'processId'] as const;

/** Stores the member if it is new or has changed. */
export function updateMember(update: StreamsGroupUpdate, before: Member, member: Member): void {
  const { memberId, instanceId } = member;
  const isNew = !update.group.members.has(memberId);
  const differs = (field: keyof Member): boolean =>
    before[field] !== member[field] &&
    serializeField(before, field) !== serializeField(member, field);
  const changed = (Object.keys(member) as (keyof Member)[]).filter(differs);
  if (!isNew && changed.length === 0) return;
  update.write(memberRecord(update.groupId, memberId, member));
  if (changed.includes('userEndpoint')) update.raiseEndpointEpoch();
  if (isNew) update.cause ??= { kind: 'member_joined', reason: 'member joined', member };
  else if (instanceId === null || ASSIGNMENT_FIELDS.some(differs)) {
    const reason = `member changed its ${changed.join(', ')}`;
    update.cause ??= { kind: 'member_changed', reason, member };
  }
}

/** The order of the tags does not count. */
const serializeField = (member: Member, field: keyof Member): string =>
  JSON.stringify(
    field === 'clientTags'
      ? member.clientTags.map(({ key, value }) => [key, value]).sort()
      : member[field],
  );

/** A static member leaves and intends to return. Its session timer keeps running. */
export function leaveTemporarily(
  update: StreamsGroupUpdate,
  { memberId, instanceId }: Member,
): void {
  const assignment = update.group.assignmentOf(memberId);
  // Its successor starts with the epoch 0, and must be able to commit for these tasks.
  const active = new Map(Array.from(assignment.assigned.active, ([task]) => [task, JOIN_EPOCH]));
  const assigned = { ...assignment.assigned, active };
  const away = {
    ...assignment,
    memberEpoch: LEAVE_STATIC_MEMBER_EPOCH,
    assigned,
    revoking: NO_TASKS,
  };
  update.write(assignmentRecord(update.groupId, memberId, away));
  stopRebalanceTimer(update, memberId);
  update.log('info', 'static member left and may return', { memberId, instanceId });
}

/** Its tasks are free at once. */
export function removeMember(
  update: StreamsGroupUpdate,
  member: Member,
  cause: RebalanceCause,
): void {
  erase(update, member.memberId);
  if (member.userEndpoint !== null) update.raiseEndpointEpoch();
  if (update.group.members.size === 0) update.cancelTimer(joinTimer(update.groupId));
  update.cause ??= { ...cause, member };
}

/** The member is removed unless it revokes its tasks in time. */
export function startRebalanceTimer(update: StreamsGroupUpdate, member: Member): void {
  update.setTimer(rebalanceTimer(update.groupId, member.memberId), member.rebalanceTimeoutMs);
}

export function stopRebalanceTimer(update: StreamsGroupUpdate, memberId: string): void {
  update.cancelTimer(rebalanceTimer(update.groupId, memberId));
}

function erase(update: StreamsGroupUpdate, memberId: string): void {
  for (const record of memberTombstones(update.groupId, memberId)) update.write(record);
  endSession(update, memberId);
  stopRebalanceTimer(update, memberId);
  update.setReport(memberId, undefined);
}

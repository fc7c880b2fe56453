/** How members stay in a classic group or leave it: Heartbeat, LeaveGroup and session timeouts. */
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { TimerName } from '../../state-machine/machine';
import type { RebalanceCause } from '../rebalance-history';
import { sessionTimer } from '../timers';
import { type ClassicGroup, type ClassicMember, haveAllJoined, staticMember } from './group';
import type { HeartbeatRequest, LeaveRequest, LeaveResponse } from './messages';
import { completeIfAllJoined, completeJoin, prepareRebalance, removeMember } from './rebalance';
import type { ClassicGroupUpdate } from './update';

/** Extends the member's session and tells it whether to rejoin. */
export function heartbeat(update: ClassicGroupUpdate, request: HeartbeatRequest): ErrorCode {
  const { memberId, groupInstanceId, generationId } = request;
  const error = memberError(update, memberId, groupInstanceId, 'Heartbeat');
  if (error !== Errors.NONE) return error;
  const { group } = update;
  if (generationId !== group.generationId) return Errors.ILLEGAL_GENERATION;
  if (group.state === 'Empty') return Errors.UNKNOWN_MEMBER_ID;
  extendSession(update, memberId);
  return group.state === 'PreparingRebalance' ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE;
}

/** Building the name of its timer would be the most expensive step of a heartbeat. */
const sessionTimers = new WeakMap<ClassicMember, TimerName>();

export function extendSession(update: ClassicGroupUpdate, memberId: string): void {
  const member = update.member(memberId);
  update.setTimer(sessionTimerOf(update.groupId, member), member.sessionTimeoutMs);
}

export function sessionTimerOf(groupId: string, member: ClassicMember): TimerName {
  let timer = sessionTimers.get(member);
  if (timer === undefined) {
    timer = sessionTimer(groupId, member.memberId);
    sessionTimers.set(member, timer);
  }
  return timer;
}

/** Removes members by member id, by group instance id, or by both. */
export function leave(update: ClassicGroupUpdate, members: LeaveRequest['members']): LeaveResponse {
  const before = update.group;
  let cause: RebalanceCause | undefined;
  const responses = members.map(({ memberId, groupInstanceId, reason }) => {
    const errorCode = leaveOne(update, memberId, groupInstanceId, reason || 'not provided');
    if (errorCode === Errors.NONE) {
      const member = before.members.get(memberId) ?? staticMember(before, groupInstanceId ?? '');
      cause ??= { kind: 'member_left', member, reason: 'member left', clientReason: reason };
    }
    return { memberId, groupInstanceId, errorCode };
  });
  if (cause !== undefined) {
    const { state } = update.group;
    if (state === 'Stable' || state === 'CompletingRebalance') {
      prepareRebalance(update, cause);
    } else {
      completeIfAllJoined(update);
    }
  }
  return { errorCode: Errors.NONE, members: responses };
}

/** Removes a member that sent no heartbeat in time, unless its JoinGroup or SyncGroup waits. */
export function sessionTimedOut(update: ClassicGroupUpdate, memberId: string): void {
  const { group } = update;
  if (group.pendingMembers.has(memberId)) {
    update.removePending(memberId);
    update.log('info', 'pending member did not join in time', { memberId });
    if (group.state === 'PreparingRebalance' && haveAllJoined(update.group)) completeJoin(update);
    return;
  }
  const member = group.members.get(memberId);
  if (member === undefined || (!member.isNew && isWaiting(member))) return;
  update.log('info', 'session of member timed out', { memberId });
  removeMember(update, member);
  if (group.state === 'PreparingRebalance') {
    if (haveAllJoined(update.group)) completeJoin(update);
  } else {
    prepareRebalance(update, {
      kind: 'member_timed_out',
      timeout: 'session',
      member,
      reason: 'session of member timed out',
    });
  }
}

/** As `identityError`. Logs when a member is fenced. */
export function memberError(
  update: ClassicGroupUpdate,
  memberId: string,
  groupInstanceId: string | null,
  request: string,
): ErrorCode {
  const error = identityError(update.group, memberId, groupInstanceId);
  if (error === Errors.FENCED_INSTANCE_ID) {
    update.log('info', 'member is fenced', { memberId, groupInstanceId, request });
  }
  return error;
}

/**
 * Whether the client is the member that it claims to be. If its group instance id now belongs to
 * another member, the client is fenced.
 */
export function identityError(
  group: ClassicGroup,
  memberId: string,
  groupInstanceId: string | null,
): ErrorCode {
  const member = group.members.get(memberId);
  if (groupInstanceId !== null && member?.groupInstanceId !== groupInstanceId) {
    const owner = staticMember(group, groupInstanceId);
    return owner === undefined ? Errors.UNKNOWN_MEMBER_ID : Errors.FENCED_INSTANCE_ID;
  }
  return member === undefined ? Errors.UNKNOWN_MEMBER_ID : Errors.NONE;
}

function leaveOne(
  update: ClassicGroupUpdate,
  memberId: string,
  groupInstanceId: string | null,
  reason: string,
): ErrorCode {
  const { group } = update;
  if (group.pendingMembers.has(memberId)) {
    update.removePending(memberId);
    update.cancelTimer(sessionTimer(group.groupId, memberId));
    return Errors.NONE;
  }
  const member = leavingMember(group, memberId, groupInstanceId);
  if (typeof member === 'number') return member;
  update.cancelTimer(sessionTimer(group.groupId, member.memberId));
  update.log('info', 'member left', { memberId: member.memberId, reason });
  removeMember(update, member);
  return Errors.NONE;
}

/** Administrators remove static members by group instance id alone. */
function leavingMember(
  group: ClassicGroup,
  memberId: string,
  groupInstanceId: string | null,
): ClassicMember | ErrorCode {
  if (memberId === '') {
    const member = groupInstanceId === null ? undefined : staticMember(group, groupInstanceId);
    return member ?? Errors.UNKNOWN_MEMBER_ID;
  }
  const error = identityError(group, memberId, groupInstanceId);
  if (error !== Errors.NONE) return error;
  return group.members.get(memberId) ?? Errors.UNKNOWN_MEMBER_ID;
}

const isWaiting = (member: ClassicMember): boolean =>
  member.awaitingJoin !== undefined || member.awaitingSync !== undefined;

/**
 * A rebalance of a classic group: all members rejoin (`PreparingRebalance`), the leader computes
 * the assignment (`CompletingRebalance`), and each member gets its part (`Stable`).
 */
import { Errors } from '../../protocol/errors';
import type { RebalanceCause } from '../rebalance-history';
import { joinTimer, sessionTimer, syncTimer } from '../timers';
import {
  type ClassicGroup,
  type ClassicMember,
  haveAllJoined,
  metadataOf,
  NO_ASSIGNMENT,
  rebalanceTimeoutMs,
  selectProtocol,
  syncTimeoutMs,
} from './group';
import { type JoinResponse, joinError, syncError } from './messages';
import { groupRecord } from './record';
import { consumerTopics } from './subscriptions';
import type { ClassicGroupUpdate } from './update';

/** Call this when members have changed. Starts a rebalance, or completes the one in progress. */
export function rebalanceOrComplete(update: ClassicGroupUpdate, cause: RebalanceCause): void {
  if (update.group.state === 'PreparingRebalance') completeIfAllJoined(update);
  else prepareRebalance(update, cause);
}

/** Starts a rebalance. An empty group first waits for more members to join. */
export function prepareRebalance(update: ClassicGroupUpdate, cause: RebalanceCause): void {
  const { group, settings } = update;
  if (group.state === 'CompletingRebalance') rejectWaitingSyncs(update);
  clearPendingSyncs(update);
  const isFirstRebalance = group.state === 'Empty';
  update.change({ isFirstRebalance, hasNewMember: false, initialDelay: undefined });
  update.transitionTo('PreparingRebalance');
  update.reportRebalance(cause, { generation: group.generationId });
  if (!isFirstRebalance) {
    completeOrWait(update);
    return;
  }
  const delayMs = settings.get('group.initial.rebalance.delay.ms');
  const remainingMs = Math.max(rebalanceTimeoutMs(update.group) - delayMs, 0);
  update.change({ initialDelay: { delayMs, remainingMs } });
  if (delayMs <= 0) extendDelayOrComplete(update);
  else update.setTimer(joinTimer(group.groupId), delayMs);
}

/** Ends the join phase once all members rejoined. An empty group's initial delay still applies. */
export function completeIfAllJoined(update: ClassicGroupUpdate): void {
  const { group } = update;
  if (group.state !== 'PreparingRebalance' || group.isFirstRebalance) return;
  if (haveAllJoined(group)) completeJoin(update);
}

/** The join timer has expired. */
export function joinTimedOut(update: ClassicGroupUpdate): void {
  const { group } = update;
  if (group.state !== 'PreparingRebalance') return;
  if (group.initialDelay !== undefined) extendDelayOrComplete(update);
  else completeJoin(update);
}

/** Starts the next generation with the members that have joined. */
export function completeJoin(update: ClassicGroupUpdate): void {
  const { groupId } = update.group;
  update.cancelTimer(joinTimer(groupId));
  update.change({ initialDelay: undefined });
  removeAbsentMembers(update);
  if (update.group.members.size > 0 && !electJoinedLeader(update)) {
    update.log('error', 'no member rejoined, waiting for another rebalance timeout', {});
    update.setTimer(joinTimer(groupId), rebalanceTimeoutMs(update.group));
    return;
  }
  const generationId = nextGeneration(update.group.generationId);
  if (update.group.members.size === 0) becomeEmpty(update, generationId);
  else startGeneration(update, generationId);
}

/** The response to a member that has joined the current generation. */
export function generationResponse(group: ClassicGroup, memberId: string): JoinResponse {
  return {
    errorCode: Errors.NONE,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? '',
    skipAssignment: false,
    memberId,
    members: memberId === group.leaderId ? membersForLeader(group) : [],
  };
}

/** What the leader needs to compute the assignment. */
export function membersForLeader(group: ClassicGroup): JoinResponse['members'] {
  return [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: metadataOf(member, group.protocolName),
  }));
}

/** Stores the leader's assignment and responds to the members that wait for it. */
export function propagateAssignment(
  update: ClassicGroupUpdate,
  assignments: ReadonlyMap<string, Buffer>,
): void {
  update.changeMembers((member) => ({
    ...member,
    assignment: assignments.get(member.memberId) ?? NO_ASSIGNMENT,
  }));
  update.write(groupRecord(update.group));
  const { protocolType, protocolName, groupId } = update.group;
  for (const member of update.group.members.values()) {
    if (member.awaitingSync === undefined) continue;
    update.respondToSync(member.awaitingSync, {
      errorCode: Errors.NONE,
      protocolType,
      protocolName,
      assignment: member.assignment,
    });
    update.setTimer(sessionTimer(groupId, member.memberId), member.sessionTimeoutMs);
  }
  update.changeMembers((member) => ({ ...member, awaitingSync: undefined }));
  update.transitionTo('Stable');
}

/** Removes a member and rejects its waiting requests, so that the client joins as a new member. */
export function removeMember(update: ClassicGroupUpdate, member: ClassicMember): void {
  if (member.awaitingJoin !== undefined) {
    update.respondToJoin(member.awaitingJoin, joinError('', Errors.UNKNOWN_MEMBER_ID));
  }
  if (member.awaitingSync !== undefined) {
    update.respondToSync(member.awaitingSync, syncError(Errors.UNKNOWN_MEMBER_ID));
  }
  update.removeMember(member.memberId);
}

/** The sync timer has expired: removes the members that have not sent SyncGroup. */
export function syncTimedOut(update: ClassicGroupUpdate): void {
  const { group } = update;
  if (group.state !== 'CompletingRebalance' && group.state !== 'Stable') return;
  const missing = [...group.members.values()].filter((member) => member.isSyncPending);
  if (missing.length === 0) return;
  for (const member of missing) {
    update.cancelTimer(sessionTimer(group.groupId, member.memberId));
    removeMember(update, member);
  }
  const memberIds = missing.map((member) => member.memberId);
  update.log('info', 'members removed that did not send SyncGroup in time', { memberIds });
  prepareRebalance(update, {
    kind: 'member_timed_out',
    timeout: 'rebalance',
    member: missing[0],
    reason: 'member did not send SyncGroup in time',
  });
}

function completeOrWait(update: ClassicGroupUpdate): void {
  if (haveAllJoined(update.group)) completeJoin(update);
  else update.setTimer(joinTimer(update.group.groupId), rebalanceTimeoutMs(update.group));
}

/** Each new member extends the initial delay, up to the rebalance timeout in total. */
function extendDelayOrComplete(update: ClassicGroupUpdate): void {
  const { initialDelay, hasNewMember, groupId } = update.group;
  if (initialDelay === undefined || !hasNewMember || initialDelay.remainingMs === 0) {
    completeJoin(update);
    return;
  }
  const delayMs = Math.min(
    update.settings.get('group.initial.rebalance.delay.ms'),
    initialDelay.remainingMs,
  );
  const remainingMs = Math.max(initialDelay.remainingMs - initialDelay.delayMs, 0);
  update.change({ hasNewMember: false, initialDelay: { delayMs, remainingMs } });
  update.setTimer(joinTimer(groupId), delayMs);
}

/** Removes dynamic members that did not rejoin. Static members stay until their session expires. */
function removeAbsentMembers(update: ClassicGroupUpdate): void {
  const { groupId, members } = update.group;
  const absent = [...members.values()].filter(
    (member) => member.awaitingJoin === undefined && member.groupInstanceId === null,
  );
  if (absent.length === 0) return;
  for (const member of absent) {
    update.removeMember(member.memberId);
    update.cancelTimer(sessionTimer(groupId, member.memberId));
  }
  const memberIds = absent.map((member) => member.memberId);
  update.log('info', 'members removed that did not rejoin in time', { memberIds });
}

/** The leader must have joined. Returns false if no member has. */
function electJoinedLeader(update: ClassicGroupUpdate): boolean {
  const { leaderId, members } = update.group;
  if (leaderId !== null && members.get(leaderId)?.awaitingJoin !== undefined) return true;
  for (const member of members.values()) {
    if (member.awaitingJoin === undefined) continue;
    update.change({ leaderId: member.memberId });
    const fields = { leaderId, newLeaderId: member.memberId };
    update.log('info', 'leader did not rejoin, new leader elected', fields);
    return true;
  }
  return false;
}

function becomeEmpty(update: ClassicGroupUpdate, generationId: number): void {
  update.change({ generationId, protocolName: null, leaderId: null, isFirstRebalance: false });
  update.change({ subscribedTopics: consumerTopics(update.group) });
  update.transitionTo('Empty');
  update.write(groupRecord(update.group));
  update.log('info', 'group is empty', { generation: generationId });
}

/** Responds to all members that have joined. The leader's response has all members' metadata. */
function startGeneration(update: ClassicGroupUpdate, generationId: number): void {
  const protocolName = selectProtocol(update.group);
  update.change({ generationId, protocolName, isFirstRebalance: false });
  update.change({ subscribedTopics: consumerTopics(update.group) });
  update.transitionTo('CompletingRebalance');
  const { group } = update;
  for (const member of group.members.values()) {
    if (member.awaitingJoin !== undefined) {
      update.respondToJoin(member.awaitingJoin, generationResponse(group, member.memberId));
    }
    update.setTimer(sessionTimer(group.groupId, member.memberId), member.sessionTimeoutMs);
  }
  update.changeMembers((member) => ({
    ...member,
    awaitingJoin: undefined,
    isNew: false,
    isSyncPending: true,
  }));
  const timeoutOf = update.settings.isLenient('slow-sync') ? syncTimeoutMs : rebalanceTimeoutMs;
  update.setTimer(syncTimer(group.groupId), timeoutOf(group));
  update.log('info', 'new generation started', {
    generation: generationId,
    members: group.members.size,
    protocol: group.protocolName,
    leader: group.leaderId,
  });
}

function rejectWaitingSyncs(update: ClassicGroupUpdate): void {
  const { groupId } = update.group;
  for (const member of update.group.members.values()) {
    if (member.awaitingSync === undefined) continue;
    update.respondToSync(member.awaitingSync, syncError(Errors.REBALANCE_IN_PROGRESS));
    update.setTimer(sessionTimer(groupId, member.memberId), member.sessionTimeoutMs);
  }
  update.changeMembers((member) => ({
    ...member,
    assignment: NO_ASSIGNMENT,
    awaitingSync: undefined,
  }));
}

function clearPendingSyncs(update: ClassicGroupUpdate): void {
  const isPending = [...update.group.members.values()].some((member) => member.isSyncPending);
  if (!isPending) return;
  update.changeMembers((member) => ({ ...member, isSyncPending: false }));
  update.cancelTimer(syncTimer(update.group.groupId));
}

/** Generation ids have 32 bits. They wrap around to 1, since 0 means "no generation yet". */
function nextGeneration(generationId: number): number {
  return generationId >= 0x7fff_ffff ? 1 : generationId + 1;
}

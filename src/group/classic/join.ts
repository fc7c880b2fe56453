/** JoinGroup: a member joins a classic group, or rejoins it for a rebalance. */
import { type ErrorCode, Errors } from '../../protocol/errors';
import { joinWithSuffix } from '../../protocol/truncate';
import type { Settings } from '../../settings/settings';
import type { Ticket } from '../../state-machine/machine';
import type { Caller } from '../group';
import type { RebalanceCause } from '../rebalance-history';
import { sessionTimer } from '../timers';
import {
  awaitingJoinCount,
  type ClassicMember,
  hasSameProtocols,
  NO_ASSIGNMENT,
  selectProtocol,
  staticMember,
  supportsProtocols,
} from './group';
import { type JoinRequest, type JoinResponse, joinError, syncError } from './messages';
import {
  completeIfAllJoined,
  generationResponse,
  membersForLeader,
  prepareRebalance,
  rebalanceOrComplete,
} from './rebalance';
import { groupRecord } from './record';
import { memberError } from './session';
import type { ClassicGroupUpdate } from './update';

/**
 * How long the JoinGroup request of a new member may wait. Until it is in a generation the member
 * sends no heartbeats, so nothing else would notice that it died.
 */
const NEW_MEMBER_JOIN_TIMEOUT_MS = 300_000;

/** A JoinGroup request with all that is needed to handle it. */
export interface JoinAttempt {
  readonly request: JoinRequest;
  readonly caller: Caller;
  readonly ticket: Ticket;
}

/** Responds at once, or when all members have joined. */
export function join(update: ClassicGroupUpdate, attempt: JoinAttempt): void {
  const { request, ticket } = attempt;
  const { group } = update;
  if (!hasRoomFor(update, request.memberId)) {
    rejectBecauseFull(update, attempt);
  } else if (!supportsProtocols(group, request.protocolType, request.protocols, request.memberId)) {
    update.respondToJoin(ticket, joinError(request.memberId, Errors.INCONSISTENT_GROUP_PROTOCOL));
  } else if (request.memberId === '') {
    joinWithoutId(update, attempt);
  } else {
    joinWithId(update, attempt);
  }
}

/** Errors in the request itself, whatever the state of the group. */
export function checkJoin(request: JoinRequest, settings: Settings): ErrorCode {
  const { groupId, sessionTimeoutMs } = request;
  if (groupId === '') return Errors.INVALID_GROUP_ID;
  return sessionTimeoutMs < settings.get('group.min.session.timeout.ms') ||
    sessionTimeoutMs > settings.get('group.max.session.timeout.ms')
    ? Errors.INVALID_SESSION_TIMEOUT
    : Errors.NONE;
}

/**
 * During a rebalance only members that have already rejoined are guaranteed to stay in the group.
 * In a group that has grown too large, the last ones to rejoin are rejected.
 */
function hasRoomFor(update: ClassicGroupUpdate, memberId: string): boolean {
  const { group, settings } = update;
  switch (group.state) {
    case 'Empty':
      return true;
    case 'PreparingRebalance':
      return (
        group.members.size < settings.get('group.max.size') ||
        group.members.get(memberId)?.awaitingJoin !== undefined ||
        awaitingJoinCount(group) < settings.get('group.max.size')
      );
    default:
      return group.members.has(memberId) || group.members.size < settings.get('group.max.size');
  }
}

function rejectBecauseFull(update: ClassicGroupUpdate, { request, ticket }: JoinAttempt): void {
  const { groupId, memberId } = request;
  update.respondToJoin(ticket, joinError('', Errors.GROUP_MAX_SIZE_REACHED));
  if (memberId === '') return;
  update.removePending(memberId);
  if (update.group.members.has(memberId)) update.removeMember(memberId);
  update.cancelTimer(sessionTimer(groupId, memberId));
  completeIfAllJoined(update);
}

function joinWithoutId(update: ClassicGroupUpdate, attempt: JoinAttempt): void {
  const { request, caller } = attempt;
  const { groupInstanceId } = request;
  const memberId = joinWithSuffix(groupInstanceId ?? caller.clientId, update.env.newUuid());
  if (groupInstanceId === null) {
    joinDynamic(update, attempt, memberId);
    return;
  }
  const known = staticMember(update.group, groupInstanceId);
  if (known === undefined) {
    update.log('info', 'static member joined', { memberId, groupInstanceId });
    addMember(update, attempt, memberId);
  } else {
    update.log('info', 'static member replaced', { memberId, replaced: known.memberId });
    replaceStatic(update, attempt, known, memberId);
  }
}

/** Since version 4, a member gets its id before it joins, so retries are recognized (KIP-394). */
function joinDynamic(update: ClassicGroupUpdate, attempt: JoinAttempt, memberId: string): void {
  const { request, caller, ticket } = attempt;
  if (caller.apiVersion < 4) {
    update.log('info', 'member joined', { memberId });
    addMember(update, attempt, memberId);
    return;
  }
  update.addPending(memberId, caller.connectionId);
  update.setTimer(sessionTimer(request.groupId, memberId), request.sessionTimeoutMs);
  update.respondToJoin(ticket, joinError(memberId, Errors.MEMBER_ID_REQUIRED));
}

function joinWithId(update: ClassicGroupUpdate, attempt: JoinAttempt): void {
  const { request, ticket } = attempt;
  const { memberId, groupInstanceId } = request;
  const { group } = update;
  if (group.pendingMembers.has(memberId)) {
    if (groupInstanceId !== null) {
      // Only dynamic members get their id before they join. Kafka gives an internal error here.
      update.respondToJoin(ticket, joinError(memberId, Errors.UNKNOWN_MEMBER_ID));
      return;
    }
    update.log('info', 'member joined', { memberId });
    addMember(update, attempt, memberId);
    return;
  }
  const error = memberError(update, memberId, groupInstanceId, 'JoinGroup');
  if (error !== Errors.NONE) {
    update.respondToJoin(ticket, joinError(memberId, error));
    return;
  }
  dropUnusedIds(update, attempt.caller);
  rejoin(update, attempt, update.member(memberId));
}

function rejoin(update: ClassicGroupUpdate, attempt: JoinAttempt, member: ClassicMember): void {
  const { request, ticket } = attempt;
  const { memberId } = member;
  const { group } = update;
  const isUnchanged = hasSameProtocols(member, request.protocols);
  switch (group.state) {
    case 'PreparingRebalance':
      updateMember(update, attempt, member);
      completeIfAllJoined(update);
      break;
    case 'CompletingRebalance':
      // The member may not have received the response to its previous JoinGroup.
      if (isUnchanged) update.respondToJoin(ticket, generationResponse(group, memberId));
      else rebalanceFor(update, attempt, member, 'member changed its metadata');
      break;
    case 'Stable':
      // A leader rejoins when topics have changed. Its metadata does not show that.
      if (group.leaderId === memberId) {
        rebalanceFor(update, attempt, member, 'leader rejoined');
      } else if (isUnchanged) {
        update.respondToJoin(ticket, { ...generationResponse(group, memberId), members: [] });
      } else {
        rebalanceFor(update, attempt, member, 'member changed its metadata');
      }
      break;
    default:
      update.respondToJoin(ticket, joinError(memberId, Errors.UNKNOWN_MEMBER_ID));
  }
}

function rebalanceFor(
  update: ClassicGroupUpdate,
  attempt: JoinAttempt,
  member: ClassicMember,
  reason: string,
): void {
  updateMember(update, attempt, member);
  prepareRebalance(update, causeOf(attempt, member.memberId, reason, 'member_changed'));
}

function addMember(update: ClassicGroupUpdate, attempt: JoinAttempt, memberId: string): void {
  const { request, caller, ticket } = attempt;
  const { group } = update;
  const isFirst = group.members.size === 0;
  update.removePending(memberId);
  dropUnusedIds(update, caller);
  update.putMember({
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    ...timeoutsOf(attempt),
    protocols: request.protocols,
    assignment: NO_ASSIGNMENT,
    isNew: true,
    awaitingJoin: ticket,
    awaitingSync: undefined,
    isSyncPending: false,
  });
  update.change({
    protocolType: isFirst ? request.protocolType : group.protocolType,
    leaderId: group.leaderId ?? memberId,
    hasNewMember:
      group.hasNewMember || (group.state === 'PreparingRebalance' && group.isFirstRebalance),
  });
  update.setTimer(sessionTimer(group.groupId, memberId), NEW_MEMBER_JOIN_TIMEOUT_MS);
  rebalanceOrComplete(update, causeOf(attempt, memberId, 'member joined'));
}

/**
 * A client that joins with one id will not use the others that it got. In Kafka, each rebalance
 * waits for them until their session times out.
 */
function dropUnusedIds(update: ClassicGroupUpdate, caller: Caller): void {
  if (!update.settings.isLenient('unused-member-ids')) return;
  const pendingMembers = new Map(update.group.pendingMembers);
  for (const [memberId, connectionId] of pendingMembers) {
    if (connectionId !== caller.connectionId) continue;
    pendingMembers.delete(memberId);
    update.cancelTimer(sessionTimer(update.groupId, memberId));
  }
  if (pendingMembers.size < update.group.pendingMembers.size) update.change({ pendingMembers });
}

/** Stores what the member sends now, and lets its request wait. */
function updateMember(
  update: ClassicGroupUpdate,
  attempt: JoinAttempt,
  member: ClassicMember,
): void {
  const { request, ticket } = attempt;
  if (member.awaitingJoin !== undefined && member.awaitingJoin !== ticket) {
    // The client has sent the request again over another connection. Only the newest one waits.
    const error = joinError(member.memberId, Errors.REBALANCE_IN_PROGRESS);
    update.respondToJoin(member.awaitingJoin, error);
  }
  update.putMember({
    ...member,
    ...timeoutsOf(attempt),
    protocols: request.protocols,
    awaitingJoin: ticket,
  });
}

/**
 * A static member that restarts joins without an id. It gets a new one, and the old id is fenced.
 * If the protocol stays the same, the group does not rebalance (KIP-345).
 */
function replaceStatic(
  update: ClassicGroupUpdate,
  attempt: JoinAttempt,
  known: ClassicMember,
  memberId: string,
): void {
  const { groupId, leaderId, state } = update.group;
  fence(update, known);
  dropUnusedIds(update, attempt.caller);
  update.removeMember(known.memberId);
  update.cancelTimer(sessionTimer(groupId, known.memberId));
  update.putMember({
    ...known,
    memberId,
    awaitingJoin: undefined,
    awaitingSync: undefined,
    isNew: false,
  });
  update.change({ leaderId: leaderId === known.memberId ? memberId : leaderId });
  update.setTimer(sessionTimer(groupId, memberId), attempt.request.sessionTimeoutMs);
  updateMember(update, attempt, update.member(memberId));
  if (state === 'PreparingRebalance') {
    completeIfAllJoined(update);
  } else if (state === 'Stable' && selectProtocol(update.group) === update.group.protocolName) {
    admitReplacement(update, attempt, memberId, leaderId);
  } else {
    prepareRebalance(update, causeOf(attempt, memberId, 'static member returned'));
  }
}

/** Responds to the requests of the member that was replaced. */
function fence(update: ClassicGroupUpdate, known: ClassicMember): void {
  if (known.awaitingJoin !== undefined) {
    const error = joinError(known.memberId, Errors.FENCED_INSTANCE_ID);
    update.respondToJoin(known.awaitingJoin, error);
  }
  if (known.awaitingSync !== undefined) {
    update.respondToSync(known.awaitingSync, syncError(Errors.FENCED_INSTANCE_ID));
  }
}

/**
 * A leader that learns that it is the leader computes a new assignment, but this generation has
 * one. Before version 9 the response therefore names the old leader. From then on it has
 * `skipAssignment` (KIP-814).
 */
function admitReplacement(
  update: ClassicGroupUpdate,
  { caller, ticket }: JoinAttempt,
  memberId: string,
  oldLeaderId: string | null,
): void {
  update.putMember({ ...update.member(memberId), awaitingJoin: undefined });
  const { group } = update;
  update.write(groupRecord(group));
  const isLeader = group.leaderId === memberId;
  const response: JoinResponse = { ...generationResponse(group, memberId), members: [] };
  update.respondToJoin(
    ticket,
    caller.apiVersion >= 9
      ? { ...response, skipAssignment: isLeader, members: isLeader ? membersForLeader(group) : [] }
      : { ...response, leader: oldLeaderId ?? '' },
  );
}

/** Version 0 has no rebalance timeout, so the session timeout applies. */
export function timeoutsOf({ request, caller }: Pick<JoinAttempt, 'request' | 'caller'>): {
  readonly rebalanceTimeoutMs: number;
  readonly sessionTimeoutMs: number;
} {
  const { sessionTimeoutMs, rebalanceTimeoutMs } = request;
  return {
    sessionTimeoutMs,
    rebalanceTimeoutMs: caller.apiVersion === 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
  };
}

const causeOf = (
  { request, caller }: JoinAttempt,
  memberId: string,
  reason: string,
  kind: RebalanceCause['kind'] = 'member_joined',
): RebalanceCause => ({
  kind,
  member: { memberId, clientId: caller.clientId, clientHost: caller.clientHost },
  reason,
  clientReason: request.reason,
});

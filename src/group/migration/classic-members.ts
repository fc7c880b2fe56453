/**
 * Members of the classic protocol in a consumer group. The coordinator acts as their leader: each
 * JoinGroup is one step of the member's reconciliation, SyncGroup returns the result, and Heartbeat
 * asks for the next JoinGroup. The generation is the member epoch. Rejections are ApiErrors.
 */

import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { ApiError, type ErrorCode, Errors, MalformedFrameError } from '../../protocol/errors';
import { joinWithSuffix } from '../../protocol/truncate';
import { commonProtocols } from '../classic/group';
import { timeoutsOf } from '../classic/join';
import {
  type HeartbeatRequest,
  type HeartbeatResponse,
  type JoinRequest,
  type JoinResponse,
  joinError,
  type LeaveRequest,
  type LeaveResponse,
  type SyncRequest,
  type SyncResponse,
  syncError,
} from '../classic/messages';
import { type Member, MemberState } from '../consumer/member';
import {
  admit,
  extendSession,
  removeMember,
  startRebalanceTimer,
  stopRebalanceTimer,
} from '../consumer/membership';
import { nextAssignment, reconcile } from '../consumer/reconciliation';
import { updateMember } from '../consumer/subscription';
import type { ConsumerGroupUpdate } from '../consumer/update';
import { keysOf } from '../epochs/partitions';
import { findMember, identify } from '../epochs/sessions';
import { updateEpoch, updateTargets } from '../epochs/target-assignment';
import type { Caller } from '../group';
import { classicAssignment, consumerMemberOf, policyAllows, protocolsOf } from './conversion';

export function join(
  update: ConsumerGroupUpdate,
  request: JoinRequest,
  caller: Caller,
): JoinResponse {
  checkClassicJoin(update, request);
  const { groupInstanceId: instanceId } = request;
  const hasId = request.memberId !== '';
  const memberId =
    request.memberId || joinWithSuffix(instanceId ?? caller.clientId, update.env.newUuid());
  const before =
    hasId && instanceId !== null
      ? identify(update.group, memberId, instanceId)
      : admit(update, memberId, instanceId);
  if (!hasId && instanceId === null && caller.apiVersion >= 4)
    return joinError(memberId, Errors.MEMBER_ID_REQUIRED);
  // As in Kafka, a static member stays static if it omits its instance id.
  const groupInstanceId = instanceId ?? before.instanceId;
  const { member, owned } = readMember(update, { ...request, memberId, groupInstanceId }, caller);
  // A member that was removed must learn that its partitions are lost. Otherwise it would commit
  // for them.
  if (hasId && !update.group.members.has(memberId) && keysOf(owned).length > 0) {
    throw new ApiError(Errors.UNKNOWN_MEMBER_ID);
  }
  updateMember(update, before, member);
  updateEpoch(update);
  updateTargets(update);
  reconcile(update, member, owned);
  extendSession(update, member);
  // The time to rejoin ends, and the time to send SyncGroup starts.
  stopRebalanceTimer(update, memberId);
  startRebalanceTimer(update, member);
  return {
    errorCode: Errors.NONE,
    generationId: update.group.assignmentOf(memberId).memberEpoch,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocolName: protocolNameOf(member),
    leader: '',
    memberId,
    members: [],
  };
}

export function sync(update: ConsumerGroupUpdate, request: SyncRequest): SyncResponse {
  const member = senderOf(update, request);
  const protocolType = CONSUMER_PROTOCOL_TYPE;
  const protocolName = request.protocolName ?? protocolNameOf(member);
  // Right after an upgrade, the member expects the protocol that the classic group chose.
  const isSupported = protocolsOf(member).some(({ name }) => name === protocolName);
  if (!isSupported || (request.protocolType ?? protocolType) !== protocolType) {
    throw new ApiError(Errors.INCONSISTENT_GROUP_PROTOCOL);
  }
  const { memberEpoch, state, assigned } = update.group.assignmentOf(member.memberId);
  // A member that must revoke partitions learns which ones from this response.
  if (memberEpoch < update.group.assignmentEpoch && state !== MemberState.unrevoked) {
    return syncError(askToRejoin(update, member));
  }
  stopRebalanceTimer(update, member.memberId);
  extendSession(update, member);
  const assignment = classicAssignment(member, assigned, update.env.image);
  return { errorCode: Errors.NONE, protocolType, protocolName, assignment };
}

export function heartbeat(
  update: ConsumerGroupUpdate,
  request: HeartbeatRequest,
): HeartbeatResponse {
  const member = senderOf(update, request);
  extendSession(update, member);
  // The group may have no other member whose heartbeats do this.
  updateEpoch(update);
  updateTargets(update);
  return { errorCode: mustRejoin(update, member) ? askToRejoin(update, member) : Errors.NONE };
}

/** Administrators also remove members of the consumer protocol with LeaveGroup. */
export function leave(
  update: ConsumerGroupUpdate,
  members: LeaveRequest['members'],
): LeaveResponse {
  const responses = members.map(({ memberId, groupInstanceId, reason }) => {
    // A request can list very many members. An ApiError for each would block the event loop.
    const result = (errorCode: ErrorCode) => ({ memberId, groupInstanceId, errorCode });
    const member = findMember(update.group, memberId, groupInstanceId);
    if (member === undefined) return result(Errors.UNKNOWN_MEMBER_ID);
    if (memberId !== '' && memberId !== member.memberId) return result(Errors.FENCED_INSTANCE_ID);
    removeMember(update, member, {
      kind: 'member_left',
      reason: 'member left',
      clientReason: reason,
    });
    return result(Errors.NONE);
  });
  return { errorCode: Errors.NONE, members: responses };
}

/** The classic members need a protocol in common, so that the group can become classic again. */
function checkClassicJoin({ group, settings }: ConsumerGroupUpdate, request: JoinRequest): void {
  if (!policyAllows(settings, 'upgrade') && !policyAllows(settings, 'downgrade')) {
    throw new ApiError(
      Errors.INCONSISTENT_GROUP_PROTOCOL,
      'group.consumer.migration.policy is disabled.',
    );
  }
  const others = group.members
    .values()
    .filter((member) => member.classicMemberMetadata !== null)
    .map((member) => ({ protocols: protocolsOf(member) }));
  const common = commonProtocols([request, ...others]);
  if (request.protocolType !== CONSUMER_PROTOCOL_TYPE || common.size === 0) {
    throw new ApiError(Errors.INCONSISTENT_GROUP_PROTOCOL);
  }
}

function readMember(update: ConsumerGroupUpdate, request: JoinRequest, caller: Caller) {
  try {
    const joined = { ...request, ...caller, ...timeoutsOf({ request, caller }) };
    return consumerMemberOf(update, joined);
  } catch (error) {
    if (!(error instanceof MalformedFrameError)) throw error;
    throw new ApiError(Errors.INCONSISTENT_GROUP_PROTOCOL, 'The subscription is malformed.');
  }
}

function senderOf({ group }: ConsumerGroupUpdate, request: HeartbeatRequest): Member {
  const member = identify(group, request.memberId, request.groupInstanceId);
  if (member.classicMemberMetadata === null) throw new ApiError(Errors.UNKNOWN_MEMBER_ID);
  if (request.generationId !== group.assignmentOf(member.memberId).memberEpoch) {
    throw new ApiError(Errors.ILLEGAL_GENERATION);
  }
  return member;
}

/** A client stops reading to rejoin. So it waits until all its new partitions are free. */
function mustRejoin(update: ConsumerGroupUpdate, member: Member): boolean {
  const { group } = update;
  if (group.isReconciled(member.memberId)) return false;
  if (group.assignmentOf(member.memberId).memberEpoch < group.assignmentEpoch) return true;
  return nextAssignment(update, member, null).state !== MemberState.unreleased;
}

function askToRejoin(update: ConsumerGroupUpdate, member: Member): ErrorCode {
  const { rejoining } = update.soft;
  if (!rejoining.has(member.memberId)) {
    update.changeSoft({ rejoining: new Set(rejoining).add(member.memberId) });
    startRebalanceTimer(update, member);
  }
  return Errors.REBALANCE_IN_PROGRESS;
}

const protocolNameOf = (member: Member): string => protocolsOf(member)[0]?.name ?? '';

/** ConsumerGroupHeartbeat: a member joins, gets partitions and leaves. */

import type { Uuid } from '../../base/ids';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import { assignorNames } from '../../settings/group-settings';
import type { Settings } from '../../settings/settings';
import { hasAny } from '../epochs/partitions';
import { checkEpoch, identify, JOIN_EPOCH, LEAVE_STATIC_MEMBER_EPOCH } from '../epochs/sessions';
import { checkedTopicNames } from '../epochs/subscription';
import { updateEpoch, updateTargets } from '../epochs/target-assignment';
import type { Caller } from '../group';
import type { Member } from './member';
import { admit, checkReleased, extendSession, leaveTemporarily, removeMember } from './membership';
import { epochOf } from './owned-partitions';
import { reconcile } from './reconciliation';
import { resolveRegex } from './regex';
import { updateMember } from './subscription';
import type { ConsumerGroupUpdate } from './update';

export type ConsumerHeartbeatRequest = RequestOf<typeof ConsumerGroupHeartbeat>;
export type ConsumerHeartbeatResponse = ResponseDraft<typeof ConsumerGroupHeartbeat>;

export interface HeartbeatCaller extends Caller {
  /**
   * The member may have lost a response with its previous connection. Java's client then sends all
   * fields. librdkafka does not after a timeout, and it waits for only one heartbeat interval.
   */
  readonly isNewConnection?: boolean;
}

const UNCHANGED_TIMEOUT = -1;

/** Throws an ApiError if the group rejects the member. */
export function heartbeat(
  update: ConsumerGroupUpdate,
  request: ConsumerHeartbeatRequest,
  caller: HeartbeatCaller,
): ConsumerHeartbeatResponse {
  if (request.memberEpoch < JOIN_EPOCH) return leave(update, request);
  const mayHaveLostResponse =
    caller.isNewConnection === true && update.settings.isLenient('lost-heartbeat-response');
  const before = senderOf(update, request, mayHaveLostResponse);
  const member = withChanges(update, before, request, caller);
  const { memberId } = member;
  extendSession(update, member);

  const hasNewSubscription = updateMember(update, before, member);
  resolveRegex(update, member, caller.mayDescribeTopic);
  updateEpoch(update);
  updateTargets(update);
  const isBehind = hasNewSubscription || !update.group.isReconciled(memberId);
  const hasChanged = isBehind && reconcile(update, member, request.topicPartitions);

  const { memberEpoch, assigned } = update.group.assignmentOf(memberId);
  const needsAssignment = hasChanged || isFullRequest(request) || mayHaveLostResponse;
  return {
    errorCode: Errors.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: update.config.heartbeatIntervalMs,
    assignment: needsAssignment ? { topicPartitions: assigned } : null,
  };
}

/** Throws an ApiError for errors in the request itself, whatever the state of the group. */
export function checkHeartbeat(
  request: ConsumerHeartbeatRequest,
  apiVersion: number,
  settings: Settings,
): void {
  const problem = problemOf(request, apiVersion);
  if (problem !== undefined) throw new ApiError(Errors.INVALID_REQUEST, problem);
  if (request.serverAssignor === null) return;
  const names = assignorNames(settings.get('group.consumer.assignors'));
  if (names.includes(request.serverAssignor)) return;
  throw new ApiError(
    Errors.UNSUPPORTED_ASSIGNOR,
    `ServerAssignor ${request.serverAssignor} is not supported. Use one of: ${names.join(', ')}.`,
  );
}

function problemOf(request: ConsumerHeartbeatRequest, apiVersion: number): string | undefined {
  const { memberEpoch, instanceId } = request;
  // From version 1 on, clients choose their member id themselves (KIP-1082).
  const needsId = apiVersion >= 1 || memberEpoch !== JOIN_EPOCH;
  if (needsId && request.memberId.trim() === '') return 'The member id is empty.';
  if (request.groupId.trim() === '') return 'The group id is empty.';
  if (instanceId?.trim() === '') return 'The instance id is empty.';
  if (request.rackId?.trim() === '') return 'The rack id is empty.';
  if (memberEpoch < LEAVE_STATIC_MEMBER_EPOCH) return `${memberEpoch} is not a member epoch.`;
  if (memberEpoch === LEAVE_STATIC_MEMBER_EPOCH && instanceId === null)
    return 'Only a static member can leave temporarily.';
  if (memberEpoch === JOIN_EPOCH && (!isFullRequest(request) || request.topicPartitions?.length)) {
    return 'To join, send a rebalance timeout, a subscription and an empty list of partitions.';
  }
  return undefined;
}

/** Clients send all fields when they join, and when they may have missed a response. */
const isFullRequest = (request: ConsumerHeartbeatRequest): boolean =>
  request.rebalanceTimeoutMs !== UNCHANGED_TIMEOUT &&
  (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
  request.topicPartitions !== null;

function senderOf(
  update: ConsumerGroupUpdate,
  request: ConsumerHeartbeatRequest,
  mayHaveLostResponse: boolean,
): Member {
  const { memberId, instanceId, memberEpoch, topicPartitions: owned } = request;
  if (memberEpoch === JOIN_EPOCH) {
    checkReleased(update, memberId, instanceId);
    return admit(update, memberId || update.env.newUuid(), instanceId);
  }
  const member = identify(update.group, memberId, instanceId);
  const current = update.group.assignmentOf(memberId);
  const isLost = (topicId: Uuid, partition: number) =>
    epochOf(current.assigned, topicId, partition) === undefined;
  // An omitted list is unchanged, and a member gets a new epoch only when it has nothing to revoke.
  const ownsOnlyAssigned = () => (owned === null ? mayHaveLostResponse : !hasAny(owned, isLost));
  checkEpoch(current, memberEpoch, ownsOnlyAssigned);
  return member;
}

/** Clients omit the fields that have not changed. */
function withChanges(
  update: ConsumerGroupUpdate,
  member: Member,
  request: ConsumerHeartbeatRequest,
  caller: Caller,
): Member {
  const { subscribedTopicNames: names, rebalanceTimeoutMs: timeoutMs } = request;
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames:
      names === null ? member.subscribedTopicNames : checkedTopicNames(update, names),
    subscribedTopicRegex: request.subscribedTopicRegex ?? member.subscribedTopicRegex,
    rebalanceTimeoutMs: timeoutMs === UNCHANGED_TIMEOUT ? member.rebalanceTimeoutMs : timeoutMs,
    serverAssignor: request.serverAssignor ?? member.serverAssignor,
    classicMemberMetadata: null,
  };
}

function leave(
  update: ConsumerGroupUpdate,
  { memberId, instanceId, memberEpoch }: ConsumerHeartbeatRequest,
): ConsumerHeartbeatResponse {
  const member = identify(update.group, memberId, instanceId);
  if (memberEpoch === LEAVE_STATIC_MEMBER_EPOCH) leaveTemporarily(update, member);
  else removeMember(update, member, { kind: 'member_left', reason: 'member left' });
  return { errorCode: Errors.NONE, memberId, memberEpoch, heartbeatIntervalMs: 0 };
}

/** ShareGroupHeartbeat: a member joins, gets partitions and leaves. */
import { isDeepStrictEqual } from 'node:util';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ShareGroupHeartbeat } from '../../protocol/apis/share-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import { areSame, keysOf } from '../epochs/partitions';
import { checkEpoch, endSession, identify, JOIN_EPOCH, restartSession } from '../epochs/sessions';
import { checkedTopicNames } from '../epochs/subscription';
import { updateEpoch, updateTargets } from '../epochs/target-assignment';
import type { Caller } from '../group';
import type { RebalanceCause } from '../rebalance-history';
import { assignmentRecord, type Member, memberTombstones } from './record';
import { topicsWithoutState } from './state-changes';
import type { ShareGroupUpdate } from './update';

export type ShareHeartbeatRequest = RequestOf<typeof ShareGroupHeartbeat>;
export type ShareHeartbeatResponse = ResponseDraft<typeof ShareGroupHeartbeat>;

/**
 * When a member gets its partitions. `after-interval` is Kafka's way: the assignment interval
 * applies. `now` ignores the interval. `with-state` does too, but gives no response yet if
 * partitions must be initialized first. The caller does that and repeats the heartbeat with `now`.
 */
export type AssignmentTiming = 'after-interval' | 'now' | 'with-state';

export interface HeartbeatResult {
  /** Undefined only for the timing `with-state`. */
  readonly response: ShareHeartbeatResponse | undefined;
  /** Some subscribed partitions have no state yet. */
  readonly lacksState?: boolean;
}

const LEAVE_EPOCH = -1;

/** Throws INVALID_REQUEST for errors in the request itself, whatever the state of the group. */
export function checkHeartbeat(request: ShareHeartbeatRequest): void {
  const problem = problemOf(request);
  if (problem !== undefined) throw new ApiError(Errors.INVALID_REQUEST, problem);
}

function problemOf(request: ShareHeartbeatRequest): string | undefined {
  if (request.memberId.trim() === '') return "MemberId can't be empty.";
  if (request.groupId.trim() === '') return "GroupId can't be empty.";
  if (request.rackId?.trim() === '') return "RackId can't be empty.";
  if (request.memberEpoch < LEAVE_EPOCH) return 'MemberEpoch is invalid.';
  if (request.memberEpoch === JOIN_EPOCH && !request.subscribedTopicNames?.length) {
    return 'To join, subscribe to at least one topic.';
  }
  return undefined;
}

/** Throws an ApiError if the group rejects the member. */
export function heartbeat(
  update: ShareGroupUpdate,
  request: ShareHeartbeatRequest,
  caller: Caller,
  timing: AssignmentTiming,
): HeartbeatResult {
  const { memberId, subscribedTopicNames } = request;
  const before = senderOf(update, request);
  if (request.memberEpoch === LEAVE_EPOCH) {
    removeMember(update, before, { kind: 'member_left', reason: 'member left' });
    const response = { memberId, memberEpoch: LEAVE_EPOCH, heartbeatIntervalMs: 0 };
    return { response: { errorCode: Errors.NONE, ...response } };
  }
  const member = updateMember(update, before, request, caller);
  restartSession(update, memberId);
  const lacksState = checkPartitions(update);
  if (lacksState && timing === 'with-state') return { response: undefined, lacksState };
  updateTargets(update, timing !== 'after-interval');
  const hasChanged = reconcile(update, member);

  const { memberEpoch, assignedPartitions } = update.group.assignmentOf(memberId);
  // Clients name their topics when they join, and when they may have missed a response.
  const needsAssignment = hasChanged || subscribedTopicNames !== null;
  const response = {
    errorCode: Errors.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: update.config.heartbeatIntervalMs,
    assignment: needsAssignment ? { topicPartitions: assignedPartitions } : null,
  };
  return { response, lacksState };
}

/** The records that it has acquired stay locked: the leaders of the partitions release them. */
export function removeMember(
  update: ShareGroupUpdate,
  member: Member,
  cause: RebalanceCause,
): void {
  for (const record of memberTombstones(update.groupId, member.memberId)) update.write(record);
  endSession(update, member.memberId);
  update.cause = { ...cause, member };
}

/** A member that joins is not stored yet. */
function senderOf(
  { group, settings }: ShareGroupUpdate,
  { memberId, memberEpoch }: ShareHeartbeatRequest,
): Member {
  if (memberEpoch !== JOIN_EPOCH || group.members.has(memberId)) {
    const member = identify(group, memberId, null);
    const current = group.assignmentOf(memberId);
    if (memberEpoch > JOIN_EPOCH) checkEpoch(current, memberEpoch, () => true, 'share');
    return member;
  }
  const maxSize = settings.get('group.share.max.size');
  if (group.members.size >= maxSize) {
    const message = `The group is full: group.share.max.size is ${maxSize}.`;
    throw new ApiError(Errors.GROUP_MAX_SIZE_REACHED, message);
  }
  const unknown = { rackId: null, clientId: '', clientHost: '', subscribedTopicNames: [] };
  return { memberId, instanceId: null, ...unknown };
}

/** Stores the member if it has changed. Clients omit the fields that have not. */
function updateMember(
  update: ShareGroupUpdate,
  before: Member,
  { groupId, memberId, rackId, subscribedTopicNames: names }: ShareHeartbeatRequest,
  { clientId, clientHost }: Caller,
): Member {
  const member = {
    ...before,
    rackId: rackId ?? before.rackId,
    clientId,
    clientHost,
    subscribedTopicNames: names ? checkedTopicNames(update, names) : before.subscribedTopicNames,
  };
  if (isDeepStrictEqual(before, member)) return before;
  if (!update.group.members.has(memberId)) {
    update.cause = { kind: 'member_joined', member, reason: 'member joined' };
  } else if (!areSame(before.subscribedTopicNames, member.subscribedTopicNames)) {
    update.cause = { kind: 'member_changed', member, reason: 'member changed its subscription' };
  }
  update.write({ type: 'ShareGroupMemberMetadata', key: { groupId, memberId }, value: member });
  return member;
}

/**
 * Raises the group epoch if the group needs new targets, for example because partitions were
 * initialized. Returns whether uninitialized partitions remain. Most heartbeats need not visit the
 * partitions.
 */
function checkPartitions(update: ShareGroupUpdate): boolean {
  updateEpoch(update);
  const { epoch, assignmentEpoch, targets } = update.group;
  if (update.soft.settledEpoch === epoch) return false;
  const lacksState = topicsWithoutState(update).length > 0;
  if (assignmentEpoch < epoch) return lacksState;
  const assigned = new Set(keysOf(targets.values().flat()));
  if (keysOf(update.assignable()).some((key) => !assigned.has(key))) {
    update.cause = { kind: 'topics_changed', reason: 'new partitions were initialized' };
    updateEpoch(update);
  } else if (!lacksState) update.changeSoft({ settledEpoch: epoch });
  return lacksState;
}

/**
 * Nothing is revoked, so the member takes its target in one step. Returns whether its partitions
 * have changed.
 */
function reconcile(update: ShareGroupUpdate, { memberId, subscribedTopicNames }: Member): boolean {
  const { group, env } = update;
  const current = group.assignmentOf(memberId);
  if (current.memberEpoch === group.epoch) return false;
  // The target can be older than the subscription, or than the deletion of a topic.
  const names = new Set(subscribedTopicNames);
  const assignedPartitions = (group.targets.get(memberId) ?? []).filter(({ topicId }) => {
    const topic = env.image.topicById(topicId);
    return topic !== undefined && names.has(topic.name);
  });
  const hasChanged = !areSame(keysOf(current.assignedPartitions), keysOf(assignedPartitions));
  const memberEpoch = group.assignmentEpoch;
  const isNewEpoch = memberEpoch !== current.memberEpoch;
  if (!hasChanged && !isNewEpoch) return false;
  const previousMemberEpoch = isNewEpoch ? current.memberEpoch : current.previousMemberEpoch;
  const next = { memberEpoch, previousMemberEpoch, assignedPartitions };
  update.write(assignmentRecord(group.groupId, memberId, next));
  return hasChanged;
}

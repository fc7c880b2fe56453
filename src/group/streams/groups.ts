/** The streams protocol (KIP-1071): turns each request and timer of a group into a decision. */
import { respond, type Ticket } from '../../machine/machine';
import { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import { ApiError, type ErrorCode, Errors } from '../../protocol/errors';
import { EpochGroups } from '../epochs/groups';
import { commitError, fetchError, type FindCommitter } from '../epochs/offset-fencing';
import { awaitedBy, timeoutCause } from '../epochs/revoking';
import { JOIN_EPOCH, restartSession } from '../epochs/sessions';
import { updateEpoch, updateTargets } from '../epochs/target-assignment';
import type { Caller, GroupDecision, GroupNow } from '../group';
import type { CommitRequest, FetchRequest } from '../offsets';
import type { Awaited } from '../rebalance-history';
import type { GroupTimer } from '../timers';
import { describeError, describeGroup } from './description';
import { StreamsGroup } from './group';
import { heartbeat, type StreamsHeartbeatResponse } from './heartbeat';
import { removeMember, startRebalanceTimer } from './membership';
import { groupTombstones } from './record';
import type { StreamsHeartbeatRequest } from './request';
import type { StreamsSoftState } from './soft-state';
import { taskOf } from './tasks';
import type { InternalTopic } from './topology';
import { StreamsGroupUpdate } from './update';

export interface HeartbeatResult {
  /** Undefined if the caller should first create the topics, and then ask again. */
  readonly response: StreamsHeartbeatResponse | undefined;
  /** The internal topics that the caller should create. */
  readonly missingTopics: readonly InternalTopic[];
}

export class StreamsGroups extends EpochGroups<StreamsGroupUpdate> {
  protected readonly type = 'streams';
  protected readonly tombstones = groupTombstones;

  /**
   * StreamsGroupHeartbeat, after `checkSize` and `checkHeartbeat`. Responds with a
   * `HeartbeatResult`. A member that joins creates the group, or converts an empty classic one.
   * With `topicsFirst`, nothing changes if only missing internal topics keep it from its tasks.
   */
  streamsHeartbeat(
    request: StreamsHeartbeatRequest,
    caller: Caller,
    ticket: Ticket,
    now: GroupNow,
    topicsFirst = false,
  ): GroupDecision {
    const { groupId } = request;
    let postponed: HeartbeatResult | undefined;
    const handle = (update: StreamsGroupUpdate): HeartbeatResult => {
      if (this.find(groupId) === undefined) this.#prepareNewGroup(update, request.memberEpoch);
      const response = heartbeat(update, request, caller);
      const missingTopics = request.memberEpoch < JOIN_EPOCH ? [] : update.layout.missingTopics;
      if (topicsFirst && missingTopics.length > 0 && !update.soft.isDelayed) {
        postponed = { response: undefined, missingTopics };
      }
      return { response, missingTopics };
    };
    const decision = this.request(groupId, ticket, now, handle, (code, message) => ({
      response: StreamsGroupHeartbeat.errorResponse(request, code, caller.apiVersion, message),
      missingTopics: [],
    }));
    return postponed === undefined ? decision : respond(ticket, postponed);
  }

  /** Responds with a `DescribedStreamsGroup`. */
  describe(groupId: string, ticket: Ticket, now: GroupNow): GroupDecision {
    const response =
      this.find(groupId) === undefined
        ? describeError(groupId, Errors.GROUP_ID_NOT_FOUND, this.notFoundMessage(groupId))
        : describeGroup(this.update(groupId, now));
    return respond(ticket, response, this.state.metadataOffsetOf(groupId));
  }

  awaited(groupId: string): Awaited {
    return awaitedBy(this.#group(groupId));
  }

  commitError(request: CommitRequest, caller: Caller, isTransactional: boolean): ErrorCode {
    const group = this.#group(request.groupId);
    return commitError(group, committerIn, request, caller.apiVersion, isTransactional);
  }

  fetchError(request: FetchRequest): ErrorCode {
    return fetchError(this.#group(request.groupId), committerIn, request);
  }

  onTimer(timer: GroupTimer, now: GroupNow): GroupDecision {
    const update = this.update(timer.groupId, now);
    if (timer.kind === 'session' || timer.kind === 'rebalance') {
      const member = update.group.members.get(timer.memberId);
      if (member !== undefined) removeMember(update, member, timeoutCause(timer.kind));
    } else if (timer.kind === 'join' && update.soft.isDelayed) {
      update.changeSoft({ isDelayed: false });
      updateEpoch(update);
      updateTargets(update);
    }
    return this.finish(update);
  }

  protected startTimers(update: StreamsGroupUpdate): void {
    for (const member of update.group.members.values()) {
      restartSession(update, member.memberId);
      if (update.group.isRevoking(member.memberId)) startRebalanceTimer(update, member);
    }
    // Members know numbers of the previous coordinator. One that counted from 0 could meet them.
    const endpointEpoch = update.now.wallMs % 2 ** 30;
    if (update.group.members.size > 0) update.changeSoft({ endpointEpoch });
  }

  protected update(groupId: string, now: GroupNow): StreamsGroupUpdate {
    const group = this.find(groupId);
    const soft = group && this.live.softStateOf<StreamsSoftState>(groupId);
    return new StreamsGroupUpdate(group ?? new StreamsGroup(groupId), soft, now, this.settings);
  }

  /** Throws GROUP_ID_NOT_FOUND unless a member joins, and the id is free for a streams group. */
  #prepareNewGroup(update: StreamsGroupUpdate, memberEpoch: number): void {
    const { groupId } = update;
    const isKnown = this.state.has(groupId);
    if (memberEpoch === JOIN_EPOCH) {
      if (this.live.find(groupId) === undefined) return;
      if (this.live.classicGroup(groupId)?.state === 'Empty') {
        update.include(this.classic.remove(groupId, 'group now uses the streams protocol', {}));
        return;
      }
    }
    const message =
      isKnown || memberEpoch < JOIN_EPOCH
        ? this.notFoundMessage(groupId)
        : `Streams group ${groupId} not found.`;
    throw new ApiError(Errors.GROUP_ID_NOT_FOUND, message);
  }

  /** An empty group if there is none yet. */
  #group(groupId: string): StreamsGroup {
    return this.find(groupId) ?? new StreamsGroup(groupId);
  }
}

/** A partition belongs to the member on which its task is active. */
const committerIn: FindCommitter<StreamsGroup> = (group, memberId) => {
  if (!group.members.has(memberId)) return undefined;
  const { memberEpoch, assigned, revoking } = group.assignmentOf(memberId);
  return {
    memberEpoch,
    isClassic: false,
    ownedSince({ name }, partition) {
      const subtopologyId = group.topology.readers.get(name);
      if (subtopologyId === undefined) return undefined;
      const task = taskOf(subtopologyId, partition);
      return assigned.active.get(task) ?? revoking.active.get(task);
    },
  };
};

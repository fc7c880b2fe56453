/** The streams protocol (KIP-1071): turns each request and timer of a group into a decision. */
import { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import { respond, type Ticket } from '../../state-machine/machine';
import { RevokingGroups } from '../epochs/revocation';
import { JOIN_EPOCH, restartSession, TIMEOUT_CAUSES } from '../epochs/sessions';
import { updateEpoch, updateTargets } from '../epochs/target-assignment';
import type { Caller, GroupDecision, GroupEnv } from '../group';
import type { GroupTypeHandler } from '../group-type-handler';
import type { GroupTimer } from '../timers';
import { describeError, describeGroup } from './description';
import { StreamsGroup } from './group';
import { heartbeat, recordShutdownRequest, type StreamsHeartbeatResponse } from './heartbeat';
import { removeMember, startRebalanceTimer } from './membership';
import { groupTombstones } from './record';
import type { StreamsHeartbeatRequest } from './request';
import type { StreamsSoftState } from './soft-state';
import type { InternalTopic } from './topology';
import { StreamsGroupUpdate } from './update';

export interface HeartbeatResult {
  /** Undefined if the caller should first create the topics, and then call again. */
  readonly response: StreamsHeartbeatResponse | undefined;
  /** The internal topics that the caller should create. */
  readonly missingTopics: readonly InternalTopic[];
}

export class StreamsGroups extends RevokingGroups<StreamsGroupUpdate> {
  protected readonly type = 'streams';
  protected readonly tombstones = groupTombstones;

  /** `classic` removes an empty classic group whose id a streams group takes over. */
  constructor(
    private readonly classic: Pick<GroupTypeHandler, 'remove'>,
    ...shared: ConstructorParameters<typeof RevokingGroups>
  ) {
    super(...shared);
  }

  /**
   * StreamsGroupHeartbeat, after `checkSize` and `checkHeartbeat`. Responds with a
   * `HeartbeatResult`. A member that joins creates the group, or converts an empty classic one.
   * With `topicsFirst`, nothing changes if only missing internal topics keep it from its tasks.
   */
  streamsHeartbeat(
    request: StreamsHeartbeatRequest,
    caller: Caller,
    ticket: Ticket,
    env: GroupEnv,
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
    const decision = this.request(groupId, ticket, env, handle, (code, message, update) => {
      // A thread that the group has already removed can still stop the application as it leaves.
      const isHeard = request.memberEpoch < JOIN_EPOCH && update.group.members.size > 0;
      if (isHeard) recordShutdownRequest(update, request);
      const response = StreamsGroupHeartbeat.errorResponse(
        request,
        code,
        caller.apiVersion,
        message,
      );
      return { response, missingTopics: [] };
    });
    return postponed === undefined ? decision : respond(ticket, postponed);
  }

  /** Responds with a `DescribedStreamsGroup`. */
  describe(groupId: string, ticket: Ticket, env: GroupEnv): GroupDecision {
    const response =
      this.find(groupId) === undefined
        ? describeError(groupId, Errors.GROUP_ID_NOT_FOUND, this.notFoundMessage(groupId))
        : describeGroup(this.update(groupId, env));
    return respond(ticket, response, this.state.metadataOffsetOf(groupId));
  }

  onTimer(timer: GroupTimer, env: GroupEnv): GroupDecision {
    const update = this.update(timer.groupId, env);
    if (timer.kind === 'session' || timer.kind === 'rebalance') {
      const member = update.group.members.get(timer.memberId);
      if (member !== undefined) removeMember(update, member, TIMEOUT_CAUSES[timer.kind]);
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
    // The epoch is not stored. If it began at 0 again, it could equal one that a member has from
    // the previous coordinator, and that member would keep its outdated endpoints.
    const endpointEpoch = update.env.wallMs % 2 ** 30;
    if (update.group.members.size > 0) update.changeSoft({ endpointEpoch });
  }

  protected update(groupId: string, env: GroupEnv): StreamsGroupUpdate {
    const group = this.find(groupId);
    const soft = group && this.live.softStateOf<StreamsSoftState>(groupId);
    return new StreamsGroupUpdate(group ?? new StreamsGroup(groupId), soft, env, this.settings);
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

  protected group(groupId: string): StreamsGroup {
    return this.find(groupId) ?? new StreamsGroup(groupId);
  }
}

/** The consumer protocol (KIP-848): turns each request and timer of a group into a decision. */

import { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import { respond, type Ticket } from '../../state-machine/machine';
import { checkJoin } from '../classic/join';
import {
  type HeartbeatRequest,
  type JoinRequest,
  joinError,
  type LeaveRequest,
  type SyncRequest,
  syncError,
} from '../classic/messages';
import { describeError } from '../epochs/describe-error';
import { RevokingGroups } from '../epochs/revocation';
import { JOIN_EPOCH, TIMEOUT_CAUSES } from '../epochs/sessions';
import type { Caller, GroupDecision, GroupEnv } from '../group';
import type { ClassicProtocol } from '../group-type-handler';
import * as classicMembers from '../migration/classic-members';
import { downgrade, shouldDowngrade } from '../migration/downgrade';
import { upgrade } from '../migration/upgrade';
import type { GroupTimer } from '../timers';
import { assignorOf } from './assignment-input';
import { describeGroup } from './description';
import { ConsumerGroup } from './group';
import {
  type ConsumerHeartbeatRequest,
  checkHeartbeat,
  type HeartbeatCaller,
  heartbeat,
} from './heartbeat';
import { extendSession, removeMember, startRebalanceTimer } from './membership';
import { groupTombstones } from './record';
import { continueSearch } from './regex';
import type { ConsumerSoftState } from './soft-state';
import { ConsumerGroupUpdate } from './update';

export class ConsumerGroups extends RevokingGroups<ConsumerGroupUpdate> implements ClassicProtocol {
  protected readonly type = 'consumer';
  protected readonly tombstones = groupTombstones;

  /** ConsumerGroupHeartbeat. A member that joins creates the group, or converts a classic one. */
  consumerHeartbeat(
    request: ConsumerHeartbeatRequest,
    caller: HeartbeatCaller,
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision {
    const { groupId } = request;
    const handle = (update: ConsumerGroupUpdate) => {
      checkHeartbeat(request, caller.apiVersion, this.settings);
      if (this.find(groupId) === undefined) {
        if (request.memberEpoch !== JOIN_EPOCH || this.state.epochGroup(groupId) !== undefined) {
          throw new ApiError(Errors.GROUP_ID_NOT_FOUND, this.notFoundMessage(groupId));
        }
        const classic = this.live.classicGroup(groupId);
        if (classic !== undefined) upgrade(update, classic);
      }
      return heartbeat(update, request, caller);
    };
    return this.request(groupId, ticket, env, handle, (code, message) =>
      ConsumerGroupHeartbeat.errorResponse(request, code, caller.apiVersion, message),
    );
  }

  /** Responds with a `DescribedConsumerGroup`. */
  describe(groupId: string, ticket: Ticket, env: GroupEnv): GroupDecision {
    const group = this.find(groupId);
    const response =
      group === undefined
        ? describeError(groupId, Errors.GROUP_ID_NOT_FOUND, this.notFoundMessage(groupId))
        : describeGroup(group, assignorOf(this.update(groupId, env)), env.image);
    const lastRebalance = group && this.live.rebalances.lastOf(groupId);
    return respond(ticket, { ...response, lastRebalance }, this.state.metadataOffsetOf(groupId));
  }

  join(request: JoinRequest, caller: Caller, ticket: Ticket, env: GroupEnv): GroupDecision {
    const { groupId, memberId } = request;
    const errorCode = checkJoin(request, this.settings);
    if (errorCode !== Errors.NONE) return respond(ticket, joinError(memberId, errorCode));
    const handle = (update: ConsumerGroupUpdate) => classicMembers.join(update, request, caller);
    // Unlike a classic group, Kafka's consumer group omits the id of a member that it refuses.
    return this.request(groupId, ticket, env, handle, (code) => joinError('', code));
  }

  sync(request: SyncRequest, ticket: Ticket, env: GroupEnv): GroupDecision {
    const handle = (update: ConsumerGroupUpdate) => classicMembers.sync(update, request);
    return this.request(request.groupId, ticket, env, handle, syncError);
  }

  heartbeat(request: HeartbeatRequest, ticket: Ticket, env: GroupEnv): GroupDecision {
    const handle = (update: ConsumerGroupUpdate) => classicMembers.heartbeat(update, request);
    return this.request(request.groupId, ticket, env, handle, (errorCode) => ({ errorCode }));
  }

  leave(
    groupId: string,
    members: LeaveRequest['members'],
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision {
    const update = this.update(groupId, env);
    update.respond(ticket, classicMembers.leave(update, members));
    return this.finish(update);
  }

  onTimer(timer: GroupTimer, env: GroupEnv): GroupDecision {
    const update = this.update(timer.groupId, env);
    if (timer.kind === 'regex') continueSearch(update, timer.regex);
    else if (timer.kind === 'session' || timer.kind === 'rebalance') {
      const member = update.group.members.get(timer.memberId);
      if (member !== undefined) removeMember(update, member, TIMEOUT_CAUSES[timer.kind]);
    }
    return this.finish(update);
  }

  protected startTimers(update: ConsumerGroupUpdate): void {
    for (const member of update.group.members.values()) {
      extendSession(update, member);
      if (update.group.isRevoking(member.memberId)) startRebalanceTimer(update, member);
    }
  }

  /** Also downgrades the group, if that is due. */
  protected override finish(update: ConsumerGroupUpdate): GroupDecision {
    if (!update.hasRecords || !shouldDowngrade(update)) return super.finish(update);
    downgrade(update);
    return update.decision(this.state.metadataOffsetOf(update.groupId));
  }

  protected update(groupId: string, env: GroupEnv): ConsumerGroupUpdate {
    const soft = this.live.softStateOf<ConsumerSoftState>(groupId);
    return new ConsumerGroupUpdate(this.group(groupId), soft, env, this.settings);
  }

  protected group(groupId: string): ConsumerGroup {
    return this.find(groupId) ?? new ConsumerGroup(groupId);
  }
}

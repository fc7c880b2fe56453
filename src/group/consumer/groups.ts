/** The consumer protocol (KIP-848): turns each request and timer of a group into a decision. */
import {
  type Effect,
  respond,
  type SendId,
  type SendResult,
  type Ticket,
} from '../../machine/machine';
import { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import { ApiError, type ErrorCode, Errors } from '../../protocol/errors';
import type { Settings } from '../../settings/settings';
import {
  type HeartbeatRequest,
  type JoinRequest,
  joinError,
  type LeaveRequest,
  type SyncRequest,
  syncError,
} from '../classic/messages';
import type { Caller, GroupDecision, GroupNow } from '../group';
import type { GroupKind } from '../kind';
import * as classicMembers from '../migration/classic-members';
import { downgrade, shouldDowngrade } from '../migration/downgrade';
import { upgrade } from '../migration/upgrade';
import type { CommitRequest, FetchRequest } from '../offsets';
import type { GroupState, LiveGroups } from '../state';
import type { GroupTimer } from '../timers';
import { combine } from '../update';
import { describeError, describeGroup } from './description';
import { ConsumerGroup } from './group';
import { type ConsumerHeartbeatRequest, checkHeartbeat, heartbeat } from './heartbeat';
import { JOIN_EPOCH } from './member';
import { extendSession, removeMember, startRebalanceTimer } from './membership';
import { commitError, fetchError } from './offset-fencing';
import { groupTombstones } from './record';
import { continueSearch } from './regex';
import { updateEpoch } from './subscription';
import { assignorOf, completeJob } from './target-assignment';
import { ConsumerGroupUpdate } from './update';

const TIMEOUT_REASONS = {
  session: 'session of member timed out',
  rebalance: 'member did not finish the rebalance within its rebalance timeout',
};

export class ConsumerGroups implements GroupKind {
  /** `classic` takes over an empty group when a classic member joins it. */
  constructor(
    private readonly state: GroupState,
    private readonly live: LiveGroups,
    private readonly settings: Settings,
    private readonly classic: GroupKind,
  ) {}

  /** ConsumerGroupHeartbeat. A member that joins creates the group, or converts a classic one. */
  consumerHeartbeat(
    request: ConsumerHeartbeatRequest,
    caller: Caller,
    ticket: Ticket,
    now: GroupNow,
  ): GroupDecision {
    const { groupId } = request;
    const handle = (update: ConsumerGroupUpdate) => {
      checkHeartbeat(request, caller.apiVersion, this.settings);
      if (this.state.consumerGroup(groupId) === undefined) {
        if (request.memberEpoch !== JOIN_EPOCH) {
          throw new ApiError(Errors.GROUP_ID_NOT_FOUND, this.#notFoundMessage(groupId));
        }
        const classic = this.live.classicGroup(groupId);
        if (classic !== undefined) upgrade(update, classic);
      }
      return heartbeat(update, request, caller);
    };
    return this.#request(groupId, ticket, now, handle, (code, message) =>
      ConsumerGroupHeartbeat.errorResponse(request, code, caller.apiVersion, message),
    );
  }

  /** Responds with a `DescribedConsumerGroup`. */
  describe(groupId: string, ticket: Ticket, now: GroupNow): GroupDecision {
    const group = this.state.consumerGroup(groupId);
    const response =
      group === undefined
        ? describeError(groupId, Errors.GROUP_ID_NOT_FOUND, this.#notFoundMessage(groupId))
        : describeGroup(group, assignorOf(this.#update(groupId, now)), now.image);
    const lastRebalance = group && this.live.lastRebalanceOf(groupId);
    return respond(ticket, { ...response, lastRebalance }, this.state.metadataOffsetOf(groupId));
  }

  join(request: JoinRequest, caller: Caller, ticket: Ticket, now: GroupNow): GroupDecision {
    const { groupId, memberId } = request;
    if (this.isUnused(groupId)) {
      const joined = this.classic.join(request, caller, ticket, now);
      if (joined.records.length === 0) return joined;
      return combine([this.remove(groupId, 'group now uses the classic protocol', {}), joined]);
    }
    const handle = (update: ConsumerGroupUpdate) => classicMembers.join(update, request, caller);
    return this.#request(groupId, ticket, now, handle, (code) => joinError(memberId, code));
  }

  sync(request: SyncRequest, ticket: Ticket, now: GroupNow): GroupDecision {
    const handle = (update: ConsumerGroupUpdate) => classicMembers.sync(update, request);
    return this.#request(request.groupId, ticket, now, handle, syncError);
  }

  heartbeat(request: HeartbeatRequest, ticket: Ticket, now: GroupNow): GroupDecision {
    const handle = (update: ConsumerGroupUpdate) => classicMembers.heartbeat(update, request);
    return this.#request(request.groupId, ticket, now, handle, (errorCode) => ({ errorCode }));
  }

  leave(
    groupId: string,
    members: LeaveRequest['members'],
    ticket: Ticket,
    now: GroupNow,
  ): GroupDecision {
    const update = this.#update(groupId, now);
    update.respond(ticket, classicMembers.leave(update, members));
    return this.#finish(update);
  }

  commitError(request: CommitRequest, caller: Caller, isTransactional: boolean): ErrorCode {
    return commitError(this.#group(request.groupId), request, caller.apiVersion, isTransactional);
  }

  fetchError(request: FetchRequest): ErrorCode {
    return fetchError(this.#group(request.groupId), request);
  }

  /** Only heartbeats extend a session. */
  onCommit(): readonly Effect[] {
    return [];
  }

  isUnused(groupId: string): boolean {
    return this.#group(groupId).members.size === 0;
  }

  remove(groupId: string, event: string, fields: Readonly<Record<string, unknown>>): GroupDecision {
    return {
      records: groupTombstones(groupId),
      soft: [{ kind: 'group', groupId, group: undefined }],
      effects: [{ kind: 'log', level: 'info', event, fields: { group: groupId, ...fields } }],
    };
  }

  /** All timeouts start again: members may be late only because there was no coordinator. */
  onLoaded(now: GroupNow): GroupDecision {
    const decisions: GroupDecision[] = [];
    for (const groupId of this.state.groupIds()) {
      const group = this.state.consumerGroup(groupId);
      if (group === undefined) continue;
      const update = this.#update(groupId, now);
      for (const member of group.members.values()) {
        extendSession(update, member);
        const { revoking } = group.assignmentOf(member.memberId);
        if (revoking.size > 0) startRebalanceTimer(update, member);
      }
      decisions.push(update.decision(-1));
    }
    return combine(decisions);
  }

  onTimer(timer: GroupTimer, now: GroupNow): GroupDecision {
    const update = this.#update(timer.groupId, now);
    if (timer.kind === 'regex') continueSearch(update, timer.regex);
    else if (timer.kind === 'session' || timer.kind === 'rebalance') {
      const member = update.group.members.get(timer.memberId);
      if (member !== undefined) removeMember(update, member, TIMEOUT_REASONS[timer.kind]);
    }
    return this.#finish(update);
  }

  /** The worker thread has computed a target assignment, or has failed. */
  onAssigned(id: SendId, result: SendResult, now: GroupNow): GroupDecision {
    const [groupId, jobId] = JSON.parse(id);
    const update = this.#update(groupId, now);
    completeJob(update, jobId, result);
    return this.#finish(update);
  }

  /** If `handle` throws an ApiError, nothing changes, and `reject` gives the response. */
  #request<Response>(
    groupId: string,
    ticket: Ticket,
    now: GroupNow,
    handle: (update: ConsumerGroupUpdate) => Response,
    reject: (code: ErrorCode, message: string) => Response,
  ): GroupDecision {
    const update = this.#update(groupId, now);
    try {
      update.respond(ticket, handle(update));
      return this.#finish(update);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const rejection = this.#update(groupId, now);
      rejection.log('debug', 'request of member rejected', { reason: error.message });
      rejection.respond(ticket, reject(error.code, error.message));
      return this.#finish(rejection);
    }
  }

  /** The last step of each input: downgrades the group or raises its epoch, if that is due. */
  #finish(update: ConsumerGroupUpdate): GroupDecision {
    if (update.hasRecords && shouldDowngrade(update)) downgrade(update);
    else if (update.cause !== undefined) updateEpoch(update);
    return update.decision(this.state.metadataOffsetOf(update.groupId));
  }

  #update(groupId: string, now: GroupNow): ConsumerGroupUpdate {
    const soft = this.live.consumerSoftState(groupId);
    return new ConsumerGroupUpdate(this.#group(groupId), soft, now, this.settings);
  }

  /** An empty group if there is none yet. */
  #group(groupId: string): ConsumerGroup {
    return this.state.consumerGroup(groupId) ?? new ConsumerGroup(groupId);
  }

  #notFoundMessage(groupId: string): string {
    return `Group ${groupId} ${this.state.has(groupId) ? 'is not a consumer group' : 'not found'}.`;
  }
}

/** The classic protocol: JoinGroup, SyncGroup, Heartbeat and LeaveGroup, and the group timers. */
import { invariant } from '../../base/invariant';
import { after } from '../../base/times';
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { Settings } from '../../settings/settings';
import { type Effect, emptyDecision, respond, type Ticket } from '../../state-machine/machine';
import type { Caller, GroupDecision, GroupEnv } from '../group';
import type { ClassicProtocol, GroupTypeHandler } from '../group-type-handler';
import type { CommitRequest } from '../offsets';
import type { AwaitedMembers } from '../rebalance-history';
import type { GroupState, LiveGroups } from '../state';
import { type GroupTimer, joinTimer, sessionTimer, syncTimer } from '../timers';
import { combine } from '../update';
import { type ClassicGroup, metadataOf, NO_ASSIGNMENT, newClassicGroup } from './group';
import { checkJoin, join } from './join';
import {
  type DescribedGroup,
  type HeartbeatRequest,
  type JoinRequest,
  joinError,
  type LeaveRequest,
  type LeaveResponse,
  type SyncRequest,
  syncError,
} from './messages';
import { joinTimedOut, prepareRebalance, syncTimedOut } from './rebalance';
import { groupRecord, groupTombstone } from './record';
import {
  extendSession,
  heartbeat,
  identityError,
  leave,
  sessionTimedOut,
  sessionTimerOf,
} from './session';
import { sync } from './sync';
import { awaitedBy } from './timeline';
import { ClassicGroupUpdate } from './update';

export class ClassicGroups implements GroupTypeHandler, ClassicProtocol {
  constructor(
    private readonly state: GroupState,
    private readonly live: LiveGroups,
    private readonly settings: Settings,
    private readonly handlerOf: (groupId: string) => GroupTypeHandler,
  ) {}

  /** An unused group of another type becomes a classic group, and keeps its offsets. */
  join(request: JoinRequest, caller: Caller, ticket: Ticket, env: GroupEnv): GroupDecision {
    const { groupId, memberId } = request;
    const errorCode = checkJoin(request, this.settings);
    if (errorCode !== Errors.NONE) return respond(ticket, joinError(memberId, errorCode));
    const handler = this.handlerOf(groupId);
    if (handler !== this && !handler.isUnused(groupId)) {
      // Kafka omits the member id here.
      return respond(ticket, joinError('', Errors.INCONSISTENT_GROUP_PROTOCOL));
    }
    const joined = this.#join(request, caller, ticket, env);
    if (handler === this || joined.records.length === 0) return joined;
    return combine([handler.remove(groupId, 'group now uses the classic protocol', {}), joined]);
  }

  #join(request: JoinRequest, caller: Caller, ticket: Ticket, env: GroupEnv): GroupDecision {
    const { groupId, memberId } = request;
    const known = this.live.classicGroup(groupId);
    if (known === undefined && memberId !== '') {
      return respond(ticket, joinError(memberId, Errors.UNKNOWN_MEMBER_ID));
    }
    const group = known ?? newClassicGroup(groupId, env.wallMs);
    const update = new ClassicGroupUpdate(known, group, env, this.settings);
    join(update, { request, caller, ticket });
    if (known !== undefined) return this.#decided(update);
    const { members, pendingMembers, stateSinceMs } = update.group;
    if (members.size + pendingMembers.size === 0) return { ...this.#decided(update), soft: [] };
    if (!update.hasRecords) update.write(groupRecord(newClassicGroup(groupId, stateSinceMs)));
    return this.#decided(update);
  }

  sync(request: SyncRequest, ticket: Ticket, env: GroupEnv): GroupDecision {
    const group = this.live.classicGroup(request.groupId);
    if (request.groupId === '') return respond(ticket, syncError(Errors.INVALID_GROUP_ID));
    if (group === undefined) return respond(ticket, syncError(Errors.UNKNOWN_MEMBER_ID));
    const update = this.#update(group, env);
    sync(update, request, ticket);
    return this.#decided(update);
  }

  /** The response does not wait for any record to be committed. */
  heartbeat(request: HeartbeatRequest, ticket: Ticket, env: GroupEnv): GroupDecision {
    const group = this.live.classicGroup(request.groupId);
    if (request.groupId === '') return respond(ticket, { errorCode: Errors.INVALID_GROUP_ID });
    if (group === undefined) return respond(ticket, { errorCode: Errors.UNKNOWN_MEMBER_ID });
    const update = this.#update(group, env);
    update.respond(ticket, { errorCode: heartbeat(update, request) });
    return update.decision(-1);
  }

  leave(
    groupId: string,
    members: LeaveRequest['members'],
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision {
    const group = this.live.classicGroup(groupId);
    if (groupId === '') return respond(ticket, { errorCode: Errors.INVALID_GROUP_ID });
    if (group === undefined) return respond(ticket, allUnknown(members));
    const update = this.#update(group, env);
    update.respond(ticket, leave(update, members));
    return this.#decided(update);
  }

  /** Responds with a `DescribedGroup`. As in Kafka, it does not find groups of other types. */
  describe(groupId: string, caller: Caller, ticket: Ticket): GroupDecision {
    const group = this.live.classicGroup(groupId);
    const response =
      group === undefined
        ? describeMissing(groupId, caller.apiVersion, this.state.has(groupId))
        : { ...describe(group), lastRebalance: this.live.rebalances.lastOf(groupId) };
    return respond(ticket, response, this.state.metadataOffsetOf(groupId));
  }

  awaited(groupId: string): AwaitedMembers | undefined {
    return awaitedBy(this.live.classicGroup(groupId));
  }

  commitError(request: CommitRequest, caller: Caller, isTransactional: boolean): ErrorCode {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request;
    const group = this.live.classicGroup(request.groupId);
    if (group === undefined) {
      // A client without a generation needs no group. Its first commit creates one.
      if (generationId < 0) return Errors.NONE;
      const firstWithNotFound = isTransactional ? 6 : 9;
      return caller.apiVersion >= firstWithNotFound
        ? Errors.GROUP_ID_NOT_FOUND
        : Errors.ILLEGAL_GENERATION;
    }
    const { state } = group;
    if (generationId < 0 && state === 'Empty') return Errors.NONE;
    if (generationId >= 0 || memberId !== '' || groupInstanceId !== null) {
      const error = identityError(group, memberId, groupInstanceId);
      if (error !== Errors.NONE) return error;
      if (generationId !== group.generationId) return Errors.ILLEGAL_GENERATION;
    } else if (!isTransactional) {
      return Errors.UNKNOWN_MEMBER_ID;
    }
    // A member that has joined the new generation must get its assignment before it commits.
    return !isTransactional && state === 'CompletingRebalance'
      ? Errors.REBALANCE_IN_PROGRESS
      : Errors.NONE;
  }

  /** Anyone may fetch the offsets. */
  fetchError(): ErrorCode {
    return Errors.NONE;
  }

  /** A commit by a member extends its session, as a heartbeat does. */
  onCommit(
    { groupId, memberId, generationIdOrMemberEpoch: generationId }: CommitRequest,
    env: GroupEnv,
  ): readonly Effect[] {
    const group = this.live.classicGroup(groupId);
    const isActive = group?.state === 'Stable' || group?.state === 'PreparingRebalance';
    const member = group?.members.get(memberId);
    if (member === undefined || !isActive || generationId < 0) return [];
    const atMs = after(env.nowMs, member.sessionTimeoutMs);
    return [{ kind: 'set-timer', name: sessionTimerOf(groupId, member), atMs }];
  }

  isUnused(groupId: string): boolean {
    const group = this.live.classicGroup(groupId);
    return group?.state === 'Empty' && group.pendingMembers.size === 0;
  }

  remove(groupId: string, event: string, fields: Readonly<Record<string, unknown>>): GroupDecision {
    const group = this.live.classicGroup(groupId);
    return group === undefined ? emptyDecision : removeClassicGroup(group, event, fields);
  }

  /** All sessions start again: members may be late only because there was no coordinator. */
  onLoaded(env: GroupEnv): GroupDecision {
    const decisions: GroupDecision[] = [];
    for (const groupId of this.state.groupIds()) {
      const group = this.live.classicGroup(groupId);
      if (group === undefined || group.members.size === 0) continue;
      const update = new ClassicGroupUpdate(undefined, group, env, this.settings);
      for (const memberId of group.members.keys()) extendSession(update, memberId);
      if (group.members.size > this.settings.get('group.max.size')) {
        prepareRebalance(update, {
          kind: 'other',
          reason: 'the group has more members than group.max.size',
        });
      } else if (group.leaderId === null) {
        prepareRebalance(update, {
          kind: 'other',
          reason: 'the coordinator moved during a rebalance',
        });
      }
      decisions.push(update.decision(-1));
    }
    return combine(decisions);
  }

  onTimer(timer: GroupTimer, env: GroupEnv): GroupDecision {
    const group = this.live.classicGroup(timer.groupId);
    if (group === undefined) return emptyDecision;
    const update = this.#update(group, env);
    switch (timer.kind) {
      case 'session':
        sessionTimedOut(update, timer.memberId);
        break;
      case 'join':
        joinTimedOut(update);
        break;
      case 'sync':
        syncTimedOut(update);
        break;
      default:
        invariant(false, `a classic group has no ${timer.kind} timer`);
    }
    return this.#decided(update);
  }

  #update(group: ClassicGroup, env: GroupEnv): ClassicGroupUpdate {
    return new ClassicGroupUpdate(group, group, env, this.settings);
  }

  #decided(update: ClassicGroupUpdate): GroupDecision {
    return update.decision(this.state.metadataOffsetOf(update.group.groupId));
  }
}

/** Removes the group and its timers. Logs `event` and `fields`. */
export function removeClassicGroup(
  { groupId, members, pendingMembers }: ClassicGroup,
  event: string,
  fields: Readonly<Record<string, unknown>>,
): GroupDecision {
  const memberIds = [...members.keys(), ...pendingMembers.keys()];
  const sessions = memberIds.map((memberId) => sessionTimer(groupId, memberId));
  const timers = [joinTimer(groupId), syncTimer(groupId), ...sessions];
  return {
    records: [groupTombstone(groupId)],
    soft: [{ kind: 'group', groupId, group: undefined }],
    effects: [
      ...timers.map((name) => ({ kind: 'cancel-timer', name }) as const),
      { kind: 'log', level: 'info', event, fields: { group: groupId, ...fields } },
    ],
  };
}

function allUnknown(members: LeaveRequest['members']): LeaveResponse {
  return {
    errorCode: Errors.NONE,
    members: members.map(({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      errorCode: Errors.UNKNOWN_MEMBER_ID,
    })),
  };
}

/** The members' metadata is shown only while the group is stable. */
function describe(group: ClassicGroup): DescribedGroup {
  const { groupId, state, protocolType, protocolName, members } = group;
  const isStable = state === 'Stable';
  return {
    errorCode: Errors.NONE,
    groupId,
    groupState: state,
    protocolType: protocolType ?? '',
    protocolData: isStable ? (protocolName ?? '') : '',
    members: [...members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: isStable ? metadataOf(member, protocolName) : NO_ASSIGNMENT,
      memberAssignment: member.assignment,
    })),
  };
}

/** A group that does not exist is `Dead`. From version 6 on it is an error as well (KIP-1043). */
function describeMissing(
  groupId: string,
  apiVersion: number,
  isOtherType: boolean,
): DescribedGroup {
  const dead = { groupId, groupState: 'Dead', protocolType: '', protocolData: '', members: [] };
  return apiVersion < 6
    ? { ...dead, errorCode: Errors.NONE }
    : {
        ...dead,
        errorCode: Errors.GROUP_ID_NOT_FOUND,
        errorMessage: `Group ${groupId} ${isOtherType ? 'is not a classic group' : 'not found'}.`,
      };
}

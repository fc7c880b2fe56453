/**
 * The groups of one partition of `__consumer_offsets`. Handles what all group types have in
 * common: offsets, listing, deletion and expiration. `handlerOf` finds the handler for the other
 * requests.
 */
import type { Uuid } from '../base/ids';
import type { ResponseDraft } from '../protocol/api';
import type { ListGroups } from '../protocol/apis/list-groups';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { RebalanceTimeline } from '../protocol/rebalances';
import type { Element } from '../protocol/schema';
import type { Settings } from '../settings/settings';
import {
  type Decider,
  type Effect,
  emptyDecision,
  type Producer,
  respond,
  type SendId,
  type SendResult,
  type StateMachine,
  type Ticket,
  type TimerName,
} from '../state-machine/machine';
import { ClassicGroups } from './classic/groups';
import { ConsumerGroups } from './consumer/groups';
import {
  removeAllOffsets,
  removeExpiredOffsets,
  removeOffsetsOfTopics,
  setExpirationTimer,
} from './expiration';
import type { Caller, GroupChange, GroupDecision, GroupEnv } from './group';
import type { ClassicProtocol, GroupTypeHandler } from './group-type-handler';
import * as offsets from './offsets';
import type { GroupRecord } from './records';
import type { ShareGroups } from './share/groups';
import { GroupState, LiveGroups } from './state';
import type { StreamsGroups } from './streams/groups';
import { EXPIRATION_TIMER, parseGroupTimer } from './timers';
import { combine } from './update';

export type ListedGroup = Element<ResponseDraft<typeof ListGroups>['groups']>;

/** A share group remains until the share coordinator has deleted its state. */
export type Deletion = ErrorCode | 'has-share-state';

export class Groups implements Decider<GroupRecord, GroupChange, GroupEnv> {
  readonly classic: ClassicGroups;
  readonly consumer: ConsumerGroups;
  #share: ShareGroups | undefined;
  #streams: StreamsGroups | undefined;

  constructor(
    readonly state: GroupState,
    readonly live: LiveGroups,
    private readonly settings: Settings,
  ) {
    this.classic = new ClassicGroups(state, live, settings, (groupId) => this.handlerOf(groupId));
    this.consumer = new ConsumerGroups(state, live, settings);
  }

  /** The code of these two group types loads with the first request or record that needs it. */
  get share(): ShareGroups {
    if (this.#share === undefined) {
      const { ShareGroups }: typeof import('./share/groups') = require('./share/groups');
      this.#share = new ShareGroups(this.state, this.live, this.settings);
    }
    return this.#share;
  }

  get streams(): StreamsGroups {
    if (this.#streams === undefined) {
      const { StreamsGroups }: typeof import('./streams/groups') = require('./streams/groups');
      this.#streams = new StreamsGroups(this.classic, this.state, this.live, this.settings);
    }
    return this.#streams;
  }

  /** The handler for the group's type. A group that does not exist yet is a classic one. */
  handlerOf(groupId: string): GroupTypeHandler {
    return this[this.state.epochGroup(groupId)?.type ?? 'classic'];
  }

  /** The handler of JoinGroup, SyncGroup, Heartbeat and LeaveGroup for the group. */
  classicProtocolOf(groupId: string): ClassicProtocol {
    const isConsumerGroup = this.handlerOf(groupId) === this.consumer;
    return isConsumerGroup && !this.consumer.isUnused(groupId) ? this.consumer : this.classic;
  }

  /**
   * OffsetCommit and TxnOffsetCommit, for topics and partitions that exist. With `as`, the offsets
   * count once the producer's transaction is committed.
   */
  commitOffsets(
    request: offsets.CommitRequest,
    caller: Caller,
    ticket: Ticket,
    env: GroupEnv,
    as?: Producer,
  ): GroupDecision {
    const handler = this.handlerOf(request.groupId);
    const errorCode = handler.commitError(request, caller, as !== undefined);
    if (errorCode !== Errors.NONE) {
      return respond(
        ticket,
        offsets.commitResponse(request, () => errorCode),
      );
    }
    const { records, response } = offsets.commitOffsets(request, this.settings, env);
    const effects: Effect[] = [{ kind: 'respond', ticket, response }];
    if (as !== undefined) return { records, soft: [], effects, as };
    for (const effect of handler.onCommit(request, env)) effects.push(effect);
    return { records, soft: [], effects };
  }

  /** One group of an OffsetFetch request. All topics have names. */
  fetchOffsets(
    request: offsets.FetchRequest,
    requireStable: boolean,
    ticket: Ticket,
  ): GroupDecision {
    const { groupId } = request;
    const errorCode = this.handlerOf(groupId).fetchError(request);
    const response =
      errorCode === Errors.NONE
        ? offsets.fetchOffsets(this.state.offsets, request, requireStable)
        : { groupId, topics: [], errorCode };
    return respond(ticket, response, this.state.lastOffsetOf(groupId));
  }

  /** OffsetDelete, for topics and partitions that exist. */
  deleteOffsets(request: offsets.DeleteRequest, ticket: Ticket): GroupDecision {
    const { groupId } = request;
    if (groupId === '') {
      return respond(ticket, { errorCode: Errors.INVALID_GROUP_ID, topics: [] });
    }
    const found = this.live.find(groupId);
    const group = found?.type === 'share' ? undefined : found;
    const errorCode =
      group === undefined ? Errors.GROUP_ID_NOT_FOUND : offsets.deleteOffsetsError(group);
    if (group === undefined || errorCode !== Errors.NONE) {
      return respond(ticket, { errorCode, topics: [] }, this.state.metadataOffsetOf(groupId));
    }
    const { records, response } = offsets.deleteOffsets(this.state.offsets, group, request);
    const readsAt = this.state.lastOffsetOf(groupId);
    return { records, soft: [], effects: [{ kind: 'respond', ticket, response }], readsAt };
  }

  /** ListGroups. An empty filter matches all groups. */
  list(states: readonly string[], types: readonly string[], ticket: Ticket): GroupDecision {
    const trimmed = states.map((state) => state.trim());
    const listed: ListedGroup[] = [];
    for (const groupId of this.state.groupIds()) {
      const group = this.live.find(groupId);
      if (group === undefined || !matches(trimmed, group.state) || !matches(types, group.type)) {
        continue;
      }
      const { protocolType, state, type } = group;
      listed.push({
        groupId,
        protocolType: protocolType ?? '',
        groupState: state,
        groupType: type,
      });
    }
    return respond(ticket, listed, this.state.lastOffset);
  }

  /** Empty for a group that does not exist. */
  timelineOf(groupId: string): RebalanceTimeline {
    return this.live.rebalances.timelineOf(groupId, this.handlerOf(groupId).awaited(groupId));
  }

  /** One group of a DeleteGroups request. Responds with a `Deletion`. */
  delete(groupId: string, ticket: Ticket): GroupDecision {
    const group = this.live.find(groupId);
    if (group?.state !== 'Empty') {
      const errorCode = group === undefined ? Errors.GROUP_ID_NOT_FOUND : Errors.NON_EMPTY_GROUP;
      return respond(ticket, errorCode, this.state.metadataOffsetOf(groupId));
    }
    if (this.#share?.find(groupId)?.topics.size) {
      return respond(ticket, 'has-share-state', this.state.metadataOffsetOf(groupId));
    }
    const records = removeAllOffsets(this.state.offsets, groupId);
    const fields = { offsets: records.length };
    const response: ErrorCode = Errors.NONE;
    return combine([
      { ...emptyDecision, records },
      this.handlerOf(groupId).remove(groupId, 'group deleted', fields),
      respond(ticket, response),
    ]);
  }

  /**
   * Topics were deleted: removes them from the groups, together with their committed offsets. If
   * the response is true, there is more to remove, so call this again.
   */
  onTopicsDeleted(
    topics: readonly { readonly name: string; readonly id: Uuid }[],
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision {
    const records =
      this.#share?.removeDeletedTopics(new Set(topics.map(({ id }) => id)), env) ?? [];
    if (records.length > 0) return { ...respond(ticket, true), records, isPart: true };
    return removeOffsetsOfTopics(this.state, topics, ticket, env);
  }

  onLoaded(env: GroupEnv): GroupDecision {
    const handlers = new Set(
      Array.from(this.state.groupIds(), (groupId) => this.handlerOf(groupId)),
    );
    return combine([
      setExpirationTimer(env, this.settings.get('offsets.retention.check.interval.ms')),
      ...Array.from(handlers, (handler) => handler.onLoaded(env)),
    ]);
  }

  onTimer(name: TimerName, env: GroupEnv): GroupDecision {
    if (name === EXPIRATION_TIMER) {
      const { state, live, settings } = this;
      const handlerOf = (groupId: string) => this.handlerOf(groupId);
      return removeExpiredOffsets({ state, live, settings, handlerOf }, env);
    }
    const timer = parseGroupTimer(name);
    return this.handlerOf(timer.groupId).onTimer(timer, env);
  }

  /** Undefined unless a search for expired offsets has further parts. */
  get expiration(): LiveGroups['expiration'] {
    return this.live.expiration;
  }

  onResponse(id: SendId, result: SendResult, env: GroupEnv): GroupDecision {
    const [groupId, jobId] = JSON.parse(id);
    return this.handlerOf(groupId).onAssigned?.(groupId, jobId, result, env) ?? emptyDecision;
  }
}

/** Coordinates the groups of one partition of `__consumer_offsets`. */
export interface GroupMachine extends StateMachine<GroupRecord, GroupChange, GroupEnv> {
  readonly state: GroupState;
  readonly soft: LiveGroups;
  readonly decider: Groups;
}

export function groupMachine(settings: Settings): GroupMachine {
  const state = new GroupState();
  const soft = new LiveGroups(state);
  return { state, soft, decider: new Groups(state, soft, settings) };
}

/** Case-insensitive. */
function matches(filter: readonly string[], value: string): boolean {
  const lower = value.toLowerCase();
  return filter.length === 0 || filter.some((name) => name.toLowerCase() === lower);
}

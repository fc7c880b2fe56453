/** Share groups (KIP-932): turns each request and timer of a group into a decision. */
import type { Uuid } from '../../base/ids';
import type { ResponseDraft } from '../../protocol/api';
import type { ShareGroupDescribe } from '../../protocol/apis/share-group-describe';
import { ShareGroupHeartbeat } from '../../protocol/apis/share-group-heartbeat';
import { ApiError, type ErrorCode, Errors } from '../../protocol/errors';
import type { Element } from '../../protocol/schema';
import { PART_BYTES, respond, type Ticket } from '../../state-machine/machine';
import { describeError } from '../epochs/describe-error';
import { EpochGroups } from '../epochs/groups';
import { withNames } from '../epochs/partitions';
import { JOIN_EPOCH, restartSession, TIMEOUT_CAUSES } from '../epochs/sessions';
import type { Caller, GroupDecision, GroupEnv } from '../group';
import type { GroupTypeHandler } from '../group-type-handler';
import type { GroupTimer } from '../timers';
import { ASSIGNOR_NAME } from './assignor';
import { ShareGroup } from './group';
import {
  type AssignmentTiming,
  checkHeartbeat,
  type HeartbeatResult,
  heartbeat,
  removeMember,
  type ShareHeartbeatRequest,
} from './heartbeat';
import { groupTombstones, type ShareRecord, topicsRecord } from './record';
import type { ChangedTopic } from './state-changes';
import { ShareGroupUpdate, type ShareSoftState } from './update';

export type DescribedShareGroup = Element<ResponseDraft<typeof ShareGroupDescribe>['groups']>;

/** Roughly the size of a topic in the group's record, without its name and partitions. */
const TOPIC_BYTES = 24;

export class ShareGroups extends EpochGroups<ShareGroupUpdate> implements GroupTypeHandler {
  protected readonly type = 'share';
  protected readonly tombstones = groupTombstones;

  /** ShareGroupHeartbeat. Responds with a `HeartbeatResult`. A join creates the group. */
  heartbeat(
    request: ShareHeartbeatRequest,
    caller: Caller,
    timing: AssignmentTiming,
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision {
    const { groupId, memberEpoch } = request;
    const handle = (update: ShareGroupUpdate): HeartbeatResult => {
      checkHeartbeat(request);
      if (memberEpoch > JOIN_EPOCH && !this.state.has(groupId)) {
        throw new ApiError(Errors.GROUP_ID_NOT_FOUND, `Share group ${groupId} not found.`);
      }
      this.#checkExists(groupId, memberEpoch === JOIN_EPOCH);
      return heartbeat(update, request, caller, timing);
    };
    return this.request(groupId, ticket, env, handle, (code, message) => ({
      response: ShareGroupHeartbeat.errorResponse(request, code, caller.apiVersion, message),
    }));
  }

  /**
   * Runs a function of `state-changes.ts`. Responds with its result, or with an `ApiError`. The
   * group must exist unless `mayCreate` is set.
   */
  changeState<Result>(
    groupId: string,
    step: (update: ShareGroupUpdate) => Result,
    mayCreate: boolean,
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision {
    const handle = (update: ShareGroupUpdate): Result | ApiError => {
      this.#checkExists(groupId, mayCreate);
      return step(update);
    };
    return this.request(groupId, ticket, env, handle, (code, text) => new ApiError(code, text));
  }

  /** Responds with a `DescribedShareGroup`. */
  describe(groupId: string, ticket: Ticket, { image }: GroupEnv): GroupDecision {
    const group = this.find(groupId);
    const response: DescribedShareGroup =
      group === undefined
        ? describeError(groupId, Errors.GROUP_ID_NOT_FOUND, this.notFoundMessage(groupId))
        : {
            errorCode: Errors.NONE,
            groupId,
            groupState: group.state,
            groupEpoch: group.epoch,
            assignmentEpoch: group.assignmentEpoch,
            assignorName: ASSIGNOR_NAME,
            members: group.members.values().map(({ instanceId: _, ...member }) => {
              const { memberEpoch, assignedPartitions } = group.assignmentOf(member.memberId);
              const assignment = { topicPartitions: withNames(assignedPartitions, image) };
              return { ...member, memberEpoch, assignment };
            }),
          };
    return respond(ticket, response, this.state.metadataOffsetOf(groupId));
  }

  /** Responds with the `ChangedTopic`s that have state; with none if this is not a share group. */
  initialized(groupId: string, ticket: Ticket): GroupDecision {
    const topics: ChangedTopic[] = [...(this.find(groupId)?.topics ?? [])].flatMap(
      ([topicId, { topicName, initialized: partitions }]) =>
        partitions.length === 0 ? [] : { topicId, topicName, partitions },
    );
    return respond(ticket, topics, this.state.metadataOffsetOf(groupId));
  }

  /**
   * The records that remove deleted topics from some of the groups. Empty once all groups are done.
   * The share coordinator removes its state by itself.
   */
  removeDeletedTopics(
    topicIds: ReadonlySet<Uuid>,
    { partBytes = PART_BYTES }: GroupEnv,
  ): ShareRecord[] {
    const records: ShareRecord[] = [];
    let bytes = 0;
    for (const groupId of this.state.groupIds()) {
      const topics = [...(this.find(groupId)?.topics ?? [])];
      const kept = topics.filter(([topicId]) => !topicIds.has(topicId));
      if (kept.length === topics.length) continue;
      records.push(topicsRecord(groupId, new Map(kept)));
      bytes += groupId.length + TOPIC_BYTES;
      for (const [, { topicName, initialized, initializing }] of kept) {
        bytes += TOPIC_BYTES + topicName.length + 4 * (initialized.length + initializing.length);
      }
      if (bytes >= partBytes) break;
    }
    return records;
  }

  /** A share group has no committed offsets. */
  commitError(): ErrorCode {
    return Errors.GROUP_ID_NOT_FOUND;
  }

  fetchError(): ErrorCode {
    return Errors.NONE;
  }

  awaited(): undefined {
    return undefined;
  }

  /** As in Kafka, a share group never expires and never becomes a group of another type. */
  override isUnused(): boolean {
    return false;
  }

  /** Its only timers are those of the sessions. */
  onTimer(timer: GroupTimer, env: GroupEnv): GroupDecision {
    const update = this.update(timer.groupId, env);
    const member = timer.kind === 'session' ? update.group.members.get(timer.memberId) : undefined;
    if (member !== undefined) removeMember(update, member, TIMEOUT_CAUSES.session);
    return this.finish(update);
  }

  protected startTimers(update: ShareGroupUpdate): void {
    for (const memberId of update.group.members.keys()) restartSession(update, memberId);
  }

  protected update(groupId: string, env: GroupEnv): ShareGroupUpdate {
    const group = this.find(groupId);
    const soft = group && this.live.softStateOf<ShareSoftState>(groupId);
    return new ShareGroupUpdate(group ?? new ShareGroup(groupId), soft, env, this.settings);
  }

  #checkExists(groupId: string, mayCreate: boolean): void {
    if (this.find(groupId) !== undefined || (mayCreate && !this.state.has(groupId))) return;
    throw new ApiError(Errors.GROUP_ID_NOT_FOUND, this.notFoundMessage(groupId));
  }
}

/** A member of a consumer group, with the classic protocol and the assignor `range`. */
import { groupBy } from '../../base/group-by';
import type { TopicPartition } from '../../base/ids';
import type { RequestDraft, ResponseOf } from '../../protocol/api';
import { Heartbeat } from '../../protocol/apis/heartbeat';
import { JoinGroup } from '../../protocol/apis/join-group';
import { LeaveGroup } from '../../protocol/apis/leave-group';
import { SyncGroup } from '../../protocol/apis/sync-group';
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeSubscribedTopics,
  encodeAssignment,
  encodeSubscription,
} from '../../protocol/consumer-protocol';
import { ApiError, Errors } from '../../protocol/errors';
import { type ClusterClient, checkResult, sortAlphabetically } from './cluster-client';
import { decodeAssignedPartitions } from './groups';
import { commitOffsets, type PartitionOffset } from './offsets';
import { fetchPartitionsOfTopics } from './partitions';

export interface GroupMemberOptions {
  readonly group: string;
  readonly sessionTimeoutMs: number;
  /**
   * Lists the subscription, in a stable order. Each heartbeat compares it with the list at the last
   * join, because a pattern can match new topics.
   */
  listTopics(): Promise<readonly string[]>;
}

/** A member's subscription, and the partitions that the group's leader gives it. */
interface MemberAssignment {
  readonly memberId: string;
  readonly topics: readonly string[];
  readonly assignedPartitions: { topic: string; partitions: number[] }[];
}

type MemberStatus = 'ok' | 'rejoin';

const HEARTBEAT_INTERVAL_MS = 1_000;
/** The default of `max.poll.interval.ms`. */
const REBALANCE_TIMEOUT_MS = 300_000;
/** Every client can read this version of subscriptions and assignments. */
const CONSUMER_PROTOCOL_VERSION = 0;
/** The first version of LeaveGroup that takes a list of members. */
const BATCH_LEAVE_VERSION = 3;
const NO_MEMBER_ID = '';
const NO_GENERATION = -1;
const REJOIN_ERRORS: readonly number[] = [
  Errors.MEMBER_ID_REQUIRED,
  Errors.REBALANCE_IN_PROGRESS,
  Errors.ILLEGAL_GENERATION,
  Errors.UNKNOWN_MEMBER_ID,
];

/** Keeps a consumer in its group. It has no timer, so call `heartbeat` between fetches. */
export class GroupMember {
  #memberId = NO_MEMBER_ID;
  #generationId = NO_GENERATION;
  #nextHeartbeatMs = 0;
  #subscribedTopics: readonly string[] = [];
  /** The topics that this member has assigned as the leader. Empty for other members. */
  #groupTopics: readonly string[] = [];
  /** How many partitions `#groupTopics` had when this member assigned them. */
  #groupPartitionCount = 0;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: GroupMemberOptions,
  ) {}

  /** Joins the group, waits for the rebalance, and returns the partitions of this member. */
  async join(): Promise<TopicPartition[]> {
    for (;;) {
      const joinResponse = await this.#sendJoinGroup();
      if (joinResponse.memberId !== NO_MEMBER_ID) this.#memberId = joinResponse.memberId;
      const joinStatus = this.#handleResponse(joinResponse);
      if (joinStatus === 'rejoin') continue;

      this.#generationId = joinResponse.generationId;
      const syncResponse = await this.#sendSyncGroup(joinResponse);
      const syncStatus = this.#handleResponse(syncResponse);
      if (syncStatus === 'ok') return decodeAssignedPartitions(syncResponse.assignment);
    }
  }

  /** Sends a heartbeat if one is due. `rejoin` means that the assignment is no longer valid. */
  async heartbeat(): Promise<MemberStatus> {
    const { client, options } = this;
    const nowMs = client.platform.clock.monotonicMs();
    if (nowMs < this.#nextHeartbeatMs) return 'ok';

    const request = { ...this.#identity, generationId: this.#generationId };
    const response = await client.sendToCoordinator('group', options.group, Heartbeat, request);
    const status = this.#handleResponse(response);
    if (status === 'rejoin' || (await this.#haveTopicsChanged())) return 'rejoin';

    this.#nextHeartbeatMs = nowMs + HEARTBEAT_INTERVAL_MS;
    return 'ok';
  }

  /** Commits offsets. Returns false if this member is no longer in the current generation. */
  async commit(positions: Iterable<PartitionOffset>): Promise<boolean> {
    const offsets = [...positions].map((position) => ({ ...position, newOffset: position.offset }));
    if (offsets.length === 0) return true;

    const member = { memberId: this.#memberId, generationIdOrMemberEpoch: this.#generationId };
    try {
      await commitOffsets(this.client, this.options.group, offsets, member);
      return true;
    } catch (error) {
      if (error instanceof ApiError && REJOIN_ERRORS.includes(error.code)) return false;
      throw error;
    }
  }

  /** Lets the other members take over at once, instead of after the session timeout. */
  async leave(): Promise<void> {
    const { groupId, memberId } = this.#identity;
    if (memberId === NO_MEMBER_ID) return;
    // An error code needs no handling, because the session timeout removes the member anyway.
    await this.client.sendToCoordinator('group', groupId, LeaveGroup, (version) =>
      version < BATCH_LEAVE_VERSION ? { groupId, memberId } : { groupId, members: [{ memberId }] },
    );
  }

  get #identity() {
    return { groupId: this.options.group, memberId: this.#memberId };
  }

  async #sendJoinGroup(): Promise<ResponseOf<typeof JoinGroup>> {
    const { group, sessionTimeoutMs } = this.options;
    this.#subscribedTopics = await this.options.listTopics();
    const subscription = { topics: this.#subscribedTopics, userData: null };
    const metadata = encodeSubscription(subscription, CONSUMER_PROTOCOL_VERSION);
    return this.client.sendToCoordinator('group', group, JoinGroup, {
      ...this.#identity,
      sessionTimeoutMs,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocols: [{ name: 'range', metadata }],
    });
  }

  async #sendSyncGroup(
    joinResponse: ResponseOf<typeof JoinGroup>,
  ): Promise<ResponseOf<typeof SyncGroup>> {
    return this.client.sendToCoordinator('group', this.options.group, SyncGroup, {
      ...this.#identity,
      generationId: joinResponse.generationId,
      protocolType: joinResponse.protocolType,
      protocolName: joinResponse.protocolName,
      assignments: await this.#assignPartitions(joinResponse.members),
    });
  }

  /** Drops an expired member id, and throws the errors that rejoining does not fix. */
  #handleResponse(response: { readonly errorCode: number }): MemberStatus {
    if (response.errorCode === Errors.UNKNOWN_MEMBER_ID) this.#memberId = NO_MEMBER_ID;
    if (REJOIN_ERRORS.includes(response.errorCode)) return 'rejoin';
    checkResult(response, `group ${this.options.group}`);
    return 'ok';
  }

  /** In the classic protocol, the members must notice new topics and partitions themselves. */
  async #haveTopicsChanged(): Promise<boolean> {
    const topics = await this.options.listTopics();
    if (topics.join(',') !== this.#subscribedTopics.join(',')) return true;
    if (this.#groupTopics.length === 0) return false;
    const partitions = await fetchPartitionsOfTopics(this.client, this.#groupTopics);
    return partitions.length !== this.#groupPartitionCount;
  }

  /**
   * Computes the group's assignment, and records its topics for `#haveTopicsChanged`. `members` is
   * empty unless this member is the leader.
   */
  async #assignPartitions(
    members: ResponseOf<typeof JoinGroup>['members'],
  ): Promise<RequestDraft<typeof SyncGroup>['assignments']> {
    const sortedMembers = sortAlphabetically(members, ({ memberId }) => memberId);
    const assignments: MemberAssignment[] = sortedMembers.map(({ memberId, metadata }) => ({
      memberId,
      topics: decodeSubscribedTopics(metadata),
      assignedPartitions: [],
    }));
    const topics = assignments.flatMap((member) => member.topics);
    const partitions = await fetchPartitionsOfTopics(this.client, topics);
    this.#groupTopics = topics;
    this.#groupPartitionCount = partitions.length;

    assignRanges(partitions, assignments);
    return assignments.map(({ memberId, assignedPartitions }) => ({
      memberId,
      assignment: encodeAssignment(
        { assignedPartitions, userData: null },
        CONSUMER_PROTOCOL_VERSION,
      ),
    }));
  }
}

/** Splits each topic into one range per subscriber. The first ranges take the remainder. */
function assignRanges(
  partitions: readonly TopicPartition[],
  members: readonly MemberAssignment[],
): void {
  for (const [topic, topicPartitions] of groupBy(partitions, (partition) => partition.topic)) {
    const unassignedIndexes = topicPartitions.map(({ partition }) => partition);
    const subscribers = members.filter((member) => member.topics.includes(topic));
    for (const [index, subscriber] of subscribers.entries()) {
      const rangeSize = Math.ceil(unassignedIndexes.length / (subscribers.length - index));
      const range = unassignedIndexes.splice(0, rangeSize);
      if (range.length > 0) subscriber.assignedPartitions.push({ topic, partitions: range });
    }
  }
}

/** A member of a consumer group, with the classic protocol and the assignor `range`. */
import { groupBy } from '../../base/group-by';
import type { Offset, TopicPartition } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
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
import { type ClusterClient, checked, sortedBy } from './cluster-client';
import { assignmentIn } from './groups';
import { commitOffsets } from './offsets';
import { partitionsOfAll } from './partitions';

export interface Membership {
  readonly group: string;
  readonly sessionTimeoutMs: number;
  /** The subscription. It is called with each heartbeat, because a pattern can match new topics. */
  topics(): Promise<readonly string[]>;
}

const HEARTBEAT_INTERVAL_MS = 1_000;
/** The default of `max.poll.interval.ms`. */
const REBALANCE_TIMEOUT_MS = 300_000;
/** After these errors, a member rejoins. */
const OUTDATED: readonly number[] = [
  Errors.MEMBER_ID_REQUIRED,
  Errors.REBALANCE_IN_PROGRESS,
  Errors.ILLEGAL_GENERATION,
  Errors.UNKNOWN_MEMBER_ID,
];

/** Has no timer. The caller calls `mustJoin` between fetches, and that sends the heartbeats. */
export class GroupMember {
  #memberId = '';
  #generationId = -1;
  #heartbeatAtMs = 0;
  #topics: readonly string[] = [];
  /** What this member has assigned as the leader. New partitions need a new assignment. */
  #assigned = { topics: [] as string[], partitions: 0 };

  constructor(
    private readonly client: ClusterClient,
    private readonly membership: Membership,
  ) {}

  /** Resolves with the partitions of this member. */
  async join(): Promise<TopicPartition[]> {
    const { client } = this;
    const { group, sessionTimeoutMs } = this.membership;
    for (;;) {
      this.#topics = await this.membership.topics();
      // Every client can read version 0.
      const metadata = encodeSubscription({ topics: this.#topics, userData: null }, 0);
      const joined = await client.toCoordinator('group', group, JoinGroup, {
        ...this.#identity,
        sessionTimeoutMs,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
        protocolType: CONSUMER_PROTOCOL_TYPE,
        protocols: [{ name: 'range', metadata }],
      });
      this.#memberId = joined.memberId || this.#memberId;
      if (this.#isOutdated(joined)) continue;
      this.#generationId = joined.generationId;
      const synced = await client.toCoordinator('group', group, SyncGroup, {
        ...this.#identity,
        generationId: joined.generationId,
        protocolType: joined.protocolType,
        protocolName: joined.protocolName,
        assignments: await this.#assign(joined.members),
      });
      if (!this.#isOutdated(synced)) return assignmentIn(synced.assignment);
    }
  }

  /** Whether the partitions of the last `join` are no longer valid. */
  async mustJoin(): Promise<boolean> {
    const { client, membership } = this;
    const nowMs = client.platform.clock.monotonicMs();
    if (nowMs < this.#heartbeatAtMs) return false;
    const request = { ...this.#identity, generationId: this.#generationId };
    const response = await client.toCoordinator('group', membership.group, Heartbeat, request);
    if (this.#isOutdated(response)) return true;
    if (`${await membership.topics()}` !== `${this.#topics}`) return true;
    const { topics, partitions } = this.#assigned;
    if (topics[0] && (await partitionsOfAll(client, topics)).length !== partitions) return true;
    this.#heartbeatAtMs = nowMs + HEARTBEAT_INTERVAL_MS;
    return false;
  }

  /** Returns false if this member is no longer in the current generation. */
  async commit(positions: Iterable<TopicPartition & { readonly offset: Offset }>) {
    const offsets = Array.from(positions, (one) => ({ ...one, newOffset: one.offset }));
    const member = { memberId: this.#memberId, generationIdOrMemberEpoch: this.#generationId };
    try {
      if (offsets[0]) await commitOffsets(this.client, this.membership.group, offsets, member);
      return true;
    } catch (error) {
      if (error instanceof ApiError && OUTDATED.includes(error.code)) return false;
      throw error;
    }
  }

  /** Lets the other members take over at once, instead of after the session timeout. */
  async leave(): Promise<void> {
    const { groupId, memberId } = this.#identity;
    if (memberId === '') return;
    await this.client.toCoordinator('group', groupId, LeaveGroup, (version) =>
      version < 3 ? { groupId, memberId } : { groupId, members: [{ memberId }] },
    );
  }

  get #identity() {
    return { groupId: this.membership.group, memberId: this.#memberId };
  }

  /** Throws for the errors that rejoining does not fix. */
  #isOutdated(response: { readonly errorCode: number }): boolean {
    if (response.errorCode === Errors.UNKNOWN_MEMBER_ID) this.#memberId = '';
    if (OUTDATED.includes(response.errorCode)) return true;
    checked(response, `group ${this.membership.group}`);
    return false;
  }

  /** Only the leader gets `members`. Each topic is split into ranges, the first ones longer. */
  async #assign(members: ResponseOf<typeof JoinGroup>['members']) {
    const plans = sortedBy(members, ({ memberId }) => memberId).map(({ memberId, metadata }) => ({
      memberId,
      topics: decodeSubscribedTopics(metadata),
      assignedPartitions: [] as { topic: string; partitions: number[] }[],
    }));
    const topics = plans.flatMap((plan) => plan.topics);
    const all = await partitionsOfAll(this.client, topics);
    this.#assigned = { topics, partitions: all.length };
    for (const [topic, rest] of groupBy(all, (one) => one.topic)) {
      const readers = plans.filter((plan) => plan.topics.includes(topic));
      for (const [at, { assignedPartitions }] of readers.entries()) {
        const range = rest.splice(0, Math.ceil(rest.length / (readers.length - at)));
        const partitions = range.map(({ partition }) => partition);
        if (range.length > 0) assignedPartitions.push({ topic, partitions });
      }
    }
    return plans.map(({ memberId, assignedPartitions }) => ({
      memberId,
      assignment: encodeAssignment({ assignedPartitions, userData: null }, 0),
    }));
  }
}

/**
 * Records who committed the offsets of each group, and when. The coordinator stores only the latest
 * offset, but `explain` also needs the member that committed it and the offset before that.
 */

import type { Offset } from '../../base/ids';
import type { MonotonicMs } from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { ResponseDraft } from '../../protocol/api';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import type { OffsetFetch } from '../../protocol/apis/offset-fetch';
import type { ObservedRequest } from '../../server/client-observer';
import { shorten } from './incident-log';
import {
  getOffsetFetchTopics,
  getRequestGroups,
  type NamedTopic,
  type RequestNames,
  resolveTopicName,
} from './request-names';

/**
 * Memory is measured as a weight, in which a partition counts 1. Beyond this total, which is about
 * 20 MB, the groups that were seen first are evicted. Unlike LRU, this costs nothing per commit.
 * An evicted group that is still active starts anew with its next commit.
 */
const MAX_TOTAL_WEIGHT = 100_000;
/** A group of this weight records no further partitions, so their history stays unknown. */
const MAX_GROUP_WEIGHT = 5000;
const MAX_GROUPS = 2000;
/** Each group weighs at least this much, so the total weight also enforces `MAX_GROUPS`. */
const EMPTY_GROUP_WEIGHT = MAX_TOTAL_WEIGHT / MAX_GROUPS;
/** A group with a longer id uses up its maximum weight for the id, and records no partitions. */
const MAX_GROUP_ID_LENGTH = 1000;

/** What OffsetCommit and TxnOffsetCommit have in common. */
interface CommitRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly topics: readonly (NamedTopic & {
    readonly partitions: readonly { partitionIndex: number; committedOffset: bigint | number }[];
  })[];
}

/** What is known about the committed offset of one partition. */
interface PartitionCommits {
  /** -1, as in OffsetFetch, if the group has no offset. Null until a request has shown it. */
  offset: Offset | null;
  /** The member of the latest commit seen here. Empty if there is none, or it had no member. */
  memberId: string;
  /**
   * Where that member started: `offset` before its first commit. If the offset changes without a
   * commit seen here, this becomes the new offset, so the change is not credited to the member.
   */
  previousOffset: Offset | null;
}

/** What is known about the commits of one group. Only `CommitHistory` changes these fields. */
class GroupCommits {
  /** The time of the latest commit. Null if this broker has seen none. */
  lastCommitMs: MonotonicMs | null = null;
  lastClientId = '';
  /** False if the latest commit came from a tool, or from a consumer that uses `assign()`. */
  isByMember = false;
  /** The keys are the topic name and the partition index. */
  readonly topics = new Map<string, Map<number, PartitionCommits>>();
  /** The group's share of `MAX_TOTAL_WEIGHT`. */
  weight = 0;
}

/** The latest commits of the groups that this broker coordinates, within a memory limit. */
export class CommitHistory {
  readonly #groups = new Map<string, GroupCommits>();
  /** The sum of the weights in `#groups`. `#addWeight` and `#deleteGroup` maintain it. */
  #totalWeight = 0;

  constructor(private readonly getImage: () => MetadataImage) {}

  get(groupId: string): Readonly<GroupCommits> | undefined {
    return this.#groups.get(groupId);
  }

  /** Records the offsets of a request that has succeeded. */
  onSuccess(request: ObservedRequest, response: unknown, nowMs: MonotonicMs): void {
    const { name } = request.handler.api;
    if (name === 'OffsetCommit' || name === 'TxnOffsetCommit') this.#onCommit(request, nowMs);
    if (name === 'OffsetFetch' && response !== undefined) {
      this.#onOffsetFetch(request, response as ResponseDraft<typeof OffsetFetch>);
    }
  }

  /** Removes the deleted groups. A response with errors can still have deleted some. */
  onGroupsDeleted({ results }: ResponseDraft<typeof DeleteGroups>): void {
    for (const { groupId, errorCode } of results) {
      if (!errorCode) this.#deleteGroup(groupId);
    }
  }

  #onCommit({ body, session }: ObservedRequest, nowMs: MonotonicMs): void {
    const { groupId, memberId: fullMemberId, topics } = body as CommitRequest;
    const group = this.#getOrCreateGroup(groupId);
    const memberId = shorten(fullMemberId);
    for (const topic of topics) {
      const name = resolveTopicName(topic, this.getImage());
      for (const { partitionIndex, committedOffset } of topic.partitions) {
        const commits = this.#getOrCreatePartition(group, name, partitionIndex);
        if (commits === undefined) continue;
        if (commits.memberId !== memberId) {
          commits.memberId = memberId;
          commits.previousOffset = commits.offset;
        }
        commits.offset = Number(committedOffset);
      }
    }

    group.lastCommitMs = nowMs;
    group.lastClientId = shorten(session.clientId);
    group.isByMember = memberId !== '';
  }

  /**
   * The response also reveals commits that this broker has not seen, and deleted offsets. Only the
   * first group is recorded, because a consumer asks for no group but its own.
   */
  #onOffsetFetch({ body }: ObservedRequest, response: ResponseDraft<typeof OffsetFetch>): void {
    const [groupId] = getRequestGroups(body as RequestNames);
    const topics = getOffsetFetchTopics(response);
    if (groupId === undefined || topics.length === 0) return;
    const group = this.#getOrCreateGroup(groupId);
    for (const topic of topics) {
      const name = resolveTopicName(topic, this.getImage());
      for (const { partitionIndex, committedOffset } of topic.partitions) {
        const commits = this.#getOrCreatePartition(group, name, partitionIndex);
        const offset = Number(committedOffset);
        if (commits === undefined || commits.offset === offset) continue;
        commits.offset = offset;
        commits.previousOffset = offset;
      }
    }
  }

  #getOrCreateGroup(groupId: string): GroupCommits {
    // Evicting first keeps the returned group in the map. The total can therefore exceed its limit
    // by one group until the next call.
    if (this.#totalWeight > MAX_TOTAL_WEIGHT) this.#evictOldest();
    let group = this.#groups.get(groupId);
    if (group !== undefined) return group;

    group = new GroupCommits();
    const weight = groupId.length > MAX_GROUP_ID_LENGTH ? MAX_GROUP_WEIGHT : EMPTY_GROUP_WEIGHT;
    this.#groups.set(groupId, group);
    this.#addWeight(group, weight);
    return group;
  }

  #addWeight(group: GroupCommits, weight: number): void {
    group.weight += weight;
    this.#totalWeight += weight;
  }

  #deleteGroup(groupId: string): void {
    this.#totalWeight -= this.#groups.get(groupId)?.weight ?? 0;
    this.#groups.delete(groupId);
  }

  #evictOldest(): void {
    for (const groupId of this.#groups.keys()) {
      this.#deleteGroup(groupId);
      if (this.#totalWeight <= MAX_TOTAL_WEIGHT) return;
    }
  }

  /** Undefined if the topic does not exist, or if the group has reached its limit. */
  #getOrCreatePartition(
    group: GroupCommits,
    topic: string,
    index: number,
  ): PartitionCommits | undefined {
    let partitions = group.topics.get(topic);
    const existing = partitions?.get(index);
    if (existing !== undefined) return existing;
    if (group.weight >= MAX_GROUP_WEIGHT) return undefined;
    if (this.getImage().topicByName(topic) === undefined) return undefined;

    const commits: PartitionCommits = { offset: null, memberId: '', previousOffset: null };
    partitions ??= new Map();
    partitions.set(index, commits);
    group.topics.set(topic, partitions);
    this.#addWeight(group, 1);
    return commits;
  }
}

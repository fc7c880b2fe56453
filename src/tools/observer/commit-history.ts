/** Records who committed the offsets of each group, and when. */
import type { Offset } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { ResponseDraft } from '../../protocol/api';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import type { OffsetFetch } from '../../protocol/apis/offset-fetch';
import type { ObservedRequest } from '../../server/client-observer';
import { shorten } from './incident-log';
import { groupsOf, type NamedTopic, type Names, topicName } from './request-names';

/** Beyond these limits, the oldest group is evicted. Together they allow about 20 MB. */
const MAX_GROUPS = 2000;
const MAX_PARTITIONS = 100_000;
const MAX_PER_GROUP = 5000;
const MAX_GROUP_LENGTH = 1000;

/** What OffsetCommit and TxnOffsetCommit have in common. */
interface Commit {
  readonly groupId: string;
  readonly memberId: string;
  readonly topics: readonly (NamedTopic & {
    readonly partitions: readonly { partitionIndex: number; committedOffset: bigint | number }[];
  })[];
}

/** `Commits` and `PartitionCommit` explain the fields. Times are monotonic. */
interface PartitionCommits {
  offset: Offset | null;
  memberId: string;
  previousOffset: Offset | null;
}

class GroupCommits {
  lastMs: number | null = null;
  lastClientId = '';
  isByMember = false;
  readonly topics = new Map<string, Map<number, PartitionCommits>>();
  size = 0;
}

export class CommitHistory {
  readonly #groups = new Map<string, GroupCommits>();
  #size = 0;

  constructor(private readonly image: () => MetadataImage) {}

  of(groupId: string): Readonly<GroupCommits> | undefined {
    return this.#groups.get(groupId);
  }

  /** Call it for successful responses. */
  onSuccess(request: ObservedRequest, response: unknown, nowMs: number): void {
    const { name } = request.handler.api;
    if (name === 'OffsetCommit' || name === 'TxnOffsetCommit') this.#onCommit(request, nowMs);
    if (name === 'OffsetFetch' && response !== undefined) {
      this.#onOffsetFetch(request, response as ResponseDraft<typeof OffsetFetch>);
    }
  }

  /** Call it with each response to DeleteGroups, even if it has errors. */
  onGroupsDeleted({ results }: ResponseDraft<typeof DeleteGroups>): void {
    for (const { groupId, errorCode } of results) {
      if (errorCode) continue;
      this.#size -= this.#groups.get(groupId)?.size ?? 0;
      this.#groups.delete(groupId);
    }
  }

  #onCommit({ body, session }: ObservedRequest, nowMs: number): void {
    const { groupId, memberId: fullId, topics } = body as Commit;
    const group = this.#groupOf(groupId);
    const memberId = shorten(fullId);
    for (const topic of topics) {
      const name = topicName(topic, this.image());
      for (const { partitionIndex, committedOffset } of topic.partitions) {
        const commits = this.#partitionOf(group, name, partitionIndex);
        if (commits === undefined) continue;
        if (commits.memberId !== memberId)
          Object.assign(commits, { memberId, previousOffset: commits.offset });
        commits.offset = Number(committedOffset);
      }
    }
    group.lastMs = nowMs;
    group.lastClientId = shorten(session.clientId);
    group.isByMember = memberId !== '';
  }

  /** The response also reveals commits that this broker has not seen, and deleted offsets. */
  #onOffsetFetch({ body }: ObservedRequest, response: ResponseDraft<typeof OffsetFetch>): void {
    const [groupId] = groupsOf(body as Names);
    const topics = response.groups?.[0]?.topics ?? response.topics ?? [];
    if (groupId === undefined || topics.length === 0) return;
    const group = this.#groupOf(groupId);
    for (const topic of topics) {
      const name = topicName(topic, this.image());
      for (const { partitionIndex, committedOffset } of topic.partitions) {
        const commits = this.#partitionOf(group, name, partitionIndex);
        const offset = Number(committedOffset);
        if (commits === undefined || commits.offset === offset) continue;
        Object.assign(commits, { offset, previousOffset: offset });
      }
    }
  }

  #groupOf(groupId: string): GroupCommits {
    if (this.#size > MAX_PARTITIONS) this.#evictOldest();
    let group = this.#groups.get(groupId);
    if (group !== undefined) return group;
    group = new GroupCommits();
    // The group itself counts as several partitions, which limits the number of groups too.
    group.size = groupId.length > MAX_GROUP_LENGTH ? MAX_PER_GROUP : MAX_PARTITIONS / MAX_GROUPS;
    this.#groups.set(groupId, group);
    this.#size += group.size;
    return group;
  }

  #evictOldest(): void {
    for (const [oldest, { size }] of this.#groups) {
      this.#groups.delete(oldest);
      this.#size -= size;
      if (this.#size <= MAX_PARTITIONS) return;
    }
  }

  /** Undefined if the topic does not exist, or if the group has reached its limit. */
  #partitionOf(group: GroupCommits, topic: string, index: number): PartitionCommits | undefined {
    const ofTopic = group.topics.get(topic);
    let commits = ofTopic?.get(index);
    if (commits !== undefined || group.size >= MAX_PER_GROUP) return commits;
    if (this.image().topicByName(topic) === undefined) return undefined;
    commits = { offset: null, memberId: '', previousOffset: null };
    group.topics.set(topic, (ofTopic ?? new Map()).set(index, commits));
    group.size += 1;
    this.#size += 1;
    return commits;
  }
}

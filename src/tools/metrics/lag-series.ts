/**
 * Adds the lag of groups to a scrape. That takes three steps: the coordinator copies its committed
 * offsets into a `CommitSnapshot`, `leaders.ts` fills in where the partitions end, and the
 * functions here compute the series from both.
 */
import { addTo, groupBy } from '../../base/group-by';
import type { NodeId, Offset } from '../../base/ids';
import type { Steps } from '../../base/steps';
import type { OffsetsByPartition } from '../../group/committed-offsets';
import { isForOtherTopic } from '../../group/offsets';
import type { MetadataImage } from '../../metadata/image/image';
import { NO_LEADER, type Topic } from '../../metadata/image/topics';
import { Errors } from '../../protocol/errors';
import type { GroupOffsets } from '../admin/group-offsets';
import { computePartitionLag, computeUnread, type GroupPosition } from '../admin/lag';
import type { Exposition } from './exposition';
import type { ConsumedPartition } from './leaders';

/** What kafka_exporter reports as the offset and the lag of a partition without a commit. */
const NO_COMMIT = -1;
/** Stands in for a missing commit, because the whole log is then unread. */
const FIRST_OFFSET = 0;

interface Commit extends Pick<GroupPosition, 'shareLag'> {
  /** An offset above 2^53 is rounded, as it would be in Prometheus, which stores floats. */
  readonly committed: Offset;
}

/** What one group has committed in a topic that it reads. Both maps are by partition index. */
interface TopicCommits {
  readonly groupId: string;
  readonly isShareGroup: boolean;
  readonly topic: Topic;
  readonly commits: ReadonlyMap<number, Commit>;
  /** The partitions that have a leader. All groups that read the topic share this map. */
  readonly partitions: ReadonlyMap<number, ConsumedPartition>;
}

/**
 * The totals of a group over the partitions of a topic. A total is undefined if it is unknown for
 * any partition, because a partial lag would be too low and could end an alert.
 */
interface TopicLag {
  offsetSum: number;
  lagSum: number | undefined;
  unreadSum: number | undefined;
  maxAgeMs: number | undefined;
}

/** A copy of the committed offsets, because groups keep committing while leaders are queried. */
export class CommitSnapshot {
  readonly #entries: TopicCommits[] = [];
  /** The topics of each share group, by group id. Share coordinators have their offsets. */
  readonly #shareSubscriptions = new Map<string, ReadonlySet<string>>();
  readonly #partitionsByLeader = new Map<NodeId, ConsumedPartition[]>();
  readonly #partitionsByTopic = new Map<Topic, Map<number, ConsumedPartition>>();

  constructor(private readonly image: MetadataImage) {}

  get entries(): readonly TopicCommits[] {
    return this.#entries;
  }

  get partitionsByLeader(): ReadonlyMap<NodeId, readonly ConsumedPartition[]> {
    return this.#partitionsByLeader;
  }

  get shareGroupIds(): string[] {
    return [...this.#shareSubscriptions.keys()];
  }

  /** Adds each topic to which a group subscribes, or in which it has a valid offset. */
  *addGroup(
    groupId: string,
    subscription: ReadonlySet<string>,
    offsets: ReadonlyMap<string, OffsetsByPartition>,
  ): Steps {
    for (const name of new Set([...offsets.keys(), ...subscription])) {
      const topic = this.image.topicByName(name);
      if (topic === undefined) continue;

      const commits = new Map<number, Commit>();
      for (const [index, commit] of offsets.get(name) ?? []) {
        const isValid = index < topic.partitions.length && !isForOtherTopic(commit, topic.id);
        if (isValid && commit.offset >= 0) commits.set(index, { committed: Number(commit.offset) });
        yield;
      }
      if (commits.size > 0 || subscription.has(name)) {
        yield* this.#addTopic(groupId, topic, commits);
      }
    }
  }

  /** Adds a share group, whose offsets must follow in `addShareOffsets`. */
  addShareGroup(groupId: string, subscription: ReadonlySet<string>): void {
    this.#shareSubscriptions.set(groupId, subscription);
  }

  /** Adds the offsets that were fetched for `shareGroupIds`. A group with an error gets no lag. */
  *addShareOffsets(groups: readonly GroupOffsets[]): Steps {
    for (const { groupId, errorCode, offsets } of groups) {
      if (errorCode !== Errors.NONE) continue;
      const offsetsByTopic = groupBy(offsets, ({ topic }) => topic);
      const subscription = this.#shareSubscriptions.get(groupId) ?? [];
      for (const name of new Set([...offsetsByTopic.keys(), ...subscription])) {
        const topic = this.image.topicByName(name);
        if (topic === undefined) continue;

        const commits = new Map<number, Commit>();
        for (const { partition, committed, lag = null } of offsetsByTopic.get(name) ?? []) {
          // The offsets are newer than the image, so the topic may have grown.
          if (partition >= topic.partitions.length) continue;
          commits.set(partition, { committed: Number(committed), shareLag: lag });
        }
        yield* this.#addTopic(groupId, topic, commits);
      }
    }
  }

  *#addTopic(groupId: string, topic: Topic, commits: ReadonlyMap<number, Commit>): Steps {
    const partitions = yield* this.#getOrCreatePartitions(topic);
    for (const [index, { agesMs }] of partitions) {
      yield;
      // `LagClient` fills in the age for each key.
      agesMs.set(commits.get(index)?.committed ?? FIRST_OFFSET, null);
    }
    const isShareGroup = this.#shareSubscriptions.has(groupId);
    this.#entries.push({ groupId, isShareGroup, topic, commits, partitions });
  }

  *#getOrCreatePartitions(topic: Topic): Steps<ReadonlyMap<number, ConsumedPartition>> {
    yield;
    const existing = this.#partitionsByTopic.get(topic);
    if (existing !== undefined) return existing;

    const partitions = new Map<number, ConsumedPartition>();
    for (const [index, { leader, leaderEpoch }] of topic.partitions.entries()) {
      yield;
      if (leader === NO_LEADER) continue;
      const partition: ConsumedPartition = {
        topic: topic.name,
        partition: index,
        currentLeaderEpoch: leaderEpoch,
        startOffset: null,
        endOffset: null,
        agesMs: new Map(),
      };
      partitions.set(index, partition);
      addTo(this.#partitionsByLeader, leader, partition);
    }
    this.#partitionsByTopic.set(topic, partitions);
    return partitions;
  }
}

/** Adds the total lag of each group in each topic that it reads. */
export function* addTopicLagSeries(out: Exposition, snapshot: CommitSnapshot): Steps {
  for (const entry of snapshot.entries) {
    const { groupId, isShareGroup, topic, commits } = entry;
    const { offsetSum, lagSum, unreadSum, maxAgeMs } = yield* sumLag(entry);
    const labels = [groupId, topic.name] as const;
    const kind = isShareGroup ? 'sharegroup' : 'consumergroup';
    const lagSeconds = maxAgeMs === undefined ? undefined : maxAgeMs / 1000;
    const uncommittedCount = topic.partitions.length - commits.size;
    out.add(`ottla_${kind}_unread_offsets`, unreadSum, ...labels);
    out.add(`ottla_${kind}_lag_seconds`, lagSeconds, ...labels);
    // Despite its name, this metric covers share groups too.
    out.add('ottla_consumergroup_uncommitted_partitions', uncommittedCount, ...labels);
    if (commits.size === 0) continue;

    if (isShareGroup) {
      out.add('ottla_sharegroup_lag', lagSum, ...labels);
    } else {
      out.add('kafka_consumergroup_lag_sum', lagSum, ...labels);
      out.add('kafka_consumergroup_current_offset_sum', offsetSum, ...labels);
    }
  }
}

/** Adds the offset and the lag of each group in each partition, until the scrape is full. */
export function* addPartitionLagSeries(out: Exposition, snapshot: CommitSnapshot): Steps {
  for (const entry of snapshot.entries) {
    const { groupId, isShareGroup, topic, commits } = entry;
    if (commits.size === 0) continue;
    for (let index = 0; index < topic.partitions.length; index++) {
      if (out.isFull) return;
      const labels = [groupId, topic.name, index] as const;
      const offset = commits.get(index)?.committed;
      const lag = computePartitionLag(getPosition(entry, index)) ?? undefined;
      if (isShareGroup) {
        out.add('ottla_sharegroup_start_offset', offset, ...labels);
        out.add('ottla_sharegroup_partition_lag', lag, ...labels);
      } else {
        out.add('kafka_consumergroup_current_offset', offset ?? NO_COMMIT, ...labels);
        out.add('kafka_consumergroup_lag', offset === undefined ? NO_COMMIT : lag, ...labels);
      }
      yield;
    }
  }
}

function* sumLag(entry: TopicCommits): Steps<TopicLag> {
  const totals: TopicLag = { offsetSum: 0, lagSum: 0, unreadSum: 0, maxAgeMs: 0 };
  for (let index = 0; index < entry.topic.partitions.length; index++) {
    const position = getPosition(entry, index);
    const offset = Number(position.committed ?? FIRST_OFFSET);
    const unreadCount = computeUnread(position)?.count ?? null;
    totals.offsetSum += offset;
    totals.unreadSum = addIfKnown(totals.unreadSum, unreadCount);
    if (position.committed !== null) {
      totals.lagSum = addIfKnown(totals.lagSum, computePartitionLag(position));
    }
    if (unreadCount !== 0) {
      const ageMs = entry.partitions.get(index)?.agesMs.get(offset) ?? null;
      totals.maxAgeMs = maxIfKnown(totals.maxAgeMs, ageMs);
    }
    yield;
  }
  return totals;
}

function getPosition({ commits, partitions }: TopicCommits, index: number): GroupPosition {
  const commit = commits.get(index);
  const partition = partitions.get(index);
  return {
    committed: commit?.committed ?? null,
    start: partition?.startOffset ?? null,
    end: partition?.endOffset ?? null,
    shareLag: commit?.shareLag,
  };
}

const addIfKnown = (total: number | undefined, value: number | null): number | undefined =>
  total === undefined || value === null ? undefined : total + value;

const maxIfKnown = (maximum: number | undefined, value: number | null): number | undefined =>
  maximum === undefined || value === null ? undefined : Math.max(maximum, value);

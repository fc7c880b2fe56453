/** The series of the groups and transactions that this broker coordinates. */
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset } from '../../base/ids';
import type { Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { OffsetsByPartition } from '../../group/committed-offsets';
import type { GroupType } from '../../group/group';
import { isForOtherTopic } from '../../group/offsets';
import type { MetadataImage } from '../../metadata/image/image';
import { NO_LEADER, type Topic } from '../../metadata/image/topics';
import { Errors } from '../../protocol/errors';
import { CAUSE_KINDS } from '../../protocol/rebalances';
import { isEnding } from '../../transaction/transaction';
import type { GroupOffsets } from '../admin/group-offsets';
import { type GroupPosition, lagIn, unreadIn } from '../admin/lag';
import type { Exposition } from './exposition';
import type { ReadPartition } from './leaders';

/** Each state has a series from startup, so that an alert sees the first group enter it. */
const STATES: Readonly<Record<GroupType, readonly string[]>> = {
  classic: ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable'],
  consumer: ['Empty', 'Assigning', 'Reconciling', 'Stable'],
  share: ['Empty', 'Stable'],
  streams: ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable'],
};

type Commit = Pick<GroupPosition, 'shareLag'> & { readonly committed: Offset };

/** What one group has committed in a topic that it reads, by partition. */
interface TopicCommits {
  readonly groupId: string;
  readonly isShare: boolean;
  readonly topic: Topic;
  readonly commits: ReadonlyMap<number, Commit>;
  readonly partitions: ReadonlyMap<number, ReadPartition>;
}

/** A copy of the committed offsets, because groups keep committing while leaders are queried. */
export class Commits {
  readonly all: TopicCommits[] = [];
  /** With their subscriptions. A request has to collect their offsets from share coordinators. */
  readonly shareGroups = new Map<string, ReadonlySet<string>>();
  readonly byLeader = new Map<NodeId, ReadPartition[]>();
  readonly #byTopic = new Map<Topic, Map<number, ReadPartition>>();

  constructor(private readonly image: MetadataImage) {}

  *addGroup(
    groupId: string,
    subscribed: ReadonlySet<string>,
    offsets: Map<string, OffsetsByPartition>,
  ): Steps {
    for (const name of new Set([...offsets.keys(), ...subscribed])) {
      const topic = this.image.topicByName(name);
      if (topic === undefined) continue;
      const commits = new Map<number, Commit>();
      for (const [index, commit] of offsets.get(name) ?? []) {
        const isValid = index < topic.partitions.length && !isForOtherTopic(commit, topic.id);
        if (isValid && commit.offset >= 0) commits.set(index, { committed: Number(commit.offset) });
        yield;
      }
      if (commits.size > 0 || subscribed.has(name)) yield* this.#add(groupId, topic, commits);
    }
  }

  *addShareGroups(groups: readonly GroupOffsets[]): Steps {
    for (const { groupId, errorCode, offsets } of groups) {
      if (errorCode !== Errors.NONE) continue;
      const byTopic = groupBy(offsets, ({ topic }) => topic);
      for (const name of new Set([...byTopic.keys(), ...(this.shareGroups.get(groupId) ?? [])])) {
        const topic = this.image.topicByName(name);
        const commits = new Map<number, Commit>();
        for (const { partition, committed, lag = null } of byTopic.get(name) ?? []) {
          commits.set(partition, { committed: Number(committed), shareLag: lag });
        }
        if (topic !== undefined) yield* this.#add(groupId, topic, commits);
      }
    }
  }

  *#add(groupId: string, topic: Topic, commits: ReadonlyMap<number, Commit>): Steps {
    const partitions = this.#byTopic.get(topic) ?? new Map<number, ReadPartition>();
    this.#byTopic.set(topic, partitions);
    for (let index = 0; index < topic.partitions.length; index++) {
      yield;
      const registration = topic.partitions.get(index);
      if (registration === undefined || registration.leader === NO_LEADER) continue;
      const { leader, leaderEpoch: currentLeaderEpoch } = registration;
      if (!partitions.has(index)) {
        const unknown = { start: null, end: null, agesMs: new Map() };
        const partition = { topic: topic.name, partition: index, currentLeaderEpoch, ...unknown };
        partitions.set(index, partition);
        if (!this.byLeader.has(leader)) this.byLeader.set(leader, []);
        this.byLeader.get(leader)?.push(partition);
      }
      partitions.get(index)?.agesMs.set(commits.get(index)?.committed ?? 0, undefined);
    }
    this.all.push({ groupId, isShare: this.shareGroups.has(groupId), topic, commits, partitions });
  }
}

/** Adds the series that need no leader, and returns the offsets for `lagSeries`. */
export function* groupSeries(
  out: Exposition,
  node: KafkaNode,
  image: MetadataImage,
): Steps<Commits> {
  const commits = new Commits(image);
  const byState = new Map<string, number>();
  for (const { decider, runner } of [...node.brokerRole.groups.terms.values()]) {
    const { state, live } = decider;
    // A copy, because a group that is deleted and created meanwhile would be visited twice.
    for (const groupId of runner.phase === 'leading' ? [...state.groupIds()] : []) {
      yield;
      const group = live.find(groupId);
      if (group === undefined || runner.phase !== 'leading') continue;
      const key = `${group.type} ${group.state}`;
      byState.set(key, (byState.get(key) ?? 0) + 1);
      if (out.isFull) continue;
      out.add('kafka_consumergroup_members', group.members.size, groupId);
      const counts = live.rebalances.countsOf(groupId);
      for (const cause of CAUSE_KINDS) {
        out.add('ottla_consumergroup_rebalances_total', counts[cause] ?? 0, groupId, cause);
      }
      const subscribed = new Set<string>();
      for (const name of (group.members.size > 0 && group.subscribedTopics?.keys()) || []) {
        // A member can subscribe to a huge number of topics that do not exist.
        if (image.topicByName(name) !== undefined) subscribed.add(name);
        yield;
      }
      if (group.type === 'share') commits.shareGroups.set(groupId, subscribed);
      else yield* commits.addGroup(groupId, subscribed, new Map(state.offsets.ofGroup(groupId)));
    }
  }
  for (const type of Object.keys(STATES) as GroupType[]) {
    let total = 0;
    for (const state of STATES[type]) {
      const count = byState.get(`${type} ${state}`) ?? 0;
      out.add(`kafka_server_group_coordinator_metrics_${type}_group_count`, count, state);
      total += count;
    }
    out.add('kafka_server_group_coordinator_metrics_group_count', total, type);
  }
  return commits;
}

/** A sum or maximum is unknown if one of its parts is: too low a lag would end an alert. */
export function* lagSeries(out: Exposition, { all }: Commits): Steps {
  for (const read of all) {
    const { groupId, isShare, topic, commits, partitions } = read;
    let [offsetSum, lagSum, unreadSum, ageMs] = [0, 0, 0, 0];
    for (let index = 0; index < topic.partitions.length; index++) {
      const place = positionIn(read, index);
      const offset = Number(place.committed);
      const unread = unreadIn(place)?.count ?? Number.NaN;
      offsetSum += offset;
      unreadSum += unread;
      if (place.committed !== null) lagSum += lagIn(place) ?? Number.NaN;
      if (unread !== 0)
        ageMs = Math.max(ageMs, partitions.get(index)?.agesMs.get(offset) ?? Number.NaN);
      yield;
    }
    const labels = [groupId, topic.name] as const;
    const kind = isShare ? 'sharegroup' : 'consumergroup';
    const uncommitted = topic.partitions.length - commits.size;
    out.add(`ottla_${kind}_unread_offsets`, ifKnown(unreadSum), ...labels);
    out.add(`ottla_${kind}_lag_seconds`, ifKnown(ageMs / 1000), ...labels);
    out.add('ottla_consumergroup_uncommitted_partitions', uncommitted, ...labels);
    if (commits.size === 0) continue;
    out.add(
      isShare ? 'ottla_sharegroup_lag' : 'kafka_consumergroup_lag_sum',
      ifKnown(lagSum),
      ...labels,
    );
    if (!isShare) out.add('kafka_consumergroup_current_offset_sum', offsetSum, ...labels);
  }
}

/** These come last, because their number is that of groups times that of partitions. */
export function* partitionLagSeries(out: Exposition, { all }: Commits): Steps {
  for (const read of all) {
    const { groupId, isShare, topic, commits } = read;
    if (commits.size === 0) continue;
    for (let index = 0; index < topic.partitions.length && !out.isFull; index++) {
      const labels = [groupId, topic.name, index] as const;
      const offset = commits.get(index)?.committed;
      const lag = lagIn(positionIn(read, index)) ?? undefined;
      if (isShare) {
        out.add('ottla_sharegroup_start_offset', offset, ...labels);
        out.add('ottla_sharegroup_partition_lag', lag, ...labels);
      } else {
        // As kafka_exporter does for a partition without a commit.
        out.add('kafka_consumergroup_current_offset', offset ?? -1, ...labels);
        out.add('kafka_consumergroup_lag', offset === undefined ? -1 : lag, ...labels);
      }
      yield;
    }
  }
}

function positionIn({ commits, partitions }: TopicCommits, index: number): GroupPosition {
  const { start = null, end = null } = partitions.get(index) ?? {};
  const { committed = null, shareLag } = commits.get(index) ?? {};
  return { committed, start, end, shareLag };
}

const ifKnown = (value: number): number | undefined => (Number.isNaN(value) ? undefined : value);

/** A transaction is open until all its markers are written. */
export function* transactionSeries(out: Exposition, { brokerRole, services }: KafkaNode): Steps {
  const nowMs = services.clock.wallMs();
  let oldestMs: number = nowMs;
  for (const { decider, runner } of [...brokerRole.transactions.coordinator.terms.values()]) {
    for (const transaction of runner.phase === 'leading' ? decider.context.state.all() : []) {
      const { status, startedAtMs } = transaction;
      const isOpen = status === 'Ongoing' || isEnding(transaction);
      if (isOpen && startedAtMs !== -1) oldestMs = Math.min(oldestMs, startedAtMs);
      yield;
    }
  }
  out.add('ottla_oldest_open_transaction_age_seconds', (nowMs - oldestMs) / 1000);
}

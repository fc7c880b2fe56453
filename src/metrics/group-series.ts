/** The series of the groups and transactions that this broker coordinates. */
import type { GroupOffsets } from '../admin/group-offsets';
import { groupBy } from '../base/group-by';
import type { NodeId, Offset } from '../base/ids';
import type { Steps } from '../base/steps';
import type { KafkaNode } from '../broker/node';
import type { OffsetsByPartition } from '../group/committed-offsets';
import type { GroupType } from '../group/group';
import { isForOtherTopic } from '../group/offsets';
import type { MetadataImage } from '../metadata/image/image';
import { NO_LEADER, type Topic } from '../metadata/image/topics';
import { CAUSE_KINDS } from '../protocol/rebalances';
import { isEnding } from '../transaction/transaction';
import type { Exposition } from './exposition';
import type { ReadPartition } from './leaders';

/** Each has its series from the start, so that an alert sees the first group enter it. */
const STATES: Readonly<Record<GroupType, readonly string[]>> = {
  classic: ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable'],
  consumer: ['Empty', 'Assigning', 'Reconciling', 'Stable'],
  share: ['Empty', 'Stable'],
  streams: ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable'],
};

/** What one group has committed in one topic, by partition. */
interface TopicCommits {
  readonly groupId: string;
  readonly topic: Topic;
  readonly offsets: ReadonlyMap<number, Offset>;
  readonly partitions: ReadonlyMap<number, ReadPartition>;
}

/** A copy of the committed offsets, because groups go on while their leaders are asked. */
export class Commits {
  readonly all: TopicCommits[] = [];
  /** Their offsets are with the share coordinators, so a request has to collect them. */
  readonly shareGroupIds: string[] = [];
  readonly byLeader = new Map<NodeId, ReadPartition[]>();
  readonly #byTopic = new Map<Topic, Map<number, ReadPartition>>();

  *copy(groupId: string, topic: Topic, committed: OffsetsByPartition): Steps {
    const partitions = this.#byTopic.get(topic) ?? new Map<number, ReadPartition>();
    this.#byTopic.set(topic, partitions);
    const offsets = new Map<number, Offset>();
    for (const [index, commit] of committed) {
      yield;
      const registration = topic.partitions.get(index);
      const offset = Number(commit.offset);
      if (registration === undefined || offset < 0 || isForOtherTopic(commit, topic.id)) continue;
      offsets.set(index, offset);
      const { leader, leaderEpoch: currentLeaderEpoch } = registration;
      if (leader === NO_LEADER) continue;
      if (!partitions.has(index)) {
        const unknown = { highWatermark: undefined, agesMs: new Map() };
        const partition = { topic: topic.name, partition: index, currentLeaderEpoch, ...unknown };
        partitions.set(index, partition);
        if (!this.byLeader.has(leader)) this.byLeader.set(leader, []);
        this.byLeader.get(leader)?.push(partition);
      }
      partitions.get(index)?.agesMs.set(offset, undefined);
    }
    if (offsets.size > 0) this.all.push({ groupId, topic, offsets, partitions });
  }
}

/** Adds the series that need no leader, and returns the offsets for `lagSeries`. */
export function* groupSeries(
  out: Exposition,
  node: KafkaNode,
  image: MetadataImage,
): Steps<Commits> {
  const commits = new Commits();
  const byState = new Map<string, number>();
  for (const { decider, runner } of [...node.brokerRole.groups.terms.values()]) {
    const { state, live } = decider;
    // A copy, because a group that is deleted and created meanwhile would come again.
    for (const groupId of runner.phase === 'leading' ? [...state.groupIds()] : []) {
      yield;
      const group = live.find(groupId);
      if (group === undefined || runner.phase !== 'leading') continue;
      const key = `${group.type} ${group.state}`;
      byState.set(key, (byState.get(key) ?? 0) + 1);
      if (out.isFull) continue;
      if (group.type === 'share') commits.shareGroupIds.push(groupId);
      out.add('kafka_consumergroup_members', group.members.size, groupId);
      const counts = live.rebalances.countsOf(groupId);
      for (const cause of CAUSE_KINDS) {
        out.add('ottla_consumergroup_rebalances_total', counts[cause] ?? 0, groupId, cause);
      }
      for (const [name, committed] of [...state.offsets.ofGroup(groupId)]) {
        const topic = image.topicByName(name);
        if (topic !== undefined) yield* commits.copy(groupId, topic, committed);
      }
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

/** A partition has no series until the group has a start offset there. */
export function* shareLagSeries(out: Exposition, groups: readonly GroupOffsets[]): Steps {
  for (const { groupId, offsets } of groups) {
    for (const [topic, partitions] of groupBy(offsets, (one) => one.topic)) {
      let sum = 0;
      for (const { partition, committed, lag } of partitions) {
        out.add('ottla_sharegroup_start_offset', Number(committed), groupId, topic, partition);
        out.add('ottla_sharegroup_partition_lag', lag ?? undefined, groupId, topic, partition);
        sum += lag ?? Number.NaN;
        yield;
      }
      out.add('ottla_sharegroup_lag', ifKnown(sum), groupId, topic);
    }
  }
}

/** A sum or maximum is unknown if one of its parts is: too low a lag would end an alert. */
export function* lagSeries(out: Exposition, { all }: Commits): Steps {
  for (const commits of all) {
    const { groupId, topic, offsets, partitions } = commits;
    let [offsetSum, lagSum, ageMs] = [0, 0, 0];
    for (const [index, offset] of offsets) {
      const lag = lagOf(commits, index);
      offsetSum += offset;
      lagSum += lag ?? Number.NaN;
      if (lag !== 0)
        ageMs = Math.max(ageMs, partitions.get(index)?.agesMs.get(offset) ?? Number.NaN);
      yield;
    }
    out.add('kafka_consumergroup_current_offset_sum', offsetSum, groupId, topic.name);
    out.add('kafka_consumergroup_lag_sum', ifKnown(lagSum), groupId, topic.name);
    out.add('ottla_consumergroup_lag_seconds', ifKnown(ageMs / 1000), groupId, topic.name);
  }
}

/** These come last, because their number is that of groups times that of partitions. */
export function* partitionLagSeries(out: Exposition, { all }: Commits): Steps {
  for (const commits of all) {
    const { groupId, topic, offsets } = commits;
    for (let index = 0; index < topic.partitions.length && !out.isFull; index++) {
      const offset = offsets.get(index) ?? -1;
      out.add('kafka_consumergroup_current_offset', offset, groupId, topic.name, index);
      out.add('kafka_consumergroup_lag', lagOf(commits, index), groupId, topic.name, index);
      yield;
    }
  }
}

/** As in `admin/lag.ts`, but -1 without a commit. Undefined if the leader has not answered. */
function lagOf({ offsets, partitions }: TopicCommits, index: number): number | undefined {
  const offset = offsets.get(index);
  if (offset === undefined) return -1;
  const highWatermark = partitions.get(index)?.highWatermark;
  return highWatermark === undefined ? undefined : Math.max(0, highWatermark - offset);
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

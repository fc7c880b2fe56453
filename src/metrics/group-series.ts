/** The series of the groups and transactions that this broker coordinates. */
import type { NodeId, Offset } from '../base/ids';
import type { Steps } from '../base/steps';
import type { KafkaNode } from '../broker/node';
import type { OffsetsByPartition } from '../group/committed-offsets';
import { isForOtherTopic } from '../group/offsets';
import type { MetadataImage } from '../metadata/image/image';
import { NO_LEADER, type Topic } from '../metadata/image/topics';
import { CAUSE_KINDS } from '../protocol/rebalances';
import { isEnding } from '../transaction/transaction';
import type { Exposition } from './exposition';
import type { ReadPartition } from './leaders';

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
  for (const { decider, runner } of [...node.brokerRole.groups.terms.values()]) {
    const { state, live } = decider;
    // A copy, because a group that is deleted and created meanwhile would come again.
    for (const groupId of runner.phase === 'leading' ? [...state.groupIds()] : []) {
      yield;
      const group = live.find(groupId);
      if (group === undefined || runner.phase !== 'leading' || out.isFull) continue;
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
  return commits;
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

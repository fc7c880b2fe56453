/**
 * Adds the series of the groups and transactions that this broker coordinates to a scrape. The lag
 * of the groups needs requests to other brokers, and is in `lag-series.ts`.
 */
import type { Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { Group, GroupType } from '../../group/group';
import type { MetadataImage } from '../../metadata/image/image';
import { CAUSE_KINDS } from '../../protocol/rebalances';
import { NO_TIMESTAMP } from '../../protocol/records/batch';
import { isEnding } from '../../transaction/transaction';
import type { Exposition } from './exposition';
import { CommitSnapshot } from './lag-series';

/** Each state has a series from startup, so that an alert sees the first group enter it. */
const STATES_BY_TYPE: Readonly<Record<GroupType, readonly string[]>> = {
  classic: ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable'],
  consumer: ['Empty', 'Assigning', 'Reconciling', 'Stable'],
  share: ['Empty', 'Stable'],
  streams: ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable'],
};

/** Adds the members, rebalances and states of the groups. Returns their offsets, for the lag. */
export function* addGroupSeries(
  out: Exposition,
  node: KafkaNode,
  image: MetadataImage,
): Steps<CommitSnapshot> {
  const snapshot = new CommitSnapshot(image);
  const countsByState = new Map<string, number>();
  // A term is this broker's leadership of one partition of `__consumer_offsets`, with its groups.
  for (const { decider, runner } of [...node.brokerRole.ensureGroups().terms.values()]) {
    if (runner.phase !== 'leading') continue;
    const { state, live: liveGroups } = decider;
    // Iterate over a copy, or a group that is deleted and created meanwhile would appear twice.
    for (const groupId of [...state.groupIds()]) {
      yield;
      // During the pause, the group may have been deleted or moved to another coordinator.
      const group = liveGroups.find(groupId);
      if (group === undefined || runner.phase !== 'leading') continue;
      const stateKey = toStateKey(group.type, group.state);
      countsByState.set(stateKey, (countsByState.get(stateKey) ?? 0) + 1);
      if (out.isFull) continue;

      out.add('kafka_consumergroup_members', group.members.size, groupId);
      const rebalances = liveGroups.rebalances.countsOf(groupId);
      for (const cause of CAUSE_KINDS) {
        out.add('ottla_consumergroup_rebalances_total', rebalances[cause] ?? 0, groupId, cause);
      }

      const subscription = yield* findSubscribedTopics(group, image);
      if (group.type === 'share') snapshot.addShareGroup(groupId, subscription);
      else yield* snapshot.addGroup(groupId, subscription, new Map(state.offsets.ofGroup(groupId)));
    }
  }
  addGroupCounts(out, countsByState);
  return snapshot;
}

/** Returns the existing topics to which the current members subscribe. */
function* findSubscribedTopics(group: Group, image: MetadataImage): Steps<Set<string>> {
  const topics = new Set<string>();
  if (group.members.size === 0) return topics;
  for (const name of group.subscribedTopics?.keys() ?? []) {
    if (image.topicByName(name) !== undefined) topics.add(name);
    // A member can subscribe to a huge number of topics that do not exist.
    yield;
  }
  return topics;
}

function addGroupCounts(out: Exposition, countsByState: ReadonlyMap<string, number>): void {
  for (const type of Object.keys(STATES_BY_TYPE) as GroupType[]) {
    let total = 0;
    for (const state of STATES_BY_TYPE[type]) {
      const count = countsByState.get(toStateKey(type, state)) ?? 0;
      out.add(`kafka_server_group_coordinator_metrics_${type}_group_count`, count, state);
      total += count;
    }
    out.add('kafka_server_group_coordinator_metrics_group_count', total, type);
  }
}

const toStateKey = (type: GroupType, state: string): string => `${type} ${state}`;

/** Adds the age of the oldest open transaction. It is open until all its markers are written. */
export function* addTransactionSeries(out: Exposition, { brokerRole, services }: KafkaNode): Steps {
  const nowMs = services.clock.wallMs();
  let oldestStartMs: number = nowMs;
  const { terms } = brokerRole.ensureTransactions().coordinator;
  for (const { decider, runner } of [...terms.values()]) {
    if (runner.phase !== 'leading') continue;
    for (const transaction of decider.context.state.all()) {
      const { status, startedAtMs } = transaction;
      const isOpen = status === 'Ongoing' || isEnding(transaction);
      if (isOpen && startedAtMs !== NO_TIMESTAMP) {
        oldestStartMs = Math.min(oldestStartMs, startedAtMs);
      }
      yield;
    }
  }
  out.add('ottla_oldest_open_transaction_age_seconds', (nowMs - oldestStartMs) / 1000);
}

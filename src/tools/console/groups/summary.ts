/** Condenses the progress of a group into the totals and problem labels of the Groups view. */
import { groupBy } from '../../../base/group-by';
import type { GroupProgress, PartitionLag } from '../../admin/group-progress';
import { type GroupDescription, SETTLED_STATES } from '../../admin/groups';
import { type Count, sumCounts, sumLags } from '../../admin/lag';

/** The list shows at most this many topics per group. */
const MAX_TOPICS = 10;
/** Shorter transactions are no problem, because a consumer that keeps up often waits for one. */
const LONG_TRANSACTION_MS = 5_000;

/** More unread offsets than this almost certainly include records, not only transaction markers. */
export const MAX_LIKELY_MARKERS = 20;

export interface GroupSummary {
  /** The number of members. */
  readonly members: number;
  /** The unread records. Null if they are unknown for a partition, or there are no partitions. */
  readonly unread: Count | null;
  /** The lag as Kafka defines it, in offsets instead of records. Null if it is unknown. */
  readonly lag: number | null;
  /** The topics with the most unread records, in descending order. */
  readonly topics: readonly { readonly topic: string; readonly unread: Count | null }[];
  readonly topicCount: number;
  /** A short label for each problem, the worst first. */
  readonly problems: readonly string[];
}

/** Summarizes a group. `nowMs` is the broker's time, which dates open transactions. */
export function summarizeGroup(progress: GroupProgress, nowMs: number): GroupSummary {
  const { description, partitions } = progress;
  const partitionsByTopic = groupBy(partitions, ({ topic }) => topic);
  const topics = Array.from(partitionsByTopic, ([topic, topicPartitions]) => ({
    topic,
    unread: sumUnread(topicPartitions),
  }));
  topics.sort((a, b) => compareUnread(a.unread, b.unread));

  return {
    members: description.members.length,
    unread: sumUnread(partitions),
    lag: sumLags(partitions),
    topics: topics.slice(0, MAX_TOPICS),
    topicCount: topics.length,
    problems: listProblemLabels(progress, nowMs),
  };
}

/** Adds up unread records. Returns null if there are no partitions, or if a count is unknown. */
export function sumUnread(partitions: readonly PartitionLag[]): Count | null {
  return partitions.length === 0 ? null : sumCounts(partitions.map(({ unread }) => unread));
}

/** Orders counts from the greatest to the smallest, with unknown ones last. */
export function compareUnread(a: Count | null | undefined, b: Count | null | undefined): number {
  return (b?.count ?? -1) - (a?.count ?? -1);
}

/** Whether an open transaction has blocked the group in this partition for unusually long. */
export function isHeldBackTooLong({ ahead }: PartitionLag, nowMs: number): boolean {
  if (!ahead?.isHeldBack || ahead.oldestMs === null) return false;
  return nowMs - ahead.oldestMs > LONG_TRANSACTION_MS;
}

function listProblemLabels(
  { description, partitions, missingTopics }: GroupProgress,
  nowMs: number,
): string[] {
  const { members, state, protocol } = description;
  const idleCount = countIdleMembers(description);
  // A group without a protocol only stores offsets, and never has members.
  const lacksMembers = members.length === 0 && protocol !== '';

  const labels: string[] = [];
  if (missingTopics.length > 0) labels.push('unknown topic');
  if (partitions.some(isUnavailable)) labels.push('partition unavailable');
  if (!SETTLED_STATES.includes(state)) {
    labels.push(state === 'NotReady' ? 'not ready' : 'rebalancing');
  }
  if (partitions.some((partition) => isHeldBackTooLong(partition, nowMs))) {
    labels.push('open transaction');
  }
  if (idleCount > 0) labels.push(idleCount === 1 ? '1 idle member' : `${idleCount} idle members`);
  if (lacksMembers && partitions.some(hasUnread)) labels.push('no consumer');
  if (partitions.some(isBeyondEnd)) labels.push('offset beyond the end');
  if (partitions.some(isBeforeStart)) labels.push('offset before the start');
  return labels;
}

function countIdleMembers({ members, state, protocol }: GroupDescription): number {
  // Other protocols have assignments that only their members can read.
  if (state !== 'Stable' || protocol !== 'consumer') return 0;
  return members.filter(({ assignment }) => assignment.length === 0).length;
}

function isUnavailable({ unread, end }: PartitionLag): boolean {
  return unread === null && end === null;
}

function hasUnread({ unread, ahead }: PartitionLag): boolean {
  // `ahead` describes the records that were found in the log after the group's position.
  if (ahead !== null) return ahead.records > 0;
  // The log was not read, so a small count could consist of transaction markers alone.
  return unread !== null && unread.count > MAX_LIKELY_MARKERS;
}

function isBeyondEnd({ committed, end }: PartitionLag): boolean {
  return committed !== null && end !== null && committed > end;
}

function isBeforeStart({ committed, start, shareLag }: PartitionLag): boolean {
  // A share group moves to the start by itself, whereas a consumer may jump to the end or fail.
  const isShareGroup = shareLag !== undefined;
  return !isShareGroup && committed !== null && committed < (start ?? 0);
}

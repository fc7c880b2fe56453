/** The numbers and problems that the list shows for a group. */
import { groupBy } from '../../../base/group-by';
import type { GroupProgress, PartitionLag } from '../../admin/group-progress';
import { SETTLED_STATES } from '../../admin/groups';
import { type Count, lagOfAll, sumOf } from '../../admin/lag';

/** The list shows at most this many topics per group. */
const MAX_TOPICS = 10;
/** A consumer that keeps up with a transactional producer often waits for a brief transaction. */
const LONG_TRANSACTION_MS = 5_000;

/** More unread offsets than this almost certainly include records, not only markers. */
export const MAX_MARKERS = 20;

export interface Summary {
  readonly members: number;
  /** Null if it is unknown for a partition, or if the group has no partitions. */
  readonly unread: Count | null;
  /** The lag as Kafka defines it. */
  readonly lag: number | null;
  /** Those with the most unread records come first. */
  readonly topics: readonly { readonly topic: string; readonly unread: Count | null }[];
  readonly topicCount: number;
  /** A short label for each problem, the worst first. */
  readonly problems: readonly string[];
}

export function summaryOf(
  { description, partitions, missingTopics }: GroupProgress,
  nowMs: number,
): Summary {
  const { members, state, protocol } = description;
  const topics = Array.from(
    groupBy(partitions, ({ topic }) => topic),
    ([topic, all]) => ({ topic, unread: unreadOfAll(all) }),
  ).sort((topic, other) => byUnread(topic.unread, other.unread));
  // Other protocols have assignments that only their members can read.
  const isAssigned = state === 'Stable' && protocol === 'consumer';
  const idle = isAssigned ? members.filter(({ assignment }) => assignment.length === 0).length : 0;
  const problems = [
    missingTopics.length > 0 && 'unknown topic',
    partitions.some(({ unread, end }) => !unread && end === null) && 'partition unavailable',
    !SETTLED_STATES.includes(state) && (state === 'NotReady' ? 'not ready' : 'rebalancing'),
    partitions.some((partition) => isHeldBack(partition, nowMs)) && 'open transaction',
    idle > 0 && (idle === 1 ? '1 idle member' : `${idle} idle members`),
    // A group that only stores offsets never has members.
    members.length === 0 && protocol !== '' && partitions.some(hasUnread) && 'no consumer',
    partitions.some(({ committed, end }) => (committed ?? 0) > (end ?? Infinity)) &&
      'offset beyond the end',
    partitions.some(isBeforeStart) && 'offset before the start',
  ].filter((problem) => problem !== false);
  return {
    members: members.length,
    unread: unreadOfAll(partitions),
    lag: lagOfAll(partitions),
    topics: topics.slice(0, MAX_TOPICS),
    topicCount: topics.length,
    problems,
  };
}

export const unreadOfAll = (partitions: readonly PartitionLag[]): Count | null =>
  partitions.length === 0 ? null : sumOf(partitions.map(({ unread }) => unread));

/** The greater count comes first, and an unknown one last. */
export const byUnread = (count: Count | null | undefined, other: Count | null | undefined) =>
  (other?.count ?? -1) - (count?.count ?? -1);

/** An upper bound alone could be only markers. */
const hasUnread = ({ unread, ahead }: PartitionLag): boolean =>
  ahead === null ? (unread?.count ?? 0) > MAX_MARKERS : ahead.records > 0;

/** A share group moves to the start by itself. A consumer may jump to the end, or fail. */
const isBeforeStart = ({ committed, start, shareLag }: PartitionLag): boolean =>
  shareLag === undefined && committed !== null && committed < (start ?? 0);

export const isHeldBack = ({ ahead }: PartitionLag, nowMs: number): boolean =>
  ahead?.isHeldBack === true && nowMs - (ahead.oldestMs ?? nowMs) > LONG_TRANSACTION_MS;

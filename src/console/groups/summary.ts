/** The figures of a group that its row in the list shows, and what is wrong with it. */
import type { GroupProgress, PartitionFigures } from '../../admin/group-progress';
import { SETTLED_STATES } from '../../admin/groups';
import { groupBy } from '../../base/group-by';

/** The list names so many topics of a group. */
const MAX_TOPICS = 10;
/** A consumer that keeps up with a transactional producer always waits for a short one. */
const LONG_TRANSACTION_MS = 5_000;

export interface Summary {
  readonly members: number;
  /** The sum of the lags that are known, as in `ottla groups describe`. Null if none is. */
  readonly lag: number | null;
  /** There is nothing to read, although markers of transactions may keep the lag above 0. */
  readonly isCaughtUp: boolean;
  /** Those with the most lag come first. */
  readonly topics: readonly { readonly topic: string; readonly lag: number | null }[];
  readonly topicCount: number;
  /** A few words for each problem, the worst first. */
  readonly troubles: readonly string[];
}

export function summaryOf(
  { description, partitions, missingTopics }: GroupProgress,
  nowMs: number,
): Summary {
  const { members, state, protocol } = description;
  const topics = Array.from(
    groupBy(partitions, ({ topic }) => topic),
    ([topic, all]) => ({ topic, lag: lagOf(all) }),
  ).sort((one, other) => (other.lag ?? 0) - (one.lag ?? 0));
  const isBehind = ({ lag, backlog }: PartitionFigures) => !!lag && backlog?.kind !== 'markers';
  const isBeyondEnd = partitions.some(({ committed, end }) => (committed ?? 0) > (end ?? Infinity));
  // Other protocols have assignments that only their members can read.
  const isAssigned = state === 'Stable' && protocol === 'consumer';
  const idle = isAssigned ? members.filter(({ assignment }) => assignment.length === 0).length : 0;
  const troubles = [
    missingTopics.length > 0 && 'unknown topic',
    partitions.some(({ end }) => end === null) && 'partition unavailable',
    !SETTLED_STATES.includes(state) && (state === 'NotReady' ? 'not ready' : 'rebalancing'),
    partitions.some((one) => isHeldBack(one, nowMs)) && 'open transaction',
    partitions.some(({ backlog }) => backlog?.kind === 'deleted') && 'records deleted',
    idle > 0 && (idle === 1 ? '1 idle member' : `${idle} idle members`),
    // A group that only stores offsets never has members.
    members.length === 0 && protocol !== '' && partitions.some(isBehind) && 'no consumer',
  ].filter((trouble) => trouble !== false);
  const isKnown = partitions.every(({ lag, end }) => lag !== null || end === 0);
  const lag = lagOf(partitions);
  return {
    members: members.length,
    lag,
    isCaughtUp: lag !== null && isKnown && !isBeyondEnd && !partitions.some(isBehind),
    topics: topics.slice(0, MAX_TOPICS),
    topicCount: topics.length,
    troubles: isBeyondEnd ? [...troubles, 'offset beyond the end'] : troubles,
  };
}

export const isHeldBack = ({ backlog }: PartitionFigures, nowMs: number): boolean =>
  backlog?.kind === 'open-transaction' && nowMs - (backlog.oldestMs ?? nowMs) > LONG_TRANSACTION_MS;

function lagOf(partitions: readonly PartitionFigures[]): number | null {
  const known = partitions.filter(({ lag }) => lag !== null);
  return known.length === 0 ? null : known.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
}

/** Derives the rebalance timeline from the changes of a classic group. */
import type { AwaitedMembers, RebalanceProgress } from '../rebalance-history';
import type { ClassicGroup } from './group';

/** The first rebalance of a group waits for a timer, and not for a member. */
export function awaitedBy(group: ClassicGroup | undefined): AwaitedMembers | undefined {
  if (group?.state === 'CompletingRebalance') {
    const leader = group.members.get(group.leaderId ?? '');
    return leader && { step: 'assign', members: [leader] };
  }
  if (group?.state !== 'PreparingRebalance' || group.isFirstRebalance) return undefined;
  const members = [...group.members.values()].filter((one) => one.awaitingJoin === undefined);
  return { step: 'rejoin', members };
}

/** Without `hasOtherMembers`, nobody has joined or left. */
export function progressBetween(
  before: ClassicGroup,
  after: ClassicGroup,
  hasOtherMembers: boolean,
): RebalanceProgress {
  const { state, generationId, members } = after;
  const onlyIn = (one: ClassicGroup, other: ClassicGroup) =>
    hasOtherMembers
      ? [...one.members.values()].filter(({ memberId }) => !other.members.has(memberId))
      : [];
  // If a new rebalance ends the wait for the leader, that wait is not part of the new one.
  const isWaitOver = state !== before.state && state !== 'PreparingRebalance';
  const awaited = isWaitOver && before.members.size > 1 ? awaitedBy(before) : undefined;
  const isComplete = state === 'Stable' || state === 'Empty';
  return {
    joined: onlyIn(after, before),
    left: onlyIn(before, after),
    waited: awaited && { ...awaited, sinceMs: before.stateSinceMs },
    result: isComplete ? { epoch: generationId, members: members.size } : null,
  };
}

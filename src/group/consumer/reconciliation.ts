/**
 * Moves one member towards its target. First it revokes the partitions that are not in its
 * target. Then it gets the target's epoch, and each new partition once nobody else owns it.
 */
import type { Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { hasAny, keysOf, type PartitionList, partitionKey } from '../epochs/partitions';
import { type Assignment, type Member, MemberState } from './member';
import { startRebalanceTimer, stopRebalanceTimer } from './membership';
import {
  epochOf,
  NO_PARTITIONS,
  type OwnedPartitions,
  select,
  union,
  withEpoch,
  without,
} from './owned-partitions';
import { assignmentRecord } from './record';
import type { ConsumerGroupUpdate } from './update';

/**
 * Takes the member's next step, if possible. `owned` is what the client reports as owned; null if
 * it reports nothing. Returns whether the assigned partitions have changed.
 */
export function reconcile(
  update: ConsumerGroupUpdate,
  member: Member,
  owned: PartitionList | null,
): boolean {
  const { memberId } = member;
  const current = update.group.assignmentOf(memberId);
  const next = nextAssignment(update, member, owned);
  const hasChanged = next.assigned !== current.assigned;
  const isSameStep = next.state === current.state && next.memberEpoch === current.memberEpoch;
  if (!hasChanged && isSameStep) return false;
  update.write(assignmentRecord(update.groupId, memberId, next));
  // Commits are fenced by epoch and owner. Otherwise one member could skip the records of another.
  invariant(next.memberEpoch >= current.memberEpoch, 'a member epoch never decreases');
  for (const key of keysOf(without(next.assigned, current.assigned))) {
    invariant(update.group.owned.get(key) === 1, 'a member gets only free partitions');
  }
  if (next.state === MemberState.unrevoked) startRebalanceTimer(update, member);
  else stopRebalanceTimer(update, memberId);
  return hasChanged;
}

/** For a member's list, the target that it equals. Both are immutable, so this stays true. */
const reached = new WeakMap<OwnedPartitions, PartitionList>();

/** The assignment that `reconcile` would store. `assigned` is the same list unless it changes. */
export function nextAssignment(
  update: ConsumerGroupUpdate,
  member: Member,
  owned: PartitionList | null,
): Assignment {
  const { group, env } = update;
  const current = group.assignmentOf(member.memberId);
  const target = group.targetOf(member.memberId);
  const step = (state: number, assigned: OwnedPartitions, revoking = NO_PARTITIONS) => ({
    memberEpoch: state === MemberState.unrevoked ? current.memberEpoch : group.assignmentEpoch,
    previousMemberEpoch: current.memberEpoch,
    state,
    assigned,
    revoking,
  });
  // In a rebalance of a large group, most members keep what they have.
  const isFresh = hasFreshTarget(update, member);
  if (isFresh && current.revoking.length === 0 && reached.get(current.assigned) === target) {
    return step(MemberState.stable, current.assigned);
  }

  let topics: ReadonlySet<string> | undefined;
  // The target can be older than the member's subscription.
  const isSubscribed = ({ topicId }: { readonly topicId: Uuid }): boolean => {
    const topic = env.image.topicById(topicId);
    topics ??= group.topicsOf(member);
    return topic !== undefined && topics.has(topic.name);
  };
  const stillOwns = (partitions: OwnedPartitions): boolean =>
    partitions.length > 0 &&
    (owned === null || hasAny(owned, (id, one) => epochOf(partitions, id, one) !== undefined));

  // The client has not confirmed the last revocation yet.
  if (stillOwns(current.revoking)) {
    const unsubscribed = current.assigned.filter((entry) => !isSubscribed(entry));
    const assigned = without(current.assigned, unsubscribed);
    return step(MemberState.unrevoked, assigned, union(current.revoking, unsubscribed));
  }

  // A new expression does not always raise the group epoch.
  const wanted = isFresh && !member.subscribedTopicRegex ? target : target.filter(isSubscribed);
  const revoking = without(current.assigned, wanted);
  const kept = without(current.assigned, revoking);
  if (stillOwns(revoking)) return step(MemberState.unrevoked, kept, revoking);

  // Nothing is left to revoke. The member takes what is free, and what it has just freed itself.
  const missing = without(withEpoch(wanted, group.assignmentEpoch), kept);
  const free = select(
    missing,
    (id, one) =>
      !group.owned.has(partitionKey(id, one)) || epochOf(current.revoking, id, one) !== undefined,
  );
  const assigned = union(kept, free);
  if (free !== missing) return step(MemberState.unreleased, assigned);
  if (wanted.length === target.length) reached.set(assigned, target);
  return step(MemberState.stable, assigned);
}

/** Whether the member has yet to reach a target that was computed for the group as it is now. */
const hasFreshTarget = ({ group, before }: ConsumerGroupUpdate, { memberId }: Member): boolean =>
  group.assignmentOf(memberId).memberEpoch < group.assignmentEpoch &&
  group.assignmentEpoch === group.epoch &&
  group.members.get(memberId) === before.members.get(memberId);

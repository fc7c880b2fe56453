/**
 * Moves one member towards its target. First it gives up the partitions that are not in its
 * target. Then it gets the target's epoch, and each new partition once nobody else owns it.
 */
import type { Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import {
  areEqual,
  areSame,
  hasAny,
  keysOf,
  type PartitionKey,
  type PartitionList,
  topicIdOf,
} from '../epochs/partitions';
import {
  type Assignment,
  type Member,
  MemberState,
  NO_PARTITIONS,
  type OwnedPartitions,
} from './member';
import { startRebalanceTimer, stopRebalanceTimer } from './membership';
import { assignmentRecord, withEpochs } from './record';
import type { ConsumerGroupUpdate } from './update';

/**
 * Does the member's next step, if it can do one. `owned` is what the client says that it owns;
 * null if it does not say. Returns whether the assigned partitions have changed.
 */
export function reconcile(
  update: ConsumerGroupUpdate,
  member: Member,
  owned: PartitionList | null,
): boolean {
  const { memberId } = member;
  const current = update.group.assignmentOf(memberId);
  const next = nextAssignment(update, member, owned);
  const hasChanged =
    next.assigned !== current.assigned && !areSame(current.assigned.keys(), next.assigned.keys());
  const isSameStep = next.state === current.state && next.memberEpoch === current.memberEpoch;
  if (!hasChanged && isSameStep) return false;
  update.write(assignmentRecord(update.groupId, memberId, next));
  // Commits are fenced by epoch and owner. Otherwise one member could skip the records of another.
  invariant(next.memberEpoch >= current.memberEpoch, 'the epoch of a member never falls');
  for (const key of next.assigned.keys()) {
    const mayOwn = current.assigned.has(key) || update.group.owned.get(key) === 1;
    invariant(mayOwn, 'a member gets only free partitions');
  }
  if (next.state === MemberState.unrevoked) startRebalanceTimer(update, member);
  else stopRebalanceTimer(update, memberId);
  return hasChanged;
}

/** The assignment that `reconcile` would store. */
export function nextAssignment(
  { group, now }: ConsumerGroupUpdate,
  member: Member,
  owned: PartitionList | null,
): Assignment {
  const current = group.assignmentOf(member.memberId);
  const topics = group.topicsOf(member);
  // The target can be older than the member's subscription.
  const isSubscribed = (topicId: Uuid): boolean => {
    const topic = now.image.topicById(topicId);
    return topic !== undefined && topics.has(topic.name);
  };
  const stillOwns = (partitions: OwnedPartitions): boolean =>
    partitions.size > 0 && (owned === null || hasAny(owned, (key) => partitions.has(key)));
  const previousMemberEpoch = current.memberEpoch;
  const unrevoked = (assigned: OwnedPartitions, revoking: OwnedPartitions): Assignment => ({
    memberEpoch: current.memberEpoch,
    previousMemberEpoch,
    state: MemberState.unrevoked,
    assigned,
    revoking,
  });

  // The client has not confirmed the last revocation yet.
  if (stillOwns(current.revoking)) {
    const [assigned, unsubscribed] = split(current.assigned, (key) => isSubscribed(topicIdOf(key)));
    return unrevoked(assigned, new Map([...current.revoking, ...unsubscribed]));
  }

  const memberEpoch = group.assignmentEpoch;
  const wanted = group.targetOf(member.memberId).filter(({ topicId }) => isSubscribed(topicId));
  // In a rebalance of a large group, most members keep what they have.
  if (areEqual(wanted, withEpochs(current.assigned))) {
    const { assigned } = current;
    const state = MemberState.stable;
    return { memberEpoch, previousMemberEpoch, state, assigned, revoking: NO_PARTITIONS };
  }

  const target = new Set(keysOf(wanted));
  const [assigned, revoking] = split(current.assigned, (key) => target.has(key));
  if (stillOwns(revoking)) return unrevoked(assigned, revoking);

  // Nothing is left to revoke. The member takes what is free, and what it has just freed itself.
  for (const key of target) {
    if (!group.owned.has(key) || current.revoking.has(key)) assigned.set(key, memberEpoch);
  }
  const state = assigned.size < target.size ? MemberState.unreleased : MemberState.stable;
  return { memberEpoch, previousMemberEpoch, state, assigned, revoking: NO_PARTITIONS };
}

function split(partitions: OwnedPartitions, isKept: (key: PartitionKey) => boolean) {
  const kept = new Map<PartitionKey, number>();
  const others = new Map<PartitionKey, number>();
  for (const [key, epoch] of partitions) (isKept(key) ? kept : others).set(key, epoch);
  return [kept, others] as const;
}

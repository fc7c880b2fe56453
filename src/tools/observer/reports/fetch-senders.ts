/**
 * Attributes a fetching connection to a group. A Fetch names no member, and most clients fetch on
 * separate connections. So the sender may be any member that has the same client id and owns the
 * partition, or a consumer without a group. The test helpers and `explain` both decide it here.
 *
 * A group is ruled out only on evidence. So a group's real connection is always among its senders,
 * and whatever holds for all of them holds for the group.
 */
import type { Offset } from '../../../base/ids';

/** A connection that fetches the partition. */
export interface Sender {
  /** The groups to which it may belong, as decided at its first Fetch. */
  readonly groups: readonly string[];
}

/** The member that owns the partition in one group. */
export interface Owner {
  readonly group: string;
  /** The first offset that its own connection got from OffsetFetch or ListOffsets, or else null. */
  readonly lookedUpOffset: Offset | null;
  /** The group's committed offset. Null if there is none, or if the caller does not know it. */
  readonly committedOffset: Offset | null;
  /** The open connections that may have fetched for the member since it got the partition. */
  readonly senders: readonly Sender[];
}

/**
 * Returns the groups to which a new connection may belong. `offset` is that of its first Fetch, and
 * `owners` are the owners of the partition that have its client id.
 */
export function findPossibleGroups(offset: Offset, owners: readonly Owner[]): string[] {
  return findPossibleOwners(offset, owners).map(({ group }) => group);
}

function findPossibleOwners(offset: Offset, owners: readonly Owner[]): Owner[] {
  const waitingOwners = owners.filter((owner) => !hasSender(owner, owners));
  if (waitingOwners.length === 0) {
    // All owners fetch already, but the leader may have moved. A member then opens a new connection
    // and continues at its position.
    return owners.filter(
      ({ lookedUpOffset, committedOffset }) =>
        offset >= Math.max(lookedUpOffset ?? 0, committedOffset ?? 0),
    );
  }

  // If an owner has looked up exactly this offset, that rules out those that got another one.
  const hasExactMatch = waitingOwners.some(({ lookedUpOffset }) => lookedUpOffset === offset);
  if (!hasExactMatch) return waitingOwners;
  return waitingOwners.filter(
    ({ lookedUpOffset }) => lookedUpOffset === null || lookedUpOffset === offset,
  );
}

/**
 * Whether one of the fetching connections must belong to `owner`. That is so if the groups that
 * compete for its senders have at least as many connections among them as there are such groups.
 * This assumes that a member fetches a partition on one connection: if two connections can each
 * belong only to group A or B, then both groups have one.
 */
export function hasSender(owner: Owner, owners: readonly Owner[]): boolean {
  if (owner.senders.length === 0) return false;

  const groupIds = new Set(owner.senders.flatMap(({ groups }) => groups));
  const competingOwners = owners.filter(({ group }) => groupIds.has(group));
  const exclusiveSenders = competingOwners
    .flatMap(({ senders }) => senders)
    .filter(({ groups }) => groups.every((groupId) => groupIds.has(groupId)));
  return new Set(exclusiveSenders).size >= competingOwners.length;
}

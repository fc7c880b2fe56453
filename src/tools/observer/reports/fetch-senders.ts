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
  /** The result of `groupsOfSender` at its first Fetch. */
  readonly groups: readonly string[];
}

/** The member that owns the partition in one group. */
export interface Owner {
  readonly group: string;
  /** The first offset that its own connection got from OffsetFetch or ListOffsets. */
  readonly lookedUp: Offset | null;
  readonly committed: Offset | null;
  /** The open connections that may have fetched for it since it got the partition. */
  readonly senders: readonly Sender[];
}

/** For a connection whose first Fetch is at `offset`. `owners` have the same client id. */
export function groupsOfSender(offset: Offset, owners: readonly Owner[]): string[] {
  const starting = owners.filter((owner) => !hasSender(owner, owners));
  const isExpected = starting.some(({ lookedUp }) => lookedUp === offset);
  const possible =
    starting.length > 0
      ? starting.filter(({ lookedUp }) => !isExpected || (lookedUp ?? offset) === offset)
      : // The leader may have moved. A member then continues at its position.
        owners.filter(
          ({ lookedUp, committed }) => offset >= Math.max(lookedUp ?? 0, committed ?? 0),
        );
  return possible.map(({ group }) => group);
}

/** True if there are at least as many fetching connections as candidate groups. */
export function hasSender({ senders }: Owner, owners: readonly Owner[]): boolean {
  const named = new Set(senders.flatMap(({ groups }) => groups));
  const candidates = owners.filter(({ group }) => named.has(group));
  const connections = new Set(
    candidates.flatMap((candidate) =>
      candidate.senders.filter(({ groups }) => groups.every((id) => named.has(id))),
    ),
  );
  return senders.length > 0 && connections.size >= candidates.length;
}

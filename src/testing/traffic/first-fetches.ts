/**
 * Where each group began to read each partition. The lag counts from there until the group commits.
 *
 * A Fetch names no group. So a fetch counts for a member that has the same client id and has just
 * been assigned the partition. From then on, the connection belongs to that member's group.
 */
import type { Offset, Uuid } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { ClientConnection } from './client-connection';

/** Beyond these numbers, the oldest ones are forgotten. */
const MAX_MEMBERS = 1000;
const MAX_GROUPS = 10_000;

interface Member {
  readonly groupId: string;
  /** Its connection to the coordinator. */
  readonly connection: ClientConnection;
  readonly assigned: ReadonlySet<string>;
  /** The partitions that it has not fetched for sure, with the fetches that may be its own. */
  readonly unfetched: Map<string, Map<ClientConnection, Offset>>;
}

const keyOf = (topicId: Uuid | undefined, partition: number): string => `${topicId} ${partition}`;

export class FirstFetches {
  readonly #members = new Map<string, Member>();
  readonly #offsets = new Map<string, Map<Uuid, Map<number, Offset>>>();

  /** The first offsets by topic id and partition. */
  of(groupId: string): ReadonlyMap<Uuid, ReadonlyMap<number, Offset>> {
    return this.#offsets.get(groupId) ?? new Map();
  }

  onAssignment(
    { groupId, memberId }: { readonly groupId: string; readonly memberId: string },
    connection: ClientConnection,
    topics: readonly { topicId: Uuid | undefined; partitions: readonly number[] }[],
  ): void {
    const id = `${groupId}\n${memberId}`;
    const before = this.#members.get(id);
    const keys = topics.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => keyOf(topicId, partition)),
    );
    const isNew = (key: string) => !before?.assigned.has(key) || before.unfetched.has(key);
    const unfetched: Member['unfetched'] = new Map(
      keys.filter(isNew).map((key) => [key, before?.unfetched.get(key) ?? new Map()]),
    );
    // The members that had these partitions before will not fetch them any more.
    for (const [otherId, other] of this.#members) {
      if (other.groupId === groupId) for (const key of keys) other.unfetched.delete(key);
      if (other.connection.isClosed && other.unfetched.size === 0) this.#members.delete(otherId);
    }
    this.#members.set(id, { groupId, connection, assigned: new Set(keys), unfetched });
    dropOldest(this.#members, MAX_MEMBERS);
  }

  onLeave(groupId: string, memberId: string): void {
    this.#members.delete(`${groupId}\n${memberId}`);
  }

  onFetch(fetcher: ClientConnection, image: MetadataImage): void {
    const members = [...this.#members.values()].filter(
      ({ connection }) => connection.clientId === fetcher.clientId,
    );
    if (members.every(({ unfetched }) => unfetched.size === 0 && fetcher.groups.length > 0)) return;
    for (const [topic, offsets] of fetcher.fetchOffsets) {
      const topicId = image.topicByName(topic)?.id;
      if (topicId === undefined) continue;
      for (const [partition, offset] of offsets) {
        const key = keyOf(topicId, partition);
        const candidates = candidatesFor(fetcher, key, members);
        for (const { groupId, connection, unfetched } of candidates) {
          const fetches = unfetched.get(key) as Map<ClientConnection, Offset>;
          if (!fetches.has(fetcher)) fetches.set(fetcher, offset);
          // If several groups start at once, each one has fetched when all of them have.
          if (fetches.size < candidates.length) continue;
          unfetched.delete(key);
          const choose = connection.startsAtEnd ? Math.max : Math.min;
          this.#remember(groupId, topicId, partition, choose(...fetches.values()));
        }
      }
    }
  }

  onGroupDeleted(groupId: string): void {
    this.#offsets.delete(groupId);
  }

  clear(): void {
    this.#members.clear();
    this.#offsets.clear();
  }

  #remember(groupId: string, topicId: Uuid, partition: number, offset: Offset): void {
    const topics = this.#offsets.get(groupId) ?? new Map<Uuid, Map<number, Offset>>();
    const offsets = topics.get(topicId) ?? new Map<number, Offset>();
    if (!offsets.has(partition)) offsets.set(partition, offset);
    this.#offsets.set(groupId, topics.set(topicId, offsets));
    dropOldest(this.#offsets, MAX_GROUPS);
  }
}

/** The members whose first fetch of the partition this can be. Updates `fetcher.groups`. */
function candidatesFor(fetcher: ClientConnection, key: string, members: Member[]): Member[] {
  const assigned = members.filter((member) => member.assigned.has(key));
  const owners = preferring(assigned, ({ connection }) => !connection.isClosed);
  const isOwn = ({ groupId }: Member) => fetcher.groups.includes(groupId);
  const isWaiting = ({ unfetched }: Member) => unfetched.has(key);
  if (owners.length > 0 && !assigned.some(isOwn)) {
    fetcher.groups = preferring(owners, isWaiting).map(({ groupId }) => groupId);
  }
  return owners.filter((member) => isOwn(member) && isWaiting(member));
}

const preferring = (members: Member[], isBetter: (member: Member) => boolean): Member[] =>
  members.some(isBetter) ? members.filter(isBetter) : members;

function dropOldest(map: Map<string, unknown>, limit: number): void {
  const [oldest = ''] = map.keys();
  if (map.size > limit) map.delete(oldest);
}

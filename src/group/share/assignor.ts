/**
 * The assignor `simple`. Unlike in a consumer group, a partition can have several members, so that
 * no member is idle. Its goals, in order of priority: members have the same number of partitions,
 * partitions have the same number of members, and few of them change.
 *
 * Topics with the same subscribers form a pool, and each pool is divided on its own.
 */
import { addTo, groupBy } from '../../base/group-by';
import type { Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import {
  areSame,
  keysOf,
  listOf,
  type PartitionKey,
  type PartitionList,
  partitionKey,
} from '../epochs/partitions';
import type { NewTargets } from '../epochs/soft-state';

export const ASSIGNOR_NAME = 'simple';

/** Plain data, so that it can go to another thread. */
export interface AssignorInput {
  /** The partitions that can be assigned. */
  readonly topics: readonly {
    readonly topicId: Uuid;
    readonly topicName: string;
    readonly partitions: readonly number[];
  }[];
  readonly members: readonly {
    readonly memberId: string;
    readonly topicNames: readonly string[];
    /** Its previous target; undefined for a new member. */
    readonly target: PartitionList | undefined;
  }[];
}

/** One member's share of one pool. */
interface Share {
  readonly previous: readonly PartitionKey[];
  readonly next: Set<PartitionKey>;
}

export function assignShares({ topics, members }: AssignorInput): NewTargets<PartitionList> {
  const holders = members.map((member, index) => ({
    ...member,
    index,
    previous: keysOf(member.target ?? []),
    shares: [] as Share[],
  }));
  const subscribers = new Map<string, typeof holders>();
  for (const holder of holders) {
    for (const name of holder.topicNames) addTo(subscribers, name, holder);
  }
  const pools = groupBy(topics, ({ topicName }) =>
    subscribers
      .get(topicName)
      ?.map(({ index }) => index)
      .join(),
  );
  const poolOf = new Map<PartitionKey, unknown>();
  for (const [pool, ofPool] of pools) for (const key of keysOf(ofPool)) poolOf.set(key, pool);
  const previousByPool = holders.map(({ previous }) => groupBy(previous, (key) => poolOf.get(key)));

  for (const [pool, ofPool] of pools) {
    const shares = (subscribers.get(ofPool[0]?.topicName ?? '') ?? []).map(({ index, shares }) => {
      const share = { previous: previousByPool[index]?.get(pool) ?? [], next: new Set<string>() };
      shares.push(share);
      return share;
    });
    const partitions = ofPool.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => partitionKey(topicId, partition)),
    );
    if (shares.length > 0 && partitions.length > 0) divide(partitions, shares);
  }
  return holders.flatMap(({ memberId, target, previous, shares }) => {
    const next = shares.flatMap((share) => [...share.next]);
    const isSame = target !== undefined && areSame(previous, next);
    return isSame ? [] : { memberId, instanceId: null, target: listOf(next) };
  });
}

export const assignSharesTask = { name: 'assign-shares', work: assignShares };

/** Each partition has the same number of slots: just enough for all members to get one. */
function divide(partitions: readonly PartitionKey[], shares: readonly Share[]): void {
  const slotsEach = Math.ceil(shares.length / partitions.length);
  const slots = slotsEach * partitions.length;
  const quota = Math.floor(slots / shares.length);
  const free = new Map(partitions.map((key) => [key, slotsEach]));
  const keep = ({ previous, next }: Share, limit: number): void => {
    for (const key of previous) {
      const count = free.get(key) ?? 0;
      if (next.size === limit) return;
      if (count === 0 || next.has(key)) continue;
      next.add(key);
      free.set(key, count - 1);
    }
  };
  for (const share of shares) keep(share, quota);
  // The slots do not divide evenly, so this many members get one more.
  let extras = slots % shares.length;
  for (const share of shares) {
    if (extras === 0) break;
    keep(share, quota + 1);
    if (share.next.size > quota) extras -= 1;
  }

  // Assign round-robin, which spreads each topic over them. With several slots for each partition
  // the quota is 1, so nobody gets the same partition twice.
  const open = [...free].flatMap(([key, count]) => new Array<PartitionKey>(count).fill(key));
  let taken = 0;
  for (let needy = shares; needy.length > 0; ) {
    needy = needy.filter(({ next }) => next.size < quota);
    for (const { next } of needy) next.add(open[taken++] as PartitionKey);
  }
  for (const key of open.slice(taken)) {
    const share = shares.find(({ next }) => next.size === quota && !next.has(key));
    invariant(share !== undefined, 'more members can take an extra slot than share its partition');
    share.next.add(key);
  }
}

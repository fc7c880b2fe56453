/**
 * The assignor `uniform`. Its goals, the most important first: members have equally many
 * partitions, a member has a replica of its partitions in its rack, and few partitions move.
 *
 * Topics with the same subscribers form a pool. Most groups have only one. The assignor first
 * decides how many partitions of each pool each member gets, and then which ones.
 */
import type { Uuid } from '../../../base/ids';
import type { Assignor, AssignorInput, AssignorMember, Owners } from './input';

interface Load {
  /** The sum of the member's quotas. */
  total: number;
  readonly shares: Share[];
}

/** What one member gets of one pool. */
interface Share {
  readonly member: AssignorMember;
  readonly load: Load;
  readonly pool: Pool;
  /** How many partitions it had before. */
  previous: number;
  /** How many it should get. */
  quota: number;
}

interface Pool {
  readonly partitions: Partition[];
  readonly shares: Map<AssignorMember, Share>;
  /** The shares whose members had the lowest total at the last search, and that total. */
  lightest: Share[];
  lowestTotal: number;
}

interface Partition {
  readonly topicId: Uuid;
  readonly index: number;
  readonly racks: readonly string[];
  readonly previous: Share | undefined;
}

const NO_RACKS: readonly string[] = [];

export const assignUniformly: Assignor = (input, owners) => {
  const loads = new Map<AssignorMember, Load>(
    input.members.map((member) => [member, { total: 0, shares: [] }]),
  );
  // Pools with few subscribers go first, because their partitions have the least choice.
  const pools = poolsOf(input, owners, loads).sort((a, b) => a.shares.size - b.shares.size);
  for (const pool of pools) {
    for (const { previous } of pool.partitions) {
      if (previous === undefined) changeQuota(lightestOf(pool), 1);
    }
  }
  while (evenOut(pools, loads.values()));
  for (const pool of pools) choosePartitions(pool, owners);
};

/** Each quota starts as what the member had before. */
function poolsOf(
  { topics, members }: AssignorInput,
  owners: Owners,
  loads: ReadonlyMap<AssignorMember, Load>,
): Pool[] {
  const subscriptions = [...new Set(members.map((member) => member.topics))];
  const pools = new Map<string, Pool>();
  for (const { id: topicId, name, racks } of topics) {
    const key = subscriptions.map((names) => Number(names.has(name))).join('');
    const pool = pools.get(key) ?? newPool(name, loads);
    if (pool.shares.size === 0) continue;
    pools.set(key, pool);
    owners.get(topicId)?.forEach((owner, index) => {
      const previous = owner && pool.shares.get(owner);
      pool.partitions.push({ topicId, index, racks: racks[index] ?? NO_RACKS, previous });
      if (previous === undefined) return;
      previous.previous += 1;
      changeQuota(previous, 1);
    });
  }
  return [...pools.values()];
}

function newPool(topic: string, loads: ReadonlyMap<AssignorMember, Load>): Pool {
  const pool: Pool = { partitions: [], shares: new Map(), lightest: [], lowestTotal: 0 };
  for (const [member, load] of loads) {
    if (!member.topics.has(topic)) continue;
    const share = { member, load, pool, previous: 0, quota: 0 };
    pool.shares.set(member, share);
    load.shares.push(share);
  }
  return pool;
}

function changeQuota(share: Share, change: 1 | -1): void {
  share.quota += change;
  share.load.total += change;
}

/** The share of a member with the fewest partitions. One search finds all such members. */
function lightestOf(pool: Pool): Share {
  for (;;) {
    const share = pool.lightest.at(-1);
    if (share === undefined) {
      const shares = [...pool.shares.values()];
      pool.lowestTotal = shares.reduce((min, { load }) => Math.min(min, load.total), Infinity);
      pool.lightest = shares.filter(({ load }) => load.total === pool.lowestTotal).reverse();
    } else if (share.load.total > pool.lowestTotal) pool.lightest.pop();
    else return share;
  }
}

/**
 * Moves quota from member to member, always from the one with the most partitions. So no member
 * gives more than it must. Returns whether anything moved.
 */
function evenOut(pools: readonly Pool[], loads: Iterable<Load>): boolean {
  for (const pool of pools) pool.lightest = [];
  const byTotal: Load[][] = [];
  const enqueue = (load: Load): void => {
    byTotal[load.total] ??= [];
    byTotal[load.total]?.push(load);
  };
  for (const load of loads) enqueue(load);
  let hasMoved = false;
  for (let total = byTotal.length - 1; total > 1; total--) {
    for (const load of byTotal[total] ?? []) {
      if (!giveOne(load)) continue;
      hasMoved = true;
      enqueue(load);
    }
  }
  return hasMoved;
}

/** Gives to the lightest member that can take a partition, if that has at least two fewer. */
function giveOne(load: Load): boolean {
  let best: { readonly from: Share; readonly to: Share } | undefined;
  for (const from of load.shares) {
    if (from.quota === 0) continue;
    const to = lightestOf(from.pool);
    if (to.load.total < (best?.to.load.total ?? load.total - 1)) best = { from, to };
  }
  if (best === undefined) return false;
  changeQuota(best.from, -1);
  changeQuota(best.to, 1);
  return true;
}

/** Uses up the quotas of the pool. */
function choosePartitions(pool: Pool, owners: Owners): void {
  const shares = [...pool.shares.values()].reverse();
  const byRack = sharesByRack(pool, shares);
  const isRemote = ({ member: { rackId } }: Share, { racks }: Partition): boolean =>
    rackId !== null && byRack.has(rackId) && !racks.includes(rackId);

  // Members keep the partitions that come first. So those that are close to a growing member come
  // last. The order by index spreads each topic over the members.
  const growing = new Set(
    shares.filter((one) => one.quota > one.previous).map(({ member }) => member.rackId),
  );
  const isWanted = ({ racks }: Partition): boolean => racks.some((one) => growing.has(one));
  const sorted = pool.partitions.sort((a, b) => a.index - b.index);
  let open = sorted.filter((one) => !isWanted(one)).concat(sorted.filter(isWanted));

  const offerTo = (choose: (partition: Partition) => Share | undefined): void => {
    open = open.filter((partition) => {
      const share = choose(partition);
      if (share === undefined || share.quota === 0) return true;
      share.quota -= 1;
      (owners.get(partition.topicId) as AssignorMember[])[partition.index] = share.member;
      return false;
    });
  };
  offerTo((one) => (one.previous && !isRemote(one.previous, one) ? one.previous : undefined));
  offerTo(({ racks }) => racks.map((rack) => withQuota(byRack.get(rack) ?? [])).find(Boolean));
  offerTo(({ previous }) => previous);
  offerTo(() => withQuota(shares));
}

/** Has only the racks with replicas. To other members, all partitions are equally close. */
function sharesByRack(pool: Pool, shares: readonly Share[]): ReadonlyMap<string, Share[]> {
  const racks = new Set<string>();
  for (const partition of pool.partitions) for (const rack of partition.racks) racks.add(rack);
  return new Map(
    Array.from(racks, (rack) => [rack, shares.filter(({ member }) => member.rackId === rack)]),
  );
}

/** The last share that has quota left. Removes those after it. */
function withQuota(shares: Share[]): Share | undefined {
  while (shares.at(-1)?.quota === 0) shares.pop();
  return shares.at(-1);
}

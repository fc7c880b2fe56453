/**
 * The first half of the assignor `uniform`: how many partitions each member gets. Topics with the
 * same subscribers form a pool, and a member has a quota in each. Most groups have only one pool.
 */
import { addTo, groupBy } from '../../../base/group-by';
import type { Uuid } from '../../../base/ids';
import type { AssignorInput, AssignorMember, ChargeSteps, PreviousTargets } from './input';

interface Load {
  /** The sum of the member's quotas. */
  total: number;
  readonly shares: Share[];
}

/** One member's share of one pool. */
export interface Share {
  readonly member: AssignorMember;
  readonly load: Load;
  readonly pool: Pool;
  /** How many partitions it had before. */
  previous: number;
  /** How many it should get. */
  quota: number;
}

export class Pool {
  readonly shares = new Map<AssignorMember, Share>();
  /** How many of its partitions had no owner. */
  freeCount = 0;
  /** The total that the search has reached. It only increases, so no step scans all members. */
  #level = -1;
  /** The shares above the level, the least loaded last. Undefined until the search starts. */
  #above: Share[] | undefined;
  #reached: Share[] = [];
  /** The shares that were at the level when the search reached it. */
  #leastLoaded: Share[] = [];

  /** The share of a member with the fewest partitions, unless a total fell since `restart`. */
  leastLoaded(chargeSteps: ChargeSteps): Share {
    for (;;) {
      const share = this.#leastLoaded.at(-1);
      if (share === undefined) this.#rise(chargeSteps);
      else if (share.load.total > this.#level) this.#leastLoaded.pop();
      else return share;
    }
  }

  restart(): void {
    this.#above = undefined;
    this.#reached = [];
    this.#leastLoaded = [];
  }

  #rise(chargeSteps: ChargeSteps): void {
    this.#above ??= [...this.shares.values()].sort((a, b) => totalOf(a) - totalOf(b)).reverse();
    const above = this.#above;
    const level = this.#reached.reduce(
      (min, share) => Math.min(min, totalOf(share)),
      totalOf(above.at(-1)),
    );
    while (totalOf(above.at(-1)) <= level) this.#reached.push(above.pop() as Share);
    chargeSteps(this.#reached.length);
    this.#level = level;
    this.#leastLoaded = this.#reached.filter((share) => totalOf(share) <= level).reverse();
  }
}

const totalOf = (share: Share | undefined): number => share?.load.total ?? Infinity;

/** Returns the pools with their quotas, by topic id. A topic without subscribers has none. */
export function poolsOf(
  input: AssignorInput,
  { kept, free }: PreviousTargets,
  chargeSteps: ChargeSteps,
): ReadonlyMap<Uuid, Pool> {
  const loads = new Map<AssignorMember, Load>(
    input.members.map((member) => [member, { total: 0, shares: [] }]),
  );
  const byTopic = emptyPools(input, loads, chargeSteps);
  // Each quota starts as what the member had before.
  for (const [member, { target, size }] of kept) {
    const [first, second] = loads.get(member)?.shares ?? [];
    if (second !== undefined) {
      for (const { topicId, partitions } of target) {
        keep(byTopic.get(topicId)?.shares.get(member) as Share, partitions.length);
      }
    } else if (first !== undefined) keep(first, size);
  }
  for (const { topicId, partitions } of free) {
    const pool = byTopic.get(topicId);
    if (pool !== undefined) pool.freeCount += partitions.length;
  }
  // Pools with few subscribers go first, because their partitions have the least choice.
  const pools = [...new Set(byTopic.values())].sort((a, b) => a.shares.size - b.shares.size);
  for (const pool of pools) {
    for (let left = pool.freeCount; left > 0; left--) changeQuota(pool.leastLoaded(chargeSteps), 1);
  }
  do for (const pool of pools) pool.restart();
  while (balance(loads.values(), chargeSteps));
  return byTopic;
}

function emptyPools(
  { topics, members }: AssignorInput,
  loads: ReadonlyMap<AssignorMember, Load>,
  chargeSteps: ChargeSteps,
): Map<Uuid, Pool> {
  const subscriptions = [...new Set(members.map((member) => member.topics))];
  chargeSteps(subscriptions.length * topics.length);
  const bySubscribers = new Map<string, Pool>();
  const byTopic = new Map<Uuid, Pool>();
  for (const { id, name } of topics) {
    const key = subscriptions.map((names) => Number(names.has(name))).join('');
    const pool = bySubscribers.get(key) ?? newPool(name, loads, chargeSteps);
    bySubscribers.set(key, pool);
    if (pool.shares.size > 0) byTopic.set(id, pool);
  }
  return byTopic;
}

function newPool(
  topic: string,
  loads: ReadonlyMap<AssignorMember, Load>,
  chargeSteps: ChargeSteps,
): Pool {
  chargeSteps(loads.size);
  const pool = new Pool();
  for (const [member, load] of loads) {
    if (!member.topics.has(topic)) continue;
    const share = { member, load, pool, previous: 0, quota: 0 };
    pool.shares.set(member, share);
    load.shares.push(share);
  }
  return pool;
}

function keep(share: Share, count: number): void {
  share.previous += count;
  changeQuota(share, count);
}

function changeQuota(share: Share, change: number): void {
  share.quota += change;
  share.load.total += change;
}

/**
 * Moves quota from member to member, always from the one with the most partitions. So no member
 * loses more than necessary. Returns whether anything moved.
 */
function balance(loads: Iterable<Load>, chargeSteps: ChargeSteps): boolean {
  const byTotal = groupBy(loads, ({ total }) => total);
  const totals = [...byTotal.keys()].filter((total) => total > 1).sort((a, b) => b - a);
  let hasMoved = false;
  for (const [at, highest] of totals.entries()) {
    const lower = totals[at + 1] ?? 1;
    let givers = byTotal.get(highest) ?? [];
    // Each round takes one partition from each most loaded member, until they match the next.
    for (let total = highest; total > lower && givers.length > 0; total--) {
      givers = givers.filter((load) => moveOne(load, chargeSteps));
      hasMoved ||= givers.length > 0;
    }
    for (const load of givers) addTo(byTotal, lower, load);
  }
  return hasMoved;
}

/** Moves a partition to the least loaded eligible member, if that has at least two fewer. */
function moveOne(load: Load, chargeSteps: ChargeSteps): boolean {
  chargeSteps(load.shares.length);
  let best: { readonly from: Share; readonly to: Share } | undefined;
  for (const from of load.shares) {
    if (from.quota === 0) continue;
    const to = from.pool.leastLoaded(chargeSteps);
    if (to.load.total < (best?.to.load.total ?? load.total - 1)) best = { from, to };
  }
  if (best === undefined) return false;
  changeQuota(best.from, -1);
  changeQuota(best.to, 1);
  return true;
}

/**
 * The assignor `uniform`. Its goals, in order of priority: members have the same number of
 * partitions, a member has a replica of its partitions in its rack, and few partitions move.
 *
 * `quotas.ts` decides how many partitions each member gets, and this file which ones. It looks only
 * at those that may move: unassigned ones, the last ones of a member above its quota, and those
 * without a replica in their member's rack.
 */
import { addTo } from '../../../base/group-by';
import type { Uuid } from '../../../base/ids';
import type { PartitionList } from '../../epochs/partitions';
import type { Assignor, AssignorMember, AssignorTopic, ChargeSteps, Targets } from './input';
import { type Pool, poolsOf, type Share } from './quotas';

/** The partitions of one pool that may move. */
interface MovableSet {
  readonly pool: Pool;
  /** Only the racks with replicas. To members in other racks, all partitions are equally close. */
  readonly racks: Set<string>;
  readonly partitions: Partition[];
}

interface PlacedTopic {
  readonly topic: AssignorTopic;
  /** Its position among all topics. */
  readonly order: number;
  readonly movableSet: MovableSet;
}

interface Partition {
  readonly of: PlacedTopic;
  readonly index: number;
  readonly previous: Share | undefined;
  next: Share | undefined;
}

const NONE: readonly never[] = [];

export const assignUniformly: Assignor = (input, previous, chargeSteps) => {
  const { topics, movableSets } = movableSetsOf(
    input.topics,
    poolsOf(input, previous, chargeSteps),
  );
  const keptBy = (member: AssignorMember) => previous.kept.get(member)?.target ?? NONE;
  for (const { topicId, partitions } of previous.free) {
    const topic = topics.get(topicId);
    if (topic !== undefined) addMovable(topic, partitions, undefined, chargeSteps);
  }
  for (const member of membersWithMovablePartitions(movableSets)) {
    for (const { topicId, partitions } of keptBy(member)) {
      const topic = topics.get(topicId) as PlacedTopic;
      const share = topic.movableSet.pool.shares.get(member) as Share;
      addMovable(topic, movable(topic, partitions, share), share, chargeSteps);
    }
  }
  const moves = new Map<AssignorMember, Partition[]>();
  for (const movableSet of movableSets) {
    chooseOwners(movableSet);
    for (const partition of movableSet.partitions) {
      const { previous: from, next: to } = partition;
      if (from === to) continue;
      if (from !== undefined) addTo(moves, from.member, partition);
      if (to !== undefined) addTo(moves, to.member, partition);
    }
  }
  const targets: Targets = new Map();
  for (const [member, moved] of moves) {
    targets.set(member, afterMoves(member, keptBy(member), moved, topics));
  }
  return targets;
};

function movableSetsOf(all: readonly AssignorTopic[], pools: ReadonlyMap<Uuid, Pool>) {
  const movableSets = new Map<Pool, MovableSet>();
  const topics = new Map<Uuid, PlacedTopic>();
  for (const [order, topic] of all.entries()) {
    const pool = pools.get(topic.id);
    if (pool === undefined) continue;
    const movableSet = movableSets.get(pool) ?? { pool, racks: new Set(), partitions: [] };
    movableSets.set(pool, movableSet);
    for (const rack of topic.racks.all) movableSet.racks.add(rack);
    topics.set(topic.id, { topic, order, movableSet });
  }
  return { topics, movableSets: [...movableSets.values()] };
}

function membersWithMovablePartitions(
  movableSets: readonly MovableSet[],
): ReadonlySet<AssignorMember> {
  const members = new Set<AssignorMember>();
  for (const { pool, racks } of movableSets) {
    for (const { member, previous, quota } of pool.shares.values()) {
      if (quota < previous || racks.has(member.rackId ?? '')) members.add(member);
    }
  }
  return members;
}

/** The partitions of one topic that a member may lose. It always keeps the others. */
function movable(of: PlacedTopic, partitions: readonly number[], share: Share): readonly number[] {
  const surplus = share.previous - share.quota;
  if (!of.topic.racks.areAlike) {
    return surplus > 0 ? partitions : partitions.filter((index) => isRemote(share, of, index));
  }
  if (isRemote(share, of, 0)) return partitions;
  return surplus > 0 ? partitions.slice(-surplus) : NONE;
}

function addMovable(
  of: PlacedTopic,
  partitions: readonly number[],
  previous: Share | undefined,
  chargeSteps: ChargeSteps,
): void {
  chargeSteps(partitions.length);
  for (const index of partitions) {
    of.movableSet.partitions.push({ of, index, previous, next: undefined });
  }
}

const racksAt = ({ topic }: PlacedTopic, index: number): readonly string[] =>
  topic.racks.byPartition[index] ?? NONE;

const isRemote = ({ member: { rackId } }: Share, of: PlacedTopic, index: number): boolean =>
  rackId !== null && of.movableSet.racks.has(rackId) && !racksAt(of, index).includes(rackId);

/** Sets `next` of each partition, and uses up the quotas. */
function chooseOwners({ pool, racks, partitions }: MovableSet): void {
  if (partitions.length === 0) return;
  const shares = [...pool.shares.values()].reverse();
  const byRack = new Map(
    Array.from(racks, (rack) => [rack, shares.filter(({ member }) => member.rackId === rack)]),
  );
  // Members keep the partitions that come first. So those in the rack of a member that gains
  // partitions come last. The order by index spreads each topic over the members.
  const growing = new Set(
    shares.filter((one) => one.quota > one.previous).map(({ member }) => member.rackId),
  );
  const isWanted = ({ of, index }: Partition) => racksAt(of, index).some((one) => growing.has(one));
  partitions.sort((a, b) => a.index - b.index || a.of.order - b.of.order);
  let open = partitions.filter((one) => !isWanted(one)).concat(partitions.filter(isWanted));

  // The partitions that a member always keeps already count towards its quota.
  for (const share of shares) share.quota -= share.previous;
  for (const { previous } of open) if (previous !== undefined) previous.quota += 1;
  const offerTo = (choose: (partition: Partition) => Share | undefined): void => {
    open = open.filter((partition) => {
      const share = choose(partition);
      if (share === undefined || share.quota === 0) return true;
      share.quota -= 1;
      partition.next = share;
      return false;
    });
  };
  const inRack = (rack: string) => withQuota(byRack.get(rack) ?? []);
  offerTo(({ previous, of, index }) =>
    previous && !isRemote(previous, of, index) ? previous : undefined,
  );
  offerTo(({ of, index }) => racksAt(of, index).map(inRack).find(Boolean));
  offerTo(({ previous }) => previous);
  offerTo(() => withQuota(shares));
}

/** The last share that has quota left. Removes those after it. */
function withQuota(shares: Share[]): Share | undefined {
  while (shares.at(-1)?.quota === 0) shares.pop();
  return shares.at(-1);
}

/** `moved` has the partitions that the member gets, and those that it loses. */
function afterMoves(
  member: AssignorMember,
  target: PartitionList,
  moved: readonly Partition[],
  topics: ReadonlyMap<Uuid, PlacedTopic>,
): PartitionList {
  const entries = new Map(target.map((entry) => [entry.topicId, entry]));
  const changed = new Map<Uuid, Set<number>>();
  for (const { of, index, next } of moved) {
    const { id } = of.topic;
    const partitions = changed.get(id) ?? new Set(entries.get(id)?.partitions);
    changed.set(id, partitions);
    if (next?.member === member) partitions.add(index);
    else partitions.delete(index);
  }
  for (const [topicId, partitions] of changed) {
    if (partitions.size === 0) entries.delete(topicId);
    else entries.set(topicId, { topicId, partitions: [...partitions].sort((a, b) => a - b) });
  }
  const orderOf = ({ topicId }: PartitionList[number]) => topics.get(topicId)?.order ?? 0;
  return [...entries.values()].sort((a, b) => orderOf(a) - orderOf(b));
}

/**
 * Chooses brokers for the replicas of new partitions (Kafka's StripedReplicaPlacer). It cycles
 * through the racks, and through the brokers of each rack. Each partition starts one position
 * later, which distributes leaders and replicas evenly. The rules in order of priority: no two
 * replicas on one broker, an unfenced leader, different racks, different brokers.
 */
import { groupBy } from '../../base/group-by';
import type { NodeId } from '../../base/ids';

/** A random source. Tests pass a deterministic one. */
export interface RandomSource {
  /** Returns an integer from 0 to `bound` - 1. */
  below(bound: number): number;
}

/** A registered broker that is not shutting down and has a log directory open to new replicas. */
export interface UsableBroker {
  readonly id: NodeId;
  readonly rack: string | null;
  readonly isFenced: boolean;
}

/** The replicas of each new partition, with the leader first, or an error message. */
export type Placement =
  | { readonly kind: 'placed'; readonly replicas: readonly (readonly NodeId[])[] }
  | { readonly kind: 'impossible'; readonly message: string };

/** Chooses `replicationFactor` brokers for each of `partitions` new partitions. */
export function placeReplicas(
  brokers: readonly UsableBroker[],
  partitions: number,
  replicationFactor: number,
  random: RandomSource,
): Placement {
  const unfenced = brokers.filter((broker) => !broker.isFenced).length;
  if (replicationFactor <= 0) {
    return impossible(`The replication factor is ${replicationFactor}. Use 1 or more.`);
  }
  if (unfenced === 0) {
    return impossible(
      'No broker takes new replicas: each is fenced, shutting down or cordoned. ' +
        'Start or uncordon one.',
    );
  }
  if (replicationFactor > brokers.length) {
    // The FrameWorks CLI retries if the message contains "broker(s) are registered".
    return impossible(
      `The replication factor is ${replicationFactor}, but only ${brokers.length} ` +
        'broker(s) are registered and take new replicas. Use fewer replicas, or add brokers.',
    );
  }
  const rackList = new RackList(brokers, unfenced, random);
  const replicas: (readonly NodeId[])[] = [];
  for (let partition = 0; partition < partitions; partition += 1) {
    replicas.push(rackList.next(replicationFactor));
  }
  return { kind: 'placed', replicas };
}

const impossible = (message: string): Placement => ({ kind: 'impossible', message });

/** The current position in the racks. Each request starts with a new instance. */
class RackList {
  private readonly racks: Rack[];
  private offset: number;
  private round = 0;

  constructor(
    brokers: readonly UsableBroker[],
    private readonly unfenced: number,
    private readonly random: RandomSource,
  ) {
    const byRack = groupBy(brokers, ({ rack }) => rack);
    const names = [...byRack.keys()].sort(byName);
    this.racks = names.map((name) => new Rack(byRack.get(name) ?? [], random));
    this.offset = random.below(this.racks.length);
  }

  next(replicationFactor: number): readonly NodeId[] {
    // Shuffle after every unfenced broker has led once, because otherwise the same assignments
    // would repeat.
    if (this.round === this.unfenced && this.unfenced > 1) {
      shuffle(this.racks, this.random);
      for (const rack of this.racks) rack.shuffle(this.random);
      this.round = 0;
    }
    if (this.offset === this.racks.length) this.offset = 0;
    const chosen: NodeId[] = [];
    let first = this.offset;
    for (;;) {
      const leader = this.rackAt(first).nextUnfenced(this.round);
      if (leader !== undefined) {
        chosen.push(leader);
        break;
      }
      first = (first + 1) % this.racks.length;
    }
    this.fill(chosen, replicationFactor, first);
    this.round += 1;
    this.offset += 1;
    return chosen;
  }

  /** Adds the other replicas. The first round skips the rack of the leader. */
  private fill(chosen: NodeId[], replicationFactor: number, leaderRack: number): void {
    let skip = leaderRack;
    let at = this.offset;
    while (chosen.length < replicationFactor) {
      if (at === skip) {
        skip = -1;
      } else {
        const replica = this.rackAt(at).next(this.round);
        if (replica !== undefined) chosen.push(replica);
      }
      at = (at + 1) % this.racks.length;
    }
  }

  private rackAt(index: number): Rack {
    return this.racks[index] as Rack;
  }
}

class Rack {
  private readonly unfenced: BrokerList;
  private readonly fenced: BrokerList;

  constructor(brokers: readonly UsableBroker[], random: RandomSource) {
    const ids = (isFenced: boolean): NodeId[] =>
      brokers
        .filter((broker) => broker.isFenced === isFenced)
        .map((broker) => broker.id)
        .sort((a, b) => a - b);
    this.fenced = new BrokerList(ids(true), random);
    this.unfenced = new BrokerList(ids(false), random);
  }

  nextUnfenced(round: number): NodeId | undefined {
    return this.unfenced.next(round);
  }

  next(round: number): NodeId | undefined {
    return this.unfenced.next(round) ?? this.fenced.next(round);
  }

  shuffle(random: RandomSource): void {
    this.fenced.shuffle(random);
    this.unfenced.shuffle(random);
  }
}

/** Returns each broker once per round. Each round starts one position later. */
class BrokerList {
  private offset: number;
  private taken = 0;
  private round = 0;

  constructor(
    private readonly brokers: NodeId[],
    random: RandomSource,
  ) {
    this.offset = brokers.length === 0 ? 0 : random.below(brokers.length);
  }

  next(round: number): NodeId | undefined {
    const count = this.brokers.length;
    if (count === 0) return undefined;
    if (round !== this.round) {
      this.round = round;
      this.taken = 0;
      this.offset = (this.offset + 1) % count;
    }
    if (this.taken >= count) return undefined;
    const broker = this.brokers[(this.taken + this.offset) % count];
    this.taken += 1;
    return broker;
  }

  shuffle(random: RandomSource): void {
    shuffle(this.brokers, random);
  }
}

/** Fisher–Yates shuffle. */
function shuffle<T>(items: T[], random: RandomSource): void {
  for (let last = items.length - 1; last > 0; last -= 1) {
    const other = random.below(last + 1);
    const item = items[last] as T;
    items[last] = items[other] as T;
    items[other] = item;
  }
}

/** Brokers without a rack come first. */
function byName(a: string | null, b: string | null): number {
  if (a === b) return 0;
  if (a === null) return -1;
  if (b === null) return 1;
  return a < b ? -1 : 1;
}

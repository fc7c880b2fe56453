/** The layout of a cluster: its voters, its brokers, and its replication. */
import type { RandomStream } from '../engine/random-stream';

/** The same as `process.roles`. */
export type NodeRoles = 'broker,controller' | 'broker' | 'controller';

/**
 * `static`: voters from `controller.quorum.voters`. `initial`: voters in the first records of the
 * log (KIP-853). `joining`: the first node starts alone and the others join.
 */
export type VoterKind = 'static' | 'initial' | 'joining';

export interface ClusterLayout {
  /** The roles of node 1, node 2, … Each role occurs at least once. */
  readonly roles: readonly NodeRoles[];
  readonly voters: VoterKind;
  readonly replicationFactor: number;
  readonly minInsyncReplicas: number;
  /** `metadata.log.max.record.bytes.between.snapshots`. */
  readonly snapshotBytes: number;
  /** `metadata.max.retention.bytes`. */
  readonly metadataRetentionBytes: number;
}

/**
 * The partition count of `__consumer_offsets`. Fewer than Kafka's 50, because each start syncs all
 * of them.
 */
export const OFFSETS_PARTITIONS = 3;

/** The possible distributions of roles, by number of nodes. */
const ROLE_LAYOUTS: ReadonlyMap<number, readonly (readonly [both: number, controllers: number])[]> =
  new Map([
    [
      2,
      [
        [1, 1],
        [2, 0],
      ],
    ],
    [
      3,
      [
        [3, 0],
        [3, 0],
        [3, 0],
        [0, 1],
        [2, 1],
        [1, 0],
      ],
    ],
    [
      4,
      [
        [3, 0],
        [0, 1],
        [1, 2],
        [4, 0],
      ],
    ],
    [
      5,
      [
        [5, 0],
        [3, 0],
        [0, 3],
        [0, 2],
        [0, 1],
        [2, 1],
      ],
    ],
    [
      6,
      [
        [0, 3],
        [3, 0],
      ],
    ],
  ]);

export function drawLayout(rng: RandomStream, nodes: number): ClusterLayout {
  const [both, controllers] = rng.pick(ROLE_LAYOUTS.get(nodes) ?? [[nodes, 0] as const]);
  const roles = Array.from({ length: nodes }, (_, index): NodeRoles => {
    if (index < both) return 'broker,controller';
    return index < both + controllers ? 'controller' : 'broker';
  });
  const brokers = nodes - controllers;
  const replicationFactor = rng.chance(0.8) ? Math.min(brokers, 3) : rng.between(1, brokers);
  return {
    roles,
    voters: rng.pick(['static', 'static', 'initial', 'joining'] as const),
    replicationFactor,
    minInsyncReplicas: rng.pick([1, Math.min(2, replicationFactor)]),
    snapshotBytes: rng.pick([1000, 10_000, 20 * 2 ** 20]),
    metadataRetentionBytes: rng.pick([10_000, 100 * 2 ** 20]),
  };
}

/** Returns the ids of the brokers. */
export const brokersOf = ({ roles }: ClusterLayout): readonly number[] =>
  roles.flatMap((role, index) => (role === 'controller' ? [] : [index + 1]));

/** Returns the ids of the controllers, which are all voters or will be. */
export const controllersOf = ({ roles }: ClusterLayout): readonly number[] =>
  roles.flatMap((role, index) => (role === 'broker' ? [] : [index + 1]));

/** Returns `transaction.state.log.min.isr`. */
export const transactionLogMinIsr = ({ replicationFactor }: ClusterLayout): number =>
  Math.min(replicationFactor, 2);

/** The default layout, which old recorded simulations use. */
export const defaultLayout = (nodes: number): ClusterLayout => ({
  roles: Array.from({ length: nodes }, () => 'broker,controller'),
  voters: 'static',
  replicationFactor: Math.min(nodes, 3),
  minInsyncReplicas: 1,
  snapshotBytes: 20 * 2 ** 20,
  metadataRetentionBytes: 100 * 2 ** 20,
});

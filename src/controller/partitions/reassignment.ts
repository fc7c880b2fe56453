/** How the replicas of a partition change when a reassignment starts, completes or is cancelled. */
import type { NodeId } from '../../base/ids';
import type { PartitionRegistration } from '../../metadata/image/topics';

/** The replicas of a partition during a reassignment. */
export interface Reassignment {
  /** The new replicas in the requested order, then those to remove. */
  readonly replicas: readonly NodeId[];
  readonly adding: readonly NodeId[];
  readonly removing: readonly NodeId[];
}

/** The replicas and the ISR after the reassignment. */
export interface CompletedReassignment {
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

export interface RevertedReassignment extends CompletedReassignment {
  /** None of the original replicas is in sync, so the first one would be an unclean leader. */
  readonly isUnclean: boolean;
}

/**
 * Starts a reassignment to `target`, replacing the current reassignment if there is one. As in
 * Kafka, `adding` can then contain replicas that the current reassignment already added.
 */
export function startReassignment(
  { replicas, addingReplicas }: Pick<PartitionRegistration, 'replicas' | 'addingReplicas'>,
  target: readonly NodeId[],
): Reassignment {
  const removing = sortedDifference(replicas, target);
  const settled = replicas.filter((node) => !addingReplicas.includes(node));
  return {
    replicas: [...target, ...removing],
    adding: sortedDifference(target, settled),
    removing,
  };
}

/**
 * Completes a reassignment if the ISR allows it; otherwise returns `undefined`. All added replicas
 * must be in sync, and at least one replica must remain. If the replication factor decreases, all
 * remaining replicas must be in sync.
 */
export function completeReassignment(
  { replicas, adding, removing }: Reassignment,
  isr: readonly NodeId[],
): CompletedReassignment | undefined {
  if (adding.length === 0 && removing.length === 0) return undefined;
  const remainingIsr = isr.filter((node) => !removing.includes(node));
  const remaining = replicas.filter((node) => !removing.includes(node));
  if (removing.length > 0 && (remainingIsr.length === 0 || remaining.length === 0)) {
    return undefined;
  }
  const isInSync = (node: NodeId): boolean => remainingIsr.includes(node);
  if (!adding.every(isInSync)) return undefined;
  if (adding.length < removing.length && !remaining.every(isInSync)) return undefined;
  return { replicas: remaining, isr: remainingIsr };
}

/** Restores the original replicas. Returns `undefined` if there are none. */
export function revertReassignment(
  partition: PartitionRegistration,
): RevertedReassignment | undefined {
  const adding = partition.addingReplicas;
  const replicas = partition.replicas.filter((node) => !adding.includes(node));
  const isr = partition.isr.filter((node) => !adding.includes(node));
  if (isr.length > 0) return { replicas, isr, isUnclean: false };
  const [first] = replicas;
  return first === undefined ? undefined : { replicas, isr: [first], isUnclean: true };
}

function sortedDifference(one: readonly NodeId[], other: readonly NodeId[]): readonly NodeId[] {
  const difference = new Set(one.filter((node) => !other.includes(node)));
  return [...difference].sort((a, b) => a - b);
}

/** The loss of a node that returns only after all clients have finished their work. */
import type { RandomStream } from '../engine/random-stream';
import type { CrashKind } from '../engine/simulated-disk';
import { type ClusterLayout, controllersOf, transactionLogMinIsr } from './cluster-layout';

/** The node crashes, freezes (`pause`), or is cut off from all other nodes and all clients. */
export type LossKind = CrashKind | 'pause' | 'cut';

export interface LostNodePlan {
  readonly node: number;
  readonly kind: LossKind;
  /** The node restarts first, and is lost `upMs` after that, when it may still be catching up. */
  readonly restart?: { readonly isClean: boolean; readonly downMs: number; readonly upMs: number };
  /** How long the clients take on new work after the loss. */
  readonly workMs: number;
}

/** Returns the nodes without which a majority of the voters and enough replicas remain. */
export function findDispensableNodes(layout: ClusterLayout, hasTransactions: boolean): number[] {
  const { roles, replicationFactor, minInsyncReplicas } = layout;
  const minIsr = Math.max(minInsyncReplicas, hasTransactions ? transactionLogMinIsr(layout) : 1);
  const canLoseBroker = replicationFactor > minIsr;
  const canLoseVoter = controllersOf(layout).length >= 3;
  return roles.flatMap((role, index) => {
    const isNeededAsBroker = role !== 'controller' && !canLoseBroker;
    const isNeededAsVoter = role !== 'broker' && !canLoseVoter;
    return isNeededAsBroker || isNeededAsVoter ? [] : [index + 1];
  });
}

/** `crash` is the worst kind of crash that the scenario allows. */
export function drawLostNode(
  rng: RandomStream,
  nodes: readonly number[],
  crash: CrashKind,
): LostNodePlan {
  const plan = {
    node: rng.pick(nodes),
    kind: rng.pick<LossKind>([crash, 'pause', 'cut']),
    // The longest time outlasts a broker's session, so work also starts after its fencing.
    workMs: rng.pick([0, 1000, 3000, 12_000]),
  };
  if (rng.chance(0.35)) return plan;
  const restart = {
    isClean: rng.chance(0.3),
    downMs: rng.between(0, 5000),
    upMs: rng.pick([0, 2, 5, 10, 30, 100, 1000]),
  };
  return { ...plan, restart };
}

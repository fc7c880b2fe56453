/**
 * Decides which nodes may go down in a simulation with power losses and without flushes. There,
 * eligible leader replicas (KIP-966) protect acknowledged records. Since all replicas were last in
 * sync, at most `min.insync.replicas` minus one brokers may go down. Freezes and disconnections
 * lose no data and are always allowed.
 */
import type { MetadataImage } from '../../../src/metadata/image/image';
import type { NodeInternals } from './state-checker';

/** The part of `SimulatedNode` that is needed here. */
export interface BudgetedNode {
  readonly id: number;
  readonly isUp: boolean;
  readonly machine: { readonly proc: object | undefined };
  readonly internals: Pick<NodeInternals, 'image'> | undefined;
}

export class FailureBudget {
  readonly #brokers: readonly BudgetedNode[];
  readonly #limit: number;
  /** The brokers that went down since all replicas were last in sync, with their last process. */
  readonly #downed = new Map<BudgetedNode, object>();

  constructor(brokers: readonly BudgetedNode[], limit: number) {
    this.#brokers = brokers;
    this.#limit = limit;
  }

  /**
   * Returns whether the node may go down, now or later in this process. If so, it counts as down
   * from now on. A stopped node cannot go down.
   */
  allowsCrash(node: BudgetedNode): boolean {
    const { proc } = node.machine;
    if (proc === undefined) return false;
    if (!this.#brokers.includes(node)) return true;
    if (this.#haveRecovered()) this.#downed.clear();
    if (!this.#downed.has(node) && this.#downed.size >= this.#limit) return false;
    this.#downed.set(node, proc);
    return true;
  }

  /**
   * Whether all brokers run, with new processes if they went down, and all replicas are in sync.
   */
  #haveRecovered(): boolean {
    for (const [node, proc] of this.#downed) if (node.machine.proc === proc) return false;
    // A broker that runs has registered again, which removed its previous process from the ISRs.
    if (!this.#brokers.every(({ isUp }) => isUp)) return false;
    const images = this.#brokers.flatMap(({ internals }) => internals?.image() ?? []);
    const [newest] = images.sort((a, b) => b.offset - a.offset);
    return newest !== undefined && areAllInSync(newest);
  }
}

/** Whether each partition has all its replicas in the ISR. */
export function areAllInSync(image: MetadataImage): boolean {
  for (const { partitions } of image.topics()) {
    for (const { replicas, isr } of partitions) if (isr.length < replicas.length) return false;
  }
  return true;
}

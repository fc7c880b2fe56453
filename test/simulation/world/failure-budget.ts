/**
 * Decides which nodes may go down in a simulation with power losses and without flushes. There,
 * eligible leader replicas (KIP-966) protect acknowledged records. Since all replicas were last in
 * sync, at most `min.insync.replicas` minus one brokers may go down. Freezes and disconnections
 * lose no data and are always allowed.
 */
import type { MetadataImage } from '../../../src/metadata/image/image';
import type { Inside } from './state-checker';

/** The part of `SimulatedNode` that is needed here. */
export interface Mortal {
  readonly id: number;
  readonly isUp: boolean;
  readonly machine: { readonly life: object | undefined };
  readonly inside: Pick<Inside, 'image'> | undefined;
}

export class Casualties {
  readonly #brokers: readonly Mortal[];
  readonly #limit: number;
  /** The brokers that went down since all replicas were last in sync, with their last process. */
  readonly #struck = new Map<Mortal, object>();

  constructor(brokers: readonly Mortal[], limit: number) {
    this.#brokers = brokers;
    this.#limit = limit;
  }

  /**
   * Returns whether the node may go down, now or later in this process. If so, it counts as down
   * from now on. A stopped node cannot go down.
   */
  admits(node: Mortal): boolean {
    const { life } = node.machine;
    if (life === undefined) return false;
    if (!this.#brokers.includes(node)) return true;
    if (this.#areWhole()) this.#struck.clear();
    if (!this.#struck.has(node) && this.#struck.size >= this.#limit) return false;
    this.#struck.set(node, life);
    return true;
  }

  /**
   * Whether all brokers run, with new processes if they went down, and all replicas are in sync.
   */
  #areWhole(): boolean {
    for (const [node, life] of this.#struck) if (node.machine.life === life) return false;
    // A broker that runs has registered again, which removed its previous process from the ISRs.
    if (!this.#brokers.every(({ isUp }) => isUp)) return false;
    const images = this.#brokers.flatMap(({ inside }) => inside?.image() ?? []);
    const [newest] = images.sort((a, b) => b.offset - a.offset);
    return newest !== undefined && areAllInSync(newest);
  }
}

function areAllInSync(image: MetadataImage): boolean {
  for (const { partitions } of image.topics()) {
    for (const { replicas, isr } of partitions) if (isr.length < replicas.length) return false;
  }
  return true;
}

/**
 * Coordinates nodes that stop at the same time: each one stays open until the others have handed
 * over their partitions, because that needs a quorum of controllers.
 */
export class ControlledShutdowns {
  readonly #inProgress = new Set<Promise<void>>();

  /** `hasMajority` returns whether a majority of the controllers is running. */
  constructor(private readonly hasMajority: () => boolean) {}

  /**
   * Runs `handOver`, the controlled shutdown of one node, and then waits for those of the other
   * nodes. Resolves when the node can be closed.
   */
  async join(handOver: () => Promise<void>): Promise<void> {
    // Without a majority, no controller could choose new leaders.
    if (!this.hasMajority()) return;
    const handingOver = handOver();
    this.#inProgress.add(handingOver);
    await handingOver.finally(() => this.#inProgress.delete(handingOver));
    await Promise.all(this.#inProgress);
  }
}

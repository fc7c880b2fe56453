/** Simulates network partitions between the nodes of an embedded cluster. */
import type { NodeId } from '../../base/ids';

/** Which nodes one node can reach. */
export interface Reachability {
  /** The node of the cluster that listens on the port. */
  nodeAt(port: number): NodeId | undefined;
  isCutOffFrom(node: NodeId): boolean;
  /** Calls `listener` after each change. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

/** The nodes that cannot reach each other. Clients can reach all nodes. */
export class NetworkPartitions {
  readonly #nodesByPort = new Map<number, NodeId>();
  readonly #cuts = new Set<string>();
  readonly #listeners = new Set<() => void>();

  get isEmpty(): boolean {
    return this.#cuts.size === 0;
  }

  addPort(node: NodeId, port: number): void {
    this.#nodesByPort.set(port, node);
  }

  reachabilityOf(own: NodeId): Reachability {
    return {
      nodeAt: (port) => this.#nodesByPort.get(port),
      isCutOffFrom: (node) => this.#cuts.has(pairOf(own, node)),
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => void this.#listeners.delete(listener);
      },
    };
  }

  /** Delays all data between the two nodes until `heal`. */
  separate(one: NodeId, other: NodeId): void {
    if (one !== other) this.#cuts.add(pairOf(one, other));
    this.#notify();
  }

  heal(one: NodeId, other: NodeId): void {
    this.#cuts.delete(pairOf(one, other));
    this.#notify();
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}

const pairOf = (one: NodeId, other: NodeId): string =>
  one < other ? `${one} ${other}` : `${other} ${one}`;

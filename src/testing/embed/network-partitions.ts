/**
 * Records the network partitions that a test has created between the nodes of an embedded cluster.
 * Each node's `ProcessNetwork` enforces them on the connections that it opens.
 */
import type { NodeId } from '../../base/ids';

/** Which nodes one node can reach. */
export interface Reachability {
  /** Returns the node that listens on the port, or undefined for a server outside the cluster. */
  findNodeByPort(port: number): NodeId | undefined;
  isCutOffFrom(peerId: NodeId): boolean;
  /** Calls `listener` after each change. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

/** The nodes that cannot reach each other. Clients can reach all nodes. */
export class NetworkPartitions {
  readonly #nodesByPort = new Map<number, NodeId>();
  readonly #separatedPairs = new Set<string>();
  readonly #changeListeners = new Set<() => void>();

  get isEmpty(): boolean {
    return this.#separatedPairs.size === 0;
  }

  /** Records that a node listens on `port`. All nodes are on one machine, so ports are unique. */
  addPort(nodeId: NodeId, port: number): void {
    this.#nodesByPort.set(port, nodeId);
  }

  /** Returns the view of one node, which also reflects later changes. */
  getReachability(nodeId: NodeId): Reachability {
    return {
      findNodeByPort: (port) => this.#nodesByPort.get(port),
      isCutOffFrom: (peerId) => this.#separatedPairs.has(toPairKey(nodeId, peerId)),
      onChange: (listener) => {
        this.#changeListeners.add(listener);
        return () => void this.#changeListeners.delete(listener);
      },
    };
  }

  /** Delays all data between the two nodes until `heal`. */
  separate(nodeId: NodeId, peerId: NodeId): void {
    if (nodeId !== peerId) this.#separatedPairs.add(toPairKey(nodeId, peerId));
    this.#notify();
  }

  /** Reconnects the two nodes, which then receive the delayed data. */
  heal(nodeId: NodeId, peerId: NodeId): void {
    this.#separatedPairs.delete(toPairKey(nodeId, peerId));
    this.#notify();
  }

  #notify(): void {
    for (const listener of [...this.#changeListeners]) listener();
  }
}

/** The key is the same in either order, because a partition blocks both directions. */
function toPairKey(nodeId: NodeId, peerId: NodeId): string {
  return `${Math.min(nodeId, peerId)} ${Math.max(nodeId, peerId)}`;
}

/**
 * `startCluster`: a cluster inside the process of a test. By default it keeps its data in memory
 * and uses free ports. Each node can be killed, paused, disconnected and restarted.
 */

import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { checkCombination, checkOptions, DEFAULT_CLUSTER_NODES } from '../options/check';
import type { StartClusterOptions } from '../options/types';
import type { ClusterNode } from '../types';
import type { WithHelpers } from '../with-helpers';
import type { EmbeddedCluster } from './embedded-cluster';
import { type BasicMembers, type Running, startInThisProcess } from './start-nodes';

/** The result of `startCluster()`: the cluster's addresses, its nodes and the test helpers. */
export interface RunningCluster extends Running {
  /** All nodes, whether they are running or not. */
  readonly nodes: readonly ClusterNode[];
  /** Returns the node with this id. Throws a TypeError if there is none. */
  node(nodeId: number): ClusterNode;
  /** The active controller; undefined while there is none. */
  readonly activeController: ClusterNode | undefined;
  /** Reconnects all nodes that `partition()` has disconnected. */
  heal(): void;
}

/**
 * Starts a cluster in this process. Resolves when all brokers accept clients. The cluster installs
 * no signal handlers, never exits the process, and does not keep it alive.
 *
 * @example
 * const cluster = await startCluster({ nodes: 3, topics: ['orders:6'] });
 * cluster.node(2).kill();
 * // Check that the application keeps working.
 * await cluster.node(2).restart();
 * await cluster.stop();
 */
export function startCluster(options: StartClusterOptions = {}): Promise<RunningCluster> {
  return keepProcessAlive(() => start(options));
}

async function start(options: StartClusterOptions): Promise<RunningCluster> {
  checkOptions('startCluster', options);
  checkCombination('startCluster', options);
  const { nodes = DEFAULT_CLUSTER_NODES } = options;
  return startInThisProcess({ ...options, nodes }, toRunningCluster);
}

function toRunningCluster(
  cluster: EmbeddedCluster,
  members: BasicMembers,
): Omit<RunningCluster, keyof WithHelpers> {
  return {
    ...members,
    nodes: cluster.nodes,
    node: (nodeId) => cluster.node(nodeId),
    get activeController() {
      return cluster.activeController;
    },
    heal: () => cluster.heal(),
  };
}

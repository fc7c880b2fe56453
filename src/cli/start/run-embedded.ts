/**
 * Runs the nodes of a command in the way that the library embeds brokers in tests. `run.ts` loads
 * this file only if there are several nodes in the process, or if they need the test helpers.
 */
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import type { Platform } from '../../platform/platform';
import { hostAndPort } from '../../settings/listeners';
import type { EmbeddedCluster } from '../../testing/embed/embedded-cluster';
import type { EmbeddedNode } from '../../testing/embed/embedded-node';
import type { NodeOptions, NodeSetup } from '../../testing/embed/node-setup';
import { type RunningBroker, toRunningBroker } from '../../testing/embed/start-broker';
import {
  createBasicMembers,
  createCluster,
  type Running,
  startClusterNodes,
} from '../../testing/embed/start-nodes';
import { withHelpers } from '../../testing/with-helpers';
import type { NodeHost } from '../../tools/endpoints/node-host';
import type { StoredAccess } from '../client-files';

/** A node that has started, and the setup that it came from. */
export interface RunningNode extends Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners'> {
  readonly setup: NodeSetup;
  /** The `host:port` for applications. Only the brokers of embedded clusters have it. */
  readonly address?: string | undefined;
  /** Has the HTTP port and the schema registries of the node. */
  readonly host: NodeHost;
}

/** The test helpers of a broker or cluster, with its addresses. */
export type TestBroker = RunningBroker | Running;

/** All nodes that a command runs in its process. */
export interface Deployment extends Pick<KafkaNode, 'failed' | 'stop'> {
  readonly clusters: readonly (readonly RunningNode[])[];
  /** The test helpers of the first cluster. */
  readonly helpers?: TestBroker | undefined;
  /** The nodes that those helpers can kill or pause. */
  readonly nodes?: readonly EmbeddedNode[] | undefined;
  /** Undefined if clients need neither a password nor TLS. */
  readonly access: StoredAccess | undefined;
  /** Opens the missing HTTP ports of the selected nodes, or rejects with an OperatorError. */
  readonly openHttpPorts: EmbeddedCluster['openHttpPorts'];
}

/**
 * Starts a cluster for each list in `setups`. The result stays valid if a test restarts a node. If
 * this rejects, nothing stays open.
 */
export async function runEmbedded(
  setups: readonly (readonly NodeSetup[])[],
  options: NodeOptions,
  platform: Platform,
  access?: StoredAccess,
): Promise<Deployment> {
  const clusters = setups.map((nodes) => createCluster(nodes, options, platform, { access }));
  const [firstCluster] = clusters;
  invariant(firstCluster !== undefined, 'a command runs at least one cluster');
  const stop = async (): Promise<void> => {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  };

  try {
    await Promise.all(clusters.map((cluster) => startClusterNodes(cluster, options)));
    return {
      clusters: clusters.map(({ nodes }) => nodes.map(toRunningNode)),
      access,
      helpers: options.control ? await addHelpers(firstCluster, options, access) : undefined,
      nodes: firstCluster.nodes,
      failed: Promise.race(clusters.map(({ failed }) => failed)),
      async openHttpPorts(isWanted) {
        for (const cluster of clusters) await cluster.openHttpPorts(isWanted);
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

function toRunningNode({
  nodeId,
  broker,
  setup,
  mainListener,
  nodeHost,
}: EmbeddedNode): RunningNode {
  // A node can fail while the others are still starting.
  if (broker === undefined) throw new OperatorError(`Node ${nodeId} has stopped during startup.`);
  const { clusterId, listeners } = broker;
  const address = mainListener && hostAndPort(mainListener.advertised);
  return { setup, nodeId, clusterId, listeners, address, host: nodeHost };
}

/** Creates the test helpers of a running cluster, and serves them on a control port. */
function addHelpers(
  cluster: EmbeddedCluster,
  options: NodeOptions,
  access: StoredAccess | undefined,
): Promise<TestBroker> {
  const members = createBasicMembers(cluster, options, access);
  const broker = cluster.nodes.length === 1 ? toRunningBroker(cluster, members) : members;
  return withHelpers(cluster, options, broker);
}

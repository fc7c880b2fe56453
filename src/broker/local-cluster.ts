/** The nodes of a cluster on one machine: their ids, ports, folders and plans. */

import type { NodeId, Uuid } from '../base/ids';
import { complete, replicationFor, withDefaultListener } from '../plan/complete';
import { type NodePlan, planOf } from '../plan/node-plan';
import type { Platform } from '../platform/platform';
import { formatFolders } from './format/format';
import type { InitialController } from './format/initial-controllers';
import { randomUuid } from './format/random-uuid';

export interface LocalClusterNode {
  readonly nodeId: NodeId;
  readonly isController: boolean;
  readonly host: string;
  readonly port: number;
  readonly controllerPort: number;
  /** Absolute. */
  readonly dataFolder: string;
  readonly directoryId: Uuid;
}

export interface LocalCluster {
  readonly clusterId: string;
  readonly nodes: readonly LocalClusterNode[];
}

export interface ClusterSize {
  readonly brokers: number;
  /** How many of the brokers are also controllers. */
  readonly controllers: number;
  readonly host: string;
  /** Two ports for each node. */
  readonly ports: readonly number[];
  readonly dataFolder: (nodeId: NodeId) => string;
}

/** Describes a new cluster. The ids of the nodes start with 1. */
export function newLocalCluster(random: Platform['random'], size: ClusterSize): LocalCluster {
  const { brokers, controllers, host, ports, dataFolder } = size;
  const nodes = Array.from({ length: brokers }, (_, index) => ({
    nodeId: index + 1,
    isController: index < controllers,
    host,
    port: ports[2 * index] as number,
    controllerPort: ports[2 * index + 1] as number,
    dataFolder: dataFolder(index + 1),
    directoryId: randomUuid(random),
  }));
  return { clusterId: randomUuid(random), nodes };
}

/** The complete plans of the nodes, in their order. Topics get as many replicas as is usual. */
export function plansOf({ nodes }: LocalCluster): NodePlan[] {
  const { factor, minIsr } = replicationFor(nodes.length);
  const plans = nodes.map(({ nodeId, host, port, dataFolder }) => {
    const settings = new Map([
      ['node.id', String(nodeId)],
      ['log.dirs', dataFolder],
      ['default.replication.factor', factor],
      ['min.insync.replicas', minIsr],
    ]);
    return withDefaultListener(planOf(settings), { host, port });
  });
  return complete(plans, {
    controllers: nodes.filter(({ isController }) => isController).length,
    host: nodes[0]?.host ?? 'localhost',
    controllerPort: (index) => nodes[index]?.controllerPort ?? 0,
    quorum: 'dynamic',
  });
}

/** Formats the log folder of a node, if necessary. */
export async function formatClusterNode(
  platform: Platform,
  cluster: LocalCluster,
  node: LocalClusterNode,
): Promise<void> {
  const controllers: InitialController[] = cluster.nodes
    .filter(({ isController }) => isController)
    .map(({ nodeId, host, controllerPort, directoryId }) => ({
      id: nodeId,
      host,
      port: controllerPort,
      directoryId,
    }));
  await formatFolders(platform, {
    folders: [node.dataFolder],
    metadataFolder: node.dataFolder,
    nodeId: node.nodeId,
    clusterId: cluster.clusterId,
    isController: node.isController,
    hasStaticVoters: false,
    controllerListenerName: 'CONTROLLER',
    initial: node.isController ? { kind: 'initial', controllers } : undefined,
    ignoreFormatted: true,
    releaseVersion: undefined,
    features: new Map(),
  });
}

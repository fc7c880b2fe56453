/** The nodes of a cluster on one machine: their ids, ports, directories and plans. */

import type { NodeId, Uuid } from '../base/ids';
import type { Platform } from '../platform/platform';
import { formatDirs } from './format/format';
import { randomUuid } from './format/random-uuid';
import { complete, replicationFor, withDefaultListener } from './plan/complete-plans';
import { planOf } from './plan/node-plan';

interface LocalClusterNode {
  readonly nodeId: NodeId;
  readonly isController: boolean;
  readonly host: string;
  readonly port: number;
  readonly controllerPort: number;
  /** Absolute. */
  readonly dataDir: string;
  readonly directoryId: Uuid;
}

export interface LocalCluster {
  readonly clusterId: string;
  readonly nodes: readonly LocalClusterNode[];
}

export interface ClusterSize {
  /** How many of the brokers are also controllers. */
  readonly controllers: number;
  /** The id of the first node, 1 by default. The others count up from it. */
  readonly firstId?: NodeId;
  readonly host?: string;
  /** For each broker, its port for clients and then the one for controllers. */
  readonly ports: readonly number[];
  readonly dataDir: (nodeId: NodeId) => string;
}

/** Describes a new cluster. */
export function newLocalCluster(random: Platform['random'], size: ClusterSize): LocalCluster {
  const { controllers, firstId = 1, host = 'localhost', ports, dataDir } = size;
  const nodes = Array.from({ length: ports.length / 2 }, (_, index) => ({
    nodeId: firstId + index,
    isController: index < controllers,
    host,
    port: ports[2 * index] as number,
    controllerPort: ports[2 * index + 1] as number,
    dataDir: dataDir(firstId + index),
    directoryId: randomUuid(random),
  }));
  return { clusterId: randomUuid(random), nodes };
}

/** For each node, its complete plan, and a function that formats its directory if necessary. */
export function membersOf(cluster: LocalCluster) {
  const { nodes } = cluster;
  const { factor, minIsr } = replicationFor(nodes.length);
  const plans = nodes.map(({ nodeId, host, port, dataDir }) => {
    const settings = new Map([
      ['node.id', String(nodeId)],
      ['log.dirs', dataDir],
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
  }).map((plan, index) => ({
    plan,
    format: (platform: Platform) => format(platform, cluster, index),
  }));
}

async function format(platform: Platform, { nodes, clusterId }: LocalCluster, index: number) {
  const node = nodes[index] as LocalClusterNode;
  const controllers = nodes
    .filter(({ isController }) => isController)
    .map(({ nodeId: id, host, controllerPort: port, directoryId }) => ({
      id,
      host,
      port,
      directoryId,
    }));
  await formatDirs(platform, {
    dirs: [node.dataDir],
    metadataDir: node.dataDir,
    nodeId: node.nodeId,
    clusterId,
    isController: node.isController,
    hasStaticVoters: false,
    controllerListenerName: 'CONTROLLER',
    initial: node.isController ? { kind: 'initial', controllers } : undefined,
    ignoreFormatted: true,
    releaseVersion: undefined,
    features: new Map(),
  });
}

/** The nodes of a cluster on one machine: their ids, ports, folders and properties. */
import type { NodeId, Uuid } from '../base/ids';
import type { Platform } from '../platform/platform';
import type { Properties } from '../settings/settings';
import { formatFolders } from './format/format';
import type { InitialController } from './format/initial-controllers';
import { randomUuid } from './format/random-uuid';

export interface ClusterNodePlan {
  readonly nodeId: NodeId;
  readonly isController: boolean;
  readonly host: string;
  readonly port: number;
  readonly controllerPort: number;
  /** Absolute. */
  readonly dataFolder: string;
  readonly directoryId: Uuid;
}

export interface ClusterPlan {
  readonly clusterId: string;
  readonly nodes: readonly ClusterNodePlan[];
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

/** Three controllers tolerate the failure of one. */
export const defaultControllerCount = (brokers: number): number => (brokers >= 3 ? 3 : 1);

/** Plans a new cluster. The ids of the nodes start with 1. */
export function planCluster(random: Platform['random'], size: ClusterSize): ClusterPlan {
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

/** Kafka's defaults, except where they need more nodes or cause a useless delay. */
export function clusterNodeProperties(plan: ClusterPlan, node: ClusterNodePlan): Properties {
  const { nodeId, isController, host, port, controllerPort, dataFolder } = node;
  const replicas = String(Math.min(3, plan.nodes.length));
  const minInsyncReplicas = plan.nodes.length >= 3 ? '2' : '1';
  const client = `PLAINTEXT://${host}:${port}`;
  const controllers = plan.nodes.filter((each) => each.isController);
  return new Map([
    ['process.roles', isController ? 'broker,controller' : 'broker'],
    ['node.id', String(nodeId)],
    ['listeners', isController ? `${client},CONTROLLER://${host}:${controllerPort}` : client],
    ['controller.listener.names', 'CONTROLLER'],
    [
      'controller.quorum.bootstrap.servers',
      controllers.map((each) => `${each.host}:${each.controllerPort}`).join(','),
    ],
    ['log.dirs', dataFolder],
    ['default.replication.factor', replicas],
    ['min.insync.replicas', minInsyncReplicas],
    ['offsets.topic.replication.factor', replicas],
    ['transaction.state.log.replication.factor', replicas],
    ['transaction.state.log.min.isr', minInsyncReplicas],
    ['share.coordinator.state.topic.replication.factor', replicas],
    ['share.coordinator.state.topic.min.isr', minInsyncReplicas],
    // All nodes start at the same time, so the first election can be quick.
    ['controller.quorum.election.timeout.ms', '250'],
  ]);
}

/** Formats the log folder of a node, if necessary. */
export async function formatClusterNode(
  platform: Platform,
  plan: ClusterPlan,
  node: ClusterNodePlan,
): Promise<void> {
  const controllers: InitialController[] = plan.nodes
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
    clusterId: plan.clusterId,
    isController: node.isController,
    hasStaticVoters: false,
    controllerListenerName: 'CONTROLLER',
    initial: node.isController ? { kind: 'initial', controllers } : undefined,
    ignoreFormatted: true,
    releaseVersion: undefined,
    features: new Map(),
  });
}

/**
 * `startCluster`: a cluster inside the process of a test. By default it keeps its data in memory
 * and uses free ports. Each node can be killed, paused, disconnected and restarted.
 */

import { resolve } from 'node:path';
import { ANY_FREE_PORT } from '../../base/addresses';
import type { NodeId } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { type LocalCluster, membersOf, newLocalCluster } from '../../broker/local-cluster';
import { type ClientAccess, withClientAccess } from '../../broker/plan/client-access';
import { defaultControllerCount } from '../../broker/plan/complete-plans';
import { planOf, toSettings } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Platform } from '../../platform/platform';
import { resolvePlaceholders } from '../../settings/config-providers';
import { withFastDefaults } from '../../settings/differences';
import { withOwnHttpPort } from '../../settings/http-port';
import { hostAndPort } from '../../settings/listeners';
import { type Properties, withNodeId } from '../../settings/settings';
import { checkCombination, checkOptions, DEFAULT_CLUSTER_NODES } from '../options/check';
import { NODE_ID_RANGE } from '../options/table';
import type { StartClusterOptions } from '../options/types';
import { collectSettings, listPorts } from '../options/values';
import type { ClientSecurity, ClusterNode } from '../types';
import {
  type HelperOptions,
  JOURNAL_SIZE_SETTING,
  type WithHelpers,
  withHelpers,
} from '../with-helpers';
import { createClientAccess, toClientSecurity } from './client-security';
import { EmbeddedCluster } from './embedded-cluster';
import type { EmbeddedSetup } from './embedded-node';
import { findFreePorts } from './free-ports';
import { createPlatform, IN_MEMORY_DATA_DIR, type Running, toClusterOptions } from './start-common';
import { planTopics } from './topics';

/** The options that `startNodes` reads. The others reach it in `settings` or `access`. */
type StartNodesOptions = HelperOptions &
  Pick<StartClusterOptions, 'nodes' | 'controllers' | 'port' | 'dataDir' | 'topics' | 'logLevel'>;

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

  const platform = createPlatform(options);
  const settings = resolvePlaceholders(collectSettings(options), platform);
  // A cluster has no option `host`, so its certificate needs only the loopback addresses.
  const access = createClientAccess(options, [], settings, platform);
  return startNodes(platform, options, withFastDefaults(settings, 'tests'), access);
}

/** Like `startCluster`, for a caller that has already read the settings and generated passwords. */
export async function startNodes(
  platform: Platform,
  options: StartNodesOptions,
  settings: Properties,
  access: ClientAccess | undefined,
): Promise<RunningCluster> {
  const { nodes: nodeCount = DEFAULT_CLUSTER_NODES, dataDir } = options;
  const ports = await choosePorts(platform, nodeCount, listPorts(options));
  const firstId = parseFirstNodeId(settings, nodeCount);
  const layout = newLocalCluster(platform.random, {
    controllers: options.controllers ?? defaultControllerCount(nodeCount),
    firstId,
    ports,
    dataDir: (nodeId) => resolveNodeDir(dataDir, nodeId),
  });

  const setups = planNodes(layout, settings, access);
  const cluster = new EmbeddedCluster(platform, setups, { ...toClusterOptions(options), access });
  // Only the first node's directory is checked, so a cluster with other node ids goes unnoticed.
  if (dataDir !== undefined) claimDir(platform, resolveNodeDir(dataDir, firstId));
  await cluster.start(planTopics(options.topics));
  return withHelpers(cluster, options, toRunningCluster(cluster, toClientSecurity(access)));
}

/** Applies the user's settings to each node, except that each has its own id and HTTP ports. */
function planNodes(
  layout: LocalCluster,
  settings: Properties,
  access: ClientAccess | undefined,
): EmbeddedSetup[] {
  const sharedSettings = new Map(settings);
  sharedSettings.delete('node.id');
  sharedSettings.delete('broker.id');

  const takenHttpPorts = new Set<number>();
  return membersOf(layout).map(({ plan, format }) => {
    // This adds the node's ports to `takenHttpPorts`.
    const overrides = withOwnHttpPort(sharedSettings, takenHttpPorts);
    const nodeSettings = new Map([...toSettings(plan), JOURNAL_SIZE_SETTING, ...overrides]);
    return {
      plan: withClientAccess(planOf(nodeSettings), access),
      localHost: () => 'localhost',
      format,
    };
  });
}

/** In memory, each node has its own disk, so all can use the same path. */
function resolveNodeDir(dataDir: string | undefined, nodeId: NodeId): string {
  return dataDir === undefined ? IN_MEMORY_DATA_DIR : `${resolve(dataDir)}/node-${nodeId}`;
}

/**
 * Creates the directory, or throws an OperatorError if it exists. This is synchronous, so that two
 * clusters which this process starts together cannot both get the directory.
 */
function claimDir({ disk }: Platform, nodeDir: string): void {
  if (disk.exists(nodeDir)) {
    throw new OperatorError(
      (language) =>
        `The directory ${nodeDir} is in use, or has the data of an earlier cluster. Each start ` +
        `creates a new cluster, so it needs an empty '${language.formatName('dataDir')}' ` +
        'of its own.',
    );
  }
  disk.makeDir(nodeDir);
}

function parseFirstNodeId(settings: Properties, nodeCount: number): NodeId {
  const text = withNodeId(settings).get('node.id')?.trim() ?? '1';
  // The other nodes count up from this id, and the last one needs a valid id too.
  const maxId = NODE_ID_RANGE.max + 1 - nodeCount;
  if (/^\d+$/.test(text) && Number(text) <= maxId) return Number(text);
  throw new OperatorError(`node.id must be a number from 0 to ${maxId}, not '${text}'.`);
}

/** Returns two ports for each node: the one for clients, and then the one for controllers. */
async function choosePorts(
  { network, random }: Platform,
  nodeCount: number,
  requestedPorts: readonly number[],
): Promise<number[]> {
  const clientPorts = expandPorts(requestedPorts, nodeCount);
  const candidates = await findFreePorts(network, random, 2 * nodeCount);
  const sparePorts = candidates.filter((port) => !clientPorts.includes(port));
  const takeSparePort = (): number => {
    const port = sparePorts.pop();
    invariant(port !== undefined, 'each requested port displaces at most one spare port');
    return port;
  };

  return clientPorts.flatMap((requestedPort) => {
    const clientPort = requestedPort === ANY_FREE_PORT ? takeSparePort() : requestedPort;
    const controllerPort = takeSparePort();
    return [clientPort, controllerPort];
  });
}

/** Returns a port for each node. If only the first one has a port, the others count up from it. */
function expandPorts(requestedPorts: readonly number[], nodeCount: number): number[] {
  const [firstPort = ANY_FREE_PORT] = requestedPorts;
  return Array.from({ length: nodeCount }, (_, index) => {
    const defaultPort = firstPort === ANY_FREE_PORT ? ANY_FREE_PORT : firstPort + index;
    return requestedPorts[index] ?? defaultPort;
  });
}

function toRunningCluster(
  cluster: EmbeddedCluster,
  security: ClientSecurity,
): Omit<RunningCluster, keyof WithHelpers> {
  const brokers = cluster.nodes.map(hostAndPort);
  return {
    clusterId: cluster.clusterId,
    brokers,
    bootstrapServers: brokers.join(','),
    security,
    failed: cluster.failed,
    nodes: cluster.nodes,
    node: (nodeId) => cluster.node(nodeId),
    get activeController() {
      return cluster.activeController;
    },
    createTopics: (topics) => cluster.createTopics(topics),
    heal: () => cluster.heal(),
  };
}

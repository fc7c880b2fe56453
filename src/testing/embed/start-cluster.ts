/**
 * `startCluster`: a cluster inside the process of a test. By default it keeps its data in memory
 * and uses free ports. Each node can be killed, paused, disconnected and restarted.
 */

import { resolve } from 'node:path';
import { OperatorError } from '../../base/operator-error';
import { membersOf, newLocalCluster } from '../../broker/local-cluster';
import { type ClientAccess, withClientAccess } from '../../broker/plan/client-access';
import { defaultControllerCount } from '../../broker/plan/complete-plans';
import { planOf, toSettings } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Platform } from '../../platform/platform';
import { resolvePlaceholders } from '../../settings/config-providers';
import { withFastDefaults } from '../../settings/differences';
import { withOwnHttpPort } from '../../settings/http-port';
import { type Properties, withNodeId } from '../../settings/settings';
import { checkCombination, checkOptions, DEFAULT_CLUSTER_NODES } from '../options/check';
import type { StartClusterOptions } from '../options/types';
import { collectSettings } from '../options/values';
import type { ClientSecurity, ClusterNode } from '../types';
import { type HelperOptions, JOURNAL_SIZE, type WithHelpers, withHelpers } from '../with-helpers';
import { clientAccess, clientSecurity } from './client-security';
import { EmbeddedCluster } from './embedded-cluster';
import { freePorts } from './free-ports';
import { clusterOptionsFor, platformFor, type Running } from './shared';
import { planTopics } from './topics';

/** A running cluster. */
export interface RunningCluster extends Running {
  /** All nodes, whether they are running or not. */
  readonly nodes: readonly ClusterNode[];
  /** The node with this id. */
  node(nodeId: number): ClusterNode;
  /** The active controller; undefined while there is none. */
  readonly activeController: ClusterNode | undefined;
  /** Reconnects all nodes. */
  heal(): void;
}

/**
 * Starts a cluster in this process. Resolves when all brokers accept clients. The cluster installs
 * no signal handlers, never exits the process, and does not keep it alive.
 */
export function startCluster(options: StartClusterOptions = {}): Promise<RunningCluster> {
  return keepProcessAlive(() => start(options));
}

async function start(options: StartClusterOptions): Promise<RunningCluster> {
  checkOptions('startCluster', options);
  checkCombination('startCluster', options);
  const base = platformFor(options);
  const settings = resolvePlaceholders(collectSettings(options), base);
  const access = clientAccess(options, [], settings, base);
  return startNodes(base, options, withFastDefaults(settings, 'tests'), access);
}

/** Like `startCluster`, for a caller that has already read the settings and generated passwords. */
export async function startNodes(
  base: Platform,
  options: HelperOptions &
    Pick<StartClusterOptions, 'nodes' | 'controllers' | 'port' | 'dataDir' | 'topics' | 'logLevel'>,
  settings: Properties,
  access: ClientAccess | undefined,
): Promise<RunningCluster> {
  const {
    nodes = DEFAULT_CLUSTER_NODES,
    controllers = defaultControllerCount(nodes),
    dataDir,
  } = options;
  const ports = await portsOf(base, nodes, [options.port ?? 0].flat());
  const shared = new Map([...settings].filter(([name]) => !/^(node|broker)\.id$/.test(name)));
  const dir = dataDir === undefined ? '/ottla' : resolve(dataDir);
  const firstId = firstIdOf(settings, nodes);
  const local = newLocalCluster(base.random, {
    controllers,
    firstId,
    ports,
    dataDir: (nodeId) => (dataDir === undefined ? dir : `${dir}/node-${nodeId}`),
  });
  const httpPorts = new Set<number>();
  const cluster = new EmbeddedCluster(
    base,
    membersOf(local).map(({ plan, format }) => {
      const own = [JOURNAL_SIZE, ...withOwnHttpPort(shared, httpPorts)];
      const all = new Map([...toSettings(plan), ...own]);
      return {
        plan: withClientAccess(planOf(all), access),
        localHost: () => 'localhost',
        format,
      };
    }),
    { ...clusterOptionsFor(options), access },
  );
  if (dataDir !== undefined) claimDir(base, `${dir}/node-${firstId}`);
  await cluster.start(planTopics(options.topics));
  return withHelpers(cluster, options, running(cluster, clientSecurity(access)));
}

/** Creates the directory at once, so that clusters which start together notice each other. */
function claimDir({ disk }: Platform, nodeDir: string): void {
  if (disk.exists(nodeDir)) {
    throw new OperatorError(
      `The directory ${nodeDir} is in use, or has the data of an earlier cluster. Each start ` +
        "creates a new cluster, so it needs an empty 'dataDir' of its own.",
    );
  }
  disk.makeDir(nodeDir);
}

function firstIdOf(settings: Properties, brokers: number): number {
  const id = withNodeId(settings).get('node.id')?.trim() ?? '1';
  const maxId = 2 ** 31 - brokers;
  if (/^\d+$/.test(id) && Number(id) <= maxId) return Number(id);
  throw new OperatorError(`node.id must be a number from 0 to ${maxId}, not '${id}'.`);
}

/**
 * For each node, the port for clients and then the one for controllers. `given` has the port for
 * clients of each node, or only that of the first one. 0 stands for a free port.
 */
async function portsOf({ network, random }: Platform, brokers: number, given: readonly number[]) {
  const [first = 0] = given;
  const wanted = Array.from({ length: brokers }, (_, at) => given[at] ?? (first && first + at));
  const free = await freePorts(network, random, 2 * brokers);
  const spare = free.filter((port) => !wanted.includes(port));
  return wanted.flatMap((port) => [port || spare.pop(), spare.pop()] as number[]);
}

function running(
  cluster: EmbeddedCluster,
  security: ClientSecurity,
): Omit<RunningCluster, keyof WithHelpers> {
  const brokers = cluster.nodes.map(({ host, port }) => `${host}:${port}`);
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

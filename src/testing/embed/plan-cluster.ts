/** Plans the cluster of the option `nodes`. ottla chooses its listeners and directories. */
import { resolve } from 'node:path';
import { ANY_FREE_PORT } from '../../base/addresses';
import type { NodeId } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { membersOf, newLocalCluster } from '../../broker/local-cluster';
import { defaultControllerCount } from '../../broker/plan/complete-plans';
import {
  clientListeners,
  type NodePlan,
  planOf,
  protocolOf,
  toSettings,
} from '../../broker/plan/node-plan';
import type { Platform } from '../../platform/platform';
import { withFastDefaults } from '../../settings/differences';
import { withOwnHttpPort } from '../../settings/http-port';
import { merge } from '../../settings/merge';
import { type Properties, withNodeId } from '../../settings/settings';
import { NODE_ID_RANGE } from '../options/table';
import { listPorts } from '../options/values';
import { claimFreePorts } from './free-ports';
import { MEMORY_DIR, type NodeOptions, type NodeSetup, type Source } from './node-setup';
import { planTopics } from './plan-topics';

/** The nodes of a cluster cannot share their rack, log directories, formatting or listeners. */
const PER_NODE_SETTINGS = [
  /^broker\.rack$/,
  /^(metadata\.)?log\.dirs?$/,
  /^ottla\.format\./,
  /listener/,
  /^security\.inter\.broker\.protocol$/,
];

/** Applies the settings to each node, except that each has its own id and HTTP ports. */
export async function planCluster(
  options: NodeOptions & { readonly nodes: number },
  source: Source,
  overrides: Properties,
  platform: Platform,
): Promise<[NodeSetup, ...NodeSetup[]]> {
  const { nodes: nodeCount, dataDir } = options;
  const userSettings = merge(keepSharedSettings(source.plan).settings, overrides);
  const sharedSettings = new Map(
    source.usesKafkaDefaults ? userSettings : withFastDefaults(userSettings, 'tests'),
  );
  sharedSettings.delete('node.id');
  sharedSettings.delete('broker.id');

  const layout = newLocalCluster(platform.random, {
    controllers: options.controllers ?? defaultControllerCount(nodeCount),
    firstId: parseFirstNodeId(userSettings, nodeCount),
    ports: await choosePorts(platform, nodeCount, listPorts(options)),
    dataDir: (nodeId) => resolveNodeDir(dataDir, nodeId),
  });
  const topics = planTopics(options.topics, source.plan.topics);
  const takenHttpPorts = new Set<number>();
  const [firstSetup, ...otherSetups] = membersOf(layout).map(({ plan, format }, index) => {
    // This adds the node's ports to `takenHttpPorts`.
    const ownSettings = withOwnHttpPort(sharedSettings, takenHttpPorts);
    return {
      plan: planOf(new Map([...toSettings(plan), ...ownSettings]), index === 0 ? topics : []),
      localHost: () => 'localhost',
      variables: source.variables,
      format,
    };
  });
  invariant(firstSetup !== undefined, 'a cluster has at least one node');
  return [firstSetup, ...otherSetups];
}

/**
 * Reduces the plan of a file to what the nodes of the option `nodes` can take from it. Throws an
 * OperatorError if that would drop a secure listener.
 */
export function keepSharedSettings(plan: NodePlan): NodePlan {
  const secureListener = clientListeners(plan).find(({ name }) =>
    /SASL|SSL/.test(protocolOf(plan, name) ?? ''),
  );
  if (secureListener !== undefined) {
    throw new OperatorError(
      ({ formatName }) =>
        `With '${formatName('nodes')}', the listener ${secureListener.name} would lose its ` +
        `security. Remove that option, or use '${formatName('users')}' and ` +
        `'${formatName('tls')}' instead of that listener.`,
    );
  }
  const sharedSettings = [...plan.settings].filter(
    ([name]) => !PER_NODE_SETTINGS.some((pattern) => pattern.test(name)),
  );
  return planOf(new Map(sharedSettings), plan.topics);
}

/** In memory, each node has its own disk, so all can use the same path. */
function resolveNodeDir(dataDir: string | undefined, nodeId: NodeId): string {
  return dataDir === undefined ? MEMORY_DIR : `${resolve(dataDir)}/node-${nodeId}`;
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
  platform: Platform,
  nodeCount: number,
  requestedPorts: readonly number[],
): Promise<number[]> {
  const clientPorts = expandPorts(requestedPorts, nodeCount);
  const sparePorts = await claimFreePorts(platform, 2 * nodeCount, clientPorts);
  const takeSparePort = (): number => {
    const port = sparePorts.pop();
    invariant(port !== undefined, 'a node needs at most two spare ports');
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

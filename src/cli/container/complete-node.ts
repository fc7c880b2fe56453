/** Fills in the required settings that a container leaves unset. */

import { hostname } from 'node:os';
import { DEFAULT_PORT, isLoopback } from '../../base/addresses';
import {
  completeSingleNode,
  FIRST_GENERATED_ID,
  INTERNAL_TOPIC_SETTINGS,
  withDefaultListener,
} from '../../broker/plan/complete-plans';
import {
  hasOtherNodes,
  type NodePlan,
  named,
  planOf,
  toSettings,
  withDefaults,
  withoutSettings,
} from '../../broker/plan/node-plan';
import { nodeDisk } from '../../platform/disk/node-disk';
import type { Logger } from '../../platform/platform';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';
import { isOwnAddress } from './adapt-to-host';
import { chooseDataDir, prepareDataDirs } from './data-dir';
import { readMounts } from './volumes';

interface CompletionOptions {
  /** Whether the settings were written for a broker in ZooKeeper mode. */
  readonly hadZooKeeper: boolean;
}

/**
 * Chooses and creates the data directories, and fills in the advertised addresses. A single node
 * also gets an id, listeners and a controller. Rejects with an OperatorError if the directories
 * cannot be used. It reads the mounts and variables of this process, so it is only for the
 * container in which it runs.
 */
export async function completeNode(
  userPlan: NodePlan,
  log: Logger,
  options: CompletionOptions = { hadZooKeeper: false },
): Promise<NodePlan> {
  const properties = new Map(toSettings(userPlan));
  const mounts = readMounts();
  if (!properties.has('log.dirs')) properties.set('log.dirs', chooseDataDir(properties, mounts));
  properties.delete('log.dir');
  prepareDataDirs(properties, mounts, log);

  const publishedPorts = process.env.OTTLA_PUBLISHED_PORT;
  if (publishedPorts) properties.set('ottla.published.ports', publishedPorts);
  const plan = completeAdvertisedListeners(planOf(properties, userPlan.topics));
  return hasOtherNodes(plan) ? plan : completeCombinedNode(plan, log, options);
}

function completeAdvertisedListeners(plan: NodePlan): NodePlan {
  if (plan.advertised.length === 0) {
    return withDefaults(plan, [['ottla.advertised.listeners.auto', 'true']]);
  }
  // As in Kafka, an empty host becomes the container's name, which works in all of its networks.
  // In Kubernetes only the pod's IP address works, so the host stays empty for the node to fill in.
  if (process.env.KUBERNETES_SERVICE_HOST !== undefined) return plan;
  const advertised = plan.advertised.map((endpoint) => ({
    ...endpoint,
    host: endpoint.host || hostname(),
  }));
  return { ...plan, advertised };
}

/** Completes a node that is both broker and controller, and names at most one controller. */
async function completeCombinedNode(
  partialPlan: NodePlan,
  log: Logger,
  { hadZooKeeper }: CompletionOptions,
): Promise<NodePlan> {
  const [voter] = partialPlan.voters;
  // With ZooKeeper, a broker without an id would have received a generated one.
  const defaultId = hadZooKeeper ? FIRST_GENERATED_ID : 1;
  const nodeId = voter?.id ?? readStoredNodeId(partialPlan) ?? defaultId;

  // In ZooKeeper mode, CONTROLLER was an ordinary name, which a listener for clients may have.
  const isNameTaken = hadZooKeeper && named(partialPlan.listeners, 'CONTROLLER') !== undefined;
  const controllerName = isNameTaken ? 'OTTLA_CONTROLLER' : 'CONTROLLER';
  const listeningPlan = withDefaultListener(partialPlan, { host: '', port: DEFAULT_PORT });
  const plan = withDefaults(listeningPlan, [['controller.listener.names', controllerName]]);

  const [bootstrapServer] = plan.bootstrapServers;
  const joinsCluster =
    bootstrapServer !== undefined &&
    voter === undefined &&
    !(await isOwnAddress(bootstrapServer, plan));
  if (joinsCluster) return completeSingleNode(plan, { firstId: nodeId, hasOthers: true });

  const standalonePlan = canBrokersJoin(plan) ? plan : lowerInternalReplication(plan, log);
  return completeSingleNode({ ...standalonePlan, bootstrapServers: [] }, { firstId: nodeId });
}

function readStoredNodeId({ settings, dirs }: NodePlan): number | undefined {
  const metadataDir = settings.get('metadata.log.dir') ?? dirs[0];
  // The user can set `log.dirs` to an empty list.
  if (metadataDir === undefined) return undefined;
  return readMetaProperties(nodeDisk(), metadataDir)?.nodeId;
}

/** More brokers may join later if other containers can reach the controller. */
function canBrokersJoin({ voters, listeners, controllerNames }: NodePlan): boolean {
  if (voters.some(({ host }) => isLoopback(host))) return false;
  return listeners.some(({ name, host }) => controllerNames.includes(name) && !isLoopback(host));
}

/** Drops the settings that ask for several replicas, so that the defaults of one node apply. */
function lowerInternalReplication(plan: NodePlan, log: Logger): NodePlan {
  const settings = INTERNAL_TOPIC_SETTINGS.filter((name) => Number(plan.settings.get(name)) > 1);
  if (settings.length > 0) {
    log.warn('settings are lowered to 1, because there is only one broker', { settings });
  }
  return withoutSettings(plan, settings);
}

/** Starts the node of a container standalone, in a KRaft cluster, or in place of ZooKeeper. */

import { errorMessage } from '../../base/system-error';
import type { KafkaNode } from '../../broker/node';
import { hasOtherNodes, toSettings } from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import type { Properties } from '../../settings/settings';
import { printLine } from '../shared/output';
import { prepareClusterNode } from './cluster-node';
import { completeNode } from './complete-node';
import { logLine } from './log-lines';
import { ZooKeeperBroker, type ZooKeeperBrokerOptions } from './zookeeper/broker';
import { readRole } from './zookeeper/role';
import { ZooKeeperSubstitute } from './zookeeper/substitute';

export interface TopologyOptions extends Omit<ZooKeeperBrokerOptions, 'connect'> {
  /** The value of `zookeeper.connect`. */
  readonly zookeeper: string | undefined;
  /** True if the container is known to be a broker, even if it has no settings. */
  readonly isBroker: boolean;
}

export interface RunningContainer extends Pick<KafkaNode, 'stop' | 'failed'> {
  readonly node: KafkaNode;
  readonly properties: Properties;
}

/** Resolves when the node is ready for clients. Rejects like `startNode`. */
export async function startInTopology(options: TopologyOptions): Promise<RunningContainer> {
  const { zookeeper, given, start, platform } = options;
  if (zookeeper !== undefined && given.roles.length === 0) {
    return ZooKeeperBroker.start({ ...options, connect: zookeeper });
  }
  const plan = await completeNode(given, platform.log);
  let properties = toSettings(plan);
  if (hasOtherNodes(plan) || plan.bootstrapServers.length > 0) {
    const initialControllers = platform.variables.KAFKA_INITIAL_CONTROLLERS;
    properties = await prepareClusterNode(properties, initialControllers, platform, localHost);
  }
  // Some images of ZooKeeper need no variable. Any setting shows that this is not one of them.
  const substitute =
    toSettings(given).size > 0 || options.isBroker ? undefined : await tryStartSubstitute(options);
  const node = await start(properties).catch(async (error: unknown) => {
    await substitute?.stop();
    throw error;
  });
  return {
    node,
    properties,
    failed: Promise.race([node.failed, substitute?.failed ?? node.failed]),
    stop: (progress) =>
      Promise.all([node.stop(progress), substitute?.stop()]).then(() => undefined),
  };
}

/** Most such containers are only brokers, so they must start even if the port is in use. */
async function tryStartSubstitute({
  platform,
}: TopologyOptions): Promise<ZooKeeperSubstitute | undefined> {
  try {
    const role = { ...readRole(platform.variables), adminPort: undefined };
    const substitute = await ZooKeeperSubstitute.start(role, platform);
    const line =
      `This container has no settings, so it also replaces ZooKeeper on port ${role.clientPort}. ` +
      'Set KAFKA_NODE_ID=1 for only a broker, or ZOO_PORT=2181 for only ZooKeeper.';
    printLine(logLine('info', line));
    return substitute;
  } catch (error) {
    platform.log.warn('this container cannot replace ZooKeeper', { reason: errorMessage(error) });
    return undefined;
  }
}

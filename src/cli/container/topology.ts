/**
 * Starts the node of a container: standalone, in a KRaft cluster, or as a broker that was
 * configured for ZooKeeper. `zookeeper/` has the substitute that ottla runs in ZooKeeper's place.
 */

import { errorMessage } from '../../base/system-error';
import type { KafkaNode } from '../../broker/node';
import { hasOtherNodes, type NodePlan, toSettings } from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import type { Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import { prepareClusterNode } from './cluster-node';
import { completeNode } from './complete-node';
import { printLogLine } from './log-lines';
import { ZooKeeperBroker, type ZooKeeperBrokerOptions } from './zookeeper/broker';
import { readZooKeeperConfig } from './zookeeper/config';
import { ZooKeeperSubstitute } from './zookeeper/substitute';

/** What the arguments and variables of a container say about its node. */
export interface NodeSetup extends Omit<ZooKeeperBrokerOptions, 'connect' | 'start'> {
  /** The value of `zookeeper.connect`, or undefined unless the broker is in ZooKeeper mode. */
  readonly zookeeper: string | undefined;
  /** True if the container is known to be a broker, even if it has no settings. */
  readonly isKnownBroker: boolean;
}

/** A node that accepts clients, with the log lines that announce it. */
export interface ReadyNode extends Pick<KafkaNode, 'stop' | 'failed'> {
  readonly readyLines: readonly string[];
}

interface TopologyOptions extends NodeSetup {
  /** Starts the node with its final settings. In ZooKeeper mode, each restart calls it again. */
  readonly start: (properties: Properties) => Promise<KafkaNode>;
}

interface RunningContainer extends Pick<KafkaNode, 'stop' | 'failed'> {
  readonly node: KafkaNode;
  /** The settings with which the node has started. */
  readonly properties: Properties;
}

/**
 * Completes the user's plan and starts the node. Resolves when it is ready for clients. Rejects
 * with an OperatorError if its settings or directories are unusable.
 */
export async function startInTopology(options: TopologyOptions): Promise<RunningContainer> {
  const { zookeeper, userPlan, start, platform } = options;
  if (zookeeper !== undefined) {
    return ZooKeeperBroker.start({ ...options, connect: zookeeper });
  }

  const properties = await prepareKraftNode(userPlan, platform);
  // Some images of ZooKeeper need no variable, so a container without settings plays both roles.
  const mayReplaceZooKeeper = toSettings(userPlan).size === 0 && !options.isKnownBroker;
  const substitute = mayReplaceZooKeeper ? await tryStartSubstitute(platform) : undefined;
  const node = await start(properties).catch(async (error: unknown) => {
    await substitute?.stop();
    throw error;
  });

  return {
    node,
    properties,
    failed: substitute === undefined ? node.failed : Promise.race([node.failed, substitute.failed]),
    async stop(progress) {
      await Promise.all([node.stop(progress), substitute?.stop()]);
    },
  };
}

async function prepareKraftNode(userPlan: NodePlan, platform: Platform): Promise<Properties> {
  const plan = await completeNode(userPlan, platform.log);
  const properties = toSettings(plan);
  if (!hasOtherNodes(plan) && plan.bootstrapServers.length === 0) return properties;

  const initialControllers = platform.variables.KAFKA_INITIAL_CONTROLLERS;
  return prepareClusterNode(properties, initialControllers, platform, localHost);
}

/**
 * Starts the substitute for ZooKeeper, or logs why it cannot. Most containers without settings are
 * only meant as brokers, so they must start even if ZooKeeper's port is in use.
 */
async function tryStartSubstitute(platform: Platform): Promise<ZooKeeperSubstitute | undefined> {
  try {
    // ZooKeeper's AdminServer stays off, because the broker's HTTP port is also 8080.
    const config = { ...readZooKeeperConfig(platform.variables), adminPort: undefined };
    const substitute = await ZooKeeperSubstitute.start(config, platform);
    const { clientPort } = config;
    const line =
      `This container has no settings, so it also replaces ZooKeeper on port ${clientPort}. ` +
      'Set KAFKA_NODE_ID=1 for only a broker, or ZOO_PORT=2181 for only ZooKeeper.';
    printLogLine('info', line);
    return substitute;
  } catch (error) {
    platform.log.warn('this container cannot replace ZooKeeper', { reason: errorMessage(error) });
    return undefined;
  }
}

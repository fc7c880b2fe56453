/** Fills in the required settings that a container leaves unset. */

import { hostname } from 'node:os';
import { isLoopback } from '../../base/addresses';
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
  withSettings,
} from '../../broker/plan/node-plan';
import { nodeDisk } from '../../platform/disk/node-disk';
import type { Logger } from '../../platform/platform';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';
import { isOwnAddress } from './adapt-to-host';
import { dataDir, prepareDataDirs } from './data-dir';
import { readMounts } from './volumes';

/**
 * Also creates the data directories. `hadZooKeeper` is true for the plan of a ZooKeeper-mode
 * broker. Rejects with an OperatorError if the directories cannot be used.
 */
export async function completeNode(
  given: NodePlan,
  log: Logger,
  hadZooKeeper = false,
): Promise<NodePlan> {
  const properties = new Map(toSettings(given));
  const mounts = readMounts();
  if (!properties.has('log.dirs')) properties.set('log.dirs', dataDir(properties, mounts));
  properties.delete('log.dir');
  prepareDataDirs(properties, mounts, log);
  const plan = withAdvertised(planOf(properties, given.topics));
  return hasOtherNodes(plan) ? plan : singleNode(plan, hadZooKeeper, log);
}

function withAdvertised(given: NodePlan): NodePlan {
  const { OTTLA_PUBLISHED_PORT: published, KUBERNETES_SERVICE_HOST } = process.env;
  const plan = published ? withSettings(given, [['ottla.published.ports', published]]) : given;
  if (plan.advertised.length === 0)
    return withDefaults(plan, [['ottla.advertised.listeners.auto', 'true']]);
  // As in Kafka, an empty host means the name of the container. That works in all of its networks,
  // unlike an IP address. But in Kubernetes, only the address of a pod works.
  if (KUBERNETES_SERVICE_HOST !== undefined) return plan;
  return {
    ...plan,
    advertised: plan.advertised.map((at) => ({ ...at, host: at.host || hostname() })),
  };
}

async function singleNode(given: NodePlan, hadZooKeeper: boolean, log: Logger): Promise<NodePlan> {
  const {
    voters: [voter],
    bootstrapServers: [server],
    dirs: [first = ''],
    settings,
  } = given;
  const storedId = () =>
    readMetaProperties(nodeDisk(), settings.get('metadata.log.dir') ?? first)?.nodeId;
  const firstId = voter?.id ?? storedId() ?? (hadZooKeeper ? FIRST_GENERATED_ID : 1);
  // With ZooKeeper, this name meant nothing, so a listener for clients can have it.
  const isTaken = hadZooKeeper && named(given.listeners, 'CONTROLLER') !== undefined;
  const plan = withDefaults(withDefaultListener(given, { host: '', port: 9092 }), [
    ['controller.listener.names', isTaken ? 'OTTLA_CONTROLLER' : 'CONTROLLER'],
  ]);
  if (server !== undefined && voter === undefined && !(await isOwnAddress(server, plan))) {
    return completeSingleNode(plan, { firstId, hasOthers: true });
  }
  // If other containers can reach the controller, more brokers may join.
  const staysAlone =
    isLoopback(voter?.host ?? '') ||
    plan.listeners.every(
      ({ name, host }) => !plan.controllerNames.includes(name) || isLoopback(host),
    );
  const tooHigh = INTERNAL_TOPIC_SETTINGS.filter(
    (name) => staysAlone && Number(settings.get(name)) > 1,
  );
  if (tooHigh.length > 0) {
    log.warn('settings are lowered to 1, because there is only one broker', { settings: tooHigh });
  }
  return completeSingleNode(
    { ...withoutSettings(plan, tooHigh), bootstrapServers: [] },
    { firstId },
  );
}

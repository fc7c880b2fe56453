/**
 * Adapts settings that were written for a container to a node that runs directly on this machine.
 * Here the container's host name does not exist, Docker maps no ports, and volumes are missing.
 */

import { accessSync, constants, existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isLoopback } from '../../base/addresses';
import { splitList } from '../../base/split-list';
import {
  hasOtherNodes,
  type NodePlan,
  toSettings,
  withoutSettings,
} from '../../broker/plan/node-plan';
import { addressesOf, isThisMachine } from '../../platform/network/host-names';
import type { Logger } from '../../platform/platform';
import { type Address, type Endpoint, isWildcardAddress } from '../../settings/listeners';
import { warnOfClosedPorts } from './closed-ports';
import { listensOnPort } from './listeners';

/**
 * Replaces the addresses and drops the directories that cannot work on this machine. The plan of a
 * cluster member stays unchanged, because the other nodes rely on its addresses.
 */
export async function adaptToHost(plan: NodePlan, log: Logger): Promise<NodePlan> {
  await warnOfClosedPorts(plan, log);
  if (hasOtherNodes(plan)) {
    await warnOfUnresolvedControllers(plan, log);
    return plan;
  }

  // At most one controller is named here. If that is the node itself, it has no cluster to join.
  const [controller] = plan.bootstrapServers;
  const isOwnController = controller !== undefined && (await isOwnAddress(controller, plan));
  const bootstrapServers = isOwnController ? [] : plan.bootstrapServers;
  const listeners = await Promise.all(
    plan.listeners.map((listener) => adaptListener(listener, plan, log)),
  );
  return dropUnusableDirs({ ...plan, listeners, bootstrapServers }, log);
}

async function adaptListener(
  { name, host, port }: Endpoint,
  plan: NodePlan,
  log: Logger,
): Promise<Endpoint> {
  const canListen = isWildcardAddress(host) || isLoopback(host) || (await isThisMachine(host));
  // An advertised loopback address has the port that Docker would publish, so clients use that one.
  const publishedEndpoint = plan.advertised.find(
    (endpoint) => endpoint.name === name && isLoopback(endpoint.host),
  );
  const canUsePublishedPort =
    publishedEndpoint !== undefined && !listensOnPort(plan, publishedEndpoint.port);

  const address = {
    host: canListen ? host : 'localhost',
    port: canUsePublishedPort ? publishedEndpoint.port : port,
  };
  if (address.host !== host || address.port !== port) {
    log.info('listener uses a different address than in a container', {
      listener: name,
      ...address,
    });
  }
  return { name, ...address };
}

function dropUnusableDirs(plan: NodePlan, log: Logger): NodePlan {
  const properties = toSettings(plan);
  const unusableSettings: string[] = [];
  for (const setting of ['log.dirs', 'log.dir', 'metadata.log.dir']) {
    const dirs = splitList(properties.get(setting));
    if (dirs.every((dir) => existsSync(dir) || canCreateDir(resolve(dir)))) continue;
    log.warn('setting is ignored, because this user cannot create the directory', {
      setting,
      dirs,
    });
    unusableSettings.push(setting);
  }
  return unusableSettings.length === 0 ? plan : withoutSettings(plan, unusableSettings);
}

/** Whether the address appears to be that of a listener of this node. This may query DNS. */
export async function isOwnAddress({ host, port }: Address, plan: NodePlan): Promise<boolean> {
  if (!listensOnPort(plan, port)) return false;
  const nodeHosts = [...plan.listeners, ...plan.advertised].map((endpoint) => endpoint.host);
  if (nodeHosts.includes(host) || (await isThisMachine(host))) return true;

  // A node that joins a cluster has a name at which the others reach it. If this node has none, a
  // host that does not resolve is taken to be the name of its container.
  const hasOwnHostName = nodeHosts.some((name) => !isWildcardAddress(name) && !isLoopback(name));
  return !hasOwnHostName && (await addressesOf(host)).length === 0;
}

async function warnOfUnresolvedControllers(plan: NodePlan, log: Logger): Promise<void> {
  const hosts = [...plan.voters, ...plan.bootstrapServers].map(({ host }) => host);
  const addresses = await Promise.all(hosts.map(addressesOf));
  const unresolvedHosts = hosts.filter((_host, index) => addresses[index]?.length === 0);
  if (unresolvedHosts.length === 0) return;

  const fix = 'to replace all containers of a cluster on one machine, run `ottla cluster`';
  log.warn('controller host names do not resolve', { hosts: unresolvedHosts, fix });
}

function canCreateDir(dir: string): boolean {
  const parent = dirname(dir);
  if (parent !== dir && !existsSync(parent)) return canCreateDir(parent);
  try {
    accessSync(parent, constants.W_OK);
    return true;
  } catch {
    // Whatever denies the access would also prevent the node from creating the directory.
    return false;
  }
}

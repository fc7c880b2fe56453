/**
 * Adapts settings that were written for a container. Without one, its host name does not exist, no
 * port is published under another number, and its volume is missing.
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

/** Changes only single nodes, because other nodes rely on the addresses of a cluster. */
export async function adaptToHost(given: NodePlan, log: Logger): Promise<NodePlan> {
  await warnOfClosedPorts(given, log);
  if (hasOtherNodes(given)) {
    await warnOfUnknownControllers(given, log);
    return given;
  }
  const [server] = given.bootstrapServers;
  const isOwn = server !== undefined && (await isOwnAddress(server, given));
  let plan: NodePlan = {
    ...given,
    listeners: await adaptedListeners(given, log),
    bootstrapServers: isOwn ? [] : given.bootstrapServers,
  };
  for (const setting of ['log.dirs', 'log.dir', 'metadata.log.dir']) {
    const dirs = splitList(toSettings(given).get(setting));
    if (dirs.every((dir) => existsSync(dir) || canCreate(resolve(dir)))) continue;
    log.warn('setting is ignored, because this user cannot create the directory', {
      setting,
      dirs,
    });
    plan = withoutSettings(plan, [setting]);
  }
  return plan;
}

function adaptedListeners({ listeners, advertised }: NodePlan, log: Logger): Promise<Endpoint[]> {
  const adapted = listeners.map(async ({ name, host, port }) => {
    const canListen = isWildcardAddress(host) || isLoopback(host) || (await isThisMachine(host));
    const published = advertised.find((one) => one.name === name && isLoopback(one.host))?.port;
    const isTaken = listeners.some((other) => other.port === published);
    const to = { host: canListen ? host : 'localhost', port: isTaken ? port : (published ?? port) };
    if (to.host !== host || to.port !== port) {
      log.info('listener uses a different address than in a container', { listener: name, ...to });
    }
    return { name, ...to };
  });
  return Promise.all(adapted);
}

/** Whether the address is that of a listener of this node. */
export async function isOwnAddress({ host, port }: Address, plan: NodePlan): Promise<boolean> {
  if (!plan.listeners.some((listener) => listener.port === port)) return false;
  const named = [...plan.listeners, ...plan.advertised];
  if (named.some((one) => one.host === host) || (await isThisMachine(host))) return true;
  // A node that joins a cluster has a name of its own, at which the others reach it.
  const hasName = named.some((one) => !isWildcardAddress(one.host) && !isLoopback(one.host));
  return !hasName && (await addressesOf(host)).length === 0;
}

async function warnOfUnknownControllers(plan: NodePlan, log: Logger): Promise<void> {
  const hosts = [...plan.voters, ...plan.bootstrapServers].map(({ host }) => host);
  const addresses = await Promise.all(hosts.map(addressesOf));
  const unknown = hosts.filter((_host, index) => addresses[index]?.length === 0);
  if (unknown.length === 0) return;
  const fix = 'to replace all containers of a cluster on one machine, run `ottla cluster`';
  log.warn('controller host names do not resolve', { hosts: unknown, fix });
}

function canCreate(dir: string): boolean {
  const parent = dirname(dir);
  if (parent !== dir && !existsSync(parent)) return canCreate(parent);
  try {
    accessSync(parent, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

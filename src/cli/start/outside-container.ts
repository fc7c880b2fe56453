/**
 * Adapts settings that were written for a container. Without one, its host name does not exist, no
 * port is published under another number, and its volume is missing.
 */
import { accessSync, constants, existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isLoopback } from '../../base/addresses';
import { itemsOf } from '../../base/items-of';
import { warnOfClosedPorts } from '../../image/closed-ports';
import { endpointsOf, hasOtherNodes, setEndpoints } from '../../plan/lists';
import { addressesOf, isThisMachine } from '../../platform/host-names';
import type { Logger } from '../../platform/platform';
import { isWildcardAddress } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';

/** Changes only single nodes, because other nodes rely on the addresses of a cluster. */
export async function outsideContainer(given: Properties, log: Logger): Promise<Properties> {
  await warnOfClosedPorts(given, log);
  if (hasOtherNodes(given)) {
    await warnOfUnknownControllers(given, log);
    return given;
  }
  const properties = new Map(given);
  await adaptListeners(properties, log);
  const [controller] = itemsOf(given.get('controller.quorum.bootstrap.servers'));
  if (controller !== undefined && (await isOwnAddress(controller, given))) {
    properties.delete('controller.quorum.bootstrap.servers');
  }
  for (const setting of ['log.dirs', 'log.dir', 'metadata.log.dir']) {
    const folders = itemsOf(given.get(setting));
    if (folders.every((folder) => existsSync(folder) || canCreate(resolve(folder)))) continue;
    log.warn('setting is ignored, because this user cannot create the folder', {
      setting,
      folders,
    });
    properties.delete(setting);
  }
  return properties;
}

async function adaptListeners(properties: Map<string, string>, log: Logger): Promise<void> {
  const listeners = endpointsOf(properties, 'listeners');
  const advertised = endpointsOf(properties, 'advertised.listeners');
  const adapted = listeners.map(async ({ name, host, port }) => {
    const canListen = isWildcardAddress(host) || isLoopback(host) || (await isThisMachine(host));
    const published = advertised.find((one) => one.name === name && isLoopback(one.host))?.port;
    const isTaken = listeners.some((other) => other.port === published);
    const to = { host: canListen ? host : 'localhost', port: isTaken ? port : (published ?? port) };
    if (to.host !== host || to.port !== port) {
      log.info('listener has another address than in a container', { listener: name, ...to });
    }
    return { name, ...to };
  });
  setEndpoints(properties, 'listeners', await Promise.all(adapted));
}

/** The host in `host:port` or `id@host:port`. */
const hostOf = (address: string): string => address.replace(/^\d+@|[[\]]|:\d+$/g, '');

/** Whether `host:port` is a listener of this node. */
export async function isOwnAddress(address: string, properties: Properties): Promise<boolean> {
  const listeners = endpointsOf(properties, 'listeners');
  if (!listeners.some(({ port }) => address.endsWith(`:${port}`))) return false;
  const host = hostOf(address);
  const named = [...listeners, ...endpointsOf(properties, 'advertised.listeners')];
  if (named.some((one) => one.host === host) || (await isThisMachine(host))) return true;
  // A node that joins a cluster has a name of its own, at which the others reach it.
  const hasName = named.some((one) => !isWildcardAddress(one.host) && !isLoopback(one.host));
  return !hasName && (await addressesOf(host)).length === 0;
}

async function warnOfUnknownControllers(properties: Properties, log: Logger): Promise<void> {
  const hosts = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']
    .flatMap((setting) => itemsOf(properties.get(setting)))
    .map(hostOf);
  const addresses = await Promise.all(hosts.map(addressesOf));
  const unknown = hosts.filter((_host, index) => addresses[index]?.length === 0);
  if (unknown.length === 0) return;
  const fix = 'to replace all containers of a cluster on one machine, run `ottla cluster`';
  log.warn('hosts of controllers do not resolve', { hosts: unknown, fix });
}

function canCreate(folder: string): boolean {
  const parent = dirname(folder);
  if (parent !== folder && !existsSync(parent)) return canCreate(parent);
  try {
    accessSync(parent, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

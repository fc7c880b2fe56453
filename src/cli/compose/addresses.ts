/**
 * Moves the listeners of a container to this machine. Each one gets the port under which Docker
 * would publish it, and none is more exposed than it would be in Docker.
 */

import { isIP } from 'node:net';
import { isLoopback } from '../../base/addresses';
import { withDefaultListener } from '../../broker/plan/complete-plans';
import { interBrokerName, type NodePlan, named } from '../../broker/plan/node-plan';
import { addressesOf, isThisMachine } from '../../platform/network/host-names';
import { type Endpoint, isWildcardAddress } from '../../settings/listeners';
import type { ComposeNode } from './brokers';
import type { Service } from './file';
import { hostBindingsOf, usesHostPort } from './ports';
import { withServiceContext } from './validation';

export interface PlacedNode extends ComposeNode {
  /** The listener for applications on this machine. Undefined for a controller. */
  readonly mainListener: string | undefined;
}

interface Listener extends Endpoint {
  readonly advertised: Endpoint | undefined;
  readonly isForControllers: boolean;
  readonly isForBrokers: boolean;
  /** Undefined if the file does not publish the port. */
  readonly published: { readonly address: string; readonly port: number | undefined } | undefined;
}

/** Names that containers use for the Docker host. */
const DOCKER_HOST =
  /(\.(docker|containers|lima|minikube|orb|rancher-desktop)\.internal|^docker\.for\..*)$/;
/** Usually that of Docker's bridge, or of the machine on which the file was written. */
const PRIVATE_ADDRESS = /^(10|172\.(1[6-9]|2\d|3[01])|192\.168|169\.254)\.[\d.]+$/;

/** A listener whose port is not published and not free gets port 0. Throws OperatorError. */
export async function placeNodes(
  nodes: readonly ComposeNode[],
  services: readonly Service[],
): Promise<PlacedNode[]> {
  const all = nodes.map((node) => ({ node, listeners: listenersOf(node) }));
  const owners = new Map<number, Service>();
  for (const { node, listeners } of all) {
    for (const { port = 0 } of listeners.flatMap(({ published }) => published ?? [])) {
      const owner = owners.get(port);
      withServiceContext(node.service, () => {
        if (port > 0 && owner !== undefined && owner !== node.service)
          throw new Error(`ports has ${port}, which ${owner.name} publishes too.`);
      });
      owners.set(port, node.service);
    }
  }
  const placed: PlacedNode[] = [];
  for (const { node, listeners } of all) {
    const others = services.filter((other) => other !== node.service);
    const portOf = ({ port, advertised, published }: Listener): number => {
      if (published?.port !== undefined) return published.port;
      const isForHost = advertised !== undefined && isLoopback(advertised.host);
      // In a cluster, clients do not expect the container's ports here, and another program may use
      // them.
      const wanted = isForHost ? advertised.port || port : nodes.length === 1 ? port : 0;
      if (owners.has(wanted) || others.some(({ ports }) => usesHostPort(ports, wanted))) return 0;
      owners.set(wanted, node.service);
      return wanted;
    };
    placed.push(await placeNode(node, listeners, portOf, services));
  }
  return placed;
}

function listenersOf({ plan, service }: ComposeNode): Listener[] {
  const controllers = plan.controllerNames.length > 0 ? plan.controllerNames : ['CONTROLLER'];
  return withDefaultListener(plan, { host: '', port: 9092 }).listeners.map((one) => {
    const advertised = named(plan.advertised, one.name);
    const isForOthers = advertised !== undefined && !isLocal(advertised.host, [service]);
    const places = hostBindingsOf(service.ports, one.port);
    const suitable = places.filter(
      ({ address }) => address === '' || isLoopback(address) !== isForOthers,
    );
    return {
      ...one,
      advertised,
      isForControllers: controllers.includes(one.name),
      isForBrokers: one.name === interBrokerName(plan),
      published: suitable.find(({ port }) => port === advertised?.port) ?? suitable[0] ?? places[0],
    };
  });
}

/** Whether the host is this machine, or a container. */
const isLocal = (host: string, services: readonly Service[]): boolean =>
  isWildcardAddress(host) || isLoopback(host) || services.some(({ hosts }) => hosts.includes(host));

async function placeNode(
  node: ComposeNode,
  listeners: readonly Listener[],
  portOf: (listener: Listener) => number,
  services: readonly Service[],
): Promise<PlacedNode> {
  const notes = [...node.notes];
  const main = mainOf(listeners, services);
  const [bound, told]: [Endpoint[], Endpoint[]] = [[], []];
  for (const listener of listeners) {
    const { name, published, advertised } = listener;
    const port = portOf(listener);
    const address = isLoopback(listener.host) ? 'localhost' : (published?.address ?? 'localhost');
    const host = address || (isWildcardAddress(listener.host) ? listener.host : '');
    // Clients of `localhost` may try either loopback address.
    bound.push({ name, port, host: host === '127.0.0.1' || host === '::1' ? 'localhost' : host });
    if (advertised === undefined) continue;
    // Containers can use a second listener under a name that this machine does not know.
    const isNeededHere =
      listener === main ||
      listener.isForBrokers ||
      listener.isForControllers ||
      published === undefined;
    const staysHere =
      isLocal(advertised.host, services) ||
      (isNeededHere && !(await isReachable(advertised.host, isLoopback(host))));
    if (staysHere)
      told.push({ name, port, host: isLoopback(advertised.host) ? advertised.host : 'localhost' });
    else told.push({ ...advertised, port: advertised.port || port });
    if (staysHere && listener === main && !isLocal(advertised.host, services)) {
      notes.push(
        `Clients on this machine cannot reach ${advertised.host}, ` +
          `so the listener ${name} is advertised as localhost.`,
      );
    } else if (!staysHere && isLoopback(host)) {
      notes.push(
        `Only this machine can reach the listener ${name}. ` +
          'For others, publish its port in the file, or use --host.',
      );
    }
  }
  const unmatched = node.plan.advertised.filter(({ name }) => !named(bound, name));
  const plan = { ...node.plan, listeners: bound, advertised: [...told, ...unmatched] };
  return { ...node, plan, notes, mainListener: main?.name };
}

/** A public IP address can belong to a proxy or a router in front of this machine. */
async function isReachable(host: string, listensOnLoopback: boolean): Promise<boolean> {
  if (DOCKER_HOST.test(host) || PRIVATE_ADDRESS.test(host))
    return !listensOnLoopback && isThisMachine(host);
  return isIP(host) !== 0 || (await addressesOf(host)).length > 0;
}

/** The listener that the author of the file most likely intended for this machine. */
function mainOf(
  listeners: readonly Listener[],
  services: readonly Service[],
): Listener | undefined {
  const rank = ({ advertised, published, isForBrokers }: Listener): number =>
    (advertised === undefined ? 0 : 16) +
    (published === undefined ? 0 : 8) +
    (isLoopback(advertised?.host ?? '') ? 4 : 0) +
    (isLocal(advertised?.host ?? '', services) ? 0 : 2) +
    (isForBrokers ? 0 : 1);
  return listeners
    .filter(({ isForControllers }) => !isForControllers)
    .sort((one, other) => rank(other) - rank(one))[0];
}

/**
 * Other machines cannot use a listener that is advertised as `localhost`, so it does not stay open
 * to them, even if Docker published its port.
 */
export function restrictToLoopback(plan: NodePlan): NodePlan {
  const listeners = plan.listeners.map((one) => {
    const host = named(plan.advertised, one.name)?.host ?? 'localhost';
    return isLoopback(host) && !isLoopback(one.host)
      ? { ...one, host: host === '127.0.0.1' ? 'localhost' : host }
      : one;
  });
  return { ...plan, listeners };
}

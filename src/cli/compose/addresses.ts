/**
 * Moves the listeners of a compose file's nodes from their containers to this machine. Each gets
 * the port under which Docker would publish it, and none is more exposed than it would be in
 * Docker.
 */
import { isIP } from 'node:net';
import { ANY_FREE_PORT, isLoopback, isLoopbackName } from '../../base/addresses';
import { withDefaultListener } from '../../broker/plan/complete-plans';
import {
  findPlaintextListener,
  interBrokerName,
  mainListener,
  type NodePlan,
  named,
  prefer,
} from '../../broker/plan/node-plan';
import { addressesOf, isThisMachine } from '../../platform/network/host-names';
import { type Endpoint, isWildcardAddress } from '../../settings/listeners';
import type { ComposeNode } from './brokers';
import type { Service } from './file';
import { findHostBindings, type HostBinding, usesHostPort } from './ports';
import { toServiceError } from './validation';

/** A node whose plan has addresses of this machine instead of the container's. */
export interface PlacedNode extends ComposeNode {
  /** The listener for applications on this machine. Undefined for a controller. */
  readonly mainListener: string | undefined;
  /** The other listeners that are not published under a fixed port. */
  readonly movableListeners: readonly string[];
}

/** A listener with the host and port that it has inside the container. */
interface Listener extends Endpoint {
  /** An advertised port of 0 stands for the listener's own port. */
  readonly advertised: Endpoint | undefined;
  readonly isForControllers: boolean;
  readonly isForBrokers: boolean;
  /** Undefined if the file does not publish the port. */
  readonly published: HostBinding | undefined;
}

/** The state that all nodes of a file share while they get their addresses. */
interface Placement {
  readonly services: readonly Service[];
  readonly isSingleNode: boolean;
  readonly prefersPlaintext: boolean;
  /** The ports of this machine that listeners have taken so far. */
  readonly takenPorts: Set<number>;
}

/** Kafka's default: port 9092 on all interfaces. */
const DEFAULT_LISTENER = { host: '', port: 9092 };
/** Matches the names that containers use for the Docker host. */
const DOCKER_HOST =
  /(\.(docker|containers|lima|minikube|orb|rancher-desktop)\.internal|^docker\.for\..*)$/;
/** Such an address usually belongs to Docker's bridge, or to the machine of the file's author. */
const PRIVATE_ADDRESS = /^(10|172\.(1[6-9]|2\d|3[01])|192\.168|169\.254)\.[\d.]+$/;

/**
 * Gives the listeners of all nodes their addresses on this machine. A listener whose port is
 * neither published nor available gets port 0. Throws an OperatorError if two nodes publish the
 * same port.
 */
export async function placeNodes(
  nodes: readonly ComposeNode[],
  services: readonly Service[],
  prefersPlaintext: boolean,
): Promise<PlacedNode[]> {
  const takenPorts = collectPublishedPorts(nodes);
  const placement = { services, isSingleNode: nodes.length === 1, prefersPlaintext, takenPorts };
  const placedNodes: PlacedNode[] = [];
  // The nodes go one by one, so that the earlier one gets a port that two of them prefer.
  for (const node of nodes) placedNodes.push(await placeNode(node, placement));
  return placedNodes;
}

/**
 * Binds each listener that is advertised as `localhost` to loopback, even if Docker would publish
 * its port. Other machines could not use it anyway. `staysOpen` exempts listeners by name.
 */
export function restrictToLoopback(
  plan: NodePlan,
  staysOpen?: (name: string) => boolean,
): NodePlan {
  const listeners = plan.listeners.map((listener) => {
    if (staysOpen?.(listener.name)) return listener;
    const advertisedHost = named(plan.advertised, listener.name)?.host ?? 'localhost';
    if (!isLoopbackName(advertisedHost) || isLoopback(listener.host)) return listener;
    // Binding `localhost` also serves the clients that try the IPv6 loopback address.
    const isOtherAddress = isIP(advertisedHost) !== 0 && advertisedHost !== '127.0.0.1';
    return { ...listener, host: isOtherAddress ? advertisedHost : 'localhost' };
  });
  return { ...plan, listeners };
}

function collectPublishedPorts(nodes: readonly ComposeNode[]): Set<number> {
  const ownerByPort = new Map<number, Service>();
  for (const node of nodes) {
    for (const { published } of describeListeners(node)) {
      const port = published?.port ?? ANY_FREE_PORT;
      if (port === ANY_FREE_PORT) continue;

      const owner = ownerByPort.get(port);
      if (owner !== undefined && owner !== node.service) {
        const conflict = new Error(`ports has ${port}, which ${owner.name} publishes too.`);
        throw toServiceError(node.service, conflict);
      }
      ownerByPort.set(port, node.service);
    }
  }
  return new Set(ownerByPort.keys());
}

function describeListeners({ plan, service }: ComposeNode): Listener[] {
  const controllerNames = plan.controllerNames.length > 0 ? plan.controllerNames : ['CONTROLLER'];
  return withDefaultListener(plan, DEFAULT_LISTENER).listeners.map((endpoint) => {
    const advertised = named(plan.advertised, endpoint.name);
    return {
      ...endpoint,
      advertised,
      isForControllers: controllerNames.includes(endpoint.name),
      isForBrokers: endpoint.name === interBrokerName(plan),
      published: chooseBinding(service, endpoint.port, advertised),
    };
  });
}

/** A file can publish a port several times. This prefers the advertised binding. */
function chooseBinding(
  service: Service,
  containerPort: number,
  advertised: Endpoint | undefined,
): HostBinding | undefined {
  const isForLocalClients =
    advertised === undefined || isMachineOrContainer(advertised.host, [service]);
  const bindings = findHostBindings(service.ports, containerPort);
  // Local clients need a loopback binding, and others an external one. An empty address is both.
  const suitableBindings = bindings.filter(
    ({ address }) => address === '' || isLoopback(address) === isForLocalClients,
  );
  const exactBinding = suitableBindings.find(({ port }) => port === advertised?.port);
  return exactBinding ?? suitableBindings[0] ?? bindings[0];
}

async function placeNode(node: ComposeNode, placement: Placement): Promise<PlacedNode> {
  const listeners = describeListeners(node);
  const main = chooseMainListener(listeners, node.plan, placement);
  const boundEndpoints: Endpoint[] = [];
  const advertisedEndpoints: Endpoint[] = [];
  const notes = [...node.notes];

  for (const listener of listeners) {
    const host = chooseBindHost(listener);
    const port = takePort(listener, node.service, placement);
    const bound = { name: listener.name, port, host };
    boundEndpoints.push(bound);

    const isMain = listener === main;
    const { endpoint, note } = await chooseAdvertisedEndpoint(
      listener,
      { bound, isMain },
      placement.services,
    );
    if (endpoint !== undefined) advertisedEndpoints.push(endpoint);
    if (note !== undefined) notes.push(note);
  }

  // An advertised name without a listener has no port to move, so it stays as the file has it.
  const unboundEndpoints = node.plan.advertised.filter(({ name }) => !named(boundEndpoints, name));
  const advertised = [...advertisedEndpoints, ...unboundEndpoints];
  const plan = { ...node.plan, listeners: boundEndpoints, advertised };
  const movableListeners = listeners
    .filter((listener) => listener !== main && listener.published?.port === undefined)
    .map(({ name }) => name);
  return { ...node, plan, notes, mainListener: main?.name, movableListeners };
}

/** Returns the listener that the author of the file most likely intended for this machine. */
function chooseMainListener(
  listeners: readonly Listener[],
  plan: NodePlan,
  { services, prefersPlaintext }: Placement,
): Listener | undefined {
  const clients = listeners.filter(({ isForControllers }) => !isForControllers);
  const isPublished = ({ published }: Listener) => published !== undefined;
  const plaintextListener = findPlaintextListener(clients.filter(isPublished), plan);
  if (prefersPlaintext && plaintextListener?.advertised !== undefined) return plaintextListener;

  let candidates = prefer(clients, ({ advertised }) => advertised !== undefined);
  candidates = prefer(candidates, isPublished);
  candidates = prefer(candidates, ({ advertised }) => {
    const host = advertised?.host ?? '';
    return isLoopback(host) || !isMachineOrContainer(host, services);
  });
  return mainListener(candidates, plan.advertised, interBrokerName(plan));
}

/** Returns the host to listen on. An empty one means all interfaces. */
function chooseBindHost({ host, published }: Listener): string {
  if (isLoopback(host) || published === undefined) return 'localhost';
  // Clients of `localhost` may try either loopback address.
  if (published.address === '127.0.0.1' || published.address === '::1') return 'localhost';
  if (published.address !== '') return published.address;
  // Docker would publish on all interfaces. A specific host exists only in the container.
  return isWildcardAddress(host) ? host : '';
}

/** Returns the published port, or else reserves the preferred one if it is still available. */
function takePort(listener: Listener, service: Service, placement: Placement): number {
  if (listener.published?.port !== undefined) return listener.published.port;

  const { services, takenPorts } = placement;
  const port = choosePreferredPort(listener, placement);
  const isPublishedElsewhere = services.some(
    (other) => other !== service && usesHostPort(other.ports, port),
  );
  if (takenPorts.has(port) || isPublishedElsewhere) return ANY_FREE_PORT;
  takenPorts.add(port);
  return port;
}

function choosePreferredPort({ port, advertised }: Listener, { isSingleNode }: Placement): number {
  if (advertised !== undefined && isLoopback(advertised.host)) return advertised.port || port;
  // The clients of a cluster do not expect the container's ports on this machine, and another
  // program may use them.
  return isSingleNode ? port : ANY_FREE_PORT;
}

/** Chooses the address that a listener advertises, with a note if it may surprise the user. */
async function chooseAdvertisedEndpoint(
  listener: Listener,
  { bound, isMain }: { bound: Endpoint; isMain: boolean },
  services: readonly Service[],
): Promise<{ endpoint?: Endpoint; note?: string }> {
  const { name, advertised, published, isForBrokers, isForControllers } = listener;
  if (advertised === undefined) return {};
  if (isLoopback(advertised.host)) return { endpoint: { ...bound, host: advertised.host } };
  const localEndpoint = { ...bound, host: 'localhost' };
  if (isMachineOrContainer(advertised.host, services)) return { endpoint: localEndpoint };

  // Only a listener that is used on this machine must be reachable from it. The others may serve
  // containers, under a name that this machine does not know.
  const isUsedLocally = isMain || isForBrokers || isForControllers || published === undefined;
  if (isUsedLocally && !(await seemsReachable(advertised.host, bound.host))) {
    if (!isMain) return { endpoint: localEndpoint };
    const note =
      `Clients on this machine cannot reach ${advertised.host}, ` +
      `so the listener ${name} is advertised as localhost.`;
    return { endpoint: localEndpoint, note };
  }

  const endpoint = { ...advertised, port: advertised.port || bound.port };
  if (!isLoopback(bound.host)) return { endpoint };
  const note =
    `Only this machine can reach the listener ${name}. ` +
    'For others, publish its port in the file, or use --host.';
  return { endpoint, note };
}

/** Whether the host is this machine, or the container of one of the services. */
function isMachineOrContainer(host: string, services: readonly Service[]): boolean {
  if (isWildcardAddress(host) || isLoopback(host)) return true;
  return services.some(({ hosts }) => hosts.includes(host));
}

/** Guesses, without connecting, whether clients on this machine can use the advertised host. */
async function seemsReachable(advertisedHost: string, boundHost: string): Promise<boolean> {
  if (DOCKER_HOST.test(advertisedHost) || PRIVATE_ADDRESS.test(advertisedHost)) {
    return !isLoopback(boundHost) && isThisMachine(advertisedHost);
  }
  // A public IP address can belong to a proxy or a router in front of this machine.
  if (isIP(advertisedHost) !== 0) return true;
  const addresses = await addressesOf(advertisedHost);
  return addresses.length > 0;
}

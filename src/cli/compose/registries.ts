/** Assigns the schema registries of a file to its brokers, which serve them on published ports. */
import { isLoopback } from '../../base/addresses';
import { SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { splitList } from '../../base/split-list';
import { isBroker, withoutSettings, withSettings } from '../../broker/plan/node-plan';
import { REGISTRY_COMPATIBILITY, REGISTRY_HOST, REGISTRY_PORT } from '../../settings/http-port';
import { registryService } from '../container/registry/settings';
import type { PlacedNode } from './addresses';
import { clustersOf, runsRegistry } from './brokers';
import type { Service } from './file';
import { hostBindingsOf } from './ports';

type Pairs = [setting: string, value: string][];

/** A registry that no broker can serve gets a note, because the brokers work without it. */
export function placeRegistries(nodes: readonly PlacedNode[], services: readonly Service[]) {
  const hosted = new Map<PlacedNode, Pairs>();
  const notes = services.filter(runsRegistry).map((service) => {
    try {
      return { service, notes: assign(service, nodes, hosted) };
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      return { service, notes: [`This registry is not served. ${error.message}`] };
    }
  });
  const placed = nodes.map((node) => {
    const isAskedFor = node.plan.settings.has(REGISTRY_PORT);
    const own = published(node.service, node.registryPorts, isAskedFor);
    const plan = withoutSettings(node.plan, [REGISTRY_PORT, REGISTRY_HOST]);
    return { ...node, plan: withSettings(plan, hosted.get(node) ?? own) };
  });
  return { nodes: placed, notes };
}

/** Records in `hosted` which broker serves the registry. Returns notes. Throws OperatorError. */
function assign(service: Service, nodes: readonly PlacedNode[], hosted: Map<PlacedNode, Pairs>) {
  const { listeners, client, topic, compatibility, notes } = registryService(service.variables);
  const servers = client.get('bootstrap.servers') ?? client.get('connection.url') ?? '';
  const hosts = splitList(servers).map((server) => server.replace(/^\w+:\/\/|:\d+/g, ''));
  const isNamed = ({ service: broker, peers, plan }: PlacedNode): boolean =>
    [...broker.hosts, ...peers, ...plan.advertised.map(({ host }) => host)].some((name) =>
      hosts.some((host) => host === name && (!isLoopback(host) || service.isOnHostNetwork)),
    );
  const cluster = clustersOf(nodes).find((members) => members.some(isNamed)) ?? [];
  const broker = cluster.find(({ plan }) => isBroker(plan));
  if (broker === undefined) throw new OperatorError(`No broker of the file is at ${servers}.`);
  if (hosted.has(broker)) throw new OperatorError('The cluster already has a registry.');
  const ports = listeners.map(({ port }) => port);
  const level: Pairs = compatibility === undefined ? [] : [[REGISTRY_COMPATIBILITY, compatibility]];
  hosted.set(broker, [...published(service, ports, true), ...level]);
  const hasOtherTopic = topic !== undefined && topic !== SCHEMAS_TOPIC;
  return [...notes, ...(hasOtherTopic ? [`Schemas are in _schemas, not in ${topic}.`] : [])];
}

/** The first port that the file publishes. Without one, a requested registry gets a free port. */
function published(service: Service, ports: readonly number[], isWanted: boolean): Pairs {
  const [place] = ports.flatMap((port) => hostBindingsOf(service.ports, port));
  if (place === undefined && !isWanted) return [];
  // It may have no authentication, so only a file that names an address opens it to other machines.
  const host: Pairs = place?.address ? [[REGISTRY_HOST, place.address]] : [];
  return [[REGISTRY_PORT, String(place?.port ?? 0)], ...host];
}

/**
 * Replaces the schema registries of a compose file with the one that is built into ottla. A broker
 * of the registry's cluster serves it, on the port that Docker would publish.
 */
import { ANY_FREE_PORT, isLoopback } from '../../base/addresses';
import { SCHEMAS_TOPIC } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { splitList } from '../../base/split-list';
import { isBroker, withoutSettings, withSettings } from '../../broker/plan/node-plan';
import { REGISTRY_COMPATIBILITY, REGISTRY_HOST, REGISTRY_PORT } from '../../settings/http-port';
import { readRegistryService } from '../container/registry/settings';
import type { PlacedNode } from './addresses';
import { groupIntoClusters, runsRegistry } from './brokers';
import type { Service } from './file';
import { findHostBindings, type HostBinding } from './ports';

type RegistrySettings = Map<string, string>;

export interface ServiceNotes {
  readonly service: Service;
  readonly notes: readonly string[];
}

/** Matches what surrounds the host in `PLAINTEXT://kafka:9092`. */
const PROTOCOL_OR_PORT = /^\w+:\/\/|:\d+/g;

/**
 * Returns the nodes with the settings of the registries that they serve. A registry that no broker
 * can serve causes only a note, because the brokers work without it.
 */
export function placeRegistries(
  nodes: readonly PlacedNode[],
  services: readonly Service[],
): { nodes: PlacedNode[]; registryNotes: ServiceNotes[] } {
  const settingsByBroker = new Map<PlacedNode, RegistrySettings>();
  const registryNotes: ServiceNotes[] = [];
  for (const service of services.filter(runsRegistry)) {
    try {
      const { broker, settings, notes } = planRegistry(service, nodes);
      if (settingsByBroker.has(broker)) {
        throw new OperatorError('The cluster already has a registry.');
      }
      settingsByBroker.set(broker, settings);
      registryNotes.push({ service, notes });
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      registryNotes.push({ service, notes: [`This registry is not served. ${error.message}`] });
    }
  }

  const configuredNodes = nodes.map((node) => {
    const settings = settingsByBroker.get(node) ?? planBuiltInRegistry(node);
    const plan = withoutSettings(node.plan, [REGISTRY_PORT, REGISTRY_HOST]);
    return { ...node, plan: withSettings(plan, settings) };
  });
  return { nodes: configuredNodes, registryNotes };
}

/** Chooses the broker that replaces a registry's service. Throws an OperatorError if none can. */
function planRegistry(
  service: Service,
  nodes: readonly PlacedNode[],
): { broker: PlacedNode; settings: RegistrySettings; notes: string[] } {
  const registry = readRegistryService(service.variables);
  const { clientSettings, listeners, compatibility, topic } = registry;
  const servers = clientSettings.get('bootstrap.servers') ?? clientSettings.get('connection.url');
  invariant(servers !== undefined, 'validated settings name the brokers or ZooKeeper');
  const broker = findBroker(service, servers, nodes);
  if (broker === undefined) throw new OperatorError(`No broker of the file is at ${servers}.`);

  const ports = listeners.map(({ port }) => port);
  const settings = toAddressSettings(findFirstBinding(service, ports));
  if (compatibility !== undefined) settings.set(REGISTRY_COMPATIBILITY, compatibility);

  const notes = [...registry.notes];
  if (topic !== undefined && topic !== SCHEMAS_TOPIC) {
    notes.push(`Schemas are in ${SCHEMAS_TOPIC}, not in ${topic}.`);
  }
  return { broker, settings, notes };
}

/** Returns the first broker of the cluster that the registry would reach at `servers`. */
function findBroker(
  registry: Service,
  servers: string,
  nodes: readonly PlacedNode[],
): PlacedNode | undefined {
  // A loopback address leads to another container only on the host's network.
  const serverHosts = splitList(servers)
    .map((server) => server.replace(PROTOCOL_OR_PORT, ''))
    .filter((host) => !isLoopback(host) || registry.isOnHostNetwork);
  const isAddressed = ({ service, peers, plan }: PlacedNode): boolean => {
    const nodeHosts = [...service.hosts, ...peers, ...plan.advertised.map(({ host }) => host)];
    return nodeHosts.some((host) => serverHosts.includes(host));
  };

  const cluster = groupIntoClusters(nodes).find((members) => members.some(isAddressed));
  return cluster?.find(({ plan }) => isBroker(plan));
}

/** A registry in the broker's own container runs if the file publishes its port or asks for it. */
function planBuiltInRegistry({ service, registryPorts, plan }: PlacedNode): RegistrySettings {
  const binding = findFirstBinding(service, registryPorts);
  if (binding === undefined && !plan.settings.has(REGISTRY_PORT)) return new Map();
  return toAddressSettings(binding);
}

/** The settings have room for one address, so further published ports stay closed. */
function findFirstBinding(service: Service, ports: readonly number[]): HostBinding | undefined {
  return ports.flatMap((port) => findHostBindings(service.ports, port))[0];
}

function toAddressSettings(binding: HostBinding | undefined): RegistrySettings {
  const settings: RegistrySettings = new Map([
    [REGISTRY_PORT, String(binding?.port ?? ANY_FREE_PORT)],
  ]);
  // A registry may have no authentication, so only an explicit address opens it to other machines.
  if (binding?.address) settings.set(REGISTRY_HOST, binding.address);
  return settings;
}

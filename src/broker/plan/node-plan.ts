/** A node as typed data, from the moment its sources are read until it starts. */
import { isLoopback } from '../../base/addresses';
import { splitList } from '../../base/split-list';
import {
  type ControllerAddress,
  type Endpoint,
  hostAndPort,
  parseController,
  parseEndpoint,
  parseProtocol,
  SECURITY_PROTOCOLS,
} from '../../settings/listeners';
import { merge } from '../../settings/merge';
import type { Properties } from '../../settings/settings';

/** A topic to create when the node has started. */
export interface PlannedTopic {
  readonly topic: string;
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly settings?: Readonly<Record<string, string>>;
  readonly ifNotExists?: boolean;
}

/**
 * An empty list means that the value is not specified yet. Names of listeners are in upper case.
 * The parts are checked for consistency only at startup.
 */
export interface NodePlan {
  readonly roles: readonly string[];
  readonly listeners: readonly Endpoint[];
  readonly advertised: readonly Endpoint[];
  /** If a listener is here twice, the first entry counts. */
  readonly protocols: readonly { readonly name: string; readonly protocol: string }[];
  /** The listeners of the controllers. Nodes connect to the first one. */
  readonly controllerNames: readonly string[];
  /** The controllers of a static quorum. */
  readonly voters: readonly ControllerAddress[];
  /** Controllers of a dynamic quorum (KIP-853). */
  readonly bootstrapServers: readonly ControllerAddress[];
  readonly dirs: readonly string[];
  readonly topics: readonly PlannedTopic[];
  /** All other settings. */
  readonly settings: Properties;
}

/** Throws an OperatorError if an address has the wrong form. */
export function planOf(properties: Properties, topics: NodePlan['topics'] = []): NodePlan {
  const settings = new Map(properties);
  const take = <Item>(setting: string, parse: (setting: string, text: string) => Item): Item[] => {
    const items = splitList(settings.get(setting));
    // A setting without a value stays, because for the node it is not the same as a missing one.
    if (items.length > 0) settings.delete(setting);
    return items.map((text) => parse(setting, text));
  };
  return {
    roles: take('process.roles', (_, text) => text),
    listeners: take('listeners', parseEndpoint),
    advertised: take('advertised.listeners', parseEndpoint),
    protocols: take('listener.security.protocol.map', (_, text) => parseProtocol(text)),
    controllerNames: take('controller.listener.names', (_, text) => text.toUpperCase()),
    voters: take('controller.quorum.voters', parseController),
    bootstrapServers: take('controller.quorum.bootstrap.servers', parseController),
    dirs: take('log.dirs', (_, text) => text),
    topics,
    settings,
  };
}

/** The properties with which the node starts. They do not include the topics. */
export function toSettings(plan: NodePlan): Properties {
  const endpoint = (listener: Endpoint) => `${listener.name}://${hostAndPort(listener)}`;
  const controller = (address: ControllerAddress) =>
    `${address.id === undefined ? '' : `${address.id}@`}${hostAndPort(address)}`;
  const lists = Object.entries({
    'process.roles': plan.roles,
    listeners: plan.listeners.map(endpoint),
    'advertised.listeners': plan.advertised.map(endpoint),
    'listener.security.protocol.map': plan.protocols.map((p) => `${p.name}:${p.protocol}`),
    'controller.listener.names': plan.controllerNames,
    'controller.quorum.voters': plan.voters.map(controller),
    'controller.quorum.bootstrap.servers': plan.bootstrapServers.map(controller),
    'log.dirs': plan.dirs,
  });
  const properties = new Map(plan.settings);
  for (const [setting, items] of lists) if (items.length > 0) properties.set(setting, items.join());
  return properties;
}

type Pairs = Iterable<readonly [setting: string, value: string]>;

/** The settings override those of the plan. Throws like `planOf`. */
export const withSettings = (plan: NodePlan, settings: Pairs): NodePlan =>
  planOf(merge(toSettings(plan), new Map(settings)), plan.topics);

/** The plan overrides the defaults. */
export const withDefaults = (plan: NodePlan, defaults: Pairs): NodePlan =>
  planOf(merge(new Map(defaults), toSettings(plan)), plan.topics);

export const withoutSettings = (plan: NodePlan, names: readonly string[]): NodePlan =>
  planOf(new Map([...toSettings(plan)].filter(([name]) => !names.includes(name))), plan.topics);

/** As the user wrote it. Undefined if it is not specified. */
export const idOf = ({ settings }: NodePlan): string | undefined =>
  (settings.get('node.id') ?? settings.get('broker.id'))?.trim();

/** A node without roles becomes a broker. */
export const isBroker = ({ roles }: NodePlan): boolean =>
  roles.length === 0 || roles.includes('broker');

export const isController = ({ roles }: NodePlan): boolean => roles.includes('controller');

/** Whether the node has only one of the two roles, or there are several controllers. */
export const hasOtherNodes = ({ roles, voters, bootstrapServers }: NodePlan): boolean =>
  roles.length === 1 || voters.length > 1 || bootstrapServers.length > 1;

export const named = <Item extends { readonly name: string }>(
  items: readonly Item[],
  name: string | undefined,
): Item | undefined => items.find((item) => item.name === name);

export const clientListeners = ({ listeners, controllerNames }: NodePlan): Endpoint[] =>
  listeners.filter(({ name }) => !controllerNames.includes(name));

/** The listeners of this node, and those of the controllers to which it connects. */
export const listenerNames = ({ listeners, controllerNames }: NodePlan): string[] => [
  ...listeners.map(({ name }) => name),
  ...controllerNames,
];

/** The name of the listener that brokers use among themselves. */
export const interBrokerName = ({ settings }: NodePlan): string =>
  (settings.get('inter.broker.listener.name') ?? settings.get('security.inter.broker.protocol'))
    ?.trim()
    .toUpperCase() ?? 'PLAINTEXT';

/** Undefined if the plan does not specify it, and the listener is not named after a protocol. */
export const protocolOf = ({ protocols }: NodePlan, listener: string): string | undefined =>
  named(protocols, listener)?.protocol ?? SECURITY_PROTOCOLS.find((name) => name === listener);

export const hasTlsListener = (plan: NodePlan): boolean =>
  listenerNames(plan).some((name) => protocolOf(plan, name)?.includes('SSL'));

/** Gives a listener a protocol. If no protocols were specified, Kafka's default ones stay. */
export function withProtocol(plan: NodePlan, name: string, protocol: string): NodePlan {
  const usual = SECURITY_PROTOCOLS.map((name) => ({ name, protocol: name }));
  const others = plan.protocols.length > 0 ? plan.protocols : usual;
  return { ...plan, protocols: [...others.filter((p) => p.name !== name), { name, protocol }] };
}

/**
 * The listener for applications on the host; undefined if `clients` is empty. Setups with
 * containers have one listener for the host, and one for brokers and containers.
 */
export function mainListener<Listener extends Endpoint>(
  clients: readonly Listener[],
  advertised: readonly Endpoint[],
  interBrokerName: string,
): Listener | undefined {
  const candidates = prefer(clients, ({ name }) => isLoopback(named(advertised, name)?.host ?? ''));
  return prefer(candidates, ({ name }) => name !== interBrokerName)[0];
}

/** The main listener among those that are advertised on loopback, and need no login or TLS. */
export function findPlaintextListener<Listener extends Endpoint>(
  clients: readonly Listener[],
  plan: NodePlan,
): Listener | undefined {
  const advertised = plan.advertised.length > 0 ? plan.advertised : plan.listeners;
  const candidates = clients
    .filter(({ name }) => isLoopback(named(advertised, name)?.host ?? ''))
    .filter(({ name }) => protocolOf(plan, name) === 'PLAINTEXT');
  return mainListener(candidates, advertised, interBrokerName(plan));
}

/** Returns the items that match, or all of them if none does. */
export function prefer<Item>(items: readonly Item[], matches: (item: Item) => boolean) {
  return items.some(matches) ? items.filter(matches) : items;
}

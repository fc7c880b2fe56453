/** Parses and validates the settings `listeners` and `advertised.listeners`. */
import { isLoopback } from '../base/addresses';
import { OperatorError } from '../base/operator-error';
import type { Settings } from './settings';

/** Requests and metadata records contain the index in this list as `securityProtocol`. */
export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number];

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** All names and addresses of the loopback interface count as one. */
export const isSameAddress = (first: Address, second: Address): boolean =>
  first.port === second.port &&
  (first.host === second.host || (isLoopback(first.host) && isLoopback(second.host)));

/** A listener name with a host and port. An empty host means all network interfaces. */
export interface Endpoint extends Address {
  readonly name: string;
}

export interface ListenerConfig extends Endpoint {
  readonly protocol: SecurityProtocol;
  readonly isForControllers: boolean;
  /** False if `advertised.listeners` is set and does not contain this listener. */
  readonly isAdvertised: boolean;
  /** The address that clients connect to. Port 0 means the port on which the listener opens. */
  readonly advertised: Endpoint;
}

/** A controller in `controller.quorum.voters`, or without an id among the bootstrap servers. */
export interface ControllerAddress extends Address {
  readonly id?: number;
}

const ENDPOINT = /^([\w-]+):\/\/(?:\[([\da-f:.%]+)\]|([^\s:/[\]]*|[\da-f:]+)):(\d{1,5})$/i;
const CONTROLLER = /^(?:(\d+)@)?(?:[\w-]+:\/\/)?(?:\[([^\]]+)\]|([^:]*)):(\d+)$/;

/**
 * The listeners of a node. `localHost` returns the host that is advertised for a listener on all
 * network interfaces, if `advertised.listeners` is not set.
 */
export function readListeners(settings: Settings, localHost: () => string): ListenerConfig[] {
  const endpoints = settings.get('listeners').map((text) => parseEndpoint('listeners', text));
  rejectDuplicates(endpoints);
  const controllerNames = settings.get('controller.listener.names');
  checkRoles(settings, endpoints, controllerNames);
  const advertised = advertisedEndpoints(settings);
  for (const name of advertised.keys()) {
    if (!endpoints.some((endpoint) => endpoint.name === name)) {
      throw new OperatorError(
        `advertised.listeners contains ${name}, but listeners does not: add it there too.`,
      );
    }
  }
  const isAdvertised = (name: string): boolean =>
    controllerNames.includes(name) ||
    !settings.isSet('advertised.listeners') ||
    advertised.has(name);
  const plans = endpoints.map((endpoint) => ({
    ...endpoint,
    protocol: securityProtocolOf(settings, endpoint.name),
    isForControllers: controllerNames.includes(endpoint.name),
    isAdvertised: isAdvertised(endpoint.name),
    advertised: derive(advertised.get(endpoint.name) ?? endpoint, localHost),
  }));
  checkBrokerListener(
    settings,
    endpoints.filter(({ name }) => isAdvertised(name)),
    controllerNames,
  );
  return plans;
}

/** Parses `NAME://host:port`. As in Kafka, an IPv6 address needs no brackets. */
export function parseEndpoint(setting: string, text: string): Endpoint {
  const match = ENDPOINT.exec(text.trim());
  const port = Number(match?.[4]);
  if (match === null || port > 65_535) {
    throw new OperatorError(
      `${setting} contains '${text}': use NAME://host:port, like PLAINTEXT://localhost:9092.`,
    );
  }
  return { name: (match[1] ?? '').toUpperCase(), host: match[2] ?? match[3] ?? '', port };
}

/** Parses `[id@]host:port`. Like Kafka, it ignores a `NAME://` before the host. */
export function parseController(setting: string, text: string): ControllerAddress {
  const [, id, ipv6, host = ipv6, port] = CONTROLLER.exec(text.trim()) ?? [];
  if (host === undefined) throw invalidControllerError(setting, text);
  return { ...(id !== undefined && { id: Number(id) }), host, port: Number(port) };
}

export const invalidControllerError = (setting: string, text: string): OperatorError =>
  new OperatorError(
    `${setting} has '${text}': write ${setting.endsWith('voters') ? 'id@' : ''}host:port.`,
  );

/**
 * Reads `ottla.published.ports`: for a port in the container, its number on the host. An item is
 * written as for `docker run -p`. Throws an OperatorError.
 */
export function publishedPorts(settings: Settings): ReadonlyMap<number, number> {
  const items = settings.get('ottla.published.ports');
  const ports = settings
    .get('listeners')
    .map((text) => parseEndpoint('listeners', text))
    .filter(({ name }) => !settings.get('controller.listener.names').includes(name))
    .map(({ port }) => port);
  const usualPort = ports.length === 1 ? ports[0] : 9092;
  return new Map(
    items.map((item) => {
      const [, onHost, inside = usualPort] = /^(\d+)(?::(\d+))?$/.exec(item) ?? [];
      if (Number(onHost) >= 1 && Number(onHost) <= 65_535 && ports.includes(Number(inside))) {
        return [Number(inside), Number(onHost)];
      }
      throw new OperatorError(
        `ottla.published.ports (OTTLA_PUBLISHED_PORT) contains '${item}': use the port on the ` +
          `host and the port of a listener, like 19092:${ports[0] ?? 9092}.`,
      );
    }),
  );
}

/** Puts an IPv6 address in brackets, so that a port can follow. */
const bracketIpv6 = (host: string): string => (host.includes(':') ? `[${host}]` : host);

/** For example `localhost:9092` or `[::1]:9092`. */
export const hostAndPort = ({ host, port }: Address): string => `${bracketIpv6(host)}:${port}`;

/** The addresses that clients connect to. */
export const advertisedAddresses = (listeners: readonly ListenerConfig[]): string[] =>
  listeners
    .filter(({ isAdvertised }) => isAdvertised)
    .map(({ advertised }) => hostAndPort(advertised));

/** Whether the host means all network interfaces: it is empty, `0.0.0.0`, `::` or the like. */
export const isWildcardAddress = (host: string): boolean => /^[0.:]*$/.test(host);

function derive(endpoint: Endpoint, localHost: () => string): Endpoint {
  return isWildcardAddress(endpoint.host) ? { ...endpoint, host: localHost() } : endpoint;
}

function advertisedEndpoints(settings: Settings): ReadonlyMap<string, Endpoint> {
  const entries = settings.get('advertised.listeners') ?? [];
  const endpoints = entries.map((text) => parseEndpoint('advertised.listeners', text));
  for (const { host } of endpoints) {
    // As in Kafka, an empty host means this machine.
    if (host !== '' && isWildcardAddress(host)) {
      throw new OperatorError(
        'advertised.listeners must contain a host that clients can reach, not 0.0.0.0 or ::.',
      );
    }
  }
  return new Map(endpoints.map((endpoint) => [endpoint.name, endpoint]));
}

function rejectDuplicates(endpoints: readonly Endpoint[]): void {
  const names = endpoints.map((endpoint) => endpoint.name);
  if (new Set(names).size < names.length) {
    throw new OperatorError('listeners contains a name twice: each listener needs its own name.');
  }
  const ports = endpoints.filter((endpoint) => endpoint.port > 0).map((endpoint) => endpoint.port);
  if (new Set(ports).size < ports.length) {
    throw new OperatorError('listeners contains a port twice: each listener needs its own port.');
  }
}

function checkRoles(
  settings: Settings,
  endpoints: readonly Endpoint[],
  controllerNames: readonly string[],
): void {
  if (controllerNames.length === 0) {
    throw new OperatorError(
      'controller.listener.names is empty: set it to the listener for controllers.',
    );
  }
  const hasControllers = endpoints.some((endpoint) => controllerNames.includes(endpoint.name));
  if (settings.hasRole('controller') && !hasControllers) {
    throw new OperatorError(
      'process.roles contains controller: add one of controller.listener.names to listeners.',
    );
  }
  if (!settings.hasRole('controller') && hasControllers) {
    throw new OperatorError(
      'process.roles does not contain controller: remove the controller listener from listeners.',
    );
  }
  const hasBroker = endpoints.some((endpoint) => !controllerNames.includes(endpoint.name));
  if (settings.hasRole('broker') && !hasBroker) {
    throw new OperatorError(
      'process.roles contains broker: add a listener for clients to listeners.',
    );
  }
}

/** The name of the listener that brokers use among themselves. */
export function interBrokerListenerName(settings: Settings): string {
  const named = settings.get('inter.broker.listener.name');
  return (named ?? settings.get('security.inter.broker.protocol')).toUpperCase();
}

function checkBrokerListener(
  settings: Settings,
  endpoints: readonly Endpoint[],
  controllerNames: readonly string[],
): void {
  const isNamed = settings.isSet('inter.broker.listener.name');
  if (isNamed && settings.isSet('security.inter.broker.protocol')) {
    throw new OperatorError(
      'Set inter.broker.listener.name or security.inter.broker.protocol, not both.',
    );
  }
  const name = interBrokerListenerName(settings);
  const names = endpoints.map((endpoint) => endpoint.name);
  const clientNames = names.filter((one) => !controllerNames.includes(one));
  if (settings.hasRole('broker') && !clientNames.includes(name)) {
    throw new OperatorError(
      `inter.broker.listener.name is ${name}${isNamed ? '' : ' by default'}, but this is not an ` +
        `advertised listener for clients: set it to one of ${clientNames.join(', ')}.`,
    );
  }
}

/** Parses `NAME:PROTOCOL`. */
export function parseProtocol(text: string) {
  const [name = '', protocol = ''] = text
    .trim()
    .toUpperCase()
    .split(/\s*:\s*/);
  return { name, protocol };
}

export const mappedProtocols = (settings: Settings) =>
  settings.get('listener.security.protocol.map').split(',').map(parseProtocol);

/** The security protocol of a listener. It need not be a listener of this node. */
export function securityProtocolOf(settings: Settings, listener: string): SecurityProtocol {
  const mapped = mappedProtocols(settings).find(({ name }) => name === listener)?.protocol;
  const isDefault = !settings.isSet('listener.security.protocol.map');
  const isForControllers = settings.get('controller.listener.names').includes(listener);
  const protocol = mapped ?? (isDefault && isForControllers ? 'PLAINTEXT' : undefined);
  const known = SECURITY_PROTOCOLS.find((candidate) => candidate === protocol);
  if (known !== undefined) return known;
  throw new OperatorError(
    `listener.security.protocol.map has no protocol for ${listener}: add ${listener}:PLAINTEXT.`,
  );
}

export const usesTls = (protocol: SecurityProtocol): boolean =>
  protocol === 'SSL' || protocol === 'SASL_SSL';

export const usesSasl = (protocol: SecurityProtocol): boolean => protocol.startsWith('SASL_');

/** The options and settings of the HTTP port. */
import { isLoopback } from '../../base/addresses';
import { InUseError, OperatorError } from '../../base/operator-error';
import { splitList } from '../../base/split-list';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import type { KafkaNode } from '../../broker/node';
import type { Platform } from '../../platform/platform';
import { REGISTRY_URL } from '../../settings/http-port';
import {
  type Address,
  hostAndPort,
  parseEndpoint,
  securityProtocolOf,
  usesSasl,
  usesTls,
} from '../../settings/listeners';
import { type Properties, staticSetting } from '../../settings/settings';
import type { ConsoleContext } from '../console/context';
import type { HostRules } from '../http/guards';
import { HttpError } from '../http/types';
import type { Send } from '../schemas/client';

export interface HttpPortOptions {
  /** It must not stop with the node, because the port is open before and after the node. */
  readonly platform: Platform;
  /** Only the port's settings are read. Without `ottla.http.port`, it chooses a free port. */
  readonly properties: Properties;
  /** The node that was created last, whether it is starting, running or stopped. */
  node(): KafkaNode | undefined;
  /** The schema registry for the console. By default, an external one, if one is named. */
  readonly registry?: () => Send | undefined;
  /** For a node that shares its process with a test or with other nodes. */
  readonly embedded?: Embedded;
}

export interface Embedded {
  /** All nodes of a cluster use it, unless the user has chosen a token. */
  readonly token: string;
  /** The brokers that are neither stopped nor paused. */
  running(): readonly KafkaNode[];
  /** Says that the test has killed or paused this node, if it has. */
  outage(): string | undefined;
  bootstrapServers(): string;
  now(): number;
  controls(): ConsoleContext['controls'];
}

export type PortSettings = ReturnType<typeof portSettings>;

/** A longer token cannot be brute-forced. */
const SAFE_TOKEN_LENGTH = 16;

/** The port's address and allowed hosts. Throws an OperatorError if a setting is invalid. */
export function addressSettings(properties: Properties, node?: HttpPortOptions['node']) {
  const host = staticSetting(properties, 'ottla.http.host');
  const port = staticSetting(properties, 'ottla.http.port') ?? 0;
  return { host, port, isLocal: isLoopback(host), hosts: hostRules(properties, host, node) };
}

/** For a port of a node that listens on `host`. */
export const hostRules = (
  properties: Properties,
  host: string,
  node?: HttpPortOptions['node'],
): HostRules => ({
  allowed: staticSetting(properties, 'ottla.http.allowed.hosts'),
  // The port opens before the node, which alone knows the hosts that it advertises by default.
  ownHosts: () => [
    host,
    ...splitList(properties.get('advertised.listeners')),
    ...(node?.()?.listeners ?? []).map(({ advertised }) => advertised.host),
  ],
  remedy:
    'For another name or a proxy, set ottla.http.allowed.hosts (OTTLA_HTTP_ALLOWED_HOSTS in the ' +
    'image).',
});

/** Throws an OperatorError if a setting is invalid. */
export function portSettings({ platform, properties, node, embedded }: HttpPortOptions) {
  const address = addressSettings(properties, node);
  const tokenOf = (name: 'ottla.console.token' | 'ottla.metrics.token', variable: string) => {
    const token =
      staticSetting(properties, name) || platform.variables[variable]?.trim() || undefined;
    if (token === undefined) return undefined;
    if (/[^!-~]/.test(token)) {
      throw new OperatorError(`${name} (${variable}) must be ASCII without spaces.`);
    }
    if (!address.isLocal && token.length < SAFE_TOKEN_LENGTH) {
      const fix = `use at least ${SAFE_TOKEN_LENGTH} random characters`;
      platform.log.warn('other machines can guess this token', { setting: name, fix });
    }
    return token;
  };
  const consoleToken = tokenOf('ottla.console.token', 'OTTLA_CONSOLE_TOKEN');
  const metricsToken = tokenOf('ottla.metrics.token', 'OTTLA_METRICS_TOKEN');
  if (consoleToken !== undefined && consoleToken === metricsToken) {
    throw new OperatorError(
      'ottla.metrics.token would also open the console: make it differ from ottla.console.token.',
    );
  }
  return {
    ...address,
    /** If the user has set a port, its code loads at startup, where it delays no client. */
    isEager: staticSetting(properties, 'ottla.http.port') !== null,
    /** If null, `isProtected` decides. */
    hasConsole: staticSetting(properties, 'ottla.console.enable'),
    isReadOnly: staticSetting(properties, 'ottla.console.read.only'),
    consoleToken: consoleToken ?? embedded?.token ?? platform.random.bytes(24).toString('hex'),
    isTokenGiven: consoleToken !== undefined,
    metricsToken,
  };
}

/** For a console without a registry of its own. The code loads when it is first needed. */
export function externalRegistry(platform: Platform, properties: Properties) {
  const url = staticSetting(properties, REGISTRY_URL) || platform.variables.SCHEMA_REGISTRY_URL;
  let send: Send | undefined;
  return (): Send | undefined => {
    if (!url) return undefined;
    const { httpSend }: typeof import('../schemas/client') = require('../schemas/client');
    send ??= httpSend(platform.network, url);
    return send;
  };
}

/** Whether the node uses authentication or ACLs. Dynamic settings can change that. */
export const isProtected = (node: Pick<KafkaNode, 'settings' | 'listeners'>): boolean =>
  node.settings.get('authorizer.class.name').trim() !== '' || listenersWithLogin(node).length > 0;

/** The listeners on which clients use SASL or certificates. A listener can appear twice. */
export function listenersWithLogin(node: Pick<KafkaNode, 'settings' | 'listeners'>) {
  return listClientListeners(node).filter(({ name, protocol }) => {
    const asksForCertificate = node.settings.ofListener(name).get('ssl.client.auth') !== 'none';
    return usesSasl(protocol) || (usesTls(protocol) && asksForCertificate);
  });
}

/** The configured and the open listeners, except a broker's controller listeners. */
export function listClientListeners({
  settings,
  listeners,
}: Pick<KafkaNode, 'settings' | 'listeners'>) {
  const ofNodes = settings.hasRole('broker') ? settings.get('controller.listener.names') : [];
  // The setting has the listeners that will open, but not those that were added later.
  const planned = settings.get('listeners').map((text) => {
    const { name } = parseEndpoint('listeners', text);
    return { name, protocol: securityProtocolOf(settings, name) };
  });
  return [...planned, ...listeners].filter(({ name }) => !ofNodes.includes(name));
}

/** Says what to change if the HTTP port or the port of the schema registry cannot open. */
export function listenError(kind: 'http' | 'registry', { host, port }: Address, cause: unknown) {
  const name = kind === 'http' ? 'HTTP port' : "schema registry's port";
  const address = hostAndPort({ host: host || '0.0.0.0', port });
  const failure = `Cannot open the ${name} ${address}`;
  if (systemErrorCode(cause) === 'EADDRINUSE') {
    const fix = `Choose another one with --${kind}-port or ottla.${kind}.port.`;
    return new InUseError(`${failure}: it is in use.`, fix, { cause });
  }
  const fix = `Check ottla.${kind}.host and ottla.${kind}.port.`;
  return new OperatorError(`${failure}: ${errorMessage(cause)}. ${fix}`, { cause });
}

/** Throws an HttpError until the node has started. */
export function startedNode(options: HttpPortOptions): KafkaNode {
  const node = options.node();
  if (node?.hasStarted === true) return node;
  throw new HttpError(503, node?.whyNotReady ?? 'This node is starting.');
}

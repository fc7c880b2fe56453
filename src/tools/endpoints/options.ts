/**
 * What the HTTP port and the schema registry's port share: their options and settings, the lookup
 * of an external registry, whether the node's security means that they need protection, and the
 * errors for a port that cannot open or a node that is unavailable.
 */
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
  type SecurityProtocol,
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
  /** This platform must outlive the node, because the port is open before and after it. */
  readonly platform: Platform;
  /** Only the port's settings are read. Without `ottla.http.port`, any free port is used. */
  readonly properties: Properties;
  /** The node that was created last, whether it is starting, running or stopped. */
  getNode(): KafkaNode | undefined;
  /** The schema registry for the console. The fallback is the external one in the settings. */
  readonly getRegistry?: () => Send | undefined;
  /** For a node that shares its process with a test or with other nodes. */
  readonly embedded?: EmbeddedEnvironment;
}

/** The view that a port has of the embedded cluster to which its node belongs. */
export interface EmbeddedEnvironment {
  /** The console's token on all nodes of the cluster, unless the user has chosen one. */
  readonly token: string;
  /** The brokers that are neither stopped nor paused. */
  listRunningNodes(): readonly KafkaNode[];
  /** Returns the message for clients if the test has killed or paused this node. */
  describeOutage(): string | undefined;
  /** The addresses for clients, comma-separated. */
  getBootstrapServers(): string;
  /** The cluster's time in milliseconds since 1970, which a test can move forward. */
  now(): number;
  /** The control API for the console. Undefined unless the test controls are on. */
  getControls(): ConsoleContext['controls'];
}

interface AddressSettings extends Address {
  /** Whether the port listens only on loopback. */
  readonly isLocal: boolean;
  readonly hosts: HostRules;
}

export interface PortSettings extends AddressSettings {
  /**
   * Whether to load the port's code at startup, where it delays no client, instead of on first use.
   * True if the user has set a port number.
   */
  readonly isEager: boolean;
  /** Null if the user has not chosen. Then the console is on, unless the node `isProtected`. */
  readonly isConsoleRequested: boolean | null;
  readonly isReadOnly: boolean;
  readonly consoleToken: string;
  /** Whether the user has chosen the console's token. */
  readonly isTokenGiven: boolean;
  readonly metricsToken: string | undefined;
}

/** The parts of a node that determine its security. Before it starts, `listeners` is empty. */
export type NodeConfiguration = Pick<KafkaNode, 'settings' | 'listeners'>;

interface ClientListener {
  readonly name: string;
  readonly protocol: SecurityProtocol;
}

export const STARTING_MESSAGE = 'This node is starting.';

/** A random token of this length cannot be brute-forced. */
const SAFE_TOKEN_LENGTH = 16;
const GENERATED_TOKEN_BYTES = 24;
const NOT_VISIBLE_ASCII = /[^!-~]/;
/** The environment variable that applies if a token's setting is empty. */
const TOKEN_VARIABLES = {
  'ottla.console.token': 'OTTLA_CONSOLE_TOKEN',
  'ottla.metrics.token': 'OTTLA_METRICS_TOKEN',
};

/** Reads the settings of the HTTP port. Throws an OperatorError if one is invalid. */
export function readPortSettings(options: HttpPortOptions): PortSettings {
  const { platform, properties, getNode, embedded } = options;
  const address = readAddressSettings(properties, getNode);
  const consoleToken = readToken(options, address, 'ottla.console.token');
  const metricsToken = readToken(options, address, 'ottla.metrics.token');
  if (consoleToken !== undefined && consoleToken === metricsToken) {
    throw new OperatorError(
      'ottla.metrics.token would also open the console: make it differ from ottla.console.token.',
    );
  }

  const generateToken = () => platform.random.bytes(GENERATED_TOKEN_BYTES).toString('hex');
  return {
    ...address,
    isEager: staticSetting(properties, 'ottla.http.port') !== null,
    isConsoleRequested: staticSetting(properties, 'ottla.console.enable'),
    isReadOnly: staticSetting(properties, 'ottla.console.read.only'),
    consoleToken: consoleToken ?? embedded?.token ?? generateToken(),
    isTokenGiven: consoleToken !== undefined,
    metricsToken,
  };
}

/** Returns undefined if the user has set no token. Logs a warning if the token is too weak. */
function readToken(
  { platform, properties }: HttpPortOptions,
  { isLocal }: AddressSettings,
  setting: keyof typeof TOKEN_VARIABLES,
): string | undefined {
  const variable = TOKEN_VARIABLES[setting];
  const token = staticSetting(properties, setting) || platform.variables[variable]?.trim();
  if (!token) return undefined;

  if (NOT_VISIBLE_ASCII.test(token)) {
    throw new OperatorError(`${setting} (${variable}) must be ASCII without spaces.`);
  }
  if (!isLocal && token.length < SAFE_TOKEN_LENGTH) {
    const fix = `use at least ${SAFE_TOKEN_LENGTH} random characters`;
    platform.log.warn('other machines can guess this token', { setting, fix });
  }
  return token;
}

/** Reads the port's address and allowed hosts. Throws an OperatorError if a setting is invalid. */
export function readAddressSettings(
  properties: Properties,
  getNode?: HttpPortOptions['getNode'],
): AddressSettings {
  const host = staticSetting(properties, 'ottla.http.host');
  const port = staticSetting(properties, 'ottla.http.port') ?? 0;
  return { host, port, isLocal: isLoopback(host), hosts: readHostRules(properties, host, getNode) };
}

/** Reads the host names under which clients may reach a port that listens on `host`. */
export function readHostRules(
  properties: Properties,
  host: string,
  getNode: HttpPortOptions['getNode'] | undefined,
): HostRules {
  return {
    allowed: staticSetting(properties, 'ottla.http.allowed.hosts'),
    // The port opens before the node, which alone knows the hosts that it advertises by default.
    listOwnHosts() {
      const listeners = getNode?.()?.listeners ?? [];
      const advertisedHosts = listeners.map(({ advertised }) => advertised.host);
      // The guard ignores the scheme and the port of these entries.
      const configuredEndpoints = splitList(properties.get('advertised.listeners'));
      return [host, ...configuredEndpoints, ...advertisedHosts];
    },
    remedy:
      'For another name or a proxy, set ottla.http.allowed.hosts (OTTLA_HTTP_ALLOWED_HOSTS in ' +
      'the image).',
  };
}

/**
 * Creates the function through which a console finds an external schema registry. It returns
 * undefined if the user has named none, and loads the registry's client on first use.
 */
export function createRegistryLookup(
  platform: Platform,
  properties: Properties,
): () => Send | undefined {
  const url = staticSetting(properties, REGISTRY_URL) || platform.variables.SCHEMA_REGISTRY_URL;
  let send: Send | undefined;
  return () => {
    if (!url) return undefined;
    const { createHttpSend }: typeof import('../schemas/client') = require('../schemas/client');
    send ??= createHttpSend(platform.network, url);
    return send;
  };
}

/** Whether the node uses authentication or ACLs. Dynamic settings can change that. */
export function isProtected(node: NodeConfiguration): boolean {
  const hasAuthorizer = node.settings.get('authorizer.class.name').trim() !== '';
  return hasAuthorizer || listLoginListeners(node).length > 0;
}

/** Lists the listeners on which clients use SASL or certificates. A listener can appear twice. */
export function listLoginListeners(node: NodeConfiguration): ClientListener[] {
  return listClientListeners(node).filter(({ name, protocol }) => {
    const asksForCertificate = node.settings.ofListener(name).get('ssl.client.auth') !== 'none';
    return usesSasl(protocol) || (usesTls(protocol) && asksForCertificate);
  });
}

/** Lists the configured and the open listeners, except a broker's controller listeners. */
export function listClientListeners({ settings, listeners }: NodeConfiguration): ClientListener[] {
  const controllerNames = settings.hasRole('broker')
    ? settings.get('controller.listener.names')
    : [];
  // The setting has the listeners that will open, but not those that were added later.
  const configuredListeners = settings.get('listeners').map((text) => {
    const { name } = parseEndpoint('listeners', text);
    return { name, protocol: securityProtocolOf(settings, name) };
  });
  return [...configuredListeners, ...listeners].filter(
    ({ name }) => !controllerNames.includes(name),
  );
}

/** Creates the error for a port that cannot open. Its message says which setting to change. */
export function createListenError(
  kind: 'http' | 'registry',
  { host, port }: Address,
  cause: unknown,
): OperatorError {
  const name = kind === 'http' ? 'HTTP port' : "schema registry's port";
  const address = hostAndPort({ host: host || '0.0.0.0', port });
  if (systemErrorCode(cause) === 'EADDRINUSE') {
    const fix = `Choose another one with --${kind}-port or ottla.${kind}.port.`;
    return new InUseError(`Cannot open the ${name} ${address}: it is in use.`, fix, { cause });
  }
  const fix = `Check ottla.${kind}.host and ottla.${kind}.port.`;
  const message = `Cannot open the ${name} ${address}: ${errorMessage(cause)}. ${fix}`;
  return new OperatorError(message, { cause });
}

/** Throws an HttpError with status 503 if a test has killed or paused the port's node. */
export function checkNoOutage({ embedded }: HttpPortOptions): void {
  const outage = embedded?.describeOutage();
  if (outage !== undefined) throw new HttpError(503, outage);
}

/** Returns the port's node. Throws an HttpError with status 503 until the node has started. */
export function requireStartedNode(options: HttpPortOptions): KafkaNode {
  const node = options.getNode();
  if (node?.hasStarted === true) return node;
  throw new HttpError(503, node?.whyNotReady ?? STARTING_MESSAGE);
}

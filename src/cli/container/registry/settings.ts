/**
 * Reads the variables of confluentinc/cp-schema-registry. It also works outside a container.
 * Source: Confluent's references of that image and of the registry's settings.
 */

import { COMPATIBILITY_LEVELS } from '../../../base/compatibility-levels';
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import { DEFAULT_REGISTRY_PORT } from '../../../settings/http-port';
import { type Endpoint, parseEndpoint } from '../../../settings/listeners';
import type { Properties } from '../../../settings/settings';
import { hasVariable, type Variables } from '../container';
import { translateVariables } from '../variables';
import { hasBrokerVariables } from '../zookeeper/config';

/** The validated settings of a container that runs only a schema registry. */
export interface RegistryService {
  /** Only the listeners without TLS. */
  readonly listeners: readonly Endpoint[];
  /** The settings of its Kafka client. Without `bootstrap.servers`, `connection.url` is set. */
  readonly clientSettings: Properties;
  /** The topic that stores the schemas, or undefined for the default topic. */
  readonly topic: string | undefined;
  /** The compatibility level of subjects without their own, or undefined for the default. */
  readonly compatibility: string | undefined;
  /** The limit that a broker has as `ottla.registry.max.bytes`, or undefined for the default. */
  readonly maxBytes: number | undefined;
  /** Warnings for the user, in complete sentences. */
  readonly notes: readonly string[];
}

/** The trimmed values of the registry's variables, by their names without `PREFIX`. */
type RegistryVariables = ReadonlyMap<string, string>;

const PREFIX = 'SCHEMA_REGISTRY_';
/** Matches variables that only a registry has. Its clients have `SCHEMA_REGISTRY_URL` too. */
const REGISTRY_VARIABLE = /^SCHEMA_REGISTRY_(KAFKASTORE_\w+|HOST_NAME|LISTENERS)$/;

// The following patterns match names without `PREFIX`.

/** These configure the Kafka client. */
const CLIENT_SETTING = /^KAFKASTORE_(BOOTSTRAP_SERVERS$|CONNECTION_URL$|SECURITY_|SASL_|SSL_)/;
/** These configure the registry itself. */
const REGISTRY_SETTING = /^(LISTENERS|KAFKASTORE_TOPIC|(SCHEMA|AVRO)_COMPATIBILITY_LEVEL)$/;
/**
 * These are for Java, for the election among Confluent's instances, or for clients. Ignoring them
 * needs no warning.
 */
const HARMLESS_SETTING =
  /^(HOST_NAME|DEBUG|URL)$|^(LOG4J|CUB)_|OPTS$|GROUP_ID$|INTER_INSTANCE|_MS$/;
/** Patterns for the settings that secure the registry. They match `name=value`. */
const SECURITY_SETTINGS = [
  /^AUTHENTICATION_METHOD=(?!NONE$)/i,
  /^(\w+_AUTHORIZER_CLASS|REST_SERVLET_INITIALIZOR_CLASSES)=/,
  /RESOURCE_EXTENSION_CLASS=.*Security/s,
];

const ONLY_HTTP_MESSAGE =
  'SCHEMA_REGISTRY_LISTENERS has ports that stay closed, because ottla serves only http://';

/**
 * Whether the variables describe a schema registry. A broker can share its `env_file` with the
 * registry, and then only `hosts`, the names of the container, tell them apart.
 */
export function isRegistry(variables: Variables, hosts: readonly string[]): boolean {
  if (hasBrokerVariables(variables)) {
    return hosts.some((host) => host === variables.SCHEMA_REGISTRY_HOST_NAME);
  }
  return hasVariable(variables, REGISTRY_VARIABLE);
}

/**
 * Parses the `SCHEMA_REGISTRY_*` variables. Throws an OperatorError if one is invalid, or if the
 * registry would be more open than Confluent's.
 */
export function readRegistryService(variables: Variables): RegistryService {
  const values = pickRegistryVariables(variables);
  rejectSecuritySettings(values);

  const listenerList = values.get('LISTENERS') || `http://0.0.0.0:${DEFAULT_REGISTRY_PORT}`;
  const endpoints = splitList(listenerList).map((url) => parseEndpoint(`${PREFIX}LISTENERS`, url));
  const listeners = endpoints.filter(({ name }) => name === 'HTTP');
  if (listeners.length === 0) throw new OperatorError(`${ONLY_HTTP_MESSAGE}: add such a listener.`);

  const notes: string[] = [];
  if (listeners.length < endpoints.length) notes.push(`${ONLY_HTTP_MESSAGE}.`);
  const ignoredNames = listIgnoredVariables(values);
  if (ignoredNames.length > 0) {
    notes.push(`These variables have no effect: ${ignoredNames.join(', ')}.`);
  }

  return {
    listeners,
    compatibility: readCompatibilityLevel(values),
    maxBytes: readMaxBytes(variables),
    clientSettings: readClientSettings(values),
    topic: values.get('KAFKASTORE_TOPIC') || undefined,
    notes,
  };
}

function pickRegistryVariables(variables: Variables): RegistryVariables {
  const values = new Map<string, string>();
  for (const [name, value] of Object.entries(variables)) {
    if (!name.startsWith(PREFIX) || value === undefined) continue;
    values.set(name.slice(PREFIX.length), value.trim());
  }
  return values;
}

function rejectSecuritySettings(values: RegistryVariables): void {
  for (const [name, value] of values) {
    if (value !== '' && SECURITY_SETTINGS.some((pattern) => pattern.test(`${name}=${value}`))) {
      throw new OperatorError(
        `${PREFIX}${name} protects the registry, but is not supported. Remove it, or ` +
          'set OTTLA_REGISTRY=true on a broker with SASL, whose users can log in to the registry.',
      );
    }
  }
}

function listIgnoredVariables(values: RegistryVariables): string[] {
  const knownPatterns = [CLIENT_SETTING, REGISTRY_SETTING, HARMLESS_SETTING];
  return [...values]
    .filter(([name, value]) => value !== '' && !knownPatterns.some((pattern) => pattern.test(name)))
    .map(([name]) => PREFIX + name);
}

function readCompatibilityLevel(values: RegistryVariables): string | undefined {
  const text = values.get('SCHEMA_COMPATIBILITY_LEVEL') || values.get('AVRO_COMPATIBILITY_LEVEL');
  if (!text) return undefined;
  const level = text.toUpperCase();
  if (COMPATIBILITY_LEVELS.includes(level)) return level;
  throw new OperatorError(
    `The compatibility level is '${text}': use one of ${COMPATIBILITY_LEVELS.join(', ')}.`,
  );
}

function readMaxBytes(variables: Variables): number | undefined {
  const text = variables.OTTLA_REGISTRY_MAX_BYTES?.trim();
  if (!text) return undefined;
  const isPositiveInteger = /^[1-9]\d*$/.test(text);
  if (isPositiveInteger) return Number(text);
  throw new OperatorError(`OTTLA_REGISTRY_MAX_BYTES is '${text}': use a number of bytes.`);
}

function readClientSettings(values: RegistryVariables): Properties {
  // Apart from their prefix, these variables follow the rules of a broker's variables.
  const kafkaVariables: Record<string, string> = {};
  for (const [name, value] of values) {
    if (CLIENT_SETTING.test(name)) kafkaVariables[name.replace('KAFKASTORE', 'KAFKA')] = value;
  }
  const settings = new Map(translateVariables(kafkaVariables));
  if (!settings.has('bootstrap.servers') && !settings.has('connection.url')) {
    throw new OperatorError(`The registry needs Kafka: set ${PREFIX}KAFKASTORE_BOOTSTRAP_SERVERS.`);
  }

  // The list may name the brokers once for each protocol. If none matches, all are kept.
  const protocol = settings.get('security.protocol')?.toUpperCase() ?? 'PLAINTEXT';
  const matchingServers = splitList(settings.get('bootstrap.servers')).filter(
    (server) => !server.includes('://') || server.startsWith(`${protocol}://`),
  );
  if (matchingServers.length > 0) settings.set('bootstrap.servers', matchingServers.join());
  return settings;
}

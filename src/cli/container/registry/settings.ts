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
import { variablesAsSettings } from '../variables';
import { hasBrokerVariables } from '../zookeeper/role';

export interface RegistryService {
  /** Only the listeners without TLS. */
  readonly listeners: readonly Endpoint[];
  /** The settings of its Kafka client. Without `bootstrap.servers`, `connection.url` is set. */
  readonly client: Properties;
  readonly topic: string | undefined;
  /** The level for subjects that have none. */
  readonly compatibility: string | undefined;
  /** `OTTLA_REGISTRY_MAX_BYTES`, which is `ottla.registry.max.bytes` of a broker. */
  readonly maxBytes: number | undefined;
  /** Warnings for the user, in complete sentences. */
  readonly notes: readonly string[];
}

type Variables = NodeJS.ProcessEnv;

const PREFIX = 'SCHEMA_REGISTRY_';
/** Applications use other variables with this prefix, such as `SCHEMA_REGISTRY_URL`. */
const REGISTRY_VARIABLE = /^SCHEMA_REGISTRY_(KAFKASTORE_\w+|HOST_NAME|LISTENERS)$/;
const CLIENT_SETTING = /^KAFKASTORE_(BOOTSTRAP_SERVERS$|CONNECTION_URL$|SECURITY_|SASL_|SSL_)/;
const USED = /^(LISTENERS|KAFKASTORE_TOPIC|(SCHEMA|AVRO)_COMPATIBILITY_LEVEL)$/;
/** These are for Java, for the election among Confluent's instances, or for clients. */
const HARMLESS = /^(HOST_NAME|DEBUG|URL)$|^(LOG4J|CUB)_|OPTS$|GROUP_ID$|INTER_INSTANCE|_MS$/;
/** Patterns for the settings that secure the registry. They match `name=value`. */
const SECURITY_SETTINGS = [
  /^AUTHENTICATION_METHOD=(?!NONE$)/i,
  /^(\w+_AUTHORIZER_CLASS|REST_SERVLET_INITIALIZOR_CLASSES)=/,
  /RESOURCE_EXTENSION_CLASS=.*Security/s,
];

/** A broker can share its `env_file` with the registry. Then only `hosts` tell them apart. */
export const isRegistry = (variables: Variables, hosts: readonly string[]): boolean =>
  hasBrokerVariables(variables)
    ? hosts.includes(variables.SCHEMA_REGISTRY_HOST_NAME ?? '')
    : Object.keys(variables).some((name) => variables[name] && REGISTRY_VARIABLE.test(name));

/** Throws an OperatorError, also if the registry would be more open than Confluent's. */
export function registryService(variables: Variables): RegistryService {
  const given = new Map(
    Object.entries(variables)
      .filter(([name, value]) => name.startsWith(PREFIX) && value !== undefined)
      .map(([name, value = '']) => [name.slice(PREFIX.length), value.trim()]),
  );
  const names = [...given.keys()].filter((name) => given.get(name) !== '');
  const protecting = names.find((name) =>
    SECURITY_SETTINGS.some((pattern) => pattern.test(`${name}=${given.get(name)}`)),
  );
  if (protecting !== undefined) {
    throw new OperatorError(
      `${PREFIX}${protecting} protects the registry, but is not supported. Remove it, or ` +
        'set OTTLA_REGISTRY=true on a broker with SASL, whose users can log in to the registry.',
    );
  }
  const all = splitList(given.get('LISTENERS') || `http://0.0.0.0:${DEFAULT_REGISTRY_PORT}`).map(
    (text) => parseEndpoint(`${PREFIX}LISTENERS`, text),
  );
  const listeners = all.filter(({ name }) => name === 'HTTP');
  const closed = `${PREFIX}LISTENERS has ports that stay closed, because ottla serves only http://`;
  if (listeners.length === 0) throw new OperatorError(`${closed}: add such a listener.`);
  const level = given.get('SCHEMA_COMPATIBILITY_LEVEL') || given.get('AVRO_COMPATIBILITY_LEVEL');
  if (level && !COMPATIBILITY_LEVELS.includes(level.toUpperCase())) {
    throw new OperatorError(
      `The compatibility level is '${level}': use one of ${COMPATIBILITY_LEVELS.join(', ')}.`,
    );
  }
  const maxBytes = variables.OTTLA_REGISTRY_MAX_BYTES?.trim() || undefined;
  if (maxBytes !== undefined && !/^[1-9]\d*$/.test(maxBytes)) {
    throw new OperatorError(`OTTLA_REGISTRY_MAX_BYTES is '${maxBytes}': use a number of bytes.`);
  }
  const ignored = names
    .filter((name) => ![CLIENT_SETTING, USED, HARMLESS].some((pattern) => pattern.test(name)))
    .map((name) => PREFIX + name);
  return {
    listeners,
    client: clientSettings(given),
    topic: given.get('KAFKASTORE_TOPIC') || undefined,
    compatibility: level?.toUpperCase() || undefined,
    maxBytes: maxBytes === undefined ? undefined : Number(maxBytes),
    notes: [
      ...(listeners.length < all.length ? [`${closed}.`] : []),
      ...(ignored.length > 0 ? [`These variables have no effect: ${ignored.join(', ')}.`] : []),
    ],
  };
}

function clientSettings(given: ReadonlyMap<string, string>): Properties {
  const variables = [...given]
    .filter(([name]) => CLIENT_SETTING.test(name))
    .map(([name, value]) => [name.replace('KAFKASTORE', 'KAFKA'), value]);
  const client = variablesAsSettings(Object.fromEntries(variables));
  if (!client.has('bootstrap.servers') && !client.has('connection.url')) {
    throw new OperatorError(`The registry needs Kafka: set ${PREFIX}KAFKASTORE_BOOTSTRAP_SERVERS.`);
  }
  // The list may name the brokers once for each protocol.
  const protocol = client.get('security.protocol')?.toUpperCase() ?? 'PLAINTEXT';
  const fitting = splitList(client.get('bootstrap.servers')).filter(
    (server) => !server.includes('://') || server.startsWith(`${protocol}://`),
  );
  return fitting.length === 0 ? client : new Map(client).set('bootstrap.servers', fitting.join());
}

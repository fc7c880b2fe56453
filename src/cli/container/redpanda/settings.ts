/**
 * Turns the flags and files of a Redpanda container into a plan. It also works outside a
 * container. Source: Redpanda's reference of `rpk redpanda start` and of its properties.
 */

import { DEFAULT_PORT } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { type NodePlan, planOf } from '../../../broker/plan/node-plan';
import { STANDARD_AUTHORIZER } from '../../../security/authorizer/create-authorizer';
import { DEFAULT_REGISTRY_PORT } from '../../../settings/http-port';
import { type Endpoint, isWildcardAddress } from '../../../settings/listeners';
import { toList } from '../../shared/values';
import type { Container, Variables } from '../container';
import {
  type AddressSource,
  type Config,
  hasTls,
  isTrue,
  parseYamlAddresses,
  type RedpandaInput,
  type RedpandaListener,
  readAddresses,
  readConfig,
} from './config';

/** A Redpanda node in Kafka's terms, before its place in a cluster is decided. */
export interface RedpandaNode {
  /** The plan has no settings about other nodes, and no `node.id` if Redpanda would choose it. */
  readonly plan: NodePlan;
  /** Whether a flag, variable or file names an address of the Kafka API. */
  readonly namesListeners: boolean;
  /** The nodes that this one joins. */
  readonly seeds: readonly Endpoint[];
  /** The port on which this node listens for other nodes. */
  readonly rpcPort: number;
  /** Where other nodes reach this one, or undefined if that is not configured. */
  readonly advertisedRpc: Endpoint | undefined;
  readonly adminAddresses: readonly Endpoint[];
  /** The addresses of the schema registry. */
  readonly registries: readonly Endpoint[];
  /** Warnings for the user, in complete sentences. */
  readonly notes: readonly string[];
}

/** The SASL user with which Redpanda creates a cluster. */
interface BootstrapUser {
  readonly user: string;
  readonly password: string;
  readonly mechanism: string;
}

/** The SASL mechanism that Redpanda and rpk use unless the user names another. */
export const DEFAULT_MECHANISM = 'SCRAM-SHA-256';
const DEFAULT_ADMIN_PORT = 9644;
const DEFAULT_RPC_PORT = 33_145;
const DEFAULT_LISTENER: RedpandaListener = {
  name: 'PLAINTEXT',
  host: '0.0.0.0',
  port: DEFAULT_PORT,
  authentication: undefined,
};
/** Matches `name:password[:mechanism]`. The password can contain colons. */
const BOOTSTRAP_USER = /^(?<user>[^:]+):(?<password>.+?)(?::(?<mechanism>SCRAM-SHA-\d+))?$/;

/** Kafka's names for Redpanda's properties. If two map to one setting, the later one wins. */
const EQUIVALENT_SETTINGS: Readonly<Record<string, string>> = {
  auto_create_topics_enabled: 'auto.create.topics.enable',
  default_topic_partitions: 'num.partitions',
  default_topic_replications: 'default.replication.factor',
  delete_retention_ms: 'log.retention.ms',
  group_initial_rebalance_delay: 'group.initial.rebalance.delay.ms',
  group_max_session_timeout_ms: 'group.max.session.timeout.ms',
  group_min_session_timeout_ms: 'group.min.session.timeout.ms',
  group_topic_partitions: 'offsets.topic.num.partitions',
  kafka_batch_max_bytes: 'message.max.bytes',
  log_cleanup_policy: 'log.cleanup.policy',
  log_message_timestamp_type: 'log.message.timestamp.type',
  log_retention_ms: 'log.retention.ms',
  log_segment_size: 'log.segment.bytes',
  node_id: 'node.id',
  rack: 'broker.rack',
  retention_bytes: 'log.retention.bytes',
};

const ADDRESS_SOURCES = {
  kafka: {
    flag: '--kafka-addr',
    variable: 'REDPANDA_KAFKA_ADDRESS',
    property: 'kafka_api',
    defaultPort: DEFAULT_PORT,
  },
  advertisedKafka: {
    flag: '--advertise-kafka-addr',
    variable: 'REDPANDA_ADVERTISE_KAFKA_ADDRESS',
    property: 'advertised_kafka_api',
    defaultPort: DEFAULT_PORT,
  },
  rpc: {
    flag: '--rpc-addr',
    variable: 'REDPANDA_RPC_ADDRESS',
    property: 'rpc_server',
    defaultPort: DEFAULT_RPC_PORT,
  },
  advertisedRpc: {
    flag: '--advertise-rpc-addr',
    variable: 'REDPANDA_ADVERTISE_RPC_ADDRESS',
    property: 'advertised_rpc_api',
    defaultPort: DEFAULT_RPC_PORT,
  },
  seeds: {
    flag: '--seeds',
    shortFlag: '-s',
    variable: 'REDPANDA_SEEDS',
    property: 'seed_servers',
    defaultPort: DEFAULT_RPC_PORT,
  },
  registry: {
    flag: '--schema-registry-addr',
    variable: 'REDPANDA_SCHEMA_REGISTRY_ADDRESS',
    property: 'schema_registry_api',
    defaultPort: DEFAULT_REGISTRY_PORT,
  },
} satisfies Record<string, AddressSource>;

/** The properties that ottla either uses, or can ignore without a warning. */
const KNOWN_PROPERTIES = new Set([
  ...Object.keys(EQUIVALENT_SETTINGS),
  ...Object.values(ADDRESS_SOURCES).map(({ property }) => property),
  'admin',
  'data_directory',
  'developer_mode',
  'enable_idempotence',
  'enable_sasl',
  'enable_transactions',
  'kafka_api_tls',
  'kafka_enable_authorization',
  'schema_registry_api_tls',
  'superusers',
]);

/**
 * Translates the flags of `redpanda start` and the container's files. Flags that only tune
 * Redpanda, such as `--smp`, have no effect. Throws an OperatorError if a value is malformed, or if
 * a listener would be more open than in Redpanda.
 */
export function readRedpandaNode(
  flags: readonly string[],
  { variables, locate }: Pick<Container, 'variables' | 'locate'>,
): RedpandaNode {
  const config = readConfig(flags, locate);
  const input = { flags, variables, config };
  const plan = buildPlan(input);
  const notes = ["Redpanda's HTTP proxy and admin API are not served."];

  let registries = readAddresses(input, ADDRESS_SOURCES.registry);
  const usesHttpBasic = registries.some(({ authentication }) => authentication === 'http_basic');
  if (hasTls(config.schema_registry_api_tls) || (usesHttpBasic && !hasSasl(plan.protocols))) {
    registries = [];
    notes.push('The schema registry is off: TLS is not supported, and HTTP Basic requires SASL.');
  }

  const ignoredProperties = Object.keys(config).filter((name) => !KNOWN_PROPERTIES.has(name));
  if (ignoredProperties.length > 0) {
    notes.push(`These Redpanda properties have no effect: ${ignoredProperties.join(', ')}.`);
  }

  return {
    plan,
    namesListeners: [ADDRESS_SOURCES.kafka, ADDRESS_SOURCES.advertisedKafka].some(
      (source) => readAddresses(input, source).length > 0,
    ),
    seeds: readAddresses(input, ADDRESS_SOURCES.seeds),
    // Redpanda has only one address for RPC.
    rpcPort: readAddresses(input, ADDRESS_SOURCES.rpc)[0]?.port ?? DEFAULT_RPC_PORT,
    advertisedRpc: readAddresses(input, ADDRESS_SOURCES.advertisedRpc)[0],
    adminAddresses: parseYamlAddresses(
      'admin',
      config.admin ?? { port: DEFAULT_ADMIN_PORT },
      DEFAULT_ADMIN_PORT,
    ),
    registries,
    notes,
  };
}

function buildPlan(input: RedpandaInput): NodePlan {
  const { config, variables } = input;
  const { listeners, advertised } = readKafkaAddresses(input);
  if (hasTls(config.kafka_api_tls)) {
    throw new OperatorError(
      "kafka_api_tls is not supported: use Kafka's settings for TLS instead.",
    );
  }
  const protocols = listeners.map((listener) => ({
    name: listener.name,
    protocol: chooseProtocol(listener, config),
  }));
  const properties = translateEquivalentSettings(config);
  if (hasSasl(protocols)) enableScram(properties, variables);
  if (isTrue(config.kafka_enable_authorization ?? config.enable_sasl)) {
    enableAcls(properties, config);
  }
  return { ...planOf(properties), listeners, advertised, protocols };
}

function readKafkaAddresses(input: RedpandaInput): {
  listeners: RedpandaListener[];
  advertised: Endpoint[];
} {
  const [firstListener = DEFAULT_LISTENER, ...otherListeners] = readAddresses(
    input,
    ADDRESS_SOURCES.kafka,
  );
  const listeners = [firstListener, ...otherListeners];
  // Clients cannot connect to a wildcard address, so it counts as not set.
  let advertised = readAddresses(input, ADDRESS_SOURCES.advertisedKafka).filter(
    ({ host }) => !isWildcardAddress(host),
  );
  // An advertised address belongs to the only listener, even if their names differ.
  if (otherListeners.length === 0) {
    advertised = advertised.map((endpoint) => ({ ...endpoint, name: firstListener.name }));
  }
  return { listeners, advertised };
}

function translateEquivalentSettings(config: Config): Map<string, string> {
  const properties = new Map<string, string>();
  for (const [property, setting] of Object.entries(EQUIVALENT_SETTINGS)) {
    const value = config[property];
    if (value !== undefined && value !== null) properties.set(setting, String(value));
  }
  return properties;
}

/** A listener must never be more open than in Redpanda, so unsupported security is an error. */
function chooseProtocol({ name, authentication }: RedpandaListener, config: Config): string {
  const defaultMethod = isTrue(config.enable_sasl) ? 'sasl' : 'none';
  const method = authentication ?? defaultMethod;
  if (method === 'none') return 'PLAINTEXT';
  if (method === 'sasl') return 'SASL_PLAINTEXT';
  throw new OperatorError(
    `The listener ${name} has ${method}, but only sasl and none are supported.`,
  );
}

function enableScram(properties: Map<string, string>, variables: Variables): void {
  const firstUser = readBootstrapUser(variables);
  if (firstUser === undefined) {
    throw new OperatorError(
      "SASL needs a first user, and Redpanda's admin API is not served: " +
        'set RP_BOOTSTRAP_USER=name:password.',
    );
  }
  const { user, password, mechanism } = firstUser;
  properties.set('sasl.enabled.mechanisms', 'SCRAM-SHA-256,SCRAM-SHA-512');
  // This syntax has no escapes, so a password cannot contain a comma.
  properties.set('ottla.format.add.scram', `${mechanism}=[name=${user},password="${password}"]`);
}

function enableAcls(properties: Map<string, string>, config: Config): void {
  const superUsers = toList(config.superusers).map((name) => `User:${name}`);
  properties.set('authorizer.class.name', STANDARD_AUTHORIZER);
  properties.set('super.users', superUsers.join(';'));
}

/** Whether any listener of a translated node requires a login. Such a node never has TLS. */
export function hasSasl(protocols: NodePlan['protocols']): boolean {
  return protocols.some(({ protocol }) => protocol !== 'PLAINTEXT');
}

/** Parses `RP_BOOTSTRAP_USER`. Returns undefined if it is missing or malformed. */
export function readBootstrapUser(variables: Variables): BootstrapUser | undefined {
  const match = variables.RP_BOOTSTRAP_USER?.match(BOOTSTRAP_USER);
  const { user, password, mechanism = DEFAULT_MECHANISM } = match?.groups ?? {};
  if (user === undefined || password === undefined) return undefined;
  return { user, password, mechanism };
}

/** Returns the flags of `[rpk] [redpanda] start`, or undefined for any other command. */
export function extractStartFlags(args: readonly string[]): string[] | undefined {
  const words = splitRpkArgs(args);
  const commandIndex = words.findIndex((word) => word !== 'rpk' && word !== 'redpanda');
  return words[commandIndex] === 'start' ? words.slice(commandIndex + 1) : undefined;
}

/**
 * Splits arguments at white space, as Redpanda's image does. Compose files rely on that, and often
 * have `--smp 1` as one argument.
 */
export function splitRpkArgs(args: readonly string[]): string[] {
  return args.flatMap((arg) => arg.split(/\s+/)).filter(Boolean);
}

/**
 * Turns the flags and files of a Redpanda container into a plan. It also works outside a
 * container. Source: Redpanda's reference of `rpk redpanda start` and of its properties.
 */

import { existsSync, readFileSync } from 'node:fs';
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import { errorMessage } from '../../../base/system-error';
import { type NodePlan, planOf } from '../../../broker/plan/node-plan';
import { DEFAULT_REGISTRY_PORT } from '../../../settings/http-port';
import { type Endpoint, isWildcardAddress } from '../../../settings/listeners';
import type { Container } from '../container';

export interface RedpandaNode {
  /** The plan has no settings about other nodes, and no `node.id` if Redpanda would choose it. */
  readonly plan: NodePlan;
  /** The nodes that this one joins. */
  readonly seeds: readonly Endpoint[];
  readonly rpcPort: number;
  /** Where other nodes reach this one, if the user has said so. */
  readonly advertisedRpc: Endpoint | undefined;
  /** The addresses of the admin API. */
  readonly admin: readonly Endpoint[];
  /** The addresses of the schema registry. */
  readonly registries: readonly Endpoint[];
  /** Warnings for the user, in complete sentences. */
  readonly notes: readonly string[];
}

type Config = Readonly<Record<string, unknown>>;
type Listener = Endpoint & { readonly authentication: string };

const KAFKA_PORT = 9092;
const ADMIN_PORT = 9644;
const RPC_PORT = 33_145;
const CONFIG_DIR = '/etc/redpanda';

/** Redpanda's properties that mean the same as a setting of Kafka. */
const SETTINGS: Readonly<Record<string, string>> = {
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
/** The flags that name addresses, with the variable and the property that they override. */
const ADDRESSES = {
  'kafka-addr': ['REDPANDA_KAFKA_ADDRESS', 'kafka_api'],
  'advertise-kafka-addr': ['REDPANDA_ADVERTISE_KAFKA_ADDRESS', 'advertised_kafka_api'],
  'rpc-addr': ['REDPANDA_RPC_ADDRESS', 'rpc_server'],
  'advertise-rpc-addr': ['REDPANDA_ADVERTISE_RPC_ADDRESS', 'advertised_rpc_api'],
  seeds: ['REDPANDA_SEEDS', 'seed_servers'],
  'schema-registry-addr': ['REDPANDA_SCHEMA_REGISTRY_ADDRESS', 'schema_registry_api'],
} as const;
const OTHER_KNOWN = [
  ...Object.values(ADDRESSES).map(([, property]) => property),
  ...['enable_sasl', 'kafka_enable_authorization', 'superusers', 'kafka_api_tls', 'admin'],
  ...[
    'schema_registry_api_tls',
    'data_directory',
    'developer_mode',
    'enable_idempotence',
    'enable_transactions',
  ],
];

/** Redpanda's image splits its arguments again, so files often have `--smp 1` as one argument. */
export const splitRpkArgs = (args: readonly string[]): string[] =>
  args.flatMap((arg) => arg.split(/\s+/)).filter(Boolean);

/** The flags of `[rpk] [redpanda] start`. Undefined if the arguments are another command. */
export function startFlags(args: readonly string[]): string[] | undefined {
  const words = splitRpkArgs(args);
  const at = words.findIndex((word) => word !== 'rpk' && word !== 'redpanda');
  return words[at] === 'start' ? words.slice(at + 1) : undefined;
}

/** Flags that only tune Redpanda, such as `--smp`, have no effect. Throws OperatorError. */
export function redpandaNode(
  flags: readonly string[],
  { variables, locate }: Pick<Container, 'variables' | 'locate'>,
): RedpandaNode {
  const config = configOf(flags, locate);
  const addresses = (flag: keyof typeof ADDRESSES, port: number): Listener[] => {
    const [variable, property] = ADDRESSES[flag];
    const given = valuesOf(flags, flag).join(',') || variables[variable];
    const strings = given ? splitList(given.replace(/["']/g, '')) : addressesIn(config[property]);
    return strings.map((text) => parseAddress(`--${flag}`, text, port));
  };
  const properties = new Map<string, string>();
  for (const [property, setting] of Object.entries(SETTINGS)) {
    const value = config[property];
    if (value !== undefined && value !== null) properties.set(setting, String(value));
  }
  const given = addresses('kafka-addr', KAFKA_PORT);
  const listeners = given.length > 0 ? given : [parseAddress('', '0.0.0.0', KAFKA_PORT)];
  const advertised = addresses('advertise-kafka-addr', KAFKA_PORT)
    .filter(({ host }) => !isWildcardAddress(host))
    .map((one) => (listeners.length === 1 ? { ...one, name: listeners[0]?.name ?? '' } : one));
  const security = securityOf(config, listeners, variables);
  const registries = addresses('schema-registry-addr', DEFAULT_REGISTRY_PORT);
  const hasLogins = security.protocols.some(({ protocol }) => protocol !== 'PLAINTEXT');
  const losesSecurity =
    hasTls(config.schema_registry_api_tls) ||
    registries.some(({ authentication }) => authentication === 'http_basic' && !hasLogins);
  const ignored = Object.keys(config).filter(
    (name) => !Object.hasOwn(SETTINGS, name) && !OTHER_KNOWN.includes(name),
  );
  return {
    plan: {
      ...planOf(new Map([...properties, ...security.properties])),
      listeners,
      advertised,
      protocols: security.protocols,
    },
    seeds: addresses('seeds', RPC_PORT),
    rpcPort: addresses('rpc-addr', RPC_PORT)[0]?.port ?? RPC_PORT,
    advertisedRpc: addresses('advertise-rpc-addr', RPC_PORT)[0],
    admin: addressesIn(config.admin ?? {}).map((text) => parseAddress('admin', text, ADMIN_PORT)),
    registries: losesSecurity ? [] : registries,
    notes: [
      "Redpanda's HTTP proxy and admin API are not served.",
      ...(losesSecurity
        ? ['The schema registry is off: TLS is not supported, and HTTP Basic requires SASL.']
        : []),
      ...(ignored.length > 0
        ? [`These Redpanda properties have no effect: ${ignored.join(', ')}.`]
        : []),
    ],
  };
}

/** The values of `--name value` and `--name=value`. */
function valuesOf(flags: readonly string[], name: string): string[] {
  return flags.flatMap((word, at) => {
    if (word === `--${name}` || (word === '-s' && name === 'seeds')) return flags[at + 1] ?? [];
    return word.startsWith(`--${name}=`) ? word.slice(name.length + 3) : [];
  });
}

/** The properties in the mounted files, in `--set` and in `--node-id`. */
function configOf(flags: readonly string[], locate: Container['locate']): Config {
  const read = (path: string): Config => {
    const file = locate(path);
    return file !== undefined && existsSync(file)
      ? Object(parseYaml(path, readFileSync(file, 'utf8')))
      : {};
  };
  const [file = `${CONFIG_DIR}/redpanda.yaml`] = valuesOf(flags, 'config');
  const set = valuesOf(flags, 'set').flatMap((pair) => {
    const [, name, value = ''] =
      /^["']?(?:redpanda|schema_registry)\.([^=]+)=(.*?)["']?$/.exec(pair) ?? [];
    if (name === undefined) return [];
    // Only a part of a listener is set this way, and that part is usually its security.
    if (/^(kafka|schema_registry)_api(_tls)?\W/.test(name)) {
      throw new OperatorError(`--set of ${name} is not supported: set the whole listener.`);
    }
    return [[name, /^[[{]/.test(value) ? parseYaml(`--set ${name}`, value) : value]];
  });
  const ids = valuesOf(flags, 'node-id').map((id) => ['node_id', id]);
  const { redpanda, schema_registry: registry } = read(file);
  // Redpanda's own file has this section. Without it, there is no registry.
  const hasRegistry = redpanda === undefined || registry !== undefined;
  return {
    ...(hasRegistry && { schema_registry_api: { address: '0.0.0.0' }, ...Object(registry) }),
    ...read(`${CONFIG_DIR}/.bootstrap.yaml`),
    ...Object(redpanda),
    ...Object.fromEntries([...set, ...ids]),
  };
}

function parseYaml(source: string, text: string): unknown {
  const { parse }: typeof import('yaml') = require('yaml');
  try {
    return parse(text, { intAsBigInt: true, logLevel: 'error' });
  } catch (error) {
    throw new OperatorError(`${source} is not valid YAML: ${errorMessage(error)}`);
  }
}

/** Writes the addresses of `redpanda.yaml` as the flags do. */
const addressesIn = (value: unknown): string[] =>
  [value ?? []].flat().map((item) => {
    const {
      name,
      address,
      port,
      authentication_method: method,
    } = Object(Object(item).host ?? item);
    return [name && `${name}://`, address, port && `:${port}`, method && `|${method}`].join('');
  });

/** `[name://]host[:port][|authentication]` */
function parseAddress(flag: string, text: string, defaultPort: number): Listener {
  const match = /^(?:([\w-]+):\/\/)?(?:\[(.+)\]|([\w.-]*))(?::(\d{1,5}))?(?:\|(\w+))?$/.exec(text);
  if (match === null) throw new OperatorError(`${flag} has '${text}': use name://host:port.`);
  const [, name = 'PLAINTEXT', ipv6, host = ipv6 ?? '', port = defaultPort, authentication = ''] =
    match;
  return { name: name.toUpperCase(), host, port: Number(port), authentication };
}

/** Redpanda's YAML parser reads all these values as true. */
const isOn = (value: unknown): boolean => /^(true|yes|y|on)$/i.test(String(value));

const hasTls = (listeners: unknown): boolean =>
  [listeners ?? []].flat().some((listener) => isOn(Object(listener).enabled));

/** A listener must never be more open than in Redpanda, so unsupported security is an error. */
function securityOf(config: Config, listeners: readonly Listener[], variables: NodeJS.ProcessEnv) {
  if (hasTls(config.kafka_api_tls)) {
    throw new OperatorError(
      "kafka_api_tls is not supported: use Kafka's settings for TLS instead.",
    );
  }
  const protocols = listeners.map(({ name, authentication }) => {
    const method = authentication || (isOn(config.enable_sasl) ? 'sasl' : 'none');
    if (method === 'none') return { name, protocol: 'PLAINTEXT' };
    if (method === 'sasl') return { name, protocol: 'SASL_PLAINTEXT' };
    throw new OperatorError(
      `The listener ${name} has ${method}, but only sasl and none are supported.`,
    );
  });
  const properties = new Map<string, string>();
  if (protocols.some(({ protocol }) => protocol !== 'PLAINTEXT')) {
    const { user, password, mechanism } = bootstrapUser(variables);
    if (user === undefined) {
      throw new OperatorError(
        "SASL needs a first user, and Redpanda's admin API is not served: " +
          'set RP_BOOTSTRAP_USER=name:password.',
      );
    }
    properties.set('sasl.enabled.mechanisms', 'SCRAM-SHA-256,SCRAM-SHA-512');
    properties.set('ottla.format.add.scram', `${mechanism}=[name=${user},password="${password}"]`);
  }
  if (isOn(config.kafka_enable_authorization ?? config.enable_sasl)) {
    const users = [config.superusers ?? []].flat().map((name) => `User:${name}`);
    properties.set(
      'authorizer.class.name',
      'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    );
    properties.set('super.users', users.join(';'));
  }
  return { protocols, properties };
}

/** `RP_BOOTSTRAP_USER=name:password[:mechanism]` */
export function bootstrapUser({ RP_BOOTSTRAP_USER: text = '' }: NodeJS.ProcessEnv) {
  const [, user, password, mechanism = 'SCRAM-SHA-256'] =
    /^([^:]+):(.+?)(?::(SCRAM-SHA-\d+))?$/.exec(text) ?? [];
  return { user, password, mechanism };
}

/** `ottla start docker-compose.yml`: finds the Kafka service and its variables. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { errorMessage } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import { type Endpoint, isWildcardAddress } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from '../output';
import { endpointsOf, hasOtherNodes, isLoopback, setEndpoints } from './lists';

type Variables = NodeJS.ProcessEnv;

/** The fields that ottla reads. Source: the Compose Specification. */
interface Service {
  readonly image?: string;
  readonly hostname?: string;
  readonly container_name?: string;
  readonly environment?: string[] | Record<string, unknown>;
  readonly env_file?: string | (string | { path: string; required?: boolean })[];
  readonly extends?: unknown;
  readonly command?: unknown;
  readonly entrypoint?: unknown;
  readonly ports?: readonly (string | bigint | LongPort)[];
  readonly network_mode?: string;
  readonly networks?: string[] | Record<string, unknown>;
}

interface LongPort {
  readonly target?: string | bigint;
  readonly host_ip?: string;
  readonly protocol?: string;
}

type Networks = Record<string, { readonly driver_opts?: Record<string, string> } | null>;

/** Ports of the container, and the address of this machine at which Docker publishes them. */
interface Published {
  /** Empty for all interfaces. */
  readonly address: string;
  readonly first: number;
  readonly last: number;
}

export interface KafkaService {
  readonly variables: Variables;
  /** The names of the container, which exist only in Docker's network. */
  readonly hosts: readonly string[];
  readonly published: readonly Published[];
}

const BROKER_IMAGE = /(^|\/)(kafka|kafka-native|cp-kafka|cp-server|confluent-local)([:@]|$)/;
const BROKER_VARIABLE = /^KAFKA_(CFG_)?(PROCESS_ROLES|(ADVERTISED_)?LISTENERS)$/;
/** These are paths in the container. On this machine, they could belong to something else. */
const FOLDER_VARIABLE = /^KAFKA_(CFG_)?(METADATA_)?LOG_DIRS?$/;
/** `$$`, `$NAME`, `${NAME}` or `${NAME:-text}`. The text can contain one more level of braces. */
const REFERENCE = /\$(?:\$|([a-z_]\w*)|\{(\w+)(?:(:?)([-+?])((?:\{[^}]*\}|[^{}])*))?\})/gi;

/** `shell` has the values for `${NAME}`. Throws ExitError unless there is exactly one broker. */
export function readComposeFile(file: string, shell: Variables): KafkaService {
  try {
    const { parse }: typeof import('yaml') = require('yaml');
    const content = parse(readFileSync(file, 'utf8'), { merge: true, intAsBigInt: true });
    const [name, service] = findBroker(content?.services ?? {});
    if (service.extends !== undefined) {
      throw new Error(`${name} has \`extends\`. Use the output of \`docker compose config\`.`);
    }
    const outside = { ...readVariables(dirname(file), '.env', false), ...shell };
    return {
      variables: variablesOf(service, dirname(file), outside),
      published: publishedPorts(service, content.networks ?? {}, outside),
      hosts: [name, service.hostname ?? name, service.container_name ?? name],
    };
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot use ${file}: ${errorMessage(error)}`);
  }
}

function findBroker(services: Record<string, Service>): [string, Service] {
  const all = Object.entries(services);
  const configured = all.filter(([, service]) =>
    environmentOf(service).some(([name]) => BROKER_VARIABLE.test(name)),
  );
  // A container that creates topics has the same image, but a command of its own.
  const withImage = all.filter(
    ([, { image = '', command, entrypoint }]) =>
      BROKER_IMAGE.test(image) && !command && !entrypoint,
  );
  const brokers = configured.length > 0 ? configured : withImage;
  const [broker] = brokers;
  if (broker === undefined) {
    throw new Error('it has no Kafka service. Run `ottla start` without the file.');
  }
  if (brokers.length === 1) return broker;
  throw new Error(
    `it has several Kafka services (${brokers.map(([name]) => name).join(', ')}). ` +
      `Run \`ottla cluster --nodes ${brokers.length}\` instead.`,
  );
}

/** The value is null if the file leaves it to the shell. */
function environmentOf({ environment }: Service): [string, unknown][] {
  if (!Array.isArray(environment)) return Object.entries(environment ?? {});
  return environment.map((line) => {
    const [name = '', ...value] = line.split('=');
    return [name, value.length === 0 ? null : value.join('=')];
  });
}

function readVariables(folder: string, name: string, isRequired = true): Variables {
  const path = resolve(folder, name);
  return isRequired || existsSync(path) ? { ...parseEnv(readFileSync(path, 'utf8')) } : {};
}

function variablesOf(service: Service, folder: string, outside: Variables): Variables {
  const read = (name: string, isRequired?: boolean) => readVariables(folder, name, isRequired);
  const fromFiles = [service.env_file ?? []]
    .flat()
    .map((one) => (typeof one === 'string' ? read(one) : read(one.path, one.required)))
    .flatMap((variables) => Object.entries(variables));
  const own = environmentOf(service).map(
    ([name, value]) =>
      [name, value === null ? outside[name] : interpolate(String(value), outside)] as const,
  );
  return Object.fromEntries(
    [...fromFiles, ...own].filter(
      ([name, value]) => value !== undefined && !FOLDER_VARIABLE.test(name),
    ),
  );
}

function publishedPorts(service: Service, networks: Networks, outside: Variables): Published[] {
  const text = (value: unknown): string => interpolate(String(value ?? ''), outside).trim();
  if (text(service.network_mode) === 'host') return [{ address: '', first: 0, last: 65_535 }];
  const used = service.networks ?? ['default'];
  const defaultAddress = (Array.isArray(used) ? used : Object.keys(used))
    .map((name) => networks[name]?.driver_opts?.['com.docker.network.bridge.host_binding_ipv4'])
    .find(Boolean);
  return (service.ports ?? []).flatMap((port) => {
    const { target, host_ip, protocol } = typeof port === 'object' ? port : longPort(text(port));
    if (!/^(tcp)?$/i.test(text(protocol))) return [];
    const [first = 0, last = first] = text(target).split('-').map(Number);
    return [
      { address: (text(host_ip) || text(defaultAddress)).replace(/[[\]]/g, ''), first, last },
    ];
  });
}

/** Converts `[[address:]published:]target[/protocol]`. An IPv6 address needs no brackets. */
function longPort(short: string): LongPort {
  const [ports = '', protocol = ''] = short.split('/');
  const parts = ports.split(':');
  return { target: parts.at(-1) ?? '', host_ip: parts.slice(0, -2).join(':'), protocol };
}

function interpolate(text: string, variables: Variables): string {
  return text.replace(REFERENCE, (all, ...[bare, name = bare, colon, operator, other = '']) => {
    if (all === '$$') return '$';
    const value = variables[name];
    const isSet = colon ? Boolean(value) : value !== undefined;
    if (operator === '+') return isSet ? interpolate(other, variables) : '';
    if (isSet) return value ?? '';
    if (operator === '?') throw new Error(`set the variable ${name}. ${other}`);
    return interpolate(other, variables);
  });
}

/**
 * Lets no listener reach further than Docker did: it listens on the address at which its port is
 * published, or else on `localhost`. `inContainer` has the ports that the file refers to.
 */
export function asPublished(
  given: Properties,
  inContainer: Properties,
  { published, hosts }: KafkaService,
  log: Logger,
): Properties {
  const properties = new Map(given);
  // Such a node does not get ottla's default, but Kafka's.
  if (!given.has('listeners') && hasOtherNodes(given)) {
    properties.set('listeners', 'PLAINTEXT://:9092');
  }
  const named = (all: readonly Endpoint[], name: string) => all.find((one) => one.name === name);
  const listeners = endpointsOf(properties, 'listeners').map((listener) => {
    const { name } = listener;
    const { port } = named(endpointsOf(inContainer, 'listeners'), name) ?? listener;
    const addresses = published
      .filter(({ first, last }) => first <= port && port <= last)
      .map(({ address }) => address);
    if (isLoopback(listener.host) || addresses.includes('')) return listener;
    const advertised = named(endpointsOf(given, 'advertised.listeners'), name)?.host ?? '';
    const isLocal = advertised === '' || isLoopback(advertised) || hosts.includes(advertised);
    const host =
      addresses.find((one) => isLoopback(one) === isLocal) ?? addresses[0] ?? 'localhost';
    if (isLoopback(host) && !isLocal) {
      const fix = 'for clients on other machines, publish its port in the file or use --host';
      log.warn('only this machine can reach the listener', { listener: name, advertised, fix });
    }
    // Clients of `localhost` may try either loopback address.
    return { ...listener, host: host === '127.0.0.1' || host === '::1' ? 'localhost' : host };
  });
  setEndpoints(properties, 'listeners', listeners);
  return properties;
}

/**
 * Advertises `localhost` instead of the container. Other machines cannot use a listener that is
 * advertised as `localhost`, so it does not stay open to them, even if Docker published its port.
 */
export function onLocalhost(given: Properties, { hosts }: KafkaService): Properties {
  const advertised = endpointsOf(given, 'advertised.listeners').map((one) =>
    one.host === '' || hosts.includes(one.host) ? { ...one, host: 'localhost' } : one,
  );
  const listeners = endpointsOf(given, 'listeners').map((one) => {
    const host = advertised.find(({ name }) => name === one.name)?.host ?? 'localhost';
    const isOfContainer = isWildcardAddress(one.host) || hosts.includes(one.host);
    return isOfContainer && isLoopback(host) ? { ...one, host } : one;
  });
  const properties = new Map(given);
  setEndpoints(properties, 'listeners', listeners);
  setEndpoints(properties, 'advertised.listeners', advertised);
  return properties;
}

/**
 * Derives how the services of a compose file behave with the original images. It shares no code
 * with ottla's own reading of the variables, so that it does not repeat a bug of that code.
 */
import { accessSync, constants, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { toPem } from 'jks-js';
import type { Attempt, Login } from './client';

/** A service as `docker compose config` prints it. */
export interface Service {
  image?: string;
  command?: string[] | null;
  entrypoint?: string[] | null;
  environment?: Record<string, string | null>;
  hostname?: string;
  container_name?: string;
  network_mode?: string;
  networks?: Record<string, { aliases?: string[] } | null>;
  ports?: { target: number; published?: string }[];
  volumes?: { type: string; source?: string; target: string }[];
  depends_on?: Record<string, unknown>;
  [other: string]: unknown;
}

const KAFKA_IMAGE =
  /(cp-kafka|cp-server|cp-enterprise-kafka|confluent-local|apache\/kafka(-native)?|(bitnami\w*|wurstmeister)\/kafka|\/redpanda)([:@}]|$)/;
const STARTS_NODE = /docker\/(run|launch)|\/run\.sh|start-kafka|server-start|redpanda\s+start/;

export const commandOf = ({ entrypoint, command }: Service): string =>
  [...(entrypoint ?? []), ...(command ?? [])].join(' ');

/** Returns undefined for a service that keeps its image. */
export function roleOf(
  service: Service,
): 'broker' | 'controller' | 'zookeeper' | 'registry' | 'tool' | undefined {
  if (service.image?.includes('cp-schema-registry') && commandOf(service) === '') return 'registry';
  if (/zookeeper([:@]|$)/.test(service.image ?? '')) return 'zookeeper';
  if (!KAFKA_IMAGE.test(service.image ?? '')) return undefined;
  const command = commandOf(service);
  const advertises = setting(service, 'ADVERTISED_LISTENERS')?.includes('://');
  if (command !== '' && !STARTS_NODE.test(command) && !advertises) {
    return 'tool';
  }
  return setting(service, 'PROCESS_ROLES') === 'controller' ? 'controller' : 'broker';
}

function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EACCES' || code === 'ENOENT') return false;
    throw error;
  }
}

/** The paths of the files that a service mounts, without those that only its container may read. */
function mountedFiles({ volumes = [] }: Service): string[] {
  const walk = (path: string): string[] => {
    if (!isReadable(path)) return [];
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory()) return readdirSync(path).flatMap((name) => walk(join(path, name)));
    return stats?.isFile() ? [path] : [];
  };
  return volumes.flatMap(({ type, source }) => (type === 'bind' && source ? walk(source) : []));
}

const readMounted = (service: Service, pattern: RegExp): string[] =>
  mountedFiles(service).flatMap((path) => (pattern.test(path) ? [readFileSync(path, 'utf8')] : []));

function setting(service: Service, name: string): string | undefined {
  const { environment } = service;
  const line = new RegExp(`^${name.replaceAll('_', '.')}=(.+)`, 'im');
  return (
    environment?.[`KAFKA_CFG_${name}`] ||
    environment?.[`KAFKA_${name}`] ||
    line.exec(readMounted(service, /server\.properties$/).join('\n'))?.[1]
  );
}

const flag = (service: Service, name: string): string | undefined =>
  new RegExp(`--${name}[ =]+"?([^ "]+)`).exec(commandOf(service))?.[1];

/** Brokers with the same result belong to one cluster. */
export function clusterOf(name: string, service: Service): string {
  if (service.image?.includes('redpanda')) {
    return flag(service, 'seeds')?.split(':')[0] ?? name;
  }
  const peers = [
    'CONTROLLER_QUORUM_VOTERS',
    'ZOOKEEPER_CONNECT',
    'CONTROLLER_QUORUM_BOOTSTRAP_SERVERS',
  ]
    .map((each) => setting(service, each))
    .find(Boolean);
  if (peers === undefined || (/localhost|127\.0/.test(peers) && service.network_mode !== 'host')) {
    return name;
  }
  return peers
    .split(/\s*,\s*/)
    .sort()
    .join();
}

/** The topics that the variables or the command name literally. */
export function topicsOf(service: Service): string[] {
  const listed = service.environment?.KAFKA_CREATE_TOPICS?.split(/[,\n]/) ?? [];
  const created = commandOf(service)
    .replaceAll('\\\n', ' ')
    .split(/&&|;|\n|(?=kafka-topics)/)
    .filter((command) => /--create|topic create/.test(command))
    .map(
      (command) => /(?:--topic[ =]+|topic create +)["']?(\w[\w.-]*)(["'\s]|$)/.exec(command)?.[1],
    );
  return [...listed.map((topic) => topic.split(':')[0]?.trim()), ...created].flatMap((topic) =>
    topic ? [topic] : [],
  );
}

function parseListeners(list: string): { name: string; host: string; port: number }[] {
  return [...list.matchAll(/(?:([\w-]+):\/\/)?([^,:\s]*):(\d+)/g)].map(([, name, host, port]) => ({
    name: name?.toUpperCase() ?? 'PLAINTEXT',
    host: host ?? '',
    port: Number(port),
  }));
}

function listenersOf(name: string, service: Service) {
  const listeners = setting(service, 'LISTENERS') ?? flag(service, 'kafka-addr');
  const port = setting(service, 'PORT') ?? 9092;
  const advertised =
    setting(service, 'ADVERTISED_LISTENERS') ?? flag(service, 'advertise-kafka-addr');
  const isOnlyLocal = /apache|confluent-local/.test(service.image ?? '');
  const host = setting(service, 'ADVERTISED_HOST_NAME') ?? (isOnlyLocal ? 'localhost' : name);
  const fallback = `${host}:${setting(service, 'ADVERTISED_PORT') ?? port}`;
  const bound = parseListeners(listeners ?? advertised?.replace(/\/\/[^:]*/g, '//') ?? `:${port}`);
  const controllers = setting(service, 'CONTROLLER_LISTENER_NAMES') ?? '';
  const protocols = setting(service, 'LISTENER_SECURITY_PROTOCOL_MAP') ?? '';
  return parseListeners(advertised ?? listeners ?? fallback).flatMap((each) => {
    const socket = bound.find((other) => other.name === each.name);
    if (socket === undefined || controllers.toUpperCase() === each.name) return [];
    const mapped = new RegExp(`(?:^|,)\\s*${each.name}:(\\w+)`, 'i').exec(protocols)?.[1];
    return [{ ...each, socket, protocol: mapped ?? each.name }];
  });
}

/** The broker's own key. It serves as the client's, because the broker trusts its issuer. */
function identityOf(service: Service): Attempt['identity'] {
  const variables = Object.entries(service.environment ?? {});
  const passwords = [
    ...variables.flatMap(([name, value]) => (name.endsWith('PASSWORD') && value ? [value] : [])),
    ...readMounted(service, /(cred|password)[^/]*$/).map((text) => text.trim()),
  ];
  for (const path of mountedFiles(service).filter((each) => /keystore.*\.(jks|p12)$/.test(each))) {
    for (const password of passwords) {
      try {
        const [{ key, cert } = {}] = Object.values(toPem(readFileSync(path), password));
        if (key && cert) return { key, cert };
      } catch {
        // The password belongs to another file.
      }
    }
  }
  return undefined;
}

export const textOf = (service: Service): string =>
  [
    ...Object.values(service.environment ?? {}),
    commandOf(service),
    ...readMounted(service, /jaas|\.conf|\.properties|\.sh$/),
  ].join('\n');

function loginsOf(broker: Service, services: readonly Service[]): Login[] {
  const text = services.map(textOf).join('\n');
  const find = (pattern: RegExp, mechanisms: Login['mechanism'][]): Login[] =>
    [...text.matchAll(pattern)].flatMap(({ groups }) =>
      mechanisms.map((mechanism) => ({ mechanism, username: '', password: '', ...groups })),
    );
  const scram =
    /SCRAM-SHA-\d+=\[[^\]]*password=(?<password>[^,\]]+)[^;\n]*?-name (?<username>\w+)/g;
  const { KAFKA_CLIENT_USERS: users, KAFKA_CLIENT_PASSWORDS: passwords } = broker.environment ?? {};
  const [username = 'user', password = 'bitnami'] = [
    users?.split(',')[0],
    passwords?.split(',')[0],
  ];
  const all: Login['mechanism'][] = ['plain', 'scram-sha-256', 'scram-sha-512'];
  const logins = [
    ...find(/user_(?<username>\w+)="(?<password>[^"]+)"/g, ['plain']),
    ...find(/unsecuredLoginStringClaim_sub="(?<username>\w+)/g, ['oauthbearer']),
    ...find(scram, all.slice(1)),
    ...find(/-name (?<username>\w+)[^;\n]*?\[password=(?<password>[^,\]]+)/g, all.slice(1)),
    ...(broker.image?.includes('bitnami')
      ? all.map((mechanism) => ({ mechanism, username, password }))
      : []),
  ];
  return [...new Map(logins.map((login) => [JSON.stringify(login), login])).values()];
}

/** Where a client runs: on the host, in another container, or in the broker's own. */
export type ClientLocation = 'host' | 'network' | 'broker';

/** Every way in which a client reaches this broker with the original image. */
export function attemptsOf(
  name: string,
  service: Service,
  services: readonly Service[],
): (Attempt & { place: ClientLocation })[] {
  const aliases = Object.values(service.networks ?? {}).flatMap((each) => each?.aliases ?? []);
  const names = [name, service.hostname, service.container_name, ...aliases, ''];
  const attempts = listenersOf(name, service).map(({ host, port, socket, protocol }) => {
    const isOpen = !/^(localhost|127\.)/.test(socket.host);
    const isPublished = service.ports?.some(
      ({ target, published }) => target === socket.port && Number(published) === port,
    );
    const places: ClientLocation[] = [];
    if (service.network_mode === 'host' || (isOpen && isPublished && host !== ''))
      places.push('host');
    if (isOpen && names.includes(host) && port === socket.port && service.networks)
      places.push('network');
    return {
      places,
      host: host || name,
      port,
      socketPort: socket.port,
      usesTls: /^(SASL_)?SSL$/.test(protocol),
      identity: /^(SASL_)?SSL$/.test(protocol) ? identityOf(service) : undefined,
      logins: /^SASL_(SSL|PLAINTEXT)$/.test(protocol) ? loginsOf(service, services) : undefined,
      hasAcls: setting(service, 'AUTHORIZER_CLASS_NAME') !== undefined,
    };
  });
  const found = attempts.flatMap((each) => each.places.map((place) => ({ ...each, place })));
  if (found.length > 0) return found;
  return attempts.slice(0, 1).map((each) => ({ ...each, port: each.socketPort, place: 'broker' }));
}

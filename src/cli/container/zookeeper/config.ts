/**
 * Detects whether a container was configured for ZooKeeper. Reads the settings, and prepares the
 * directory, of the substitute that ottla runs in ZooKeeper's place.
 */

import { accessSync, constants, cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { invariant } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import type { Logger } from '../../../platform/platform';
import type { Properties } from '../../../settings/settings';
import { readProperties } from '../../shared/properties-file';
import { ensureUserDir } from '../../shared/user-dir';
import { hasVariable, type Variables } from '../container';
import { formatChownCommand } from '../existing-data';
import { ALL_INTERFACES } from '../listeners';
import { isDurableEnough, readMounts, WURSTMEISTER_VOLUME, ZOOKEEPER_VOLUME } from '../volumes';
import { DEFAULT_CLIENT_PORT } from './messages';

/**
 * Matches variables of the images cp-zookeeper, bitnami/zookeeper and zookeeper. The prefix
 * `ZOOKEEPER_` is not enough, because Kubernetes adds such variables to other containers.
 */
const ZOOKEEPER_VARIABLE =
  /^(ZOO_|ALLOW_ANONYMOUS_LOGIN$|ZOOKEEPER_((SECURE_)?CLIENT_PORT|SERVERS?(_ID)?|TICK_TIME)$)/;
/** Matches the variables that only a broker has. */
const BROKER_VARIABLE = /^KAFKA_(CFG_)?(ZOOKEEPER_CONNECT|PROCESS_ROLES|(ADVERTISED_)?LISTENERS)$/;
/** The variables with which a server or a broker turns on ZooKeeper's SASL or TLS. */
const SECURITY_VARIABLES = [
  /^ZOO_(ENABLE_\w*AUTH|TLS_\w+_ENABLE)$/,
  /^ZOOKEEPER_\w*(AUTH_?PROVIDER|AUTH_?SCHEME|AUTH_ENABLED|SASL|SECURE|SSL_?QUORUM$)/,
  /^KAFKA_(CFG_)?ZOOKEEPER_(SET_ACL|SSL_CLIENT_ENABLE)$/,
];
/** These match `name=value` in `zoo.cfg`, in `ZOO_CFG_EXTRA`, or in the options of Java. */
const SECURITY_SETTINGS = [
  /(auth\.login\.config|authProvider\.\w+|ClientAuthScheme|SASLAuth|enableSasl)=(?!false\b)/i,
  /(enforce\.auth\.enabled|secureClientPort|sslQuorum|portUnification)=(?!false\b)/i,
  // The `S` matches SASL, SSL and SASL_SSL, but not PLAINTEXT.
  /^KAFKA_ZOOKEEPER_PROTOCOL=S/i,
];
/** Matches `NAME=value` of a broker's variable that mentions authentication or an authorizer. */
const BROKER_SECURITY = /^KAFKA_.*(SASL|AUTHORIZER|CLIENT_AUTH)/s;
/** Matches entries of a protocol map such as `SASL_SSL:SASL_SSL`, which many files have unused. */
const DEFAULT_SASL_MAPPINGS = /(SASL_\w+):\1/g;
const DISABLED = /^\s*(false|no)\s*$/i;

/** Matches `[server.ID=]host:quorumPort:electionPort`. */
const SERVER_ADDRESS = /(?:server\.(?<id>\d+)=)?(?<host>[\w.-]+):(?<quorum>\d+):(?<election>\d+)/;
/** Matches what can follow the address: `[:role][:ID][;[ip:]clientPort]`. */
const SERVER_SUFFIX =
  /(?::[a-z]*)?(?::(?<trailingId>\d+))?(?:;(?:[\d.]+:)?(?<client>\d+)(?=[\s,]|$))?/;
const SERVER_ENTRIES = new RegExp(SERVER_ADDRESS.source + SERVER_SUFFIX.source, 'g');

const MOUNTED_FILES = ['/conf/zoo.cfg', '/opt/bitnami/zookeeper/conf/zoo.cfg'];
/** Where the images of ZooKeeper have their data. */
const DATA_MOUNT =
  /^(\/data|\/bitnami(\/zookeeper)?|\/(var\/lib|tmp|opt)\/zookeeper[\d.-]*)(\/data)?$/;
/** A single server derives its quorum port from its client port, so 2181 gives the usual 2888. */
const QUORUM_PORT_DISTANCE = 2888 - DEFAULT_CLIENT_PORT;
const DEFAULT_ADMIN_PORT = 8080;
const DEFAULT_SERVER_ID = 1;
/** The file in the substitute's directory that holds the records of its clusters. */
export const CLUSTERS_FILE = 'clusters.json';

/** A member of a ZooKeeper ensemble. */
export interface EnsembleServer {
  readonly id: number;
  readonly host: string;
  /** The controller listens here. */
  readonly quorumPort: number;
  /** The servers of an ensemble exchange their clusters here. A single server does not use it. */
  readonly electionPort: number;
}

/** The settings of the ZooKeeper server that this container replaces. */
export interface ZooKeeperConfig {
  readonly clientPort: number;
  /** The port of ZooKeeper's AdminServer, or undefined if that is off. */
  readonly adminPort: number | undefined;
  /** This server. It is the same object as its entry in `ensemble`. */
  readonly self: EnsembleServer;
  /** All servers including this one, sorted by id. */
  readonly ensemble: readonly EnsembleServer[];
  /** ZooKeeper's data directory, or undefined if the user has not set one. */
  readonly dataDir: string | undefined;
  /** The variables and settings that turn on SASL or TLS. The substitute then needs a secret. */
  readonly securedBy: readonly string[];
}

interface ListedServer extends EnsembleServer {
  readonly clientPort: number | undefined;
}

/** The sources of ZooKeeper's settings. The file takes precedence. */
interface Sources {
  readonly file: Properties;
  readonly variables: Variables;
}

/** Whether the container was configured for an image of ZooKeeper. */
export function isZooKeeper(variables: Variables): boolean {
  if (hasBrokerVariables(variables)) return false;
  return (
    hasVariable(variables, ZOOKEEPER_VARIABLE) ||
    // ZooKeeper takes its Java options from `*JVMFLAGS`, and Kafka from `KAFKA_OPTS`.
    findZooKeeperSecurity(Object.entries(variables)).some((name) => name.endsWith('JVMFLAGS')) ||
    MOUNTED_FILES.some((path) => existsSync(path))
  );
}

/** Whether the variables give a Kafka node its cluster or its listeners. */
export function hasBrokerVariables(variables: Variables): boolean {
  return hasVariable(variables, BROKER_VARIABLE);
}

/** Returns the names of the variables or settings that turn on SASL or TLS in ZooKeeper. */
export function findZooKeeperSecurity(
  entries: Iterable<readonly [string, string | undefined]>,
): string[] {
  return [...entries].filter(([name, value]) => enablesSecurity(name, value)).map(([name]) => name);
}

function enablesSecurity(name: string, value = ''): boolean {
  if (value.trim() === '' || DISABLED.test(value)) return false;
  return (
    SECURITY_VARIABLES.some((pattern) => pattern.test(name)) ||
    SECURITY_SETTINGS.some((pattern) => pattern.test(`${name}=${value}`))
  );
}

/** Whether a broker's variables suggest logins or ACLs. */
export function mayHaveLoginsOrAcls(variables: Variables): boolean {
  return Object.entries(variables).some(([name, value = '']) =>
    BROKER_SECURITY.test(`${name}=${value.replace(DEFAULT_SASL_MAPPINGS, '')}`),
  );
}

/**
 * Reads ZooKeeper's settings. `path` is a `zoo.cfg` or `zookeeper.properties`, which need not
 * exist. Throws an OperatorError if a numeric setting is malformed or the ensemble lacks this
 * server.
 */
export function readZooKeeperConfig(variables: Variables, path?: string): ZooKeeperConfig {
  const file = readConfigFile(path);
  const sources = { file, variables };
  const dataDir = file.get('dataDir') ?? variables.ZOO_DATA_DIR ?? variables.ZOOKEEPER_DATA_DIR;
  const servers = parseServers(sources);
  const ownEntry = findOwnEntry(servers, readServerId(sources, dataDir));
  const clientPort =
    ownEntry?.clientPort ??
    readPortOrId(sources, 'clientPort', ['ZOOKEEPER_CLIENT_PORT', 'ZOO_PORT_NUMBER', 'ZOO_PORT']) ??
    DEFAULT_CLIENT_PORT;

  const isEnsemble = servers.length > 1 && ownEntry !== undefined;
  const self = isEnsemble ? ownEntry : describeSingleServer(clientPort);
  return {
    clientPort,
    adminPort: readAdminPort(sources),
    self,
    ensemble: isEnsemble ? servers : [self],
    dataDir,
    securedBy: findZooKeeperSecurity([...Object.entries(variables), ...file]),
  };
}

function readConfigFile(path: string | undefined): Properties {
  for (const candidate of [path, ...MOUNTED_FILES]) {
    if (candidate !== undefined && existsSync(candidate)) return readProperties(candidate);
  }
  return new Map();
}

function readPortOrId(
  { file, variables }: Sources,
  setting: string,
  variableNames: readonly string[],
): number | undefined {
  const text = file.get(setting) || variableNames.map((name) => variables[name]).find(Boolean);
  if (text === undefined) return undefined;
  if (/^\d{1,5}$/.test(text.trim())) return Number(text);
  throw new OperatorError(`${variableNames.join(' or ')} must be a number, not '${text}'.`);
}

function readServerId(sources: Sources, dataDir: string | undefined): number {
  const id = readPortOrId(sources, 'myid', ['ZOOKEEPER_SERVER_ID', 'ZOO_MY_ID', 'ZOO_SERVER_ID']);
  if (id !== undefined) return id;
  if (dataDir === undefined) return DEFAULT_SERVER_ID;
  const idFile = `${dataDir}/myid`;
  // A single server ignores its id. In an ensemble, `findOwnEntry` rejects a malformed one.
  return existsSync(idFile) ? Number(readFileSync(idFile, 'utf8')) : DEFAULT_SERVER_ID;
}

function readAdminPort(sources: Sources): number | undefined {
  const { file, variables } = sources;
  const port = readPortOrId(sources, 'admin.serverPort', [
    'ZOOKEEPER_ADMIN_SERVER_PORT',
    'ZOO_ADMIN_SERVER_PORT_NUMBER',
  ]);
  const switches = [
    file.get('admin.enableServer'),
    variables.ZOOKEEPER_ADMIN_ENABLE_SERVER,
    variables.ZOO_ADMINSERVER_ENABLED,
    variables.ZOO_ENABLE_ADMIN_SERVER,
  ];
  if (switches.some((value) => value !== undefined && DISABLED.test(value))) return undefined;
  return port ?? DEFAULT_ADMIN_PORT;
}

/**
 * Returns the ensemble, ordered by id. The images write it in three ways:
 * - Confluent: `a:2888:3888;b:2888:3888`
 * - Bitnami: `a:2888:3888::1,b:2888:3888::2`
 * - ZooKeeper: `server.1=a:2888:3888;2181 server.2=b:2888:3888;2181`
 */
function parseServers({ file, variables }: Sources): ListedServer[] {
  const fileLines = [...file]
    .filter(([name]) => /^server\.\d+$/.test(name))
    .map(([name, value]) => `${name}=${value}`);
  const variableText = variables.ZOOKEEPER_SERVERS ?? variables.ZOO_SERVERS ?? '';
  const text = fileLines.length > 0 ? fileLines.join(' ') : variableText;

  const servers = [...text.matchAll(SERVER_ENTRIES)].map(({ groups }, index) => {
    invariant(groups?.host !== undefined, 'the pattern of a server requires a host');
    return {
      id: Number(groups.id ?? groups.trailingId ?? index + 1),
      host: groups.host,
      quorumPort: Number(groups.quorum),
      electionPort: Number(groups.election),
      clientPort: groups.client === undefined ? undefined : Number(groups.client),
    };
  });
  return servers.sort((left, right) => left.id - right.id);
}

function findOwnEntry(servers: readonly ListedServer[], ownId: number): ListedServer | undefined {
  if (servers.length <= 1) return servers[0];
  const entry = servers.find(({ id }) => id === ownId);
  if (entry !== undefined) return entry;

  const ids = servers.map(({ id }) => id).join(', ');
  throw new OperatorError(
    `This is server ${ownId}, but the ensemble has only ${ids}: ` +
      'set ZOOKEEPER_SERVER_ID, ZOO_MY_ID or ZOO_SERVER_ID to one of them.',
  );
}

/** A single server has no peers, so it never opens its election port. */
function describeSingleServer(clientPort: number): EnsembleServer {
  const quorumPort = clientPort + QUORUM_PORT_DISTANCE;
  return { id: DEFAULT_SERVER_ID, host: ALL_INTERFACES, quorumPort, electionPort: 0 };
}

/**
 * Returns the directory for the substitute's metadata, inside ZooKeeper's. It is on a volume if
 * possible: brokers keep their data when Compose recreates them, and then need this metadata.
 * If that volume is not writable, this warns and returns a fallback directory. Once the volume is
 * writable, this copies the metadata there, provided that the fallback was an anonymous volume.
 */
export function prepareSubstituteDir(
  { dataDir }: ZooKeeperConfig,
  log: Logger,
  mounts = readMounts(),
): string {
  const canUseDataDir = dataDir !== undefined && isDurableEnough(dataDir, mounts);
  const parentDir = canUseDataDir
    ? dataDir
    : mounts.userPaths.find((path) => DATA_MOUNT.test(path));
  if (parentDir === undefined) return `${ZOOKEEPER_VOLUME}/ottla`;

  const dir = `${parentDir}/ottla`;
  // The user's volume can be at ZOOKEEPER_VOLUME itself, so there is a second choice.
  const anonymousVolume = [ZOOKEEPER_VOLUME, WURSTMEISTER_VOLUME].find((path) =>
    mounts.anonymousPaths.includes(path),
  );
  const fallbackDir = anonymousVolume && join(anonymousVolume, 'ottla-zookeeper');
  try {
    mkdirSync(parentDir, { recursive: true });
    accessSync(existsSync(dir) ? dir : parentDir, constants.W_OK);
  } catch (error) {
    // This is common, because most images of ZooKeeper run as root. A warning is enough, since the
    // brokers notice if the controller loses its data.
    const fix = `restart this container after: ${formatChownCommand([dir])}`;
    log.warn('the metadata stays in this container, not in its volume', {
      dir: parentDir,
      error,
      fix,
    });
    return fallbackDir ?? join(ensureUserDir(), 'zookeeper');
  }

  // After the suggested chown, the brokers still need the metadata in the fallback directory.
  if (fallbackDir !== undefined && hasClusters(fallbackDir) && !hasClusters(dir)) {
    cpSync(fallbackDir, dir, { recursive: true });
  }
  return dir;
}

function hasClusters(dir: string): boolean {
  return existsSync(`${dir}/${CLUSTERS_FILE}`);
}

/** Detects whether a container replaces ZooKeeper, and reads its settings. */
import { accessSync, constants, cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OperatorError } from '../../../base/operator-error';
import type { Logger } from '../../../platform/platform';
import type { Properties } from '../../../settings/settings';
import { readProperties } from '../../shared/properties-file';
import { chownCommand } from '../existing-data';
import { isUserMount, readMounts, WURSTMEISTER_VOLUME, ZOOKEEPER_VOLUME } from '../volumes';

/**
 * Used by cp-zookeeper, bitnami/zookeeper and zookeeper. Kubernetes adds others with `ZOOKEEPER_`.
 */
const ZOOKEEPER_VARIABLE =
  /^(ZOO_|ALLOW_ANONYMOUS_LOGIN$|ZOOKEEPER_((SECURE_)?CLIENT_PORT|SERVERS?(_ID)?|TICK_TIME)$)/;
const BROKER_VARIABLE = /^KAFKA_(CFG_)?(ZOOKEEPER_CONNECT|PROCESS_ROLES|(ADVERTISED_)?LISTENERS)$/;
/** The variables with which a server or a broker turns on ZooKeeper's SASL or TLS. */
const SECURITY_VARIABLES = [
  /^ZOO_(ENABLE_\w*AUTH|TLS_\w+_ENABLE)$/,
  /^ZOOKEEPER_\w*(AUTH_?PROVIDER|AUTH_?SCHEME|AUTH_ENABLED|SASL|SECURE|SSL_?QUORUM$)/,
  /^KAFKA_(CFG_)?ZOOKEEPER_(SET_ACL|SSL_CLIENT_ENABLE)$/,
];
/** The same as `name=value`: in `zoo.cfg`, in `ZOO_CFG_EXTRA`, or in the options of Java. */
const SECURITY_SETTINGS = [
  /(auth\.login\.config|authProvider\.\w+|ClientAuthScheme|SASLAuth|enableSasl)=(?!false\b)/i,
  /(enforce\.auth\.enabled|secureClientPort|sslQuorum|portUnification)=(?!false\b)/i,
  /^KAFKA_ZOOKEEPER_PROTOCOL=S/i,
];
const MOUNTED_FILES = ['/conf/zoo.cfg', '/opt/bitnami/zookeeper/conf/zoo.cfg'];
/** Where the images of ZooKeeper have their data. */
const DATA_MOUNT =
  /^(\/data|\/bitnami(\/zookeeper)?|\/(var\/lib|tmp|opt)\/zookeeper[\d.-]*)(\/data)?$/;
/** A server on port 2181 uses 2888 for other servers. */
const QUORUM_PORT_DISTANCE = 707;

type Variables = Readonly<Record<string, string | undefined>>;

export interface Server {
  readonly id: number;
  readonly host: string;
  /** The controller listens here. */
  readonly quorumPort: number;
  /** The servers of an ensemble tell each other about their clusters here. */
  readonly electionPort: number;
}

export interface Role {
  readonly clientPort: number;
  /** The port of ZooKeeper's AdminServer, if it is on. */
  readonly adminPort: number | undefined;
  readonly self: Server;
  /** All servers including this one, by id. */
  readonly ensemble: readonly Server[];
  readonly dataDir: string | undefined;
  /** The variables and settings that turn on SASL or TLS. The substitute then needs a secret. */
  readonly securedBy: readonly string[];
}

const hasAny = (variables: Variables, pattern: RegExp): boolean =>
  Object.entries(variables).some(([name, value]) => value && pattern.test(name));

export const hasBrokerVariables = (variables: Variables): boolean =>
  hasAny(variables, BROKER_VARIABLE);

export const isZooKeeper = (variables: Variables): boolean =>
  !hasBrokerVariables(variables) &&
  (hasAny(variables, ZOOKEEPER_VARIABLE) ||
    zooKeeperSecurity(Object.entries(variables)).some((name) => name.endsWith('JVMFLAGS')) ||
    MOUNTED_FILES.some((path) => existsSync(path)));

/** The names of the variables or settings that turn on SASL or TLS in ZooKeeper. */
export const zooKeeperSecurity = (entries: Iterable<readonly [string, string | undefined]>) =>
  [...entries]
    .filter(([, value = '']) => !/^(false|no|)$/i.test(value.trim()))
    .filter(
      ([name, value]) =>
        SECURITY_VARIABLES.some((pattern) => pattern.test(name)) ||
        SECURITY_SETTINGS.some((pattern) => pattern.test(`${name}=${value}`)),
    )
    .map(([name]) => name);

/** Whether a broker's variables suggest logins or ACLs. Many files map all four protocols. */
export const mayHaveLogins = (variables: Variables): boolean =>
  Object.entries(variables).some(([name, value = '']) =>
    /^KAFKA_.*(SASL|AUTHORIZER|CLIENT_AUTH)/s.test(
      `${name}=${value.replace(/(SASL_\w+):\1/g, '')}`,
    ),
  );

/** `path` is a `zoo.cfg` or `zookeeper.properties`, which need not exist. Throws OperatorError. */
export function readRole(variables: Variables, path?: string): Role {
  const found = [path ?? [], MOUNTED_FILES].flat().find((one) => existsSync(one));
  const file: Properties = found === undefined ? new Map() : readProperties(found);
  const number = (setting: string, ...names: string[]): number | undefined => {
    const text = [file.get(setting), ...names.map((name) => variables[name])].find(Boolean);
    if (text === undefined || /^\d{1,5}$/.test(text.trim())) return text ? Number(text) : undefined;
    throw new OperatorError(`${names.join(' or ')} must be a number, not '${text}'.`);
  };
  const dataDir = file.get('dataDir') ?? variables.ZOO_DATA_DIR ?? variables.ZOOKEEPER_DATA_DIR;
  const idFile = `${dataDir}/myid`;
  const id =
    number('myid', 'ZOOKEEPER_SERVER_ID', 'ZOO_MY_ID', 'ZOO_SERVER_ID') ??
    (existsSync(idFile) ? Number(readFileSync(idFile, 'utf8')) : 1);
  const listed = serversOf(variables, file);
  const own = listed.length === 1 ? listed[0] : listed.find((server) => server.id === id);
  if (listed.length > 1 && own === undefined) {
    throw new OperatorError(
      `This is server ${id}, but the ensemble has only ${listed.map((one) => one.id).join(', ')}` +
        ': set ZOOKEEPER_SERVER_ID, ZOO_MY_ID or ZOO_SERVER_ID to one of them.',
    );
  }
  const clientPort =
    own?.clientPort ??
    number('clientPort', 'ZOOKEEPER_CLIENT_PORT', 'ZOO_PORT_NUMBER', 'ZOO_PORT') ??
    2181;
  const alone = { id: 1, host: '', quorumPort: clientPort + QUORUM_PORT_DISTANCE, electionPort: 0 };
  const self = listed.length > 1 && own !== undefined ? own : alone;
  const hasNoAdmin = [
    file.get('admin.enableServer'),
    variables.ZOOKEEPER_ADMIN_ENABLE_SERVER,
    variables.ZOO_ADMINSERVER_ENABLED,
    variables.ZOO_ENABLE_ADMIN_SERVER,
  ].some((text) => /^(false|no)$/i.test(text ?? ''));
  const adminPort =
    number('admin.serverPort', 'ZOOKEEPER_ADMIN_SERVER_PORT', 'ZOO_ADMIN_SERVER_PORT_NUMBER') ??
    8080;
  return {
    clientPort,
    adminPort: hasNoAdmin ? undefined : adminPort,
    self,
    ensemble: self === alone ? [self] : listed,
    dataDir,
    securedBy: zooKeeperSecurity([...Object.entries(variables), ...file]),
  };
}

/**
 * The images write `a:2888:3888;b:2888:3888` (Confluent), `a:2888:3888::1,b:2888:3888::2` (Bitnami)
 * and `server.1=a:2888:3888;2181 server.2=b:2888:3888;2181`.
 */
function serversOf(variables: Variables, file: Properties) {
  const lines = [...file].filter(([name]) => /^server\.\d+$/.test(name));
  const text =
    lines.map((line) => line.join('=')).join(' ') ||
    (variables.ZOOKEEPER_SERVERS ?? variables.ZOO_SERVERS ?? '');
  const address = /(?:server\.(\d+)=)?([\w.-]+):(\d+):(\d+)/;
  const details = /(?::[a-z]*)?(?::(\d+))?(?:;(?:[\d.]+:)?(\d+)(?=[\s,]|$))?/;
  const server = new RegExp(address.source + details.source, 'g');
  return [...text.matchAll(server)]
    .map(([, before, host = '', quorumPort, electionPort, after, clientPort], index) => ({
      id: Number(before ?? after ?? index + 1),
      host,
      quorumPort: Number(quorumPort),
      electionPort: Number(electionPort),
      clientPort: clientPort === undefined ? undefined : Number(clientPort),
    }))
    .sort((one, other) => one.id - other.id);
}

/** A directory of ottla's own inside ZooKeeper's, on a volume if there is one. */
export function dataDirOf({ dataDir }: Role, log: Logger, mounts = readMounts()): string {
  // Brokers keep their data when Compose recreates them, and cannot start without this metadata.
  const isKept =
    dataDir !== undefined && (mounts.ofImage.length === 0 || isUserMount(dataDir, mounts));
  const dir = isKept ? dataDir : mounts.ofUser.find((path) => DATA_MOUNT.test(path));
  if (dir === undefined) return `${ZOOKEEPER_VOLUME}/ottla`;
  const own = `${dir}/ottla`;
  // The user's volume can be at the default directory itself.
  const volume = [ZOOKEEPER_VOLUME, WURSTMEISTER_VOLUME].find((path) =>
    mounts.ofImage.includes(path),
  );
  const spare = join(volume ?? tmpdir(), 'ottla-zookeeper');
  try {
    mkdirSync(dir, { recursive: true });
    accessSync(existsSync(own) ? own : dir, constants.W_OK);
  } catch (error) {
    // Most images of ZooKeeper run as root. Brokers notice if the controller loses its data.
    const fix = `restart this container after: ${chownCommand([own])}`;
    log.warn('the metadata stays in this container, not in its volume', { dir, error, fix });
    return spare;
  }
  // After the suggested chown, the brokers still need the metadata in the fallback directory.
  const hasClusters = (path: string) => existsSync(`${path}/clusters.json`);
  if (volume !== undefined && hasClusters(spare) && !hasClusters(own)) {
    cpSync(spare, own, { recursive: true });
  }
  return own;
}

/**
 * `ottla cluster`: runs several nodes on this machine, each in its own process. This process
 * supervises them. It also relays the console and the schema registry to a node that is up, so that
 * their URLs keep working when a node fails.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DEFAULT_PORT, MAX_PORT } from '../../base/addresses';
import { DirLockedError } from '../../base/dir-locked-error';
import type { NodeId } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { type LocalCluster, membersOf, newLocalCluster } from '../../broker/local-cluster';
import { defaultControllerCount } from '../../broker/plan/complete-plans';
import { idOf, toSettings } from '../../broker/plan/node-plan';
import { nodePlatform } from '../../platform/node';
import type { Platform } from '../../platform/platform';
import { withFastDefaults } from '../../settings/differences';
import {
  disablesHttpPort,
  enablesHttpPort,
  HTTP_PORT,
  REGISTRY_PORT,
} from '../../settings/http-port';
import type { Properties } from '../../settings/settings';
import { claimFreePorts, isPortAvailable, releasePorts } from '../../testing/embed/free-ports';
import type * as Relay from '../../tools/endpoints/relay';
import { writeGitignore } from '../shared/gitignore';
import {
  appendMetricsUrl,
  formatServiceLines,
  type HttpUrls,
  isInteractive,
  warnIfUnavailable,
} from '../shared/http-port';
import { ExitError, printLine, USAGE } from '../shared/output';
import { readProperties, writeProperties } from '../shared/properties-file';
import { stopAtEof } from '../shared/signals';
import { parseInteger, parseSettingPairs } from '../shared/values';
import { type ReadyNode, Supervisor } from '../supervisor';
import { type OptionValues, START_OPTIONS, toHttpSettings } from './start-options';

export type ClusterOptions = OptionValues<typeof CLUSTER_OPTIONS>;

export const CLUSTER_OPTIONS = {
  nodes: { type: 'string', describe: 'number of nodes (3)' },
  controllers: {
    type: 'string',
    describe: 'number of nodes that are also controllers (3, or else 1)',
  },
  port: {
    type: 'string',
    describe: 'first port, each node needs two; 0 chooses free ports (9092)',
  },
  data: { type: 'string', describe: 'directory for the data of all nodes (./ottla-cluster)' },
  profile: { type: 'string', describe: 'properties file with settings for all nodes' },
  set: { type: 'string', array: true, describe: 'a setting, key=value; can be repeated' },
  strict: START_OPTIONS.strict,
  'http-port': {
    type: 'string',
    describe: 'first port for the console, metrics and health (on a terminal, free ones)',
  },
  'no-http': START_OPTIONS['no-http'],
  console: START_OPTIONS.console,
  'registry-port': {
    type: 'string',
    describe: 'port for a schema registry; each node also serves it on one of the next (off)',
  },
  'log-level': START_OPTIONS['log-level'],
  json: START_OPTIONS.json,
  'stop-at-eof': START_OPTIONS['stop-at-eof'],
} as const;

/** The ports of an HTTP service. Each node keeps its port when it restarts. */
interface ServicePorts {
  readonly relayPort: number;
  readonly nodePorts: readonly number[];
}

/** A service that is off has no ports. */
interface Services {
  http?: ServicePorts;
  registry?: ServicePorts;
}

const MAX_NODES = 100;
/** A node has one port for clients and one for controllers. */
const PORTS_PER_NODE = 2;
const CONSOLE_TOKEN_BYTES = 24;
/** Describes the cluster in the directory, including the ports of its nodes. */
const CLUSTER_FILE = 'cluster.json';

/** A cluster without HTTP ports does not load the HTTP server. */
const loadRelay = (): typeof Relay => require('../../tools/endpoints/relay');

/** Starts the nodes and prints their addresses. They run until a signal stops them. */
export async function runCluster(options: ClusterOptions): Promise<void> {
  const platform = nodePlatform({ level: 'warn' });
  const dir = resolve(options.data ?? 'ottla-cluster');
  const settings = readSettings(options);
  const storedCluster = readCluster(dir, options);
  const cluster = storedCluster ?? (await createCluster(dir, options, platform));
  lockClusterDir(dir, platform);
  if (options.data === undefined) writeGitignore(dir, platform.log);
  const services = await chooseServicePorts(cluster, settings, options, platform);
  // The file fixes the ports of the nodes, so they must work before it exists. With the setting
  // `listeners`, the nodes do not use them.
  const alternative = storedCluster ? 'another --data and --port' : 'another --port';
  if (!settings.has('listeners')) {
    await checkPorts(listNodePorts(cluster.nodes), alternative, platform);
  }
  if (storedCluster === undefined) await writeCluster(dir, cluster, platform);

  // The relay opens first, so that a busy port fails the command before any node runs. It keeps
  // this array, which gets the URLs of the nodes once they have started.
  const registryUrls: string[] = [];
  const registryUrl =
    services.registry &&
    (await loadRelay().openRegistryRelay(platform, services.registry.relayPort, registryUrls));

  await prepareNodes(dir, cluster, settings, services);
  const supervisor = createSupervisor(options, platform);
  const nodes = await Promise.all(
    cluster.nodes.map(({ nodeId }) => supervisor.start(nodeId, getPropertiesFile(dir, nodeId))),
  );
  registryUrls.push(...nodes.map((node) => node.registryUrl).filter((url) => url !== undefined));

  const relaySettings = new Map(settings);
  if (services.http) relaySettings.set(HTTP_PORT, String(services.http.relayPort));
  const consoleUrl = await openConsoleRelay(cluster, nodes, relaySettings, platform);

  printLine(formatReadyMessage(cluster, nodes, { consoleUrl, registryUrl }, options));
  if (options['stop-at-eof']) stopAtEof(supervisor);
}

/**
 * Holds the lock until the process exits. A second cluster would overwrite the files of the nodes,
 * and then fail on their ports.
 */
function lockClusterDir(dir: string, { disk }: Platform): void {
  mkdirSync(dir, { recursive: true });
  if (disk.lock(join(dir, '.lock')) === undefined) throw new DirLockedError(dir, '--data');
}

/** Returns the settings for all nodes. Flags override `--set`, which overrides `--profile`. */
function readSettings(options: ClusterOptions): Properties {
  const profile = options.profile === undefined ? [] : readProperties(options.profile);
  const settings = new Map([...profile, ...parseSettingPairs(options.set ?? [])]);
  if (options.strict) settings.set('ottla.strict', 'true');
  return new Map([...settings, ...toHttpSettings(options)]);
}

/** Returns the cluster that an earlier run has created in the directory, if there is one. */
function readCluster(dir: string, options: ClusterOptions): LocalCluster | undefined {
  const file = join(dir, CLUSTER_FILE);
  if (!existsSync(file)) return undefined;

  const cluster = parseCluster(readFileSync(file, 'utf8'));
  if (cluster === undefined) {
    throw new ExitError(USAGE, `ottla: ${file} is corrupt: restore it, or use another directory.`);
  }
  checkLayoutIsUnchanged(dir, cluster, options);
  // The file contains no paths: see `createCluster`.
  const nodes = cluster.nodes.map((node) => ({ ...node, dataDir: getDataDir(dir, node.nodeId) }));
  return { ...cluster, nodes };
}

/**
 * Returns undefined for a truncated file, or that of another program. It trusts the other fields
 * of nodes that have a port.
 */
function parseCluster(json: string): LocalCluster | undefined {
  try {
    const { clusterId, nodes }: Record<string, unknown> = JSON.parse(json) ?? {};
    const hasNodes = Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => node?.port);
    return typeof clusterId === 'string' && hasNodes ? { clusterId, nodes } : undefined;
  } catch {
    // Only JSON.parse can throw here. The caller names the file.
    return undefined;
  }
}

/** An existing cluster keeps its nodes and ports. */
function checkLayoutIsUnchanged(
  dir: string,
  { nodes }: LocalCluster,
  options: ClusterOptions,
): void {
  const layout = {
    nodes: nodes.length,
    controllers: nodes.filter(({ isController }) => isController).length,
    port: nodes[0]?.port,
  };
  for (const flag of ['nodes', 'controllers', 'port'] as const) {
    const value = options[flag];
    const acceptsAnyValue = value === undefined || (flag === 'port' && value === '0');
    if (acceptsAnyValue || value === String(layout[flag])) continue;
    throw new ExitError(
      USAGE,
      `ottla: the cluster in ${dir} has --${flag} ${layout[flag]}: ` +
        `remove --${flag}, or use another directory.`,
    );
  }
}

async function createCluster(
  dir: string,
  options: ClusterOptions,
  platform: Platform,
): Promise<LocalCluster> {
  const nodeCount = parseInteger('--nodes', options.nodes ?? '3', MAX_NODES, 1);
  const controllersText = options.controllers ?? String(defaultControllerCount(nodeCount));
  const controllers = parseInteger('--controllers', controllersText, nodeCount, 1);
  const portCount = PORTS_PER_NODE * nodeCount;
  const firstPort = parseInteger('--port', options.port ?? `${DEFAULT_PORT}`, MAX_PORT - portCount);
  return newLocalCluster(platform.random, {
    controllers,
    ports: await choosePorts(firstPort, portCount, platform),
    dataDir: (nodeId) => getDataDir(dir, nodeId),
  });
}

async function checkPorts(ports: readonly number[], alternative: string, platform: Platform) {
  for (const port of ports) {
    if (await isPortAvailable(platform, port)) continue;
    throw new ExitError(
      USAGE,
      `ottla: the cluster needs port ${port}, which is in use or not permitted. ` +
        `Stop the other program, or choose ${alternative} (0 means free ports).`,
    );
  }
}

const listNodePorts = (nodes: LocalCluster['nodes']): number[] =>
  nodes.flatMap((node) => (node.isController ? [node.port, node.controllerPort] : [node.port]));

async function writeCluster(dir: string, cluster: LocalCluster, { disk }: Platform): Promise<void> {
  // The file contains no paths, so that the directory can be moved.
  const omitDataDir = (key: string, value: unknown) => (key === 'dataDir' ? undefined : value);
  const json = `${JSON.stringify(cluster, omitDataDir, 2)}\n`;
  await disk.replace(join(dir, CLUSTER_FILE), Buffer.from(json));
}

/**
 * Chooses a range of ports for each enabled service. `--http-port` names the port of the first
 * node, so its relay comes last. `--registry-port` names the port of the relay itself.
 */
async function chooseServicePorts(
  { nodes }: LocalCluster,
  settings: Properties,
  options: ClusterOptions,
  platform: Platform,
): Promise<Services> {
  const usedPorts = listNodePorts(nodes);
  const chooseRange = async (flag: string, setting: string, relayPosition: 'first' | 'last') => {
    const firstPort = parseInteger(flag, settings.get(setting) ?? '0', MAX_PORT - nodes.length);
    const ports = await choosePorts(firstPort, nodes.length + 1, platform, usedPorts);
    if (ports.some((port) => usedPorts.includes(port))) {
      throw new ExitError(USAGE, `ottla: ${flag} overlaps other ports of the cluster: change it.`);
    }
    await checkPorts(ports, `another ${flag}`, platform);
    usedPorts.push(...ports);
    const relayPort = relayPosition === 'first' ? ports[0] : ports.at(-1);
    invariant(relayPort !== undefined, 'there is one more port than there are nodes');
    return { relayPort, nodePorts: ports.filter((port) => port !== relayPort) };
  };

  const services: Services = {};
  if (!disablesHttpPort(settings) && (enablesHttpPort(settings) || isInteractive(options))) {
    services.http = await chooseRange('--http-port', HTTP_PORT, 'last');
  }
  if (settings.has(REGISTRY_PORT)) {
    services.registry = await chooseRange('--registry-port', REGISTRY_PORT, 'first');
  }
  return services;
}

/**
 * Returns free ports that are not in `usedPorts` if `firstPort` is 0. Otherwise it returns
 * consecutive ports, which the caller checks.
 */
async function choosePorts(
  firstPort: number,
  count: number,
  platform: Platform,
  usedPorts: readonly number[] = [],
): Promise<number[]> {
  if (firstPort > 0) return Array.from({ length: count }, (_, index) => firstPort + index);
  return await claimFreePorts(platform, count, usedPorts).finally(() => releasePorts(platform));
}

/** Writes the properties file of each node, and formats its log directory. */
async function prepareNodes(
  dir: string,
  cluster: LocalCluster,
  settings: Properties,
  { http, registry }: Services,
): Promise<void> {
  for (const [index, { plan, format: formatLogDir }] of membersOf(cluster).entries()) {
    // The settings bypass the plan: they can have placeholders, which only the node replaces.
    const properties = new Map([...toSettings(plan), ...settings]);
    if (http) properties.set(HTTP_PORT, String(http.nodePorts[index]));
    if (registry) properties.set(REGISTRY_PORT, String(registry.nodePorts[index]));
    const file = getPropertiesFile(dir, Number(idOf(plan)));
    writeProperties(file, withFastDefaults(properties, 'development'));
    // This platform is silent, unlike that of the supervisor.
    await formatLogDir(nodePlatform());
  }
}

function createSupervisor(options: ClusterOptions, { random }: Platform): Supervisor {
  // All nodes share one token, which survives their restarts and is never written to a file.
  const token =
    process.env.OTTLA_CONSOLE_TOKEN || random.bytes(CONSOLE_TOKEN_BYTES).toString('hex');
  const env = { ...process.env, OTTLA_CONSOLE_TOKEN: token };
  return new Supervisor(options['log-level'] ?? 'warn', env);
}

/**
 * Opens the relay to the nodes' consoles and returns its URL, or the first node's URL if the
 * relay's port is unavailable. Returns undefined if the console is off.
 */
async function openConsoleRelay(
  cluster: LocalCluster,
  nodes: readonly ReadyNode[],
  settings: Properties,
  platform: Platform,
): Promise<string | undefined> {
  const firstUrl = nodes[0]?.consoleUrl;
  if (firstUrl === undefined) return undefined;

  const urls = nodes.map((node) => node.consoleUrl).filter((url) => url !== undefined);
  const pendingRelay = loadRelay().openRelay(
    platform,
    settings,
    urls,
    formatBootstrapServers(cluster),
  );
  const relay = await warnIfUnavailable(pendingRelay, platform.log);
  return relay?.consoleUrl ?? firstUrl;
}

function formatReadyMessage(
  cluster: LocalCluster,
  readyNodes: readonly ReadyNode[],
  urls: HttpUrls,
  options: ClusterOptions,
): string {
  const bootstrapServers = formatBootstrapServers(cluster);
  const nodes = cluster.nodes.map((node, index) => {
    const readyNode = readyNodes[index];
    invariant(readyNode !== undefined, 'every node of the cluster is ready');
    const { nodeId, host, port, dataDir } = node;
    const { pid, httpUrl, registryUrl } = readyNode;
    const controllerPort = node.isController ? node.controllerPort : undefined;
    return { nodeId, host, port, controllerPort, httpUrl, registryUrl, dataDir, pid };
  });
  if (options.json) {
    const { clusterId } = cluster;
    const { pid } = process;
    return JSON.stringify({ ready: true, clusterId, bootstrapServers, nodes, ...urls, pid });
  }

  const nodeLines = nodes.map(({ nodeId, host, port, controllerPort, pid, httpUrl }) => {
    const controller = controllerPort ? `, controller on ${controllerPort}` : '';
    const line = `  node ${nodeId}: ${host}:${port}${controller}, process ${pid}`;
    return appendMetricsUrl(line, httpUrl);
  });
  const serviceLines = formatServiceLines({ ...urls, httpUrl: nodes[0]?.httpUrl });
  return [`ottla cluster ready on ${bootstrapServers}`, ...nodeLines, ...serviceLines].join('\n');
}

const formatBootstrapServers = ({ nodes }: LocalCluster): string =>
  nodes.map(({ host, port }) => `${host}:${port}`).join(',');

const getDataDir = (dir: string, nodeId: NodeId): string => join(dir, `node-${nodeId}`);

const getPropertiesFile = (dir: string, nodeId: NodeId): string =>
  join(dir, `node-${nodeId}.properties`);

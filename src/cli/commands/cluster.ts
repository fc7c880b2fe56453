/** `ottla cluster`: runs several nodes on this machine, each in its own process. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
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
import { freePorts } from '../../testing/embed/free-ports';
import type * as Relay from '../../tools/endpoints/relay';
import {
  consoleLine,
  type HttpUrls,
  isInteractive,
  metricsNote,
  registryLines,
  warnIfUnavailable,
} from '../shared/http-port';
import { ExitError, printLine, USAGE } from '../shared/output';
import { readProperties, writeProperties } from '../shared/properties-file';
import { stopAtEof } from '../shared/signals';
import { parseInteger, settingsOf } from '../shared/values';
import { type ReadyNode, Supervisor } from '../supervisor';
import { httpFlags, type OptionsOf, registryFlags, START_OPTIONS } from './start-options';

export type ClusterOptions = OptionsOf<typeof CLUSTER_OPTIONS>;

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

const MAX_NODES = 100;
/** Describes the cluster in the directory, including the ports of its nodes. */
const CLUSTER_FILE = 'cluster.json';

/** Starts the nodes and runs until a signal stops them. */
export async function clusterCommand(options: ClusterOptions): Promise<void> {
  const dir = resolve(options.data ?? 'ottla-cluster');
  const settings = new Map([
    ...(options.profile === undefined ? [] : readProperties(options.profile)),
    ...settingsOf(options.set ?? []),
    ...(options.strict === true ? [['ottla.strict', 'true'] as const] : []),
    ...httpFlags(options),
    ...registryFlags(options),
  ]);
  const cluster = await clusterIn(dir, options);
  const platform = nodePlatform({ level: 'warn' });
  const taken = cluster.nodes.flatMap(({ port, controllerPort }) => [port, controllerPort]);
  const portsOf = (flag: string, first = '0') =>
    portsFrom(flag, first, cluster.nodes.length + 1, taken, platform);
  const hasHttp =
    !disablesHttpPort(settings) && (enablesHttpPort(settings) || isInteractive(options));
  // Each node keeps its ports across restarts. One more port of each type is for a relay.
  const httpPorts = hasHttp ? await portsOf('--http-port', settings.get(HTTP_PORT)) : [];
  const [registryPort, ...registryPorts] = settings.has(REGISTRY_PORT)
    ? await portsOf('--registry-port', settings.get(REGISTRY_PORT))
    : [];
  const registryUrls: string[] = [];
  let registryUrl: string | undefined;
  if (registryPort !== undefined) {
    const { openRegistryRelay }: typeof Relay = require('../../tools/endpoints/relay');
    registryUrl = await openRegistryRelay(platform, registryPort, registryUrls);
  }
  const withHttpPort = (index: number): Properties =>
    httpPorts.length === 0 ? settings : new Map([...settings, [HTTP_PORT, `${httpPorts[index]}`]]);
  const files: string[] = [];
  for (const [at, { plan, format }] of membersOf(cluster).entries()) {
    const file = join(dir, `node-${idOf(plan)}.properties`);
    // The settings can have placeholders, which only the node replaces.
    const properties = new Map([...toSettings(plan), ...withHttpPort(at)]);
    if (registryPort !== undefined) properties.set(REGISTRY_PORT, `${registryPorts[at]}`);
    writeProperties(file, withFastDefaults(properties, 'development'));
    await format(nodePlatform());
    files.push(file);
  }
  // All nodes share one token, which survives their restarts and is never written to a file.
  const token = process.env.OTTLA_CONSOLE_TOKEN || platform.random.bytes(24).toString('hex');
  const variables = { ...process.env, OTTLA_CONSOLE_TOKEN: token };
  const supervisor = new Supervisor(options['log-level'] ?? 'warn', variables);
  const started = cluster.nodes.map((node, index) =>
    supervisor.start(node.nodeId, files[index] as string),
  );
  const nodes = await Promise.all(started);
  registryUrls.push(...nodes.flatMap((node) => node.registryUrl ?? []));
  let consoleUrl = nodes[0]?.consoleUrl;
  if (consoleUrl !== undefined) {
    const { openRelay }: typeof Relay = require('../../tools/endpoints/relay');
    const links = nodes.flatMap((node) => node.consoleUrl ?? []);
    const relay = openRelay(platform, withHttpPort(nodes.length), links, addressesOf(cluster));
    consoleUrl = (await warnIfUnavailable(relay, platform.log))?.consoleUrl ?? consoleUrl;
  }
  printLine(readyLines(cluster, nodes, { consoleUrl, registryUrl }, options.json === true));
  if (options['stop-at-eof'] === true) stopAtEof(supervisor);
}

const addressesOf = ({ nodes }: LocalCluster): string =>
  nodes.map(({ host, port }) => `${host}:${port}`).join(',');

/** Consecutive ports that start at `text`, or free ports if it is 0. Adds them to `taken`. */
async function portsFrom(
  flag: string,
  text: string,
  count: number,
  taken: (number | undefined)[],
  { network, random }: Platform,
): Promise<number[]> {
  const first = parseInteger(flag, text, 65_536 - count);
  const free = first > 0 ? [] : await freePorts(network, random, count + taken.length);
  const ports =
    first > 0
      ? Array.from({ length: count }, (_, index) => first + index)
      : free.filter((port) => !taken.includes(port)).slice(0, count);
  taken.push(...ports);
  return ports;
}

/** The existing cluster in the directory, or a new one. */
async function clusterIn(dir: string, options: ClusterOptions): Promise<LocalCluster> {
  const file = join(dir, CLUSTER_FILE);
  const dataDir = (nodeId: number) => join(dir, `node-${nodeId}`);
  if (existsSync(file)) {
    const held = JSON.parse(readFileSync(file, 'utf8')) as LocalCluster;
    rejectChangedLayout(dir, held, options);
    return {
      ...held,
      nodes: held.nodes.map((node) => ({ ...node, dataDir: dataDir(node.nodeId) })),
    };
  }
  const nodes = parseInteger('--nodes', options.nodes ?? '3', MAX_NODES, 1);
  const usual = String(defaultControllerCount(nodes));
  const controllers = parseInteger('--controllers', options.controllers ?? usual, nodes, 1);
  const { network, random } = nodePlatform();
  const first = parseInteger('--port', options.port ?? '9092', 65_535 - 2 * nodes);
  const ports =
    first === 0
      ? await freePorts(network, random, 2 * nodes)
      : Array.from({ length: 2 * nodes }, (_, index) => first + index);
  const cluster = newLocalCluster(random, { controllers, ports, dataDir });
  mkdirSync(dir, { recursive: true });
  writeFileSync(file, `${JSON.stringify(cluster, withoutDirs, 2)}\n`);
  return cluster;
}

/** The file contains no paths, so that the directory can be moved. */
const withoutDirs = (key: string, value: unknown): unknown =>
  key === 'dataDir' ? undefined : value;

/** An existing cluster keeps its nodes and ports. */
function rejectChangedLayout(dir: string, held: LocalCluster, options: ClusterOptions): void {
  const holds = {
    nodes: held.nodes.length,
    controllers: held.nodes.filter(({ isController }) => isController).length,
    port: held.nodes[0]?.port,
  };
  for (const flag of ['nodes', 'controllers', 'port'] as const) {
    const asked = options[flag] ?? String(holds[flag]);
    if (asked === String(holds[flag]) || (flag === 'port' && asked === '0')) continue;
    throw new ExitError(
      USAGE,
      `ottla: the cluster in ${dir} has --${flag} ${holds[flag]}: ` +
        `remove --${flag}, or use another directory.`,
    );
  }
}

function readyLines(
  cluster: LocalCluster,
  ready: readonly ReadyNode[],
  urls: HttpUrls,
  isJson: boolean,
): string {
  const bootstrapServers = addressesOf(cluster);
  const nodes = cluster.nodes.map(({ nodeId, host, port, dataDir, ...node }, index) => {
    const { pid, httpUrl, registryUrl } = ready[index] as ReadyNode;
    const controllerPort = node.isController ? node.controllerPort : undefined;
    return { nodeId, host, port, controllerPort, httpUrl, registryUrl, dataDir, pid };
  });
  if (isJson) {
    const { clusterId } = cluster;
    const { pid } = process;
    return JSON.stringify({ ready: true, clusterId, bootstrapServers, nodes, ...urls, pid });
  }
  return [
    `ottla cluster ready on ${bootstrapServers}`,
    ...nodes.map(({ nodeId, host, port, controllerPort, pid, httpUrl }) => {
      const controller = controllerPort ? `, controller on ${controllerPort}` : '';
      const metrics = metricsNote(httpUrl);
      return `  node ${nodeId}: ${host}:${port}${controller}, process ${pid}${metrics}`;
    }),
    ...registryLines(urls.registryUrl),
    ...(ready[0]?.httpUrl === undefined ? [] : [consoleLine(urls.consoleUrl)]),
  ].join('\n');
}

/**
 * Prepares the brokers of a compose file to run in this process. `cli/compose` reads a plan for
 * each of them, and this file applies the options of `ottla start` or `ottla exec` to those plans.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { MAX_PORT } from '../../base/addresses';
import { invariant } from '../../base/invariant';
import { randomPassword } from '../../broker/plan/client-access';
import {
  hasOtherNodes,
  isBroker,
  type NodePlan,
  toSettings,
  withoutSettings,
  withSettings,
} from '../../broker/plan/node-plan';
import { nodeFiles } from '../../platform/node';
import type { Logger, Platform } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { REGISTRY_PORT, withOwnHttpPort } from '../../settings/http-port';
import type { Endpoint } from '../../settings/listeners';
import { merge } from '../../settings/merge';
import { Settings } from '../../settings/settings';
import { META_PROPERTIES_FILE } from '../../storage/log-dir/meta-properties';
import { findFreePorts } from '../../testing/embed/free-ports';
import type * as Access from '../../tools/endpoints/registry-access';
import { parseTopicLists, type StartOptions } from '../commands/start-options';
import { type PlacedNode, restrictToLoopback } from '../compose/addresses';
import { formCluster } from '../compose/quorum';
import { type Compose, formatServiceNotes, readCompose, withFileContext } from '../compose/read';
import { checkNode, explainStartupError } from '../compose/validation';
import { adaptToHost } from '../container/adapt-to-host';
import { ExitError, printError, USAGE } from '../shared/output';
import { parseInteger, parseSettingPairs } from '../shared/values';
import {
  DEFAULT_DIR,
  MEMORY_DIR,
  type NodeSetup,
  planNode,
  type Sources,
  toFlagSettings,
} from './setup';

interface PlannedCluster {
  readonly nodes: readonly PlacedNode[];
  /** Infinite if some brokers run elsewhere, because their number is then unknown. */
  readonly brokerCount: number;
}

/**
 * A generous estimate: one port for the listener itself, one in case its node needs an additional
 * listener, and one to make up for free ports that are discarded because the file names them.
 */
const FREE_PORTS_PER_LISTENER = 3;

/** These flags describe one node, or generate secrets that the file's security settings lack. */
const SINGLE_NODE_FLAGS = [
  'host',
  'advertised-host',
  'node-id',
  'user',
  'users-file',
  'acls',
  'tls',
] as const;

/** Reads the compose file of the options. Rejects with an ExitError that says what is wrong. */
export function readComposeFile(
  options: StartOptions,
  shellVariables: NodeJS.ProcessEnv,
  log: Logger,
): Promise<Compose> {
  invariant(options.file !== undefined, 'the options name a compose file');
  const topics = options.plannedTopics ?? parseTopicLists(options.topics);
  const variableOverrides = options.env ? shellVariables : {};
  const hasListenersFlag = options.set?.some((pair) => pair.startsWith('listeners=')) ?? false;
  return readCompose(
    options.file,
    { shellVariables, variableOverrides, hasListenersFlag, topics },
    log,
  );
}

/**
 * Returns the nodes of each cluster, and prints notes about what differs from the file. Rejects
 * with an ExitError or OperatorError if a flag or setting is invalid.
 */
export async function planComposeNodes(
  compose: Compose,
  options: StartOptions,
  platform: Platform,
): Promise<NodeSetup[][]> {
  const clusters = compose.isSingleNode
    ? [await planSingleNode(compose.clusters[0].nodes[0], options, platform.log)]
    : await planSeveralNodes(compose, options, platform);

  const notes: string[] = [];
  const createSetup = (node: PlacedNode, brokerCount: number): NodeSetup => {
    const { service, plan, variables, mainListener } = node;
    notes.push(...formatServiceNotes(service, checkNode(service, plan, brokerCount)));
    const registry = planRegistry(plan, options);
    notes.push(...formatServiceNotes(service, registry.notes));
    return {
      plan: capReplicas(registry.plan, brokerCount),
      variables,
      service: service.name,
      mainListener,
      explainError: (error) => explainStartupError(service, error),
    };
  };
  const setups = await withFileContext(compose.file, () =>
    clusters.map(({ nodes, brokerCount }) => nodes.map((node) => createSetup(node, brokerCount))),
  );
  printNotes(options, [...notes, ...compose.notes]);
  return setups;
}

/**
 * Returns the settings of the file's first broker, which `--nodes` gives to all brokers. Prints
 * notes about what differs from the file.
 */
export function readFirstBroker(
  compose: Compose,
  options: StartOptions,
  brokerCount: number,
): Sources {
  const [node] = compose.clusters[0].nodes;
  printNotes(options, compose.notes);
  return toSources({ ...node, plan: capReplicas(node.plan, brokerCount) }, options);
}

/**
 * Adapts the file's schema registry, unless a flag sets its port. It gets a free port with
 * `--port 0`. If no login can work for it, it is dropped, because the brokers must still start.
 */
function planRegistry(plan: NodePlan, options: StartOptions): { plan: NodePlan; notes: string[] } {
  const isSetByFlag =
    options['registry-port'] !== undefined ||
    parseSettingPairs(options.set ?? []).has(REGISTRY_PORT);
  if (isSetByFlag || !plan.settings.has(REGISTRY_PORT)) return { plan, notes: [] };

  // A file without a schema registry does not pay for loading this code.
  const { listPasswordLogins }: typeof Access = require('../../tools/endpoints/registry-access');
  // The result is undefined if clients need no login, and empty if a password is not enough.
  const logins = listPasswordLogins({ settings: new Settings(toSettings(plan)), listeners: [] });
  if (logins?.length === 0) {
    const note = 'The schema registry is not served: no listener accepts just a password.';
    return { plan: withoutSettings(plan, [REGISTRY_PORT]), notes: [note] };
  }
  return {
    plan: options.port === '0' ? withSettings(plan, [[REGISTRY_PORT, '0']]) : plan,
    notes: logins ? ['The schema registry requires a user of this broker, with HTTP Basic.'] : [],
  };
}

async function planSingleNode(
  node: PlacedNode,
  options: StartOptions,
  log: Logger,
): Promise<PlannedCluster> {
  const sources = toSources(node, options);
  if (hasOtherNodes(node.plan)) {
    const plan = planNode(options, { ...sources, basePlan: await adaptToHost(node.plan, log) });
    return { nodes: [{ ...node, plan }], brokerCount: Number.POSITIVE_INFINITY };
  }

  // The bootstrap server is the container, which would now look like another node.
  let plan = planNode(options, { ...sources, basePlan: { ...node.plan, bootstrapServers: [] } });
  const hasExplicitHosts =
    options.host !== undefined ||
    options['advertised-host'] !== undefined ||
    sources.overrides.has('listeners') ||
    sources.overrides.has('advertised.listeners');
  if (!hasExplicitHosts) plan = restrictToLoopback(plan);
  return { nodes: [{ ...node, plan }], brokerCount: 1 };
}

async function planSeveralNodes(
  compose: Compose,
  options: StartOptions,
  { network, random }: Platform,
): Promise<PlannedCluster[]> {
  const dir = options.memory ? MEMORY_DIR : resolve(options.data ?? DEFAULT_DIR);
  checkClusterFlags(compose, options, dir);
  const clusters = applyClusterFlags(compose, options, dir);

  const listeners = clusters.flatMap(({ nodes }) => nodes).flatMap(({ plan }) => plan.listeners);
  const usedPorts = new Set(listeners.map(({ port }) => port));
  const candidates = await findFreePorts(
    network,
    random,
    FREE_PORTS_PER_LISTENER * listeners.length,
  );
  const sparePorts = candidates.filter((port) => !usedPorts.has(port));
  const resources = {
    // If the spare ports run out, 0 lets the operating system choose.
    takeFreePort: () => sparePorts.pop() ?? 0,
    secret: randomPassword(random) + randomPassword(random),
  };
  return withFileContext(compose.file, () =>
    clusters.map((cluster) => ({ ...cluster, nodes: formCluster(cluster.nodes, resources) })),
  );
}

function checkClusterFlags(compose: Compose, options: StartOptions, dir: string): void {
  const flag = SINGLE_NODE_FLAGS.find((name) => options[name] !== undefined);
  if (flag !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: --${flag} is only for single nodes, but ${compose.file} has several. ` +
        'Change the file instead.',
    );
  }
  if (!options.memory && existsSync(join(dir, META_PROPERTIES_FILE))) {
    throw new ExitError(
      USAGE,
      `ottla: ${dir} has the data of a single node, but ${compose.file} has several. ` +
        'Choose another directory with --data.',
    );
  }
}

/** Applies the flags to all nodes, and gives each its own ports and a directory below `dir`. */
function applyClusterFlags(compose: Compose, options: StartOptions, dir: string): PlannedCluster[] {
  const allNodes = compose.clusters.flatMap(({ nodes }) => nodes);
  const usedHttpPorts = new Set<number>();
  const applyFlags = (node: PlacedNode): PlacedNode => {
    const basePlan = applyPortFlag(node, allNodes.indexOf(node), options);
    const { overrides } = toSources(node, options);
    const dirSetting = new Map([['log.dirs', join(dir, node.service.name)]]);
    const plan = withSettings(basePlan, merge(overrides, toFlagSettings(options), dirSetting));
    // A controller has no schema registry, so it must not take the port.
    const rolePlan = isBroker(plan) ? plan : withoutSettings(plan, [REGISTRY_PORT]);
    const settings = withOwnHttpPort(rolePlan.settings, usedHttpPorts);
    return { ...node, plan: { ...plan, settings } };
  };
  return compose.clusters.map(({ nodes, brokerCount }) => ({
    nodes: nodes.map(applyFlags),
    brokerCount,
  }));
}

/**
 * Gives a broker's main listener `--port` plus the node's index among all clusters. All other
 * listeners get free ports, and with `--port 0` the main listener does too.
 */
function applyPortFlag(node: PlacedNode, nodeIndex: number, options: StartOptions): NodePlan {
  const { plan, mainListener } = node;
  if (options.port === undefined) return plan;

  const firstPort = parseInteger('--port', options.port, MAX_PORT - nodeIndex);
  const assignPort = (endpoint: Endpoint): Endpoint => ({
    ...endpoint,
    port: endpoint.name === mainListener && firstPort > 0 ? firstPort + nodeIndex : 0,
  });
  return {
    ...plan,
    listeners: plan.listeners.map(assignPort),
    advertised: plan.advertised.map(assignPort),
  };
}

/** A compose file means the same as `--env` with the variables of its service. */
function toSources({ plan, variables, mainListener }: PlacedNode, options: StartOptions): Sources {
  const rawOverrides = parseSettingPairs(options.set ?? []);
  const rawSettings = merge(toSettings(plan), rawOverrides);
  const providers = new ConfigProviders(rawSettings, { files: nodeFiles, variables });
  const overrides = providers.resolveAll(rawOverrides);
  return { basePlan: plan, overrides, variables, mainListener, usesKafkaDefaults: true };
}

/** A topic cannot have more replicas than there are brokers. */
function capReplicas(plan: NodePlan, brokerCount: number): NodePlan {
  const topics = plan.topics.map((topic) => {
    const hasTooManyReplicas = (topic.replicationFactor ?? 0) > brokerCount;
    return hasTooManyReplicas ? { ...topic, replicationFactor: brokerCount } : topic;
  });
  return { ...plan, topics };
}

/** These lines are not in the log, because `ottla exec` shows its log only after a failure. */
function printNotes(options: StartOptions, notes: readonly string[]): void {
  if (options['log-level'] === 'error' || options['log-level'] === 'silent') return;
  for (const note of notes) printError(`ottla: ${note}`);
}

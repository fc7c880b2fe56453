/**
 * Prepares the brokers of a compose file to run in this process. `cli/compose` reads a plan for
 * each of them, and this file applies the options of `ottla start` or `ottla exec` to those plans.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ANY_FREE_PORT, MAX_PORT } from '../../base/addresses';
import { adviseDataDir } from '../../base/dir-locked-error';
import { randomPassword } from '../../broker/plan/client-access';
import {
  hasOtherNodes,
  isBroker,
  type NodePlan,
  named,
  toSettings,
  withoutSettings,
  withSettings,
} from '../../broker/plan/node-plan';
import type { Platform } from '../../platform/platform';
import { REGISTRY_PORT, withOwnHttpPort } from '../../settings/http-port';
import type { Endpoint } from '../../settings/listeners';
import { merge, overridesSetting } from '../../settings/merge';
import { Settings } from '../../settings/settings';
import { META_PROPERTIES_FILE } from '../../storage/log-dir/meta-properties';
import { claimFreePorts, isPortAvailable } from '../../testing/embed/free-ports';
import {
  DEFAULT_DIR,
  MEMORY_DIR,
  type NodeOptions,
  type NodeSetup,
} from '../../testing/embed/node-setup';
import { keepSharedSettings } from '../../testing/embed/plan-cluster';
import { planNodes, prefersPlaintext, resolveSettings } from '../../testing/embed/plan-nodes';
import { planTopics } from '../../testing/embed/plan-topics';
import { collectSettings, listPorts } from '../../testing/options/values';
import type * as Access from '../../tools/endpoints/registry-access';
import { type PlacedNode, restrictToLoopback } from '../compose/addresses';
import { formCluster } from '../compose/quorum';
import { type Compose, formatServiceNotes, readCompose, withFileContext } from '../compose/read';
import type { ServiceNotes } from '../compose/registries';
import { checkNode, explainStartupError } from '../compose/validation';
import { adaptToHost } from '../container/adapt-to-host';
import { ExitError, printError, USAGE } from '../shared/output';

/** A node of the file, to which the options have been applied. */
type PlannedNode = PlacedNode & Pick<NodeSetup, 'localHost' | 'usesDefaultDir' | 'explainError'>;

interface PlannedCluster {
  readonly nodes: readonly PlannedNode[];
  /** Infinite if some brokers run elsewhere, because their number is then unknown. */
  readonly brokerCount: number;
}

/** These options describe one node, or generate secrets that the file's security settings lack. */
const SINGLE_NODE_OPTIONS = [
  'host',
  'advertisedHost',
  'nodeId',
  'users',
  'usersFile',
  'acls',
  'tls',
] as const;

/** Reads a compose file. Rejects with an ExitError that says what is wrong. */
export function readComposeFile(
  file: string,
  options: NodeOptions,
  { variables: shellVariables, log }: Platform,
): Promise<Compose> {
  const variableOverrides = options.env ? shellVariables : {};
  const hasListenersFlag = collectSettings(options).has('listeners');
  const mergeTopics = (topics: NodePlan['topics']) => planTopics(options.topics, topics);
  const composeOptions = { shellVariables, variableOverrides, hasListenersFlag, mergeTopics };
  return readCompose(file, { ...composeOptions, prefersPlaintext: prefersPlaintext(options) }, log);
}

/**
 * Returns the nodes of each cluster, and prints notes about what differs from the file. Rejects
 * with an ExitError or OperatorError if an option or a setting is invalid.
 */
export async function planComposeNodes(
  compose: Compose,
  options: NodeOptions,
  platform: Platform,
): Promise<NodeSetup[][]> {
  const [firstNode] = compose.clusters[0].nodes;

  // The option `nodes` replaces the nodes of the file, unless both ask for a single node.
  if (options.nodes !== undefined && (options.nodes > 1 || !compose.isSingleNode)) {
    printNotes(options, compose.notes);
    const plan = keepSharedSettings(capReplicas(firstNode.plan, options.nodes));
    const source = { plan, variables: firstNode.variables, usesKafkaDefaults: true };
    return [await planNodes(options, platform, source)];
  }

  const clusters = compose.isSingleNode
    ? [await planSingleNode(firstNode, options, platform)]
    : await planSeveralNodes(compose, options, platform);
  const reports: ServiceNotes[] = [];
  const createSetup = (node: PlannedNode, brokerCount: number): NodeSetup => {
    const { service, plan, variables, mainListener, localHost, explainError } = node;
    reports.push({ service, notes: checkNode(service, plan, brokerCount) });
    const registry = planRegistry(plan, options);
    reports.push({ service, notes: registry.notes });
    return {
      plan: capReplicas(registry.plan, brokerCount),
      localHost,
      variables,
      service: service.name,
      mainListener,
      usesDefaultDir: node.usesDefaultDir,
      explainError: (error) => explainStartupError(service, explainError?.(error) ?? error),
    };
  };
  const setups = await withFileContext(compose.file, () =>
    clusters.map(({ nodes, brokerCount }) => nodes.map((node) => createSetup(node, brokerCount))),
  );
  printNotes(options, [...formatServiceNotes(reports), ...compose.notes]);
  return setups;
}

/**
 * Adapts the file's schema registry, unless an option sets its port. It gets a free port with
 * `port: 0`. If no login can work for it, it is dropped, because the brokers must still start.
 */
function planRegistry(plan: NodePlan, options: NodeOptions): { plan: NodePlan; notes: string[] } {
  const isSetByOption = collectSettings(options).has(REGISTRY_PORT);
  if (isSetByOption || !plan.settings.has(REGISTRY_PORT)) return { plan, notes: [] };

  // A file without a schema registry does not pay for loading this code.
  const { listPasswordLogins }: typeof Access = require('../../tools/endpoints/registry-access');
  // The result is undefined if clients need no login, and empty if a password is not enough.
  const logins = listPasswordLogins({ settings: new Settings(toSettings(plan)), listeners: [] });
  if (logins?.length === 0) {
    const note = 'The schema registry is not served: no listener accepts just a password.';
    return { plan: withoutSettings(plan, [REGISTRY_PORT]), notes: [note] };
  }
  const hasFreePorts = listPorts(options)[0] === ANY_FREE_PORT;
  return {
    plan: hasFreePorts ? withSettings(plan, [[REGISTRY_PORT, '0']]) : plan,
    notes: logins ? ['The schema registry requires a user of this broker, with HTTP Basic.'] : [],
  };
}

/** A compose file means the same as `env` with the variables of its service. */
async function planSingleNode(
  node: PlacedNode,
  options: NodeOptions,
  platform: Platform,
): Promise<PlannedCluster> {
  const { variables, mainListener } = node;
  const joinsOtherNodes = hasOtherNodes(node.plan);
  // The bootstrap server of a single node is the container, which would now look like another node.
  let filePlan = joinsOtherNodes
    ? await adaptToHost(node.plan, platform.log)
    : { ...node.plan, bootstrapServers: [] };
  const settings = collectSettings(options);
  // `host` and `advertisedHost` can open only the main listener. The others close first, because
  // `advertisedHost` advertises them under this machine's name if the file advertises none.
  if (!joinsOtherNodes && !settings.has('advertised.listeners')) {
    filePlan = restrictToLoopback(filePlan, (name) => name === mainListener);
  }
  const source = { plan: filePlan, variables, mainListener, usesKafkaDefaults: true };
  const [setup] = await planNodes(options, platform, source);
  const { localHost, usesDefaultDir, explainError } = setup;

  const staysOpen = (name: string): boolean => {
    if (settings.has('listeners')) return true;
    if (name === mainListener && options.host !== undefined) return true;
    // Other nodes reach these listeners at an address that `advertised.listeners` does not decide.
    const isAdvertised = named(setup.plan.advertised, name) !== undefined;
    return joinsOtherNodes && (setup.plan.controllerNames.includes(name) || !isAdvertised);
  };
  let plan = restrictToLoopback(setup.plan, staysOpen);
  // A port must not change if the user has set it, or if nodes find each other by their addresses.
  const isSetByUser = settings.has('listeners') || settings.has('advertised.listeners');
  const hasFixedPorts = isSetByUser || hasOtherNodes(plan) || plan.bootstrapServers.length > 0;
  if (!hasFixedPorts) plan = await avoidBusyPorts(plan, node.movableListeners, platform);
  const nodes = [{ ...node, plan, localHost, usesDefaultDir, explainError }];
  return { nodes, brokerCount: joinsOtherNodes ? Number.POSITIVE_INFINITY : 1 };
}

/** Gives each of the named listeners a free port if its port is in use. */
async function avoidBusyPorts(
  plan: NodePlan,
  names: readonly string[],
  platform: Platform,
): Promise<NodePlan> {
  let { listeners, advertised } = plan;
  const ports = listeners.map(({ port }) => port);
  for (const { name, port } of plan.listeners) {
    if (!names.includes(name) || (await isPortAvailable(platform, port))) continue;
    // With port 0, the listener would open first, and the banner would recommend it to the user.
    const [freePort = port] = await claimFreePorts(platform, 1, ports);
    const move = (endpoint: Endpoint): Endpoint =>
      endpoint.name === name && endpoint.port === port ? { ...endpoint, port: freePort } : endpoint;
    listeners = listeners.map(move);
    advertised = advertised.map(move);
  }
  return { ...plan, listeners, advertised };
}

/** The file has planned these nodes already, so the options only override what they name. */
async function planSeveralNodes(
  compose: Compose,
  options: NodeOptions,
  platform: Platform,
): Promise<PlannedCluster[]> {
  const { random } = platform;
  const dir = options.isInMemory ? MEMORY_DIR : resolve(options.dataDir ?? DEFAULT_DIR);
  checkClusterOptions(compose, options, dir);
  const clusters = applyClusterOptions(compose, options, dir, platform);

  const allNodes = clusters.flatMap(({ nodes }) => nodes);
  const ports = allNodes.flatMap(({ plan }) => plan.listeners).map(({ port }) => port);
  // Each node may need an additional listener for controllers.
  const spareCount = ports.filter((port) => port === ANY_FREE_PORT).length + allNodes.length;
  const sparePorts = await claimFreePorts(platform, spareCount, ports);
  const resources = {
    // If the spare ports run out, 0 lets the operating system choose.
    takeFreePort: () => sparePorts.pop() ?? 0,
    secret: randomPassword(random) + randomPassword(random),
  };
  const toPlannedNode = (node: PlacedNode): PlannedNode => ({
    ...node,
    localHost: () => 'localhost',
    usesDefaultDir: !options.isInMemory && options.dataDir === undefined,
    explainError: adviseDataDir,
  });
  return withFileContext(compose.file, () =>
    clusters.map(({ nodes, brokerCount }) => ({
      nodes: formCluster(nodes, resources).map(toPlannedNode),
      brokerCount,
    })),
  );
}

function checkClusterOptions({ file }: Compose, options: NodeOptions, dir: string): void {
  const option = SINGLE_NODE_OPTIONS.find((name) => (options[name] ?? false) !== false);
  if (option !== undefined) {
    throw new ExitError(
      USAGE,
      ({ formatName }) =>
        `ottla: '${formatName(option)}' is only for single nodes, but ${file} has several. ` +
        'Change the file instead.',
    );
  }
  if (overridesSetting(collectSettings(options), 'log.dirs')) {
    throw new ExitError(
      USAGE,
      `ottla: each node of ${file} has its own directory: remove log.dirs.`,
    );
  }
  if (!options.isInMemory && existsSync(join(dir, META_PROPERTIES_FILE))) {
    throw new ExitError(
      USAGE,
      ({ formatName }) =>
        `ottla: ${dir} has the data of a single node, but ${file} has several. ` +
        `Choose another directory with ${formatName('dataDir')}.`,
    );
  }
}

/** Applies the options to all nodes, and gives each its own ports and a directory below `dir`. */
function applyClusterOptions(
  compose: Compose,
  options: NodeOptions,
  dir: string,
  platform: Platform,
) {
  const allNodes = compose.clusters.flatMap(({ nodes }) => nodes);
  const usedHttpPorts = new Set<number>();
  const applyOptions = (node: PlacedNode): PlacedNode => {
    const basePlan = applyPort(node, allNodes.indexOf(node), options);
    const overrides = resolveSettings(options, node, platform);
    const dirSetting = new Map([['log.dirs', join(dir, node.service.name)]]);
    const plan = withSettings(basePlan, merge(overrides, dirSetting));
    // A controller has no schema registry, so it must not take the port.
    const rolePlan = isBroker(plan) ? plan : withoutSettings(plan, [REGISTRY_PORT]);
    const settings = withOwnHttpPort(rolePlan.settings, usedHttpPorts);
    return { ...node, plan: { ...plan, settings } };
  };
  return compose.clusters.map(({ nodes, brokerCount }) => ({
    nodes: nodes.map(applyOptions),
    brokerCount,
  }));
}

/**
 * Gives a broker's main listener `port` plus the node's index among all clusters. All other
 * listeners get free ports, and with port 0 the main listener does too.
 */
function applyPort(node: PlacedNode, nodeIndex: number, options: NodeOptions): NodePlan {
  const { plan, mainListener } = node;
  const [firstPort] = listPorts(options);
  if (firstPort === undefined) return plan;
  if (firstPort + nodeIndex > MAX_PORT) {
    throw new ExitError(USAGE, `ottla: the ports from ${firstPort} do not suffice for all nodes.`);
  }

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

/** A topic cannot have more replicas than there are brokers. */
function capReplicas(plan: NodePlan, brokerCount: number): NodePlan {
  const topics = plan.topics.map((topic) => {
    const hasTooManyReplicas = (topic.replicationFactor ?? 0) > brokerCount;
    return hasTooManyReplicas ? { ...topic, replicationFactor: brokerCount } : topic;
  });
  return { ...plan, topics };
}

/** These lines are not in the log, because `ottla exec` shows its log only after a failure. */
function printNotes(options: NodeOptions, notes: readonly string[]): void {
  if (options.logLevel === 'error' || options.logLevel === 'silent') return;
  for (const note of notes) printError(`ottla: ${note}`);
}

/**
 * Turns options into the plans of nodes, for the library, the test runners and the commands. Each
 * source overrides those before it: defaults, file and variables, `settings`, other options.
 *
 * Every start loads this file, so it requires the code for rarer options only where they are used.
 */
import { resolve } from 'node:path';
import { ANY_FREE_PORT, DEFAULT_PORT, isLoopbackName } from '../../base/addresses';
import { adviseDataDir } from '../../base/dir-locked-error';
import { OperatorError } from '../../base/operator-error';
import { nodeIdOf } from '../../broker/format/existing-dir';
import { isSingleNodeCluster } from '../../broker/format/log-dirs';
import { completeSingleNode, withDefaultListener } from '../../broker/plan/complete-plans';
import {
  clientListeners,
  findPlaintextListener,
  hasOtherNodes,
  type NodePlan,
  planOf,
  toSettings,
  withDefaults,
  withSettings,
} from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import type { Platform } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { type Use, withFastDefaults } from '../../settings/differences';
import { merge, overridesSetting } from '../../settings/merge';
import { type Properties, Settings } from '../../settings/settings';
import { collectSettings, listPorts, parseUsers } from '../options/values';
import type * as AddressOptions from './address-options';
import {
  DEFAULT_DIR,
  MEMORY_DIR,
  type NodeOptions,
  type NodeSetup,
  type Source,
} from './node-setup';
import type * as PlanCluster from './plan-cluster';
import { planTopics } from './plan-topics';

/** Kafka's usual port for controllers. */
const DEFAULT_CONTROLLER_PORT = 9093;

/**
 * Plans a single node, or the cluster of the option `nodes`. The plan of the first node has the
 * topics. Rejects with an OperatorError or an ArgumentError that names a wrong option or setting.
 */
export async function planNodes(
  options: NodeOptions,
  platform: Platform,
  source: Source = createEmptySource(platform),
): Promise<[NodeSetup, ...NodeSetup[]]> {
  const overrides = resolveSettings(options, source, platform);
  const { nodes: nodeCount = 1 } = options;
  if (nodeCount === 1) return [planSingleNode(options, source, overrides, platform)];

  const { planCluster }: typeof PlanCluster = require('./plan-cluster');
  return await planCluster({ ...options, nodes: nodeCount }, source, overrides, platform);
}

function createEmptySource({ variables }: Platform): Source {
  return { plan: planOf(new Map()), variables, usesKafkaDefaults: false };
}

/**
 * Returns the settings that the options stand for, with their placeholders replaced. They can use
 * the config providers of `source`.
 */
export function resolveSettings(
  options: NodeOptions,
  { plan, variables }: Pick<Source, 'plan' | 'variables'>,
  { files }: Platform,
): Properties {
  const settings = collectSettings(options);
  const providers = new ConfigProviders(merge(toSettings(plan), settings), { files, variables });
  return providers.resolveAll(settings);
}

/**
 * Whether applications get the plaintext listener of a source that also has a secured one. They do
 * not if the options secure or replace the listeners, or would open that one to other machines.
 */
export function prefersPlaintext(options: NodeOptions): boolean {
  const { users, usersFile, tls, host = 'localhost', advertisedHost = 'localhost' } = options;
  if (parseUsers(users).size > 0 || usersFile !== undefined || tls) return false;
  if (collectSettings(options).has('listeners')) return false;
  return isLoopbackName(host) && isLoopbackName(advertisedHost);
}

function planSingleNode(
  options: NodeOptions,
  source: Source,
  overrides: Properties,
  platform: Platform,
): NodeSetup {
  const { dataDir, isInMemory } = options;
  let plan: NodePlan = { ...source.plan, topics: planTopics(options.topics, source.plan.topics) };
  if (isInMemory) plan = withSettings(plan, [['log.dirs', MEMORY_DIR]]);
  plan = withSettings(plan, overrides);
  const isDirFromSettings = dataDir === undefined && overridesSetting(toSettings(plan), 'log.dirs');
  if (dataDir !== undefined) plan = withSettings(plan, [['log.dirs', resolve(dataDir)]]);

  // A source is complete if it names the node's roles or other nodes. A complete file means the
  // same as it does for Kafka, so ottla adds nothing to it.
  const isComplete = source.fileSettings?.has('process.roles') || hasOtherNodes(source.plan);
  const isCompleteFile = isComplete && source.fileSettings !== undefined;
  const usesDefaultDir = !isCompleteFile && !isDirFromSettings && dataDir === undefined;
  if (usesDefaultDir) plan = withDefaults(plan, [['log.dirs', resolve(DEFAULT_DIR)]]);

  let { mainListener } = source;
  if (prefersPlaintext(options)) {
    mainListener ??= findPlaintextListener(clientListeners(plan), plan)?.name;
  }
  const hasAddresses = isComplete || plan.listeners.length > 0 || plan.advertised.length > 0;
  if (!isComplete) plan = addSingleNodeDefaults(plan, options, source, platform);
  plan = hasAddresses
    ? overrideAddresses(plan, options, mainListener, overrides)
    : advertiseDefaultListener(plan, options);
  checkHasNoOtherNodes(plan, options);

  const explainError = isDirFromSettings ? undefined : adviseDataDir;
  const { variables } = source;
  return { plan, localHost, variables, mainListener, usesDefaultDir, explainError };
}

function addSingleNodeDefaults(
  plan: NodePlan,
  options: NodeOptions,
  { usesKafkaDefaults }: Source,
  { disk }: Platform,
): NodePlan {
  const { host = 'localhost', dataDir, isForTests } = options;
  const [port = isForTests ? ANY_FREE_PORT : DEFAULT_PORT] = listPorts(options);
  // On another port, the node may run next to a broker that has the usual port for controllers.
  const hasUsualPorts = !isForTests && plan.listeners.length === 0 && port === DEFAULT_PORT;
  const completePlan = completeSingleNode(withDefaultListener(plan, { host, port }), {
    // A directory from an earlier start decides the node's id.
    firstId: dataDir === undefined ? 1 : nodeIdOf(disk, dataDir),
    controllerPort: () => (hasUsualPorts ? DEFAULT_CONTROLLER_PORT : ANY_FREE_PORT),
  });
  if (usesKafkaDefaults) return completePlan;
  return { ...completePlan, settings: withFastDefaults(completePlan.settings, chooseUse(options)) };
}

function chooseUse({ isForTests, isInMemory }: NodeOptions): Use {
  if (!isForTests) return 'development';
  return isInMemory ? 'tests with one broker in memory' : 'tests';
}

/** The default listener already has the values of `host` and `port`. */
function advertiseDefaultListener(plan: NodePlan, { advertisedHost: host }: NodeOptions): NodePlan {
  if (host === undefined) return plan;
  return { ...plan, advertised: clientListeners(plan).map((listener) => ({ ...listener, host })) };
}

/** Applies `port`, `host` and `advertisedHost` to listeners that the user has configured. */
function overrideAddresses(
  plan: NodePlan,
  options: NodeOptions,
  mainListener: string | undefined,
  overrides: Properties,
): NodePlan {
  const { host, advertisedHost } = options;
  const [port] = listPorts(options);
  if (port === undefined && host === undefined && advertisedHost === undefined) return plan;

  const { applyAddressOptions }: typeof AddressOptions = require('./address-options');
  const hasAdvertisedOverride = overrides.has('advertised.listeners');
  const addresses = { port, host, advertisedHost, mainListener, hasAdvertisedOverride };
  return applyAddressOptions(plan, addresses);
}

/** Throws an OperatorError if the node belongs to a larger cluster, which an option rules out. */
function checkHasNoOtherNodes(plan: NodePlan, options: NodeOptions): void {
  const feature = findSingleNodeFeature(options);
  if (feature === undefined || isSingleNodeCluster(new Settings(toSettings(plan)))) return;
  const source = options.file ?? 'the configuration';
  throw new OperatorError(`${source} has other nodes, but ${feature}`);
}

function findSingleNodeFeature(options: NodeOptions): string | undefined {
  const { isInMemory, isForTests, control, users, usersFile, tls } = options;
  const clusterAdvice = 'For a cluster in memory, run `ottla exec --nodes 3`.';
  if (isInMemory) return `a node in memory cannot join them. ${clusterAdvice}`;
  if (control && !isForTests) return `--control is only for single nodes. ${clusterAdvice}`;
  if (users === undefined && usersFile === undefined && !tls) return undefined;
  return (
    'generated passwords and certificates are only for single nodes. Set the security in the ' +
    'properties: see docs/reference/security.md#authentication-between-nodes.'
  );
}

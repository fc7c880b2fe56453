/**
 * `ottla container [FILE.properties] [--override key=value …]`: runs the node of a container. The
 * start scripts of all images end in this command. `--write FILE` only writes the settings.
 */

import { rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { chunksOf } from '../../base/chunks-of';
import type { KafkaNode } from '../../broker/node';
import { hasOtherNodes, planOf, toSettings, withDefaults } from '../../broker/plan/node-plan';
import { workerFile } from '../../broker/worker-file';
import { startAndKeepAlive } from '../../platform/clock/keep-alive';
import { nodePlatform } from '../../platform/node';
import type { Logger, Platform } from '../../platform/platform';
import type { Address } from '../../settings/listeners';
import { merge } from '../../settings/merge';
import type { Properties } from '../../settings/settings';
import { NodeHost } from '../../tools/endpoints/node-host';
import { findJaasPath } from '../shared/jaas-file';
import { ExitError, printLine, USAGE } from '../shared/output';
import { readProperties, writeProperties } from '../shared/properties-file';
import { writeReadyFile } from '../shared/ready-file';
import { exitOnFailure, stopOnSignals } from '../shared/signals';
import { parseSettingPairs, splitOption } from '../shared/values';
import { warnOfBitnamiPort, warnOfClosedPorts } from './closed-ports';
import { completeNode } from './complete-node';
import type { Container, Variables } from './container';
import {
  formatHttpLines,
  openHttpPortIfEnabled,
  planRegistries,
  toRegistrySettings,
} from './http-port';
import { getDefaultAdvertisedHost } from './listeners';
import {
  formatReadyLines,
  ignoreWriteErrors,
  printLogLine,
  readLogLevel,
  warnOfUnsupportedFeatures,
} from './log-lines';
import { isRegistry } from './registry/settings';
import { resolveCommandVariables, runInitScripts } from './scripts';
import { dropReplicationFactors, retryPendingTopics, tryCreateTopics } from './topics';
import { type NodeSetup, type ReadyNode, startInTopology } from './topology';
import { translate } from './translate';
import { translateVariables } from './variables';
import { explainVolume } from './volumes';
import { runSubstitute } from './zookeeper/command';
import { isZooKeeper } from './zookeeper/config';

const USAGE_LINE = 'ottla container [FILE.properties] [--override key=value …] [--write FILE]';

interface ContainerArguments {
  readonly propertiesFile: string | undefined;
  readonly overrides: Properties;
  /** The value of `--write`. */
  readonly outputFile: string | undefined;
}

/**
 * Starts what the environment describes: a Kafka node, a schema registry, or the substitute for
 * ZooKeeper. A node also serves a schema registry at each of `registryAddresses`. Resolves when
 * clients can connect. Rejects with an ExitError or OperatorError if the settings are unusable.
 */
export async function runContainer(
  args: readonly string[],
  environment: Variables = process.env,
  registryAddresses: readonly Address[] = [],
): Promise<void> {
  if (args[0] === '-h' || args[0] === '--help') return printLine(USAGE_LINE);
  const parsedArgs = parseArguments(args);

  if (args.length === 0 && isRegistry(environment, [hostname()])) {
    // Loading the registry only here keeps the startup of brokers fast.
    const { runRegistry }: typeof import('./registry/command') = require('./registry/command');
    return runRegistry(environment);
  }
  const hasFileArgument =
    parsedArgs.propertiesFile !== undefined || parsedArgs.outputFile !== undefined;
  if (!hasFileArgument && isZooKeeper(environment)) return runSubstitute(environment);
  return runKafka(parsedArgs, environment, registryAddresses);
}

async function runKafka(
  args: ContainerArguments,
  environment: Variables,
  registryAddresses: readonly Address[],
): Promise<void> {
  const { outputFile } = args;
  // The startup that follows `--write` logs the same warnings.
  const level = outputFile === undefined ? readLogLevel(environment) : 'error';
  const platform = nodePlatform({ level, write: printLogLine, workerFile });
  const signals = stopOnSignals();
  ignoreWriteErrors(process.stdout);

  const variables = await resolveCommandVariables(environment, platform.log);
  if (outputFile !== undefined) {
    return writeSettings(outputFile, readContainer(args, variables), platform.log);
  }

  const readyFile = environment.OTTLA_READY_FILE;
  // A container that is restarted can still have the file of its last run.
  if (readyFile) rmSync(readyFile, { force: true });
  await runInitScripts(variables);

  const setup = readNodeSetup(args, variables, platform);
  const start = hasControlPort(environment) ? startWithHelpers : startWithHttpPorts;
  const node = await startAndKeepAlive(() => start(setup, registryAddresses)).catch((error) => {
    throw explainVolume(error);
  });

  exitOnFailure(node);
  printLine(node.readyLines.join('\n'));
  if (readyFile) writeReadyFile(readyFile);
  signals.onNodeStarted(node);
}

function readContainer(
  { propertiesFile, overrides }: ContainerArguments,
  variables: Variables,
): Container {
  const hasFile = propertiesFile !== undefined;
  const fileProperties: Properties = hasFile ? readProperties(propertiesFile) : new Map();
  return {
    variables,
    locate: (path) => path,
    // Kafka reads only the file that its command names. So that file replaces the mounted ones, and
    // overrides the variables.
    ignoresMountedSettings: hasFile,
    overrides: merge(fileProperties, overrides),
  };
}

function readNodeSetup(
  args: ContainerArguments,
  variables: Variables,
  platform: Platform,
): NodeSetup {
  const { log } = platform;
  warnOfUnsupportedFeatures(variables, log);
  const { plan, zookeeper, isZooKeeperSecured } = translate(readContainer(args, variables), log);
  warnOfBitnamiPort(plan, variables, log);
  // Startup does not wait for DNS.
  void warnOfClosedPorts(plan, log);

  // This image can also replace ZooKeeper's, but only a broker's container has any of these.
  const isKnownBroker =
    args.propertiesFile !== undefined ||
    plan.topics.length > 0 ||
    Boolean(variables.OTTLA_PUBLISHED_PORT);
  return { zookeeper, isZooKeeperSecured, isKnownBroker, userPlan: plan, platform };
}

function hasControlPort({ OTTLA_CONTROL_PORT: port = '' }: Variables): boolean {
  // A value with a colon is ignored, because Kubernetes sets a URL for a service `ottla-control`.
  return port !== '' && !port.includes(':');
}

/**
 * Starts the node with a control port for tests. Such a node opens its registry from its settings,
 * which hold one address. So it ignores further ones, which only Redpanda's config can list.
 */
function startWithHelpers(
  setup: NodeSetup,
  [registryAddress]: readonly Address[],
): Promise<ReadyNode> {
  // Loading the test helpers only here keeps other containers' startup fast.
  const { startWithControlPort }: typeof import('./control-port') = require('./control-port');
  const defaults = registryAddress === undefined ? [] : toRegistrySettings(registryAddress);
  return startWithControlPort({ ...setup, userPlan: withDefaults(setup.userPlan, defaults) });
}

/** Starts the node with its HTTP port and its schema registries. */
async function startWithHttpPorts(
  setup: NodeSetup,
  registryAddresses: readonly Address[],
): Promise<ReadyNode> {
  const { userPlan, platform } = setup;
  const nodeHost = new NodeHost();
  await openHttpPortIfEnabled(nodeHost, userPlan, platform);

  const runningContainer = await startInTopology({
    ...setup,
    async start(nodeProperties) {
      // The registries open here, because they need the node's final roles and listeners.
      const registries = planRegistries(nodeProperties, registryAddresses);
      await nodeHost.openRegistries(...registries.map((properties) => ({ platform, properties })));
      return startWithTopics(nodeHost, nodeProperties, setup);
    },
  });
  return {
    readyLines: [
      ...formatHttpLines(nodeHost),
      ...formatReadyLines(runningContainer.node, planOf(runningContainer.properties)),
    ],
    failed: runningContainer.failed,
    stop: (progress) => runningContainer.stop(progress),
  };
}

/**
 * Starts the node and creates its topics. They exist before the ports open, unless they need
 * brokers that have not started yet.
 */
async function startWithTopics(
  nodeHost: NodeHost,
  properties: Properties,
  { userPlan, platform }: NodeSetup,
): Promise<KafkaNode> {
  const { log } = platform;
  const { topics } = userPlan;
  const plan = planOf(properties);
  let pendingTopics = hasOtherNodes(plan) ? topics : dropReplicationFactors(topics);
  const node = await nodeHost.startNode({
    platform,
    properties,
    localHost: () => getDefaultAdvertisedHost(plan),
    beforeClients: async (startingNode) => {
      pendingTopics = await tryCreateTopics(startingNode, pendingTopics, log);
    },
  });
  void retryPendingTopics(node, pendingTopics, platform);

  const configuredId = properties.get('ottla.format.cluster.id');
  if (configuredId !== undefined && configuredId !== node.clusterId) {
    log.warn('keeping the cluster id of the data directory', { ignored: configuredId });
  }
  return node;
}

/**
 * Writes the properties file for cp-kafka's script `configure`. `kafka-storage format` reads it,
 * and so do clients in containers that run no broker. So it also has the settings of clients.
 */
async function writeSettings(path: string, container: Container, log: Logger): Promise<void> {
  const variables = { ...container.variables };
  // cp-kafka requires this variable, so a container without a broker sets a dummy value.
  if (!variables.KAFKA_ADVERTISED_LISTENERS?.includes('://')) {
    delete variables.KAFKA_ADVERTISED_LISTENERS;
  }

  const { plan, zookeeper } = translate({ ...container, variables }, log);
  const isKraft = zookeeper === undefined && plan.roles.length > 0;
  const finalPlan = isKraft ? await completeNode(plan, log) : plan;
  const settings = new Map(merge(translateVariables(variables), toSettings(finalPlan)));
  // Clients need this login, although the broker ignores it if there is a JAAS file.
  const login = variables.KAFKA_SASL_JAAS_CONFIG;
  if (login && findJaasPath(variables)) settings.set('sasl.jaas.config', login);
  writeProperties(path, settings);
}

/** Parses the arguments of `kafka-server-start.sh` and `--write`. Any other is an ExitError. */
function parseArguments(args: readonly string[]): ContainerArguments {
  const words = args.flatMap(splitOption);
  const propertiesFile = words[0]?.startsWith('-') ? undefined : words[0];
  const optionWords = propertiesFile === undefined ? words : words.slice(1);

  const assignments: string[] = [];
  let outputFile: string | undefined;
  for (const [option, value] of chunksOf(optionWords, 2)) {
    if (option === '--override' && value !== undefined) assignments.push(value);
    else if (option === '--write' && value !== undefined) outputFile = value;
    else throw new ExitError(USAGE, `ottla: cannot use '${option}'. Usage: ${USAGE_LINE}`);
  }
  return { propertiesFile, overrides: parseSettingPairs(assignments, '--override'), outputFile };
}

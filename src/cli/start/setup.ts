/**
 * Turns the options of `ottla start` and `ottla exec` into the plan of a node. Each source
 * overrides those before it: defaults, file, environment, `--set`, flags.
 *
 * Every start loads this file, so it requires the code for rarer options only where they are used.
 */
import { resolve } from 'node:path';
import { MAX_INT32 } from '../../base/limits';
import { nodeIdOf } from '../../broker/format/existing-dir';
import { completeSingleNode, withDefaultListener } from '../../broker/plan/complete-plans';
import {
  clientListeners,
  hasOtherNodes,
  type NodePlan,
  type PlannedTopic,
  planOf,
  withDefaults,
  withSettings,
} from '../../broker/plan/node-plan';
import { nodeDisk } from '../../platform/disk/node-disk';
import { nodeFiles } from '../../platform/node';
import type { Logger } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { type Use, withFastDefaults } from '../../settings/differences';
import { merge } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import { parseTopicLists, type StartOptions, toHttpSettings } from '../commands/start-options';
import type * as AdaptToHost from '../container/adapt-to-host';
import type * as Translate from '../container/translate';
import type * as Variables from '../container/variables';
import { ExitError, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { DEFAULT_PORT, parseInteger, parsePort, parseSettingPairs } from '../shared/values';

/** The log directory with `--memory`. It is never created on the real disk. */
export const MEMORY_DIR = '/ottla';
export const DEFAULT_DIR = 'ottla-data';
/** Kafka's usual port for controllers. */
const DEFAULT_CONTROLLER_PORT = 9093;

/** Everything that a command needs to start one node. */
export interface NodeSetup {
  /** The placeholders of config providers, such as `${env:NAME}`, are already replaced. */
  readonly plan: NodePlan;
  /** The environment of the node. With a docker-compose file, it is that of the service. */
  readonly variables: NodeJS.ProcessEnv;
  /** The name of the service, if the node comes from a docker-compose file. */
  readonly service?: string;
  /** The listener for applications, if the source says which one that is. */
  readonly mainListener?: string | undefined;
  /** Adds the source of the settings to a startup error. */
  readonly explainError?: (error: unknown) => unknown;
}

/** The settings from all sources except flags and defaults, with their placeholders replaced. */
export interface Sources extends Pick<NodeSetup, 'variables' | 'mainListener'> {
  /** The settings of the properties file, if there is one. */
  readonly fileSettings?: Properties | undefined;
  /** The plan from the file and, with `--env`, the environment. It includes `--topics`. */
  readonly basePlan: NodePlan;
  /** The settings of `--set`. */
  readonly overrides: Properties;
  /** Whether Kafka's defaults apply, as for an image's variables or a file with `process.roles`. */
  readonly usesKafkaDefaults: boolean;
}

interface Defaults {
  /** Selects the defaults that ottla uses in place of Kafka's slower ones. */
  readonly use: Use;
  /** The port for clients. 0 chooses a free one. */
  readonly port: number;
}

/**
 * Completes the sources with the flags and the defaults. Throws ExitError for an invalid flag, and
 * OperatorError for an invalid setting.
 */
export function planNode(
  options: StartOptions,
  sources: Sources,
  defaults: Defaults = { use: 'development', port: DEFAULT_PORT },
): NodePlan {
  const { fileSettings, basePlan, overrides } = sources;
  let plan = withSettings(basePlan, merge(overrides, toFlagSettings(options)));

  // A configuration is complete if it names the node's roles or other nodes. A complete file means
  // the same as it does for Kafka, so ottla adds nothing to it.
  const isComplete = fileSettings?.has('process.roles') || hasOtherNodes(basePlan);
  const isCompleteFile = isComplete && fileSettings !== undefined;
  if (!isCompleteFile) {
    plan = withDefaults(plan, [['log.dirs', resolve(DEFAULT_DIR)]]);
  }
  if (isComplete) return overrideAddresses(plan, options, sources);

  const hasAddresses = plan.listeners.length > 0 || plan.advertised.length > 0;
  plan = addSingleNodeDefaults(plan, options, defaults);
  if (!sources.usesKafkaDefaults) {
    plan = { ...plan, settings: withFastDefaults(plan.settings, defaults.use) };
  }
  if (hasAddresses) return overrideAddresses(plan, options, sources);

  // The default listener already has the values of `--host` and `--port`.
  const host = options['advertised-host'];
  if (host === undefined) return plan;
  return { ...plan, advertised: clientListeners(plan).map((listener) => ({ ...listener, host })) };
}

function addSingleNodeDefaults(
  plan: NodePlan,
  options: StartOptions,
  defaults: Defaults,
): NodePlan {
  const { host = 'localhost', data: dataDir } = options;
  const port = options.port === undefined ? defaults.port : parsePort('--port', options.port);
  // On another port, the node may run next to a broker that has the usual port for controllers.
  const hasUsualPorts = plan.listeners.length === 0 && port === DEFAULT_PORT;
  // The directory of `--data` can already belong to a node.
  const firstId = dataDir === undefined ? 1 : nodeIdOf(nodeDisk(), dataDir);
  return completeSingleNode(withDefaultListener(plan, { host, port }), {
    firstId,
    controllerPort: () => (hasUsualPorts ? DEFAULT_CONTROLLER_PORT : 0),
  });
}

/** Applies `--port`, `--host` and `--advertised-host` to listeners that the user has configured. */
function overrideAddresses(plan: NodePlan, options: StartOptions, sources: Sources): NodePlan {
  const { port, host, 'advertised-host': advertisedHost } = options;
  if (port === undefined && host === undefined && advertisedHost === undefined) return plan;

  const { applyAddressFlags }: typeof import('./address-flags') = require('./address-flags');
  return applyAddressFlags(plan, {
    port: port === undefined ? undefined : parsePort('--port', port),
    host,
    advertisedHost,
    mainListener: sources.mainListener,
    hasAdvertisedOverride: sources.overrides.has('advertised.listeners'),
  });
}

/** Reads `server.properties`. Throws ExitError if it has variables or is meant for ZooKeeper. */
function readServerProperties(file: string): Properties {
  const properties = readProperties(file);
  const names = [...properties.keys()];
  if (names.some((name) => name.startsWith('KAFKA_')) && !names.some(isKnownSetting)) {
    throw new ExitError(
      USAGE,
      `ottla: ${file} contains KAFKA_* variables instead of settings. Export them and run ` +
        '`ottla start --env`, or name a docker-compose file that ends with .yml or .yaml.',
    );
  }
  if (properties.has('zookeeper.connect') && !properties.has('process.roles')) {
    const { explainConversion }: typeof import('./zookeeper') = require('./zookeeper');
    throw new ExitError(USAGE, explainConversion(file));
  }
  return properties;
}

/** Reads the settings of the file, the environment and `--set`, and replaces their placeholders. */
export async function readSources(
  options: StartOptions,
  variables: NodeJS.ProcessEnv,
  log: Logger,
): Promise<Sources> {
  const { file, env: readsEnvironment } = options;
  const topics = options.plannedTopics ?? parseTopicLists(options.topics);
  const rawFileSettings: Properties = file === undefined ? new Map() : readServerProperties(file);
  const rawOverrides = parseSettingPairs(options.set ?? []);
  const rawEnvSettings: Properties = readsEnvironment ? readEnvironment(variables) : new Map();

  // One source can define a provider that another one uses.
  const rawSettings = merge(rawFileSettings, rawEnvSettings, rawOverrides);
  const providers = new ConfigProviders(rawSettings, { files: nodeFiles, variables });
  const fileSettings = providers.resolveAll(rawFileSettings);
  const sources = {
    fileSettings: file === undefined ? undefined : fileSettings,
    overrides: providers.resolveAll(rawOverrides),
    variables,
    usesKafkaDefaults: readsEnvironment || rawFileSettings.has('process.roles'),
  };
  if (!readsEnvironment) return { ...sources, basePlan: planOf(fileSettings, topics) };

  // `--env` plans the node as a container would, and then adapts it to this machine.
  const { translate }: typeof Translate = require('../container/translate');
  const { adaptToHost }: typeof AdaptToHost = require('../container/adapt-to-host');
  const container = {
    // No port mapping exists here, so the legacy `port` setting must be the advertised port.
    variables: { ...variables, KAFKA_PORT: variables.KAFKA_ADVERTISED_PORT },
    locate: (path: string) => path,
    file: rawFileSettings,
  };
  const { plan } = translate(container, log, providers);
  return { ...sources, basePlan: await adaptToHost(mergeTopics(plan, topics), log) };
}

function readEnvironment(variables: NodeJS.ProcessEnv): Properties {
  const { translateVariables }: typeof Variables = require('../container/variables');
  return translateVariables(variables);
}

/**
 * Adds `topics` to the plan, where they replace topics of the same name. The plan's other topics
 * fall back to the default replication factor.
 */
function mergeTopics(plan: NodePlan, topics: readonly PlannedTopic[]): NodePlan {
  const topicsByName = new Map<string, PlannedTopic>();
  for (const { replicationFactor: _, ...topic } of plan.topics) {
    topicsByName.set(topic.topic, topic);
  }
  for (const topic of topics) topicsByName.set(topic.topic, topic);
  return { ...plan, topics: [...topicsByName.values()] };
}

/** Converts the flags that stand for settings. Throws ExitError if they are invalid or conflict. */
export function toFlagSettings(options: StartOptions): Properties {
  const { 'node-id': nodeId, memory, data, durable, strict } = options;
  if (memory && data !== undefined) {
    throw new ExitError(USAGE, 'ottla: --data and --memory cannot be used together.');
  }
  if (memory && durable) {
    throw new ExitError(USAGE, 'ottla: --durable and --memory cannot be used together.');
  }

  const settings = toHttpSettings(options);
  if (nodeId !== undefined) {
    settings.set('node.id', String(parseInteger('--node-id', nodeId, MAX_INT32)));
  }
  if (strict) settings.set('ottla.strict', 'true');
  if (durable) settings.set('log.flush.interval.messages', '1');
  if (memory) settings.set('log.dirs', MEMORY_DIR);
  if (data !== undefined) settings.set('log.dirs', resolve(data));
  return settings;
}

/**
 * Turns the options of `ottla start` and `ottla exec` into the plan of a node. Each source
 * overrides those before it: defaults, file, environment, `--set`, flags.
 */
import { resolve } from 'node:path';
import { nodeIdOf } from '../../broker/format/existing-dir';
import { completeSingleNode, withDefaultListener } from '../../broker/plan/complete-plans';
import {
  clientListeners,
  hasOtherNodes,
  type NodePlan,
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
import { httpFlags, registryFlags, type StartOptions, topicsOf } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { parseInteger, settingsOf } from '../shared/values';

/** The path of the data on the disk in memory. */
export const MEMORY_DIR = '/ottla';
export const DEFAULT_DIR = 'ottla-data';
const MAX_NODE_ID = 2 ** 31 - 1;

export interface NodeSetup {
  /** Without placeholders. */
  readonly plan: NodePlan;
  /** The environment of the node. With a docker-compose file, it is that of the service. */
  readonly variables: NodeJS.ProcessEnv;
  /** The name of that service. */
  readonly service?: string;
  /** The listener for applications, if the source says which one that is. */
  readonly mainListener?: string | undefined;
  /** Adds the source of the settings to a startup error. */
  readonly explain?: (error: unknown) => unknown;
}

/** Without placeholders. */
export interface Sources extends Pick<NodeSetup, 'variables' | 'mainListener'> {
  /** The settings of the properties file, if there is one. */
  readonly file?: Properties | undefined;
  /** What the file says, and with `--env` also the environment. It has all topics. */
  readonly existing: NodePlan;
  readonly set: Properties;
  /** A complete file, or the variables of an image, imply Kafka's defaults. */
  readonly isForKafka: boolean;
}

export interface Defaults {
  readonly use: Use;
  readonly port: string;
}

/** Adds the flags and the defaults. Throws ExitError or OperatorError. */
export function nodePlan(
  options: StartOptions,
  { file, existing, set, mainListener, isForKafka }: Sources,
  defaults: Defaults = { use: 'development', port: '9092' },
): NodePlan {
  const { port, host, 'advertised-host': advertisedHost, data } = options;
  const portIn = (text: string) => parseInteger('--port', text, 65_535);
  const given = withSettings(existing, merge(set, flagProperties(options)));
  // A complete file means the same as it does for Kafka.
  const isComplete = file?.has('process.roles') || hasOtherNodes(existing);
  const dir = isComplete && file ? [] : [['log.dirs', resolve(DEFAULT_DIR)] as const];
  let plan = withDefaults(given, dir);
  const isDefault = !isComplete && given.listeners.length === 0;
  if (!isComplete) {
    const address = { host: host ?? 'localhost', port: portIn(port ?? defaults.port) };
    // 9093 is Kafka's usual port for controllers.
    const controllerPort = () => (isDefault && address.port === 9092 ? 9093 : 0);
    const firstId = data === undefined ? 1 : nodeIdOf(nodeDisk(), data);
    plan = completeSingleNode(withDefaultListener(plan, address), { firstId, controllerPort });
    if (!isForKafka) plan = { ...plan, settings: withFastDefaults(plan.settings, defaults.use) };
  }
  if (isDefault && given.advertised.length === 0) {
    if (advertisedHost === undefined) return plan;
    const advertised = clientListeners(plan).map((at) => ({ ...at, host: advertisedHost }));
    return { ...plan, advertised };
  }
  if ((port ?? host ?? advertisedHost) === undefined) return plan;
  const { withAddressFlags }: typeof import('./address-flags') = require('./address-flags');
  return withAddressFlags(plan, {
    port: port === undefined ? undefined : portIn(port),
    host,
    advertisedHost,
    mainListener,
    advertisesPort: !set.has('advertised.listeners'),
  });
}

function fileProperties(file: string): Properties {
  const properties = readProperties(file);
  const names = [...properties.keys()];
  if (names.some((name) => name.startsWith('KAFKA_')) && !names.some(isKnownSetting)) {
    throw new ExitError(
      USAGE,
      `ottla: ${file} contains KAFKA_* variables instead of settings. Export them and run ` +
        '`ottla start --env`, or name a docker-compose file that ends with .yml or .yaml.',
    );
  }
  if (!properties.has('zookeeper.connect') || properties.has('process.roles')) return properties;
  const { linesToDelete }: typeof import('./zookeeper') = require('./zookeeper');
  throw new ExitError(USAGE, linesToDelete(file));
}

/** Reads the settings of the file, the environment and `--set`, and replaces their placeholders. */
export async function readSources(
  options: StartOptions,
  variables: NodeJS.ProcessEnv,
  log: Logger,
): Promise<Sources> {
  const topics = options.plannedTopics ?? topicsOf(options.topics);
  const inFile = options.file === undefined ? new Map() : fileProperties(options.file);
  const inSet = settingsOf(options.set ?? []);
  // One source can define a provider that another one uses.
  const all = merge(inFile, options.env ? environmentSettings(variables) : new Map(), inSet);
  const providers = new ConfigProviders(all, { files: nodeFiles, variables });
  const [settings, set] = [providers.resolveAll(inFile), providers.resolveAll(inSet)];
  const file = options.file === undefined ? undefined : settings;
  const sources = { file, set, variables, isForKafka: options.env || inFile.has('process.roles') };
  if (!options.env) return { ...sources, existing: planOf(settings, topics) };
  const { translate }: typeof import('../container/translate') = require('../container/translate');
  const {
    adaptToHost,
  }: typeof import('../container/adapt-to-host') = require('../container/adapt-to-host');
  // No port mapping exists here, so the legacy `port` setting must be the advertised port.
  const own = { ...variables, KAFKA_PORT: variables.KAFKA_ADVERTISED_PORT };
  const container = { variables: own, locate: (path: string) => path, file: inFile };
  const { plan } = translate(container, log, providers);
  const named = [...plan.topics.map(({ replicationFactor: _, ...topic }) => topic), ...topics];
  const created = [...new Map(named.map((topic) => [topic.topic, topic])).values()];
  return { ...sources, existing: await adaptToHost({ ...plan, topics: created }, log) };
}

function environmentSettings(variables: NodeJS.ProcessEnv): Properties {
  const ofImage: typeof import('../container/variables') = require('../container/variables');
  return ofImage.variablesAsSettings(variables);
}

export function flagProperties(options: StartOptions): Properties {
  if (options.memory === true && options.data !== undefined) {
    throw new ExitError(USAGE, 'ottla: --data and --memory cannot be used together.');
  }
  if (options.memory === true && options.durable === true) {
    throw new ExitError(USAGE, 'ottla: --durable and --memory cannot be used together.');
  }
  const { 'node-id': nodeId, memory, data, durable, strict } = options;
  const properties = new Map([...httpFlags(options), ...registryFlags(options)]);
  if (nodeId !== undefined) {
    properties.set('node.id', String(parseInteger('--node-id', nodeId, MAX_NODE_ID)));
  }
  if (strict === true) properties.set('ottla.strict', 'true');
  if (durable === true) properties.set('log.flush.interval.messages', '1');
  if (memory === true) properties.set('log.dirs', MEMORY_DIR);
  if (data !== undefined) properties.set('log.dirs', resolve(data));
  return properties;
}

/**
 * The properties with which `ottla start` and `ottla exec` run their nodes. Each source overrides
 * those before it: defaults, file, environment, `--set`, flags.
 */
import { resolve } from 'node:path';
import { folderProperties } from '../../broker/format/existing-folder';
import { listenersIn, singleNodeProperties, withInternalListeners } from '../../broker/sole-node';
import { ExitError, USAGE } from '../../command/output';
import { readProperties } from '../../command/properties-file';
import { settingsOf, wholeNumber } from '../../command/values';
import { hasOtherNodes } from '../../plan/lists';
import { nodeFiles } from '../../platform/node';
import { nodeDisk } from '../../platform/node-disk';
import type { Logger } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { type Use, withFastDefaults } from '../../settings/differences';
import { merge } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import type { TopicOptions } from '../../testing/types';
import { httpFlags, type StartOptions, topicsOf } from '../commands/start-options';

/** The path of the data on the disk in memory. */
const MEMORY_FOLDER = '/ottla';
export const DEFAULT_FOLDER = 'ottla-data';
const MOST_NODE_ID = 2 ** 31 - 1;

export interface NodeSetup {
  /** Without placeholders. */
  readonly properties: Properties;
  readonly topics: readonly TopicOptions[];
  /** The environment of the node. With a docker-compose file, it is that of the service. */
  readonly variables: NodeJS.ProcessEnv;
  /** The listener for applications, if the source says which one that is. */
  readonly mainListener?: string | undefined;
  /** Adds to an error of the start where the settings are from. */
  readonly explain?: (error: unknown) => unknown;
}

/** Without placeholders. */
export interface Sources {
  readonly file: Properties;
  /** The settings of the file, and with `--env` also those of the environment. */
  readonly existing: Properties;
  readonly set: Properties;
  readonly mainListener?: string | undefined;
}

/** What a command chooses if no source says otherwise. */
export interface Defaults {
  readonly use: Use;
  readonly port: string;
}

const START_DEFAULTS: Defaults = { use: 'development', port: '9092' };

export async function nodeSetup(
  options: StartOptions,
  variables: NodeJS.ProcessEnv,
  log: Logger,
  defaults = START_DEFAULTS,
): Promise<NodeSetup> {
  const topics = topicsToCreate(options, variables);
  return { properties: await propertiesOf(options, variables, log, defaults), topics, variables };
}

/** The identity, addresses and folders of one node. */
const OF_ONE_NODE = [
  /^(node\.id|broker\.id|broker\.rack|process\.roles|(metadata\.)?log\.dirs?|ottla\.format\..*)$/,
  /listener|^security\.inter\.broker\.protocol$/,
  /^controller\.quorum\.(voters|bootstrap\.servers)$/,
];

/**
 * The settings for all nodes of a cluster that ottla lays out itself. They come from the same
 * sources as in `nodeSetup`, but without what describes one node.
 */
export async function clusterSetup(
  options: StartOptions,
  variables: NodeJS.ProcessEnv,
  log: Logger,
): Promise<NodeSetup> {
  const properties = sharedProperties(options, await readSources(options, variables, log));
  return { properties, topics: topicsToCreate(options, variables), variables };
}

/** The properties of `clusterSetup`. Throws ExitError. */
export function sharedProperties(
  options: StartOptions,
  { file, existing, set }: Sources,
): Properties {
  const { clients, protocolOfListener } = listenersIn(existing);
  const secured = clients.find((name) => /SASL|SSL/.test(protocolOfListener(name) ?? ''));
  if (secured !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: with --nodes, the listener ${secured} would lose its security. Remove --nodes, or ` +
        'use --user and --tls instead of that listener.',
    );
  }
  const shared = [...existing].filter(([name]) => !OF_ONE_NODE.some((one) => one.test(name)));
  const merged = merge(new Map(shared), set, flagProperties(options));
  return isForKafka(options, file) ? merged : withFastDefaults(merged, 'tests');
}

/** Whoever wrote a complete file or the variables of an image expects Kafka's defaults. */
const isForKafka = ({ env }: StartOptions, file: Properties): boolean =>
  env === true || file.has('process.roles');

function topicsToCreate(options: StartOptions, variables: NodeJS.ProcessEnv): TopicOptions[] {
  const topics = topicsOf(options.topics);
  if (options.env !== true) return topics;
  const ofImage: typeof import('../../image/topics') = require('../../image/topics');
  const all = [...ofImage.withoutReplicas(ofImage.topicsToCreate(variables)), ...topics];
  return [...new Map(all.map((one) => [one.topic, one])).values()];
}

/** Rejects with an ExitError or OperatorError that says which option or setting is wrong. */
export async function propertiesOf(
  options: StartOptions,
  variables: NodeJS.ProcessEnv,
  log: Logger,
  defaults = START_DEFAULTS,
): Promise<Properties> {
  return nodeProperties(options, await readSources(options, variables, log), defaults);
}

/** Adds the flags and the defaults. Throws ExitError or OperatorError. */
export function nodeProperties(
  options: StartOptions,
  { file, existing, set, mainListener }: Sources,
  defaults = START_DEFAULTS,
): Properties {
  const given = merge(existing, set, flagProperties(options));
  // A complete file means the same as it does for Kafka.
  const isComplete = file.has('process.roles') || hasOtherNodes(existing);
  const folder = options.file === undefined ? [['log.dirs', resolve(DEFAULT_FOLDER)] as const] : [];
  const merged = merge(
    isComplete
      ? new Map(folder)
      : soleNode(given.has('listeners') ? {} : { port: defaults.port, ...options }),
    isComplete || options.data === undefined
      ? new Map()
      : folderProperties(nodeDisk(), options.data),
    given,
  );
  const completed = isComplete ? merged : withInternalListeners(merged);
  const keepsDefaults = isComplete || isForKafka(options, file);
  const properties = keepsDefaults ? completed : withFastDefaults(completed, defaults.use);
  const { port, host, 'advertised-host': advertisedHost } = options;
  // The default listeners already have the address of the flags.
  const hasDefaults = !given.has('listeners') && !given.has('advertised.listeners') && !isComplete;
  if (hasDefaults || (port ?? host ?? advertisedHost) === undefined) return properties;
  const { withAddressFlags }: typeof import('./address-flags') = require('./address-flags');
  return withAddressFlags(properties, {
    port: port === undefined ? undefined : clientPort(options),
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
async function readSources(
  options: StartOptions,
  variables: NodeJS.ProcessEnv,
  log: Logger,
): Promise<Sources> {
  const inFile = options.file === undefined ? new Map() : fileProperties(options.file);
  const inSet = settingsOf(options.set ?? []);
  // One source can define a provider that another one uses.
  const all = merge(
    inFile,
    options.env === true ? environmentSettings(variables) : new Map(),
    inSet,
  );
  const providers = new ConfigProviders(all, { files: nodeFiles, variables });
  const [file, set] = [providers.resolveAll(inFile), providers.resolveAll(inSet)];
  if (options.env !== true) return { file, existing: file, set };
  const { translate }: typeof import('../../image/translate') = require('../../image/translate');
  const { outsideContainer }: typeof import('./outside-container') = require('./outside-container');
  // No port is published here, so the old settings for one listener mean the advertised port.
  const own = { ...variables, KAFKA_PORT: variables.KAFKA_ADVERTISED_PORT };
  const container = { variables: own, locate: (path: string) => path, file: inFile };
  const inContainer = translate(container, log, providers).properties;
  return { file, existing: await outsideContainer(inContainer, log), set };
}

function environmentSettings(variables: NodeJS.ProcessEnv): Properties {
  const ofImage: typeof import('../../image/variables') = require('../../image/variables');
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
  const properties = httpFlags(options);
  if (nodeId !== undefined) {
    properties.set('node.id', String(wholeNumber('--node-id', nodeId, MOST_NODE_ID)));
  }
  if (strict === true) properties.set('ottla.strict', 'true');
  if (durable === true) properties.set('log.flush.interval.messages', '1');
  if (memory === true) properties.set('log.dirs', MEMORY_FOLDER);
  if (data !== undefined) properties.set('log.dirs', resolve(data));
  return properties;
}

const clientPort = ({ port = '9092' }: StartOptions): number => wholeNumber('--port', port, 65_535);

function soleNode(options: StartOptions): Properties {
  const port = clientPort(options);
  return singleNodeProperties({
    nodeId: 1,
    host: options.host ?? 'localhost',
    port,
    // 9093 is Kafka's usual port for controllers.
    controllerPort: port === 9092 ? 9093 : 0,
    advertisedHost: options['advertised-host'],
    dataFolder: resolve(DEFAULT_FOLDER),
  });
}

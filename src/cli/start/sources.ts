/**
 * Reads the options `file` and `env` of a command, and passes them to `planNodes`. Every start
 * loads this file, so it requires the code for rarer options only where they are used.
 */
import { OperatorError } from '../../base/operator-error';
import { planOf } from '../../broker/plan/node-plan';
import type { Platform } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { merge } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import type { NodeOptions, NodeSetup, Source } from '../../testing/embed/node-setup';
import { planNodes } from '../../testing/embed/plan-nodes';
import { collectSettings } from '../../testing/options/values';
import type * as AdaptToHost from '../container/adapt-to-host';
import type * as Translate from '../container/translate';
import type * as Variables from '../container/variables';
import { ExitError, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import type * as Compose from './compose';

const COMPOSE_FILE = /\.ya?ml$/i;
const MISSING_LOGIN = /has no users for PLAIN|cannot verify OAUTHBEARER|needs a username/;

/**
 * Returns the nodes of each cluster. Only a compose file can describe more than one cluster.
 * Rejects with an ExitError or OperatorError that says which option or setting is wrong.
 */
export async function planClusters(
  options: NodeOptions,
  platform: Platform,
): Promise<NodeSetup[][]> {
  const { file } = options;
  if (file !== undefined && COMPOSE_FILE.test(file)) {
    const { readComposeFile, planComposeNodes }: typeof Compose = require('./compose');
    return planComposeNodes(await readComposeFile(file, options, platform), options, platform);
  }
  const setups = await planNodes(options, platform, await readSource(options, platform));
  if (options.env) return [setups];
  return [setups.map((setup) => withJaasAdvice(setup, platform.variables))];
}

/** If a node fails for lack of a login, its error adds that only --env reads the JAAS file. */
function withJaasAdvice(setup: NodeSetup, variables: NodeJS.ProcessEnv): NodeSetup {
  const explainError = (error: unknown): unknown => {
    const { findJaasPath }: typeof import('../shared/jaas-file') = require('../shared/jaas-file');
    const path = findJaasPath(variables);
    const lacksLogin = error instanceof OperatorError && MISSING_LOGIN.test(error.message);
    if (path === undefined || !lacksLogin) return setup.explainError?.(error) ?? error;
    const advice = `ottla reads the JAAS file ${path} only if you add --env.`;
    return new OperatorError(`${error.message}\n${advice}`, { cause: error });
  };
  return { ...setup, explainError };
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

/** Reads the settings of the file and the environment, and replaces their placeholders. */
async function readSource(
  options: NodeOptions,
  { files, variables, log }: Platform,
): Promise<Source> {
  const { file, env: readsEnvironment = false } = options;
  const rawFileSettings: Properties = file === undefined ? new Map() : readServerProperties(file);
  const rawEnvSettings: Properties = readsEnvironment ? readEnvironment(variables) : new Map();

  // One source can define a provider that another one uses.
  const rawSettings = merge(rawFileSettings, rawEnvSettings, collectSettings(options));
  const providers = new ConfigProviders(rawSettings, { files, variables });
  const fileSettings = providers.resolveAll(rawFileSettings);
  const source = {
    fileSettings: file === undefined ? undefined : fileSettings,
    variables,
    usesKafkaDefaults: readsEnvironment || rawFileSettings.has('process.roles'),
  };
  if (!readsEnvironment) return { ...source, plan: planOf(fileSettings) };

  // `env` plans the node as a container would, and then adapts it to this machine.
  const { translate }: typeof Translate = require('../container/translate');
  const { adaptToHost }: typeof AdaptToHost = require('../container/adapt-to-host');
  const container = {
    // No port mapping exists here, so the legacy `port` setting must be the advertised port.
    variables: { ...variables, KAFKA_PORT: variables.KAFKA_ADVERTISED_PORT },
    locate: (path: string) => path,
    file: rawFileSettings,
  };
  const { plan } = translate(container, log, providers);
  // The topics of the variables fall back to the default replication factor.
  const topics = plan.topics.map(({ replicationFactor: _, ...topic }) => topic);
  return { ...source, plan: await adaptToHost({ ...plan, topics }, log) };
}

function readEnvironment(variables: NodeJS.ProcessEnv): Properties {
  const { translateVariables }: typeof Variables = require('../container/variables');
  return translateVariables(variables);
}

/**
 * Turns the variables and mounted files of a container into a plan, as the images of Apache,
 * Confluent, Bitnami and wurstmeister do. It only reads, so it also works outside a container.
 */

import {
  hasOtherNodes,
  listenerNames,
  type NodePlan,
  planOf,
  toSettings,
} from '../../broker/plan/node-plan';
import { nodeFiles } from '../../platform/node';
import type { Logger } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { ignoredSecurityProblem } from '../../settings/ignored-security';
import type { ControllerAddress } from '../../settings/listeners';
import { merge } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import { ExitError, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { type Container, findFile, takeSetting, type Variables } from './container';
import { translateHttpVariables } from './http-port';
import { correctListenerSetting, translateListeners } from './listeners';
import { readZooKeeperConnect, translateOtherVersions } from './other-versions';
import { translateSasl } from './sasl';
import { translateTls } from './tls';
import { parseTopicsToCreate } from './topics';
import {
  isForBitnami,
  listIgnoredBitnamiVariables,
  listSettingVariables,
  resolveFileVariables,
  translateVariables,
} from './variables';

/** What the variables and files of a container say about its node. */
interface Translation {
  /** The user's settings, without placeholders and without the defaults of a node. */
  readonly plan: NodePlan;
  /** The value of `zookeeper.connect`, which is not in the plan. */
  readonly zookeeper: string | undefined;
  /** Whether the `zookeeper.*` settings turn on ZooKeeper's ACLs or TLS. */
  readonly isZooKeeperSecured: boolean;
}

/** The default of apache/kafka. With it, all nodes of a compose file form one cluster. */
export const DEFAULT_CLUSTER_ID = '5L6g3nShT-eMCtK--X86sw';

/**
 * Translates a container, and logs a warning for what it ignores. `customProviders` resolve the
 * placeholders in settings, instead of the providers that the container defines. Throws an
 * ExitError or OperatorError if a value is malformed, a required file is unreadable, or ignoring a
 * variable would leave the node unprotected.
 */
export function translate(
  rawContainer: Container,
  log: Logger,
  customProviders?: ConfigProviders,
): Translation {
  const variables = resolveFileVariables(rawContainer);
  const container = { ...rawContainer, variables };
  const variableSettings = translateVariables(variables);
  const rawProperties = mergeSources(container, variableSettings);
  const providers =
    customProviders ?? new ConfigProviders(rawProperties, { files: nodeFiles, variables });
  const userProperties = new Map(providers.resolveAll(rawProperties));

  // These are read first, because `translateOtherVersions` removes the `zookeeper.*` settings.
  const isZooKeeperSecured = hasZooKeeperSecurity(userProperties);
  const zookeeper = readZooKeeperConnect(userProperties);
  translateOtherVersions(userProperties, variables, log);

  const usesAdvertisedPorts =
    variableSettings.has('advertised.listeners') && !isForBitnami(variables);
  const listenerPlan = translateListeners(userProperties, { usesAdvertisedPorts });

  const properties = new Map(toSettings(listenerPlan));
  translateClusterId(properties, listenerPlan, variables);
  correctSettingNames(properties, listenerPlan, variableSettings.keys());
  translateTls(properties, listenerPlan, container);
  translateSasl(properties, { plan: listenerPlan, container, providers, log });
  // This must follow the steps above, which take out the images' own variables.
  dropUnknownVariables(properties, variables, log);
  warnOfIgnoredBitnamiVariables(variables, log);

  const plan = planOf(properties, parseTopicsToCreate(variables, log));
  return { plan: fillControllerHosts(plan), zookeeper, isZooKeeperSecured };
}

/** Whether a source of settings names listeners, or the host from which the images derive one. */
export function namesKafkaListeners(container: Container): boolean {
  const variables = resolveFileVariables(container);
  const properties = mergeSources({ ...container, variables }, translateVariables(variables));
  const settings = ['listeners', 'advertised.listeners', 'advertised.host.name'];
  const values = [variables.HOSTNAME_COMMAND, ...settings.map((name) => properties.get(name))];
  return values.some((value) => value?.trim());
}

/** Kafka 3.5 accepts a voter such as `0@:9093`, because Java resolves an empty host to loopback. */
function fillControllerHosts(plan: NodePlan): NodePlan {
  const fillHost = (address: ControllerAddress) => ({
    ...address,
    host: address.host || 'localhost',
  });
  return {
    ...plan,
    voters: plan.voters.map(fillHost),
    bootstrapServers: plan.bootstrapServers.map(fillHost),
  };
}

/**
 * Merges all sources of settings, of which later ones win. The variables override a mounted
 * `server.properties`, except for the one in the volume of bitnami/kafka.
 */
function mergeSources(container: Container, variableSettings: Properties): Properties {
  const { variables, file, overrides = new Map() } = container;
  if (file !== undefined || container.ignoresMountedSettings) {
    // No mounted file counts here, because the caller has named its own file or wants none.
    return merge(file ?? new Map(), translateHttpVariables(variables), variableSettings, overrides);
  }

  const baseFiles = merge(
    // Scripts add lines to this file after cp-kafka's `configure` has written it.
    readOptionalFile(container, '/etc/kafka/kafka.properties'),
    readOptionalFile(container, '/opt/bitnami/kafka/config/server.properties'),
    readOptionalFile(container, '/opt/kafka/config/server.properties'),
  );
  const bitnamiDir = variables.KAFKA_MOUNTED_CONF_DIR || '/bitnami/kafka/config';
  const bitnamiFile = readOptionalFile(container, `${bitnamiDir}/server.properties`);
  return merge(
    baseFiles,
    translateHttpVariables(variables),
    variableSettings,
    bitnamiFile,
    overrides,
  );
}

function readOptionalFile(container: Container, path: string): Properties {
  const localPath = findFile(container, path);
  return localPath === undefined ? new Map() : readProperties(localPath);
}

function hasZooKeeperSecurity(properties: Properties): boolean {
  const settings = ['zookeeper.set.acl', 'zookeeper.ssl.client.enable'];
  return settings.some((name) => properties.get(name)?.trim().toLowerCase() === 'true');
}

function translateClusterId(
  properties: Map<string, string>,
  plan: NodePlan,
  variables: Variables,
): void {
  // The first id that is not blank wins. Both settings are removed, because Kafka has neither.
  const candidates = [
    takeSetting(properties, 'kraft.cluster.id'),
    takeSetting(properties, 'cluster.id'),
    variables.CLUSTER_ID,
  ];
  if (hasOtherNodes(plan)) candidates.push(DEFAULT_CLUSTER_ID);

  const clusterId = candidates.map((id) => id?.trim()).find(Boolean);
  if (clusterId !== undefined && !properties.has('ottla.format.cluster.id')) {
    properties.set('ottla.format.cluster.id', clusterId);
  }
}

/** Repairs the names of listeners' settings, which a variable's name can spell ambiguously. */
function correctSettingNames(
  properties: Map<string, string>,
  plan: NodePlan,
  names: Iterable<string>,
): void {
  for (const name of names) {
    const correctedName = correctListenerSetting(name, listenerNames(plan));
    if (correctedName === name) continue;
    const value = takeSetting(properties, name);
    if (value !== undefined && !properties.has(correctedName)) properties.set(correctedName, value);
  }
}

/**
 * Removes the variables that name no setting of Kafka 4, with a warning. Throws an ExitError if one
 * of them is meant to protect the node.
 */
function dropUnknownVariables(
  properties: Map<string, string>,
  variables: Variables,
  log: Logger,
): void {
  const unknownVariables = listSettingVariables(variables).filter(
    ({ setting }) => properties.has(setting) && !isKnownSetting(setting),
  );
  if (unknownVariables.length === 0) return;

  for (const { variable, setting, value } of unknownVariables) {
    const problem = ignoredSecurityProblem(setting, value, properties);
    if (problem !== undefined) {
      throw new ExitError(USAGE, `ottla: cannot use ${variable}: ${problem}`);
    }
  }

  log.warn('variables are ignored, because Kafka 4 has no such settings', {
    // After a typo such as `- 'NAME: value='`, the name contains the value.
    variables: unknownVariables.map(({ variable }) => variable.replace(/[:=\s].*/s, '…')),
  });
  for (const { setting } of unknownVariables) properties.delete(setting);
}

function warnOfIgnoredBitnamiVariables(variables: Variables, log: Logger): void {
  const names = listIgnoredBitnamiVariables(variables);
  if (names.length === 0) return;
  log.warn('variables of bitnami/kafka are ignored, because the others are for another image', {
    variables: names,
  });
}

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
import { merge } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import { ExitError, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { type Container, findFile, take } from './container';
import { httpVariables } from './http-port';
import { intendedSetting, translateListeners } from './listeners';
import { translateOtherVersions } from './other-versions';
import { translateSasl } from './sasl';
import { translateTls } from './tls';
import { topicsToCreate } from './topics';
import {
  ignoredBitnamiVariables,
  isForBitnami,
  settingNames,
  variablesAsSettings,
  withValuesOfFiles,
} from './variables';

export interface Translation {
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
 * `givenProviders` replace the placeholders. By default, they are those that the container defines.
 * Throws ExitError or OperatorError.
 */
export function translate(
  original: Container,
  log: Logger,
  givenProviders?: ConfigProviders,
): Translation {
  const variables = withValuesOfFiles(original);
  const container = { ...original, variables };
  const ofVariables = variablesAsSettings(variables);
  const { below, above } = filesOf(container);
  const all = merge(
    below,
    httpVariables(variables),
    ofVariables,
    above,
    container.overrides ?? new Map(),
  );
  const providers = givenProviders ?? new ConfigProviders(all, { files: nodeFiles, variables });
  const given = new Map(providers.resolveAll(all));

  const isZooKeeperSecured = ['zookeeper.set.acl', 'zookeeper.ssl.client.enable'].some(
    (name) => given.get(name)?.trim().toLowerCase() === 'true',
  );
  const zookeeper = translateOtherVersions(given, variables, log);
  const usesAdvertisedPorts = ofVariables.has('advertised.listeners') && !isForBitnami(variables);
  const plan = translateListeners(given, usesAdvertisedPorts);
  const properties = new Map(toSettings(plan));
  const clusterId =
    [take(properties, 'kraft.cluster.id'), take(properties, 'cluster.id'), variables.CLUSTER_ID]
      .map((id) => id?.trim())
      .find(Boolean) ?? (hasOtherNodes(plan) ? DEFAULT_CLUSTER_ID : undefined);
  if (clusterId !== undefined && !properties.has('ottla.format.cluster.id')) {
    properties.set('ottla.format.cluster.id', clusterId);
  }
  for (const name of ofVariables.keys()) {
    const meant = intendedSetting(name, listenerNames(plan));
    const value = meant === name ? undefined : take(properties, name);
    if (value !== undefined && !properties.has(meant)) properties.set(meant, value);
  }
  translateTls(properties, plan, container);
  translateSasl(properties, plan, container, providers, log);
  dropUnknownVariables(properties, variables, log);
  const stray = ignoredBitnamiVariables(variables);
  if (stray.length > 0) {
    log.warn('variables of bitnami/kafka are ignored, because the others are for another image', {
      variables: stray,
    });
  }
  return {
    plan: planOf(properties, topicsToCreate(variables, log)),
    zookeeper,
    isZooKeeperSecured,
  };
}

/** The variables override a mounted `server.properties`, except in the volume of bitnami/kafka. */
function filesOf(container: Container): Record<'below' | 'above', Properties> {
  if (container.file !== undefined) return { below: container.file, above: new Map() };
  const read = (dir: string, name = 'server.properties'): Properties => {
    const path = findFile(container, `${dir}/${name}`);
    return path === undefined ? new Map() : readProperties(path);
  };
  const { KAFKA_MOUNTED_CONF_DIR: volume } = container.variables;
  return {
    below: merge(
      // Scripts add lines to the file that `configure` has written.
      read('/etc/kafka', 'kafka.properties'),
      read('/opt/bitnami/kafka/config'),
      read('/opt/kafka/config'),
    ),
    above: read(volume || '/bitnami/kafka/config'),
  };
}

/** Throws ExitError if one of them is meant to protect the node. */
function dropUnknownVariables(
  properties: Map<string, string>,
  variables: NodeJS.ProcessEnv,
  log: Logger,
): void {
  const unknown = [...settingNames(variables)].filter(
    ([, setting]) => properties.has(setting) && !isKnownSetting(setting),
  );
  if (unknown.length === 0) return;
  for (const [variable, setting] of unknown) {
    const problem = ignoredSecurityProblem(setting, variables[variable] ?? '', properties);
    if (problem === undefined) continue;
    throw new ExitError(USAGE, `ottla: cannot use ${variable}: ${problem}`);
  }
  log.warn('variables are ignored, because Kafka 4 has no such settings', {
    variables: unknown.map(([variable]) => variable),
  });
  for (const [, setting] of unknown) properties.delete(setting);
}

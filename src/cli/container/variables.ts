/**
 * Turns environment variables such as `KAFKA_NUM_PARTITIONS` into Kafka's settings. bitnami/kafka
 * has rules of its own, so this file also detects whether the variables were written for it.
 */

import type { Properties } from '../../settings/settings';
import { unescapeValue } from '../shared/properties-file';
import { type Container, findFile, readVariableFile, type Variables } from './container';

/** Variables for Java, for Confluent's additions and for the scripts of an image. */
const NON_SETTING_VARIABLES = [
  /_(OPTS|COMMAND)$/,
  /^KAFKA_(JMX|LOG4J|TOOLS|REST|CONFLUENT|CREATE_TOPICS)(_|$)/,
  /^KAFKA_(VERSION|HOME|DEBUG|LOG|ENABLE_KRAFT|SKIP_KRAFT_STORAGE_INIT|INITIAL_CONTROLLERS)$/,
  /^KAFKA_(MOUNTED_CONF_DIR|CLIENT_LISTENER(_NAME)?|CLIENT_SASL_MECHANISM)$/,
];
/** Kubernetes adds these for each service whose name starts with `kafka`, and so does `--link`. */
const SERVICE_LINK = /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_(TCP|UDP)(_|$)/;

/** In bitnami/kafka, `NAME_FILE` names a file with the value of `NAME`. */
const FILE_VARIABLE = /^(KAFKA_(CFG_)?\w*(PASSWORDS?|USERS?|CLUSTER_ID|OPTS|TLS_TYPE|_AUTH))_FILE$/;

/** bitnami/kafka prefers a variable with `CFG_` to one without, except for these. */
const OVERRIDES_CFG_VARIABLE =
  /^KAFKA_((ADVERTISED_)?LISTENERS|LISTENER_SECURITY_\w+|INTER_BROKER_LISTENER_NAME)$/;

/** Older names that bitnami/kafka still reads. */
const BITNAMI_ALIASES = new Map([
  ['KAFKA_LOGS_DIRS', 'log.dirs'],
  ['KAFKA_SEGMENT_BYTES', 'log.segment.bytes'],
  ['KAFKA_MAX_MESSAGE_BYTES', 'message.max.bytes'],
  ['KAFKA_PORT_NUMBER', 'port'],
  ['KAFKA_BROKER_USER', 'client.users'],
  ['KAFKA_BROKER_PASSWORD', 'client.passwords'],
]);

/**
 * In a file for bitnami/kafka, these are left over from wurstmeister/kafka. Using them would
 * advertise a wrong address.
 */
const WURSTMEISTER_ADDRESS = /^KAFKA_(ADVERTISED_)?(HOST_NAME|PORT)$/;

/**
 * Only for these variables does an empty value count. Other empty values come from compose files
 * that pass on a variable that is not set.
 */
const MAY_BE_EMPTY = /_(IDENTIFICATION_ALGORITHM|KEYSTORE_PASSWORD)$/;

/** If several variables name the same setting, the one with the highest priority wins. */
const PRIORITY = { belowCfg: 0, cfg: 1, aboveCfg: 2 } as const;

interface SettingVariable {
  readonly variable: string;
  /** The name of the setting that the variable stands for. */
  readonly setting: string;
  readonly value: string;
}

/** A `KAFKA_CFG_` variable for the cluster or the listeners, without which a node cannot run. */
interface CoreVariable {
  readonly name: string;
  /** Whether variables without `CFG_` provide the same information for another image. */
  readonly isRedundant: boolean;
}

/** Returns the settings in the variables. Backslashes work as in a properties file. */
export function translateVariables(variables: Variables): Properties {
  const settings = new Map<string, string>();
  for (const { setting, value } of listSettingVariables(variables)) {
    settings.set(setting, unescapeValue(setting, value));
  }
  return settings;
}

/** Lists the variables that stand for settings. Of two for one setting, the later one wins. */
export function listSettingVariables(variables: Variables): SettingVariable[] {
  const isBitnami = isForBitnami(variables);
  const ignoredNames = listIgnoredBitnamiVariables(variables);
  const isForOtherImage = (name: string): boolean =>
    isBitnami ? WURSTMEISTER_ADDRESS.test(name) : ignoredNames.includes(name);
  const getPriority = (name: string): number => {
    if (name.startsWith('KAFKA_CFG_')) return PRIORITY.cfg;
    return isBitnami && !OVERRIDES_CFG_VARIABLE.test(name) ? PRIORITY.belowCfg : PRIORITY.aboveCfg;
  };

  const entries: SettingVariable[] = [];
  for (const [variable, value = ''] of Object.entries(variables)) {
    if (!isSetting(variable, value) || isForOtherImage(variable)) continue;
    const alias = isBitnami ? BITNAMI_ALIASES.get(variable) : undefined;
    entries.push({ variable, setting: alias ?? toSettingName(variable), value });
  }
  return entries.sort((left, right) => getPriority(left.variable) - getPriority(right.variable));
}

function isSetting(name: string, value: string): boolean {
  if (!name.startsWith('KAFKA_')) return false;
  if (value.trim() === '' && !MAY_BE_EMPTY.test(name)) return false;
  const isServiceLink =
    SERVICE_LINK.test(name) || (name.endsWith('_PORT') && value.includes('://'));
  return !isServiceLink && !NON_SETTING_VARIABLES.some((pattern) => pattern.test(name));
}

/** In the name of a variable, `_` means a dot, `__` an underscore, and `___` a dash. */
function toSettingName(variable: string): string {
  return variable
    .replace(/^KAFKA_(CFG_)?/, '')
    .toLowerCase()
    .replaceAll('___', '-')
    .replace(/__?/g, (underscores) => (underscores === '__' ? '_' : '.'));
}

/**
 * Whether the variables were written for bitnami/kafka, which has defaults of its own. Users copy
 * single lines between files, so only two types of variable count: those that the node cannot run
 * without, and the one that bitnami/kafka sets itself.
 */
export function isForBitnami(variables: Variables): boolean {
  if (variables.BITNAMI_APP_NAME === 'kafka') return true;
  return listBitnamiCoreVariables(variables).some(({ isRedundant }) => !isRedundant);
}

/** Lists the core variables of bitnami/kafka in a file for another image, which ignores them. */
export function listIgnoredBitnamiVariables(variables: Variables): string[] {
  return isForBitnami(variables) ? [] : listBitnamiCoreVariables(variables).map(({ name }) => name);
}

function listBitnamiCoreVariables(variables: Variables): CoreVariable[] {
  const isSet = (name: string): boolean => Boolean(variables[name]?.trim());
  const hasCluster = isSet('KAFKA_ZOOKEEPER_CONNECT') || isSet('KAFKA_PROCESS_ROLES');
  // Files for bitnami/kafka often still have the host name of wurstmeister/kafka. It does not
  // count next to `ALLOW_PLAINTEXT_LISTENER`, which is a variable of bitnami/kafka.
  const hasHostName = isSet('KAFKA_ADVERTISED_HOST_NAME') && !variables.ALLOW_PLAINTEXT_LISTENER;
  const hasAddress = isSet('KAFKA_ADVERTISED_LISTENERS') || hasHostName;
  // Without KRaft, the advertised address is enough to derive the listeners.
  const hasListeners = isSet('KAFKA_LISTENERS') || (hasAddress && !isSet('KAFKA_PROCESS_ROLES'));

  return [
    { name: 'KAFKA_CFG_ZOOKEEPER_CONNECT', isRedundant: hasCluster },
    { name: 'KAFKA_CFG_PROCESS_ROLES', isRedundant: hasCluster },
    { name: 'KAFKA_CFG_ADVERTISED_LISTENERS', isRedundant: hasAddress },
    { name: 'KAFKA_CFG_LISTENERS', isRedundant: hasListeners },
  ].filter(({ name }) => isSet(name));
}

/**
 * Returns the container's variables, in which each `NAME_FILE` is replaced with `NAME` and the
 * content of that file. Throws an ExitError if a file is unreadable.
 */
export function resolveFileVariables(container: Container): Variables {
  const variables = { ...container.variables };
  for (const [name, path] of Object.entries(container.variables)) {
    const target = FILE_VARIABLE.exec(name)?.[1];
    if (target === undefined || !path) continue;
    variables[target] = readVariableFile(name, findFile(container, path) ?? path);
    delete variables[name];
  }
  return variables;
}

/** Finds the variables that are settings, and the names of these settings. */

import type { Properties } from '../../settings/settings';
import { unescapeValue } from '../shared/properties-file';
import { type Container, findFile, readText } from './container';

type Variables = NodeJS.ProcessEnv;

/** Variables for Java, for Confluent's additions and for the scripts of an image. */
const NOT_SETTINGS = [
  /_(OPTS|COMMAND)$/,
  /^KAFKA_(JMX|LOG4J|TOOLS|REST|CONFLUENT|CREATE_TOPICS)(_|$)/,
  /^KAFKA_(VERSION|HOME|DEBUG|LOG|ENABLE_KRAFT|SKIP_KRAFT_STORAGE_INIT|INITIAL_CONTROLLERS)$/,
  /^KAFKA_(MOUNTED_CONF_DIR|CLIENT_LISTENER(_NAME)?|CLIENT_SASL_MECHANISM)$/,
];
/** Kubernetes adds these for each service whose name starts with `kafka`, and so does `--link`. */
const INJECTED = /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_(TCP|UDP)(_|$)/;

/** In bitnami/kafka, `NAME_FILE` names a file with the value of `NAME`. */
const IN_FILE = /^(KAFKA_(CFG_)?\w*(PASSWORDS?|USERS?|CLUSTER_ID|OPTS|TLS_TYPE|_AUTH))_FILE$/;

/** bitnami/kafka prefers a variable with `CFG_` to one without, except for these. */
const PLAIN_WINS =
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

/** These are left over from wurstmeister/kafka, and would now advertise a wrong address. */
const NOT_IN_BITNAMI = /^KAFKA_(ADVERTISED_)?(HOST_NAME|PORT)$/;

/** Other empty values come from compose files that pass on a variable that is not set. */
const MAY_BE_EMPTY = /_(IDENTIFICATION_ALGORITHM|KEYSTORE_PASSWORD)$/;

/**
 * The core variables of bitnami/kafka that are set, and whether the node needs each one. One is not
 * needed if a variable without `CFG_` provides the same setting for another image.
 */
function bitnamiCoreVariables(variables: Variables): { name: string; isNeeded: boolean }[] {
  const has = (name: string): boolean => Boolean(variables[`KAFKA_${name}`]?.trim());
  const hasCluster = has('ZOOKEEPER_CONNECT') || has('PROCESS_ROLES');
  // Files for bitnami/kafka often still have the host name of wurstmeister/kafka.
  const hasAddress =
    has('ADVERTISED_LISTENERS') ||
    (has('ADVERTISED_HOST_NAME') && !variables.ALLOW_PLAINTEXT_LISTENER);
  return Object.entries({
    CFG_ZOOKEEPER_CONNECT: hasCluster,
    CFG_PROCESS_ROLES: hasCluster,
    CFG_ADVERTISED_LISTENERS: hasAddress,
    CFG_LISTENERS: has('LISTENERS') || (hasAddress && !has('PROCESS_ROLES')),
  })
    .filter(([name]) => has(name))
    .map(([name, isOverridden]) => ({ name: `KAFKA_${name}`, isNeeded: !isOverridden }));
}

/**
 * Whether the variables were written for bitnami/kafka, which has defaults of its own. Users copy
 * single lines between files, so only two types of variable count: those that the node cannot run
 * without, and the one that bitnami/kafka sets itself.
 */
export const isForBitnami = (variables: Variables): boolean =>
  variables.BITNAMI_APP_NAME === 'kafka' ||
  bitnamiCoreVariables(variables).some(({ isNeeded }) => isNeeded);

/** The main variables of bitnami/kafka in a file for another image, which ignores them. */
export const ignoredBitnamiVariables = (variables: Variables): string[] =>
  isForBitnami(variables) ? [] : bitnamiCoreVariables(variables).map(({ name }) => name);

/** The variables that are settings, and the name of each setting. Later entries win. */
export function settingNames(variables: Variables): ReadonlyMap<string, string> {
  const isBitnami = isForBitnami(variables);
  const stray = ignoredBitnamiVariables(variables);
  const isSetting = (name: string, value = ''): boolean =>
    name.startsWith('KAFKA_') &&
    (value.trim() !== '' || MAY_BE_EMPTY.test(name)) &&
    !NOT_SETTINGS.some((other) => other.test(name)) &&
    !(isBitnami && NOT_IN_BITNAMI.test(name)) &&
    !stray.includes(name) &&
    !INJECTED.test(name) &&
    !(name.endsWith('_PORT') && value.includes('://'));
  const rankOf = (name: string): number =>
    name.startsWith('KAFKA_CFG_') ? 1 : isBitnami && !PLAIN_WINS.test(name) ? 0 : 2;
  const aliases = isBitnami ? BITNAMI_ALIASES : undefined;
  return new Map(
    Object.keys(variables)
      .filter((name) => isSetting(name, variables[name]))
      .sort((one, other) => rankOf(one) - rankOf(other))
      .map((name) => [name, aliases?.get(name) ?? settingName(name)]),
  );
}

/** The variables under the names of settings. */
export const variablesAsSettings = (variables: Variables): Properties =>
  new Map(
    [...settingNames(variables)].map(([name, setting]) => [
      setting,
      unescapeValue(setting, variables[name] ?? ''),
    ]),
  );

/** `_` means a dot, `__` an underscore, and `___` a dash. */
const settingName = (variable: string): string =>
  variable
    .replace(/^KAFKA_(CFG_)?/, '')
    .toLowerCase()
    .replace(/_{1,3}/g, ({ length }) => '._-'.charAt(length - 1));

/** Replaces each `NAME_FILE` with `NAME`. Throws ExitError. */
export function withValuesOfFiles(container: Container): Variables {
  const variables = { ...container.variables };
  for (const [name, path] of Object.entries(container.variables)) {
    const target = IN_FILE.exec(name)?.[1];
    if (target === undefined || !path) continue;
    variables[target] = readText(name, findFile(container, path) ?? path);
    delete variables[name];
  }
  return variables;
}

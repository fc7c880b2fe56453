/** Finds the variables that are settings, and the names of these settings. */

import { unescapeValue } from '../command/properties-file';
import type { Properties } from '../settings/settings';
import { type Container, findFile, readText } from './container';

type Variables = NodeJS.ProcessEnv;

/** Variables for Java, for Confluent's additions and for the scripts of an image. */
const NO_SETTINGS = [
  /_(OPTS|COMMAND)$/,
  /^KAFKA_(JMX|LOG4J|TOOLS|REST|CONFLUENT|CREATE_TOPICS)(_|$)/,
  /^KAFKA_(VERSION|HOME|DEBUG|LOG|ENABLE_KRAFT|SKIP_KRAFT_STORAGE_INIT|INITIAL_CONTROLLERS)$/,
  /^KAFKA_(MOUNTED_CONF_DIR|CLIENT_LISTENER(_NAME)?|CLIENT_SASL_MECHANISM)$/,
];
/** Kubernetes adds these for each service whose name starts with `kafka`, and so does `--link`. */
const INJECTED = /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_(TCP|UDP)(_|$)/;

/** In bitnami/kafka, `NAME_FILE` names a file with the value of `NAME`. */
const IN_FILE = /^(KAFKA_(CFG_)?\w*(PASSWORDS?|USERS?|CLUSTER_ID|OPTS|TLS_TYPE|_AUTH))_FILE$/;

/** If one of these is set both with and without `CFG_`, all images use the one without. */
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
 * Whether the variables were written for bitnami/kafka, which has defaults of its own. People copy
 * single lines between files, so only the main variables with `CFG_` count. A file that sets the
 * replication factor without `CFG_` is for another image, even with `ALLOW_PLAINTEXT_LISTENER`.
 */
export const isForBitnami = (variables: Variables): boolean =>
  Object.keys(variables).some((name) =>
    /^KAFKA_CFG_(ZOOKEEPER_CONNECT|PROCESS_ROLES|(ADVERTISED_)?LISTENERS)$/.test(name),
  ) ||
  (variables.ALLOW_PLAINTEXT_LISTENER !== undefined &&
    variables.KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR === undefined);

/** The variables that are settings, and the name of each setting. Later entries win. */
export function settingNames(variables: Variables): ReadonlyMap<string, string> {
  const isBitnami = isForBitnami(variables);
  const isSetting = (name: string, value = ''): boolean =>
    name.startsWith('KAFKA_') &&
    (value.trim() !== '' || MAY_BE_EMPTY.test(name)) &&
    !NO_SETTINGS.some((other) => other.test(name)) &&
    !(isBitnami && NOT_IN_BITNAMI.test(name)) &&
    !INJECTED.test(name) &&
    !(name.endsWith('_PORT') && value.includes('://'));
  const rankOf = (name: string): number =>
    PLAIN_WINS.test(name) ? 2 : Number(name.startsWith('KAFKA_CFG_'));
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

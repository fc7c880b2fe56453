/** Finds the users of a container: in a JAAS file, or in the variables of bitnami/kafka. */

import { invariant } from '../../base/invariant';
import { splitList } from '../../base/split-list';
import { plainLoginModule } from '../../broker/plan/client-access';
import { listenerNames, type NodePlan, protocolOf } from '../../broker/plan/node-plan';
import type { Logger } from '../../platform/platform';
import { SCRAM_MECHANISMS } from '../../security/sasl/scram-credentials';
import type { ConfigProviders } from '../../settings/config-providers';
import { listenerPrefix } from '../../settings/listener-settings';
import type { Properties } from '../../settings/settings';
import { findJaasPath, findJaasVariable, parseJaasSections } from '../shared/jaas-file';
import { ExitError, USAGE } from '../shared/output';
import {
  applyDefaults,
  type Container,
  findFile,
  readVariableFile,
  takeSetting,
} from './container';
import { isForBitnami } from './variables';

interface SaslContext {
  readonly plan: NodePlan;
  readonly container: Container;
  /** These resolve the placeholders in logins and passwords. */
  readonly providers: ConfigProviders;
  readonly log: Logger;
}

interface User {
  readonly name: string;
  readonly password: string;
}

/** The users in bitnami/kafka's variables, by who logs in. Only clients can have several. */
interface BitnamiUsers {
  readonly clients: readonly User[];
  readonly brokers: readonly User[];
  readonly controllers: readonly User[];
}

/**
 * Where bitnami/kafka defines one type of user. Its variables have already become settings here:
 * `KAFKA_CLIENT_USERS` is `client.users`.
 */
interface UserSource {
  readonly nameSetting: string;
  readonly passwordSetting: string;
  readonly defaultName: string;
  /** Whether the variables can list several users. */
  readonly isList: boolean;
}

const CLIENT_USERS: UserSource = {
  nameSetting: 'client.users',
  passwordSetting: 'client.passwords',
  defaultName: 'user',
  isList: true,
};
const BROKER_USER: UserSource = {
  nameSetting: 'inter.broker.user',
  passwordSetting: 'inter.broker.password',
  defaultName: 'user',
  isList: false,
};
const CONTROLLER_USER: UserSource = {
  nameSetting: 'controller.user',
  passwordSetting: 'controller.password',
  defaultName: 'controller_user',
  isList: false,
};

const BITNAMI_JAAS_FILE = '/opt/bitnami/kafka/config/kafka_jaas.conf';
const BITNAMI_DEFAULT_PASSWORD = 'bitnami';
const SCRAM_NAMES = SCRAM_MECHANISMS.map(({ name }) => name);
const JAAS_CONFIG = 'sasl.jaas.config';
const LOGIN_WITHOUT_MECHANISM = /^(listener\.name\.[^.]+\.)?sasl\.jaas\.config$/;

/**
 * Adds the SASL settings for the container's users to `properties`. Explicit settings win, except
 * for the logins that Kafka ignores. Throws an ExitError or OperatorError if a required JAAS file
 * is unreadable, a placeholder cannot be resolved, or a user lacks a password.
 */
export function translateSasl(
  properties: Map<string, string>,
  { plan, container, providers, log }: SaslContext,
): void {
  const saslListeners = listenerNames(plan).filter((name) =>
    protocolOf(plan, name)?.startsWith('SASL'),
  );
  const fileSettings = providers.resolveAll(readJaasFile(container, saslListeners));
  if (fileSettings.size > 0) dropIgnoredLogins(properties, fileSettings, log);

  const usesBitnamiDefaults = saslListeners.length > 0 && isForBitnami(container.variables);
  const hasJaasConfig = [...properties.keys(), ...fileSettings.keys()].some((name) =>
    name.endsWith(JAAS_CONFIG),
  );
  // The default users have a well-known password, so any JAAS configuration turns them off.
  const listenersWithoutUsers = usesBitnamiDefaults && !hasJaasConfig ? saslListeners : [];
  const controllerListener = plan.controllerNames[0] ?? 'CONTROLLER';
  const users = takeBitnamiUsers(properties, listenersWithoutUsers, controllerListener, log);

  const variableSettings = buildScramSettings(users);
  // A JAAS file replaces the users of the variables for PLAIN, but not for SCRAM.
  if (!fileSettings.has(JAAS_CONFIG)) {
    const brokerListener = properties.get('inter.broker.listener.name')?.trim();
    applyDefaults(variableSettings, buildPlainSettings(users, brokerListener, controllerListener));
  }
  if (usesBitnamiDefaults || variableSettings.size > 0) {
    variableSettings.set('sasl.enabled.mechanisms', ['PLAIN', ...SCRAM_NAMES].join());
  }

  // Where both have a setting, the JAAS file wins over the variables.
  applyDefaults(properties, new Map([...providers.resolveAll(variableSettings), ...fileSettings]));
  dropKerberos(properties, log);
}

/** Reads the sections `KafkaServer` and `<listener>.KafkaServer` of the JAAS file as settings. */
function readJaasFile(container: Container, saslListeners: readonly string[]): Properties {
  const configuredPath = findJaasPath(container.variables) ?? BITNAMI_JAAS_FILE;
  const existingPath = findFile(container, configuredPath);
  // Without a listener for SASL, the file was only for the login at ZooKeeper. bitnami/kafka wrote
  // its own file if none was mounted.
  const isRequired = saslListeners.length > 0 && configuredPath !== BITNAMI_JAAS_FILE;
  if (existingPath === undefined && !isRequired) return new Map();

  const variable = findJaasVariable(container.variables) ?? 'KAFKA_OPTS';
  const text = readVariableFile(variable, existingPath ?? configuredPath);
  const settings = new Map<string, string>();
  for (const { listener, login } of parseJaasSections(text, 'KafkaServer', container.variables)) {
    const prefix = listener === undefined ? '' : listenerPrefix(listener);
    settings.set(prefix + JAAS_CONFIG, login);
  }
  return settings;
}

/** Kafka ignores a login without the prefix of a mechanism, so it must not replace the file's. */
function dropIgnoredLogins(properties: Map<string, string>, file: Properties, log: Logger): void {
  // The script `configure` copies the file's own logins into the properties.
  const settings = [...properties.keys()].filter(
    (name) => LOGIN_WITHOUT_MECHANISM.test(name) && properties.get(name) !== file.get(name),
  );
  if (settings.length === 0) return;
  log.warn('there is a JAAS file, so logins without a mechanism prefix are ignored', { settings });
  for (const setting of settings) properties.delete(setting);
}

/**
 * Removes the users of bitnami/kafka from `properties`, and returns them. Only
 * `listenersWithoutUsers` get the default users of that image.
 */
function takeBitnamiUsers(
  properties: Map<string, string>,
  listenersWithoutUsers: readonly string[],
  controllerListener: string,
  log: Logger,
): BitnamiUsers {
  const needsClient = listenersWithoutUsers.some((name) => name !== controllerListener);
  const needsController = listenersWithoutUsers.includes(controllerListener);
  return {
    clients: takeUsers(properties, CLIENT_USERS, log, { isRequired: needsClient }),
    brokers: takeUsers(properties, BROKER_USER, log, { isRequired: false }),
    controllers: takeUsers(properties, CONTROLLER_USER, log, { isRequired: needsController }),
  };
}

function takeUsers(
  properties: Map<string, string>,
  source: UserSource,
  log: Logger,
  { isRequired }: { isRequired: boolean },
): User[] {
  const nameText = takeSetting(properties, source.nameSetting);
  const passwordText = takeSetting(properties, source.passwordSetting);
  if (!isRequired && nameText === undefined && passwordText === undefined) return [];

  const names = splitValues(nameText ?? source.defaultName, source);
  const passwords = splitValues(passwordText ?? BITNAMI_DEFAULT_PASSWORD, source);
  const passwordVariable = `KAFKA_${source.passwordSetting.replaceAll('.', '_').toUpperCase()}`;
  if (names.length !== passwords.length) {
    throw new ExitError(USAGE, `ottla: ${passwordVariable} needs one password for each user.`);
  }
  if (passwordText === undefined) {
    log.warn('a user has the well-known password of bitnami/kafka', {
      user: names[0],
      fix: `set ${passwordVariable}`,
    });
  }

  return names.map((name, index) => {
    const password = passwords[index];
    invariant(password !== undefined, 'there are as many passwords as names');
    return { name, password };
  });
}

function splitValues(text: string, { isList }: UserSource): string[] {
  const values = isList ? text.split(/[,;\s]+/) : [text.trim()];
  return values.filter((value) => value !== '');
}

function buildScramSettings({ clients, brokers, controllers }: BitnamiUsers): Map<string, string> {
  // If a name appears twice, the later password wins.
  const users = [...controllers, ...brokers, ...clients];
  const passwords = new Map(users.map(({ name, password }) => [name, password]));
  if (passwords.size === 0) return new Map();

  // This syntax has no escapes, so a password cannot contain a comma.
  const credentials = SCRAM_NAMES.flatMap((mechanism) =>
    [...passwords].map(([name, password]) => `${mechanism}=[name=${name},password="${password}"]`),
  );
  return new Map([['ottla.format.add.scram', credentials.join('\n')]]);
}

function buildPlainSettings(
  { clients, brokers, controllers }: BitnamiUsers,
  brokerListener: string | undefined,
  controllerListener: string,
): Properties {
  const settings = new Map<string, string>();
  const [brokerUser] = brokers;
  const [controllerUser] = controllers;
  const nodeUser = brokerUser ?? clients[0];
  if (nodeUser !== undefined) {
    settings.set(JAAS_CONFIG, formatPlainLogin(nodeUser, [...brokers, ...clients]));
  }
  if (brokerUser !== undefined && brokerListener !== undefined) {
    // On this listener, the broker's password wins over that of a client with the same name.
    const login = formatPlainLogin(brokerUser, [...clients, ...brokers]);
    settings.set(listenerPrefix(brokerListener) + JAAS_CONFIG, login);
  }
  if (controllerUser !== undefined) {
    const login = formatPlainLogin(controllerUser, controllers);
    settings.set(listenerPrefix(controllerListener) + JAAS_CONFIG, login);
  }
  return settings;
}

/**
 * Formats a JAAS entry with which the node logs in as `nodeUser`. If a name appears twice in
 * `acceptedUsers`, the later password wins.
 */
function formatPlainLogin(nodeUser: User, acceptedUsers: readonly User[]): string {
  return plainLoginModule([
    ['username', nodeUser.name],
    ['password', nodeUser.password],
    ...acceptedUsers.map(({ name, password }) => [`user_${name}`, password] as const),
  ]);
}

/** Removes GSSAPI from each list that has other mechanisms, so that clients can still use those. */
function dropKerberos(properties: Map<string, string>, log: Logger): void {
  for (const [setting, value] of properties) {
    if (!setting.endsWith('sasl.enabled.mechanisms')) continue;
    const mechanisms = splitList(value);
    const supportedMechanisms = mechanisms.filter((name) => name !== 'GSSAPI');
    if (!mechanisms.includes('GSSAPI') || supportedMechanisms.length === 0) continue;
    log.warn('clients cannot use GSSAPI, because ottla does not support Kerberos', { setting });
    properties.set(setting, supportedMechanisms.join());
  }
}

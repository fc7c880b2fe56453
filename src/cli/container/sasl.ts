/** Finds the users of a container: in a JAAS file, or in the variables of bitnami/kafka. */

import { splitList } from '../../base/split-list';
import { plainLoginModule } from '../../broker/plan/client-access';
import { listenerNames, type NodePlan, protocolOf } from '../../broker/plan/node-plan';
import type { Logger } from '../../platform/platform';
import type { ConfigProviders } from '../../settings/config-providers';
import { listenerPrefix } from '../../settings/listener-settings';
import type { Properties } from '../../settings/settings';
import { jaasPathOf, jaasSections } from '../shared/jaas-file';
import { ExitError, USAGE } from '../shared/output';
import { type Container, findFile, readText, take } from './container';
import { isForBitnami } from './variables';

type User = readonly [name: string, password: string];

const BITNAMI_JAAS_FILE = '/opt/bitnami/kafka/config/kafka_jaas.conf';
const BITNAMI_PASSWORD = 'bitnami';
const SCRAM = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

/** Throws ExitError or OperatorError. */
export function translateSasl(
  properties: Map<string, string>,
  plan: NodePlan,
  container: Container,
  providers: ConfigProviders,
  log: Logger,
): void {
  const secured = listenerNames(plan).filter((name) => protocolOf(plan, name)?.startsWith('SASL'));
  const ofFile = providers.resolveAll(jaasFile(container, secured.length > 0));
  const hasDefaults = secured.length > 0 && isForBitnami(container.variables);
  const hasLogin = [...properties.keys(), ...ofFile.keys()].some((name) =>
    name.endsWith('sasl.jaas.config'),
  );
  const ofUsers = bitnamiUsers(properties, plan, hasDefaults && !hasLogin ? secured : [], log);
  // A JAAS file replaces the users of the variables for PLAIN, but not for SCRAM.
  if (ofFile.has('sasl.jaas.config')) {
    for (const name of ofUsers.keys()) if (name.endsWith('jaas.config')) ofUsers.delete(name);
  }
  if (hasDefaults || ofUsers.size > 0) ofUsers.set('sasl.enabled.mechanisms', `PLAIN,${SCRAM}`);
  for (const [name, value] of new Map([...providers.resolveAll(ofUsers), ...ofFile])) {
    if (!properties.has(name)) properties.set(name, value);
  }
  withoutKerberos(properties, log);
}

/** Clients can still use the other mechanisms of a list. */
function withoutKerberos(properties: Map<string, string>, log: Logger): void {
  for (const [setting, text] of properties) {
    if (!setting.endsWith('sasl.enabled.mechanisms')) continue;
    const others = splitList(text).filter((name) => name !== 'GSSAPI');
    if (others.length === 0 || others.length === splitList(text).length) continue;
    log.warn('clients cannot use GSSAPI, because ottla does not support Kerberos', { setting });
    properties.set(setting, others.join());
  }
}

/**
 * The users of bitnami/kafka can log in with PLAIN and SCRAM. `withoutUsers` are the listeners
 * that have SASL but no users. Only these listeners get the default users of that image.
 */
function bitnamiUsers(
  properties: Map<string, string>,
  { controllerNames: [controller = 'CONTROLLER'] }: NodePlan,
  withoutUsers: readonly string[],
  log: Logger,
): Map<string, string> {
  const usersIn = (kind: string, plural: string, defaultName: string, isNeeded = false): User[] => {
    const list = (what: string): string[] | undefined => {
      const text = take(properties, `${kind}.${what}${plural}`);
      return plural === '' && text !== undefined ? [text.trim()] : text?.split(/[,;\s]+/);
    };
    const [givenNames, givenPasswords] = [list('user'), list('password')];
    if (!isNeeded && (givenNames ?? givenPasswords) === undefined) return [];
    const variable = `KAFKA_${kind.replace('.', '_')}_PASSWORD${plural}`.toUpperCase();
    const names = (givenNames ?? [defaultName]).filter(Boolean);
    const passwords = (givenPasswords ?? [BITNAMI_PASSWORD]).filter(Boolean);
    if (names.length !== passwords.length) {
      throw new ExitError(USAGE, `ottla: ${variable} needs one password for each user.`);
    }
    if (givenPasswords === undefined) {
      log.warn('a user has the well-known password of bitnami/kafka', {
        user: names[0],
        fix: `set ${variable}`,
      });
    }
    return names.map((name, at) => [name, passwords[at] ?? '']);
  };
  const interBroker = properties.get('inter.broker.listener.name')?.trim();
  const hasClients = withoutUsers.some((name) => name !== controller);
  const clients = usersIn('client', 's', 'user', hasClients);
  const brokers = usersIn('inter.broker', '', 'user');
  const controllers = usersIn(
    'controller',
    '',
    'controller_user',
    withoutUsers.includes(controller),
  );
  const all = new Map([...controllers, ...brokers, ...clients]);
  if (all.size === 0) return new Map();

  const credentials = SCRAM.flatMap((mechanism) =>
    [...all].map(([name, password]) => `${mechanism}=[name=${name},password="${password}"]`),
  );
  const settings = new Map([['ottla.format.add.scram', credentials.join('\n')]]);
  const allow = (prefix: string, [own]: readonly User[], users: readonly User[]): void => {
    if (own === undefined) return;
    const accepted = users.map(([name, password]) => [`user_${name}`, password] as const);
    const login = plainLoginModule([['username', own[0]], ['password', own[1]], ...accepted]);
    settings.set(`${prefix}sasl.jaas.config`, login);
  };
  // If a name appears twice, the later password wins.
  allow('', [...brokers, ...clients], [...brokers, ...clients]);
  if (interBroker !== undefined) {
    allow(listenerPrefix(interBroker), brokers, [...clients, ...brokers]);
  }
  allow(listenerPrefix(controller), controllers, controllers);
  return settings;
}

/** The sections `KafkaServer` and `<listener>.KafkaServer` of the JAAS file. */
function jaasFile(container: Container, isNeeded: boolean): Properties {
  const named = jaasPathOf(container.variables);
  // Without a listener for SASL, the file was only for the login at ZooKeeper. bitnami/kafka wrote
  // its own file if none was mounted.
  const mustExist = isNeeded && named !== BITNAMI_JAAS_FILE;
  const path = findFile(container, named ?? BITNAMI_JAAS_FILE) ?? (mustExist ? named : undefined);
  if (path === undefined) return new Map();
  const sections = jaasSections(readText('KAFKA_OPTS', path), 'KafkaServer', container.variables);
  return new Map(
    sections.map(({ listener, login }) => {
      const prefix = listener === undefined ? '' : listenerPrefix(listener);
      return [`${prefix}sasl.jaas.config`, login];
    }),
  );
}

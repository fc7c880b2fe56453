/**
 * `ottla start --env`: reads the variables of the Docker images apache/kafka, confluentinc/cp-kafka
 * and bitnami/kafka. docs/commands.md lists them.
 */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { errorMessage } from '../../base/system-error';
import { plainLoginModule } from '../../broker/client-access';
import type { Logger } from '../../platform/platform';
import type { ConfigProviders } from '../../settings/config-providers';
import { ignoredSecurityProblem } from '../../settings/ignored-security';
import { isKnownSetting, type Properties } from '../../settings/settings';
import type { TopicOptions } from '../../testing/types';
import { topicsOf } from '../commands/start-options';
import { ExitError, USAGE } from '../output';
import { endpointsOf, hasOtherNodes, itemsOf, setEndpoints } from './lists';

/** Variables for Java, for the scripts of an image, and those that Kubernetes adds. */
const NO_SETTINGS = [
  /^KAFKA_(.*_)?OPTS$/,
  /^KAFKA_(JMX|LOG4J|TOOLS|REST|CONFLUENT|SERVICE|PORT)(_|$)/,
  /^KAFKA_(VERSION|HOME|ENABLE_KRAFT|CREATE_TOPICS)$/,
];
/** The default of apache/kafka. With it, all nodes of a compose file form one cluster. */
const DEFAULT_CLUSTER_ID = '5L6g3nShT-eMCtK--X86sw';
const SECRETS_FOLDER = '/etc/kafka/secrets';

/** Removes a variable that is no setting of Kafka and returns its value, unless that is empty. */
type Take = (name: string) => string | undefined;

const settingVariables = (variables: NodeJS.ProcessEnv): string[] =>
  Object.keys(variables)
    .filter((name) => name.startsWith('KAFKA_') && !NO_SETTINGS.some((other) => other.test(name)))
    // KAFKA_CFG_ comes last and wins, because applications do not use this prefix.
    .sort((one, other) => Number(isBitnami(one)) - Number(isBitnami(other)));

/** The variables as they are, under the names of settings. */
export const variablesAsSettings = (variables: NodeJS.ProcessEnv): Properties =>
  new Map(settingVariables(variables).map((name) => [settingName(name), variables[name] ?? '']));

/** The settings in the variables. They will override `file`. Throws ExitError or OperatorError. */
export function readEnvironment(
  variables: NodeJS.ProcessEnv,
  file: Properties,
  providers: ConfigProviders,
  log: Logger,
): Properties {
  const names = settingVariables(variables);
  const properties = providers.resolveAll(variablesAsSettings(variables));
  const take: Take = (name) => {
    const value = properties.get(name);
    properties.delete(name);
    return value || undefined;
  };
  if (properties.has('node.id') || properties.get('broker.id') === '-1') take('broker.id');
  const clusterId =
    [take('kraft.cluster.id'), take('cluster.id'), variables.CLUSTER_ID].find(Boolean) ??
    (hasOtherNodes(properties) ? DEFAULT_CLUSTER_ID : undefined);
  if (clusterId !== undefined) properties.set('ottla.format.cluster.id', clusterId);
  completeListeners(properties, file, take);
  const derived = providers.resolveAll(
    new Map([...tlsFiles(take), ...bitnamiUsers(take), ...jaasFile(variables.KAFKA_OPTS)]),
  );

  const isUnknown = (name: string): boolean => properties.has(name) && !isKnownSetting(name);
  const ignored = names.filter((name) => isUnknown(settingName(name)));
  const all = new Map([...file, ...derived, ...properties]);
  for (const name of ignored) {
    const problem = ignoredSecurityProblem(settingName(name), variables[name] ?? '', all);
    if (problem !== undefined) throw new ExitError(USAGE, `ottla: cannot use ${name}: ${problem}`);
  }
  if (ignored.length > 0) {
    log.warn('variables are ignored, because Kafka 4 has no such settings', { variables: ignored });
  }
  for (const name of ignored) take(settingName(name));
  return new Map([...derived, ...properties]);
}

/** The topics in `KAFKA_CREATE_TOPICS`: a list of `name:partitions:replicas:cleanup.policy`. */
export function environmentTopics(variables: NodeJS.ProcessEnv): TopicOptions[] {
  return itemsOf(variables.KAFKA_CREATE_TOPICS).flatMap((item) => {
    const [name, partitions = '1', , policy] = item.split(':');
    const settings = policy === undefined ? {} : { 'cleanup.policy': policy };
    return topicsOf([`${name}:${partitions}`]).map((topic) => ({ ...topic, settings }));
  });
}

const isBitnami = (variable: string): boolean => variable.startsWith('KAFKA_CFG_');

/** `_` means a dot, `__` an underscore, and `___` a dash. */
const settingName = (variable: string): string =>
  variable
    .replace(/^KAFKA_(CFG_)?/, '')
    .toLowerCase()
    .replace(/_{1,3}/g, ({ length }) => '._-'.charAt(length - 1));

/** As in the images, a node without `listeners` uses all interfaces and the advertised ports. */
function completeListeners(properties: Map<string, string>, file: Properties, take: Take): void {
  const advertised = endpointsOf(properties, 'advertised.listeners');
  const [host, port] = [take('advertised.host.name'), take('advertised.port')];
  if (advertised.length === 0 && host !== undefined) {
    advertised.push({ name: 'PLAINTEXT', host, port: Number(port ?? 9092) });
  }
  const listeners = endpointsOf(properties, 'listeners');
  if (listeners.length === 0 && !file.has('listeners')) {
    listeners.push(...advertised.map((endpoint) => ({ ...endpoint, host: '' })));
  }
  setEndpoints(properties, 'listeners', listeners);
  setEndpoints(properties, 'advertised.listeners', advertised);
}

/** apache/kafka and cp-kafka name the key stores, and files with their passwords. */
function tlsFiles(take: Take): Properties {
  const pathOf = (name: string): string =>
    existsSync(resolve(SECRETS_FOLDER, name)) ? resolve(SECRETS_FOLDER, name) : resolve(name);
  const properties = new Map<string, string>();
  for (const store of ['keystore', 'truststore']) {
    const name = take(`ssl.${store}.filename`);
    if (name !== undefined) properties.set(`ssl.${store}.location`, pathOf(name));
  }
  for (const secret of ['keystore', 'truststore', 'key']) {
    const name = take(`ssl.${secret}.credentials`);
    if (name === undefined) continue;
    const text = readFile(`KAFKA_SSL_${secret.toUpperCase()}_CREDENTIALS`, pathOf(name));
    properties.set(`ssl.${secret}.password`, text.replace(/[\r\n]+$/, ''));
  }
  return properties;
}

/** bitnami/kafka has lists of users, who can log in with PLAIN and SCRAM. */
function bitnamiUsers(take: Take): Properties {
  const list = (name: string): string[] => itemsOf(take(name)?.replaceAll(';', ','));
  const [clients, clientPasswords] = [list('client.users'), list('client.passwords')];
  const nodes = [...list('inter.broker.user'), ...list('controller.user')];
  const nodePasswords = [...list('inter.broker.password'), ...list('controller.password')];
  if (clients.length !== clientPasswords.length || nodes.length !== nodePasswords.length) {
    throw new ExitError(
      USAGE,
      'ottla: each user in KAFKA_CLIENT_USERS, KAFKA_INTER_BROKER_USER and KAFKA_CONTROLLER_USER ' +
        'needs one password, for example in KAFKA_CLIENT_PASSWORDS.',
    );
  }
  const passwords = [...nodePasswords, ...clientPasswords];
  const users = [...nodes, ...clients].map((name, at) => [name, passwords[at] ?? ''] as const);
  const [first] = users;
  if (first === undefined) return new Map();
  const scram = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];
  const credentials = scram.flatMap((mechanism) =>
    users.map(([name, password]) => `${mechanism}=[name=${name},password="${password}"]`),
  );
  const login = plainLoginModule([
    ['username', first[0]],
    ['password', first[1]],
    ...users.map(([name, password]) => [`user_${name}`, password] as const),
  ]);
  return new Map([
    ['sasl.enabled.mechanisms', ['PLAIN', ...scram].join(',')],
    ['sasl.jaas.config', login],
    ['ottla.format.add.scram', credentials.join('\n')],
  ]);
}

/** The sections `KafkaServer` and `<listener>.KafkaServer` of the JAAS file in KAFKA_OPTS. */
function jaasFile(javaOptions = ''): Properties {
  const path = /-Djava\.security\.auth\.login\.config=+["']?([^\s"']+)/.exec(javaOptions)?.[1];
  if (path === undefined) return new Map();
  const quotedOrComment = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[\s\S]*?\*\//g;
  const text = readFile('KAFKA_OPTS', path).replace(quotedOrComment, '$1');
  const sections = text.matchAll(
    /(?:([\w-]+)\.)?KafkaServer\s*\{((?:"(?:\\.|[^"\\])*"|[^"}])*)\}/g,
  );
  return new Map(
    [...sections].map(([, listener, body = '']) => {
      const modules: string[] = body.match(/(?:"(?:\\.|[^"\\])*"|[^";])+;/g) ?? [];
      // Only PLAIN has its users in this file.
      const login = modules.find((one) => one.includes('PlainLoginModule')) ?? modules[0] ?? '';
      const prefix = listener === undefined ? '' : `listener.name.${listener}.`;
      return [`${prefix}sasl.jaas.config`, withSystemProperties(login.trim(), javaOptions)];
    }),
  );
}

/** In a JAAS file, Java replaces `${name}` with the value of the option `-Dname=value`. */
function withSystemProperties(login: string, javaOptions: string): string {
  const options = javaOptions.matchAll(/(?:^|\s)-D([^\s=]+)=(\S*)/g);
  const values = new Map([...options].map(([, name, value]) => [name, value]));
  return login.replace(/\$\{([^{}:]+)\}/g, (all, name: string) => {
    const value = values.get(name);
    if (value !== undefined) return value.replace(/["\\]/g, '\\$&');
    throw new ExitError(USAGE, `ottla: the JAAS file has ${all}: add -D${name}=… to KAFKA_OPTS.`);
  });
}

function readFile(variable: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new ExitError(
      USAGE,
      `ottla: cannot read the file in ${variable}: ${errorMessage(error)}. Use the path that ` +
        'the file has on this machine.',
    );
  }
}

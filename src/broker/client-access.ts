/**
 * Passwords and TLS for the clients of nodes that ottla configures itself: `ottla start --user` and
 * `--tls`, `startBroker` and `startCluster`.
 */
import type { GeneratedCertificate } from '../platform/generate-certificate';
import type { Random } from '../platform/platform';
import { parseJaasConfig } from '../security/sasl/jaas';
import type { Properties } from '../settings/settings';

export interface ClientAccess {
  /** Passwords by user name. If it is empty, clients do not authenticate. */
  readonly passwords: ReadonlyMap<string, string>;
  /** Clients use TLS if there is a certificate. */
  readonly certificate?: GeneratedCertificate | undefined;
  /** With which the nodes authenticate to each other. */
  readonly nodePassword: string;
}

/** The user name of the nodes. */
const NODE_USER = 'ottla-node';
const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';

export const randomPassword = (random: Random): string => random.bytes(18).toString('base64url');

/**
 * The properties of a node whose clients need what is in `access`. Before, the listener for clients
 * must be PLAINTEXT, and that for controllers CONTROLLER. Without `access`, nothing changes.
 */
export function withClientAccess(
  properties: Properties,
  access: ClientAccess | undefined,
): Properties {
  if (access === undefined) return properties;
  const { passwords, certificate, nodePassword } = access;
  const hasUsers = passwords.size > 0;
  const protocol = protocolOf(access);
  const secured = new Map(properties);
  for (const name of ['listeners', 'advertised.listeners']) {
    const text = properties.get(name);
    if (text !== undefined) secured.set(name, text.replace('PLAINTEXT://', `${protocol}://`));
  }
  secured.set('inter.broker.listener.name', protocol);
  // Controllers listen on this machine alone, so they need no TLS.
  const controllerProtocol = hasUsers ? 'SASL_PLAINTEXT' : 'PLAINTEXT';
  secured.set(
    'listener.security.protocol.map',
    `${protocol}:${protocol},CONTROLLER:${controllerProtocol}`,
  );
  if (hasUsers) {
    const jaasConfig = (users: ReadonlyMap<string, string>): string =>
      plainLoginModule([
        ['username', NODE_USER],
        ['password', nodePassword],
        [`user_${NODE_USER}`, nodePassword],
        ...[...users].map(([user, password]) => [`user_${user}`, password] as const),
      ]);
    const clients = `listener.name.${protocol.toLowerCase()}.plain`;
    secured.set('sasl.enabled.mechanisms', 'PLAIN');
    secured.set('sasl.mechanism.inter.broker.protocol', 'PLAIN');
    secured.set('sasl.mechanism.controller.protocol', 'PLAIN');
    secured.set(`${clients}.sasl.jaas.config`, jaasConfig(passwords));
    secured.set('listener.name.controller.plain.sasl.jaas.config', jaasConfig(new Map()));
  }
  if (certificate !== undefined) {
    secured.set('ssl.keystore.type', 'PEM');
    secured.set('ssl.keystore.key', certificate.key);
    secured.set('ssl.keystore.certificate.chain', certificate.certificate);
    secured.set('ssl.truststore.type', 'PEM');
    secured.set('ssl.truststore.certificates', certificate.authority);
  }
  return secured;
}

/** With an authorizer, nodes must be super users. Clients do not know this user. */
export function withNodesAsSuperUsers(
  properties: Properties,
  access: ClientAccess | undefined,
): Properties {
  if (access === undefined || access.passwords.size === 0) return properties;
  const given = properties.get('super.users') ?? '';
  return new Map([...properties, ['super.users', `${given};User:${NODE_USER}`]]);
}

/** What a client needs to connect, with the names of Kafka's Java client. */
export function clientProperties(
  access: ClientAccess,
  user: string,
  bootstrapServers: string,
  authorityFile: string,
): Properties {
  const jaasConfig = plainLoginModule([
    ['username', user],
    ['password', access.passwords.get(user) ?? ''],
  ]);
  return new Map([
    ['bootstrap.servers', bootstrapServers],
    ['security.protocol', protocolOf(access)],
    ['sasl.mechanism', 'PLAIN'],
    ['sasl.jaas.config', jaasConfig],
    ...(access.certificate === undefined
      ? []
      : ([
          ['ssl.truststore.type', 'PEM'],
          ['ssl.truststore.location', authorityFile],
        ] as const)),
  ]);
}

/** The password in the result of `clientProperties`; undefined if there is none. */
export function passwordIn(properties: Properties): string | undefined {
  const text = properties.get('sasl.jaas.config');
  return text && parseJaasConfig('sasl.jaas.config', text).options.get('password');
}

const protocolOf = ({ passwords, certificate }: ClientAccess): string =>
  `${passwords.size > 0 ? 'SASL_' : ''}${certificate === undefined ? 'PLAINTEXT' : 'SSL'}`;

/** A value for `sasl.jaas.config`. */
export function plainLoginModule(options: readonly (readonly [string, string])[]): string {
  const texts = options.map(([key, value]) => {
    const isWord = /^[A-Za-z]\w*$/.test(key);
    return `${isWord ? key : quote(key)}=${quote(value)}`;
  });
  return `${PLAIN_MODULE} required ${texts.join(' ')};`;
}

const quote = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

/**
 * Passwords, ACLs and TLS for the clients of nodes that ottla configures itself: the options
 * `users`, `acls` and `tls`. `broker/initial-access.ts` stores what belongs in the metadata.
 */

import { OperatorError } from '../../base/operator-error';
import type { GeneratedCertificate } from '../../platform/crypto/generate-certificate';
import type { Random } from '../../platform/platform';
import { readSuperUsers, STANDARD_AUTHORIZER } from '../../security/authorizer/create-authorizer';
import { jaasSetting, parseJaasConfig } from '../../security/sasl/jaas';
import { ConfigProviders, type SecretSources } from '../../settings/config-providers';
import { listenerPrefix } from '../../settings/listener-settings';
import type { Endpoint } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import type { Grant } from './acl-lines';
import {
  clientListeners,
  interBrokerName,
  type NodePlan,
  named,
  protocolOf,
  withSettings,
} from './node-plan';

export interface ClientAccess {
  /** Passwords by user name. If it is empty, clients do not authenticate. */
  readonly passwords: ReadonlyMap<string, string>;
  /** All ACLs. Undefined without the option `acls`, which switches the authorizer on. */
  readonly grants?: readonly Grant[] | undefined;
  /** Clients use TLS if there is a certificate. */
  readonly certificate?: GeneratedCertificate | undefined;
  /** The password with which the nodes authenticate to each other. */
  readonly nodePassword: string;
}

const NODE_USER = 'ottla-node';
const SCRAM_NAMES = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];
const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';

export const randomPassword = (random: Random): string => random.bytes(18).toString('base64url');

/** Replaces the placeholders in passwords with the providers of the node. Throws OperatorError. */
export function resolvePasswords(
  passwords: Iterable<readonly [user: string, password: string]>,
  properties: Properties,
  sources: SecretSources,
): Map<string, string> {
  const providers = new ConfigProviders(properties, sources);
  return new Map(
    Array.from(passwords, ([user, text]) => [
      user,
      providers.resolve(`The password of ${user}`, text),
    ]),
  );
}

/** Parses the option `acls`, if it is set. Throws OperatorError. */
export function parseGrants(
  lines: readonly string[] | undefined,
  passwords: ClientAccess['passwords'],
): ClientAccess['grants'] {
  if (lines === undefined) return undefined;
  const { parseAclLines }: typeof import('./acl-lines') = require('./acl-lines');
  return parseAclLines(lines, [...passwords.keys()]);
}

/**
 * Makes a complete plan require the passwords, ACLs and TLS in `access`. This applies to all
 * listeners for clients. Without `access`, nothing changes. Throws OperatorError.
 */
export function withClientAccess(given: NodePlan, access: ClientAccess | undefined): NodePlan {
  if (access === undefined) return given;
  const { passwords, certificate, nodePassword } = access;
  const hasUsers = passwords.size > 0;
  const protocol = protocolFor(access);
  const plan = withListenerRenamed(given, protocol);
  const [controller = ''] = plan.controllerNames;
  const clients = clientListeners(plan).map(({ name }) => name);
  for (const listener of clients) checkNotWeakened(listener, protocolOf(plan, listener), protocol);
  // Controllers listen only on this machine, so they need no TLS.
  const before = protocolOf(plan, controller) ?? 'PLAINTEXT';
  const protocols = [
    ...[...new Set([protocol, ...clients])].map((name) => ({ name, protocol })),
    { name: controller, protocol: hasUsers ? before.replace(/^(SASL_)?/, 'SASL_') : before },
  ];
  if (passwords.has(NODE_USER)) {
    throw new OperatorError(`The user ${NODE_USER} is reserved for nodes: choose another name.`);
  }
  const secured = new Map(plan.settings);
  if (hasUsers) {
    const mechanisms = secured.get('sasl.enabled.mechanisms')?.match(/[\w-]+/g) ?? SCRAM_NAMES;
    secured.set('sasl.enabled.mechanisms', [...new Set(['PLAIN', ...mechanisms])].join(','));
    secured.set(`${listenerPrefix(controller)}sasl.enabled.mechanisms`, 'PLAIN');
    secured.set('sasl.mechanism.inter.broker.protocol', 'PLAIN');
    secured.set('sasl.mechanism.controller.protocol', 'PLAIN');
    for (const name of clients) {
      secured.set(jaasSetting(name, 'PLAIN'), nodeJaasConfig(NODE_USER, nodePassword, passwords));
    }
    secured.set(jaasSetting(controller, 'PLAIN'), nodeJaasConfig(NODE_USER, nodePassword));
    configureAuthorizer(secured, access);
  }
  if (certificate !== undefined) {
    secured.set('ssl.keystore.type', 'PEM');
    secured.set('ssl.keystore.key', certificate.key);
    secured.set('ssl.keystore.certificate.chain', certificate.certificate);
    secured.set('ssl.truststore.type', 'PEM');
    secured.set('ssl.truststore.certificates', certificate.authority);
  }
  return { ...plan, protocols, settings: secured };
}

/** The name PLAINTEXT would mislead, so that listener gets the name of its protocol. */
function withListenerRenamed(plan: NodePlan, protocol: string): NodePlan {
  if (named(clientListeners(plan), protocol) !== undefined) return plan;
  const renamed = (name: string) => (name === 'PLAINTEXT' ? protocol : name);
  const all = (list: readonly Endpoint[]) => list.map((at) => ({ ...at, name: renamed(at.name) }));
  return withSettings(
    { ...plan, listeners: all(plan.listeners), advertised: all(plan.advertised) },
    [['inter.broker.listener.name', renamed(interBrokerName(plan))]],
  );
}

/** The options must not make a listener less secure than its settings. */
function checkNotWeakened(listener: string, before: string | undefined, after: string): void {
  const lost = ['SASL', 'SSL'].find((part) => before?.includes(part) && !after.includes(part));
  if (lost === undefined) return;
  throw new OperatorError(
    `The listener ${listener} uses ${before}: set both users and tls, or neither.`,
  );
}

/** Switches the authorizer on for `acls`. With any authorizer, the nodes are super users. */
function configureAuthorizer(settings: Map<string, string>, { grants }: ClientAccess): void {
  const hasAuthorizer = Boolean(settings.get('authorizer.class.name')?.trim());
  if (!hasAuthorizer && grants === undefined) return;
  if (!hasAuthorizer) settings.set('authorizer.class.name', STANDARD_AUTHORIZER);
  const superUsers = readSuperUsers(settings.get('super.users') ?? '');
  settings.set('super.users', [...superUsers, `User:${NODE_USER}`].join(';'));
  if (grants === undefined) return;
  if (settings.get('allow.everyone.if.no.acl.found')?.trim().toLowerCase() === 'true') {
    throw new OperatorError(
      'allow.everyone.if.no.acl.found=true would allow every resource that the option acls does ' +
        'not name: set it to false.',
    );
  }
  const ineffective = grants.find(({ principal }) => superUsers.has(principal));
  if (ineffective === undefined) return;
  throw new OperatorError(
    `The option acls cannot limit ${ineffective.principal}, who is in super.users: remove the ` +
      'user from one of them.',
  );
}

/** Like `clientProperties`, for a client of ottla itself. It logs in as a node and needs no ACL. */
export function nodeClientProperties(
  access: ClientAccess,
  bootstrapServers: string,
  authorityFile: string,
): Properties {
  const properties = new Map(clientProperties(access, NODE_USER, bootstrapServers, authorityFile));
  return properties.set('sasl.jaas.config', nodeJaasConfig(NODE_USER, access.nodePassword));
}

/** The connection properties for a client, named as in Kafka's Java client. */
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
    ['security.protocol', protocolFor(access)],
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

const protocolFor = ({ passwords, certificate }: ClientAccess): string =>
  `${passwords.size > 0 ? 'SASL_' : ''}${certificate === undefined ? 'PLAINTEXT' : 'SSL'}`;

/** A value for `sasl.jaas.config` with which nodes log in, and accept each other and `others`. */
export const nodeJaasConfig = (
  user: string,
  password: string,
  others: ClientAccess['passwords'] = new Map(),
): string =>
  plainLoginModule([
    ['username', user],
    ['password', password],
    ...[[user, password], ...others].map(([name, text = '']) => [`user_${name}`, text] as const),
  ]);

/** A value for `sasl.jaas.config`. */
export function plainLoginModule(options: readonly (readonly [string, string])[]): string {
  const strings = options.map(([key, value]) => {
    const isWord = /^[A-Za-z]\w*$/.test(key);
    return `${isWord ? key : quote(key)}=${quote(value)}`;
  });
  return `${[PLAIN_MODULE, 'required', ...strings].join(' ')};`;
}

const quote = (text: string): string =>
  `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`;

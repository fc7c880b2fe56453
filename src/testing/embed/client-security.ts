/**
 * Implements the options `users`, `acls` and `tls`. They become a `ClientAccess`, which configures
 * the nodes, and a `ClientSecurity`, which configures clients.
 */
import { OperatorError } from '../../base/operator-error';
import {
  type ClientAccess,
  parseGrants,
  randomPassword,
  resolvePasswords,
} from '../../broker/plan/client-access';
import { toSettings } from '../../broker/plan/node-plan';
import type { GeneratedCertificate } from '../../platform/crypto/generate-certificate';
import type { Platform } from '../../platform/platform';
import { isWildcardAddress } from '../../settings/listeners';
import type { BrokerOptions } from '../options/types';
import { parseUsers } from '../options/values';
import type { ClientSecurity } from '../types';
import type { NodeSetup } from './node-setup';

type CertificateModule = typeof import('../../platform/crypto/generate-certificate');

/** What a command has found in files: the option `usersFile`, and the secrets of its last start. */
export interface StoredSecrets {
  /** Passwords by user name. They also add users. A password in the option `users` wins. */
  readonly passwords: ReadonlyMap<string, string>;
  /** Returns a certificate that is valid for all of these hosts, if there is one. */
  readCertificate(hosts: readonly string[]): GeneratedCertificate | undefined;
}

const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1'];
/** Matches the settings of key stores and trust stores, also with the prefix of a listener. */
const STORE_SETTING = /\bssl\.(key|trust)store\./;

/**
 * Parses the users and ACLs, and generates the missing passwords and the certificate for the
 * cluster whose first node has `setup`. Returns undefined if clients need neither a password nor
 * TLS. Throws an OperatorError if the options are invalid or contradict the settings.
 */
export function createClientAccess(
  { users, acls, tls = false }: BrokerOptions,
  setup: NodeSetup,
  platform: Platform,
  stored?: StoredSecrets,
): ClientAccess | undefined {
  const { random } = platform;
  const unresolvedPasswords = new Map<string, string>();
  for (const [user, password] of parseUsers(users)) {
    unresolvedPasswords.set(
      user,
      password ?? stored?.passwords.get(user) ?? randomPassword(random),
    );
  }
  // The users of a file come last, because an application gets the login of the first user.
  for (const [user, password] of stored?.passwords ?? []) {
    if (!unresolvedPasswords.has(user)) unresolvedPasswords.set(user, password);
  }
  // A password can be a placeholder for a config provider.
  const passwords = resolvePasswords(unresolvedPasswords, toSettings(setup.plan), platform);
  const grants = parseGrants(acls, passwords);
  if (passwords.size === 0 && !tls) return undefined;

  const access = { passwords, grants, nodePassword: randomPassword(random) };
  return tls ? { ...access, certificate: chooseCertificate(setup, platform, stored) } : access;
}

/** Reuses or generates a certificate for loopback and the hosts of all listeners. */
function chooseCertificate(
  { plan, localHost }: NodeSetup,
  { clock }: Platform,
  stored: StoredSecrets | undefined,
): GeneratedCertificate {
  const setting = [...plan.settings.keys()].find((name) => STORE_SETTING.test(name));
  if (setting !== undefined) {
    throw new OperatorError(
      ({ formatName }) =>
        `'${formatName('tls')}' generates its own certificates: remove either that or ${setting}.`,
    );
  }

  const listenerHosts = [...plan.advertised, ...plan.listeners].map(({ host }) =>
    isWildcardAddress(host) ? localHost() : host,
  );
  const hosts = [...new Set([...listenerHosts, ...LOOPBACK_HOSTS])];
  const storedCertificate = stored?.readCertificate(hosts);
  if (storedCertificate !== undefined) return storedCertificate;

  // Loading this only when it is needed keeps the usual startup fast.
  const certificates: CertificateModule = require('../../platform/crypto/generate-certificate');
  return certificates.generateCertificate(hosts, clock.wallMs());
}

/** Builds the field `security` of a broker, without the secrets that only the nodes need. */
export function toClientSecurity(access: ClientAccess | undefined): ClientSecurity {
  const passwords = access?.passwords ?? new Map<string, string>();
  const ca = access?.certificate?.authority;
  const [firstUser] = passwords;
  return {
    users: Object.fromEntries(passwords),
    ca,
    // Each client gets a new object, because KafkaJS keeps the password in it.
    get kafkajs(): ClientSecurity['kafkajs'] {
      const tlsOptions = ca === undefined ? {} : { ssl: { ca } };
      if (firstUser === undefined) return tlsOptions;
      const [username, password] = firstUser;
      return { ...tlsOptions, sasl: { mechanism: 'plain', username, password } };
    },
  };
}

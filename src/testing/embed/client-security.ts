/**
 * Implements the options `users`, `acls` and `tls` of embedded brokers. They become a
 * `ClientAccess`, which configures the nodes, and a `ClientSecurity`, which configures clients.
 */
import {
  type ClientAccess,
  parseGrants,
  randomPassword,
  resolvePasswords,
} from '../../broker/plan/client-access';
import type { Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import type { BrokerOptions } from '../options/types';
import { parseUsers } from '../options/values';
import type { ClientSecurity } from '../types';

type CertificateModule = typeof import('../../platform/crypto/generate-certificate');

const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1'];

/**
 * Parses the users and ACLs, and generates the missing passwords. With `tls`, also generates a
 * certificate for `brokerHosts` and the loopback addresses. Returns undefined if clients need
 * neither a password nor TLS.
 */
export function createClientAccess(
  { users, acls, tls = false }: BrokerOptions,
  brokerHosts: readonly string[],
  settings: Properties,
  platform: Platform,
): ClientAccess | undefined {
  const { clock, random } = platform;
  const unresolvedPasswords = new Map<string, string>();
  for (const [user, password] of parseUsers(users)) {
    unresolvedPasswords.set(user, password ?? randomPassword(random));
  }
  // A password can be a placeholder for a config provider.
  const passwords = resolvePasswords(unresolvedPasswords, settings, platform);
  const grants = parseGrants(acls, passwords);
  if (passwords.size === 0 && !tls) return undefined;

  const access = { passwords, grants, nodePassword: randomPassword(random) };
  if (!tls) return access;

  // Loading this only for TLS keeps the usual startup fast.
  const certificates: CertificateModule = require('../../platform/crypto/generate-certificate');
  const hosts = [...new Set([...brokerHosts, ...LOOPBACK_HOSTS])];
  return { ...access, certificate: certificates.generateCertificate(hosts, clock.wallMs()) };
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

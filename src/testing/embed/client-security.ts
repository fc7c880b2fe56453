/** The options `users`, `acls` and `tls` of embedded brokers, and what their clients need. */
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

type Certificates = typeof import('../../platform/crypto/generate-certificate');

/** Undefined if clients need neither a password nor TLS. */
export function clientAccess(
  { users, acls, tls = false }: BrokerOptions,
  ownHosts: readonly string[],
  settings: Properties,
  platform: Platform,
): ClientAccess | undefined {
  const { clock, random } = platform;
  const given = Array.from(
    parseUsers(users),
    ([user, password]) => [user, password ?? randomPassword(random)] as const,
  );
  const passwords = resolvePasswords(given, settings, platform);
  const grants = parseGrants(acls, passwords);
  if (passwords.size === 0 && !tls) return undefined;
  const access = { passwords, grants, nodePassword: randomPassword(random) };
  if (!tls) return access;
  const certificates: Certificates = require('../../platform/crypto/generate-certificate');
  const hosts = [...new Set([...ownHosts, 'localhost', '127.0.0.1', '::1'])];
  return { ...access, certificate: certificates.generateCertificate(hosts, clock.wallMs()) };
}

export function clientSecurity(access: ClientAccess | undefined): ClientSecurity {
  const users = Object.fromEntries(access?.passwords ?? []);
  const ca = access?.certificate?.authority;
  const [first] = access?.passwords ?? [];
  return {
    users,
    ca,
    // A new object each time, because KafkaJS keeps the password in it.
    get kafkajs() {
      return {
        ...(ca !== undefined && { ssl: { ca } }),
        ...(first !== undefined && {
          sasl: { mechanism: 'plain' as const, username: first[0], password: first[1] },
        }),
      };
    },
  };
}

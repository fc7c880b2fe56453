/** The options `users`, `acls` and `tls` of embedded brokers, and what their clients need. */
import {
  type ClientAccess,
  parseGrants,
  randomPassword,
  resolvePasswords,
} from '../../broker/plan/client-access';
import type { Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import type { ClientSecurity } from '../types';

type Certificates = typeof import('../../platform/generate-certificate');

export interface SecurityOptions {
  /**
   * Clients must authenticate as one of these users, with PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512.
   * An array contains only names; the passwords are then generated.
   */
  readonly users?: readonly string[] | Readonly<Record<string, string>>;
  /**
   * Switches the authorizer on, and allows the `users` only this. Each line has the form
   * `USER OPERATIONS RESOURCE-TYPE [NAME]`, as in `billing read,write topic orders`.
   */
  readonly acls?: readonly string[];
  /** Clients must use TLS. The certificate is generated. */
  readonly tls?: boolean;
}

/** Undefined if clients need neither a password nor TLS. */
export function clientAccess(
  { users = [], acls, tls = false }: SecurityOptions,
  host: string,
  settings: Properties,
  platform: Platform,
): ClientAccess | undefined {
  const { clock, random } = platform;
  const passwords = Array.isArray(users)
    ? new Map(users.map((user: string) => [user, randomPassword(random)]))
    : resolvePasswords(Object.entries(users), settings, platform);
  const grants = parseGrants(acls, passwords);
  if (passwords.size === 0 && !tls) return undefined;
  const access = { passwords, grants, nodePassword: randomPassword(random) };
  if (!tls) return access;
  const certificates: Certificates = require('../../platform/generate-certificate');
  const hosts = [...new Set([host, 'localhost', '127.0.0.1', '::1'])];
  return { ...access, certificate: certificates.generateCertificate(hosts, clock.wallMs()) };
}

export function clientSecurity(access: ClientAccess | undefined): ClientSecurity {
  const users = Object.fromEntries(access?.passwords ?? []);
  const ca = access?.certificate?.authority;
  const [first] = Object.entries(users);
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

/**
 * `--user`, `--users-file` and `--tls`: who may connect, and the files in the data folder with
 * which clients do. The next start reads these files, so passwords and certificates stay the same.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { wallMs } from '../base/times';
import {
  type ClientAccess,
  clientProperties,
  passwordIn,
  randomPassword,
  resolvePasswords,
} from '../broker/client-access';
import { isSingleNodeCluster, logFolders } from '../broker/format/log-folders';
import { listenersIn } from '../broker/sole-node';
import { type GeneratedCertificate, generateCertificate } from '../platform/generate-certificate';
import { nodeDisk } from '../platform/node-disk';
import type { Platform } from '../platform/platform';
import { isWildcardAddress } from '../settings/listeners';
import { type Properties, Settings } from '../settings/settings';
import type { StartOptions } from './commands/start-options';
import { ExitError, USAGE } from './output';
import { readProperties, writePrivate, writeProperties } from './properties-file';

/** The files that clients need. */
export interface ClientFiles {
  /** By user name. */
  readonly clientProperties: Readonly<Record<string, string>>;
  readonly caCertificate?: string;
}

/** `folder` is where the files for clients belong. */
type LocalAccess = ClientAccess & { readonly folder: string };

/** A certificate is replaced this long before it expires. */
const MIN_VALID_MS = 90 * 24 * 60 * 60 * 1000;

/**
 * Undefined if none of the options is used. `localHost` is the address of this machine. Throws
 * ExitError.
 */
export function clientAccess(
  options: StartOptions,
  properties: Properties,
  platform: Platform,
  localHost: () => string,
): LocalAccess | undefined {
  const { user: users = [], 'users-file': usersFile, tls = false } = options;
  if (users.length === 0 && usersFile === undefined && !tls) return undefined;
  const settings = new Settings(properties);
  refuseContradictions(options, properties, settings);
  const folder = logFolders(nodeDisk(), settings).all[0] ?? '';
  const { random } = platform;
  const given = usersFile === undefined ? [] : readProperties(usersFile);
  const passwords = resolvePasswords(given, properties, platform);
  for (const user of users) {
    const file = propertiesFile(folder, user);
    const known = existsSync(file) ? passwordIn(readProperties(file)) : undefined;
    passwords.set(user, known ?? randomPassword(random));
  }
  if (passwords.size === 0 && usersFile !== undefined) {
    throw new ExitError(USAGE, `ottla: ${usersFile} contains no users: write name=password.`);
  }
  const nodePassword = randomPassword(random);
  if (!tls) return { folder, passwords, nodePassword };
  const advertised = listenersIn(properties).hosts.map((host) =>
    isWildcardAddress(host) ? localHost() : host,
  );
  const hosts = [...new Set([...advertised, 'localhost', '127.0.0.1', '::1'])];
  const certificate =
    certificateIn(folder, hosts) ?? generateCertificate(hosts, wallMs(Date.now()));
  return { folder, passwords, nodePassword, certificate };
}

/** Call it after the start, because the first start creates the folder. */
export function writeClientFiles(
  { user: users = [] }: StartOptions,
  access: LocalAccess,
  bootstrapServers: string,
): ClientFiles {
  const { folder, certificate } = access;
  const caCertificate = join(folder, 'ca.pem');
  if (certificate !== undefined) {
    writePrivate(join(folder, 'server.pem'), certificate.key + certificate.certificate);
    writeFileSync(caCertificate, certificate.authority);
  }
  const files = users.map((user) => {
    const file = propertiesFile(folder, user);
    const settings = clientProperties(access, user, bootstrapServers, caCertificate);
    writeProperties(file, settings);
    return [user, file] as const;
  });
  return {
    clientProperties: Object.fromEntries(files),
    ...(certificate !== undefined && { caCertificate }),
  };
}

function refuseContradictions(
  { memory, user: users = [], tls }: StartOptions,
  properties: Properties,
  settings: Settings,
): void {
  const refuse = (reason: string): ExitError => new ExitError(USAGE, `ottla: ${reason}`);
  if (!isSingleNodeCluster(settings)) {
    throw refuse(
      '--user, --users-file and --tls are only for single nodes, because other nodes would not ' +
        'know the generated secrets. Set the security in the properties: see docs/security.md.',
    );
  }
  const store = [...properties.keys()].find((name) => /\bssl\.(key|trust)store\./.test(name));
  if (tls === true && store !== undefined) {
    throw refuse(`--tls generates its own certificates: remove either --tls or ${store}.`);
  }
  if (memory === true && (users.length > 0 || tls === true)) {
    throw refuse('--user and --tls write files for clients: use --data instead of --memory.');
  }
  const invalid = users.find((user) => !/^[\w.@-]+$/.test(user));
  if (invalid !== undefined) {
    throw refuse(`--user needs a name of letters, digits and . @ _ -, not '${invalid}'.`);
  }
  // On Windows and macOS such users would share a file, and then a password.
  if (new Set(users.map((user) => user.toLowerCase())).size < new Set(users).size) {
    throw refuse('the names of --user must differ in more than upper and lower case.');
  }
}

const propertiesFile = (folder: string, user: string): string =>
  join(folder, `client-${user}.properties`);

/** Undefined if there is none, or if it expires soon or is not valid for all hosts. */
function certificateIn(folder: string, hosts: readonly string[]): GeneratedCertificate | undefined {
  const files = ['server.pem', 'ca.pem'].map((name) => join(folder, name));
  if (!files.every((file) => existsSync(file))) return undefined;
  const [server = '', authority = ''] = files.map((file) => readFileSync(file, 'utf8'));
  const start = server.indexOf('-----BEGIN CERTIFICATE-----');
  try {
    const certificate = new X509Certificate(server.slice(start));
    const isUsable =
      Date.parse(certificate.validTo) > Date.now() + MIN_VALID_MS &&
      hosts.every((host) =>
        isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host),
      ) &&
      certificate.checkIssued(new X509Certificate(authority));
    if (!isUsable) return undefined;
  } catch {
    const message = `ottla: ${files.join(' or ')} is damaged: delete both to get new ones.`;
    throw new ExitError(USAGE, message);
  }
  return { key: server.slice(0, start), certificate: server.slice(start), authority };
}

/**
 * Implements `--user`, `--users-file` and `--tls`: chooses the credentials, and writes the files
 * that clients connect with. The next start reads these files, so that passwords and certificates
 * stay the same.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative, resolve, sep } from 'node:path';
import { invariant } from '../base/invariant';
import { errorMessage } from '../base/system-error';
import { UNITS_MS, wallMs } from '../base/times';
import { logDirs } from '../broker/format/log-dirs';
import {
  type ClientAccess,
  clientProperties,
  parseGrants,
  passwordIn,
  randomPassword,
  resolvePasswords,
} from '../broker/plan/client-access';
import { type NodePlan, toSettings } from '../broker/plan/node-plan';
import type { GeneratedCertificate } from '../platform/crypto/generate-certificate';
import { nodeDisk } from '../platform/disk/node-disk';
import type { Platform } from '../platform/platform';
import { isWildcardAddress } from '../settings/listeners';
import { type Properties, Settings } from '../settings/settings';
import type { StartOptions } from './commands/start-options';
import { ExitError, isSystemError, USAGE } from './shared/output';
import { readProperties, writePrivateFile, writeProperties } from './shared/properties-file';

/** A start that generates no certificate does not pay for loading this code. */
const loadGenerator = (): typeof import('../platform/crypto/generate-certificate') =>
  require('../platform/crypto/generate-certificate');

/** The paths that `writeClientFiles` has written. `--json` prints these fields. */
export interface ClientFiles {
  /** The path of each user's properties file, by user name. */
  readonly clientProperties: Readonly<Record<string, string>>;
  /** The path of the certificate that clients must trust. It exists only with `--tls`. */
  readonly caCertificate?: string;
}

/** The credentials of clients, and the directory for their files. */
export interface StoredAccess extends ClientAccess {
  readonly dir: string;
}

/** A certificate is replaced this long before it expires. */
const RENEWAL_MARGIN_MS = 90 * UNITS_MS.d;
/** Contains the broker's private key, followed by its certificate. */
const SERVER_FILE = 'server.pem';
const CA_FILE = 'ca.pem';
/** Matches the settings of key stores and trust stores, also with the prefix of a listener. */
const STORE_SETTING = /\bssl\.(key|trust)store\./;

/**
 * Chooses the passwords, ACLs and certificate that the options ask for, or returns undefined if
 * they ask for none. `getLocalHost` returns this machine's address. Throws an ExitError or an
 * OperatorError if the options are invalid or contradict the plan, or if a file is unusable.
 */
export function prepareClientAccess(
  options: StartOptions,
  plan: NodePlan,
  platform: Platform,
  getLocalHost: () => string,
): StoredAccess | undefined {
  const { user: users = [], 'users-file': usersFile, acls, tls = false } = options;
  if (users.length === 0 && usersFile === undefined && acls === undefined && !tls) return undefined;

  const properties = toSettings(plan);
  if (tls) checkNoStoreSettings(properties);
  checkUserNames(users);
  const dir = prepareDirectory(options, properties);

  const passwords = resolvePasswords(choosePasswords(options, dir, platform), properties, platform);
  if (passwords.size === 0 && usersFile !== undefined) {
    throw new ExitError(USAGE, `ottla: ${usersFile} contains no users: write name=password.`);
  }
  const nodePassword = randomPassword(platform.random);
  const access = { passwords, grants: parseGrants(acls, passwords), nodePassword, dir };
  if (!tls) return access;
  return { ...access, certificate: chooseCertificate(dir, plan, getLocalHost) };
}

/**
 * Writes the certificates, and a properties file for each `--user`. Call it after the node has
 * started, because its first start creates the directory.
 */
export function writeClientFiles(
  { user: users = [] }: StartOptions,
  access: StoredAccess,
  bootstrapServers: string,
): ClientFiles {
  const { certificate, dir } = access;
  const caFile = join(dir, CA_FILE);
  if (certificate !== undefined) {
    writePrivateFile(join(dir, SERVER_FILE), certificate.key + certificate.certificate);
    writeFileSync(caFile, certificate.authority);
  }

  const userFiles = new Map(users.map((user) => [user, getUserFile(dir, user)]));
  for (const [user, file] of userFiles) {
    writeProperties(file, clientProperties(access, user, bootstrapServers, caFile));
  }
  const files = { clientProperties: Object.fromEntries(userFiles) };
  return certificate === undefined ? files : { ...files, caCertificate: caFile };
}

/** Makes a path relative to the current directory, unless it lies outside of that. */
export function shortenPath(path: string): string {
  const relativePath = relative(process.cwd(), path);
  const [firstSegment] = relativePath.split(sep);
  return firstSegment === '..' ? path : relativePath;
}

function checkNoStoreSettings(properties: Properties): void {
  const setting = [...properties.keys()].find((name) => STORE_SETTING.test(name));
  if (setting === undefined) return;
  throw new ExitError(
    USAGE,
    `ottla: --tls generates its own certificates: remove either --tls or ${setting}.`,
  );
}

/** Each name becomes part of a file name. */
function checkUserNames(users: readonly string[]): void {
  const invalidName = users.find((user) => !/^[\w.@-]+$/.test(user));
  if (invalidName !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: --user needs a name of letters, digits and . @ _ -, not '${invalidName}'.`,
    );
  }
  // On Windows and macOS, `alice` and `Alice` would share a file, and then a password.
  if (new Set(users.map((user) => user.toLowerCase())).size < new Set(users).size) {
    throw new ExitError(USAGE, 'ottla: the names of --user must differ in more than case.');
  }
}

/** Returns the directory of `--client-files`, or else the data directory or a temporary one. */
function prepareDirectory(options: StartOptions, properties: Properties): string {
  const requestedDir = options['client-files'];
  if (requestedDir !== undefined) {
    try {
      mkdirSync(requestedDir, { recursive: true });
    } catch (error) {
      throw new ExitError(USAGE, `ottla: cannot use --client-files: ${errorMessage(error)}.`);
    }
    return resolve(requestedDir);
  }

  // A node in memory has no data directory.
  if (options.memory) {
    const temporaryDir = mkdtempSync(join(tmpdir(), 'ottla-clients-'));
    process.once('exit', () => rmSync(temporaryDir, { recursive: true, force: true }));
    return temporaryDir;
  }

  const [dataDir] = logDirs(nodeDisk(), new Settings(properties)).all;
  invariant(dataDir !== undefined, 'a node has a log directory');
  return dataDir;
}

/** Gives each user the password from the options, that of the last start, or else a new one. */
function choosePasswords(
  options: StartOptions,
  dir: string,
  { random }: Platform,
): Map<string, string> {
  const { user: users = [], 'users-file': usersFile } = options;
  const filePasswords: Properties = usersFile === undefined ? new Map() : readProperties(usersFile);
  const passwords = new Map<string, string>();
  for (const user of users) {
    const file = getUserFile(dir, user);
    const lastPassword = existsSync(file) ? passwordIn(readProperties(file)) : undefined;
    const password = options.passwords?.get(user) ?? filePasswords.get(user) ?? lastPassword;
    passwords.set(user, password ?? randomPassword(random));
  }
  // The users of the file come last, because an application gets the login of the first user.
  for (const [user, password] of filePasswords) {
    if (!passwords.has(user)) passwords.set(user, password);
  }
  return passwords;
}

const getUserFile = (dir: string, user: string): string => join(dir, `client-${user}.properties`);

/** Reuses or generates a certificate for loopback and the hosts of all listeners. */
function chooseCertificate(
  dir: string,
  plan: NodePlan,
  getLocalHost: () => string,
): GeneratedCertificate {
  const listenerHosts = [...plan.advertised, ...plan.listeners].map(({ host }) =>
    isWildcardAddress(host) ? getLocalHost() : host,
  );
  const hosts = [...new Set([...listenerHosts, 'localhost', '127.0.0.1', '::1'])];
  return (
    readReusableCertificate(dir, hosts) ??
    loadGenerator().generateCertificate(hosts, wallMs(Date.now()))
  );
}

/**
 * Returns the certificate of an earlier start, unless it expires soon, lacks one of `hosts`, or
 * does not match the stored key and CA.
 */
function readReusableCertificate(
  dir: string,
  hosts: readonly string[],
): GeneratedCertificate | undefined {
  const serverFile = join(dir, SERVER_FILE);
  const caFile = join(dir, CA_FILE);
  if (!existsSync(serverFile) || !existsSync(caFile)) return undefined;

  try {
    const serverPem = readFileSync(serverFile, 'utf8');
    const authority = readFileSync(caFile, 'utf8');
    const [key = ''] = serverPem.split('-----BEGIN CERTIFICATE-----');
    // If the BEGIN line is missing, the certificate is empty and fails to parse.
    const certificate = serverPem.slice(key.length);
    const x509 = new X509Certificate(certificate);
    const isUsable =
      Date.parse(x509.validTo) > Date.now() + RENEWAL_MARGIN_MS &&
      hosts.every((host) => (isIP(host) ? x509.checkIP(host) : x509.checkHost(host))) &&
      x509.checkPrivateKey(createPrivateKey(key)) &&
      x509.verify(new X509Certificate(authority).publicKey);
    return isUsable ? { key, certificate, authority } : undefined;
  } catch (error) {
    if (isSystemError(error)) throw new ExitError(USAGE, `ottla: ${error.message}`);
    throw new ExitError(
      USAGE,
      `ottla: ${serverFile} or ${caFile} is corrupt: delete both to generate new ones.`,
    );
  }
}

/**
 * Writes the files that the clients of a command's broker connect with. The next start reads these
 * files, so that passwords and certificates stay the same.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative, resolve, sep } from 'node:path';
import { invariant } from '../base/invariant';
import { errorMessage } from '../base/system-error';
import { UNITS_MS } from '../base/times';
import { logDirs } from '../broker/format/log-dirs';
import { type ClientAccess, clientProperties, passwordIn } from '../broker/plan/client-access';
import { type NodePlan, toSettings } from '../broker/plan/node-plan';
import type { GeneratedCertificate } from '../platform/crypto/generate-certificate';
import type { Platform } from '../platform/platform';
import { Settings } from '../settings/settings';
import { createClientAccess } from '../testing/embed/client-security';
import type { NodeOptions, NodeSetup } from '../testing/embed/node-setup';
import { parseUsers } from '../testing/options/values';
import { ExitError, isSystemError, USAGE } from './shared/output';
import {
  readProperties,
  replaceFile,
  writePrivateFile,
  writeProperties,
} from './shared/properties-file';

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
  /** The users who get a file. Those of `usersFile` already know their passwords. */
  readonly users: readonly string[];
}

/** A certificate is replaced this long before it expires. */
const RENEWAL_MARGIN_MS = 90 * UNITS_MS.d;
/** Contains the broker's private key, followed by its certificate. */
const SERVER_FILE = 'server.pem';
const CA_FILE = 'ca.pem';

/**
 * Calls `createClientAccess` with the secrets in the files. Throws an ExitError or an OperatorError
 * if the options are invalid or contradict the plan, or if a file is unusable.
 */
export function prepareClientAccess(
  options: NodeOptions,
  setup: NodeSetup,
  platform: Platform,
): StoredAccess | undefined {
  const { usersFile, acls, tls = false } = options;
  const users = [...parseUsers(options.users).keys()];
  if (users.length === 0 && usersFile === undefined && acls === undefined && !tls) return undefined;

  checkUserNames(users);
  const dir = prepareDirectory(options, setup.plan, platform);
  const access = createClientAccess(options, setup, platform, {
    passwords: readPasswords(users, usersFile, dir),
    readCertificate: (hosts) => readReusableCertificate(dir, hosts),
  });
  return access && { ...access, dir, users };
}

/**
 * Writes the certificates, and a properties file for each user. Call it after the node has
 * started, because its first start creates the directory.
 */
export function writeClientFiles(access: StoredAccess, bootstrapServers: string): ClientFiles {
  const { certificate, dir, users } = access;
  const caFile = join(dir, CA_FILE);
  if (certificate !== undefined) {
    writePrivateFile(join(dir, SERVER_FILE), certificate.key + certificate.certificate);
    replaceFile(caFile, certificate.authority);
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

/** Each name becomes part of a file name. */
function checkUserNames(users: readonly string[]): void {
  const invalidName = users.find((user) => !/^[\w.@-]+$/.test(user));
  if (invalidName !== undefined) {
    // The text after the first invalid character can be a password, as in `ann:secret`.
    const start = invalidName.replace(/([^\w.@-]).+/s, '$1…');
    throw new ExitError(
      USAGE,
      `ottla: a user needs a name of letters, digits and . @ _ -, not '${start}'.`,
    );
  }
  // On Windows and macOS, `alice` and `Alice` would share a file, and then a password.
  if (new Set(users.map((user) => user.toLowerCase())).size < new Set(users).size) {
    throw new ExitError(USAGE, 'ottla: the names of users must differ in more than case.');
  }
}

/** Returns the directory of `clientFiles`, or else the data directory or a temporary one. */
function prepareDirectory(
  { clientFiles, dataDir, isInMemory }: NodeOptions,
  plan: NodePlan,
  { disk }: Platform,
): string {
  if (clientFiles !== undefined) {
    try {
      mkdirSync(clientFiles, { recursive: true });
    } catch (error) {
      throw new ExitError(
        USAGE,
        ({ formatName }) =>
          `ottla: cannot use ${formatName('clientFiles')}: ${errorMessage(error)}.`,
      );
    }
    return resolve(clientFiles);
  }
  if (dataDir !== undefined) return resolve(dataDir);

  if (isInMemory) {
    const temporaryDir = mkdtempSync(join(tmpdir(), 'ottla-clients-'));
    process.once('exit', () => rmSync(temporaryDir, { recursive: true, force: true }));
    return temporaryDir;
  }

  const [logDir] = logDirs(disk, new Settings(toSettings(plan))).all;
  invariant(logDir !== undefined, 'a node has a log directory');
  return logDir;
}

/** Returns the passwords of `usersFile`, and for the other `users` those of the last start. */
function readPasswords(
  users: readonly string[],
  usersFile: string | undefined,
  dir: string,
): Map<string, string> {
  const passwords = new Map(usersFile === undefined ? [] : readProperties(usersFile));
  if (usersFile !== undefined && passwords.size === 0 && users.length === 0) {
    throw new ExitError(USAGE, `ottla: ${usersFile} contains no users: write name=password.`);
  }
  for (const user of users) {
    const file = getUserFile(dir, user);
    if (passwords.has(user) || !existsSync(file)) continue;
    const lastPassword = passwordIn(readProperties(file));
    if (lastPassword !== undefined) passwords.set(user, lastPassword);
  }
  return passwords;
}

const getUserFile = (dir: string, user: string): string => join(dir, `client-${user}.properties`);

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

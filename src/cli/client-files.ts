/**
 * `--user`, `--users-file` and `--tls`: the credentials, and the files that clients connect with.
 * The next start reads these files, so passwords and certificates stay the same.
 */

import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { errorMessage } from '../base/system-error';
import { wallMs } from '../base/times';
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
import { ExitError, USAGE } from './shared/output';
import { readProperties, writePrivate, writeProperties } from './shared/properties-file';

type Certificates = typeof import('../platform/crypto/generate-certificate');

export interface ClientFiles {
  /** The path of each user's properties file, by user name. */
  readonly clientProperties: Readonly<Record<string, string>>;
  readonly caCertificate?: string;
}

/** A certificate is replaced this long before it expires. */
const MIN_VALID_MS = 90 * 24 * 60 * 60 * 1000;

/** The path from the current directory, unless that would lead out of it. */
export function shortPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith('..') ? path : short;
}

/** What clients need, and the directory for their files. */
export interface StoredAccess extends ClientAccess {
  readonly dir: string;
}

/** Undefined if no such option is used. `localHost` is this machine's address. Throws ExitError. */
export function clientAccess(
  options: StartOptions,
  plan: NodePlan,
  platform: Platform,
  localHost: () => string,
): StoredAccess | undefined {
  const { user: users = [], 'users-file': usersFile, acls, tls = false } = options;
  if (users.length === 0 && usersFile === undefined && acls === undefined && !tls) return undefined;
  const properties = toSettings(plan);
  rejectConflicts(options, properties);
  const dir = dirOfFiles(options, properties);
  const { random } = platform;
  const inUsersFile = new Map(usersFile === undefined ? [] : readProperties(usersFile));
  const given = new Map<string, string>();
  for (const user of users) {
    const file = propertiesFile(dir, user);
    const stored = existsSync(file) ? passwordIn(readProperties(file)) : undefined;
    const chosen = options.passwords?.get(user) ?? inUsersFile.get(user);
    given.set(user, chosen ?? stored ?? randomPassword(random));
  }
  // They come last, because an application gets the login of the first user.
  for (const [user, password] of inUsersFile) if (!given.has(user)) given.set(user, password);
  const passwords = resolvePasswords(given, properties, platform);
  if (passwords.size === 0 && usersFile !== undefined) {
    throw new ExitError(USAGE, `ottla: ${usersFile} contains no users: write name=password.`);
  }
  const nodePassword = randomPassword(random);
  const grants = parseGrants(acls, passwords);
  if (!tls) return { passwords, grants, nodePassword, dir };
  const advertised = [...plan.advertised, ...plan.listeners].map(({ host }) =>
    isWildcardAddress(host) ? localHost() : host,
  );
  const hosts = [...new Set([...advertised, 'localhost', '127.0.0.1', '::1'])];
  const certificates: Certificates = require('../platform/crypto/generate-certificate');
  const certificate =
    certificateIn(dir, hosts) ?? certificates.generateCertificate(hosts, wallMs(Date.now()));
  return { passwords, grants, nodePassword, certificate, dir };
}

/** Call it after the start, because the first start creates the directory. */
export function writeClientFiles(
  { user: users = [] }: StartOptions,
  access: StoredAccess,
  bootstrapServers: string,
): ClientFiles {
  const { certificate, dir } = access;
  const caCertificate = join(dir, 'ca.pem');
  if (certificate !== undefined) {
    writePrivate(join(dir, 'server.pem'), certificate.key + certificate.certificate);
    writeFileSync(caCertificate, certificate.authority);
  }
  const files = users.map((user) => {
    const file = propertiesFile(dir, user);
    const settings = clientProperties(access, user, bootstrapServers, caCertificate);
    writeProperties(file, settings);
    return [user, file] as const;
  });
  return {
    clientProperties: Object.fromEntries(files),
    ...(certificate !== undefined && { caCertificate }),
  };
}

function rejectConflicts({ user: users = [], tls }: StartOptions, properties: Properties): void {
  const usageError = (reason: string): ExitError => new ExitError(USAGE, `ottla: ${reason}`);
  const store = [...properties.keys()].find((name) => /\bssl\.(key|trust)store\./.test(name));
  if (tls === true && store !== undefined) {
    throw usageError(`--tls generates its own certificates: remove either --tls or ${store}.`);
  }
  const invalid = users.find((user) => !/^[\w.@-]+$/.test(user));
  if (invalid !== undefined) {
    throw usageError(`--user needs a name of letters, digits and . @ _ -, not '${invalid}'.`);
  }
  // On Windows and macOS such users would share a file, and then a password.
  if (new Set(users.map((user) => user.toLowerCase())).size < new Set(users).size) {
    throw usageError('the names of --user must differ in more than case.');
  }
}

/** A node in memory has no data directory. Its files are deleted when the process exits. */
function dirOfFiles(options: StartOptions, properties: Properties): string {
  const chosen = options['client-files'];
  if (chosen !== undefined) {
    try {
      mkdirSync(chosen, { recursive: true });
    } catch (error) {
      throw new ExitError(USAGE, `ottla: cannot use --client-files: ${errorMessage(error)}.`);
    }
    return resolve(chosen);
  }
  if (options.memory !== true) return logDirs(nodeDisk(), new Settings(properties)).all[0] ?? '';
  const dir = mkdtempSync(join(tmpdir(), 'ottla-clients-'));
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

const propertiesFile = (dir: string, user: string): string =>
  join(dir, `client-${user}.properties`);

/** Undefined if there is none, or if it expires soon or is not valid for all hosts. */
function certificateIn(dir: string, hosts: readonly string[]): GeneratedCertificate | undefined {
  const files = ['server.pem', 'ca.pem'].map((name) => join(dir, name));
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
    const message = `ottla: ${files.join(' or ')} is corrupt: delete both to generate new ones.`;
    throw new ExitError(USAGE, message);
  }
  return { key: server.slice(0, start), certificate: server.slice(start), authority };
}

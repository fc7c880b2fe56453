/**
 * The secret that a substitute for ZooKeeper shares with its brokers. It is the key of TLS
 * connections (RFC 5489). So each side proves that it knows the secret, and nobody else can read
 * or replay a message.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { OperatorError } from '../../../base/operator-error';

type Variables = Readonly<Record<string, string | undefined>>;

const VARIABLE = 'OTTLA_ZOOKEEPER_SECRET';
/** An attacker who poses as a substitute can guess secrets offline. */
const MIN_LENGTH = 16;

export const SET_SECRET =
  `Set ${VARIABLE} to the same random string of at least ${MIN_LENGTH} characters on ` +
  'the ZooKeeper services, on all brokers, and on services that run `kafka-configs --zookeeper`.';

/** Only the image names a ready file. Its directory is in memory and belongs to one container. */
const fileOf = ({ OTTLA_READY_FILE: ready }: Variables) => ready && `${ready}.secret`;

/** Undefined if this container has none. Throws an OperatorError if it is too short. */
export function secretOf(variables: Variables): string | undefined {
  const [given, file] = [variables[VARIABLE]?.trim(), fileOf(variables)];
  if (!given) return file && existsSync(file) ? readFileSync(file, 'utf8') : undefined;
  if (given.length >= MIN_LENGTH) return given;
  throw new OperatorError(`${VARIABLE} is too short. ${SET_SECRET}`);
}

/** Creates a secret for the processes of this container, unless it has one. */
export function createLocalSecret(variables: Variables): void {
  const file = fileOf(variables);
  if (!file || secretOf(variables) !== undefined) return;
  writeFileSync(file, randomBytes(24).toString('hex'), { mode: 0o600 });
}

/** A key for one purpose, which reveals nothing about the keys for other purposes. */
export const keyFor = (purpose: string, secret: string): Buffer =>
  createHmac('sha256', secret).update(purpose).digest();

/** With TLS 1.3 or another cipher, a server could show a certificate instead of knowing the key. */
export const TLS_WITH_SECRET = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  maxVersion: 'TLSv1.2',
} as const;

/**
 * The secret that a substitute for ZooKeeper shares with its brokers. It is the key of TLS
 * connections (RFC 5489). So each side proves that it knows the secret, and nobody else can read
 * or replay a message.
 */

import { createHmac, randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { OperatorError } from '../../../base/operator-error';
import { writePrivateFile } from '../../shared/properties-file';
import { getPrivateFilePath } from '../../shared/ready-file';
import type { Variables } from '../container';

const SECRET_VARIABLE = 'OTTLA_ZOOKEEPER_SECRET';
/** A secret must be long, because an attacker who poses as a substitute can guess it offline. */
const MIN_SECRET_LENGTH = 16;
const GENERATED_SECRET_BYTES = 24;

/** The fix that every message about a missing or wrong secret includes. */
export const SET_SECRET_HINT =
  `Set ${SECRET_VARIABLE} to the same random string of at least ${MIN_SECRET_LENGTH} ` +
  'characters on the ZooKeeper services, on all brokers, and on services that run ' +
  '`kafka-configs --zookeeper`.';

/**
 * The TLS options for both sides. With TLS 1.3 or another cipher, a server could show a certificate
 * instead of proving that it knows the key.
 */
export const TLS_WITH_SECRET = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  maxVersion: 'TLSv1.2',
} as const;

/**
 * Returns the user's secret, or else the one from `createLocalSecret`, or else undefined. Throws an
 * OperatorError if the user's secret is too short.
 */
export function readSecret(variables: Variables): string | undefined {
  const userSecret = variables[SECRET_VARIABLE]?.trim();
  if (!userSecret) return readLocalSecret(variables);
  if (userSecret.length >= MIN_SECRET_LENGTH) return userSecret;
  throw new OperatorError(`${SECRET_VARIABLE} is too short. ${SET_SECRET_HINT}`);
}

function readLocalSecret(variables: Variables): string | undefined {
  const file = getPrivateFilePath(variables, 'secret');
  return file !== undefined && existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}

/** Creates a secret for the processes of this container, unless it has one. */
export function createLocalSecret(variables: Variables): void {
  const file = getPrivateFilePath(variables, 'secret');
  if (file === undefined || readSecret(variables) !== undefined) return;
  writePrivateFile(file, randomBytes(GENERATED_SECRET_BYTES).toString('hex'));
}

/** Derives a key for one purpose, which reveals nothing about the keys for other purposes. */
export function deriveKey(purpose: string, secret: string): Buffer {
  return createHmac('sha256', secret).update(purpose).digest();
}

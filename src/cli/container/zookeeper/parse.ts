/**
 * Validates the JSON that a substitute for ZooKeeper reads. Anyone can send it a request, and it
 * stores parts of those or passes them on to brokers.
 */

import { SCRAM_MECHANISMS } from '../../../security/sasl/scram-credentials';
import { SECURITY_PROTOCOLS } from '../../../settings/listeners';
import { type Cluster, CONTROLLER_ID_BASE, type Request } from './messages';

const MAX_ANNOUNCEMENT_BYTES = 4096;
/** Hashing is slow, and `kafka-configs` sends at most one password for each SCRAM mechanism. */
const MAX_PASSWORDS_PER_REQUEST = 2;

/** Returns undefined if the request is malformed or exceeds a limit. */
export function parseRequest(text: string): Request | undefined {
  const request = tryParseJson(text);
  if (!isRequest(request)) return undefined;

  const isAnnouncement = request.kind === 'list' && request.self !== undefined;
  if (isAnnouncement && Buffer.byteLength(text) > MAX_ANNOUNCEMENT_BYTES) return undefined;
  return request;
}

/** Parses the stored records of the clusters. Returns undefined if they are malformed. */
export function parseClusters(text: string): Cluster[] | undefined {
  const clusters = tryParseJson(text);
  return Array.isArray(clusters) && clusters.every(isCluster) ? clusters : undefined;
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The error is dropped because it quotes the text, which can contain passwords and keys.
    return undefined;
  }
}

function isRequest(value: unknown): value is Request {
  if (!isObject(value)) return false;
  switch (value.kind) {
    case 'sync':
      return Array.isArray(value.clusters) && value.clusters.every(isCluster);
    case 'join':
      return (
        isString(value.chroot) &&
        isString(value.address) &&
        isStringRecord(value.settings) &&
        (value.brokerId === undefined || isBrokerId(value.brokerId)) &&
        (value.clusterId === undefined || isString(value.clusterId))
      );
    case 'passwords':
      return (
        isString(value.chroot) &&
        Array.isArray(value.passwords) &&
        value.passwords.length <= MAX_PASSWORDS_PER_REQUEST &&
        value.passwords.every(isPassword)
      );
    case 'list':
      return isString(value.chroot) && (value.self === undefined || isRunningBroker(value.self));
    default:
      return false;
  }
}

function isCluster(value: unknown): value is Cluster {
  return (
    isObject(value) &&
    isString(value.chroot) &&
    isString(value.id) &&
    Number.isInteger(value.version) &&
    Number.isInteger(value.portOffset) &&
    (value.certificate === undefined || isCertificate(value.certificate)) &&
    isStringRecord(value.settings) &&
    isStringRecord(value.brokers)
  );
}

function isCertificate(value: unknown): boolean {
  return isObject(value) && [value.key, value.certificate, value.authority].every(isString);
}

function isPassword(value: unknown): boolean {
  return (
    isObject(value) &&
    isString(value.user) &&
    isString(value.password) &&
    SCRAM_MECHANISMS.some(({ name }) => name === value.mechanism) &&
    (value.iterations === undefined || Number.isInteger(value.iterations))
  );
}

function isRunningBroker(value: unknown): boolean {
  return (
    isObject(value) &&
    Number.isInteger(value.id) &&
    isString(value.address) &&
    typeof value.isAlone === 'boolean' &&
    Array.isArray(value.listeners) &&
    value.listeners.every(isListener)
  );
}

function isListener(value: unknown): boolean {
  return (
    isObject(value) &&
    isString(value.host) &&
    Number.isInteger(value.port) &&
    SECURITY_PROTOCOLS.some((protocol) => protocol === value.protocol)
  );
}

function isBrokerId(id: unknown): boolean {
  return typeof id === 'number' && Number.isInteger(id) && id >= 0 && id < CONTROLLER_ID_BASE;
}

function isStringRecord(value: unknown): boolean {
  return isObject(value) && Object.values(value).every(isString);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isString(value: unknown): boolean {
  return typeof value === 'string';
}

/**
 * The protocol between brokers, tools and substitutes, which are the servers that ottla runs in
 * place of ZooKeeper. A connection carries one line of JSON in each direction. A real ZooKeeper
 * does not understand it, so callers `probe` an address first.
 */

import { connect, type Socket } from 'node:net';
import { MAX_PORT } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import type { GeneratedCertificate } from '../../../platform/crypto/generate-certificate';
import { sharedLookup } from '../../../platform/network/host-names';
import type { Address, SecurityProtocol } from '../../../settings/listeners';
import type { NewPassword } from '../../../tools/admin/users';
import { deriveKey, SET_SECRET_HINT, TLS_WITH_SECRET } from './secret';

export const DEFAULT_CLIENT_PORT = 2181;
/** The node id of a controller is this plus the id of its server. No broker has such an id. */
export const CONTROLLER_ID_BASE = 1_000_000_000;
/** How often a running broker tells the substitutes that it exists. */
export const ANNOUNCE_INTERVAL_MS = 2_000;
/** The limit for responses, and for `sync` requests. */
export const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The limit for requests from brokers and tools. */
export const MAX_REQUEST_BYTES = 32 * 1024;
/** The first line of a substitute's response to ZooKeeper's command `srvr`. */
export const VERSION_LINE = 'Zookeeper version: ottla, a KRaft controller in place of ZooKeeper';

/** How long a broker waits for a substitute before it runs standalone. */
export interface WaitTimeouts {
  /** The name does not resolve: the service is gone, or its container has not started yet. */
  readonly missingHostMs: number;
  /** The container exists, but does not respond yet. */
  readonly silentHostMs: number;
  /** The broker has a replication factor above 1, so it works only with other brokers. */
  readonly replicatedBrokerMs: number;
  /** The substitute of a running broker has disappeared. */
  readonly lostControllerMs: number;
}

export const WAIT_TIMEOUTS: WaitTimeouts = {
  missingHostMs: 1_500,
  silentHostMs: 5_000,
  replicatedBrokerMs: 30_000,
  lostControllerMs: 10_000,
};

const QUICK_RESPONSE_TIMEOUT_MS = 2_000;
const SLOW_RESPONSE_TIMEOUT_MS = 20_000;

const URL_SCHEME = /^\w+:\/\//;
/** Matches `host[:port][/path]`. An IPv6 address is in brackets. */
const SERVER_ADDRESS = /^(?:\[(?<ipv6>.+)\]|(?<name>[^:/]+))(?::(?<port>\d+))?(?:\/.*)?$/;
/** Matches the path after a server, without trailing slashes. */
const CHROOT_PATH = /\/.*[^/]/;

/** The brokers of one chroot path, as the substitute stores them. */
export interface Cluster {
  readonly chroot: string;
  readonly id: string;
  /** Counts the changes of this record. */
  readonly version: number;
  /** Added to the port of each server, so that each cluster has its own. */
  readonly portOffset: number;
  /** The controllers' certificate. It is set once a broker first joins with the secret. */
  readonly certificate?: GeneratedCertificate | undefined;
  /** The settings of the last broker that joined, as far as a controller uses them. */
  readonly settings: Readonly<Record<string, string>>;
  /** The `JoinRequest.address` of each broker that has ever joined, by its id. */
  readonly brokers: Readonly<Record<string, string>>;
}

/** Asks to admit a broker to the cluster of a chroot path, which is created if necessary. */
export interface JoinRequest {
  readonly chroot: string;
  /** Missing if the broker needs a generated id. */
  readonly brokerId?: number | undefined;
  /** The cluster to which the broker's data belongs. Missing if it has no data. */
  readonly clusterId?: string | undefined;
  /** Identifies this broker, and stays the same in a new container if possible. */
  readonly address: string;
  readonly settings: Cluster['settings'];
}

/** What a broker needs in order to start as a member of the cluster. */
export interface Admission {
  readonly clusterId: string;
  readonly brokerId: number;
  readonly isOnlyBroker: boolean;
  /** The password with which nodes connect to the controllers. */
  readonly password: string;
  /** The CA that signed the controllers' certificate. Missing if they have no TLS. */
  readonly authority?: string | undefined;
  /** `isSelf` marks the controller of the responding server, whose host is an IP address. */
  readonly controllers: readonly (Address & { readonly id: number; readonly isSelf: boolean })[];
}

/**
 * `unknown-cluster` means that the substitute does not have the cluster of the broker's data. After
 * `wait`, the broker should try again.
 */
export type JoinResponse =
  | { readonly kind: 'admitted'; readonly admission: Admission }
  | { readonly kind: 'unknown-cluster' }
  | { readonly kind: 'wait'; readonly reason: string };

/** What a broker announces about itself. */
export interface RunningBroker {
  readonly id: number;
  /** Identifies the broker, as in `JoinRequest`. To connect to it, use `listeners`. */
  readonly address: string;
  /** The broker runs standalone, as its own controller. */
  readonly isAlone: boolean;
  /** The listener for other brokers comes first. The substitute fills in empty hosts. */
  readonly listeners: readonly (Address & { readonly protocol: SecurityProtocol })[];
}

/** The cluster of a chroot path, and the brokers that have announced themselves recently. */
export interface Listing {
  /** Null if the chroot has no cluster. Missing while other servers could still know one. */
  readonly clusterId?: string | null | undefined;
  readonly brokers: readonly RunningBroker[];
}

/** A SCRAM password that waits for a controller to store it. */
export type PendingPassword = NewPassword & { readonly user: string };

/** Asks for the running brokers. A broker announces itself by repeating this with `self`. */
export interface ListRequest {
  readonly chroot: string;
  readonly self?: RunningBroker;
}

interface PasswordsRequest {
  readonly chroot: string;
  readonly passwords: readonly PendingPassword[];
}

/** The servers of an ensemble send each other all their records. */
interface SyncMessage {
  readonly clusters: readonly Cluster[];
}

interface Exchanges {
  join: { request: JoinRequest; response: JoinResponse };
  list: { request: ListRequest; response: Listing };
  passwords: { request: PasswordsRequest; response: Record<string, never> };
  sync: { request: SyncMessage; response: SyncMessage };
}

/** Any request as it is sent, with its `kind`. */
export type Request = {
  [Kind in keyof Exchanges]: Exchanges[Kind]['request'] & { readonly kind: Kind };
}[keyof Exchanges];

/** The response to any request that has succeeded. */
export type Response = Exchanges[keyof Exchanges]['response'];

/** What a substitute sends back. If it has an `error`, the other fields are missing. */
type Reply<Kind extends keyof Exchanges> = Exchanges[Kind]['response'] & { error?: string };

/**
 * A `silent` host exists, but refuses or closes the connection. A host is `missing` if its name
 * does not resolve or the probe times out.
 */
export type ProbeResult = 'substitute' | 'zookeeper' | 'silent' | 'missing';

/**
 * Parses `zookeeper.connect`: `host:port,host:port/chroot`. Without a path, `chroot` is empty.
 * Throws an OperatorError if an address is malformed.
 */
export function parseConnect(text: string): { servers: Address[]; chroot: string } {
  // People also write a scheme, or the path after each server.
  const entries = splitList(text).map((entry) => entry.replace(URL_SCHEME, ''));
  const chroot = entries.at(-1)?.match(CHROOT_PATH)?.[0] ?? '';
  return { servers: entries.map(parseServer), chroot };
}

function parseServer(text: string): Address {
  const parts = SERVER_ADDRESS.exec(text)?.groups;
  const host = parts?.name ?? parts?.ipv6;
  const port = Number(parts?.port ?? DEFAULT_CLIENT_PORT);
  if (host !== undefined && port <= MAX_PORT) return { host, port };
  throw new OperatorError(`The address of ZooKeeper must be host:port, not '${text}'.`);
}

/** Finds out what is at an address. Every ZooKeeper responds to `srvr`. Never rejects. */
export function probe(address: Address): Promise<ProbeResult> {
  return exchange(address, 'srvr', QUICK_RESPONSE_TIMEOUT_MS).then(classifyResponse, classifyError);
}

function classifyResponse(response: string): ProbeResult {
  if (response.startsWith(VERSION_LINE)) return 'substitute';
  // Docker's proxy accepts connections to a published port before anything listens there.
  return response === '' ? 'silent' : 'zookeeper';
}

function classifyError({ syscall, code }: NodeJS.ErrnoException): ProbeResult {
  // A timeout has no code. Unlike a refused connection, it does not show that the host exists.
  return syscall === 'getaddrinfo' || code === undefined ? 'missing' : 'silent';
}

/**
 * Sends a request, over TLS if there is a secret. Resolves with undefined if no substitute
 * responds. Rejects with an OperatorError if the request is too large or is refused. The response
 * is not validated, because callers trust the substitute, which also runs their controller.
 */
export async function sendRequest<Kind extends keyof Exchanges>(
  address: Address,
  kind: Kind,
  body: Exchanges[Kind]['request'],
  secret: string | undefined,
): Promise<Exchanges[Kind]['response'] | undefined> {
  const line = `${JSON.stringify({ ...body, kind })}\n`;
  if (kind !== 'sync' && Buffer.byteLength(line) > MAX_REQUEST_BYTES) {
    throw new OperatorError(
      `The request to ${address.host} exceeds ${MAX_REQUEST_BYTES} bytes: use fewer users.`,
    );
  }

  const waitsForController = kind === 'join' || kind === 'passwords';
  const timeoutMs = waitsForController ? SLOW_RESPONSE_TIMEOUT_MS : QUICK_RESPONSE_TIMEOUT_MS;
  const response: Reply<Kind> | undefined = await exchange(address, line, timeoutMs, secret)
    .then((text) => JSON.parse(text))
    .catch(toErrorResponse);
  if (response?.error === undefined) return response;
  throw new OperatorError(
    `The ZooKeeper service at ${address.host} rejected the request: ${response.error}`,
  );
}

/** A failed TLS handshake is a refusal. Any other failure counts as no response. */
function toErrorResponse({ code }: NodeJS.ErrnoException): { error: string } | undefined {
  const isTlsFailure = code === 'EPROTO' || code?.startsWith('ERR_SSL_');
  if (!isTlsFailure) return undefined;
  return { error: `The service's secret is missing or different. ${SET_SECRET_HINT}` };
}

/**
 * Sends `text` and resolves with all that the server sends. Rejects if that takes too long, or if
 * the server does not know `secret`.
 */
export function exchange(
  address: Address,
  text: string,
  timeoutMs: number,
  secret?: string,
): Promise<string> {
  return new Promise((resolve, reject) => {
    let response = '';
    let receivedBytes = 0;
    const socket = openSocket(address, secret).setEncoding('utf8');
    const timer = setTimeout(() => socket.destroy(new Error('no response')), timeoutMs);
    socket.on('data', (chunk) => {
      response += chunk;
      receivedBytes += Buffer.byteLength(chunk);
      if (receivedBytes > MAX_MESSAGE_BYTES) {
        socket.destroy(new Error('the response is too long'));
      }
    });
    socket.on('error', reject);
    socket.on('end', () => resolve(response));
    socket.on('close', () => clearTimeout(timer));
    socket.write(text);
  });
}

function openSocket({ host, port }: Address, secret: string | undefined): Socket {
  const options = { host, port, lookup: sharedLookup };
  if (secret === undefined) return connect(options);

  // Most containers have no secret, and start faster without this module.
  const tls: typeof import('node:tls') = require('node:tls');
  return tls.connect({
    ...options,
    ...TLS_WITH_SECRET,
    pskCallback: () => ({ identity: 'ottla', psk: deriveKey('TLS', secret) }),
    // There is no certificate. The key identifies the server.
    checkServerIdentity: () => undefined,
  });
}

/**
 * The protocol between brokers, tools and the substitutes for ZooKeeper. A connection carries one
 * line of JSON in each direction. Only ottla understands it, so `probe` comes first.
 */
import { connect, type Socket } from 'node:net';
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import type { GeneratedCertificate } from '../../../platform/crypto/generate-certificate';
import { sharedLookup } from '../../../platform/network/host-names';
import type { Address, SecurityProtocol } from '../../../settings/listeners';
import type { NewPassword } from '../../../tools/admin/users';
import { keyFor, SET_SECRET, TLS_WITH_SECRET } from './secret';

const CLIENT_PORT = 2181;
/** The node id of a controller is this plus the id of its server. No broker has such an id. */
export const CONTROLLER_IDS = 1_000_000_000;
export const ANNOUNCE_INTERVAL_MS = 2_000;
/** The limit for responses, and for requests between servers. */
export const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The limit for requests from brokers and tools. */
export const MAX_REQUEST_BYTES = 32 * 1024;
/** The first line of the response to `srvr`. */
export const VERSION_LINE = 'Zookeeper version: ottla, a KRaft controller in place of ZooKeeper';

/** How long a broker waits for a substitute before it runs standalone, in milliseconds. */
export const WAIT_TIMEOUTS = {
  /** The name does not resolve: the service is gone, or its container has not started yet. */
  missing: 1_500,
  /** The container exists, but does not respond yet. */
  silent: 5_000,
  /** The settings of this broker work only with other brokers. */
  needsOthers: 30_000,
  /** The substitute of a running broker has disappeared. */
  lost: 10_000,
};

const PROBE_TIMEOUT_MS = 2_000;
const RESPONSE_TIMEOUT_MS = 20_000;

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
  /** The address of each broker that has ever joined, by its id. */
  readonly brokers: Readonly<Record<string, string>>;
}

export interface Join {
  readonly chroot: string;
  /** Missing if the broker needs a generated id. */
  readonly brokerId?: number | undefined;
  /** The cluster to which the broker's data belongs. Missing if it has no data. */
  readonly clusterId?: string | undefined;
  /** Identifies this broker, and stays the same in a new container if possible. */
  readonly address: string;
  readonly settings: Cluster['settings'];
}

export interface Admission {
  readonly clusterId: string;
  readonly brokerId: number;
  readonly isOnlyBroker: boolean;
  /** The password with which nodes connect to the controllers. */
  readonly password: string;
  /** The CA that signed the controllers' certificate. Missing if they have no TLS. */
  readonly authority?: string | undefined;
  /** The host of the responding server is its IP address. */
  readonly controllers: readonly (Address & { readonly id: number; readonly isSelf: boolean })[];
}

export type JoinResponse =
  | { readonly kind: 'admitted'; readonly admission: Admission }
  | { readonly kind: 'unknown-cluster' }
  | { readonly kind: 'wait'; readonly reason: string };

export interface RunningBroker {
  readonly id: number;
  readonly address: string;
  /** The broker runs standalone, as its own controller. */
  readonly isAlone: boolean;
  /** The listener for other brokers comes first. The substitute fills in empty hosts. */
  readonly listeners: readonly (Address & { readonly protocol: SecurityProtocol })[];
}

export interface Listing {
  /** Null if the chroot has no cluster. Missing while other servers could still know one. */
  readonly clusterId?: string | null | undefined;
  readonly brokers: readonly RunningBroker[];
}

export type PendingPassword = NewPassword & { readonly user: string };

interface Exchanges {
  join: [Join, JoinResponse];
  /** A broker announces itself by repeating this request. */
  list: [{ readonly chroot: string; readonly self?: RunningBroker }, Listing];
  passwords: [{ readonly chroot: string; readonly passwords: readonly PendingPassword[] }, object];
  /** Only between the servers of an ensemble. */
  sync: [{ readonly clusters: readonly Cluster[] }, { readonly clusters: readonly Cluster[] }];
}
export type Request = {
  [Kind in keyof Exchanges]: Exchanges[Kind][0] & { readonly kind: Kind };
}[keyof Exchanges];

/** Parses `zookeeper.connect`: `host:port,host:port/chroot`. Throws OperatorError. */
export function parseConnect(text: string): { servers: Address[]; chroot: string } {
  // People also write a scheme, or the path after each server.
  const items = splitList(text).map((item) => item.replace(/^\w+:\/\//, ''));
  const servers = items.map((item) => {
    const [, ipv6, host = ipv6, port = CLIENT_PORT] =
      /^(?:\[(.+)\]|([^:/]+))(?::(\d+))?(?:\/.*)?$/.exec(item) ?? [];
    if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) };
    throw new OperatorError(`The address of ZooKeeper must be host:port, not '${item}'.`);
  });
  return { servers, chroot: /\/.*[^/]/.exec(items.at(-1) ?? '')?.[0] ?? '' };
}

function open({ host, port }: Address, secret: string | undefined): Socket {
  const options = { host, port, lookup: sharedLookup };
  if (secret === undefined) return connect(options);
  const tls: typeof import('node:tls') = require('node:tls');
  return tls.connect({
    ...options,
    ...TLS_WITH_SECRET,
    pskCallback: () => ({ identity: 'ottla', psk: keyFor('TLS', secret) }),
    // There is no certificate. The key identifies the server.
    checkServerIdentity: () => undefined,
  });
}

/**
 * Sends `text` and resolves with all that the server sends. Rejects if that takes too long, or if
 * the server does not know `secret`.
 */
export function exchange(address: Address, text: string, timeoutMs: number, secret?: string) {
  return new Promise<string>((resolve, reject) => {
    let response = '';
    const socket = open(address, secret).setEncoding('utf8');
    const timer = setTimeout(() => socket.destroy(new Error('no response')), timeoutMs);
    socket.on('data', (part) => {
      response += part;
      if (response.length > MAX_MESSAGE_BYTES)
        socket.destroy(new Error('the response is too long'));
    });
    socket.on('error', reject).on('end', () => resolve(response));
    socket.on('close', () => clearTimeout(timer)).write(text);
  });
}

/** `silent`: the host exists, but nothing responds. `missing`: its name does not resolve. */
export type ProbeResult = 'substitute' | 'zookeeper' | 'silent' | 'missing';

/** Finds out what is at an address. Every ZooKeeper responds to `srvr`. Never rejects. */
export const probe = (address: Address): Promise<ProbeResult> =>
  exchange(address, 'srvr', PROBE_TIMEOUT_MS).then(
    (response) => {
      if (response.startsWith(VERSION_LINE)) return 'substitute';
      // Docker's proxy accepts connections to a published port before anything listens there.
      return response === '' ? 'silent' : 'zookeeper';
    },
    (error: NodeJS.ErrnoException) =>
      error.syscall === 'getaddrinfo' || error.code === undefined ? 'missing' : 'silent',
  );

/** Undefined if no substitute responds. An error response becomes an OperatorError. */
export async function sendRequest<Kind extends keyof Exchanges>(
  address: Address,
  kind: Kind,
  body: Exchanges[Kind][0],
  secret: string | undefined,
): Promise<Exchanges[Kind][1] | undefined> {
  const timeoutMs =
    kind === 'join' || kind === 'passwords' ? RESPONSE_TIMEOUT_MS : PROBE_TIMEOUT_MS;
  const line = `${JSON.stringify({ ...body, kind })}\n`;
  if (kind !== 'sync' && Buffer.byteLength(line) > MAX_REQUEST_BYTES) {
    throw new OperatorError(
      `The request to ${address.host} exceeds ${MAX_REQUEST_BYTES} bytes: use fewer users.`,
    );
  }
  const response = await exchange(address, line, timeoutMs, secret)
    .then((text) => JSON.parse(text))
    .catch(({ code = '' }: NodeJS.ErrnoException) =>
      /^(ERR_SSL_|EPROTO$)/.test(code)
        ? { error: `The service's secret is missing or different. ${SET_SECRET}` }
        : undefined,
    );
  if (response?.error === undefined) return response;
  throw new OperatorError(
    `The ZooKeeper service at ${address.host} rejected the request: ${response.error}`,
  );
}

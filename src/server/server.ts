/**
 * The listeners of a node and their connections. Accepts connections, limits their number, closes
 * idle ones, and closes all of them when the node stops.
 */
import type { MonotonicMs } from '../base/times';
import type {
  Clock,
  Link,
  ListeningSocket,
  Logger,
  Network,
  Platform,
  Timer,
} from '../platform/platform';
import type { ApiListener } from '../protocol/api';
import { BufferPool } from '../protocol/buffer-pool';
import { SharedBuffer } from '../protocol/frame-assembler';
import type { Authorizer } from '../security/authorizer/authorizer';
import type { SaslListener } from '../security/sasl/sasl-listener';
import type { ListenerTls } from '../security/tls/listener-tls';
import type { SecurityProtocol } from '../settings/listeners';
import type { ClientAddresses } from './client-addresses';
import type { ClientObserver } from './client-observer';
import { Connection, type ConnectionDependencies } from './connection/connection';
import { RequestMemoryPool } from './connection/memory-pool';
import { ResponseBatch } from './connection/response-batch';
import { SaslAuthenticator } from './connection/sasl-authenticator';
import type { Counters } from './counters';
import { Dispatcher, type RequestInterceptor } from './dispatch';
import type { ConnectionQuotas, NewConnection } from './quotas/connection-quotas';
import type { Registry } from './registry';
import type { Services } from './services';
import { Session } from './session';

/** Closes a connection if the rest of a request does not arrive within this time. */
const INCOMPLETE_REQUEST_TIMEOUT_MS = 30_000;
/** Closes a connection if its TLS handshake takes longer. */
const HANDSHAKE_TIMEOUT_MS = 30_000;
/** If there are more unfinished handshakes than this, they have less time. */
const MAX_HANDSHAKES = 1_000;
const HANDSHAKE_TIMEOUT_OF_MANY_MS = 5_000;
/** How long a client that was rejected can take to close its side of the connection. */
const CLOSING_TIMEOUT_MS = 1_000;
/** Memory for responses that clients have not read, divided among all connections. */
const RESPONSE_BYTES = 64 * 1024 * 1024;
const MAX_RESPONSE_BYTES_PER_CONNECTION = 1024 * 1024;
const MIN_RESPONSE_BYTES_PER_CONNECTION = 16 * 1024;
/** One response can exceed a connection's share. This limits the total for stalled clients. */
const MAX_UNREAD_BYTES = 128 * 1024 * 1024;
const UNREAD_TIMEOUT_MS = 2_000;
const IDLE_CHECK_INTERVAL_MS = 1_000;

export interface ServerLimits {
  /** `socket.request.max.bytes` */
  readonly maxFrameBytes: number;
  /** `queued.max.request.bytes` */
  readonly maxQueuedBytes: number;
  /** `connections.max.idle.ms`; Infinity if idle connections stay open. */
  readonly maxIdleMs: number;
  /** `ottla.zero.copy.min.bytes`; undefined if all bytes are copied. */
  readonly minZeroCopyBytes?: number | undefined;
}

export interface ServerOptions extends Pick<Platform, 'getDefaultUser'> {
  readonly clock: Clock;
  readonly network: Network;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly limits: ServerLimits;
  /** Undefined if the number of connections is not limited. */
  readonly connectionQuotas?: ConnectionQuotas;
  /** Undefined if everyone may do everything. */
  readonly authorizer?: Authorizer | undefined;
  /** Undefined if responses are neither counted nor reported to the observer. */
  readonly counters?: Counters;
  readonly observer?: ClientObserver | undefined;
  /** Undefined if all clients get the registered address, and nobody checks that it works. */
  readonly addresses?: ClientAddresses;
  /** Set only if the broker runs with test helpers. */
  readonly interceptor?: RequestInterceptor | undefined;
}

export interface ListenerOptions {
  /** For example `PLAINTEXT`. */
  readonly name: string;
  readonly type: ApiListener;
  readonly protocol: SecurityProtocol;
  readonly host: string;
  /** 0 = any free port. */
  readonly port: number;
  /** For SSL and SASL_SSL. */
  readonly tls?: Pick<ListenerTls, 'server' | 'principalOf'> | undefined;
  /** Clients must authenticate with SASL. */
  readonly sasl?: SaslListener | undefined;
}

export class Server {
  readonly #connections = new Set<Connection>();
  /** With the names of their listeners. */
  readonly #sockets = new Map<ListeningSocket, string>();
  readonly #dependencies: ConnectionDependencies;
  readonly #dispatcher: Dispatcher;
  /** Connections that were accepted before `start`. */
  #waiting: Link[] | undefined = [];
  readonly #requestMemory: RequestMemoryPool;
  #maxResponseBytes = MAX_RESPONSE_BYTES_PER_CONNECTION;
  #nextConnectionId = 1;
  #idleCheck: Timer | undefined;
  #allClosed: Promise<void> | undefined;
  #onAllClosed: (() => void) | undefined;
  #isClosed = false;

  constructor(private readonly options: ServerOptions) {
    const { clock, logger, registry, limits } = options;
    this.#requestMemory = new RequestMemoryPool(clock, limits.maxQueuedBytes, limits.maxFrameBytes);
    this.#dispatcher = new Dispatcher(
      registry,
      options.interceptor,
      options.addresses,
      options.counters,
      options.observer,
    );
    this.#dependencies = {
      clock,
      logger,
      network: options.network,
      dispatcher: this.#dispatcher,
      readBuffer: new SharedBuffer(),
      requestBuffers: new BufferPool(),
      requestMemory: this.#requestMemory,
      responseBatch: new ResponseBatch(clock),
      responseBuffers: new BufferPool(),
      minZeroCopyBytes: limits.minZeroCopyBytes ?? Number.POSITIVE_INFINITY,
      maxRequestBytes: limits.maxFrameBytes,
      maxResponseBytes: () => this.#maxResponseBytes,
      onClosed: (connection) => this.#remove(connection),
    };
  }

  get connections(): ReadonlySet<Connection> {
    return this.#connections;
  }

  /** The bytes of responses that are in memory. It visits all connections. */
  get unsentBytes(): number {
    let bytes = 0;
    for (const connection of this.#connections) bytes += connection.unsentBytes;
    return bytes;
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Rejects with the system's error (`EADDRINUSE`, …), or if the server is closed meanwhile. */
  async listen(listener: ListenerOptions): Promise<ListeningSocket> {
    const { host, port, tls } = listener;
    const address = { host, port, tls: tls && (() => tls.server) };
    const socket = await this.options.network.listen(address, (link) => {
      return this.#accept(listener, link);
    });
    this.#sockets.set(socket, listener.name);
    if (this.#isClosed) {
      await this.stopAccepting();
      throw new Error('the server was closed before it listened');
    }
    return socket;
  }

  /**
   * Starts to handle requests. The listeners can be opened before, so that their ports are known.
   * Their connections wait until now.
   */
  start(services: Services): void {
    this.#dispatcher.services = services;
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const link of waiting) link.resume();
  }

  /** Closes the listeners. Open connections stay. */
  async stopAccepting(): Promise<void> {
    await this.#closeSockets(() => true);
  }

  /** Closes one listener and its connections. */
  async closeListener(name: string): Promise<void> {
    await this.#closeSockets((listener) => listener === name);
    for (const connection of this.#connections) {
      if (connection.session.listener === name) connection.destroy();
    }
  }

  #closeSockets(isClosing: (listener: string) => boolean): Promise<unknown> {
    const closing = [...this.#sockets].filter(([, listener]) => isClosing(listener));
    for (const [socket] of closing) this.#sockets.delete(socket);
    return Promise.all(closing.map(([socket]) => socket.close()));
  }

  /** Closes the listeners and all connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const stopped = this.stopAccepting();
    // A node that fails while it stops calls this twice.
    this.#allClosed ??= new Promise<void>((resolve) => {
      this.#onAllClosed = resolve;
    });
    if (this.#connections.size === 0) this.#onAllClosed?.();
    for (const connection of this.#connections) connection.destroy();
    this.#idleCheck?.cancel();
    await Promise.all([stopped, this.#allClosed]);
  }

  #accept(listener: ListenerOptions, link: Link): Connection {
    const { name, type, protocol, tls, sasl } = listener;
    const clientHost = link.remoteAddress;
    const local = { host: link.localAddress, port: link.localPort };
    const addresses = type === 'broker' ? this.options.addresses : undefined;
    const session = new Session({
      connectionId: this.#nextConnectionId,
      listener: name,
      listenerType: type,
      securityProtocol: protocol,
      clientHost,
      clientPort: link.remotePort,
      local,
      ownAddress: addresses?.ownAddress(listener, clientHost, local),
      authorizer: this.options.authorizer,
      observer: this.options.observer,
    });
    this.#nextConnectionId += 1;
    const defaultUser = this.options.getDefaultUser?.(name);
    if (defaultUser !== undefined) session.principal = { type: 'User', name: defaultUser };
    if (sasl !== undefined) {
      const { clock, logger } = this.options;
      session.authenticator = new SaslAuthenticator({ clock, logger, listener: sasl });
    }
    const connection = new Connection(this.#dependencies, link, session, tls);
    this.#connections.add(connection);
    this.options.observer?.onOpened(session);
    this.#updateMaxResponseBytes();
    this.#admit(connection, link);
    this.#idleCheck ??= this.#scheduleIdleCheck();
    return connection;
  }

  /** Reads nothing from the connection before the server has started and has room for it. */
  #admit(connection: Connection, link: Link): void {
    const { connectionQuotas, logger } = this.options;
    const { listener, clientHost } = connection.session;
    link.pause();
    const admit = (): void => {
      if (this.#waiting === undefined) link.resume();
      else this.#waiting.push(link);
    };
    if (connectionQuotas === undefined) {
      admit();
      return;
    }
    const close = (reason: string): void => connection.closeWithReason(reason);
    const added: NewConnection = { listener, address: clientHost, admit, close };
    const setting = connectionQuotas.add(added);
    connection.onClosed(() => connectionQuotas.remove(added));
    if (setting === undefined) return;
    logger.recurring('warn', 'connections wait', { listener, setting, clientHost }, setting);
  }

  #remove(connection: Connection): void {
    if (!this.#connections.delete(connection)) return;
    this.options.observer?.onClosed(connection.session);
    this.#updateMaxResponseBytes();
    if (this.#connections.size === 0) this.#onAllClosed?.();
  }

  #updateMaxResponseBytes(): void {
    const share = Math.floor(RESPONSE_BYTES / this.#connections.size);
    this.#maxResponseBytes = Math.min(
      Math.max(share, MIN_RESPONSE_BYTES_PER_CONNECTION),
      MAX_RESPONSE_BYTES_PER_CONNECTION,
    );
  }

  #scheduleIdleCheck(): Timer {
    return this.options.clock.setTimer(IDLE_CHECK_INTERVAL_MS, () => {
      this.#idleCheck = undefined;
      if (this.#connections.size === 0) return;
      const nowMs = this.options.clock.monotonicMs();
      const handshakes: Connection[] = [];
      for (const connection of this.#connections) {
        if (connection.isHandshaking) handshakes.push(connection);
        else this.#closeIfIdle(connection, nowMs);
      }
      closeSlowHandshakes(handshakes, nowMs);
      closeNonReaders(this.#connections, nowMs);
      this.#requestMemory.closeStalled();
      this.#idleCheck = this.#scheduleIdleCheck();
    });
  }

  #closeIfIdle(connection: Connection, nowMs: MonotonicMs): void {
    const idleMs = nowMs - connection.lastActiveMs;
    if (connection.isClosing && idleMs >= CLOSING_TIMEOUT_MS) {
      connection.destroy();
    } else if (connection.session.authenticator?.isOverdue(nowMs) === true) {
      const fix = 'configure SASL in the client';
      connection.closeWithReason('the client did not authenticate in time', { fix });
    } else if (connection.isRequestIncomplete && idleMs >= INCOMPLETE_REQUEST_TIMEOUT_MS) {
      connection.closeWithReason('the rest of a request did not arrive', { idleMs });
    } else if (!connection.hasRequestsInFlight && idleMs >= this.options.limits.maxIdleMs) {
      connection.destroy();
    }
  }
}

/** Closes those with the largest responses first. */
function closeNonReaders(connections: Iterable<Connection>, nowMs: MonotonicMs): void {
  const stalled: { readonly connection: Connection; readonly bytes: number }[] = [];
  for (const connection of connections) {
    const bytes = nowMs - connection.lastActiveMs >= UNREAD_TIMEOUT_MS ? connection.unsentBytes : 0;
    if (bytes > 0) stalled.push({ connection, bytes });
  }
  let keptBytes = 0;
  for (const { connection, bytes } of stalled.sort((one, other) => one.bytes - other.bytes)) {
    keptBytes += bytes;
    if (keptBytes <= MAX_UNREAD_BYTES) continue;
    const fields = { bytes, fix: 'find out why the client is stuck' };
    connection.closeWithReason('memory is low, and the client does not read responses', fields);
  }
}

function closeSlowHandshakes(handshakes: readonly Connection[], nowMs: MonotonicMs): void {
  const areMany = handshakes.length > MAX_HANDSHAKES;
  const timeoutMs = areMany ? HANDSHAKE_TIMEOUT_OF_MANY_MS : HANDSHAKE_TIMEOUT_MS;
  for (const connection of handshakes) {
    const idleMs = nowMs - connection.lastActiveMs;
    if (idleMs < timeoutMs) continue;
    connection.closeWithReason('the client did not finish the TLS handshake', { idleMs });
  }
}

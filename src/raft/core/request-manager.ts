/** Tracks the requests to other nodes: at most one at a time for each, with timeout and backoff. */
import type { NodeId } from '../../base/ids';
import { after, type MonotonicMs, monotonicMs } from '../../base/times';
import type { Destination } from './voter-set';

export const NEVER = monotonicMs(Number.POSITIVE_INFINITY);

/** Distinguishes the response to the last request of a node from late responses. */
export type RequestId = number;

type Connection =
  | { readonly kind: 'waiting'; readonly requestId: RequestId; readonly timesOutAtMs: MonotonicMs }
  | { readonly kind: 'backing-off'; readonly untilMs: MonotonicMs };

export interface RequestManagerSettings {
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  /** Where to look for the leader while none is known. */
  readonly bootstrapServers: readonly Destination[];
  /** An integer from 0 to bound - 1. */
  readonly below: (bound: number) => number;
}

export class RequestManager {
  readonly #settings: RequestManagerSettings;
  readonly #connections = new Map<NodeId, Connection>();
  #lastRequestId = 0;

  constructor(settings: RequestManagerSettings) {
    this.#settings = settings;
  }

  /** Whether a request may go to that node now. */
  isReady(id: NodeId, nowMs: MonotonicMs): boolean {
    return this.#current(id, nowMs) === undefined;
  }

  isBackingOff(id: NodeId, nowMs: MonotonicMs): boolean {
    return this.#current(id, nowMs)?.kind === 'backing-off';
  }

  /** The node did not respond in time to its last request. */
  hasTimedOut(id: NodeId, nowMs: MonotonicMs): boolean {
    const connection = this.#connections.get(id);
    return connection?.kind === 'waiting' && nowMs >= connection.timesOutAtMs;
  }

  /** When the next request to that node may be sent at the latest; now if it is ready. */
  readyAtMs(id: NodeId, nowMs: MonotonicMs): MonotonicMs {
    const connection = this.#current(id, nowMs);
    if (connection === undefined) return nowMs;
    return connection.kind === 'waiting' ? connection.timesOutAtMs : connection.untilMs;
  }

  /** Records a request that is about to be sent. */
  sent(id: NodeId, nowMs: MonotonicMs): RequestId {
    this.#lastRequestId++;
    const timesOutAtMs = after(nowMs, this.#settings.requestTimeoutMs);
    this.#connections.set(id, { kind: 'waiting', requestId: this.#lastRequestId, timesOutAtMs });
    return this.#lastRequestId;
  }

  /**
   * Whether this response may be handled. A late one may not: the core has moved on and may have
   * sent another request since.
   */
  isExpected(id: NodeId, requestId: RequestId, nowMs: MonotonicMs): boolean {
    const connection = this.#current(id, nowMs);
    return connection?.kind === 'waiting' && connection.requestId === requestId;
  }

  /** The response was handled. If it was not useful, the next request waits for the backoff. */
  completed(id: NodeId, requestId: RequestId, wasUseful: boolean, nowMs: MonotonicMs): void {
    if (!this.isExpected(id, requestId, nowMs)) return;
    if (wasUseful) this.#connections.delete(id);
    else {
      const untilMs = after(nowMs, this.#settings.retryBackoffMs);
      this.#connections.set(id, { kind: 'backing-off', untilMs });
    }
  }

  reset(id: NodeId): void {
    this.#connections.delete(id);
  }

  /** From now on, responses to earlier requests are ignored. */
  resetAll(): void {
    this.#connections.clear();
  }

  /** Only one Fetch may be in flight; two could append the same records twice. */
  hasAnyWaiting(nowMs: MonotonicMs): boolean {
    return this.#firstWaiting(nowMs) !== undefined;
  }

  /** A random bootstrap server that can be sent a Fetch now, if there is one. */
  readyBootstrapServer(nowMs: MonotonicMs): Destination | undefined {
    const servers = this.#settings.bootstrapServers;
    if (servers.length === 0 || this.hasAnyWaiting(nowMs)) return undefined;
    const first = this.#settings.below(servers.length);
    for (let i = 0; i < servers.length; i++) {
      const server = servers[(first + i) % servers.length] as Destination;
      if (this.isReady(server.id, nowMs)) return server;
    }
    return undefined;
  }

  bootstrapServer(id: NodeId): Destination | undefined {
    return this.#settings.bootstrapServers.find((server) => server.id === id);
  }

  /** When to call `readyBootstrapServer` again. */
  bootstrapAtMs(nowMs: MonotonicMs): MonotonicMs {
    const waiting = this.#firstWaiting(nowMs);
    if (waiting !== undefined) return waiting;
    let earliest = after(nowMs, this.#settings.retryBackoffMs);
    for (const id of this.#connections.keys()) {
      const readyAtMs = this.readyAtMs(id, nowMs);
      if (readyAtMs > nowMs && readyAtMs < earliest) earliest = readyAtMs;
    }
    return earliest;
  }

  #firstWaiting(nowMs: MonotonicMs): MonotonicMs | undefined {
    for (const id of this.#connections.keys()) {
      const connection = this.#current(id, nowMs);
      if (connection?.kind === 'waiting') return connection.timesOutAtMs;
    }
    return undefined;
  }

  #current(id: NodeId, nowMs: MonotonicMs): Connection | undefined {
    const connection = this.#connections.get(id);
    if (connection === undefined) return undefined;
    const endsAtMs = connection.kind === 'waiting' ? connection.timesOutAtMs : connection.untilMs;
    return nowMs >= endsAtMs ? undefined : connection;
  }
}

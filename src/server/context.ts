/** The context that a handler gets with each request. */
import type { MonotonicMs } from '../base/times';
import type { Stopwatch } from './quotas/stopwatch';
import type { Session } from './session';

export interface RequestContext {
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  /** When the last byte of the request arrived. */
  readonly receivedAtMs: MonotonicMs;
  readonly session: Session;
  /** Header and body as they arrived, if the handler `needsRequestBytes`. */
  readonly requestBytes: Uint8Array | undefined;
  /** How long the broker works on the request. Undefined while no client has a quota. */
  readonly stopwatch: Stopwatch | undefined;
  /**
   * Starts the connection's next request before this one has its response. Otherwise the next
   * request waits. Responses are always sent in the order of the requests.
   */
  allowNextRequest(): void;
  /** Closes the connection after the response to this request. No further request is handled. */
  closeAfterResponse(): void;
  /**
   * Calls `callback` when the connection closes, or immediately if it is closed. Returns a function
   * that removes the callback.
   */
  onClosed(callback: () => void): () => void;
}

/**
 * How a node reports what its clients do. Whoever starts the node passes in an implementation
 * (`tools/observer/`). Most methods run on the request path, so they must be cheap and never throw.
 */
import type { MonotonicMs } from '../base/times';
import type { AnyApi } from '../protocol/api';
import type { RequestContext } from './context';
import type { FirstError } from './response-errors';
import type { Session, SessionObserver } from './session';

export interface ObservedRequest {
  readonly session: Session;
  readonly clientId: string | null;
  readonly handler: { readonly api: AnyApi };
  readonly apiVersion: number;
  readonly body: unknown;
  readonly sizeInBytes: number;
  readonly receivedAtMs: MonotonicMs;
}

/** `SessionObserver` adds the ACL denials and rejected connections that a session reports. */
export interface ClientObserver extends SessionObserver {
  onOpened(session: Session): void;
  onClosed(session: Session): void;
  /** Called before the handler runs. */
  onRequest(request: ObservedRequest): void;
  /**
   * `result` is what the handler returned, and `sent` is the response after quotas were applied.
   * Both are undefined for a request without a response. Not called for requests of consoles.
   */
  onResponse(
    request: ObservedRequest,
    result: unknown,
    sent: unknown,
    sentBytes: number,
    error: FirstError | undefined,
    nowMs: MonotonicMs,
  ): void;

  // Handlers report what the response does not show.
  onAppended(context: RequestContext, topic: string, batch: Buffer): void;
  onInvalidBatch(session: Session, errorCode: number, reason: string): void;
  /** A Produce request with `acks=0` failed, so the client gets no response. */
  onUnacknowledgedFailure(session: Session, topic: string, errorCode: number): void;
  /** A Metadata request has created these topics. */
  onAutoCreation(session: Session, topics: readonly string[]): void;

  /**
   * Handles the `inspection` field of a DescribeCluster request, and resolves with that of the
   * response. Must check the ACLs of the session. Rejects with an ApiError.
   */
  inspect(query: Uint8Array, session: Session): Promise<Uint8Array | null>;
}

/** A request from the time it was read until its response is queued for sending. */
import type { MonotonicMs } from '../../base/times';
import type { Part } from '../../protocol/schema';
import type { RequestContext } from '../context';
import type { AnyHandler } from '../handler';
import type { Stopwatch } from '../quotas/stopwatch';
import type { Session } from '../session';

/** The connection on which a request arrived. */
export interface RequestConnection {
  readonly session: Session;
  onClosed(callback: () => void): () => void;
  allowNextRequest(request: InFlightRequest): void;
  throttle(throttleTimeMs: number): void;
  closeAfterResponses(): void;
  destroy(how?: 'reset'): void;
}

export class InFlightRequest implements RequestContext {
  requestBytes: Uint8Array | undefined;
  stopwatch: Stopwatch | undefined;
  sizeInBytes = 0;
  /** What the handler returned: a response, a promise, or undefined. */
  result: unknown;
  /** See `encodeIfLarge`. */
  largeResponse: unknown;
  /** The encoded response, while it waits for the responses to earlier requests. */
  responseParts: readonly Part[] | undefined;
  /** The connection's next request waits for this one. */
  blocksConnection = true;

  constructor(
    private readonly connection: RequestConnection,
    readonly handler: AnyHandler,
    readonly body: unknown,
    readonly apiVersion: number,
    readonly correlationId: number,
    readonly clientId: string | null,
    readonly receivedAtMs: MonotonicMs,
  ) {}

  get session(): Session {
    return this.connection.session;
  }

  allowNextRequest(): void {
    if (!this.blocksConnection) return;
    this.blocksConnection = false;
    this.connection.allowNextRequest(this);
  }

  throttle(throttleTimeMs: number): void {
    this.connection.throttle(throttleTimeMs);
  }

  resetConnection(): void {
    this.connection.destroy('reset');
  }

  closeAfterResponse(): void {
    this.connection.closeAfterResponses();
  }

  onClosed(callback: () => void): () => void {
    return this.connection.onClosed(callback);
  }
}

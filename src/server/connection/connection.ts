/**
 * One client connection. It handles its requests one after another and sends the responses in the
 * same order. Every buffer has a limit; when one is full, the connection stops reading its socket.
 */

import type { MonotonicMs } from '../../base/times';
import { isPromise } from '../../base/when-ready';
import type {
  Clock,
  Link,
  LinkOwner,
  LogFields,
  Logger,
  Network,
  Timer,
} from '../../platform/platform';
import { crash } from '../../platform/process/crash';
import type { BufferPool } from '../../protocol/buffer-pool';
import { MalformedFrameError } from '../../protocol/errors';
import { FrameAssembler, type SharedBuffer } from '../../protocol/frame-assembler';
import type { RejectionKind } from '../../protocol/rejections';
import { handshakeFailure, tlsMisuse } from '../../security/tls/handshake-failure';
import type { ListenerTls } from '../../security/tls/listener-tls';
import { CloseConnection } from '../close-connection';
import type { Dispatcher } from '../dispatch';
import type { Session } from '../session';
import type { InFlightRequest, RequestConnection } from './in-flight-request';
import type { RequestMemoryPool } from './memory-pool';
import { detectProtocol } from './protocol-detection';
import type { BatchedConnection, ResponseBatch } from './response-batch';
import { SendQueue, type SendQueueOptions } from './send-queue';

/** Requests of one connection that may wait for their responses at the same time. */
const MAX_IN_FLIGHT = 1000;
/**
 * A connection handles up to 64 requests, or for 10 ms, before other connections get a turn. It
 * counts from the last time that it yielded, because one turn can bring many reads and promises.
 */
const MAX_REQUESTS_PER_TURN = 64;
const MAX_TURN_MS = 10;

/** What all connections of a server share. */
export interface ConnectionDependencies extends SendQueueOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Pick<Network, 'isAccepting'>;
  readonly dispatcher: Dispatcher;
  readonly readBuffer: SharedBuffer;
  /** For requests that are incomplete or have to wait. */
  readonly requestBuffers: BufferPool;
  readonly requestMemory: RequestMemoryPool;
  readonly responseBatch: ResponseBatch;
  /** `socket.request.max.bytes`. */
  readonly maxRequestBytes: number;
  /** A connection with more response bytes than this handles no requests until it has sent some. */
  maxResponseBytes(): number;
  onClosed(connection: Connection): void;
}

export class Connection implements LinkOwner, RequestConnection, BatchedConnection {
  readonly #frames: FrameAssembler;
  readonly #sendQueue: SendQueue;
  /** Requests whose responses are not in the send queue yet, oldest first. */
  #inFlight: InFlightRequest[] = [];
  /** The request that the next one has to wait for. */
  #blockingRequest: InFlightRequest | undefined;
  /** Size of the responses in `#inFlight`. */
  #waitingResponseBytes = 0;
  #lastActiveMs: MonotonicMs;
  #requestsThisTurn = 0;
  #msThisTurn = 0;
  /** The time up to which `#msThisTurn` has counted. */
  #countedUntilMs = 0;
  #isTurnOver = false;
  #isNextTurnScheduled = false;
  #isFlushScheduled = false;
  /** Set while the client has to wait because of a quota. */
  #throttleTimer: Timer | undefined;
  #hasClientEnded = false;
  /** The connection closes after the responses to the requests in flight. */
  #isClosing = false;
  #isClosed = false;
  #hasReceived = false;
  #hasHandledRequest = false;
  /** Whether the TLS handshake has not finished. */
  #isHandshaking: boolean;
  readonly #closeCallbacks = new Set<() => void>();

  constructor(
    private readonly dependencies: ConnectionDependencies,
    private readonly link: Link,
    readonly session: Session,
    private readonly tls?: Pick<ListenerTls, 'principalOf'>,
  ) {
    this.#isHandshaking = tls !== undefined;
    const { readBuffer, requestBuffers, maxRequestBytes, clock } = dependencies;
    this.#frames = new FrameAssembler(
      { shared: readBuffer, buffers: requestBuffers, maxFrameBytes: maxRequestBytes },
      this,
    );
    this.#sendQueue = new SendQueue(link, dependencies, (error) => this.#onSent(error));
    this.#lastActiveMs = clock.monotonicMs();
  }

  /** When the connection last received or sent something. */
  get lastActiveMs(): MonotonicMs {
    return this.#lastActiveMs;
  }

  get hasRequestsInFlight(): boolean {
    return this.#inFlight.length > 0;
  }

  /** A request has arrived in part. */
  get isRequestIncomplete(): boolean {
    return this.#frames.isInFrame;
  }

  /** The memory of the responses that the client has not read yet. */
  get unsentBytes(): number {
    return this.#sendQueue.bytesInMemory;
  }

  /** The client should close its side now. */
  get isClosing(): boolean {
    return this.#isClosing && !this.hasRequestsInFlight;
  }

  closeAfterResponses(): void {
    this.#isClosing = true;
  }

  get isHandshaking(): boolean {
    return this.#isHandshaking;
  }

  /** The TLS handshake has finished. */
  opened({ peerName }: Link): void {
    this.#isHandshaking = false;
    this.#lastActiveMs = this.dependencies.clock.monotonicMs();
    if (this.session.securityProtocol !== 'SSL') return;
    const principal = this.tls?.principalOf(peerName);
    if (principal !== undefined) this.session.principal = principal;
    else this.closeWithReason(`no rule in ssl.principal.mapping.rules matches ${peerName}`);
  }

  onClosed(callback: () => void): () => void {
    if (this.#isClosed) {
      callback();
      return () => undefined;
    }
    this.#closeCallbacks.add(callback);
    return () => void this.#closeCallbacks.delete(callback);
  }

  /** Returns the buffer into which the link reads the next bytes. */
  buffer(): Uint8Array {
    return this.#frames.buffer();
  }

  /** The link has written `length` bytes into `buffer()`. */
  received(length: number): void {
    if (this.#isClosed || this.#isClosing) return;
    this.#lastActiveMs = this.dependencies.clock.monotonicMs();
    if (!this.#hasReceived && this.#isOtherProtocol(length)) return;
    this.#hasReceived = true;
    this.#countedUntilMs = this.dependencies.clock.preciseMs();
    this.#handleRequests(length);
  }

  /** Handles the request in a frame. Returns whether the next request may follow. */
  onFrame(buffer: Buffer, start: number, end: number): boolean {
    const { dispatcher, clock } = this.dependencies;
    this.#requestsThisTurn += 1;
    const request = dispatcher.dispatch(buffer, start, end, this, this.#lastActiveMs);
    this.#hasHandledRequest = true;
    const { result } = request;
    if (isPromise(result)) {
      this.#inFlight.push(request);
      if (request.blocksConnection) this.#blockingRequest = request;
      result.then(
        (response) => this.#respond(request, response),
        (error) => this.#respondWithError(request, error),
      );
    } else if (this.#inFlight.length === 0) {
      dispatcher.encode(request, result);
    } else {
      this.#encodeSeparately(request, result);
      this.#inFlight.push(request);
    }
    const nowMs = clock.preciseMs();
    this.#msThisTurn += nowMs - this.#countedUntilMs;
    this.#countedUntilMs = nowMs;
    this.#isTurnOver =
      this.#requestsThisTurn >= MAX_REQUESTS_PER_TURN || this.#msThisTurn >= MAX_TURN_MS;
    return this.#canHandleRequest();
  }

  allowNextRequest(request: InFlightRequest): void {
    if (this.#blockingRequest !== request) return;
    this.#blockingRequest = undefined;
    this.#resume();
  }

  /** Handles no further request before the time is over. */
  throttle(throttleTimeMs: number): void {
    if (this.#isClosed) return;
    this.#throttleTimer?.cancel();
    this.#frames.pause();
    this.#throttleTimer = this.dependencies.clock.setTimer(throttleTimeMs, () => {
      this.#throttleTimer = undefined;
      this.#resume();
      this.#endIfDone();
    });
  }

  /** The client has closed its side. It gets the responses that are ready, but none that wait. */
  ended(): void {
    this.#hasClientEnded = true;
    if (!this.hasRequestsInFlight) {
      this.#endIfDone();
      return;
    }
    this.#sendQueue.flushAndClose();
    this.destroy();
  }

  /** The link is closed. */
  closed(error?: Error): void {
    const { clock, logger, requestMemory } = this.dependencies;
    const reason = error && (this.#isHandshaking ? handshakeFailure(error) : tlsMisuse(error));
    if (reason !== undefined) this.closeWithReason(reason);
    this.#isClosed = true;
    this.#throttleTimer?.cancel();
    this.#frames.close();
    this.#sendQueue.close();
    requestMemory.remove(this);
    for (const request of this.#inFlight) this.#dropResponse(request);
    this.#inFlight = [];
    try {
      for (const callback of this.#closeCallbacks) callback();
    } catch (callbackError) {
      crash(clock, callbackError);
    }
    this.#closeCallbacks.clear();
    if (error !== undefined) {
      logger.debug('connection failed', { ...this.session.logFields, error });
    }
    this.dependencies.onClosed(this);
  }

  /** Closes the connection and logs the reason. */
  closeWithReason(reason: string, fields: LogFields = {}, kind: RejectionKind = 'closed'): void {
    if (this.#isClosed) return;
    const { logFields, listener } = this.session;
    const allFields = { ...logFields, reason, ...fields };
    // A different length or version counts as the same error.
    const logKey = `${listener} ${reason.replace(/-?\d+/g, '')}`;
    this.dependencies.logger.warnOncePerMinute('connection closed', allFields, logKey);
    const fix = typeof fields.fix === 'string' ? fields.fix : undefined;
    this.session.reportRejection({ kind: this.#isHandshaking ? 'handshake' : kind, reason, fix });
    this.destroy();
  }

  /** Closes the connection without logging. */
  destroy(how?: 'reset'): void {
    // Responses to this connection's earlier requests may still wait in the batch.
    this.dependencies.responseBatch.flush();
    this.#isClosed = true;
    this.link.destroy(how);
  }

  onMemoryChanged(): void {
    if (!this.#isClosed) this.#updateReading();
  }

  #canHandleRequest(): boolean {
    return (
      !this.#isClosed &&
      !this.#isClosing &&
      this.#blockingRequest === undefined &&
      this.#throttleTimer === undefined &&
      this.#inFlight.length < MAX_IN_FLIGHT &&
      this.#responseBytes() < this.dependencies.maxResponseBytes() &&
      !this.#isTurnOver
    );
  }

  /** Size of all responses that have not been sent. */
  #responseBytes(): number {
    const { encodedBytes } = this.dependencies.dispatcher;
    return encodedBytes + this.#waitingResponseBytes + this.#sendQueue.queuedBytes;
  }

  /** Handles the requests that have just arrived, or those that wait. They share one write. */
  #handleRequests(receivedBytes: number | undefined): void {
    const { dispatcher, requestMemory, responseBatch, maxRequestBytes } = this.dependencies;
    const { authenticator } = this.session;
    if (authenticator !== undefined) {
      this.#frames.maxFrameBytes = authenticator.maxRequestBytes ?? maxRequestBytes;
    }
    const requestsBefore = this.#requestsThisTurn;
    try {
      if (receivedBytes === undefined) this.#frames.resume();
      else this.#frames.onReceived(receivedBytes);
    } catch (error) {
      this.#closeAfterError(error);
    }
    const isBatched = responseBatch.takes(this, dispatcher.encodedBytes, this.#countedUntilMs);
    if (!isBatched && this.#sendQueue.isEmpty && !this.#isClosed) dispatcher.trySend(this.link);
    this.#sendQueue.add(dispatcher.take());
    if (authenticator !== undefined && !this.#isClosed) {
      const bytes = authenticator.hasAuthenticated ? 0 : this.#frames.bufferedBytes;
      requestMemory.setUnauthenticatedBytes(this, bytes);
    }
    if (this.#isClosed) return;
    if (!isBatched) this.#sendQueue.flush();
    requestMemory.update(this, this.#frames, this.#requestsThisTurn !== requestsBefore);
    if (this.#isClosed) return;
    this.#updateReading();
    // If the responses were sent immediately, no callback resumes the requests that still wait.
    const canContinue = this.#frames.isPaused && this.#canHandleRequest();
    if (canContinue || this.#isTurnOver) this.#continueNextTurn();
  }

  #continueNextTurn(): void {
    if (this.#isNextTurnScheduled) return;
    this.#isNextTurnScheduled = true;
    this.dependencies.clock.nextTurn(() => {
      this.#isNextTurnScheduled = false;
      if (this.#isClosed) return;
      if (this.dependencies.network.isAccepting === true) {
        this.#continueNextTurn();
        return;
      }
      this.#requestsThisTurn = 0;
      this.#msThisTurn = 0;
      this.#isTurnOver = false;
      this.#resume();
      this.#endIfDone();
    });
  }

  /** Handles requests that have arrived and waited, if possible now. */
  #resume(): void {
    if (!this.#frames.isPaused || !this.#canHandleRequest()) return;
    this.#countedUntilMs = this.dependencies.clock.preciseMs();
    this.#handleRequests(undefined);
  }

  /** Sends the response to a request that was in flight. */
  #respond(request: InFlightRequest, response: unknown): void {
    try {
      this.#encodeSeparately(request, response);
    } catch (error) {
      this.#closeAfterError(error);
      return;
    }
    if (this.#isClosed) {
      this.#dropResponse(request);
      return;
    }
    this.#queueFinishedResponses();
    if (this.#blockingRequest === request) {
      this.#blockingRequest = undefined;
      this.#resume();
    }
    this.#flushAfterTurn();
  }

  /** The closed queue releases the files that the response refers to. */
  #dropResponse(request: InFlightRequest): void {
    this.#sendQueue.add(request.responseParts ?? []);
    request.responseParts = undefined;
  }

  #respondWithError(request: InFlightRequest, error: unknown): void {
    if (this.#isClosed) return;
    try {
      this.#respond(request, this.dependencies.dispatcher.errorResponse(request, error));
    } catch (unexpected) {
      this.#closeAfterError(unexpected);
    }
  }

  /** Encodes a response that may have to wait for the responses to earlier requests. */
  #encodeSeparately(request: InFlightRequest, response: unknown): void {
    const { dispatcher } = this.dependencies;
    this.#sendQueue.add(dispatcher.take());
    dispatcher.encode(request, response);
    this.#waitingResponseBytes += dispatcher.encodedBytes;
    request.responseParts = dispatcher.take();
  }

  /** Moves responses to the send queue, up to the first request that has none yet. */
  #queueFinishedResponses(): void {
    let count = 0;
    for (const { responseParts } of this.#inFlight) {
      if (responseParts === undefined) break;
      this.#waitingResponseBytes -= this.#sendQueue.add(responseParts);
      count += 1;
    }
    if (count > 0) this.#inFlight.splice(0, count);
  }

  /** Sends all responses that finish in the same turn with one write. */
  #flushAfterTurn(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    const { clock, responseBatch } = this.dependencies;
    clock.afterTurn(() => {
      this.#isFlushScheduled = false;
      if (responseBatch.takes(this, this.#sendQueue.queuedBytes, clock.preciseMs())) return;
      this.flush();
      this.onFlushed();
    });
  }

  flush(): void {
    if (!this.#isClosed) this.#sendQueue.flush();
  }

  onFlushed(): void {
    if (!this.#isClosed) this.#onSent();
  }

  /** The send queue has sent bytes, or could not read the file of a response. */
  #onSent(error?: Error): void {
    if (error !== undefined) {
      // This is normal if the client has just ended.
      const fields = { ...this.session.logFields, reason: 'the response could not be sent', error };
      if (!this.#isClosed) this.dependencies.logger.recurring('info', 'connection closed', fields);
      this.destroy();
      return;
    }
    this.#lastActiveMs = this.dependencies.clock.monotonicMs();
    this.#resume();
    this.#endIfDone();
  }

  /** Closes our side once the client has all responses and no request follows. */
  #endIfDone(): void {
    if (this.#isClosed || this.hasRequestsInFlight) return;
    const isLast = this.#isClosing || (this.#hasClientEnded && !this.#frames.isPaused);
    if (!isLast) return;
    if (this.#sendQueue.isEmpty) this.link.end();
  }

  /** Stops reading the socket while requests wait, for their turn or for memory. */
  #updateReading(): void {
    const { requestMemory } = this.dependencies;
    const frames = this.#frames;
    const mustPause = frames.isPaused ? frames.bufferedBytes !== 0 : requestMemory.mustWait(this);
    if (mustPause === this.session.isReadingPaused) return;
    this.session.isReadingPaused = mustPause;
    if (mustPause) this.link.pause();
    else this.link.resume();
  }

  /** Closes the connection if its first bytes belong to another protocol, such as HTTP. */
  #isOtherProtocol(length: number): boolean {
    const firstBytes = this.dependencies.readBuffer.tail.subarray(0, Math.min(length, 4));
    const protocol = detectProtocol(firstBytes);
    if (protocol === undefined) return false;
    const reason = `the client speaks ${protocol} instead of Kafka's protocol in plain text`;
    this.closeWithReason(reason, { fix: this.#howToConnect() });
    return true;
  }

  /** For clients that may not be Kafka clients, or have the wrong settings. */
  #howToConnect(): string {
    return `use a Kafka client with security.protocol=${this.session.securityProtocol}`;
  }

  #closeAfterError(error: unknown): void {
    if (this.#isClosed) return;
    const isExpected = error instanceof CloseConnection || error instanceof MalformedFrameError;
    if (isExpected && error.cause === undefined) {
      const isLoggingIn = this.session.authenticator?.isLoggingIn === true;
      const setting = isLoggingIn ? 'sasl.server.max.receive.size' : 'socket.request.max.bytes';
      const first = this.#hasHandledRequest
        ? 'use the APIs in docs/reference/apis.md'
        : this.#howToConnect();
      const fields = { fix: `${first}, and at most ${setting} per request` };
      if ('fields' in error) this.closeWithReason(error.message, error.fields, error.kind);
      else this.closeWithReason(error.message, fields);
      return;
    }
    const reason = isExpected ? error.message : 'the response could not be encoded';
    const cause = isExpected ? error.cause : error;
    const fields = { ...this.session.logFields, reason, error: cause };
    const event = 'connection closed because of a bug in ottla';
    this.dependencies.logger.recurring('error', event, fields, String(cause));
    const fix = 'report this bug in ottla, with the error in the log';
    this.session.reportRejection({ kind: 'closed', reason, fix });
    this.destroy();
  }
}

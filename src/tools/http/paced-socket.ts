/**
 * Wraps a socket to throttle the input of Node's HTTP server. On its own, that server parses all
 * that has arrived on all connections at once, which can block the event loop for seconds.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { TakeTurn } from '../../base/shared-turns';
import { sumBy } from '../../base/sum';
import { isChunked } from './bodies';

/** The most input per turn if it may be costly to parse. This can be 50 requests or 170 chunks. */
const MAX_PARSED_BYTES = 1024;
/** The most data per turn if it is only copied, as for a response or a body of known length. */
const MAX_COPIED_BYTES = 64 * 1024;
/** A chunk of a body takes about this much memory, however short it is. */
const OVERHEAD_BYTES_PER_READ = 256;
/** While a request waits for an earlier one, reading stops after this many bytes. */
const MAX_BYTES_AHEAD = 8 * 1024;
/** A client that reads nothing of a response for this long is disconnected. */
const STALLED_MS = 60_000;
/** How long a client has to read its response, if the server does not read the rest of its body. */
const LINGER_MS = 2_000;

/**
 * The stream that Node's HTTP server uses in place of a socket. It passes data on in small slices,
 * and waits for `takeTurn` between them, so that Kafka requests can run meanwhile.
 */
export class PacedSocket extends Duplex {
  /** The requests that have no complete response yet, the oldest first. */
  readonly #openRequests = new Set<IncomingMessage>();
  /** Undefined if the client had already disconnected when it was accepted. */
  readonly remoteAddress: string | undefined;
  /** Whether the server had many connections when the latest request arrived. */
  #isServerCrowded = false;
  /** An estimate of the memory that the open requests take. */
  #requestBytes = 0;
  /** A lower bound for the unread bytes of the latest request's body. It can be negative. */
  #minBodyBytesLeft = 0;
  #latestRequest: IncomingMessage | undefined;
  /** Whether the parser has asked for input, and no turn is scheduled to pass it on. */
  #wantsInput = false;
  /** Whether the rest of a rejected body is left unread until the connection closes. */
  #ignoresInput = false;

  /** `onBytesHeld` reports input of open requests as it is read, and output as sending starts. */
  constructor(
    private readonly socket: Socket,
    private readonly takeTurn: TakeTurn,
    private readonly onBytesHeld: (addedBytes: number) => void,
  ) {
    // Without a buffer, nothing piles up for the parser while it pauses.
    super({ readableHighWaterMark: 0 });
    this.remoteAddress = socket.remoteAddress;

    // Closing also waits for a turn: Node then aborts each open request, and a client can close
    // all its connections at once.
    const close = () => void takeTurn().then(() => this.destroy());
    socket.on('error', close).on('close', close).on('timeout', close);
    socket.on('readable', () => this.#offerInput()).on('end', () => this.#offerInput());
  }

  get openRequestCount(): number {
    return this.#openRequests.size;
  }

  /** The memory of the open requests, and of the response that the client has not read yet. */
  get heldBytes(): number {
    return this.#requestBytes + this.writableLength;
  }

  /**
   * Whether the client waits for the server: the oldest request has been read in full, and no
   * output is pending. A request whose login is still being checked has not been read yet.
   */
  get isBeingServed(): boolean {
    const [request] = this.#openRequests;
    return request?.readableEnded === true && this.socket.writableLength === 0;
  }

  /** Records that the parser has read the headers of a request. */
  onRequest(request: IncomingMessage, { isServerCrowded }: { isServerCrowded: boolean }): void {
    this.#isServerCrowded = isServerCrowded;
    this.#openRequests.add(request);
    this.#latestRequest = request;
    // The slice that ended the headers may have contained the start of the body.
    this.#minBodyBytesLeft = Number(request.headers['content-length'] ?? 0) - MAX_PARSED_BYTES;
  }

  /** Records that the response to a request has ended, which can resume reading. */
  onResponded(request: IncomingMessage): void {
    this.#openRequests.delete(request);
    // The bytes are not counted per request, so the estimate restarts once none is queued. Little
    // of a remaining request has been read ahead: see `MAX_BYTES_AHEAD`.
    if (this.#openRequests.size <= 1) this.#requestBytes = 0;
    this.#offerInput();
  }

  override _read(): void {
    this.#wantsInput = true;
    this.#offerInput();
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    void this.#send(chunks.map(({ chunk }) => chunk)).then(() => {
      done();
      this.#offerInput();
    });
  }

  override _final(done: () => void): void {
    done();
    const request = this.#latestRequest;
    if (request === undefined || request.complete) {
      this.socket.destroySoon();
      return;
    }

    // Closing while a rejected body still arrives resets the connection, and can lose the response.
    this.socket.end();
    request.once('end', () => this.socket.destroySoon());
    // Reading hundreds of such bodies would delay other clients, and a chunked one may never end.
    this.#ignoresInput = this.#isServerCrowded || isChunked(request);
    if (this.#ignoresInput) this.socket.setTimeout(LINGER_MS);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.socket.destroy();
    done(error);
  }

  /** Whether the parser may now get a slice, or the end of the input. */
  get #canPassInput(): boolean {
    if (this.#ignoresInput) return false;
    // Node ends the connection as soon as the client does, so a pending response goes first.
    if (this.socket.readableEnded) return this.writableLength === 0;
    const isFarAhead = this.#openRequests.size > 1 && this.#requestBytes > MAX_BYTES_AHEAD;
    return this.socket.readableLength > 0 && !isFarAhead;
  }

  /** A slice may be large only if all of it is sure to be body, which the parser merely copies. */
  get #maxSliceBytes(): number {
    return Math.max(MAX_PARSED_BYTES, Math.min(this.#minBodyBytesLeft, MAX_COPIED_BYTES));
  }

  /** Schedules a turn to pass on the next slice, if there is one and the parser wants it. */
  #offerInput(): void {
    // An empty socket reports its end only if somebody reads.
    if (this.socket.readableLength === 0) this.socket.read(0);
    if (!this.#wantsInput || !this.#canPassInput) return;
    this.#wantsInput = false;
    void this.takeTurn().then(() => this.#passInput());
  }

  #passInput(): void {
    if (this.socket.destroyed) return;
    if (!this.#canPassInput) {
      this.#wantsInput = true;
      return;
    }

    const length = Math.min(this.#maxSliceBytes, this.socket.readableLength);
    this.#minBodyBytesLeft -= length;
    const isEndOfInput = length === 0;
    this.push(isEndOfInput ? null : this.socket.read(length));

    if (this.#openRequests.size === 0) return;
    this.#requestBytes += length + OVERHEAD_BYTES_PER_READ;
    this.onBytesHeld(length + OVERHEAD_BYTES_PER_READ);
  }

  /**
   * Writes the chunks in slices. The first slice does not wait for a turn, because Node destroys
   * the connection right after its response to a malformed request.
   */
  async #send(chunks: readonly Buffer[]): Promise<void> {
    const bytes = sumBy(chunks, ({ length }) => length);
    this.onBytesHeld(bytes);

    // Joining small chunks sends the headers and the body in one write.
    const buffers = bytes <= MAX_COPIED_BYTES ? [Buffer.concat(chunks)] : chunks;
    for (const buffer of buffers) {
      for (let start = 0; start < buffer.length; start += MAX_COPIED_BYTES) {
        if (this.socket.destroyed) return;
        const slice = buffer.subarray(start, start + MAX_COPIED_BYTES);
        this.socket.setTimeout(STALLED_MS);
        // A failed write destroys the socket, whose listeners then close this stream.
        await new Promise((resolve) => this.socket.write(slice, resolve));
        this.socket.setTimeout(0);
        await this.takeTurn();
      }
    }
  }
}

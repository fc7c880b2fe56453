/**
 * Wraps a socket to throttle the input of Node's HTTP server. On its own, that server parses all
 * that has arrived on all connections at once, which can take seconds, and nothing can interrupt
 * it.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { TakeTurn } from '../../base/shared-turns';
import { isChunked } from './bodies';

/** For input that may be costly to parse: this can be 50 requests, or 170 chunks. */
const MAX_PARSED_BYTES = 1024;
/** For a response, or a body of known length. */
const MAX_COPIED_BYTES = 64 * 1024;
/** A chunk of a body takes about this much memory, however short it is. */
const BYTES_PER_READ = 256;
/** While a request waits for an earlier one, reading stops after this many bytes. */
const MAX_BYTES_AHEAD = 8 * 1024;
/** A client that reads nothing of a response for this long is disconnected. */
const STALLED_MS = 60_000;
/** How long a client has to read its response, if the server does not read the rest of its body. */
const LINGER_MS = 2_000;

export class PacedSocket extends Duplex {
  /** The requests that have no complete response yet, the oldest first. */
  readonly requests = new Set<IncomingMessage>();
  /** Undefined if the client had already disconnected when it was accepted. */
  readonly remoteAddress: string | undefined;
  /** Whether the server had many connections when the latest request arrived. */
  isOneOfMany = false;
  /** About how much memory these requests take. */
  #requestBytes = 0;
  /** At least this much of the input is still the body of the latest request. */
  #bodyBytesLeft = 0;
  #latestRequest: IncomingMessage | undefined;
  #wantsInput = false;
  #ignoresInput = false;

  /** `onBytes` is called whenever `heldBytes` grows. */
  constructor(
    private readonly socket: Socket,
    private readonly takeTurn: TakeTurn,
    private readonly onBytes: (count: number) => void,
  ) {
    // Without a buffer, nothing piles up for the parser while it pauses.
    super({ readableHighWaterMark: 0 });
    this.remoteAddress = socket.remoteAddress;
    // Node then aborts each open request, and a client can close all its connections at once.
    const close = () => void takeTurn().then(() => this.destroy());
    socket.on('error', close).on('close', close).on('timeout', close);
    socket.on('readable', () => this.#offerInput()).on('end', () => this.#offerInput());
  }

  /** The memory of the open requests, and of the response that the client has not read yet. */
  get heldBytes(): number {
    return this.#requestBytes + this.writableLength;
  }

  /** Whether a route is handling a request. A client that waits for its login does not count. */
  get isServed(): boolean {
    const [request] = this.requests;
    return request?.readableEnded === true && this.socket.writableLength === 0;
  }

  onRequest(request: IncomingMessage): void {
    this.requests.add(request);
    this.#latestRequest = request;
    this.#bodyBytesLeft = Number(request.headers['content-length'] ?? 0) - MAX_PARSED_BYTES;
  }

  onResponded(request: IncomingMessage): void {
    this.requests.delete(request);
    if (this.requests.size <= 1) this.#requestBytes = 0;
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
    this.#ignoresInput = this.isOneOfMany || isChunked(request);
    if (this.#ignoresInput) this.socket.setTimeout(LINGER_MS);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.socket.destroy();
    done(error);
  }

  get #hasInput(): boolean {
    if (this.#ignoresInput) return false;
    // Node ends the connection as soon as the client does, so a pending response goes first.
    if (this.socket.readableEnded) return this.writableLength === 0;
    const isFarAhead = this.requests.size > 1 && this.#requestBytes > MAX_BYTES_AHEAD;
    return this.socket.readableLength > 0 && !isFarAhead;
  }

  #offerInput(): void {
    // An empty socket reports its end only if somebody reads.
    if (this.socket.readableLength === 0) this.socket.read(0);
    if (!this.#wantsInput || !this.#hasInput) return;
    this.#wantsInput = false;
    void this.takeTurn().then(() => this.#passInput());
  }

  #passInput(): void {
    if (this.socket.destroyed) return;
    if (!this.#hasInput) {
      this.#wantsInput = true;
      return;
    }
    const allowed = Math.max(MAX_PARSED_BYTES, Math.min(this.#bodyBytesLeft, MAX_COPIED_BYTES));
    const length = Math.min(allowed, this.socket.readableLength);
    this.#bodyBytesLeft -= length;
    this.push(length === 0 ? null : this.socket.read(length));
    if (this.requests.size === 0) return;
    this.#requestBytes += length + BYTES_PER_READ;
    this.onBytes(length + BYTES_PER_READ);
  }

  /** Writes before it waits, because Node closes right after it rejects a malformed request. */
  async #send(chunks: readonly Buffer[]): Promise<void> {
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    this.onBytes(bytes);
    for (const chunk of bytes <= MAX_COPIED_BYTES ? [Buffer.concat(chunks)] : chunks) {
      for (let at = 0; at < chunk.length && !this.socket.destroyed; at += MAX_COPIED_BYTES) {
        const slice = chunk.subarray(at, at + MAX_COPIED_BYTES);
        await new Promise((resolve) => this.socket.setTimeout(STALLED_MS).write(slice, resolve));
        this.socket.setTimeout(0);
        await this.takeTurn();
      }
    }
  }
}

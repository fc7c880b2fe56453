/**
 * Splits a byte stream into frames: a length of four bytes, then the content. Does no I/O: the
 * connection calls `buffer` to learn where to read, and `onReceived` after each read.
 *
 * All connections read into one shared buffer, and complete frames are handled there without
 * copying. The bytes of an incomplete frame move to a buffer from the pool. If there are few of
 * them, they are copied in front of the next read, where the shared buffer reserves space. If there
 * are many, the connection reads the rest of the frame directly behind them. The pooled buffer
 * grows with the bytes received, so a large length alone does not allocate memory. Most bytes are
 * never copied, and none more than a few times.
 */
import { invariant } from '../base/invariant';
import { type BufferPool, markReleased } from './buffer-pool';
import { MalformedFrameError } from './errors';

/** The maximum size of an incomplete frame that is copied in front of the next read. */
export const HEADROOM_BYTES = 64 * 1024;
/** The maximum read size. 64 KiB lowers throughput by 10 to 15 %; 1 MiB does not improve it. */
export const READ_BYTES = 256 * 1024;

const LENGTH_BYTES = 4;
/** How many times larger than the received bytes a pooled buffer may be. */
const GROWTH = 4;
/** The same for the buffer that holds the whole frame, because it saves all further copies. */
const FINAL_GROWTH = 16;
/** Copying this much takes a few milliseconds. */
const SHORT_COPY_BYTES = 4 * 1024 * 1024;

/**
 * The buffer that all connections of a thread read into. While `onReceived` of one connection runs,
 * it must not be called for another.
 */
export class SharedBuffer {
  readonly whole = Buffer.allocUnsafeSlow(HEADROOM_BYTES + READ_BYTES);
  /** The part that connections read into. */
  readonly tail = this.whole.subarray(HEADROOM_BYTES);
}

/** Receives the frames of one connection. */
export interface FrameSink {
  /**
   * Handles one frame: the bytes from `start` to `end` (exclusive), without the length. They are
   * valid only during this call; copy what must live longer. Return false to pause until `resume`.
   * Must not call the assembler.
   */
  onFrame(buffer: Buffer, start: number, end: number): boolean;
}

export interface FrameAssemblerOptions {
  readonly shared: SharedBuffer;
  readonly buffers: BufferPool;
  /** The maximum size of a frame (`socket.request.max.bytes`). */
  readonly maxFrameBytes: number;
}

export class FrameAssembler {
  /** May change at any time, for example after authentication; applies from the next frame. */
  maxFrameBytes: number;
  readonly #shared: SharedBuffer;
  readonly #pool: BufferPool;
  readonly #sink: FrameSink;
  /** Contains the buffered bytes, from `#from` to `#to` (exclusive). */
  #pending: Buffer | undefined;
  #from = 0;
  #to = 0;
  /** The sink paused delivery. */
  #isPaused = false;
  /** The next read goes directly behind the buffered bytes instead of into the shared buffer. */
  #isDirect = false;
  /** The value of `#isDirect` when the connection last called `buffer`. */
  #wasDirect = false;
  #isDelivering = false;
  #isClosed = false;

  constructor(options: FrameAssemblerOptions, sink: FrameSink) {
    this.#shared = options.shared;
    this.#pool = options.buffers;
    this.maxFrameBytes = options.maxFrameBytes;
    this.#sink = sink;
  }

  /** Bytes that are buffered here, including complete frames while paused. */
  get bufferedBytes(): number {
    return this.#to - this.#from;
  }

  /** The size of the buffer that holds them. */
  get allocatedBytes(): number {
    return this.#pending?.length ?? 0;
  }

  /** The announced size of the frame that is being received; 0 if there is none. */
  get incompleteFrameBytes(): number {
    if (this.#isPaused || this.bufferedBytes < LENGTH_BYTES) return 0;
    return this.#pending?.readInt32BE(this.#from) ?? 0;
  }

  /** Whether the sink paused delivery and `resume` was not called since. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Whether part of a frame has been received and the rest is missing. */
  get isInFrame(): boolean {
    return this.bufferedBytes > 0 && !this.#isPaused;
  }

  /** Where the next read must put its bytes. */
  buffer(): Uint8Array {
    this.#wasDirect = this.#isDirect;
    if (!this.#isDirect || this.#pending === undefined) return this.#shared.tail;
    const frameEnd = this.#from + LENGTH_BYTES + this.#pending.readInt32BE(this.#from);
    return this.#pending.subarray(this.#to, Math.min(this.#pending.length, frameEnd));
  }

  /**
   * Handles `length` bytes that were read into the last `buffer()`. Throws MalformedFrameError if a
   * frame is too large; the caller must then close the connection.
   */
  onReceived(length: number): void {
    invariant(!this.#isClosed, 'received bytes on a closed connection');
    if (this.#wasDirect) this.receivedDirect(length);
    else if (this.#isPaused) this.append(this.#shared.tail, 0, length);
    else if (this.movesToShared(length)) this.receivedShared(length);
    else {
      this.append(this.#shared.tail, 0, length);
      this.deliverPending();
    }
  }

  /** Pauses delivery until `resume`, like a sink that returns false. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Continues delivery, starting with the frames that were buffered meanwhile. */
  resume(): void {
    if (!this.#isPaused || this.#isClosed) return;
    this.#isPaused = false;
    this.deliverPending();
  }

  /** Releases the buffer. */
  close(): void {
    this.#isClosed = true;
    if (!this.#isDelivering) this.release();
  }

  /**
   * Whether to copy the buffered bytes in front of a read. That helps only if the read completes
   * their frame. With TLS it often does not, because each read has at most 16 KiB.
   */
  private movesToShared(length: number): boolean {
    const { bufferedBytes } = this;
    // This happens if the buffer was requested while paused, and delivery was resumed since.
    if (bufferedBytes > HEADROOM_BYTES) return false;
    return bufferedBytes === 0 || this.incompleteFrameBytes <= bufferedBytes + length;
  }

  private receivedShared(length: number): void {
    const { whole } = this.#shared;
    const start = HEADROOM_BYTES - this.bufferedBytes;
    this.#pending?.copy(whole, start, this.#from, this.#to);
    this.release();
    const end = HEADROOM_BYTES + length;
    const rest = this.deliver(whole, start, end);
    if (rest < end && !this.#isClosed) this.append(whole, rest, end);
    this.settle();
  }

  private receivedDirect(length: number): void {
    this.#to += length;
    this.deliverPending();
  }

  private deliverPending(): void {
    if (this.#pending !== undefined) this.#from = this.deliver(this.#pending, this.#from, this.#to);
    this.settle();
  }

  /** Delivers complete frames until the sink pauses. Returns the end of the last one. */
  private deliver(buffer: Buffer, start: number, end: number): number {
    let at = start;
    this.#isDelivering = true;
    try {
      while (end - at >= LENGTH_BYTES && !this.#isPaused && !this.#isClosed) {
        const next = at + LENGTH_BYTES + this.frameBytes(buffer, at);
        if (next > end) break;
        const body = at + LENGTH_BYTES;
        at = next;
        this.#isPaused = !this.#sink.onFrame(buffer, body, next);
        markReleased(buffer, body, next);
      }
    } finally {
      this.#isDelivering = false;
    }
    return at;
  }

  /** The length of the frame at `at`. */
  private frameBytes(buffer: Buffer, at: number): number {
    const length = buffer.readInt32BE(at);
    if (length >= 0 && length <= this.maxFrameBytes) return length;
    throw new MalformedFrameError(`invalid frame length ${length}`);
  }

  /** Decides where the next read goes, and releases the buffer if it is empty. */
  private settle(): void {
    this.#isDirect = false;
    if (this.bufferedBytes === 0 || this.#isClosed) this.release();
    else if (!this.#isPaused && this.bufferedBytes > HEADROOM_BYTES) this.readDirect();
  }

  private readDirect(): void {
    const pending = this.#pending;
    invariant(pending !== undefined, 'there are no buffered bytes');
    this.#isDirect = true;
    const bytes = LENGTH_BYTES + pending.readInt32BE(this.#from);
    const isRoomy = this.#from === 0 || this.#from + bytes <= pending.length;
    if (this.#to === pending.length || !isRoomy) this.move(grown(this.bufferedBytes, bytes));
  }

  /** Appends bytes to the buffered ones. */
  private append(buffer: Buffer, start: number, end: number): void {
    const length = end - start;
    if (this.#pending === undefined) this.move(this.firstBufferBytes(buffer, start, length));
    else if (this.#to + length > this.#pending.length) this.move(2 * (this.bufferedBytes + length));
    invariant(this.#pending !== undefined, 'a buffer was just allocated');
    buffer.copy(this.#pending, this.#to, start, end);
    this.#to += length;
  }

  /** A long incomplete frame gets a buffer that is probably large enough for the whole frame. */
  private firstBufferBytes(buffer: Buffer, start: number, length: number): number {
    if (this.#isPaused || length <= HEADROOM_BYTES) return length;
    return Math.min(LENGTH_BYTES + this.frameBytes(buffer, start), GROWTH * length);
  }

  /** Moves the buffered bytes to a new buffer of at least `bytes`. */
  private move(bytes: number): void {
    const before = this.#pending;
    const pending = this.#pool.allocate(bytes);
    before?.copy(pending, 0, this.#from, this.#to);
    if (before !== undefined) this.#pool.release(before);
    this.#to -= this.#from;
    this.#from = 0;
    this.#pending = pending;
  }

  private release(): void {
    if (this.#pending !== undefined) this.#pool.release(this.#pending);
    this.#pending = undefined;
    this.#from = 0;
    this.#to = 0;
  }
}

/**
 * The size of the next buffer for a frame, of which `receivedBytes` have arrived. Other clients
 * wait while the bytes are copied, so a long frame gets its final buffer early. The system provides
 * the memory of such a large buffer only when it is written.
 */
function grown(receivedBytes: number, frameBytes: number): number {
  if (receivedBytes >= Math.min(frameBytes / FINAL_GROWTH, SHORT_COPY_BYTES)) return frameBytes;
  return Math.min(GROWTH * receivedBytes, SHORT_COPY_BYTES);
}

/** Copies a frame, so that it can be kept. */
export function keepFrame(buffer: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(end - start);
  buffer.copy(copy, 0, start, end);
  return copy;
}

/**
 * The bytes and file slices that a connection still has to send, in order. It reads at most 1 MiB
 * of a file ahead of the socket, and joins small parts because each write costs about 5 µs.
 * Large slices go from the page cache to the socket without a copy, if the system can do that.
 */
import { types } from 'node:util';
import { asError } from '../../base/system-error';
import type { Clock, Link } from '../../platform/platform';
import type { BufferPool } from '../../protocol/buffer-pool';
import { copyBytes } from '../../protocol/codec/parts';
import type { Part } from '../../protocol/schema';
import type { FileSlice } from '../../storage/log/log';

/** File bytes that are read ahead of the socket. */
const CHUNK_BYTES = 1024 * 1024;
/** While the chunks of all connections take this much, new ones are small. */
const MAX_BYTES_OF_LARGE_CHUNKS = 64 * 1024 * 1024;
const SMALL_CHUNK_BYTES = 64 * 1024;
/** Parts up to this size are copied into one buffer instead of being written one by one. */
const JOIN_BYTES = 64 * 1024;
/** Writes that leave no more than this in the socket's queue need no callback. */
const MAX_BYTES_WITHOUT_CALLBACK = 8 * 1024;
/** Smaller slices are in the page cache, because the handler has just read their batch headers. */
const MIN_LOAD_BYTES = 16 * 1024;
/** Sending this much takes longer than several small requests, so they go first. */
const LONG_SEND_BYTES = 256 * 1024;
/** Only an ordinary write can tell when a full socket has room again. This is its size. */
const WAKE_UP_BYTES = 4096;

/** What the queues of all connections share. */
export interface SendQueueOptions {
  readonly clock: Pick<Clock, 'nextTurn'>;
  /** For records read from files. */
  readonly responseBuffers: BufferPool;
  /** `ottla.zero.copy.min.bytes`; Infinity if all bytes are copied. */
  readonly minZeroCopyBytes: number;
}

/** The log was truncated before its bytes were sent. The response cannot be completed. */
class TruncatedFileError extends Error {
  override readonly name = 'TruncatedFileError';
}

export class SendQueue {
  /** The parts before `#first` have been sent, and so have the first `#sent` bytes of that one. */
  #parts: Part[] = [];
  #first = 0;
  #sent = 0;
  #waitingBytes = 0;
  /** The queue waits until the socket has sent file bytes, for the disk, or for the next turn. */
  #isWaiting = false;
  /** The queue waits only for the next turn, so `flushAndClose` may send at once. */
  #isWaitingForTurn = false;
  /** The queue has just waited for the disk, so the next chunk is in the page cache. */
  #hasLoaded = false;
  #isClosed = false;
  #minZeroCopyBytes: number;
  readonly #buffers: BufferPool;

  constructor(
    private readonly link: Link,
    private readonly options: SendQueueOptions,
    /** Called after bytes were sent, or with the error if a file could not be read. */
    private readonly onSent: (error?: Error) => void,
  ) {
    this.#buffers = options.responseBuffers;
    this.#minZeroCopyBytes = options.minZeroCopyBytes;
  }

  /** Bytes that the operating system has not taken yet. */
  get queuedBytes(): number {
    return this.#waitingBytes + this.link.queuedBytes;
  }

  /** Like `queuedBytes`, without the bytes that are still in files. */
  get bytesInMemory(): number {
    let bytes = this.link.queuedBytes;
    for (const part of this.#parts) if (types.isUint8Array(part)) bytes += part.length;
    return bytes;
  }

  /** Everything was written to the socket. */
  get isEmpty(): boolean {
    return this.#waitingBytes === 0 && !this.#isWaiting;
  }

  /** Adds parts and returns their size. File slices are released when they are sent or dropped. */
  add(parts: readonly Part[]): number {
    let bytes = 0;
    for (const part of parts) {
      if (this.#isClosed) release(part);
      else this.#parts.push(part);
      bytes += part.length;
    }
    this.#waitingBytes += bytes;
    return bytes;
  }

  /**
   * Starts to send. A long send waits for the other requests of this turn. Linux reports the
   * socket of a fast consumer first, so they would otherwise wait for two of its responses.
   */
  flush(): void {
    if (this.#waitingBytes < LONG_SEND_BYTES) this.#sendNow();
    else if (!this.#isWaiting) this.#waitForTurn();
  }

  #waitForTurn(): void {
    this.#isWaiting = true;
    this.#isWaitingForTurn = true;
    this.options.clock.nextTurn(() => this.#continue());
  }

  /** Sends what it can without waiting for its turn, and drops the rest. */
  flushAndClose(): void {
    if (this.#isWaitingForTurn) this.#isWaiting = false;
    this.#sendNow();
    this.close();
  }

  /** Sends as much as possible, but gives other connections a turn after about 1 MiB. */
  #sendNow(): void {
    const bytesAtEndOfTurn = this.#waitingBytes - CHUNK_BYTES;
    while (!this.#isWaiting && !this.#isClosed && this.#first < this.#parts.length) {
      const part = this.#parts[this.#first] as Part;
      if (this.#waitingBytes <= bytesAtEndOfTurn && this.#waitingBytes > JOIN_BYTES) {
        this.#waitForTurn();
      } else if (!types.isUint8Array(part)) {
        this.#sendSlice(part as FileSlice);
      } else if (this.#sent === 0 && !this.#joinsNext(part)) {
        this.#advance(part.length);
        this.#writePart(part);
      } else {
        this.#writeBuffer(CHUNK_BYTES);
      }
    }
  }

  /** Drops everything that was not sent. */
  close(): void {
    this.#isClosed = true;
    for (let index = this.#first; index < this.#parts.length; index += 1) {
      release(this.#parts[index]);
    }
    this.#parts = [];
    this.#first = 0;
    this.#waitingBytes = 0;
  }

  #writePart(part: Uint8Array): void {
    const written = this.link.tryWrite?.(part, 0, part.length) ?? 0;
    if (written === part.length) return;
    const rest = written === 0 ? part : part.subarray(written);
    // A callback costs 1 µs, and is needed only if requests may be waiting for room.
    const isSmall = this.link.queuedBytes + rest.length <= MAX_BYTES_WITHOUT_CALLBACK;
    if (isSmall) this.link.write(rest);
    else this.link.write(rest, (error) => this.#onWritten(error));
  }

  #joinsNext(part: Uint8Array): boolean {
    return part.length <= JOIN_BYTES && this.#first + 1 < this.#parts.length;
  }

  /** Sends one chunk that begins in this slice, unless it must be loaded from the disk first. */
  #sendSlice(slice: FileSlice): void {
    const loading = this.#hasLoaded ? undefined : this.#load(slice);
    this.#hasLoaded = loading !== undefined;
    if (loading !== undefined) {
      this.#isWaiting = true;
      loading.then(
        () => this.#continue(),
        (error) => this.#fail(asError(error)),
      );
    } else if (slice.length - this.#sent >= this.#minZeroCopyBytes) {
      this.#sendWithoutCopy(slice);
    } else {
      this.#writeBuffer(CHUNK_BYTES);
    }
  }

  #load({ file, position, length }: FileSlice): Promise<unknown> | undefined {
    if (length < MIN_LOAD_BYTES) return undefined;
    const end = position + Math.min(length, this.#sent + CHUNK_BYTES);
    return file.loadBytes(position + this.#sent, end);
  }

  #sendWithoutCopy(slice: FileSlice): void {
    const length = Math.min(slice.length - this.#sent, CHUNK_BYTES);
    let sent: number | undefined;
    try {
      sent = this.link.trySendFile?.(slice.file, slice.position + this.#sent, length);
    } catch (error) {
      this.#fail(asError(error));
      return;
    }
    if (sent === undefined) {
      this.#minZeroCopyBytes = Number.POSITIVE_INFINITY;
      this.#writeBuffer(CHUNK_BYTES);
      return;
    }
    this.#advance(sent);
    // Usually the socket is full. If something has failed, the read or the write reports it.
    if (sent < length) this.#writeBuffer(WAKE_UP_BYTES);
  }

  /** Whether a part must begin a chunk of its own, so that `#sendSlice` handles it. */
  #needsOwnChunk(part: Part): boolean {
    if (types.isUint8Array(part)) return false;
    return part.length >= this.#minZeroCopyBytes || this.#load(part as FileSlice) !== undefined;
  }

  /** Copies up to `maxBytes` of the next parts into one buffer and writes it. */
  #writeBuffer(maxBytes: number): void {
    const isShort = this.#buffers.allocatedBytes >= MAX_BYTES_OF_LARGE_CHUNKS;
    const limit = Math.min(this.#waitingBytes, maxBytes, isShort ? SMALL_CHUNK_BYTES : maxBytes);
    const buffer = this.#buffers.allocate(limit);
    let filled = 0;
    let hasFileBytes = false;
    while (filled < limit && this.#first < this.#parts.length) {
      const part = this.#parts[this.#first] as Part;
      if (filled > 0 && this.#needsOwnChunk(part)) break;
      const length = Math.min(part.length - this.#sent, limit - filled);
      if (types.isUint8Array(part)) {
        copyBytes(part, this.#sent, buffer, filled, length);
      } else {
        hasFileBytes = true;
        if (!this.#readSlice(part as FileSlice, buffer, filled, length)) {
          this.#buffers.release(buffer);
          return;
        }
      }
      filled += length;
      this.#advance(length);
    }
    const written = this.link.tryWrite?.(buffer, 0, filled) ?? 0;
    if (written === filled) {
      this.#buffers.release(buffer);
      return;
    }
    // Only file bytes have to wait for the socket. The others are in memory anyway.
    this.#isWaiting = hasFileBytes;
    this.link.write(buffer.subarray(written, filled), (error) =>
      this.#onBufferWritten(buffer, hasFileBytes, error),
    );
  }

  #readSlice(slice: FileSlice, buffer: Buffer, at: number, length: number): boolean {
    try {
      const read = slice.file.read(buffer, at, length, slice.position + this.#sent);
      if (read === length) return true;
      this.#fail(new TruncatedFileError('the log was truncated while a response was sent'));
    } catch (error) {
      this.#fail(asError(error));
    }
    return false;
  }

  /** The current response is now incomplete, so nothing more may be sent. */
  #fail(error: Error): void {
    this.close();
    this.onSent(error);
  }

  #onWritten(error: Error | undefined): void {
    if (error === undefined && !this.#isClosed) this.onSent();
  }

  #onBufferWritten(buffer: Buffer, hasFileBytes: boolean, error: Error | undefined): void {
    this.#buffers.release(buffer);
    if (error === undefined && hasFileBytes) this.#continue();
    else this.#onWritten(error);
  }

  #continue(): void {
    this.#isWaiting = false;
    this.#isWaitingForTurn = false;
    if (this.#isClosed) return;
    this.#sendNow();
    if (!this.#isClosed) this.onSent();
  }

  /** Marks `length` more bytes of the first part as sent. */
  #advance(length: number): void {
    const part = this.#parts[this.#first] as Part;
    this.#sent += length;
    this.#waitingBytes -= length;
    if (this.#sent < part.length) return;
    release(part);
    this.#sent = 0;
    this.#first += 1;
    if (this.#first === this.#parts.length) {
      this.#parts = [];
      this.#first = 0;
    }
  }
}

function release(part: Part | undefined): void {
  if (part !== undefined && !types.isUint8Array(part)) (part as FileSlice).release();
}

/**
 * The bytes and file slices that a connection still has to send, in order. It reads at most 1 MiB
 * of a file ahead of the socket, and joins small parts because each write costs about 5 µs.
 */
import { types } from 'node:util';
import { asError } from '../../base/system-error';
import type { Link } from '../../platform/platform';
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

/** The log was truncated before its bytes were sent. The response cannot be completed. */
class TruncatedFileError extends Error {
  override readonly name = 'TruncatedFileError';
}

export class SendQueue {
  /** Those before `#first` are sent, and `#sent` bytes of that one. */
  #parts: Part[] = [];
  #first = 0;
  #sent = 0;
  #waitingBytes = 0;
  /** File bytes were written to the socket, and it has not sent them yet. */
  #isSendingFile = false;
  #isClosed = false;

  constructor(
    private readonly link: Link,
    private readonly buffers: BufferPool,
    /** Called after bytes were sent, or with the error if a file could not be read. */
    private readonly onSent: (error?: Error) => void,
  ) {}

  /** Bytes that the operating system has not taken yet. */
  get queuedBytes(): number {
    return this.#waitingBytes + this.link.queuedBytes;
  }

  /** The same without the bytes that are still in files. */
  get bytesInMemory(): number {
    let bytes = this.link.queuedBytes;
    for (const part of this.#parts) if (types.isUint8Array(part)) bytes += part.length;
    return bytes;
  }

  /** Everything was written to the socket. */
  get isEmpty(): boolean {
    return this.#waitingBytes === 0 && !this.#isSendingFile;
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

  /** Sends as much as possible now. */
  flush(): void {
    while (!this.#isSendingFile && !this.#isClosed && this.#first < this.#parts.length) {
      const part = this.#parts[this.#first];
      if (types.isUint8Array(part) && this.#sent === 0 && !this.#joinsNext(part)) {
        this.#advance(part.length);
        this.#writePart(part);
      } else {
        this.#writeBuffer();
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
    const written = this.link.tryWrite?.(part, part.length) ?? 0;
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

  /** Copies the next parts into one buffer and writes it. */
  #writeBuffer(): void {
    const isShort = this.buffers.allocatedBytes >= MAX_BYTES_OF_LARGE_CHUNKS;
    const limit = Math.min(this.#waitingBytes, isShort ? SMALL_CHUNK_BYTES : CHUNK_BYTES);
    const buffer = this.buffers.allocate(limit);
    let filled = 0;
    let hasFileBytes = false;
    while (filled < limit && this.#first < this.#parts.length) {
      const part = this.#parts[this.#first] as Part;
      const length = Math.min(part.length - this.#sent, limit - filled);
      if (types.isUint8Array(part)) {
        copyBytes(part, this.#sent, buffer, filled, length);
      } else {
        hasFileBytes = true;
        if (!this.#readSlice(part as FileSlice, buffer, filled, length)) {
          this.buffers.release(buffer);
          return;
        }
      }
      filled += length;
      this.#advance(length);
    }
    const written = this.link.tryWrite?.(buffer, filled) ?? 0;
    if (written === filled) {
      this.buffers.release(buffer);
      return;
    }
    // Only file bytes have to wait for the socket. The others are in memory anyway.
    this.#isSendingFile = hasFileBytes;
    this.link.write(buffer.subarray(written, filled), (error) =>
      this.#onBufferWritten(buffer, error),
    );
  }

  #readSlice(slice: FileSlice, buffer: Buffer, at: number, length: number): boolean {
    try {
      const read = slice.file.read(buffer, at, length, slice.position + this.#sent);
      if (read === length) return true;
      this.onSent(new TruncatedFileError('the log was truncated while a response was sent'));
    } catch (error) {
      this.onSent(asError(error));
    }
    return false;
  }

  #onWritten(error: Error | undefined): void {
    if (error === undefined && !this.#isClosed) this.onSent();
  }

  #onBufferWritten(buffer: Buffer, error: Error | undefined): void {
    this.buffers.release(buffer);
    this.#isSendingFile = false;
    if (error !== undefined || this.#isClosed) return;
    this.flush();
    this.onSent();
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

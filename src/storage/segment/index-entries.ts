/** The entries of an index file: fixed size, big-endian. Either in memory or read from the file. */
import type { DiskFile } from '../../platform/platform';

export interface IndexEntries {
  readonly count: number;
  /** Reads a field of an entry. `at` is the position of the field in the entry. */
  int32(entry: number, at: number): number;
  int64(entry: number, at: number): number;
}

const FIRST_CAPACITY = 32;
const EMPTY = Buffer.alloc(0);

/**
 * Binary search for the last entry for which `isBelow` is true; -1 if there is none. `isBelow` must
 * be true for all entries up to some point and false after it.
 */
export function lastIndexWhere(count: number, isBelow: (entry: number) => boolean): number {
  let low = 0;
  let high = count - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (isBelow(middle)) low = middle + 1;
    else high = middle - 1;
  }
  return high;
}

/** A growing list of entries with the same layout as the file, so that one write saves it. */
export class MemoryIndexEntries implements IndexEntries {
  readonly #entryBytes: number;
  #bytes: Buffer;
  #count: number;

  constructor(entryBytes: number, bytes: Buffer = EMPTY) {
    this.#entryBytes = entryBytes;
    this.#bytes = bytes;
    this.#count = Math.floor(bytes.length / entryBytes);
  }

  get count(): number {
    return this.#count;
  }

  int32(entry: number, at: number): number {
    return this.#bytes.readInt32BE(entry * this.#entryBytes + at);
  }

  int64(entry: number, at: number): number {
    return readInt64(this.#bytes, entry * this.#entryBytes + at);
  }

  /** Adds an entry and returns its position in `bytes`, for the setters below. */
  add(): number {
    const at = this.#count * this.#entryBytes;
    if (at + this.#entryBytes > this.#bytes.length) this.#grow();
    this.#count++;
    return at;
  }

  setInt16(at: number, value: number): void {
    this.#bytes.writeInt16BE(value, at);
  }

  setInt32(at: number, value: number): void {
    this.#bytes.writeInt32BE(value, at);
  }

  setInt64(at: number, value: number): void {
    // Clients can send the largest int64 as a timestamp. As a number, it is rounded up to 2^63.
    if (value >= 2 ** 63) {
      this.#bytes.writeBigInt64BE(2n ** 63n - 1n, at);
      return;
    }
    this.#bytes.writeInt32BE(Math.floor(value / 0x100000000), at);
    this.#bytes.writeUInt32BE(value >>> 0, at + 4);
  }

  truncate(count: number): void {
    this.#count = Math.min(count, this.#count);
  }

  /** The contents of the index file. Valid until the next change. */
  bytes(): Buffer {
    return this.#bytes.subarray(0, this.#count * this.#entryBytes);
  }

  #grow(): void {
    const capacity = Math.max(FIRST_CAPACITY * this.#entryBytes, this.#bytes.length * 2);
    const grown = Buffer.allocUnsafeSlow(capacity);
    this.#bytes.copy(grown);
    this.#bytes = grown;
  }
}

/** For an index that is too large to keep in memory: reads each entry from the file. */
export class FileIndexEntries implements IndexEntries {
  readonly count: number;
  readonly #file: DiskFile;
  readonly #entryBytes: number;
  readonly #entry: Buffer;

  constructor(file: DiskFile, entryBytes: number) {
    this.#file = file;
    this.#entryBytes = entryBytes;
    this.#entry = Buffer.alloc(entryBytes);
    this.count = Math.floor(file.length() / entryBytes);
  }

  int32(entry: number, at: number): number {
    this.#load(entry);
    return this.#entry.readInt32BE(at);
  }

  int64(entry: number, at: number): number {
    this.#load(entry);
    return readInt64(this.#entry, at);
  }

  #load(entry: number): void {
    this.#file.read(this.#entry, 0, this.#entryBytes, entry * this.#entryBytes);
  }
}

function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 0x100000000 + bytes.readUInt32BE(at + 4);
}

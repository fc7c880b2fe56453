/** The contents of a file in memory, in chunks that are allocated when they are needed. */

/** Each partition leaves a part of its last chunk unused, and there can be thousands of them. */
const CHUNK_BYTES = 32 * 1024;
const SMALLEST_CHUNK_BYTES = 512;

/** Growable bytes; bytes that were never written are zero. */
export class ChunkedBuffer {
  readonly #chunks: Uint8Array[] = [];
  #length = 0;
  #allocatedBytes = 0;

  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  get length(): number {
    return this.#length;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    const end = Math.min(position + length, this.#length);
    let at = position;
    while (at < end) {
      const start = at % CHUNK_BYTES;
      const count = Math.min(CHUNK_BYTES - start, end - at);
      const target = into.subarray(offset + at - position, offset + at - position + count);
      const chunk = this.#chunks[Math.floor(at / CHUNK_BYTES)]?.subarray(start, start + count);
      if (chunk !== undefined) target.set(chunk);
      target.fill(0, chunk?.byteLength ?? 0);
      at += count;
    }
    return Math.max(end - position, 0);
  }

  write(bytes: Uint8Array, position: number): void {
    let done = 0;
    while (done < bytes.byteLength) {
      const start = (position + done) % CHUNK_BYTES;
      const count = Math.min(CHUNK_BYTES - start, bytes.byteLength - done);
      const chunk = this.#chunk(Math.floor((position + done) / CHUNK_BYTES), start + count);
      chunk.set(bytes.subarray(done, done + count), start);
      done += count;
    }
    this.#length = Math.max(this.#length, position + bytes.byteLength);
  }

  /** Shortens or extends the contents to `length`; new bytes are zero. */
  truncate(length: number): void {
    if (length < this.#length) {
      const removed = this.#chunks.splice(Math.ceil(length / CHUNK_BYTES));
      for (const chunk of removed) this.#allocatedBytes -= chunk.byteLength;
      this.#chunks[Math.floor(length / CHUNK_BYTES)]?.fill(0, length % CHUNK_BYTES);
    }
    this.#length = length;
  }

  #chunk(index: number, neededBytes: number): Uint8Array {
    const chunk = this.#chunks[index];
    if (chunk !== undefined && chunk.byteLength >= neededBytes) return chunk;
    let size = Math.max(chunk?.byteLength ?? 0, SMALLEST_CHUNK_BYTES);
    while (size < neededBytes) size *= 2;
    // Only the first chunk starts small: a file that needs a second chunk is large anyway.
    const grown = new Uint8Array(index > 0 ? CHUNK_BYTES : size);
    if (chunk !== undefined) grown.set(chunk);
    while (this.#chunks.length < index) this.#chunks.push(new Uint8Array(0));
    this.#chunks[index] = grown;
    this.#allocatedBytes += grown.byteLength - (chunk?.byteLength ?? 0);
    return grown;
  }
}

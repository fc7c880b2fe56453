/**
 * The block of a segment that was read last. A small fetch finds its first batch, finds its last
 * batch and copies the records. All three steps usually need the same block, so it is read once.
 */
import { copyBytes } from '../../protocol/codec/parts';

/**
 * Index entries are about 4 KiB apart, so a lookup usually needs one block. Reading a block from
 * the page cache takes about 2 µs.
 */
const BLOCK_BYTES = 8192;

/** Bytes of such a file change only when it is truncated. */
interface AppendOnlyFile {
  readonly truncationCount: number;
  readAt(into: Uint8Array, offset: number, length: number, position: number): number;
}

/** All logs of a broker share one buffer. */
export class ReadBuffer {
  readonly bytes = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #file: AppendOnlyFile | undefined;
  #truncationCount = 0;
  #start = 0;
  #length = 0;

  /** Where this range of the file starts in `bytes`; -1 if the buffer lacks any of it. */
  indexOf(file: AppendOnlyFile, position: number, length: number): number {
    if (file !== this.#file || file.truncationCount !== this.#truncationCount) return -1;
    const index = position - this.#start;
    return index >= 0 && index + length <= this.#length ? index : -1;
  }

  /** Reads the block that starts at `position`, but not beyond `end`. */
  fill(file: AppendOnlyFile, position: number, end: number): void {
    // If the read throws, the bytes belong to no file.
    this.clear();
    this.#length = file.readAt(this.bytes, 0, Math.min(BLOCK_BYTES, end - position), position);
    this.#file = file;
    this.#truncationCount = file.truncationCount;
    this.#start = position;
  }

  clear(): void {
    this.#file = undefined;
  }

  /** The same as `file.readAt`, without a system call if the buffer contains the bytes. */
  read(
    file: AppendOnlyFile,
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): number {
    const index = this.indexOf(file, position, length);
    if (index < 0) return file.readAt(into, offset, length, position);
    copyBytes(this.bytes, index, into, offset, length);
    return length;
  }
}

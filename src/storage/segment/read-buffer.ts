/**
 * The blocks of segments that were read last. A small fetch finds its first batch, finds its last
 * batch and copies the records. All three steps usually need the same block, so it is read once.
 * Other partitions and consumers come between the steps, so there are several blocks.
 */
import { copyBytes } from '../../protocol/codec/parts';

/** A block starts at a multiple of this. So a position can be in only two blocks. */
const PAGE_BYTES = 4096;
/**
 * Index entries are about 4 KiB apart, so a lookup usually needs one block. Reading a block from
 * the page cache takes about 2 µs.
 */
const BLOCK_BYTES = 2 * PAGE_BYTES;
const BLOCK_COUNT = 64;
/** The first blocks of files are this far apart. It is odd, so that all blocks are used. */
const FILE_DISTANCE = 25;

/** Bytes of such a file change only when it is truncated. */
interface AppendOnlyFile {
  readonly truncationCount: number;
  readAt(into: Uint8Array, offset: number, length: number, position: number): number;
}

class Block {
  file: AppendOnlyFile | undefined;
  truncationCount = 0;
  /** Its position in the file. */
  start = 0;
  length = 0;

  /** `at` is its position in the buffer. */
  constructor(readonly at: number) {}

  has(file: AppendOnlyFile, position: number, length: number): boolean {
    if (file !== this.file || file.truncationCount !== this.truncationCount) return false;
    return position >= this.start && position + length <= this.start + this.length;
  }
}

/** All logs of a broker share one buffer. Each page of a file has a fixed block in it. */
export class ReadBuffer {
  readonly bytes = Buffer.allocUnsafeSlow(BLOCK_COUNT * BLOCK_BYTES);
  readonly #blocks = Array.from({ length: BLOCK_COUNT }, (_, at) => new Block(at * BLOCK_BYTES));
  /** For each file, the number of the block for its first page. */
  readonly #firstBlocks = new WeakMap<AppendOnlyFile, number>();
  #nextFirstBlock = 0;
  #last = this.#blockOf(0, 0);

  /** Where this range of the file starts in `bytes`; -1 if the buffer lacks any of it. */
  indexOf(file: AppendOnlyFile, position: number, length: number): number {
    if (!this.#last.has(file, position, length)) {
      const first = this.#firstBlocks.get(file) ?? 0;
      const own = this.#blockOf(first, position);
      const block = own.has(file, position, length)
        ? own
        : this.#blockOf(first, Math.max(position - PAGE_BYTES, 0));
      if (!block.has(file, position, length)) return -1;
      this.#last = block;
    }
    return this.#last.at + position - this.#last.start;
  }

  /** Reads a block with at least 4 KiB from `position` on, but not beyond `end`. */
  fill(file: AppendOnlyFile, position: number, end: number): void {
    const block = this.#blockOf(this.#firstBlocks.get(file) ?? this.#addFile(file), position);
    // If the read throws, the bytes belong to no file.
    block.file = undefined;
    const start = position - (position % PAGE_BYTES);
    block.length = file.readAt(this.bytes, block.at, Math.min(BLOCK_BYTES, end - start), start);
    block.file = file;
    block.truncationCount = file.truncationCount;
    block.start = start;
    this.#last = block;
  }

  clear(): void {
    for (const block of this.#blocks) block.file = undefined;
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

  #blockOf(first: number, position: number): Block {
    return this.#blocks[(first + Math.floor(position / PAGE_BYTES)) % BLOCK_COUNT] as Block;
  }

  #addFile(file: AppendOnlyFile): number {
    const first = this.#nextFirstBlock;
    this.#nextFirstBlock = (first + FILE_DISTANCE) % BLOCK_COUNT;
    this.#firstBlocks.set(file, first);
    return first;
  }
}

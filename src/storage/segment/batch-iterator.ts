/** Iterates over the batches of a segment. Reads only their headers, in blocks. */
import type { LeaderEpoch, Offset } from '../../base/ids';
import { BATCH_OVERHEAD } from '../../protocol/records/batch';
import { batchSizeAt, CORRUPT, TORN } from '../../protocol/records/batches';
import { CorruptLogError } from '../errors';
import * as header from './batch-header';
import type { DataFile } from './data-file';
import type { ReadBuffer } from './read-buffer';

/** A batch and where it is in the file. */
export interface BatchPosition {
  readonly position: number;
  readonly size: number;
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly maxTimestamp: number;
  readonly leaderEpoch: LeaderEpoch;
}

/** Iterators share their buffer, so the current batch is valid until any iterator moves. */
export class BatchIterator {
  readonly #file: DataFile;
  readonly #block: ReadBuffer;
  readonly #buffer: Buffer;
  readonly #end: number;
  /** Position in the buffer of the current batch. */
  #at = 0;
  #nextPosition: number;
  #position = 0;
  #size = 0;

  /** `start` and `end` are positions at which a batch starts or ends. */
  constructor(file: DataFile, buffer: ReadBuffer, start: number, end: number) {
    this.#file = file;
    this.#block = buffer;
    this.#buffer = buffer.bytes;
    this.#nextPosition = start;
    this.#end = end;
  }

  /**
   * Moves to the next batch. Returns false at the end. Throws CorruptLogError if there is no valid
   * batch. Recovery removes such bytes, so the file was corrupted while the broker was running.
   */
  next(): boolean {
    const position = this.#nextPosition;
    if (position >= this.#end) return false;
    const wanted = Math.min(BATCH_OVERHEAD, this.#end - position);
    this.#at = this.#block.indexOf(this.#file, position, wanted);
    if (this.#at < 0) {
      this.#block.fill(this.#file, position, this.#end);
      this.#at = this.#block.indexOf(this.#file, position, wanted);
    }
    const size =
      this.#at >= 0 ? batchSizeAt(this.#buffer, this.#at, this.#at + this.#end - position) : TORN;
    if (size === TORN || size === CORRUPT) {
      // The file may be repaired, so the next attempt must read it again.
      this.#block.clear();
      throw new CorruptLogError(`no valid batch at position ${position} of ${this.#file.path}`);
    }
    this.#position = position;
    this.#size = size;
    this.#nextPosition = position + size;
    return true;
  }

  get position(): number {
    return this.#position;
  }

  get size(): number {
    return this.#size;
  }

  get baseOffset(): Offset {
    return header.baseOffset(this.#buffer, this.#at);
  }

  get lastOffset(): Offset {
    return header.lastOffset(this.#buffer, this.#at);
  }

  get maxTimestamp(): number {
    return header.maxTimestamp(this.#buffer, this.#at);
  }

  get leaderEpoch(): LeaderEpoch {
    return header.leaderEpoch(this.#buffer, this.#at);
  }

  get hasProducerId(): boolean {
    return header.hasProducerId(this.#buffer, this.#at);
  }

  get isControl(): boolean {
    return header.isControl(this.#buffer, this.#at);
  }

  /** A copy that remains valid after the next step. */
  get current(): BatchPosition {
    const { position, size, baseOffset, lastOffset, maxTimestamp, leaderEpoch } = this;
    return { position, size, baseOffset, lastOffset, maxTimestamp, leaderEpoch };
  }

  /** The 61 bytes of the batch header. Valid until the next step of any iterator. */
  get header(): Buffer {
    return this.#buffer.subarray(this.#at, this.#at + BATCH_OVERHEAD);
  }
}

/** Counts the memory that brokers without a data directory use for their data. */
import { runInThisContext } from 'node:vm';
import { processMemoryBytes } from '../process/memory-limit';

const MIB = 1024 * 1024;
/** What Node.js, two worker threads and their codecs take with batches of a few megabytes. */
const OVERHEAD_BYTES = 128 * MIB;
/** The other half of the rest is for requests, the heap and the program that embeds the broker. */
const LIMIT_SHARE = 1 / 2;
/** A container that is too small for large batches must still be useful for ordinary ones. */
const MIN_LIMIT_SHARE = 1 / 4;
/** See `hasReserveFor`. */
const RESERVE_SHARE = 1 / 8;
/** Measuring visits every file, so it waits until this share of the limit was added or freed. */
const MEASURE_SHARE = 1 / 128;
/** Retention and compaction skip the active segment, and compaction copies whole segments. */
const SEGMENT_SHARE = 1 / 32;
/** The cleaner's offset maps do not count as used, so they must be small. */
const OFFSET_MAP_SHARE = 1 / 16;

interface Totals {
  usedBytes: number;
}

/**
 * Jest loads this module for each test file, with a new global object. So the totals are created
 * in the main context, where they also keep no test file's context alive.
 */
const sharedTotals = (): Totals =>
  runInThisContext(`globalThis[Symbol.for('ottla.memory')] ??= { usedBytes: 0 }`);

const computeLimitBytes = (memoryBytes: number): number =>
  Math.floor(Math.max(LIMIT_SHARE * (memoryBytes - OVERHEAD_BYTES), MIN_LIMIT_SHARE * memoryBytes));

export interface MemoryAccountOptions {
  /** Tells the user that records are rejected. */
  readonly warn: (message: string) => void;
  /** The bytes that followers in this process have yet to copy. They count as used. */
  readonly measureUnreplicated?: () => number;
}

/**
 * The memory of one broker or cluster. All accounts of a thread share one limit. An account never
 * fails a write: code that accepts new records asks `hasRoomFor` first.
 */
export class MemoryAccount {
  readonly limitBytes = computeLimitBytes(processMemoryBytes());
  readonly maxSegmentBytes = Math.floor(SEGMENT_SHARE * this.limitBytes);
  readonly maxOffsetMapBytes = Math.floor(OFFSET_MAP_SHARE * this.limitBytes);
  readonly #totals = sharedTotals();
  #allocatedBytes = 0;
  #unreplicatedBytes = 0;
  #unmeasuredBytes = 0;
  /** An account shares this object with its children, so that they warn only once together. */
  #warning = { isSent: false };
  #isClosed = false;

  constructor(private readonly options: MemoryAccountOptions) {}

  /** Says what the limit is, and what to do about it. */
  get limitMessage(): string {
    return (
      `ottla keeps at most ${Math.round(this.limitBytes / MIB)} MiB of records in memory. ` +
      'Delete topics, call reset(), or keep the records on disk with the option dataDir or ' +
      'with `ottla start --data DIR`.'
    );
  }

  hasRoomFor(bytes: number): boolean {
    return this.#totals.usedBytes + bytes <= this.limitBytes;
  }

  /** Like `hasRoomFor` with a slightly higher limit, for writes that should work at the limit. */
  hasReserveFor(bytes: number): boolean {
    return this.#totals.usedBytes + bytes <= (1 + RESERVE_SHARE) * this.limitBytes;
  }

  /** Counts allocated bytes, or freed ones if `bytes` is negative. */
  add(bytes: number): void {
    if (bytes === 0 || this.#isClosed) return;
    const wasHalfFull = !this.hasRoomFor(this.limitBytes / 2);
    this.#allocatedBytes += bytes;
    this.#totals.usedBytes += bytes;
    this.#unmeasuredBytes += Math.abs(bytes);
    if (this.#unmeasuredBytes >= MEASURE_SHARE * this.limitBytes) this.#measure();
    if (wasHalfFull && this.hasRoomFor(this.limitBytes / 2)) this.#warning.isSent = false;
  }

  /** Warns once, and again only after half of the memory has become free. */
  reportRejection(): void {
    if (this.#warning.isSent) return;
    this.#warning.isSent = true;
    this.options.warn(this.limitMessage);
  }

  /** Creates a separate account that shares the warning of this one. The caller must close it. */
  createChild(): MemoryAccount {
    const child = new MemoryAccount({ warn: this.options.warn });
    child.#warning = this.#warning;
    return child;
  }

  /** Gives all bytes back to the other accounts. Later changes do not count. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#totals.usedBytes -= this.#allocatedBytes + this.#unreplicatedBytes;
  }

  #measure(): void {
    const bytes = this.options.measureUnreplicated?.() ?? 0;
    this.#totals.usedBytes += bytes - this.#unreplicatedBytes;
    this.#unreplicatedBytes = bytes;
    this.#unmeasuredBytes = 0;
  }
}

export const MEMORY_FULL_EVENT = 'rejecting records at the memory limit';

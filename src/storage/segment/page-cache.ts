/**
 * Keeps the event loop from waiting for the disk. No portable call tells what the page cache
 * contains. So bytes count as cached only if they were written or loaded in the last seconds.
 * Other bytes are loaded on another thread before they are read, which is quick if they are cached.
 */
import type { Offset } from '../../base/ids';
import { systemErrorCode } from '../../base/system-error';
import type { Clock } from '../../platform/platform';
import { StorageError } from '../errors';

/** What was written or loaded in this period or in the one before counts as cached. */
const PERIOD_MS = 1000;
const BLOCK_BYTES = 64 * 1024;
/** One load has at most 4 MiB. */
const MAX_BLOCKS = 64;
/** For a sequential reader, this many times the requested size is read ahead. */
const READ_AHEAD_FACTOR = 4;
/** Node.js has four threads for files and host names. The others stay free for fsyncs. */
const MAX_RUNNING = 2;
/** With a longer queue, readers block instead. That applies back pressure to their clients. */
const MAX_WAITING = 20_000;
/** A fast producer can push its own records out of a small page cache within a period. */
const MAX_TAIL_BYTES = 64 * 1024 * 1024;
/** What was written in the last 30 to 60 periods is recent: probably cached, but not certainly. */
const RECENT_PERIODS = 30;

export interface LoadableFile {
  readonly size: number;
  load(position: number, length: number): Promise<void>;
}

/** A queue of loads, for either recent or old bytes. */
class Queue {
  running = 0;
  /** Also counts those that wait for the load before them in their file. */
  unfinished = 0;
  readonly waiting: (() => void)[] = [];
}

/** Some consecutive blocks. `loading` is undefined when they are loaded. */
interface Load {
  readonly queue: Queue;
  loading: Promise<void> | undefined;
}

type LoadsByBlock = Map<LoadableFile, Map<number, Load>>;

/** All logs of a broker share one. */
export class PageCache {
  #period = 0;
  #current: LoadsByBlock = new Map();
  #previous: LoadsByBlock = new Map();
  /**
   * A follower that lags by a few seconds would never catch up if it queued behind a replay from a
   * slow disk. So recent bytes have a queue of their own.
   */
  readonly #recent = new Queue();
  readonly #old = new Queue();

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {}

  period(): number {
    const period = Math.floor(this.clock.monotonicMs() / PERIOD_MS);
    if (period !== this.#period) {
      this.#previous = period === this.#period + 1 ? this.#current : new Map();
      this.#current = new Map();
      this.#period = period;
    }
    return period;
  }

  /**
   * Returns undefined if the bytes from `start` until `end` can be read without waiting. Otherwise
   * it loads them. Read them when the promise resolves, without calling this again. It also
   * resolves if the disk fails, because that read then reports the error.
   */
  load(
    file: LoadableFile,
    start: number,
    end: number,
    isRecent = false,
  ): Promise<unknown> | undefined {
    const queue = isRecent ? this.#recent : this.#old;
    if (start >= end || queue.unfinished >= MAX_WAITING) return undefined;
    this.period();
    const first = Math.floor(start / BLOCK_BYTES);
    const until = Math.ceil(end / BLOCK_BYTES);
    let loads: Set<Promise<void>> | undefined;
    for (let block = first; block < until; block++) {
      const { loading } = this.#find(file, block) ?? this.#start(file, block, until, queue);
      if (loading === undefined) continue;
      loads ??= new Set();
      loads.add(loading);
    }
    const isSequential = first > 0 && this.#find(file, first - 1) !== undefined;
    if (isSequential && this.#hasFreeThread()) this.#readAhead(file, until, until - first, queue);
    return loads && Promise.all(loads);
  }

  #hasFreeThread(): boolean {
    return this.#recent.running + this.#old.running < MAX_RUNNING;
  }

  #readAhead(file: LoadableFile, next: number, blocksRead: number, queue: Queue): void {
    const count = Math.min(READ_AHEAD_FACTOR * blocksRead, MAX_BLOCKS);
    const blocksInFile = Math.ceil(file.size / BLOCK_BYTES);
    const limit = Math.min(next + count, blocksInFile);
    let first = limit;
    while (first > next && this.#find(file, first - 1) === undefined) first--;
    if (first < limit) this.#start(file, first, Math.min(first + count, blocksInFile), queue);
  }

  #find(file: LoadableFile, block: number): Load | undefined {
    return this.#current.get(file)?.get(block) ?? this.#previous.get(file)?.get(block);
  }

  /** Loads `first` and the unknown blocks that follow it, up to `limit`. */
  #start(file: LoadableFile, first: number, limit: number, queue: Queue): Load {
    let until = first + 1;
    while (until < Math.min(limit, first + MAX_BLOCKS) && !this.#find(file, until)) until++;
    const load: Load = { queue, loading: undefined };
    const note = (): void => {
      const blocks = this.#current.get(file) ?? new Map<number, Load>();
      this.#current.set(file, blocks);
      for (let block = first; block < until; block++) blocks.set(block, load);
    };
    note();
    const period = this.#period;
    const run = () => this.#run(file, first * BLOCK_BYTES, until * BLOCK_BYTES, queue);
    // The system reads ahead in large requests only as long as a file is read in order. Two threads
    // that load neighboring parts cause 50 % more requests to the disk.
    const before = this.#find(file, first - 1);
    const earlier = before?.queue === queue ? before.loading : undefined;
    queue.unfinished += 1;
    load.loading = (earlier?.then(run) ?? run()).then(() => {
      queue.unfinished -= 1;
      load.loading = undefined;
      if (this.period() !== period) note();
    });
    return load;
  }

  async #run(file: LoadableFile, start: number, end: number, queue: Queue): Promise<void> {
    if (this.#hasFreeThread()) queue.running += 1;
    else await new Promise<void>((resolve) => queue.waiting.push(resolve));
    try {
      await file.load(start, end - start);
    } catch (error) {
      ignoreLoadError(error);
    } finally {
      queue.running -= 1;
      this.#runNext();
    }
  }

  /** While loads wait in both queues, each queue gets one of the threads. */
  #runNext(): void {
    const [recent, old] = [this.#recent, this.#old];
    const prefersRecent = recent.running === 0 || old.waiting.length === 0;
    const queue = prefersRecent && recent.waiting.length > 0 ? recent : old;
    const next = queue.waiting.shift();
    if (next === undefined) return;
    queue.running += 1;
    next();
  }
}

/** The read that follows a load hits the same disk error, and reports it. */
export function ignoreLoadError(error: unknown): void {
  if (systemErrorCode(error) === undefined && !(error instanceof StorageError)) throw error;
}

/** The appends to a segment in the last two periods of some length. */
class Appends {
  /** The period of the last append. */
  #period = Number.NEGATIVE_INFINITY;
  /** The first append of that period, and that of the period before if it had one. */
  #latest = { offset: 0, position: 0 };
  first = this.#latest;

  /** Returns whether this is the first append of its period, or follows a truncation. */
  add(period: number, offset: Offset, position: number): boolean {
    if (period === this.#period && position > this.#latest.position) return false;
    const start = { offset, position };
    const isContinued = period === this.#period + 1 && position > this.#latest.position;
    this.first = isContinued ? this.#latest : start;
    this.#latest = start;
    this.#period = period;
    return true;
  }

  /** Where they start in a segment with this size. It is `size` if there are none. */
  start(period: number, size: number): number {
    return period > this.#period + 1 ? size : Math.min(size, this.first.position);
  }
}

/** The end of a segment that was appended just now, and so is in the page cache. */
export class CachedTail {
  readonly #fresh = new Appends();
  readonly #recent = new Appends();

  constructor(private readonly cache: PageCache) {}

  appended(offset: Offset, position: number): void {
    const period = this.cache.period();
    if (!this.#fresh.add(period, offset, position)) return;
    this.#recent.add(Math.floor(period / RECENT_PERIODS), offset, position);
  }

  /** Where the tail of a segment with this size starts. It is `size` if there is none. */
  start(size: number): number {
    return Math.max(this.#fresh.start(this.cache.period(), size), size - MAX_TAIL_BYTES);
  }

  /** True if the tail certainly has the offset. This avoids the index lookup. */
  has(offset: Offset, size: number): boolean {
    const { first } = this.#fresh;
    return offset >= first.offset && this.start(size) === first.position;
  }

  /** Whether some of the bytes before `end` are recent. */
  isRecent(end: number, size: number): boolean {
    const period = Math.floor(this.cache.period() / RECENT_PERIODS);
    return Math.min(end, size) > this.#recent.start(period, size);
  }
}

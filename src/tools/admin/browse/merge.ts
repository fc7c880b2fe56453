/**
 * Merges the records of several partitions into one list by timestamp, forward or backward, and
 * keeps the offset order of each. Pages (`page.ts`) and the live list (`live.ts`) both use it.
 */
import type { Offset } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { eachInTurns } from '../../../base/steps';
import { sumBy } from '../sum-by';
import { SCAN_BYTES } from './find-records';
import { MAX_FETCH_BYTES, type Reader, type ReadResult, readRows } from './read';
import type { Row } from './rows';
import { problemOf, type Source } from './sources';

export type Direction = 'older' | 'newer';

/** The next row, or a finished Fetch with the uncompressed size of the records that it scanned. */
type MergeStep =
  | { readonly kind: 'row'; readonly row: Row }
  | { readonly kind: 'fetch'; readonly bytesRead: number };

/** The records that a filter could not check, because no schema decodes them. */
export interface UndecodedRecords {
  readonly count: number;
  readonly example?: Pick<Row, 'topic' | 'partition' | 'offset'>;
}

export const PAGE_ROWS = 200;
/** Fetches start small and grow, because a page needs only a few rows of most partitions. */
const FIRST_FETCH_BYTES = 32 * 1024;
const FETCH_GROWTH_FACTOR = 4;
const FIRST_SPAN_OFFSETS = 8;
const MAX_SPAN_GROWTH_FACTOR = 8;
/** A backward step aims to fill this fraction of a Fetch response, so that it rarely overshoots. */
const TARGET_FILL = 0.8;

/**
 * Yields up to `PAGE_ROWS` rows. It also yields after each Fetch, so that the caller can report
 * progress or stop a long search. A failed partition drops out, and its source gets a `problem`.
 */
export async function* merge(
  reader: Reader,
  scanners: readonly PartitionScanner[],
  direction: Direction,
): AsyncGenerator<MergeStep> {
  const rowsPerPartition = Math.ceil(PAGE_ROWS / scanners.length);
  const queue: PartitionScanner[] = [];
  const enqueue = (scanner: PartitionScanner): void => {
    if (scanner.offsetsLeft === 0 || scanner.source.problem !== undefined) return;
    insertSorted(queue, scanner, direction);
  };
  await eachInTurns(reader.client.platform.clock, scanners, enqueue);

  let rowCount = 0;
  while (rowCount < PAGE_ROWS) {
    const scanner = queue.pop();
    if (scanner === undefined) return;
    const row = scanner.take();
    if (row === undefined) {
      yield { kind: 'fetch', bytesRead: await scanner.read(reader, rowsPerPartition) };
    } else {
      rowCount += 1;
      yield { kind: 'row', row };
    }
    enqueue(scanner);
  }
}

/** Inserts by binary search, so that the scanner with the next row stays last in the queue. */
function insertSorted(
  queue: PartitionScanner[],
  scanner: PartitionScanner,
  direction: Direction,
): void {
  let low = 0;
  let high = queue.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const pivot = queue[middle];
    invariant(pivot, 'a binary search stays inside the queue');
    const comesFirst = direction === 'newer' ? isOlder(scanner, pivot) : isOlder(pivot, scanner);
    if (comesFirst) low = middle + 1;
    else high = middle;
  }
  queue.splice(low, 0, scanner);
}

function isOlder(left: PartitionScanner, right: PartitionScanner): boolean {
  if (left.nextMs === right.nextMs) return isBefore(left.source, right.source);
  return left.nextMs < right.nextMs;
}

/** Defines the order of partitions whose records have the same timestamp. */
export function isBefore(left: Source, right: Pick<Source, 'name'>): boolean {
  return left.name < right.name;
}

/** Counts the records that the scanners could not decode, and names one of them. */
export function summarizeUndecoded(scanners: readonly PartitionScanner[]): UndecodedRecords {
  const count = sumBy(scanners, (scanner) => scanner.undecodedCount);
  for (const { source, undecodedOffset: offset } of scanners) {
    if (offset === undefined) continue;
    return { count, example: { topic: source.topic, partition: source.partition, offset } };
  }
  return { count };
}

/** Reads one partition in one direction. */
export class PartitionScanner {
  /** Rows that were read but not taken. The next one is last. */
  #rows: Row[] = [];
  /** The boundary between read and unread offsets. */
  #position: Offset;
  /** How many offsets the next step backward tries to cover. */
  #span = FIRST_SPAN_OFFSETS;
  #maxBytes = FIRST_FETCH_BYTES;
  #rowsTaken = 0;
  /** How many records the filter could not check, because they could not be decoded. */
  undecodedCount = 0;
  /** The offset of one of them. */
  undecodedOffset: Offset | undefined;

  constructor(
    readonly source: Source,
    private readonly direction: Direction,
    /** The start position. `newer` includes this offset, and `older` begins just below it. */
    readonly origin: Offset,
    /** Where reading stops. */
    private readonly stopOffset: Offset,
    /** An estimate of the next record's timestamp, used until that record is read. */
    private expectedMs = direction === 'older' ? Infinity : -Infinity,
  ) {
    this.#position = origin;
  }

  /** The boundary of the offsets that were already taken or did not match. */
  get boundary(): Offset {
    const nextRow = this.#rows.at(-1);
    if (nextRow === undefined) return this.#position;
    return this.direction === 'older' ? nextRow.offset + 1 : nextRow.offset;
  }

  get offsetsRead(): number {
    return Math.abs(this.#position - this.origin);
  }

  /** The offsets between `boundary` and `stopOffset`. */
  get offsetsLeft(): number {
    return Math.abs(this.stopOffset - this.boundary);
  }

  /** The timestamp of the next row, or an estimate if that row has not been read. */
  get nextMs(): number {
    const nextRow = this.#rows.at(-1);
    return nextRow === undefined ? this.expectedMs : Number(nextRow.timestamp);
  }

  /** Removes and returns the next row. Returns undefined if `read` has to be called first. */
  take(): Row | undefined {
    const row = this.#rows.pop();
    if (row !== undefined) this.#rowsTaken += 1;
    return row;
  }

  /**
   * Fetches once, and keeps up to `rowShare` rows, or more if the partition has already supplied
   * more. Returns the number of scanned bytes. A failed request becomes the source's `problem`.
   */
  async read(reader: Reader, rowShare: number): Promise<number> {
    const limit = Math.min(PAGE_ROWS, Math.max(rowShare, this.#rowsTaken));
    const maxBytes = this.#maxBytes;
    this.#maxBytes = Math.min(MAX_FETCH_BYTES, FETCH_GROWTH_FACTOR * maxBytes);
    try {
      if (this.direction === 'newer') return await this.#readForward(reader, limit, maxBytes);
      return await this.#readBackward(reader, limit, maxBytes);
    } catch (error) {
      this.source.problem = problemOf(error);
      return 0;
    }
  }

  async #readForward(reader: Reader, limit: number, maxBytes: number): Promise<number> {
    const range = { from: this.#position, to: this.stopOffset, maxBytes };
    const result = await readRows(reader, this.source, range, { limit, keeps: 'first' });
    result.rows.reverse();
    this.#advanceTo(result.next, result);
    return result.bytes;
  }

  /** Kafka reads only forward, so this guesses how far back one Fetch reaches. */
  async #readBackward(reader: Reader, limit: number, maxBytes: number): Promise<number> {
    const to = this.#position;
    const from = Math.max(this.stopOffset, to - this.#span);
    const range = { from, to, floor: this.stopOffset, maxBytes };
    const result = await readRows(reader, this.source, range, { limit, keeps: 'last' });
    if (result.next < to) {
      // These rows would leave a gap. The next attempt goes back only half as far.
      this.#span = Math.ceil((to - from) / 2);
      return result.bytes;
    }

    const fill = Math.max(result.usedBytes / this.#maxBytes, result.bytes / SCAN_BYTES);
    const growthFactor = Math.min(MAX_SPAN_GROWTH_FACTOR, TARGET_FILL / fill);
    this.#span = Math.ceil((to - result.from) * growthFactor);
    const [oldestRow] = result.rows;
    this.#advanceTo(result.hasMore && oldestRow ? oldestRow.offset : result.from, result);
    return result.bytes;
  }

  #advanceTo(position: Offset, result: ReadResult): void {
    this.#position = position;
    this.#rows = result.rows;
    this.undecodedCount += result.undecoded;
    this.undecodedOffset ??= result.undecodedOffset;
    const [furthestRow] = result.rows;
    this.expectedMs = Number(furthestRow?.timestamp ?? result.firstBatchMs ?? this.expectedMs);
  }
}

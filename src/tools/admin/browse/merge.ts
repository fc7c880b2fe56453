/**
 * Merges the records of several partitions into one list by timestamp, forward or backward, and
 * keeps the offset order of each. Pages (`page.ts`) and the live list (`live.ts`) both use it.
 */
import type { Offset } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { eachInTurns } from '../../../base/steps';
import { sumBy } from '../../../base/sum';
import { MAX_SCAN_BYTES } from './find-records';
import { MAX_FETCH_BYTES, type Reader, type ReadResult, readRows } from './read';
import type { Row } from './rows';
import { describeRequestFailure, type Source } from './sources';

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

export const MAX_PAGE_ROWS = 200;
/** Fetches start small and grow, because a page needs only a few rows of most partitions. */
const FIRST_FETCH_BYTES = 32 * 1024;
const FETCH_GROWTH_FACTOR = 4;
const FIRST_SPAN_OFFSETS = 8;
const MAX_SPAN_GROWTH_FACTOR = 8;
/** A backward step aims to fill this fraction of a Fetch response, so that it rarely overshoots. */
const TARGET_FILL = 0.8;

/**
 * Yields up to `MAX_PAGE_ROWS` rows. It also yields after each Fetch, so that the caller can report
 * progress or stop a long search. A failed partition drops out, and its source gets a `problem`.
 */
export async function* mergePartitions(
  reader: Reader,
  scanners: readonly PartitionScanner[],
  direction: Direction,
): AsyncGenerator<MergeStep> {
  const rowsPerPartition = Math.ceil(MAX_PAGE_ROWS / scanners.length);
  const queue: PartitionScanner[] = [];
  const enqueue = (scanner: PartitionScanner): void => {
    if (scanner.offsetsLeft === 0 || scanner.source.problem !== undefined) return;
    insertSorted(queue, scanner, direction);
  };
  await eachInTurns(reader.client.platform.clock, scanners, enqueue);

  let rowCount = 0;
  while (rowCount < MAX_PAGE_ROWS) {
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
    const isTakenSooner = direction === 'newer' ? isOlder(scanner, pivot) : isOlder(pivot, scanner);
    if (isTakenSooner) low = middle + 1;
    else high = middle;
  }
  queue.splice(low, 0, scanner);
}

function isOlder(left: PartitionScanner, right: PartitionScanner): boolean {
  if (left.nextTimestampMs === right.nextTimestampMs) {
    return precedesOnTie(left.source.name, right.source.name);
  }
  return left.nextTimestampMs < right.nextTimestampMs;
}

/** Defines the order of partitions whose records have the same timestamp. */
export function precedesOnTie(leftName: string, rightName: string): boolean {
  return leftName < rightName;
}

/** Counts the records that the scanners could not decode, and names one of them. */
export function summarizeUndecoded(scanners: readonly PartitionScanner[]): UndecodedRecords {
  const summaries = scanners.map(({ undecoded }) => undecoded);
  const count = sumBy(summaries, (summary) => summary.count);
  const example = summaries.find((summary) => summary.example !== undefined)?.example;
  return example === undefined ? { count } : { count, example };
}

interface ScannerOptions {
  readonly direction: Direction;
  /** Where reading starts. `newer` includes this offset, and `older` begins just below it. */
  readonly startOffset: Offset;
  /** Where reading stops. `newer` ends just below this offset, and `older` includes it. */
  readonly stopOffset: Offset;
  /** An estimate of the first record's timestamp. Without one, the partition is read at once. */
  readonly expectedTimestampMs?: number | undefined;
}

/** Reads one partition in one direction. */
export class PartitionScanner {
  readonly startOffset: Offset;
  readonly #stopOffset: Offset;
  readonly #direction: Direction;
  /** Infinite without an estimate, so that the merge reads this partition before any row. */
  #expectedTimestampMs: number;
  /** Rows that were read but not taken. The next one is last. */
  #rows: Row[] = [];
  /** The boundary between read and unread offsets. */
  #fetchOffset: Offset;
  /** How many offsets the next step backward tries to cover. */
  #span = FIRST_SPAN_OFFSETS;
  #nextFetchBytes = FIRST_FETCH_BYTES;
  #rowsTaken = 0;
  #undecodedCount = 0;
  /** The offset of one undecoded record, as an example for the user. */
  #undecodedOffset: Offset | undefined;

  constructor(
    readonly source: Source,
    options: ScannerOptions,
  ) {
    const { direction, startOffset, stopOffset, expectedTimestampMs } = options;
    this.startOffset = startOffset;
    this.#stopOffset = stopOffset;
    this.#direction = direction;
    this.#fetchOffset = startOffset;
    const beforeAnyRowMs = direction === 'older' ? Infinity : -Infinity;
    this.#expectedTimestampMs = expectedTimestampMs ?? beforeAnyRowMs;
  }

  get undecoded(): UndecodedRecords {
    if (this.#undecodedOffset === undefined) return { count: 0 };
    const { topic, partition } = this.source;
    const example = { topic, partition, offset: this.#undecodedOffset };
    return { count: this.#undecodedCount, example };
  }

  /** The `startOffset` from which a new scanner would return the rows that are not taken yet. */
  get resumeOffset(): Offset {
    const nextRow = this.#rows.at(-1);
    if (nextRow === undefined) return this.#fetchOffset;
    return this.#direction === 'older' ? nextRow.offset + 1 : nextRow.offset;
  }

  get offsetsRead(): number {
    return Math.abs(this.#fetchOffset - this.startOffset);
  }

  /** The offsets between `resumeOffset` and `stopOffset`. */
  get offsetsLeft(): number {
    return Math.abs(this.#stopOffset - this.resumeOffset);
  }

  /** The timestamp of the next row, or an estimate if that row has not been read. */
  get nextTimestampMs(): number {
    const nextRow = this.#rows.at(-1);
    return nextRow === undefined ? this.#expectedTimestampMs : Number(nextRow.timestamp);
  }

  /** Removes and returns the next row. Returns undefined if `read` has to be called first. */
  take(): Row | undefined {
    const row = this.#rows.pop();
    if (row !== undefined) this.#rowsTaken += 1;
    return row;
  }

  /**
   * Fetches once, and keeps up to `rowsPerPartition` rows, or more if the partition has already
   * supplied more. Returns the scanned bytes. A failed request becomes the source's `problem`.
   */
  async read(reader: Reader, rowsPerPartition: number): Promise<number> {
    invariant(this.#rows.length === 0, 'a scanner reads only after all its rows were taken');
    const limit = Math.min(MAX_PAGE_ROWS, Math.max(rowsPerPartition, this.#rowsTaken));
    const maxBytes = this.#nextFetchBytes;
    this.#nextFetchBytes = Math.min(MAX_FETCH_BYTES, FETCH_GROWTH_FACTOR * maxBytes);
    try {
      if (this.#direction === 'newer') return await this.#readForward(reader, limit, maxBytes);
      return await this.#readBackward(reader, limit, maxBytes);
    } catch (error) {
      this.source.problem = describeRequestFailure(error);
      return 0;
    }
  }

  async #readForward(reader: Reader, limit: number, maxBytes: number): Promise<number> {
    const range = { from: this.#fetchOffset, to: this.#stopOffset, maxBytes };
    const result = await readRows(reader, this.source, range, { limit, keeps: 'first' });
    this.#advanceTo(result.nextOffset, result);
    return result.scannedBytes;
  }

  /** Kafka reads only forward, so this guesses how far back one Fetch reaches. */
  async #readBackward(reader: Reader, limit: number, maxBytes: number): Promise<number> {
    const to = this.#fetchOffset;
    const from = Math.max(this.#stopOffset, to - this.#span);
    const range = { from, to, minOffset: this.#stopOffset, maxBytes };
    const result = await readRows(reader, this.source, range, { limit, keeps: 'last' });
    if (result.nextOffset < to) {
      // These rows would leave a gap. The next attempt goes back only half as far.
      this.#span = Math.ceil((to - from) / 2);
      return result.scannedBytes;
    }

    // The next span grows or shrinks toward the size that fills one scan or the next Fetch.
    const fetchFill = result.usedBytes / this.#nextFetchBytes;
    const scanFill = result.scannedBytes / MAX_SCAN_BYTES;
    const fill = Math.max(fetchFill, scanFill);
    const growthFactor = Math.min(MAX_SPAN_GROWTH_FACTOR, TARGET_FILL / fill);
    this.#span = Math.ceil((to - result.from) * growthFactor);

    // The next step must read the matches that `limit` has left out.
    const [oldestRow] = result.rows;
    this.#advanceTo(result.hasEarlierMatches && oldestRow ? oldestRow.offset : result.from, result);
    return result.scannedBytes;
  }

  #advanceTo(fetchOffset: Offset, result: ReadResult): void {
    this.#fetchOffset = fetchOffset;
    this.#rows = this.#direction === 'newer' ? [...result.rows].reverse() : result.rows;
    this.#undecodedCount += result.undecodedCount;
    this.#undecodedOffset ??= result.undecodedOffset;
    // The unread records are probably close in time to those that were read last.
    const [furthestRow] = this.#rows;
    this.#expectedTimestampMs = Number(
      furthestRow?.timestamp ?? result.firstBatchTimestampMs ?? this.#expectedTimestampMs,
    );
  }
}

/** Merges partitions by timestamp, forward or backward, and keeps the offset order of each. */
import type { Offset } from '../../../base/ids';
import { eachInTurns } from '../../../base/steps';
import { MAX_FETCH_BYTES, type Reader, readRows } from './read';
import { type Row, SCAN_BYTES } from './scan';
import { problemOf, type Source } from './sources';

export type Direction = 'older' | 'newer';

export const PAGE_ROWS = 200;
const FIRST_FETCH_BYTES = 32 * 1024;
/** A backward step aims to fill this fraction of a Fetch response, so that it rarely overshoots. */
const TARGET_FILL = 0.8;

/** Reads one partition in one direction. */
export class PartitionScanner {
  /** Rows that were read but not taken. The next one is last. */
  #rows: Row[] = [];
  /** The boundary between read and unread offsets. */
  #position: Offset;
  /** How many offsets the next step backward tries to cover. */
  #span = 8;
  #maxBytes = FIRST_FETCH_BYTES;
  #taken = 0;
  /** How many records the filter could not check, because they could not be decoded. */
  undecoded = 0;
  /** The offset of one of them. */
  undecodedOffset: Offset | undefined;

  constructor(
    readonly source: Source,
    private readonly direction: Direction,
    /** The start position. `newer` includes this offset, and `older` begins just below it. */
    readonly origin: Offset,
    /** Where reading stops. */
    private readonly bound: Offset,
    /** An estimate of the next record's timestamp, used until that record is read. */
    private expectedMs = direction === 'older' ? Infinity : -Infinity,
  ) {
    this.#position = origin;
  }

  /** The boundary of the offsets that were already taken or did not match. */
  get boundary(): Offset {
    const next = this.#rows.at(-1);
    if (next === undefined) return this.#position;
    return this.direction === 'older' ? next.offset + 1 : next.offset;
  }

  get offsetsRead(): number {
    return Math.abs(this.#position - this.origin);
  }

  /** The offsets between `boundary` and `bound`. */
  get offsetsLeft(): number {
    return Math.abs(this.bound - this.boundary);
  }

  get nextMs(): number {
    const next = this.#rows.at(-1);
    return next === undefined ? this.expectedMs : Number(next.timestamp);
  }

  /** Undefined if `read` has to be called first. */
  take(): Row | undefined {
    const row = this.#rows.pop();
    if (row !== undefined) this.#taken += 1;
    return row;
  }

  /** Fetches once. It keeps `share` rows, or more if many were taken. Returns the bytes it read. */
  async read(reader: Reader, share: number): Promise<number> {
    const limit = Math.min(PAGE_ROWS, Math.max(share, this.#taken));
    const maxBytes = this.#maxBytes;
    this.#maxBytes = Math.min(MAX_FETCH_BYTES, 4 * maxBytes);
    const { source, bound } = this;
    const position = this.#position;
    if (this.direction === 'newer') {
      const range = { from: position, to: bound, maxBytes };
      const read = await readRows(reader, source, range, { limit, keeps: 'first' });
      this.#accept(read.rows.reverse(), read.next, read);
      return read.bytes;
    }
    // Kafka reads only forward, so this guesses how far back one Fetch reaches.
    const from = Math.max(bound, position - this.#span);
    const range = { from, to: position, floor: bound, maxBytes };
    const read = await readRows(reader, source, range, { limit, keeps: 'last' });
    if (read.next < position) {
      this.#span = Math.ceil((position - from) / 2);
      return read.bytes;
    }
    const load = Math.max(read.usedBytes / this.#maxBytes, read.bytes / SCAN_BYTES);
    this.#span = Math.ceil((position - read.from) * Math.min(8, TARGET_FILL / load));
    const reached = read.hasMore ? (read.rows[0] as Row).offset : read.from;
    this.#accept(read.rows, reached, read);
    return read.bytes;
  }

  #accept(rows: Row[], position: Offset, read: Awaited<ReturnType<typeof readRows>>): void {
    const { timestamp, undecoded } = read;
    this.undecoded += undecoded;
    this.undecodedOffset ??= read.undecodedOffset;
    this.#rows = rows;
    this.#position = position;
    this.expectedMs =
      rows[0] === undefined ? (timestamp ?? this.expectedMs) : Number(rows[0].timestamp);
  }
}

/** The records that a filter could not check, because no schema decodes them. */
export interface Undecoded {
  readonly count: number;
  readonly example?: Pick<Row, 'topic' | 'partition' | 'offset'>;
}

export function undecodedIn(scanners: readonly PartitionScanner[]): Undecoded {
  const count = scanners.reduce((sum, scanner) => sum + scanner.undecoded, 0);
  const { source, undecodedOffset: offset = 0 } =
    scanners.find((scanner) => scanner.undecoded > 0) ?? {};
  if (source === undefined) return { count };
  return { count, example: { topic: source.topic, partition: source.partition, offset } };
}

/** The order of partitions whose records have the same timestamp. */
export const isBefore = (one: Source, other: Pick<Source, 'name'>): boolean =>
  one.name < other.name;

/**
 * Yields up to `PAGE_ROWS` rows, and after each Fetch the number of bytes that it has read. A
 * partition that fails drops out, and its source gets the `problem`.
 */
export async function* merge(
  reader: Reader,
  scanners: readonly PartitionScanner[],
  direction: Direction,
): AsyncGenerator<Row | number> {
  const share = Math.ceil(PAGE_ROWS / scanners.length);
  const isOlder = (one: PartitionScanner, other: PartitionScanner): boolean =>
    one.nextMs === other.nextMs ? isBefore(one.source, other.source) : one.nextMs < other.nextMs;
  const comesFirst =
    direction === 'newer'
      ? isOlder
      : (one: PartitionScanner, other: PartitionScanner) => isOlder(other, one);
  // The partition with the next row comes last.
  const queue: PartitionScanner[] = [];
  const enqueue = (scanner: PartitionScanner): void => {
    if (scanner.offsetsLeft === 0 || scanner.source.problem !== undefined) return;
    let low = 0;
    for (let high = queue.length; low < high; ) {
      const middle = (low + high) >> 1;
      if (comesFirst(scanner, queue[middle] as PartitionScanner)) low = middle + 1;
      else high = middle;
    }
    queue.splice(low, 0, scanner);
  };
  await eachInTurns(reader.client.platform.clock, scanners, enqueue);
  for (let count = 0, scanner = queue.pop(); scanner && count < PAGE_ROWS; scanner = queue.pop()) {
    const { source } = scanner;
    const row = scanner.take();
    if (row !== undefined) count += 1;
    yield row ??
      (await scanner.read(reader, share).catch((error: unknown) => {
        source.problem = problemOf(error);
        return 0;
      }));
    enqueue(scanner);
  }
}

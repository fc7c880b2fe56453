/** Compares the three indexes of a segment with its batches. */
import type { Offset } from '../../base/ids';
import { type SegmentSuffix, segmentPath } from '../../storage/files/names';
import * as header from '../../storage/segment/batch-header';
import { disk, readOffsetIndex, readTimeIndex, readTransactionIndex } from './files';
import type { Findings } from './findings';
import type { Abort } from './verify-producers';

/** The batches confirm the entries of an index in order. The first one that remains is wrong. */
class Entries<Entry> {
  #confirmed = 0;

  constructor(
    readonly file: string,
    /** Undefined if there is nothing to compare. */
    readonly all: readonly Entry[] | undefined,
  ) {}

  get next(): Entry | undefined {
    return this.all?.[this.#confirmed];
  }

  confirm(matches: (entry: Entry) => boolean): boolean {
    const isMatch = this.next !== undefined && matches(this.next);
    if (isMatch) this.#confirmed++;
    return isMatch;
  }
}

export class IndexCheck {
  readonly #offsets;
  readonly #times;
  readonly #aborts;
  #maxTimestamp = -1;
  #unindexedAbort: Offset | undefined;

  /** `isComplete` is false if recovery will rebuild the indexes. Then entries may be missing. */
  constructor(
    private readonly findings: Findings,
    path: string,
    baseOffset: Offset,
    private readonly isComplete: boolean,
  ) {
    const load = <Entry>(suffix: SegmentSuffix, read: (file: string) => Iterable<Entry>) => {
      const file = segmentPath(path, baseOffset, suffix);
      const isOptional = !isComplete || suffix === '.txnindex';
      return new Entries(
        file,
        isOptional && !disk.exists(file) ? [] : findings.read(file, () => [...read(file)]),
      );
    };
    this.#offsets = load('.index', readOffsetIndex);
    this.#times = load('.timeindex', readTimeIndex);
    this.#aborts = load('.txnindex', readTransactionIndex);
  }

  add(position: number, bytes: Buffer, abort: Abort | undefined): void {
    const lastOffset = header.lastOffset(bytes, 0);
    const timestamp = header.maxTimestamp(bytes, 0);
    this.#offsets.confirm((entry) => entry.position === position && entry.offset === lastOffset);
    if (header.recordCount(bytes, 0) < 0) {
      // Kafka indexes the timestamps of message format 1, which storage does not read.
      this.#times.confirm((entry) => entry.offset <= lastOffset);
    } else if (timestamp >= this.#maxTimestamp) {
      this.#maxTimestamp = timestamp;
      const isInBatch = (offset: Offset) =>
        offset >= header.baseOffset(bytes, 0) && offset <= lastOffset;
      this.#times.confirm((entry) => entry.timestamp === timestamp && isInBatch(entry.offset));
    }
    if (abort === undefined) return;
    const matches = (saved: Offset, seen: Offset | undefined): boolean =>
      saved === seen || (saved >= 0 && saved < abort.seenFrom);
    const isIndexed = this.#aborts.confirm(
      (entry) =>
        entry.lastOffset === lastOffset &&
        entry.producerId === abort.producerId &&
        matches(entry.firstOffset, abort.firstOffset) &&
        matches(entry.lastStableOffset, abort.lastStableOffset),
    );
    if (!isIndexed && abort.firstOffset !== undefined) this.#unindexedAbort ??= lastOffset;
  }

  /** Call it after the last batch. */
  finish(): void {
    const indexedTimestamp = this.#times.all?.at(-1)?.timestamp ?? 0;
    const abort = this.#unindexedAbort;
    this.#report(this.#offsets, false);
    this.#report(
      this.#times,
      indexedTimestamp < this.#maxTimestamp && `the greatest timestamp, ${this.#maxTimestamp}`,
    );
    this.#report(
      this.#aborts,
      abort !== undefined && `the transaction that was aborted at offset ${abort}`,
    );
  }

  #report({ file, all, next }: Entries<object>, missing: string | false): void {
    if (next !== undefined) {
      this.findings.add(file, `the index entry ${JSON.stringify(next)} does not match the segment`);
    } else if (missing !== false && this.isComplete && all !== undefined) {
      this.findings.add(file, `the index lacks ${missing}`);
    }
  }
}

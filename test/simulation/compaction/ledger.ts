/** Records everything that was appended to a compacted log, and checks the log against it. */
import type { Log } from '../../../src/storage/log/log';
import { appendCommitted, batchesOf, keyedBatch, textOf } from '../../storage/cleaner/support';
import { markerBy } from '../../storage/support';
import { Violation } from '../world/history';

interface Entry {
  /** `key=value`, `key` for a tombstone, or the outcome of a transaction. */
  readonly text: string;
  readonly producerId: number | undefined;
}

const isMarker = ({ text }: Entry): boolean => text === 'commit' || text === 'abort';

export class Ledger {
  /** By offset. */
  readonly #entries: Entry[] = [];

  get endOffset(): number {
    return this.#entries.length;
  }

  /** Appends a batch or a marker. With a producer it is part of a transaction. */
  append(log: Log, text: string, now: number, producerId?: number): void {
    const baseSequence = this.#nextSequence(producerId);
    for (const word of text.split(' ')) this.#entries.push({ text: word, producerId });
    if (producerId === undefined) {
      appendCommitted(log, keyedBatch(text, now));
    } else if (text === 'commit' || text === 'abort') {
      appendCommitted(log, markerBy(producerId, 0, text, 0, now));
    } else {
      const producer = { producerId, producerEpoch: 0, baseSequence, isTransactional: true };
      appendCommitted(log, keyedBatch(text, now, producer));
    }
  }

  /** Discards what a crash truncated from the log, and checks the rest. */
  check(log: Log): void {
    if (log.endOffset > this.endOffset) throw new Violation(`the log ends at ${log.endOffset}`);
    this.#entries.length = log.endOffset;
    log.setHighWatermark(log.endOffset);
    const { startOffset, lastStableOffset } = log;
    const open = this.#entries.findIndex((_, offset) => this.#outcome(offset) === undefined);
    const stable = open < 0 ? log.endOffset : Math.max(open, startOffset);
    if (lastStableOffset !== stable) {
      throw new Violation(`the last stable offset is ${lastStableOffset} instead of ${stable}`);
    }
    const expected = tableOf(
      this.#entries.flatMap((entry, offset) => {
        const isVisible = offset >= startOffset && offset < stable && !isMarker(entry);
        return isVisible && this.#outcome(offset) === 'commit' ? [entry.text] : [];
      }),
    );
    const found = tableOf(this.#readCommitted(log));
    for (const [key, text] of found) {
      if (!expected.has(key))
        throw new Violation(`${text} was deleted or aborted, but has reappeared`);
    }
    for (const [key, text] of expected) {
      if (found.get(key) !== text) throw new Violation(`the committed record ${text} is lost`);
    }
    this.#checkProducers(log);
  }

  /** Skips aborted records in the way that a consumer does. */
  *#readCommitted(log: Log): Generator<string> {
    const aborted = [...log.abortedTransactions(log.startOffset, log.endOffset)];
    const aborting = new Set<number>();
    let next = 0;
    for (const { baseOffset, lastOffset, isControl, records, ...batch } of batchesOf(log)) {
      if (baseOffset < next) throw new Violation(`offset ${baseOffset} follows ${next - 1}`);
      next = lastOffset + 1;
      const producerId = Number(batch.producerId);
      for (; aborted[0] !== undefined && aborted[0].firstOffset <= lastOffset; aborted.shift()) {
        aborting.add(aborted[0].producerId);
      }
      for (const record of records) {
        const text = this.#entries[record.offset]?.text;
        if (text === 'abort') aborting.delete(producerId);
        if (isControl) continue;
        if (text !== textOf(record)) throw new Violation(`${textOf(record)} replaced ${text}`);
        if (!aborting.has(producerId) && record.offset < log.lastStableOffset) yield text;
      }
    }
  }

  /** A producer must be able to continue, unless retention deleted its last batch. */
  #checkProducers(log: Log): void {
    const known = new Map(log.activeProducers().map((one) => [one.producerId, one.lastSequence]));
    const records = this.#entries.slice(log.startOffset).filter((entry) => !isMarker(entry));
    for (const id of new Set(records.map(({ producerId }) => producerId))) {
      if (id === undefined || known.get(id) === this.#nextSequence(id) - 1) continue;
      throw new Violation(`the log has lost the last sequence of producer ${id}`);
    }
  }

  /** Undefined while the transaction of the record is open. */
  #outcome(offset: number): string | undefined {
    const producerId = this.#entries[offset]?.producerId;
    if (producerId === undefined) return 'commit';
    const later = this.#entries.slice(offset);
    return later.find((entry) => entry.producerId === producerId && isMarker(entry))?.text;
  }

  #nextSequence(id: number | undefined): number {
    return this.#entries.filter((entry) => entry.producerId === id && !isMarker(entry)).length;
  }
}

/** The newest record of each key that is not deleted. */
function tableOf(texts: Iterable<string>): Map<string, string> {
  const table = new Map<string, string>();
  for (const text of texts) {
    const [key = '', value] = text.split('=');
    if (value === undefined) table.delete(key);
    else table.set(key, text);
  }
  return table;
}

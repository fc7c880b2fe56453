/** Follows the producers through a log, and compares them with its producer snapshots. */
import type { Offset, ProducerId } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { transactionMarkerOf } from '../../protocol/records/control';
import { segmentPath } from '../../storage/files/names';
import { lastSequenceOf, type ProducerStateEntry } from '../../storage/producers/state-manager';
import * as header from '../../storage/segment/batch-header';
import { readProducerSnapshot } from './files';
import type { Findings } from './findings';

/** An abort marker. */
export interface Abort {
  readonly producerId: ProducerId;
  /** The first record that was seen of the transaction. Undefined if there was none. */
  readonly firstOffset: Offset | undefined;
  /** Where the oldest other transaction that was seen begins, or else the next offset. */
  readonly lastStableOffset: Offset;
  /** No batch is missing from here on. A transaction can begin earlier without being seen. */
  readonly seenFrom: Offset;
}

/** What the batches since the last gap say about a producer. */
interface Producer {
  readonly epoch: number;
  readonly lastSequence: number | undefined;
}

export class ProducerCheck {
  readonly #producers = new Map<ProducerId, Producer>();
  /** The first record that was seen of each open transaction, oldest first. */
  readonly #openSince = new Map<ProducerId, Offset>();
  #seenFrom: Offset | undefined;

  constructor(
    private readonly findings: Findings,
    private readonly path: string,
    /** The offsets of the snapshots that are still to be checked, ascending. */
    private readonly snapshots: Offset[],
  ) {}

  /** Batches are missing here due to compaction or corruption. They could be from any producer. */
  reset(): void {
    this.#producers.clear();
    this.#openSince.clear();
    this.#seenFrom = undefined;
  }

  add(bytes: Buffer, report: (problem: string) => void): Abort | undefined {
    const baseOffset = header.baseOffset(bytes, 0);
    this.#checkSnapshotsUpTo(baseOffset);
    this.#seenFrom ??= baseOffset;
    if (!header.hasProducerId(bytes, 0)) return undefined;
    // Compaction has emptied the batch, which may have begun a transaction.
    if (batch.recordCount(bytes, 0) === 0) this.#seenFrom = header.lastOffset(bytes, 0) + 1;
    const producerId = batch.producerId(bytes, 0);
    const epoch = batch.producerEpoch(bytes, 0);
    const before = this.#producers.get(producerId);
    if (before !== undefined && epoch < before.epoch) {
      report(`has epoch ${epoch} of producer ${producerId} after epoch ${before.epoch}`);
    }
    const lastSequence = before?.epoch === epoch ? before.lastSequence : undefined;
    if (batch.isControl(bytes, 0)) {
      this.#producers.set(producerId, { epoch, lastSequence });
      const firstOffset = this.#openSince.get(producerId);
      this.#openSince.delete(producerId);
      if (transactionMarkerOf(bytes, 0)?.type !== 'abort') return undefined;
      const [lastStableOffset = baseOffset + 1] = this.#openSince.values();
      return { producerId, firstOffset, lastStableOffset, seenFrom: this.#seenFrom };
    }
    const sequence = batch.baseSequence(bytes, 0);
    // Coordinators always write 0, and a producer that has expired may start again.
    if (sequence > 0 && lastSequence !== undefined && sequence !== lastSequence + 1) {
      report(`has sequence ${sequence} of producer ${producerId} after ${lastSequence}`);
    }
    const opens = batch.isTransactional(bytes, 0) && batch.recordCount(bytes, 0) > 0;
    if (opens && !this.#openSince.has(producerId)) this.#openSince.set(producerId, baseOffset);
    this.#producers.set(producerId, { epoch, lastSequence: batch.lastSequence(bytes, 0) });
    return undefined;
  }

  /** `endOffset` is undefined if the end of the log is corrupt. */
  finish(endOffset: Offset | undefined): void {
    this.#checkSnapshotsUpTo(endOffset ?? Number.POSITIVE_INFINITY);
    for (const offset of this.snapshots) {
      const file = segmentPath(this.path, offset, '.snapshot');
      this.findings.add(file, `the producer snapshot is after the end of the log, ${endOffset}`);
    }
  }

  #checkSnapshotsUpTo(offset: Offset): void {
    while (this.snapshots[0] !== undefined && this.snapshots[0] <= offset) {
      const file = segmentPath(this.path, this.snapshots.shift() as Offset, '.snapshot');
      const states = this.findings.read(file, readProducerSnapshot);
      if (states === undefined) continue;
      const saved = new Map(states.map((state) => [state.producerId, state]));
      for (const [id, producer] of this.#producers) {
        const difference = differenceOf(producer, this.#openSince.get(id), saved.get(id));
        if (difference !== undefined) this.findings.add(file, `producer ${id} ${difference}`);
        // It has expired, so the broker accepted any sequence from it afterwards.
        else if (!saved.has(id)) this.#producers.delete(id);
      }
    }
  }
}

function differenceOf(
  { epoch, lastSequence }: Producer,
  openSince: Offset | undefined,
  saved: ProducerStateEntry | undefined,
): string | undefined {
  if (openSince !== undefined && (saved?.currentTxnFirstOffset ?? -1) < 0) {
    return `has an open transaction at offset ${openSince} in the log, but none here`;
  }
  if (saved === undefined) return undefined;
  if (saved.producerEpoch !== epoch)
    return `has epoch ${epoch} in the log, but ${saved.producerEpoch} here`;
  const savedSequence = lastSequenceOf(saved) ?? lastSequence;
  if (lastSequence === undefined || savedSequence === lastSequence) return undefined;
  return `has sequence ${lastSequence} in the log, but ${savedSequence} here`;
}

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
  /** The transaction starts here or earlier. Undefined if none of its records was seen. */
  readonly firstOffset: Offset | undefined;
}

/** What the batches since the last gap say about a producer. */
interface Producer {
  readonly epoch: number;
  readonly lastSequence: number | undefined;
  /** The first record that was seen of its open transaction. */
  readonly openSince: Offset | undefined;
}

export class ProducerCheck {
  readonly #producers = new Map<ProducerId, Producer>();

  constructor(
    private readonly findings: Findings,
    private readonly path: string,
    /** The offsets of the snapshots that are still to be checked, ascending. */
    private readonly snapshots: Offset[],
  ) {}

  /** Batches are missing here, because of compaction or damage. They could be from any producer. */
  forget(): void {
    this.#producers.clear();
  }

  add(bytes: Buffer, report: (problem: string) => void): Abort | undefined {
    const baseOffset = header.baseOffset(bytes, 0);
    this.#checkSnapshotsUpTo(baseOffset);
    if (!header.hasProducerId(bytes, 0)) return undefined;
    const producerId = batch.producerId(bytes, 0);
    const epoch = batch.producerEpoch(bytes, 0);
    const before = this.#producers.get(producerId);
    if (before !== undefined && epoch < before.epoch) {
      report(`has epoch ${epoch} of producer ${producerId} after epoch ${before.epoch}`);
    }
    const lastSequence = before?.epoch === epoch ? before.lastSequence : undefined;
    if (batch.isControl(bytes, 0)) {
      this.#producers.set(producerId, { epoch, lastSequence, openSince: undefined });
      const isAbort = transactionMarkerOf(bytes, 0)?.type === 'abort';
      return isAbort ? { producerId, firstOffset: before?.openSince } : undefined;
    }
    const sequence = batch.baseSequence(bytes, 0);
    // Coordinators always write 0, and a producer that has expired may start again.
    if (sequence > 0 && lastSequence !== undefined && sequence !== lastSequence + 1) {
      report(`has sequence ${sequence} of producer ${producerId} after ${lastSequence}`);
    }
    const opens = batch.isTransactional(bytes, 0) && batch.recordCount(bytes, 0) > 0;
    const openSince = before?.openSince ?? (opens ? baseOffset : undefined);
    this.#producers.set(producerId, {
      epoch,
      lastSequence: batch.lastSequence(bytes, 0),
      openSince,
    });
    return undefined;
  }

  /** `endOffset` is undefined if the end of the log is damaged. */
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
        const difference = differenceOf(producer, saved.get(id));
        if (difference !== undefined) this.findings.add(file, `producer ${id} ${difference}`);
        // It has expired, so the broker accepted any sequence from it afterwards.
        else if (!saved.has(id)) this.#producers.delete(id);
      }
    }
  }
}

function differenceOf(
  { epoch, lastSequence, openSince }: Producer,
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

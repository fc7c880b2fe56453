/**
 * Follows the producers through a log, and compares them with its producer snapshots. A gap is a
 * range of offsets that compaction, retention or corruption has made unreadable.
 */
import type { Offset, ProducerEpoch, ProducerId } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { transactionMarkerOf } from '../../protocol/records/control';
import { segmentPath } from '../../storage/files/names';
import { lastSequenceOf, type ProducerStateEntry } from '../../storage/producers/state-manager';
import * as header from '../../storage/segment/batch-header';
import { readProducerSnapshot } from './files';
import type { Findings } from './findings';

/** What the log says about an aborted transaction, for comparison with the transaction index. */
export interface AbortMarker {
  readonly producerId: ProducerId;
  /** The transaction's first offset since the last gap, or undefined if it has no record there. */
  readonly firstOffset: Offset | undefined;
  /** The start of the oldest open transaction since that gap, or else the marker's offset + 1. */
  readonly lastStableOffset: Offset;
  /** No batch is missing from here on. A transaction can begin earlier without being seen. */
  readonly gapEndOffset: Offset;
}

/** What the batches since the last gap say about a producer. */
interface Producer {
  readonly epoch: ProducerEpoch;
  /** Undefined if the producer has only transaction markers in this epoch. */
  readonly lastSequence: number | undefined;
}

/** Checks the producers of one log. Pass each batch to `checkBatch`, and then call `finish`. */
export class ProducerCheck {
  readonly #producers = new Map<ProducerId, Producer>();
  /** The first known offset of each open transaction, oldest first. */
  readonly #transactionStartOffsets = new Map<ProducerId, Offset>();
  readonly #uncheckedSnapshotOffsets: Set<Offset>;
  /** Where the last gap ends. Undefined until a batch follows that gap. */
  #gapEndOffset: Offset | undefined;

  constructor(
    private readonly findings: Findings,
    private readonly partitionDir: string,
    /** In ascending order. */
    snapshotOffsets: readonly Offset[],
  ) {
    this.#uncheckedSnapshotOffsets = new Set(snapshotOffsets);
  }

  /** Forgets all producers at a gap in the log, because any of them can have lost batches there. */
  reset(): void {
    this.#producers.clear();
    this.#transactionStartOffsets.clear();
    this.#gapEndOffset = undefined;
  }

  /** Checks the epoch and sequence of the next batch. Returns a value only for an abort marker. */
  checkBatch(bytes: Buffer, report: (problem: string) => void): AbortMarker | undefined {
    const baseOffset = header.baseOffset(bytes, 0);
    this.#checkSnapshotsUpTo(baseOffset);
    this.#gapEndOffset ??= baseOffset;
    if (!header.hasProducerId(bytes, 0)) return undefined;

    const isEmpty = batch.recordCount(bytes, 0) === 0;
    // A batch that compaction has emptied may have begun a transaction, so it counts as a gap.
    // Its header still has the epoch and the sequence, so the producers need no reset.
    if (isEmpty) this.#gapEndOffset = header.lastOffset(bytes, 0) + 1;
    const producerId = batch.producerId(bytes, 0);
    this.#checkAndUpdateProducer(producerId, bytes, report);

    const firstOffset = this.#transactionStartOffsets.get(producerId);
    if (!batch.isControl(bytes, 0)) {
      const startsTransaction =
        batch.isTransactional(bytes, 0) && !isEmpty && firstOffset === undefined;
      if (startsTransaction) this.#transactionStartOffsets.set(producerId, baseOffset);
      return undefined;
    }

    this.#transactionStartOffsets.delete(producerId);
    if (transactionMarkerOf(bytes, 0)?.type !== 'abort') return undefined;
    const [oldestStartOffset] = this.#transactionStartOffsets.values();
    const lastStableOffset = oldestStartOffset ?? baseOffset + 1;
    return { producerId, firstOffset, lastStableOffset, gapEndOffset: this.#gapEndOffset };
  }

  /** Checks the remaining snapshots. `endOffset` is undefined if the end of the log is corrupt. */
  finish(endOffset: Offset | undefined): void {
    this.#checkSnapshotsUpTo(endOffset ?? Number.POSITIVE_INFINITY);
    for (const offset of this.#uncheckedSnapshotOffsets) {
      const file = segmentPath(this.partitionDir, offset, '.snapshot');
      this.findings.add(file, `the producer snapshot is after the end of the log, ${endOffset}`);
    }
  }

  #checkAndUpdateProducer(
    producerId: ProducerId,
    bytes: Buffer,
    report: (problem: string) => void,
  ): void {
    const epoch = batch.producerEpoch(bytes, 0);
    const producer = this.#producers.get(producerId);
    if (producer !== undefined && epoch < producer.epoch) {
      report(`has epoch ${epoch} of producer ${producerId} after epoch ${producer.epoch}`);
    }

    // Each epoch has its own sequence numbers, and markers have none.
    const lastSequence = producer?.epoch === epoch ? producer.lastSequence : undefined;
    if (batch.isControl(bytes, 0)) {
      this.#producers.set(producerId, { epoch, lastSequence });
      return;
    }
    const sequence = batch.baseSequence(bytes, 0);
    // 0 is always valid: coordinators write it, expired producers restart, and sequences wrap.
    if (sequence > 0 && lastSequence !== undefined && sequence !== lastSequence + 1) {
      report(`has sequence ${sequence} of producer ${producerId} after ${lastSequence}`);
    }
    this.#producers.set(producerId, { epoch, lastSequence: batch.lastSequence(bytes, 0) });
  }

  #checkSnapshotsUpTo(maxOffset: Offset): void {
    for (const offset of this.#uncheckedSnapshotOffsets) {
      if (offset > maxOffset) return;
      this.#checkSnapshot(segmentPath(this.partitionDir, offset, '.snapshot'));
      this.#uncheckedSnapshotOffsets.delete(offset);
    }
  }

  #checkSnapshot(file: string): void {
    const states = this.findings.readOrReport(file, readProducerSnapshot);
    if (states === undefined) return;
    const statesById = new Map(states.map((state) => [state.producerId, state]));
    for (const [id, producer] of this.#producers) {
      const difference = this.#findDifference(id, producer, statesById.get(id));
      if (difference !== undefined) {
        this.findings.add(file, difference);
      } else if (!statesById.has(id)) {
        // The producer had expired, so the broker accepted any sequence from it afterwards.
        this.#producers.delete(id);
      }
    }
  }

  /**
   * Describes how a producer in the log differs from its `state` in a snapshot, if it does. A
   * transaction that is open only in the snapshot passes, because it can have begun before a gap.
   */
  #findDifference(
    id: ProducerId,
    { epoch, lastSequence }: Producer,
    state: ProducerStateEntry | undefined,
  ): string | undefined {
    const offset = this.#transactionStartOffsets.get(id);
    const isOpenInSnapshot = state !== undefined && state.currentTxnFirstOffset >= 0;
    if (offset !== undefined && !isOpenInSnapshot) {
      return `producer ${id} has an open transaction at offset ${offset} in the log, but none here`;
    }
    // A snapshot omits the producers that have expired.
    if (state === undefined) return undefined;
    if (state.producerEpoch !== epoch) {
      return `producer ${id} has epoch ${epoch} in the log, but ${state.producerEpoch} here`;
    }
    const savedSequence = lastSequenceOf(state);
    if (lastSequence === undefined || savedSequence === undefined) return undefined;
    if (savedSequence === lastSequence) return undefined;
    return `producer ${id} has sequence ${lastSequence} in the log, but ${savedSequence} here`;
  }
}

/**
 * Determines how transactions and producers affect the compaction of each batch (Kafka's
 * CleanedTransactionMetadata). It runs on the main thread and reads only the headers of batches.
 */
import { groupBy } from '../../base/group-by';
import type { ProducerId } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import type { AbortedTransaction, Log } from '../log/log';
import type { LastRecord } from '../producers/state-manager';
import * as header from '../segment/batch-header';

/** The batch has records of an aborted transaction. */
export const ABORTED = 1;
/** The batch is the marker of a transaction whose other batches are all gone. */
export const UNUSED_MARKER = 2;
/** The batch stays even if it loses all its records. */
export const KEEPS_HEADER = 4;

export interface ClassifiedBatches {
  /** The flags above, for each batch. */
  readonly flags: Uint8Array;
  /** The transactions that end in these batches and stay in the transaction index. */
  readonly aborted: readonly AbortedTransaction[];
}

export class BatchClassifier {
  readonly #log: Log;
  readonly #producers: ReadonlyMap<ProducerId, LastRecord>;
  /** The producers that had transactional batches since their last marker. */
  readonly #inTransaction = new Set<ProducerId>();

  constructor(log: Log, producers: ReadonlyMap<ProducerId, LastRecord>) {
    this.#log = log;
    this.#producers = producers;
  }

  /** Takes one or more complete batches. Each call must continue where the last one ended. */
  classify(bytes: Buffer): ClassifiedBatches {
    const positions = batchPositions(bytes);
    const abortedBy = this.#abortedByProducer(bytes, positions.at(-1) as number);
    const aborted: AbortedTransaction[] = [];
    const flags = Uint8Array.from(positions, (at) => {
      const kept = this.#keepsHeader(bytes, at) ? KEEPS_HEADER : 0;
      if (!header.hasProducerId(bytes, at) || !batch.isTransactional(bytes, at)) return kept;
      const producerId = batch.producerId(bytes, at);
      const offset = batch.lastOffset(bytes, at);
      const queue = abortedBy.get(producerId) ?? [];
      while (queue[0] !== undefined && queue[0].lastOffset < offset) queue.shift();
      const [next] = queue;
      if (!batch.isControl(bytes, at)) {
        this.#inTransaction.add(producerId);
        return next !== undefined && next.firstOffset <= offset ? kept | ABORTED : kept;
      }
      if (!this.#inTransaction.delete(producerId)) return kept | UNUSED_MARKER;
      if (next?.lastOffset === offset) aborted.push(next);
      return kept;
    });
    return { flags, aborted };
  }

  #abortedByProducer(bytes: Buffer, lastPosition: number): Map<ProducerId, AbortedTransaction[]> {
    const until = header.lastOffset(bytes, lastPosition) + 1;
    const aborted = this.#log.abortedTransactions(header.baseOffset(bytes, 0), until);
    return groupBy(aborted, ({ producerId }) => producerId);
  }

  /**
   * Readers need the last batch below the high watermark to get there. A new replica needs the
   * last batch of each producer to learn its sequence, or else its last marker to learn its epoch.
   */
  #keepsHeader(bytes: Buffer, at: number): boolean {
    const lastOffset = header.lastOffset(bytes, at);
    if (lastOffset + 1 === this.#log.highWatermark) return true;
    if (!header.hasProducerId(bytes, at)) return false;
    const producer = this.#producers.get(batch.producerId(bytes, at));
    if (producer === undefined) return false;
    if (producer.lastDataOffset !== undefined) return producer.lastDataOffset === lastOffset;
    return batch.isControl(bytes, at) && batch.producerEpoch(bytes, at) === producer.producerEpoch;
  }
}

/**
 * The state of the producers that write to a log (Kafka's ProducerStateManager): epoch, last
 * batches and ongoing transaction of each.
 */
import type { Offset, ProducerEpoch, ProducerId } from '../../base/ids';
import type { WallMs } from '../../base/times';
import { NO_SEQUENCE } from '../../protocol/records/batch';
import { SAME_TIME } from '../context';
import { type AbortedTransaction, OngoingTransactions } from './ongoing-transactions';
import { VerificationGuards } from './verification';

export interface BatchMetadata {
  readonly lastSequence: number;
  readonly lastOffset: Offset;
  /** Last offset minus base offset. The sequences have the same difference. */
  readonly offsetDelta: number;
  readonly timestamp: number;
}

export interface ProducerStateEntry {
  readonly producerId: ProducerId;
  producerEpoch: ProducerEpoch;
  /** The epoch of the coordinator that wrote the last marker; -1 if there was none. */
  coordinatorEpoch: number;
  lastTimestamp: number;
  /** -1 if no transaction is ongoing. */
  currentTxnFirstOffset: Offset;
  /** The last batches of `producerEpoch`, oldest first, at most BATCHES_TO_RETAIN. */
  batches: BatchMetadata[];
}

/** A producer in the response to DescribeProducers. */
export interface ActiveProducer extends Omit<Readonly<ProducerStateEntry>, 'batches'> {
  readonly lastSequence: number;
}

/** What compaction must keep of a producer. */
export interface LastRecord {
  readonly producerEpoch: ProducerEpoch;
  /** The last offset of its last batch. Undefined if this epoch has only markers. */
  readonly lastDataOffset: Offset | undefined;
}

/** A transaction that an append started or ended. */
export type TransactionUpdate =
  | { readonly kind: 'begin'; readonly producerId: ProducerId; readonly firstOffset: Offset }
  | {
      readonly kind: 'commit' | 'abort';
      readonly producerId: ProducerId;
      readonly firstOffset: Offset;
      /** The offset of the marker. */
      readonly lastOffset: Offset;
    };

/** A producer has up to five requests in flight (KIP-98), and can resend any of their batches. */
export const BATCHES_TO_RETAIN = 5;

/** Most logs have no idempotent producers, so the collections are only created when needed. */
export class ProducerStateManager {
  #states: Map<ProducerId, ProducerStateEntry> | undefined;
  #transactions: OngoingTransactions | undefined;
  readonly verifications = new VerificationGuards();
  /** The state includes every batch below this offset. */
  endOffset: Offset = 0;

  get count(): number {
    return this.#states?.size ?? 0;
  }

  all(): Iterable<ProducerStateEntry> {
    return this.#states?.values() ?? [];
  }

  activeProducers(): readonly ActiveProducer[] {
    return Array.from(this.all(), (state) => {
      const { batches: _, ...rest } = state;
      return { ...rest, lastSequence: lastSequenceOf(state) ?? NO_SEQUENCE };
    });
  }

  lastRecords(): ReadonlyMap<ProducerId, LastRecord> {
    const last = new Map<ProducerId, LastRecord>();
    for (const { producerId, producerEpoch, batches } of this.all()) {
      last.set(producerId, { producerEpoch, lastDataOffset: batches.at(-1)?.lastOffset });
    }
    return last;
  }

  get(producerId: ProducerId): ProducerStateEntry | undefined {
    return this.#states?.get(producerId);
  }

  put(state: ProducerStateEntry): void {
    this.#states ??= new Map();
    this.#states.set(state.producerId, state);
  }

  /** Adds the entries of a snapshot, including their ongoing transactions. */
  restore(states: Iterable<ProducerStateEntry>): void {
    for (const state of states) {
      this.put(state);
      const { producerId, currentTxnFirstOffset } = state;
      if (currentTxnFirstOffset >= 0) this.#ongoing().begin(currentTxnFirstOffset, producerId);
    }
    this.#transactions?.sort();
  }

  clear(endOffset: Offset): void {
    this.#states = undefined;
    this.#transactions = undefined;
    this.endOffset = endOffset;
  }

  /** Whether the producer, with this epoch, has an ongoing transaction in the log. */
  isInTransaction(producerId: ProducerId, producerEpoch: ProducerEpoch): boolean {
    const state = this.get(producerId);
    if (state === undefined || state.producerEpoch !== producerEpoch) return false;
    return state.currentTxnFirstOffset >= 0;
  }

  /** See `OngoingTransactions.firstUnstableOffset`. */
  get firstUnstableOffset(): Offset | undefined {
    return this.#transactions?.firstUnstableOffset;
  }

  highWatermarkChanged(highWatermark: Offset): void {
    this.#transactions?.highWatermarkChanged(highWatermark);
  }

  /** Returns the aborted transactions, in the order of their markers. */
  applyTransactionUpdates(updates: readonly TransactionUpdate[]): readonly AbortedTransaction[] {
    const aborted: AbortedTransaction[] = [];
    for (const update of updates) {
      const { kind, producerId, firstOffset } = update;
      if (kind === 'begin') {
        this.#ongoing().begin(firstOffset, producerId);
        continue;
      }
      const { lastOffset } = update;
      const lastStableOffset = this.#ongoing().end(firstOffset, lastOffset);
      if (kind === 'abort') aborted.push({ producerId, firstOffset, lastOffset, lastStableOffset });
    }
    return aborted;
  }

  /** Removes producers that have been idle for `producer.id.expiration.ms`. */
  removeExpired(now: WallMs, expirationMs: number, brokerTimeOf = SAME_TIME): void {
    for (const state of this.all()) {
      if (!isExpired(state, now, expirationMs)) continue;
      const lastMs = brokerTimeOf(state.batches.at(-1)?.lastOffset ?? 0, state.lastTimestamp);
      if (now - lastMs >= expirationMs) this.#states?.delete(state.producerId);
    }
    this.verifications.removeExpired(now, expirationMs);
  }

  #ongoing(): OngoingTransactions {
    this.#transactions ??= new OngoingTransactions();
    return this.#transactions;
  }
}

/** A producer with an ongoing transaction never expires. */
export function isExpired(state: ProducerStateEntry, now: WallMs, expirationMs: number): boolean {
  return state.currentTxnFirstOffset < 0 && now - state.lastTimestamp >= expirationMs;
}

export function lastSequenceOf(state: ProducerStateEntry): number | undefined {
  return state.batches[state.batches.length - 1]?.lastSequence;
}

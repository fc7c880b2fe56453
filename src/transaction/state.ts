/**
 * The state of all transactional ids of one partition of `__transaction_state`. `TransactionState`
 * is replayed from the records. `LiveTransactions` has what only the current coordinator knows,
 * such as pending markers.
 */
import type { Offset, ProducerEpoch, TopicPartition } from '../base/ids';
import { invariant } from '../base/invariant';
import type { MonotonicMs } from '../base/times';
import type { ReplayedAt, SoftState, State } from '../state-machine/machine';
import { isUnfinished, NO_PRODUCER_EPOCH, type Transaction } from './transaction';
import { type TransactionRecord, transactionFromRecord } from './transaction-record';

/** A change to the soft state. */
export type TransactionChange =
  /** The epoch that the current producer had before; -1 if it belonged to another producer. */
  | {
      readonly kind: 'last-epoch';
      readonly transactionalId: string;
      readonly epoch: ProducerEpoch;
    }
  /** When the open transaction times out; undefined if none is open. */
  | {
      readonly kind: 'deadline';
      readonly transactionalId: string;
      readonly deadlineMs: MonotonicMs | undefined;
    }
  /** Whether the timer that checks for transactions past their deadline is set. */
  | { readonly kind: 'timeout-check'; readonly isSet: boolean }
  /** The marker was sent to these partitions. */
  | {
      readonly kind: 'markers-sent';
      readonly transactionalId: string;
      readonly partitions: readonly TopicPartition[];
    }
  /** The partition has its marker, or no longer needs one. */
  | {
      readonly kind: 'marker-written';
      readonly transactionalId: string;
      readonly partition: string;
    }
  /** The marker must be sent to the partition again. */
  | { readonly kind: 'marker-failed'; readonly transactionalId: string; readonly partition: string }
  /** All partitions have their markers. */
  | { readonly kind: 'markers-complete'; readonly transactionalId: string }
  /** The transactional id was removed. */
  | { readonly kind: 'removed'; readonly transactionalId: string }
  /** The progress of the search for expired ids; undefined when it is complete. */
  | { readonly kind: 'expiration'; readonly progress: ExpirationProgress | undefined };

interface ExpirationProgress {
  readonly transactionalIds: readonly string[];
  /** The index of the first id that has not been checked. */
  readonly next: number;
}

/** The partitions of an ending transaction that have no marker yet, by their names (`nameOf`). */
interface PendingMarkers {
  /** Waiting for the response. */
  readonly sent: Map<string, TopicPartition>;
  /** To be sent again. */
  readonly failed: Map<string, TopicPartition>;
  /** How often failed markers were sent again. */
  retries: number;
}

/** Unique, since the names of topics contain no slash. */
export const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;

interface Stored {
  readonly transaction: Transaction;
  readonly offset: Offset;
}

export class TransactionState implements State<TransactionRecord> {
  readonly #stored = new Map<string, Stored>();
  readonly #unfinished = new Map<string, Transaction>();
  #lastRemoval: Offset = -1;
  #lastOffset: Offset = -1;

  replay({ key, value }: TransactionRecord, { offset }: ReplayedAt): void {
    const { transactionalId } = key;
    this.#lastOffset = offset;
    this.#unfinished.delete(transactionalId);
    if (value === null) {
      this.#stored.delete(transactionalId);
      this.#lastRemoval = offset;
      return;
    }
    const transaction = transactionFromRecord(transactionalId, value);
    this.#stored.set(transactionalId, { transaction, offset });
    if (isUnfinished(transaction.status)) this.#unfinished.set(transactionalId, transaction);
  }

  /** No producer writes to this log, so it contains no markers. */
  replayMarker(): void {}

  get(transactionalId: string): Transaction | undefined {
    return this.#stored.get(transactionalId)?.transaction;
  }

  /** The offset of the id's newest record or, if it has none, of the newest tombstone. */
  lastOffsetOf(transactionalId: string): Offset {
    return this.#stored.get(transactionalId)?.offset ?? this.#lastRemoval;
  }

  /** The offset of the newest record in the log. */
  get lastOffset(): Offset {
    return this.#lastOffset;
  }

  transactionalIds(): Iterable<string> {
    return this.#stored.keys();
  }

  /** The open and the ending transactions. They are few, whereas an unused id stays for days. */
  unfinished(): Iterable<Transaction> {
    return this.#unfinished.values();
  }

  *all(): Generator<Transaction> {
    for (const { transaction } of this.#stored.values()) yield transaction;
  }
}

export class LiveTransactions implements SoftState<TransactionChange> {
  readonly #lastEpochs = new Map<string, ProducerEpoch>();
  readonly #deadlines = new Map<string, MonotonicMs>();
  readonly #pendingMarkers = new Map<string, PendingMarkers>();
  #isTimeoutCheckSet = false;
  #expiration: ExpirationProgress | undefined;

  apply(change: TransactionChange): void {
    switch (change.kind) {
      case 'last-epoch':
        if (change.epoch === NO_PRODUCER_EPOCH) this.#lastEpochs.delete(change.transactionalId);
        else this.#lastEpochs.set(change.transactionalId, change.epoch);
        break;
      case 'deadline':
        if (change.deadlineMs === undefined) this.#deadlines.delete(change.transactionalId);
        else this.#deadlines.set(change.transactionalId, change.deadlineMs);
        break;
      case 'timeout-check':
        this.#isTimeoutCheckSet = change.isSet;
        break;
      case 'expiration':
        this.#expiration = change.progress;
        break;
      case 'removed':
        this.#lastEpochs.delete(change.transactionalId);
        break;
      default:
        this.#applyToMarkers(change);
    }
  }

  /**
   * The epoch that the current producer had before; -1 if it had none, or if this coordinator does
   * not know.
   */
  lastEpochOf(transactionalId: string): ProducerEpoch {
    return this.#lastEpochs.get(transactionalId) ?? NO_PRODUCER_EPOCH;
  }

  /** When each open transaction times out. */
  get deadlines(): ReadonlyMap<string, MonotonicMs> {
    return this.#deadlines;
  }

  get isTimeoutCheckSet(): boolean {
    return this.#isTimeoutCheckSet;
  }

  /** Where the search for expired ids continues; undefined if none is in progress. */
  get expiration(): ExpirationProgress | undefined {
    return this.#expiration;
  }

  pendingMarkersOf(transactionalId: string): Readonly<PendingMarkers> | undefined {
    return this.#pendingMarkers.get(transactionalId);
  }

  #applyToMarkers(change: MarkerChange): void {
    const { transactionalId } = change;
    const known = this.#pendingMarkers.get(transactionalId);
    if (change.kind === 'markers-complete') {
      this.#pendingMarkers.delete(transactionalId);
      return;
    }
    if (change.kind === 'markers-sent') {
      const pending = known ?? { sent: new Map(), failed: new Map(), retries: -1 };
      this.#pendingMarkers.set(transactionalId, pending);
      pending.retries += 1;
      for (const partition of change.partitions) {
        pending.failed.delete(nameOf(partition));
        pending.sent.set(nameOf(partition), partition);
      }
      return;
    }
    const partition = known?.sent.get(change.partition);
    invariant(
      known !== undefined && partition !== undefined,
      `${change.partition} was sent a marker`,
    );
    known.sent.delete(change.partition);
    if (change.kind === 'marker-failed') known.failed.set(change.partition, partition);
  }
}

type MarkerChange = Extract<
  TransactionChange,
  { readonly kind: 'markers-sent' | 'marker-written' | 'marker-failed' | 'markers-complete' }
>;

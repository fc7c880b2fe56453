/**
 * Checks the batches of idempotent and transactional producers before they are appended: is a batch
 * new, a duplicate, out of order or from an old epoch? Then updates the producer state. Follows
 * Kafka 4.4 (KIP-98, KIP-360, KIP-890).
 */
import type { Offset, ProducerEpoch, ProducerId } from '../../base/ids';
import type { WallMs } from '../../base/times';
import { Errors } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { readRecords } from '../../protocol/records/record';
import type { AbortedTransaction } from './ongoing-transactions';
import {
  BATCHES_TO_RETAIN,
  type BatchMetadata,
  lastSequenceOf,
  type ProducerStateEntry,
  type ProducerStateManager,
  type TransactionUpdate,
} from './state-manager';
import type { VerificationGuard, VerificationRequest } from './verification';

/** Who appends. Batches from `follower` were already checked by the leader. */
export type ProducerOrigin = 'client' | 'coordinator' | 'follower';

export interface AppendOptions {
  /** A larger append is rejected with RECORD_LIST_TOO_LARGE. The default is `segment.bytes`. */
  readonly maxBytes?: number;
  /**
   * For markers: the transaction version of the producer, 0 if unknown. From version 2 on a marker
   * must have a higher epoch than the records (KIP-890).
   */
  readonly transactionVersion?: number;
  /**
   * Proves that the transaction coordinator knows the transaction (KIP-890). A client needs it to
   * start a transaction in this log; a coordinator does not.
   * - `open`: `beginVerification` said that the transaction had already started. If it has ended
   *   since, the append is rejected.
   * - `unchecked`: `transaction.partition.verification.enable` is false.
   */
  readonly verification?: VerificationGuard | 'open' | 'unchecked' | undefined;
}

export interface AppendRejection {
  readonly outcome: 'rejected';
  readonly errorCode: number;
  readonly message: string;
}

export interface DuplicateBatch {
  readonly outcome: 'duplicate';
  readonly batch: BatchMetadata;
}

const NO_OPTIONS: AppendOptions = {};
const NO_TRANSACTIONS: readonly AbortedTransaction[] = [];
const MAX_EPOCH = 0x7fff;

/** The batches of one append. Each is checked against the state that the earlier ones lead to. */
export class ProducerAppendInfo {
  readonly #producers: ProducerStateManager;
  readonly #origin: ProducerOrigin;
  readonly #options: AppendOptions;
  #drafts: Draft[] = [];
  #transactionUpdates: TransactionUpdate[] | undefined;

  /** `producers` does not change before `commit`. */
  constructor(
    producers: ProducerStateManager,
    origin: ProducerOrigin,
    options: AppendOptions = NO_OPTIONS,
  ) {
    this.#producers = producers;
    this.#origin = origin;
    this.#options = options;
  }

  /** Adds the batch at position `at` of `bytes`, which has a producer id. It gets `baseOffset`. */
  add(bytes: Buffer, at: number, baseOffset: Offset): AppendRejection | DuplicateBatch | undefined {
    const draft = this.#draftOf(batch.producerId(bytes, at));
    if (batch.isControl(bytes, at)) return this.#addMarker(draft, bytes, at, baseOffset);
    if (this.#origin === 'client') {
      const duplicate = findDuplicate(draft.current, bytes, at);
      if (duplicate !== undefined) return { outcome: 'duplicate', batch: duplicate };
    }
    if (batch.isTransactional(bytes, at)) {
      const rejection = this.#checkVerification(draft, batch.producerEpoch(bytes, at));
      if (rejection !== undefined) return rejection;
      draft.endsVerification = true;
    }
    return this.#addData(draft, bytes, at, baseOffset);
  }

  /** Whether `commit` will return any transaction. */
  get abortsAny(): boolean {
    return this.#transactionUpdates?.some(({ kind }) => kind === 'abort') === true;
  }

  /** Updates the producer state. Returns the transactions that this append aborted. */
  commit(): readonly AbortedTransaction[] {
    for (const draft of this.#drafts) {
      this.#producers.put(merge(draft));
      if (draft.endsVerification) this.#producers.verifications.end(draft.next.producerId);
    }
    return this.#transactionUpdates === undefined
      ? NO_TRANSACTIONS
      : this.#producers.applyTransactionUpdates(this.#transactionUpdates);
  }

  /**
   * Rejects a batch that starts a transaction unless the coordinator confirmed the transaction. An
   * old epoch is reported first, because producers can recover from that error.
   */
  #checkVerification({ next, current }: Draft, epoch: ProducerEpoch): AppendRejection | undefined {
    const { verification } = this.#options;
    const isChecked = this.#origin === 'client' || verification !== undefined;
    if (this.#origin === 'follower' || !isChecked) return undefined;
    const { producerId } = next;
    if (this.#producers.isInTransaction(producerId, epoch)) return undefined;
    if (current !== undefined && epoch < current.producerEpoch) {
      return invalidProducerEpoch(current, epoch);
    }
    if (verification === 'unchecked') return undefined;
    const isVerified =
      verification !== undefined && this.#producers.verifications.get(producerId) === verification;
    return isVerified ? undefined : notVerified(next);
  }

  #draftOf(producerId: ProducerId): Draft {
    const known = this.#drafts.find((draft) => draft.next.producerId === producerId);
    if (known !== undefined) return known;
    const current = this.#producers.get(producerId);
    const next = current === undefined ? newState(producerId) : { ...current, batches: [] };
    const draft = { current, next, endsVerification: false };
    this.#drafts.push(draft);
    return draft;
  }

  #addData(
    draft: Draft,
    bytes: Buffer,
    at: number,
    baseOffset: Offset,
  ): AppendRejection | undefined {
    const { next } = draft;
    const epoch = batch.producerEpoch(bytes, at);
    const rejection = this.#checkEpochAndSequence(draft, epoch, batch.baseSequence(bytes, at));
    if (rejection !== undefined) return rejection;
    if (next.currentTxnFirstOffset >= 0 && !batch.isTransactional(bytes, at)) {
      if (this.#origin !== 'follower') return notTransactional(next);
    }
    const timestamp = batch.maxTimestamp(bytes, at);
    const offsetDelta = batch.lastOffsetDelta(bytes, at);
    updateEpoch(next, epoch);
    addBatch(next, {
      lastSequence: batch.lastSequence(bytes, at),
      lastOffset: baseOffset + offsetDelta,
      offsetDelta,
      timestamp,
    });
    next.lastTimestamp = timestamp;
    if (next.currentTxnFirstOffset < 0 && batch.isTransactional(bytes, at)) {
      next.currentTxnFirstOffset = baseOffset;
      this.#addUpdate({ kind: 'begin', producerId: next.producerId, firstOffset: baseOffset });
    }
    return undefined;
  }

  #checkEpochAndSequence(
    draft: Draft,
    epoch: ProducerEpoch,
    baseSequence: number,
  ): AppendRejection | undefined {
    if (this.#origin === 'follower') return undefined;
    if (epoch < draft.next.producerEpoch) return invalidProducerEpoch(draft.next, epoch);
    if (this.#origin !== 'client') return undefined;
    const verification = this.#producers.verifications.get(draft.next.producerId);
    return checkSequence(draft, epoch, baseSequence, verification);
  }

  #addUpdate(update: TransactionUpdate): void {
    this.#transactionUpdates ??= [];
    this.#transactionUpdates.push(update);
  }

  /** A COMMIT or ABORT marker ends the transaction. */
  #addMarker(draft: Draft, bytes: Buffer, at: number, offset: Offset): AppendRejection | undefined {
    const marker = readMarker(bytes, at);
    // Compaction removed the marker's record, and the records of the transaction before it.
    if (marker === undefined) return undefined;
    const { next } = draft;
    const epoch = batch.producerEpoch(bytes, at);
    if (this.#origin !== 'follower') {
      const { transactionVersion = 0 } = this.#options;
      if (!isMarkerEpochValid(next, epoch, transactionVersion)) {
        return invalidProducerEpoch(next, epoch);
      }
      if (marker.coordinatorEpoch < next.coordinatorEpoch) {
        return coordinatorFenced(next, marker.coordinatorEpoch, offset);
      }
    }
    const { producerId, currentTxnFirstOffset: firstOffset } = next;
    if (firstOffset >= 0) {
      this.#addUpdate({ kind: marker.outcome, producerId, firstOffset, lastOffset: offset });
    }
    updateEpoch(next, epoch);
    next.coordinatorEpoch = marker.coordinatorEpoch;
    next.lastTimestamp = marker.timestamp;
    next.currentTxnFirstOffset = -1;
    // From transaction version 2 on a marker has the epoch of the producer's next transaction. A
    // verification with that epoch is for the next transaction and remains valid.
    const verification = this.#producers.verifications.get(producerId);
    const isForNext = verification?.supportsEpochBump === true;
    draft.endsVerification = !(isForNext && verification.producerEpoch === epoch);
    return undefined;
  }
}

/**
 * The broker is about to verify a producer's transaction with the coordinator. Returns the guard
 * that the append must present, or `open` if the transaction has already started in this log.
 */
export function beginVerification(
  producers: ProducerStateManager,
  request: VerificationRequest,
  now: WallMs,
): VerificationGuard | 'open' | AppendRejection {
  const { producerId, producerEpoch } = request;
  const state = producers.get(producerId);
  if (state !== undefined && producerEpoch < state.producerEpoch) {
    return invalidProducerEpoch(state, producerEpoch);
  }
  if (producers.isInTransaction(producerId, producerEpoch)) return 'open';
  return producers.verifications.begin(request, now);
}

/** A producer's state before and after the append. */
interface Draft {
  readonly current: ProducerStateEntry | undefined;
  /** Its `batches` are only those of this append. */
  readonly next: ProducerStateEntry;
  endsVerification: boolean;
}

function newState(producerId: ProducerId): ProducerStateEntry {
  return {
    producerId,
    producerEpoch: batch.NO_PRODUCER_EPOCH,
    coordinatorEpoch: -1,
    lastTimestamp: batch.NO_TIMESTAMP,
    currentTxnFirstOffset: -1,
    batches: [],
  };
}

function merge({ current, next }: Draft): ProducerStateEntry {
  if (current === undefined) return next;
  updateEpoch(current, next.producerEpoch);
  for (const added of next.batches) addBatch(current, added);
  current.coordinatorEpoch = next.coordinatorEpoch;
  current.lastTimestamp = next.lastTimestamp;
  current.currentTxnFirstOffset = next.currentTxnFirstOffset;
  return current;
}

/** Sequences start at 0 again in a new epoch, so the batches of the old one are removed. */
function updateEpoch(state: ProducerStateEntry, epoch: ProducerEpoch): void {
  if (state.producerEpoch === epoch) return;
  state.producerEpoch = epoch;
  state.batches = [];
}

function addBatch(state: ProducerStateEntry, added: BatchMetadata): void {
  if (state.batches.length === BATCHES_TO_RETAIN) state.batches.shift();
  state.batches.push(added);
}

interface Marker {
  readonly outcome: 'commit' | 'abort';
  readonly coordinatorEpoch: number;
  readonly timestamp: number;
}

/**
 * Reads the only record of a marker batch. Key: version and type (int16 each; type 0 is abort).
 * Value: version (int16) and coordinator epoch (int32). Throws CorruptRecordError.
 */
function readMarker(bytes: Buffer, at: number): Marker | undefined {
  for (const { key, value, timestamp } of readRecords(bytes, at)) {
    if (key === null || key.length < 4 || value === null || value.length < 6) {
      throw new CorruptRecordError('transaction marker is too short');
    }
    const outcome = key.readInt16BE(2) === 0 ? 'abort' : 'commit';
    return { outcome, coordinatorEpoch: value.readInt32BE(2), timestamp };
  }
  return undefined;
}

/**
 * From transaction version 2 on the coordinator increases the epoch before it writes a marker
 * (KIP-890). So a marker with the epoch of the records is a late one, and invalid. There are two
 * exceptions. If no transaction is open, the marker was already written and is sent again
 * (KAFKA-19999). And the highest epoch cannot be increased.
 */
function isMarkerEpochValid(
  state: ProducerStateEntry,
  epoch: ProducerEpoch,
  transactionVersion: number,
): boolean {
  if (transactionVersion < 2 || epoch !== state.producerEpoch) return epoch >= state.producerEpoch;
  return state.currentTxnFirstOffset < 0 || epoch === MAX_EPOCH;
}

/** The earlier batch that this one repeats. It reads only the header, which may be invalid. */
export function findDuplicate(
  state: ProducerStateEntry | undefined,
  bytes: Buffer,
  at: number,
): BatchMetadata | undefined {
  if (state === undefined || batch.producerEpoch(bytes, at) !== state.producerEpoch) {
    return undefined;
  }
  const first = batch.baseSequence(bytes, at);
  const last = batch.lastSequence(bytes, at);
  return state.batches.find((kept) => kept.lastSequence === last && firstSequence(kept) === first);
}

const firstSequence = ({ lastSequence, offsetDelta }: BatchMetadata): number =>
  lastSequence === batch.NO_SEQUENCE
    ? batch.NO_SEQUENCE
    : batch.decrementSequence(lastSequence, offsetDelta);

/**
 * Sequences start at 0 in a new epoch and continue without gaps. An unknown producer can continue
 * with any sequence: its state may have expired, or its records may have been deleted.
 */
function checkSequence(
  { current, next }: Draft,
  epoch: ProducerEpoch,
  baseSequence: number,
  verification: VerificationGuard | undefined,
): AppendRejection | undefined {
  if (verification !== undefined) {
    const { supportsEpochBump, lowestSequence } = verification;
    // From transaction version 2 on every transaction starts with sequence 0.
    const isUnknown = (current?.batches.length ?? 0) === 0;
    if (supportsEpochBump && isUnknown && baseSequence !== 0) {
      return outOfOrderSequence(next, epoch, baseSequence, 0);
    }
    if (baseSequence > lowestSequence) {
      return outOfOrderSequence(next, epoch, baseSequence, lowestSequence);
    }
  }
  if (current === undefined || current.producerEpoch === batch.NO_PRODUCER_EPOCH) return undefined;
  if (epoch !== next.producerEpoch) {
    return baseSequence === 0 ? undefined : outOfOrderSequence(next, epoch, baseSequence, 0);
  }
  const last =
    lastSequenceOf(next) ?? (epoch === current.producerEpoch ? lastSequenceOf(current) : undefined);
  const expected = last === undefined || last === batch.MAX_SEQUENCE ? 0 : last + 1;
  return baseSequence === expected
    ? undefined
    : outOfOrderSequence(next, epoch, baseSequence, expected);
}

const rejected = (errorCode: number, message: string): AppendRejection => ({
  outcome: 'rejected',
  errorCode,
  message,
});

const invalidProducerEpoch = (state: ProducerStateEntry, epoch: ProducerEpoch): AppendRejection =>
  rejected(
    Errors.INVALID_PRODUCER_EPOCH,
    `Epoch ${epoch} of producer ${state.producerId} is too old for this write. ` +
      `The partition has seen epoch ${state.producerEpoch}.`,
  );

const outOfOrderSequence = (
  state: ProducerStateEntry,
  epoch: ProducerEpoch,
  baseSequence: number,
  expected: number,
): AppendRejection =>
  rejected(
    Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
    `Producer ${state.producerId} sent sequence ${baseSequence} in epoch ${epoch}, ` +
      `but this partition expects ${expected}.`,
  );

const notTransactional = (state: ProducerStateEntry): AppendRejection =>
  rejected(
    Errors.INVALID_TXN_STATE,
    `Producer ${state.producerId} must end its transaction before it writes outside of one.`,
  );

const notVerified = (state: ProducerStateEntry): AppendRejection =>
  rejected(
    Errors.INVALID_TXN_STATE,
    `Producer ${state.producerId} has no open transaction that includes this partition.`,
  );

const coordinatorFenced = (
  state: ProducerStateEntry,
  coordinatorEpoch: number,
  offset: Offset,
): AppendRejection =>
  rejected(
    Errors.TRANSACTION_COORDINATOR_FENCED,
    `The marker for producer ${state.producerId} at offset ${offset} has coordinator epoch ` +
      `${coordinatorEpoch}, but epoch ${state.coordinatorEpoch} has replaced that coordinator.`,
  );

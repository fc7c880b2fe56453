/** What one input changes in transactional ids: records, soft changes, responses and timers. */
import type { Offset, ProducerId } from '../base/ids';
import { after } from '../base/times';
import type { Settings } from '../settings/settings';
import type {
  Decision,
  Effect,
  Leadership,
  Now,
  Ticket,
  TimerName,
} from '../state-machine/machine';
import type { LiveTransactions, TransactionChange, TransactionState } from './state';
import { TIMEOUT_CHECK_TIMER } from './timers';
import { NO_TIMEOUT_MS, type Transaction } from './transaction';
import { type TransactionRecord, transactionRecord } from './transaction-record';

export type TransactionDecision = Decision<TransactionRecord, TransactionChange>;

/** The time at which an input is handled, and what transactions read from the rest of the node. */
export interface TransactionEnv extends Now {
  /** The finalized level of the feature `transaction.version`. */
  readonly transactionVersion: number;
  /** Returns a new producer id, or undefined if none is available yet. */
  takeProducerId(): ProducerId | undefined;
}

/** One term of coordinating the transactional ids of a partition of `__transaction_state`. */
export interface TransactionContext {
  readonly state: TransactionState;
  readonly live: LiveTransactions;
  readonly settings: Settings;
  readonly leadership: Leadership;
}

type LogLevel = 'debug' | 'info' | 'warn';

export class TransactionUpdate {
  readonly #records: TransactionRecord[] = [];
  readonly #soft: TransactionChange[] = [];
  readonly #effects: Effect[] = [];
  #isTimeoutCheckSet: boolean;

  constructor(
    readonly context: TransactionContext,
    readonly env: TransactionEnv,
  ) {
    this.#isTimeoutCheckSet = context.live.isTimeoutCheckSet;
  }

  /** Replaces a transactional id's state. Logs the change if the status or the epoch is new. */
  transition(
    before: Transaction,
    next: Transaction,
    reason: string,
    level: LogLevel = 'debug',
  ): void {
    const { transactionalId } = next;
    this.#records.push(transactionRecord(next, this.env.transactionVersion));
    if (next.status === 'Ongoing' && before.status !== 'Ongoing') this.startTimeout(next);
    if (next.status !== 'Ongoing' && before.status === 'Ongoing') {
      this.#soft.push({ kind: 'deadline', transactionalId, deadlineMs: undefined });
    }
    if (next.status === before.status && next.producerEpoch === before.producerEpoch) return;
    this.log(level, 'transaction state changed', {
      transactionalId,
      from: before.status,
      to: next.status,
      producerId: next.producerId,
      producerEpoch: next.producerEpoch,
      reason,
    });
  }

  /** The timeout counts from the start of the transaction, which is known only in wall time. */
  startTimeout({ transactionalId, timeoutMs, startedAtMs }: Transaction): void {
    const { nowMs, wallMs } = this.env;
    if (timeoutMs === NO_TIMEOUT_MS) return;
    // If the wall clock has been changed, the transaction still gets between 0 and `timeoutMs`.
    const leftMs = Math.min(Math.max(0, startedAtMs + timeoutMs - wallMs), timeoutMs);
    const deadlineMs = after(nowMs, leftMs);
    this.#soft.push({ kind: 'deadline', transactionalId, deadlineMs });
    this.startTimeoutCheck();
  }

  /** Sets the timer that checks for transactions past their deadline, unless it is set already. */
  startTimeoutCheck(
    delayMs = this.context.settings.get(
      'transaction.abort.timed.out.transaction.cleanup.interval.ms',
    ),
  ): void {
    if (this.#isTimeoutCheckSet) return;
    this.#isTimeoutCheckSet = true;
    this.soft({ kind: 'timeout-check', isSet: true });
    this.setTimer(TIMEOUT_CHECK_TIMER, delayMs);
  }

  /** Call this when that timer has expired. */
  timeoutCheckExpired(): void {
    this.#isTimeoutCheckSet = false;
    this.soft({ kind: 'timeout-check', isSet: false });
  }

  soft(change: TransactionChange): void {
    this.#soft.push(change);
  }

  write(record: TransactionRecord): void {
    this.#records.push(record);
  }

  setTimer(name: TimerName, delayMs: number): void {
    this.#effects.push({ kind: 'set-timer', name, atMs: after(this.env.nowMs, delayMs) });
  }

  effect(effect: Effect): void {
    this.#effects.push(effect);
  }

  log(level: LogLevel, event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#effects.push({ kind: 'log', level, event, fields });
  }

  respond(ticket: Ticket, response: unknown): void {
    this.#effects.push({ kind: 'respond', ticket, response });
  }

  /** `readsAt`: the newest offset that the responses depend on, if this writes no record. */
  decision(readsAt: Offset): TransactionDecision {
    return { records: this.#records, soft: this.#soft, effects: this.#effects, readsAt };
  }
}

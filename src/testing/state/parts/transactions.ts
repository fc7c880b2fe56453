/**
 * The part of the state that the transaction coordinators have. A snapshot saves nothing of it:
 * all transactional ids keep their epochs, or a running producer would get a fatal error.
 */
import { OperatorError } from '../../../base/operator-error';
import { after } from '../../../base/times';
import { EXPIRATION_TIMER, TIMEOUT_CHECK_TIMER } from '../../../transaction/timers';
import { isEnding, NO_PARTITIONS, type Transaction } from '../../../transaction/transaction';
import { TransactionUpdate } from '../../../transaction/update';
import type { TestCluster } from '../../cluster';
import type { AdvanceMode, StatePart } from '../part';
import {
  type Blocker,
  finishExpiry,
  type RunningNodes,
  type TransactionCoordinator,
} from '../running-nodes';

/** Tells the runner that a response need not wait for any earlier record to be committed. */
const NO_READ_OFFSET = -1;

/** The reset removes the records of the transaction, so it needs no abort markers. */
const ABORTED_FIELDS = {
  status: 'CompleteAbort',
  partitions: NO_PARTITIONS,
  // No client makes this change, so the version is that of a new transactional id.
  clientVersion: 0,
} as const;

/** Aborts the transactions of disconnected producers in a reset, and lets transactions age. */
export class TransactionsPart implements StatePart<undefined> {
  readonly initial = undefined;

  constructor(
    private readonly nodes: RunningNodes,
    private readonly cluster: TestCluster,
  ) {}

  findBlocker(): Blocker {
    const node = this.nodes.brokers.find(
      ({ brokerRole }) => !brokerRole.ensureTransactions().coordinator.isLoaded,
    );
    if (node !== undefined) return `node ${node.nodeId} is loading its transactions`;
    const transaction = this.nodes.unfinishedTransactions.find(isEnding);
    return transaction && `the transaction of ${transaction.transactionalId} is ending`;
  }

  save(): undefined {
    return undefined;
  }

  restore(): Promise<void> {
    const updatedAtMs = this.cluster.time.clock.wallMs();
    return this.#updateAll('a test reset the broker', (transaction) => {
      if (transaction.status === 'Ongoing' && !this.#hasRunningProducer(transaction)) {
        return { ...transaction, ...ABORTED_FIELDS, updatedAtMs };
      }
      // A reset undoes `advanceTime`. An id that was last used in the future would expire late.
      return transaction.updatedAtMs > updatedAtMs ? { ...transaction, updatedAtMs } : transaction;
    });
  }

  *listDeadlines(): Iterable<number> {
    for (const { decider, nowMs } of this.nodes.transactionCoordinators) {
      for (const deadlineMs of decider.context.live.deadlines.values()) {
        // A transaction times out only after its deadline, not at it.
        yield deadlineMs + 1 - nowMs;
      }
    }
  }

  async advance(stepMs: number, { endsSessions }: AdvanceMode): Promise<void> {
    // The monotonic clock does not jump, so the deadlines move closer instead.
    for (const { decider } of this.nodes.transactionCoordinators) {
      const { live } = decider.context;
      for (const [transactionalId, deadlineMs] of [...live.deadlines]) {
        live.apply({ kind: 'deadline', transactionalId, deadlineMs: after(deadlineMs, -stepMs) });
      }
    }
    if (endsSessions || stepMs === 0) return;

    // A connected producer counts as active, so its transactional id must not expire.
    const updatedAtMs = this.cluster.time.clock.wallMs();
    await this.#updateAll('time has passed', (transaction) =>
      this.#hasRunningProducer(transaction) ? { ...transaction, updatedAtMs } : transaction,
    );
  }

  runDueTasks(): Promise<void> {
    // This repeats, because an id can expire only after its last markers have been written.
    return this.nodes.waitUntilReady(() => {
      const abortBlocker = this.#expireTransactions();
      return abortBlocker ?? this.findBlocker();
    });
  }

  #hasRunningProducer({ transactionalId }: Transaction): boolean {
    return this.cluster.clients.isProducerRunning(transactionalId);
  }

  /**
   * Removes the ids that have expired, and begins to abort the transactions that have timed out.
   * Returns a blocker if a transaction is still open after its deadline.
   */
  #expireTransactions(): Blocker {
    for (const { decider, runner, nowMs } of this.nodes.transactionCoordinators) {
      const { live } = decider.context;
      finishExpiry(runner.timers, EXPIRATION_TIMER, () => live.expiration);
      runner.timers.expireNow(TIMEOUT_CHECK_TIMER);
      for (const [transactionalId, deadlineMs] of live.deadlines) {
        if (deadlineMs < nowMs) return `the transaction of ${transactionalId} cannot be aborted`;
      }
    }
    return undefined;
  }

  /** Calls `update` for each transaction, and writes the result if it is a new object. */
  async #updateAll(
    reason: string,
    update: (transaction: Transaction) => Transaction,
  ): Promise<void> {
    const writes: Promise<void>[] = [];
    for (const coordinator of this.nodes.transactionCoordinators) {
      for (const oldState of coordinator.decider.context.state.all()) {
        const newState = update(oldState);
        if (newState === oldState) continue;
        writes.push(writeTransition(coordinator, oldState, newState, reason));
      }
    }
    await this.nodes.waitForTasks(writes);
  }
}

async function writeTransition(
  { decider, runner }: TransactionCoordinator,
  oldState: Transaction,
  newState: Transaction,
  reason: string,
): Promise<void> {
  const result = await runner.request((ticket, time) => {
    const update = new TransactionUpdate(decider.context, time);
    update.transition(oldState, newState, reason);
    update.respond(ticket, undefined);
    return update.decision(NO_READ_OFFSET);
  });
  if (result.kind === 'response') return;
  throw new OperatorError(
    `The coordinator of ${oldState.transactionalId} cannot write: ${result.rejection}.`,
  );
}

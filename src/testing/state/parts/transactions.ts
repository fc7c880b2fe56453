/**
 * The transactions. A reset aborts the open ones whose producers have disconnected. All
 * transactional ids keep their epochs, or a running producer would get a fatal error. So there is
 * nothing to save.
 */
import { OperatorError } from '../../../base/operator-error';
import { after } from '../../../base/times';
import { EXPIRATION_TIMER, TIMEOUT_CHECK_TIMER } from '../../../transaction/timers';
import { isEnding, NO_PARTITIONS, type Transaction } from '../../../transaction/transaction';
import { TransactionUpdate } from '../../../transaction/update';
import type { TestCluster } from '../../cluster';
import type { StatePart } from '../part';
import { type Blocker, finishExpiry, type RunningNodes } from '../running-nodes';

/** The reset removes the records of the transaction, so it needs no abort markers. */
const ABORTED = { status: 'CompleteAbort', partitions: NO_PARTITIONS, clientVersion: 0 } as const;

export const transactionsPart = (
  nodes: RunningNodes,
  { time, clients }: TestCluster,
): StatePart<undefined> => ({
  initial: undefined,

  blocker() {
    const loading = nodes.all.find((node) => !node.brokerRole.transactions.coordinator.isLoaded);
    if (loading !== undefined) return `node ${loading.nodeId} is loading its transactions`;
    const ending = nodes.unfinishedTransactions.find(isEnding);
    return ending && `the transaction of ${ending.transactionalId} is ending`;
  },

  save: () => undefined,

  restore() {
    const updatedAtMs = time.clock.wallMs();
    return change(nodes, 'a test reset the broker', (before) => {
      if (before.status === 'Ongoing' && !clients.isProducerRunning(before.transactionalId)) {
        return { ...before, ...ABORTED, updatedAtMs };
      }
      // A reset undoes `advanceTime`. An id that was last used in the future would expire late.
      return before.updatedAtMs > updatedAtMs ? { ...before, updatedAtMs } : undefined;
    });
  },

  *deadlines() {
    for (const { decider, nowMs } of nodes.transactionCoordinators) {
      for (const atMs of decider.context.live.deadlines.values()) yield atMs + 1 - nowMs;
    }
  },

  async advance(stepMs, endsSessions) {
    for (const { decider } of nodes.transactionCoordinators) {
      const { live } = decider.context;
      for (const [transactionalId, atMs] of [...live.deadlines]) {
        live.apply({ kind: 'deadline', transactionalId, deadlineMs: after(atMs, -stepMs) });
      }
    }
    if (endsSessions || stepMs === 0) return;
    // A connected producer counts as active, so its transactional id must not expire.
    const updatedAtMs = time.clock.wallMs();
    await change(nodes, 'time has passed', (before) =>
      clients.isProducerRunning(before.transactionalId) ? { ...before, updatedAtMs } : undefined,
    );
  },

  runDueTasks() {
    // An id can expire only after the markers of its last transaction have been written.
    return nodes.until(() => expire(nodes) ?? this.blocker?.());
  },
});

/** Removes the ids that have expired, and begins to abort the transactions that have timed out. */
function expire(nodes: RunningNodes): Blocker {
  for (const { decider, runner, nowMs } of nodes.transactionCoordinators) {
    const { live } = decider.context;
    finishExpiry(runner.timers, EXPIRATION_TIMER, () => live.expiration);
    runner.timers.expireNow(TIMEOUT_CHECK_TIMER);
    for (const [transactionalId, atMs] of live.deadlines) {
      if (atMs < nowMs) return `the transaction of ${transactionalId} cannot be aborted`;
    }
  }
  return undefined;
}

/** Writes what `changed` returns for each transaction, unless it is undefined. */
async function change(
  nodes: RunningNodes,
  reason: string,
  changed: (before: Transaction) => Transaction | undefined,
): Promise<void> {
  const writes: Promise<void>[] = [];
  for (const coordinator of nodes.transactionCoordinators) {
    for (const before of coordinator.decider.context.state.all()) {
      const next = changed(before);
      if (next !== undefined) writes.push(write(coordinator, before, next, reason));
    }
  }
  await nodes.finish(writes);
}

async function write(
  { decider, runner }: RunningNodes['transactionCoordinators'][number],
  before: Transaction,
  next: Transaction,
  reason: string,
): Promise<void> {
  const result = await runner.request((ticket, now) => {
    const update = new TransactionUpdate(decider.context, now);
    update.transition(before, next, reason);
    update.respond(ticket, undefined);
    return update.decision(-1);
  });
  if (result.kind === 'response') return;
  throw new OperatorError(
    `The coordinator of ${before.transactionalId} cannot write: ${result.rejection}.`,
  );
}

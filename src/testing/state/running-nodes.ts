/** Lists the partitions and coordinators of all running nodes, and waits until they are ready. */

import { isSystemTopic } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import type { TestableNode } from '../../broker/testable-node';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import type { Partition } from '../../replication/partition/partition';
import type { NamedTimers } from '../../state-machine/timers';
import type { Log } from '../../storage/log/log';
import type { Transaction } from '../../transaction/transaction';

const TIMEOUT_MS = 30_000;
/** Most waits are short. So a wait checks in this many turns of the event loop before it sleeps. */
const EAGER_TURNS = 200;
const PAUSE_MS = 10;

/** What an operation has to wait for, as a sentence; undefined if there is nothing. */
export type Blocker = string | undefined;

export class RunningNodes {
  constructor(
    private readonly running: () => readonly TestableNode[],
    private readonly clock: Clock,
  ) {}

  /** Throws if there is none. */
  get all(): readonly [TestableNode, ...TestableNode[]] {
    const [first, ...others] = this.running();
    if (first === undefined)
      throw new OperatorError('No broker is running: restart or resume one first.');
    return [first, ...others];
  }

  get image(): MetadataImage {
    return this.all[0].quorum.metadata.image;
  }

  get replicas(): Partition[] {
    return this.all.flatMap(({ replicas }) => [...replicas.all()]);
  }

  get leaderLogs(): Log[] {
    return this.replicas.flatMap(({ isLeader, log }) => (isLeader && log ? [log] : []));
  }

  /** The leaders' logs that have records, without those of internal topics and `_schemas`. */
  get usedTopicLogs(): Log[] {
    return this.leaderLogs.filter(({ topic, endOffset }) => endOffset > 0 && !isSystemTopic(topic));
  }

  get groupCoordinators() {
    return this.all.flatMap((node) => withTime(node, node.brokerRole.groups.terms));
  }

  get transactionCoordinators() {
    return this.all.flatMap((node) =>
      withTime(node, node.brokerRole.transactions.coordinator.terms),
    );
  }

  get unfinishedTransactions(): Transaction[] {
    return this.transactionCoordinators.flatMap(({ decider }) => [
      ...decider.context.state.unfinished(),
    ]);
  }

  /** Leaves out the ids that no coordinator has. */
  findTransactions(transactionalIds: readonly string[]): Transaction[] {
    return this.transactionCoordinators.flatMap(({ decider }) =>
      transactionalIds.flatMap((id) => decider.context.state.get(id) ?? []),
    );
  }

  /** Waits until there is no blocker, and calls `act` before anything else can happen. */
  async when<T>(getBlocker: () => Blocker, act: () => T | Promise<T>): Promise<T> {
    const { clock } = this;
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS;
    for (let turn = 0; ; turn++) {
      const blocker = getBlocker();
      if (blocker === undefined) return act();
      if (clock.monotonicMs() > deadlineMs) {
        throw new OperatorError(`The brokers were not ready within ${TIMEOUT_MS} ms: ${blocker}.`);
      }
      await (turn < EAGER_TURNS ? nextTurn(clock) : clock.sleep(PAUSE_MS));
    }
  }

  until(getBlocker: () => Blocker): Promise<void> {
    return this.when(getBlocker, () => undefined);
  }

  /** Waits for the work. Rejects if a node is killed or paused, because its work never ends. */
  finish(work: readonly Promise<unknown>[]): Promise<unknown> {
    if (work.length === 0) return Promise.resolve();
    const started = this.all;
    return new Promise((resolve, reject) => {
      const check = (): void => {
        const lost = started.find((node) => !this.running().includes(node));
        if (lost === undefined) timer = this.clock.setTimer(PAUSE_MS, check);
        else
          reject(
            new OperatorError(`Node ${lost.nodeId} was stopped or paused during the operation.`),
          );
      };
      let timer = this.clock.setTimer(PAUSE_MS, check);
      Promise.all(work)
        .finally(() => timer.cancel())
        .then(resolve, reject);
    });
  }
}

/** Adds the monotonic time of the node, because each node has its own. */
function withTime<Term>({ services }: TestableNode, terms: ReadonlyMap<number, Term>) {
  const nowMs = services.clock.monotonicMs();
  return Array.from(terms.values(), (term) => ({ ...term, nowMs }));
}

/**
 * Each time the timer `name` fires, a coordinator checks some of its entries for expiry. This
 * function fires the timer until the scan is complete, or its `position` no longer changes.
 */
export function finishExpiry(timers: NamedTimers, name: string, position: () => unknown): void {
  let before: unknown;
  do {
    before = position();
    timers.expireNow(name);
  } while (position() !== undefined && position() !== before);
}

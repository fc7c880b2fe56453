/**
 * Gives the test helpers direct access to the partitions and coordinators of all running nodes, and
 * lets them wait until those are ready for a change.
 */
import { deferred } from '../../base/deferred';
import { isSystemTopic } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import type { MonotonicMs } from '../../base/times';
import type { TestableNode } from '../../broker/testable-node';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import type { Partition } from '../../replication/partition/partition';
import type { NamedTimers } from '../../state-machine/timers';
import type { Log } from '../../storage/log/log';
import type { Transaction } from '../../transaction/transaction';

const READY_TIMEOUT_MS = 30_000;
/** Most waits are short. So a wait checks in this many turns of the event loop before it sleeps. */
const EAGER_TURNS = 200;
const POLL_INTERVAL_MS = 10;

/** What an operation has to wait for, such as `node 2 is fenced`, or undefined if it can run. */
export type Blocker = string | undefined;

type BrokerRole = TestableNode['brokerRole'];
/** Extracts a coordinator from `terms`, which has one for each partition that a node leads. */
type MapValue<Entries> = Entries extends ReadonlyMap<number, infer Value> ? Value : never;

/**
 * The coordinator of one partition of `__consumer_offsets`. Its `decider` has the state and the
 * rules, and its `runner` writes the decisions and runs the timers.
 */
export type GroupCoordinator = MapValue<ReturnType<BrokerRole['ensureGroups']>['terms']>;
/** The coordinator of one partition of `__transaction_state`, also a `decider` and a `runner`. */
export type TransactionCoordinator = MapValue<
  ReturnType<BrokerRole['ensureTransactions']>['coordinator']['terms']
>;

/** A coordinator with the current time of its node. Each node has its own monotonic time. */
type WithTime<Coordinator> = Coordinator & { readonly nowMs: MonotonicMs };

/** The brokers that `listRunningNodes` returns. Each getter throws if there are none. */
export class RunningNodes {
  constructor(
    private readonly listRunningNodes: () => readonly TestableNode[],
    private readonly clock: Clock,
  ) {}

  get brokers(): readonly [TestableNode, ...TestableNode[]] {
    const [firstNode, ...otherNodes] = this.listRunningNodes();
    if (firstNode === undefined) {
      throw new OperatorError('No broker is running: restart or resume one first.');
    }
    return [firstNode, ...otherNodes];
  }

  /** The metadata of the first broker. The others can be ahead of it or behind it. */
  get image(): MetadataImage {
    return this.brokers[0].quorum.metadata.image;
  }

  get replicas(): Partition[] {
    return this.brokers.flatMap(({ replicas }) => [...replicas.all()]);
  }

  get leaderLogs(): Log[] {
    const leaders = this.replicas.filter(({ isLeader }) => isLeader);
    return leaders.map(({ log }) => log).filter((log) => log !== undefined);
  }

  /** The leaders' logs that have no records now, although they may have had some. */
  get emptyLogs(): Log[] {
    return this.leaderLogs.filter(({ startOffset, endOffset }) => startOffset === endOffset);
  }

  /** The leaders' logs that were written to, without those of internal topics and `_schemas`. */
  get usedTopicLogs(): Log[] {
    return this.leaderLogs.filter(({ topic, endOffset }) => endOffset > 0 && !isSystemTopic(topic));
  }

  get groupCoordinators(): WithTime<GroupCoordinator>[] {
    return this.brokers.flatMap((node) => listWithTime(node, node.brokerRole.ensureGroups().terms));
  }

  get transactionCoordinators(): WithTime<TransactionCoordinator>[] {
    return this.brokers.flatMap((node) =>
      listWithTime(node, node.brokerRole.ensureTransactions().coordinator.terms),
    );
  }

  get unfinishedTransactions(): Transaction[] {
    return this.transactionCoordinators.flatMap(({ decider }) => [
      ...decider.context.state.unfinished(),
    ]);
  }

  /** Looks up transactions, and leaves out the ids that no coordinator has. */
  findTransactions(transactionalIds: readonly string[]): Transaction[] {
    return this.transactionCoordinators
      .flatMap(({ decider }) => transactionalIds.map((id) => decider.context.state.get(id)))
      .filter((transaction) => transaction !== undefined);
  }

  /**
   * Polls until there is no blocker, and then calls `action` synchronously, so that no new blocker
   * can appear in between. On a timeout, it rejects with an OperatorError that names the blocker.
   */
  async runWhenReady<T>(findBlocker: () => Blocker, action: () => T | Promise<T>): Promise<T> {
    const { clock } = this;
    const deadlineMs = clock.monotonicMs() + READY_TIMEOUT_MS;
    for (let turn = 0; ; turn++) {
      const blocker = findBlocker();
      if (blocker === undefined) return action();
      if (clock.monotonicMs() > deadlineMs) {
        throw new OperatorError(
          (language) =>
            `The brokers were not ready within ${language.formatDuration(READY_TIMEOUT_MS)}: ` +
            `${blocker}.`,
        );
      }
      if (turn < EAGER_TURNS) await nextTurn(clock);
      else await clock.sleep(POLL_INTERVAL_MS);
    }
  }

  waitUntilReady(findBlocker: () => Blocker): Promise<void> {
    return this.runWhenReady(findBlocker, () => undefined);
  }

  /** Waits for the tasks. Rejects if a node stops or pauses, because its tasks would never end. */
  async waitForTasks(tasks: readonly Promise<unknown>[]): Promise<void> {
    if (tasks.length === 0) return;
    const initialNodes = this.brokers;
    const outage = deferred<never>();
    const checkNodes = (): void => {
      const lostNode = initialNodes.find((node) => !this.listRunningNodes().includes(node));
      if (lostNode === undefined) {
        timer = this.clock.setTimer(POLL_INTERVAL_MS, checkNodes);
        return;
      }
      const event = 'was stopped or paused, or cut off by a network partition,';
      outage.reject(new OperatorError(`Node ${lostNode.nodeId} ${event} during the operation.`));
    };

    let timer = this.clock.setTimer(POLL_INTERVAL_MS, checkNodes);
    try {
      await Promise.race([Promise.all(tasks), outage.promise]);
    } finally {
      timer.cancel();
    }
  }
}

function listWithTime<Coordinator>(
  { services }: TestableNode,
  coordinators: ReadonlyMap<number, Coordinator>,
): WithTime<Coordinator>[] {
  const nowMs = services.clock.monotonicMs();
  return Array.from(coordinators.values(), (coordinator) => ({ ...coordinator, nowMs }));
}

/**
 * Completes a coordinator's scan for expired entries, which covers only some of them each time its
 * timer fires. `getPosition` returns where the scan continues, or undefined when it is complete.
 * A scan that makes no progress is abandoned.
 */
export function finishExpiry(
  timers: NamedTimers,
  timerName: string,
  getPosition: () => unknown,
): void {
  let previousPosition: unknown;
  do {
    previousPosition = getPosition();
    timers.expireNow(timerName);
  } while (getPosition() !== undefined && getPosition() !== previousPosition);
}

/** The running nodes as one whole: their partitions and coordinators, and waiting for them. */

import { nextTurn } from '../../base/next-turn';
import type { KafkaNode } from '../../broker/node';
import type { MetadataImage } from '../../metadata/image/image';
import type { MetadataRecord } from '../../metadata/records/metadata-record';
import type { Clock } from '../../platform/platform';
import type { Partition } from '../../replication/partition/partition';
import type { Log } from '../../storage/log/log';
import { isEnding, type Transaction } from '../../transaction/transaction';
import { TransactionUpdate } from '../../transaction/update';

const TIMEOUT_MS = 30_000;
/** A round trip between nodes takes a few turns. Whatever takes more is waiting for a timer. */
const EAGER_TURNS = 200;
const PAUSE_MS = 10;

/** What an operation has to wait for, as a sentence; undefined if there is nothing. */
export type Obstacle = string | undefined;

export class RunningNodes {
  constructor(
    private readonly running: () => readonly KafkaNode[],
    private readonly clock: Clock,
  ) {}

  /** Throws if there is none. */
  get all(): readonly [KafkaNode, ...KafkaNode[]] {
    const [first, ...others] = this.running();
    if (first === undefined) throw new Error('No broker is running: restart or resume one first.');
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

  get groupCoordinators() {
    return this.all.flatMap((node) => withTime(node, node.brokerRole.groups.terms));
  }

  get transactionCoordinators() {
    return this.all.flatMap((node) =>
      withTime(node, node.brokerRole.transactions.coordinator.terms),
    );
  }

  get transactions(): Transaction[] {
    return this.transactionCoordinators.flatMap(({ decider }) => [...decider.context.state.all()]);
  }

  /** Waits until there is no obstacle, and calls `act` before anything else can happen. */
  async when<T>(findObstacle: () => Obstacle, act: () => T | Promise<T>): Promise<T> {
    const { clock } = this;
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS;
    for (let turn = 0; ; turn++) {
      const obstacle = findObstacle();
      if (obstacle === undefined) return act();
      if (clock.monotonicMs() > deadlineMs) {
        throw new Error(`The brokers were not ready within ${TIMEOUT_MS} ms: ${obstacle}.`);
      }
      await (turn < EAGER_TURNS ? nextTurn(clock) : clock.sleep(PAUSE_MS));
    }
  }

  until(findObstacle: () => Obstacle): Promise<void> {
    return this.when(findObstacle, () => undefined);
  }

  /** Waits for work of the nodes. If a node is killed or paused, its promises never settle. */
  finish(work: readonly Promise<unknown>[]): Promise<unknown> {
    if (work.length === 0) return Promise.resolve();
    const started = this.all;
    return new Promise((resolve, reject) => {
      const check = (): void => {
        const lost = started.find((node) => !this.running().includes(node));
        if (lost === undefined) timer = this.clock.setTimer(PAUSE_MS, check);
        else reject(new Error(`Node ${lost.nodeId} was stopped or paused before it was done.`));
      };
      let timer = this.clock.setTimer(PAUSE_MS, check);
      Promise.all(work)
        .finally(() => timer.cancel())
        .then(resolve, reject);
    });
  }

  /** Undefined if all partitions and coordinators work, and no transaction is half ended. */
  unsettled(): Obstacle {
    const { all, image } = this;
    for (const { nodeId, quorum, brokerRole } of all) {
      if (quorum.metadata.image.offset !== image.offset) return `node ${nodeId} has other metadata`;
      const isLoaded = brokerRole.groups.isLoaded && brokerRole.transactions.coordinator.isLoaded;
      if (!isLoaded) return `node ${nodeId} is loading its coordinators`;
    }
    for (const { name, partitions } of image.topics()) {
      for (let index = 0; index < partitions.length; index++) {
        const isLed = all.some(({ replicas }) => replicas.get(name, index)?.isLeader);
        if (!isLed) return `${name}-${index} has no running leader`;
      }
    }
    const ending = this.transactions.find(isEnding);
    return ending && `the transaction of ${ending.transactionalId} is ending`;
  }

  /** Writes the records for the newest metadata, and waits until all nodes have applied them. */
  async changeMetadata(recordsFor: (image: MetadataImage) => readonly MetadataRecord[]) {
    let written: { readonly by: unknown; readonly offset: number } | undefined;
    await this.until(() => {
      const { all } = this;
      const [active, former] = all.filter(({ quorum }) => quorum.controller?.isActive);
      const controller = active?.quorum.controller;
      const machine = controller?.machine;
      if (machine === undefined || former !== undefined) return 'there is no active controller';
      // What an earlier controller has written may be lost.
      if (written?.by !== machine) {
        const before = machine.state.image;
        const records = recordsFor(before);
        if (records.length > 0) controller?.write(records);
        const { offset } = machine.state.image;
        if (offset < before.offset + records.length) return 'the metadata log rejects records';
        written = { by: machine, offset };
      }
      const { offset } = written;
      const late = all.find(({ quorum }) => quorum.metadata.appliedOffset < offset);
      return late && `node ${late.nodeId} does not have the newest metadata`;
    });
  }

  /** Calls `change` for each selected transactional id now. Resolves when that is committed. */
  async changeTransactions(
    isSelected: (transaction: Transaction) => boolean,
    change: (update: TransactionUpdate, transaction: Transaction) => void,
  ): Promise<void> {
    const changes = this.transactionCoordinators.flatMap(({ decider: { context }, runner }) =>
      [...context.state.all()].filter(isSelected).map(async (transaction) => {
        const result = await runner.request((ticket, now) => {
          const update = new TransactionUpdate(context, now);
          change(update, transaction);
          update.respond(ticket, undefined);
          return update.decision(-1);
        });
        if (result.kind === 'response') return;
        const { transactionalId } = transaction;
        throw new Error(`The coordinator of ${transactionalId} cannot write: ${result.rejection}.`);
      }),
    );
    await this.finish(changes);
  }
}

/** Each node has its own monotonic time. */
function withTime<Term>({ services }: KafkaNode, terms: ReadonlyMap<number, Term>) {
  const nowMs = services.clock.monotonicMs();
  return Array.from(terms.values(), (term) => ({ ...term, nowMs }));
}

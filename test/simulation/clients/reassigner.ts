/**
 * A simulated administrator that reassigns replicas, cancels reassignments and elects preferred
 * leaders. It ends when all replicas are where it wants them.
 */
import type { Platform } from '../../../src/platform/platform';
import {
  AlterPartitionReassignments,
  ElectLeaders,
  ListPartitionReassignments,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { FinishingClient } from './client';
import { type ClusterView, expectNoError, RetriableError } from './cluster-view';

export interface ReassignerPlan {
  readonly topic: string;
  readonly partitions: number;
  readonly brokers: readonly number[];
  readonly minReplicas: number;
  readonly maxPauseMs: number;
}

const PREFERRED = 0;
/** There was no reassignment to cancel, or none of the previous replicas could lead. */
const NOT_CANCELLED: ReadonlySet<number> = new Set([
  Errors.NO_REASSIGNMENT_IN_PROGRESS,
  Errors.INVALID_REPLICA_ASSIGNMENT,
]);
/** There was nothing to elect, or no eligible replica. That is not an error of the cluster. */
const NOT_ELECTED: ReadonlySet<number> = new Set([
  Errors.ELECTION_NOT_NEEDED,
  Errors.PREFERRED_LEADER_NOT_AVAILABLE,
]);

export class SimulatedReassigner extends FinishingClient {
  readonly #platform: Platform;
  readonly #cluster: ClusterView;
  readonly #plan: ReassignerPlan;

  constructor(platform: Platform, cluster: ClusterView, plan: ReassignerPlan) {
    super();
    this.#platform = platform;
    this.#cluster = cluster;
    this.#plan = plan;
  }

  async run(): Promise<void> {
    const { random, clock } = this.#platform;
    while (!this.isFinishing) {
      const rng = random.below(10);
      if (rng < 6) await this.#reassign(this.#drawReplicas());
      else if (rng < 7) await this.#reassign(null);
      else await this.#elect();
      await clock.sleep(random.below(this.#plan.maxPauseMs));
    }
    await this.#cluster.retry(() => this.#expectAllMoved());
    this.rest();
  }

  #drawReplicas(): readonly number[] {
    const { random } = this.#platform;
    const { brokers, minReplicas } = this.#plan;
    const left = [...brokers];
    const count = minReplicas + random.below(brokers.length - minReplicas + 1);
    return Array.from({ length: count }, () => left.splice(random.below(left.length), 1)[0] ?? 0);
  }

  /** Null cancels the current reassignment. */
  async #reassign(replicas: readonly number[] | null): Promise<void> {
    const { topic: name, partitions } = this.#plan;
    const partitionIndex = this.#platform.random.below(partitions);
    await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(AlterPartitionReassignments, 0, {
        timeoutMs: 5000,
        topics: [{ name, partitions: [{ partitionIndex, replicas: replicas && [...replicas] }] }],
      });
      expectNoError(answer.errorCode, 'AlterPartitionReassignments');
      const code = answer.responses[0]?.partitions[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR;
      if (replicas === null && NOT_CANCELLED.has(code)) return;
      expectNoError(code, `reassigning ${name}-${partitionIndex} to ${replicas}`);
    });
  }

  async #elect(): Promise<void> {
    const { topic, partitions } = this.#plan;
    const partition = this.#platform.random.below(partitions);
    await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(ElectLeaders, 2, {
        electionType: PREFERRED,
        topicPartitions: [{ topic, partitions: [partition] }],
        timeoutMs: 5000,
      });
      expectNoError(answer.errorCode, 'ElectLeaders');
      const [result] = answer.replicaElectionResults[0]?.partitionResult ?? [];
      if (result === undefined || NOT_ELECTED.has(result.errorCode)) return;
      expectNoError(result.errorCode, `electing a leader of ${topic}-${partition}`);
    });
  }

  async #expectAllMoved(): Promise<void> {
    const answer = await (await this.#cluster.any()).request(ListPartitionReassignments, 0, {
      topics: null,
    });
    expectNoError(answer.errorCode, 'ListPartitionReassignments');
    if (answer.topics.length > 0) throw new RetriableError('a reassignment is still in progress');
  }
}

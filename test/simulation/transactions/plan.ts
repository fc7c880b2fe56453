/** The plans for the transactions of a simulation. */
import type { MembershipPlan } from '../clients/membership';
import type { RandomStream } from '../engine/random-stream';
import type { TopicPlan } from '../world/scenario';

/**
 * An application that reads the input, writes the output and commits its offsets in one
 * transaction.
 */
export interface TransactorPlan {
  /** Its transactional id, or the prefix of the ids of its processes. */
  readonly name: string;
  /**
   * Whether all its processes use the same transactional id, so that each fences the previous one.
   */
  readonly hasOneId: boolean;
  /** The group for its offsets. Without `owns`, it is a member of the group. */
  readonly membership: MembershipPlan;
  /** The input partitions, if they are fixed. */
  readonly owns?: readonly number[];
  readonly outputPartitions: number;
  /** The versions of its transactions: Kafka's first protocol, or that of KIP-890. */
  readonly versions: readonly (1 | 2)[];
  readonly timeoutMs: number;
  readonly abortProbability: number;
  readonly maxInputs: number;
  /** The maximum pause between two steps of a transaction. */
  readonly maxPauseMs: number;
  /** The mean time until a process is killed or replaced. */
  readonly meanLifeMs: number;
}

export interface CommittedReaderPlan {
  readonly maxWaitMs: number;
  readonly maxBytes: number;
}

export interface TransactionsPlan {
  readonly output: TopicPlan;
  readonly transactors: readonly TransactorPlan[];
  readonly readers: readonly CommittedReaderPlan[];
  /** The maximum pauses of the administrators that change `transaction.version`. */
  readonly featurePausesMs: readonly number[];
}

export const OUTPUT_TOPIC = 'output';

/** Creates random plans for transactions that read this topic. */
export function drawTransactions(
  rng: RandomStream,
  input: { readonly topic: string; readonly partitions: number },
  maxTransactors: number,
): TransactionsPlan {
  const output: TopicPlan = {
    name: OUTPUT_TOPIC,
    partitions: rng.between(1, 3),
    segmentMs: rng.pick([500, 3000, 60_000]),
    segmentBytes: rng.pick([10_000, 50_000, 2 ** 20]),
  };
  const count = rng.between(1, Math.min(maxTransactors, input.partitions));
  // Groups wait for dead members, so use fewer of them with a single node.
  const isGroup = rng.chance(0.35);
  const membership = {
    ...input,
    group: 'transform',
    sessionTimeoutMs: 6000,
    rebalanceTimeoutMs: rng.pick([2000, 10_000]),
  };
  const transactors = Array.from({ length: count }, (_, index): TransactorPlan => {
    const own = Array.from({ length: input.partitions }, (_, partition) => partition).filter(
      (partition) => partition % count === index,
    );
    return {
      name: `t${index}`,
      hasOneId: !isGroup || rng.chance(0.5),
      membership,
      ...(isGroup ? {} : { owns: own }),
      outputPartitions: output.partitions,
      versions: rng.pick([[1], [2], [2], [1, 2]]),
      timeoutMs: rng.pick([1500, 6000, 15_000]),
      abortProbability: rng.pick([0, 0.1, 0.4]),
      maxInputs: rng.pick([3, 10, 100]),
      maxPauseMs: rng.pick([0, 20, 20, 500, 4000]),
      meanLifeMs: rng.pick([1500, 5000, 20_000]),
    };
  });
  const readers = Array.from({ length: rng.between(1, 2) }, () => ({
    maxWaitMs: rng.pick([0, 50, 1000]),
    maxBytes: rng.pick([300, 3000, 50_000]),
  }));
  const featurePausesMs = rng.chance(0.4) ? [rng.pick([1000, 8000])] : [];
  return { output, transactors, readers, featurePausesMs };
}

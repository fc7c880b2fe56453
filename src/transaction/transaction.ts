/** The state of one transactional id: an immutable value, and functions that read it. */
import type { ProducerEpoch, ProducerId, TopicPartition } from '../base/ids';
import type { WallMs } from '../base/times';
import type { ErrorCode } from '../protocol/errors';

/**
 * Kafka's names, as tools show them. Records store the index. `Dead` and `PrepareEpochFence` are
 * never stored: in Kafka they are transient.
 */
export const STATUSES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
] as const;

export type TransactionStatus = (typeof STATUSES)[number];

export type PartitionsByTopic = ReadonlyMap<string, ReadonlySet<number>>;

export interface Transaction {
  readonly transactionalId: string;
  readonly status: TransactionStatus;
  readonly producerId: ProducerId;
  /** The producer id before the last change, which is usually the same; -1 if there was none. */
  readonly previousProducerId: ProducerId;
  /** The producer id that takes over after the transaction if the epochs are exhausted; else -1. */
  readonly nextProducerId: ProducerId;
  /** -1 if no producer has been initialized yet. */
  readonly producerEpoch: ProducerEpoch;
  readonly timeoutMs: number;
  /** Empty unless the transaction is open or ending. */
  readonly partitions: PartitionsByTopic;
  /** -1 if there has been no transaction yet. */
  readonly startedAtMs: WallMs | -1;
  readonly updatedAtMs: WallMs | -1;
  /** The `transaction.version` of the client that made the last change. */
  readonly clientVersion: number;
}

export const NO_PRODUCER_ID: ProducerId = -1;
export const NO_PRODUCER_EPOCH: ProducerEpoch = -1;
const MAX_EPOCH: ProducerEpoch = 32_767;
/** Clients never get the maximum epoch. The coordinator needs it to fence the last client. */
export const LAST_CLIENT_EPOCH: ProducerEpoch = MAX_EPOCH - 1;
/** With two-phase commit a transaction never times out (KIP-939). */
export const NO_TIMEOUT_MS = 2_147_483_647;
/** From this `transaction.version` on, ending a transaction bumps the epoch (KIP-890). */
export const EPOCH_BUMP_VERSION = 2;

/** The producer needs a new producer id, since clients can get no higher epoch. */
export const isExhausted = (epoch: ProducerEpoch): boolean => epoch >= LAST_CLIENT_EPOCH;

export const nextEpoch = (epoch: ProducerEpoch): ProducerEpoch => Math.min(epoch + 1, MAX_EPOCH);

/** The outcome is decided, and the markers are being written. */
export const isEnding = ({ status }: Transaction): boolean =>
  status === 'PrepareCommit' || status === 'PrepareAbort';

/** Whether a transaction has begun, and is not complete yet. */
export const isUnfinished = (status: string): boolean =>
  status !== 'Empty' && status !== 'CompleteCommit' && status !== 'CompleteAbort';

/** A transactional id that no producer has used yet. */
export function newTransaction(transactionalId: string, producerId: ProducerId): Transaction {
  return {
    transactionalId,
    status: 'Empty',
    producerId,
    previousProducerId: NO_PRODUCER_ID,
    nextProducerId: NO_PRODUCER_ID,
    producerEpoch: NO_PRODUCER_EPOCH,
    timeoutMs: 0,
    partitions: NO_PARTITIONS,
    startedAtMs: -1,
    updatedAtMs: -1,
    clientVersion: 0,
  };
}

export const NO_PARTITIONS: PartitionsByTopic = new Map();

/** Returns the same map if it already contains all of `added`. */
export function withPartitions(
  partitions: PartitionsByTopic,
  added: readonly TopicPartition[],
): PartitionsByTopic {
  const missing = added.filter(({ topic, partition }) => !partitions.get(topic)?.has(partition));
  if (missing.length === 0) return partitions;
  // Each topic is copied only once, because a request can add thousands of its partitions.
  const changed = new Map<string, Set<number>>();
  for (const { topic, partition } of missing) {
    changed.set(topic, (changed.get(topic) ?? new Set(partitions.get(topic))).add(partition));
  }
  return new Map([...partitions, ...changed]);
}

export function hasPartition(
  { partitions }: Transaction,
  { topic, partition }: TopicPartition,
): boolean {
  return partitions.get(topic)?.has(partition) ?? false;
}

export function* partitionsOf({ partitions }: Transaction): Generator<TopicPartition> {
  for (const [topic, indexes] of partitions) {
    for (const partition of indexes) yield { topic, partition };
  }
}

/** The response to InitProducerId or EndTxn. */
export interface ProducerResponse {
  readonly errorCode: ErrorCode;
  /** -1 after an error, or if the client keeps its producer id and epoch. */
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
}

export const withoutProducer = (errorCode: ErrorCode): ProducerResponse => ({
  errorCode,
  producerId: NO_PRODUCER_ID,
  producerEpoch: NO_PRODUCER_EPOCH,
});

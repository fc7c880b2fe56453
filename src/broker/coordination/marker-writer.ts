/** Writes transaction markers to the partitions that this node leads. */
import { isInternalTopic, type TopicPartition } from '../../base/ids';
import type { Clock } from '../../platform/platform';
import { type ErrorCode, Errors, errorCodeOf } from '../../protocol/errors';
import {
  appendTransactionMarker,
  type TxnMarkerEntry,
} from '../../replication/partition/transaction-marker';
import { whenReplicated } from '../../replication/partition/when-replicated';
import type { Purgatory } from '../../replication/purgatory';
import type { ReplicaManager } from '../../replication/replica-manager';
import type { GroupCoordinator } from '../../server/coordinators';
import type { TransactionMarkers } from '../../server/services';

export interface MarkerWriterOptions {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly replicas: ReplicaManager;
  readonly purgatory: Purgatory;
  readonly groups: GroupCoordinator;
  /** How long a marker may take to reach all in-sync replicas. */
  readonly timeoutMs: number;
}

export class MarkerWriter implements TransactionMarkers {
  readonly #options: MarkerWriterOptions;

  constructor(options: MarkerWriterOptions) {
    this.#options = options;
  }

  async write(
    marker: TxnMarkerEntry,
    { topic, partition: index }: TopicPartition,
  ): Promise<ErrorCode> {
    const { replicas, groups, clock } = this.#options;
    const partition = replicas.get(topic, index);
    if (partition === undefined) return replicas.missingPartitionError(topic, index) as ErrorCode;
    if (marker.producerId < 0 || marker.producerEpoch < 0) return Errors.INVALID_REQUEST;
    // The marker also commits or discards offsets, so the group coordinator must write it.
    if (topic === groups.topic.name) return this.#writeToGroups(marker, index);
    if (isInternalTopic(topic)) return Errors.INVALID_TOPIC_EXCEPTION;
    const outcome = appendTransactionMarker(partition, marker, clock.wallMs());
    if (outcome.kind === 'rejected') return outcome.errorCode as ErrorCode;
    return whenReplicated(partition, outcome.lastOffset, this.#options);
  }

  async #writeToGroups(marker: TxnMarkerEntry, partition: number): Promise<ErrorCode> {
    try {
      await this.#options.groups.completeTransaction(partition, marker);
      return Errors.NONE;
    } catch (error) {
      const code = errorCodeOf(error);
      return COORDINATOR_ERRORS.has(code) ? Errors.NOT_LEADER_OR_FOLLOWER : code;
    }
  }
}

/** The transaction coordinator would mistake these errors of the group coordinator for its own. */
const COORDINATOR_ERRORS: ReadonlySet<number> = new Set([
  Errors.COORDINATOR_NOT_AVAILABLE,
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.NOT_COORDINATOR,
]);

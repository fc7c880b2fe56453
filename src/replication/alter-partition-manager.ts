/**
 * Sends the ISR changes of partitions that this broker leads to the controller (AlterPartition,
 * KIP-497), and retries them until the controller responds or the metadata image supersedes them. A
 * response never changes an ISR; only the metadata image does.
 */
import { groupBy } from '../base/group-by';
import type { BrokerEpoch, LeaderEpoch, NodeId, Uuid } from '../base/ids';
import { errorMessage } from '../base/system-error';
import { crashOnBug } from '../platform/process/crash';
import type { RequestDraft, ResponseOf } from '../protocol/api';
import { AlterPartition } from '../protocol/apis/alter-partition';
import { Errors, errorName } from '../protocol/errors';
import { ControllerRequests, type ControllerSenderOptions } from './controller-requests';

/** The ISR that the leader of one partition proposes. */
export interface AlterPartitionItem {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly leaderEpoch: LeaderEpoch;
  /** The partition epoch that the leader knows from the metadata image. */
  readonly partitionEpoch: number;
  readonly isr: readonly {
    readonly brokerId: NodeId;
    /** -1 = unknown. */
    readonly brokerEpoch: BrokerEpoch;
  }[];
  /** False once the metadata image has superseded this change. It is then no longer sent. */
  isCurrent(): boolean;
  /** The controller's response for this partition. Only called while the change is current. */
  completed(errorCode: number, partitionEpoch: number): void;
}

/** The same value as in Kafka. */
const RETRY_MS = 50;
/** Keeps a request far below the controller's `ottla.request.max.items`. */
const MAX_PER_REQUEST = 2000;

export class AlterPartitionManager {
  readonly #options: ControllerSenderOptions;
  /** By topic id and partition, in the order of their first attempt. */
  readonly #pending = new Map<string, AlterPartitionItem>();
  readonly #requests: ControllerRequests;

  constructor(options: ControllerSenderOptions) {
    this.#options = options;
    this.#requests = new ControllerRequests({
      clock: options.clock,
      send: () => this.#send(),
      failed: (error) => this.#failed(error),
    });
  }

  /** Replaces an earlier change of the same partition. */
  submit(item: AlterPartitionItem): void {
    this.#pending.set(keyOf(item.topicId, item.partition), item);
    this.#requests.schedule();
  }

  stop(): void {
    this.#requests.stop();
    this.#pending.clear();
  }

  async #send(): Promise<boolean> {
    for (const [key, item] of this.#pending) if (!item.isCurrent()) this.#pending.delete(key);
    const items = [...this.#pending.values()].slice(0, MAX_PER_REQUEST);
    if (items.length === 0) return false;
    const { controller, nodeId, brokerEpoch } = this.#options;
    const response = await controller.sendAsNode(AlterPartition, {
      brokerId: nodeId,
      brokerEpoch: brokerEpoch(),
      topics: byTopic(items),
    });
    if (response.errorCode === Errors.NONE) this.#complete(items, response);
    else this.#failed(errorName(response.errorCode));
    return this.#pending.size > 0;
  }

  #complete(
    items: readonly AlterPartitionItem[],
    { topics }: ResponseOf<typeof AlterPartition>,
  ): void {
    const results = new Map(
      topics.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => [keyOf(topicId, partition.partitionIndex), partition]),
      ),
    );
    for (const item of items) {
      const key = keyOf(item.topicId, item.partition);
      const result = results.get(key);
      // A change without a result, or with a newer one in its place, is sent with the next request.
      if (result === undefined || this.#pending.get(key) !== item) continue;
      if (!FINAL.has(result.errorCode)) {
        this.#failed(errorName(result.errorCode));
        continue;
      }
      this.#pending.delete(key);
      if (item.isCurrent()) item.completed(result.errorCode, result.partitionEpoch);
    }
  }

  #failed(reason: unknown): void {
    if (this.#requests.isStopped) return;
    crashOnBug(this.#options.clock, reason);
    const error = errorMessage(reason);
    const fields = { error, partitions: this.#pending.size };
    this.#options.logger.recurring('warn', 'ISR change failed, retrying', fields, error);
    this.#requests.retryAfter(RETRY_MS);
  }
}

const keyOf = (topicId: Uuid, partition: number): string => `${topicId}:${partition}`;

/** After these errors a retry is pointless: the leader waits for the metadata image. */
const FINAL: ReadonlySet<number> = new Set([
  Errors.NONE,
  Errors.OPERATION_NOT_ATTEMPTED,
  Errors.INELIGIBLE_REPLICA,
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
  Errors.UNKNOWN_TOPIC_ID,
  Errors.FENCED_LEADER_EPOCH,
  Errors.INVALID_UPDATE_VERSION,
  Errors.INVALID_REQUEST,
  Errors.NEW_LEADER_ELECTED,
]);

function byTopic(
  items: readonly AlterPartitionItem[],
): RequestDraft<typeof AlterPartition>['topics'] {
  return [...groupBy(items, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
    topicId,
    partitions: ofTopic.map(({ partition, leaderEpoch, partitionEpoch, isr }) => ({
      partitionIndex: partition,
      leaderEpoch,
      newIsrWithEpochs: isr,
      partitionEpoch,
    })),
  }));
}

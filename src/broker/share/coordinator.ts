/** The share coordinators of this node. Also prunes their logs. */
import { type Offset, SHARE_STATE_TOPIC } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Timer } from '../../platform/platform';
import { ApiError, type ErrorCode, errorName } from '../../protocol/errors';
import type { CoordinatorTopic, ShareCoordinators } from '../../server/coordinators';
import type { Settings } from '../../settings/settings';
import {
  CLEANUP_TIMER,
  type FieldsOf,
  type Operation,
  type ResultOf,
  type ShareCoordinator,
  type ShareEnv,
  shareMachine,
} from '../../share/coordinator/coordinator';
import { SHARE_RECORDS } from '../../share/coordinator/records';
import { coordinatorKey, type PersisterError, type SharePartitionKey } from '../../share/persister';
import { ignoreStorageError } from '../../storage/errors';
import { type CoordinatorContext, CoordinatorRuntime } from '../coordination/runtime';

export class ShareCoordinatorService
  extends CoordinatorRuntime<ShareCoordinator, typeof SHARE_RECORDS, never, ShareEnv>
  implements ShareCoordinators
{
  readonly #context: CoordinatorContext;
  readonly #settings: Settings;
  /** Undefined once the service is closed. */
  #pruning: Timer | undefined;

  /** Calls `onReplaced` for each request that initializes or deletes a share partition's state. */
  constructor(
    context: CoordinatorContext,
    settings: Settings,
    private readonly onReplaced: (key: SharePartitionKey) => void,
  ) {
    super({
      context,
      topic: stateTopic(settings),
      table: SHARE_RECORDS,
      machine: () => shareMachine(settings),
      now: ({ nowMs, wallMs }) => ({ nowMs, wallMs, image: context.image() }),
      commitTimeoutMs: settings.get('share.coordinator.write.timeout.ms'),
      sender: { send: () => invariant(false, 'the share coordinator sends no requests') },
      // If its next snapshot did not fit, no write for a share partition would ever succeed again.
      mayExceedMaxBytes: () => true,
    });
    this.#context = context;
    this.#settings = settings;
    this.#pruneLater();
  }

  call<Name extends Operation>(
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
  ): ResultOf<Name> | Promise<ResultOf<Name>> {
    const id = coordinatorKey(key);
    // The partitions of a new topic open one after another. This one opens now.
    this.#context.replicas.get(SHARE_STATE_TOPIC, this.partitionFor(id) ?? -1);
    const result = this.handle<ResultOf<Name>>(
      id,
      (coordinator, ticket, now) => coordinator.handle(operation, key, fields, ticket, now),
      coordinatorError,
    );
    if (operation === 'initialize' || operation === 'delete') this.onReplaced(key);
    return result;
  }

  /** Also removes the state of deleted topics. A coordinator that is loading does that later. */
  override onMetadataUpdate(image: MetadataImage, delta: MetadataDelta): void {
    super.onMetadataUpdate(image, delta);
    if (delta.deletedTopics.size === 0) return;
    const nowMs = this.#context.clock.monotonicMs();
    for (const { runner, decider } of this.terms.values()) {
      if (runner.phase !== 'leading' || decider.state.lastOffset < 0) continue;
      runner.timers.set(CLEANUP_TIMER, nowMs);
    }
  }

  override close(): void {
    this.#pruning?.cancel();
    this.#pruning = undefined;
    super.close();
  }

  #pruneLater(): void {
    const { clock, failed } = this.#context;
    const intervalMs = this.#settings.get('share.coordinator.state.topic.prune.interval.ms');
    const pruneAll = async (): Promise<void> => {
      for (const partition of this.partitions()) await this.#prune(partition);
      if (this.#pruning !== undefined) this.#pruneLater();
    };
    this.#pruning = clock.setTimer(intervalMs, () => void pruneAll().catch(failed));
  }

  async #prune(index: number): Promise<void> {
    const { replicas, logger } = this.#context;
    const term = this.terms.get(index);
    const partition = replicas.get(SHARE_STATE_TOPIC, index);
    try {
      const offset = await this.requestPartition<Offset>(index, (coordinator, ticket) =>
        coordinator.firstNeededOffset(ticket),
      );
      if (partition?.log === undefined || offset <= partition.startOffset) return;
      // Otherwise a power failure could lose the new snapshots after the old ones are deleted.
      await partition.log.flush();
      if (this.terms.get(index) !== term) return;
      const deleted = partition.deleteRecords(BigInt(offset));
      if (deleted.kind === 'rejected') throw new ApiError(deleted.errorCode as ErrorCode);
    } catch (error) {
      // A disk that fails is reported by its directory.
      if (!(error instanceof ApiError)) return ignoreStorageError(error);
      logger.debug('pruning of share state is postponed', { partition: index, error });
    }
  }
}

export const coordinatorError = (errorCode: ErrorCode): PersisterError => ({
  errorCode,
  errorMessage: `Unable to access share group state: ${errorName(errorCode)}.`,
});

/** The topic is not compacted, because a share partition needs all updates since its snapshot. */
function stateTopic(settings: Settings): CoordinatorTopic {
  const configs = {
    'cleanup.policy': 'delete',
    'compression.type': 'producer',
    'min.insync.replicas': settings.get('share.coordinator.state.topic.min.isr'),
    'retention.ms': -1,
    'segment.bytes': settings.get('share.coordinator.state.topic.segment.bytes'),
  };
  return {
    name: SHARE_STATE_TOPIC,
    numPartitions: settings.get('share.coordinator.state.topic.num.partitions'),
    replicationFactor: settings.get('share.coordinator.state.topic.replication.factor'),
    configs: Object.entries(configs).map(([name, value]) => ({ name, value: String(value) })),
  };
}

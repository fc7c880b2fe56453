/** The group coordinator of this node. */
import { OFFSETS_TOPIC, type Uuid } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { SerialQueue } from '../../base/serial-queue';
import { errorMessage } from '../../base/system-error';
import type { AssignorRun } from '../../group/epochs/update';
import type { GroupChange, GroupEnv } from '../../group/group';
import { type Groups, groupMachine } from '../../group/groups';
import { GROUP_RECORDS } from '../../group/records';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Offload, Random } from '../../platform/platform';
import { ApiError, Errors } from '../../protocol/errors';
import type { CoordinatorTopic } from '../../server/coordinators';
import { mapInTurns } from '../../server/turns';
import type { Settings } from '../../settings/settings';
import type { Sender } from '../../state-machine/runner';
import { randomJavaUuid } from '../format/random-uuid';
import { type CoordinatorContext, CoordinatorRuntime } from './runtime';

/** The pause before the offsets of deleted topics are removed again, if that failed. */
const RETRY_MS = 1_000;

export interface GroupCoordinatorOptions extends CoordinatorContext {
  readonly settings: Settings;
  readonly random: Random;
  readonly offload: Offload;
}

export class GroupCoordinatorService extends CoordinatorRuntime<
  Groups,
  typeof GROUP_RECORDS,
  GroupChange,
  GroupEnv
> {
  readonly #context: CoordinatorContext;
  readonly #turns = new SerialQueue();
  #isClosed = false;

  constructor({ settings, random, offload, ...context }: GroupCoordinatorOptions) {
    const newUuid = () => randomJavaUuid(random);
    super({
      context,
      topic: offsetsTopic(settings),
      table: GROUP_RECORDS,
      machine: () => groupMachine(settings),
      now: ({ nowMs, wallMs }) => ({ nowMs, wallMs, image: context.image(), newUuid }),
      commitTimeoutMs: settings.get('offsets.commit.timeout.ms'),
      sender: assignorThread(offload),
      // A group that cannot store its assignment would rebalance forever.
      mayExceedMaxBytes: ({ type }) =>
        type !== 'OffsetCommit' && settings.isLenient('large-assignments'),
    });
    this.#context = context;
  }

  /** Also removes the committed offsets of deleted topics. */
  override onMetadataUpdate(image: MetadataImage, delta: MetadataDelta): void {
    super.onMetadataUpdate(image, delta);
    const topics = [...delta.deletedTopics.values()].filter(({ name }) => name !== OFFSETS_TOPIC);
    if (topics.length === 0) return;
    const { clock, failed } = this.#context;
    const started = mapInTurns([...this.terms], clock, ([partition, { decider, runner }]) => {
      if (runner.phase === 'leading' && decider.state.lastOffset < 0) return;
      this.#removeOffsets(partition, topics).catch(failed);
    });
    Promise.resolve(started).catch(failed);
  }

  override close(): void {
    this.#isClosed = true;
    super.close();
  }

  /** Removes them in chunks, until none are left or another broker coordinates the partition. */
  async #removeOffsets(
    partition: number,
    topics: readonly { readonly name: string; readonly id: Uuid }[],
  ): Promise<void> {
    for (let hasMore = true; hasMore && !this.#isClosed; ) {
      try {
        hasMore = await this.requestPartition<boolean>(partition, (groups, ticket, now) =>
          groups.onTopicsDeleted(topics, ticket, now),
        );
        // Otherwise the next parts of all partitions would share one turn.
        if (hasMore) await this.#turns.run(() => nextTurn(this.#context.clock));
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (error.code === Errors.NOT_COORDINATOR) return;
        await this.#context.clock.sleep(RETRY_MS);
      }
    }
  }
}

/** The only requests that groups send are large assignments for the worker thread. */
const assignorThread = (offload: Offload): Sender => ({
  send({ request }, done) {
    const { task, input } = request as AssignorRun;
    offload.run(task, input as never).then(
      (response) => done({ kind: 'response', response }),
      (error) => done({ kind: 'failed', reason: errorMessage(error) }),
    );
  },
});

function offsetsTopic(settings: Settings): CoordinatorTopic {
  return {
    name: OFFSETS_TOPIC,
    numPartitions: settings.get('offsets.topic.num.partitions'),
    replicationFactor: settings.get('offsets.topic.replication.factor'),
    configs: [
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'compression.type', value: 'producer' },
      { name: 'segment.bytes', value: String(settings.get('offsets.topic.segment.bytes')) },
    ],
  };
}

/**
 * Initializes, resets and deletes the state of the share groups that this broker coordinates. Each
 * change involves the group's own records and the share coordinators, which can be on any broker.
 * The changes of one group run one after another.
 */
import { groupBy } from '../../base/group-by';
import type { Offset, TopicPartition, Uuid } from '../../base/ids';
import type { Deletion } from '../../group/groups';
import {
  beginDeletion,
  beginInitialization,
  beginReset,
  type ChangedTopic,
  continueChange,
  finishChange,
  type StateChange,
} from '../../group/share/state-changes';
import type { ShareGroupUpdate } from '../../group/share/update';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock, Logger } from '../../platform/platform';
import { ApiError, type ErrorCode, Errors, errorName } from '../../protocol/errors';
import type { Settings } from '../../settings/settings';
import type { MayRetry, Persisted, Persister, PersisterError } from '../../share/persister';
import { QueuePerKey } from '../../share/queue-per-key';
import type { GroupCoordinator } from '../coordinators';
import { mapInTurns } from '../turns';

/** The high watermarks of partitions on any broker, in the same order. Never rejects. */
export type EndOffsets = (
  partitions: readonly TopicPartition[],
) => Promise<readonly { readonly errorCode: number; readonly offset: Offset }[]>;

export interface GroupStatesOptions {
  readonly groups: GroupCoordinator;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: Settings;
  readonly image: () => MetadataImage;
  readonly persister: Persister;
  readonly endOffsets: EndOffsets;
  /** Called on an unexpected error, which is a bug. The node must stop. */
  readonly failed: (error: unknown) => void;
}

/** By topic id and partition. */
export type ByPartition<Value> = ReadonlyMap<Uuid, ReadonlyMap<number, Value>>;

/** The leader of the partition then chooses the start offset by `share.auto.offset.reset`. */
const LEADER_CHOOSES = -1;

export class GroupStates {
  /** By group id. */
  readonly #changes = new QueuePerKey();

  constructor(private readonly options: GroupStatesOptions) {}

  /** Whether no change is in progress. */
  get isIdle(): boolean {
    return this.#changes.isIdle;
  }

  /**
   * Initializes the subscribed partitions that have no state. Never rejects: if it fails, the
   * group's next heartbeat retries. Queued heartbeats share one attempt.
   */
  initialize(groupId: string): Promise<void> {
    const { logger, failed } = this.options;
    return this.#changes.runInBatch(groupId, undefined, () =>
      this.#initialize(groupId).catch((error) => {
        if (!(error instanceof ApiError)) return failed(error);
        const fields = { group: groupId, error: errorName(error.code), reason: error.message };
        logger.recurring('warn', 'share group cannot initialize its partitions yet', fields);
      }),
    );
  }

  /**
   * Clears the states of all records of the partitions, and sets their start offsets. Resolves
   * with the partitions that failed. Rejects with an ApiError, for example NON_EMPTY_GROUP.
   */
  reset(
    groupId: string,
    topics: readonly ChangedTopic[],
    startOffsets: ByPartition<Offset>,
  ): Promise<ByPartition<PersisterError>> {
    return this.#changes.run(groupId, async () => {
      const change = await this.#step(groupId, (update) => beginReset(update, topics), true);
      const errors = await this.#store(groupId, change, startOffsets);
      const succeeded = topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.filter((one) => !errors.get(topic.topicId)?.has(one)),
      }));
      await this.#finish(groupId, change, succeeded);
      return errors;
    });
  }

  /**
   * Deletes the state of topics. Resolves with those that had any, each with its error if it
   * failed. Rejects with an ApiError, for example NON_EMPTY_GROUP.
   */
  deleteTopics(
    groupId: string,
    topicIds: readonly Uuid[],
  ): Promise<ReadonlyMap<Uuid, PersisterError | undefined>> {
    return this.#changes.run(groupId, () => this.#delete(groupId, topicIds));
  }

  /** Deletes all state, and then the group. Resolves or rejects with the error if that fails. */
  deleteGroup(groupId: string): Promise<ErrorCode> {
    return this.#changes.run(groupId, async () => {
      throwFirst(await this.#delete(groupId, undefined));
      const result = await this.options.groups.request<Deletion>(groupId, (all, ticket) =>
        all.delete(groupId, ticket),
      );
      // Only another coordinator can have added state since.
      return result === 'has-share-state' ? Errors.NOT_COORDINATOR : result;
    });
  }

  async #initialize(groupId: string): Promise<void> {
    // The group may have been deleted meanwhile. Then there is nothing to do.
    const change = await this.#step(groupId, beginInitialization, true);
    const startOffsets = await this.#startOffsets(groupId, change);
    throwFirst(await this.#storeWholeTopics(groupId, change, startOffsets));
  }

  async #delete(groupId: string, topicIds: readonly Uuid[] | undefined) {
    const change = await this.#step(groupId, (update) => beginDeletion(update, topicIds));
    return this.#storeWholeTopics(groupId, change, new Map());
  }

  /**
   * A partition that was added to a known topic starts at 0, so that the group misses nothing. For
   * `latest`, Kafka leaves the choice to the first fetch, and skips what is written until then.
   */
  async #startOffsets(groupId: string, { topics }: StateChange): Promise<ByPartition<Offset>> {
    const { image, settings, endOffsets } = this.options;
    const reset = image().configOf({ type: 'group', name: groupId }).get('share.auto.offset.reset');
    const startsAtEnd =
      (reset?.trim().toLowerCase() ?? 'latest') === 'latest' &&
      settings.isLenient('share-start-at-assignment');
    const requested = topics.flatMap(({ topicName: topic, partitions, isNew }) =>
      isNew && startsAtEnd ? partitions.map((partition) => ({ topic, partition })) : [],
    );
    const ends = (await endOffsets(requested)).values();
    const offsetOf = (isNew: boolean): Offset => {
      if (!isNew) return 0;
      const end = ends.next().value;
      return end?.errorCode === Errors.NONE ? end.offset : LEADER_CHOOSES;
    };
    return new Map(
      topics.map(({ topicId, partitions, isNew }) => [
        topicId,
        new Map(partitions.map((partition) => [partition, offsetOf(isNew)])),
      ]),
    );
  }

  /**
   * A topic succeeds only with all its partitions. Otherwise the rest of a new topic would look
   * like added partitions, and start at 0. Resolves with each topic and its first error.
   */
  async #storeWholeTopics(groupId: string, change: StateChange, startOffsets: ByPartition<Offset>) {
    const errors = await this.#store(groupId, change, startOffsets);
    const succeeded = change.topics.filter(({ topicId }) => !errors.has(topicId));
    await this.#finish(groupId, change, succeeded);
    return new Map(
      change.topics.map(({ topicId }) => [topicId, errors.get(topicId)?.values().next().value]),
    );
  }

  /** Calls the share coordinators. Resolves with the partitions that failed. */
  async #store(
    groupId: string,
    change: StateChange,
    startOffsets: ByPartition<Offset>,
  ): Promise<ByPartition<PersisterError>> {
    const { persister, clock } = this.options;
    const { kind, stateEpoch, topics } = change;
    const mayRetry = this.#mayRetry(groupId, change);
    const keys = topics.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ({ groupId, topicId, partition })),
    );
    const results = await mapInTurns(keys, clock, async (key) => {
      const startOffset = startOffsets.get(key.topicId)?.get(key.partition) ?? LEADER_CHOOSES;
      const result: Persisted = await (kind === 'delete'
        ? persister.delete(key, mayRetry)
        : persister.initialize(key, stateEpoch, startOffset, mayRetry));
      return 'errorCode' in result ? [{ ...key, error: result }] : [];
    });
    return new Map(
      Array.from(
        groupBy(results.flat(), ({ topicId }) => topicId),
        ([topicId, failed]) => [topicId, new Map(failed.map((one) => [one.partition, one.error]))],
      ),
    );
  }

  /** Concurrent calls share one check. */
  #mayRetry(groupId: string, change: StateChange): MayRetry {
    let answer: Promise<boolean> | undefined;
    const ask = async (): Promise<boolean> => {
      try {
        await this.#step(groupId, (update) => continueChange(update, change));
        return true;
      } catch (error) {
        if (error instanceof ApiError) return false;
        throw error;
      } finally {
        answer = undefined;
      }
    };
    return () => {
      answer ??= ask();
      return answer;
    };
  }

  async #finish(groupId: string, change: StateChange, succeeded: readonly ChangedTopic[]) {
    if (succeeded.length === 0) return;
    await this.#step(groupId, (update) => finishChange(update, change, succeeded));
  }

  async #step<Result>(
    groupId: string,
    step: (update: ShareGroupUpdate) => Result,
    mayCreate = false,
  ): Promise<Result> {
    const result = await this.options.groups.request<Result | ApiError>(
      groupId,
      (all, ticket, now) => all.share.changeState(groupId, step, mayCreate, ticket, now),
    );
    if (result instanceof ApiError) throw result;
    return result;
  }
}

function throwFirst(errors: ReadonlyMap<Uuid, PersisterError | undefined>): void {
  const error = [...errors.values()].find(Boolean);
  if (error !== undefined) throw new ApiError(error.errorCode, error.errorMessage ?? undefined);
}

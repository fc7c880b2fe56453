/** Routes each call to the share coordinator of its key, on this broker or on another one. */
import { type LeaderEpoch, type Offset, SHARE_STATE_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { sharedTurns, type TakeTurn } from '../../base/shared-turns';
import { after } from '../../base/times';
import { type ErrorCode, Errors, errorName } from '../../protocol/errors';
import { createCoordinatorTopic } from '../../server/handlers/topics/auto-topic-creation';
import { mapInTurns } from '../../server/turns';
import type { FieldsOf, Operation, ResultOf } from '../../share/coordinator/coordinator';
import {
  coordinatorKey,
  type MayRetry,
  type Persisted,
  type Persister,
  type PersisterError,
  type SharePartitionKey,
  type StateChange,
  type StateSummary,
  type SummaryReader,
} from '../../share/persister';
import { QueuePerKey } from '../../share/queue-per-key';
import type { InterBrokerClient } from '../connections/inter-broker-client';
import { coordinatorError, type ShareCoordinatorService } from './coordinator';
import type { ShareServiceOptions } from './options';
import { RemoteCoordinators } from './remote-coordinators';
import { withRetries } from './retries';

/** Longer than a failover, and shorter than the 30 s that clients wait for a response. */
const RETRY_FOR_MS = 15_000;

/** A call that waits takes about 4 kB. */
const MAX_SUMMARIES_AT_ONCE = 250;

const UNAVAILABLE: ReadonlySet<ErrorCode> = new Set([
  Errors.NOT_COORDINATOR,
  Errors.COORDINATOR_NOT_AVAILABLE,
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.NETWORK_EXCEPTION,
]);
/** The coordinator may not know a new topic yet. */
const TEMPORARY = new Set([...UNAVAILABLE, Errors.UNKNOWN_TOPIC_OR_PARTITION]);

const STORED = { isStored: true } as const;
/** The request has this field, but no coordinator reads it. */
const SUMMARY_FIELDS = { leaderEpoch: 0 };

export class StatePersister implements Persister, SummaryReader {
  readonly #remote: RemoteCoordinators;
  readonly #calls = new QueuePerKey();
  /** Thousands of calls can wait for the same topic, or for the same pause before a retry. */
  readonly #takeTurn: TakeTurn;
  #topicCreation: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(
    private readonly options: ShareServiceOptions,
    private readonly coordinator: ShareCoordinatorService,
    client: InterBrokerClient,
  ) {
    this.#remote = new RemoteCoordinators(options, client);
    this.#takeTurn = sharedTurns(options.clock);
  }

  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: Offset, mayRetry?: MayRetry) {
    const fields = { stateEpoch, startOffset };
    // If only the response was lost, a second request would erase what a leader has stored since.
    const repeat = async (): Promise<Persisted> => {
      const stored = await this.#attempt('readSummary', key, SUMMARY_FIELDS);
      if ('errorCode' in stored) return stored;
      return stored.stateEpoch === stateEpoch ? STORED : this.#attempt('initialize', key, fields);
    };
    return this.#enqueue('initialize', key, fields, mayRetry, repeat);
  }

  read(key: SharePartitionKey, leaderEpoch: LeaderEpoch) {
    return this.#enqueue('read', key, { leaderEpoch });
  }

  write(key: SharePartitionKey, change: StateChange) {
    return this.#enqueue('write', key, change);
  }

  async delete(key: SharePartitionKey, mayRetry?: MayRetry): Promise<Persisted> {
    const result = await this.#enqueue('delete', key, {}, mayRetry);
    // The coordinator removes the state of a deleted topic by itself.
    return this.#exists(key) ? result : STORED;
  }

  readSummary(key: SharePartitionKey) {
    return this.#enqueue('readSummary', key, SUMMARY_FIELDS);
  }

  async readSummaries(keys: readonly SharePartitionKey[]) {
    const results: Persisted<StateSummary>[] = [];
    // Otherwise each part would wait for a failed coordinator again.
    const failures = new Map<number | undefined, PersisterError>();
    const coordinatorOf = (key: SharePartitionKey) =>
      this.coordinator.partitionFor(coordinatorKey(key));
    const read = async (key: SharePartitionKey) => {
      const result = failures.get(coordinatorOf(key)) ?? (await this.readSummary(key));
      const hasFailed = 'errorCode' in result && UNAVAILABLE.has(result.errorCode);
      if (hasFailed) failures.set(coordinatorOf(key), result);
      return result;
    };
    while (results.length < keys.length) {
      if (results.length > 0) await nextTurn(this.options.clock);
      const part = keys.slice(results.length, results.length + MAX_SUMMARIES_AT_ONCE);
      results.push(...(await mapInTurns(part, this.options.clock, read)));
    }
    return results;
  }

  /** Whether no call is in progress. */
  get isIdle(): boolean {
    return this.#calls.isIdle;
  }

  /** Calls that are in progress end with their next result. */
  close(): void {
    this.#isClosed = true;
  }

  #enqueue<Name extends Operation>(
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
    mayRetry?: MayRetry,
    repeat = () => this.#attempt(operation, key, fields),
  ): Promise<ResultOf<Name>> {
    const { clock, logger, failed } = this.options;
    const id = coordinatorKey(key);
    const untilMs = after(clock.monotonicMs(), RETRY_FOR_MS);
    let attempts = 0;
    let isWanted = true;
    const retry = async (): Promise<ResultOf<Name>> => {
      isWanted = (await mayRetry?.()) ?? true;
      if (isWanted) await this.#takeTurn();
      return isWanted ? repeat() : coordinatorError(Errors.NOT_COORDINATOR);
    };
    const attempt = () => (attempts++ === 0 ? this.#attempt(operation, key, fields) : retry());
    const isTemporary = (result: ResultOf<Name>): boolean =>
      isWanted &&
      'errorCode' in result &&
      TEMPORARY.has(result.errorCode) &&
      this.#exists(key) &&
      !this.#isClosed;
    return this.#calls.run(id, async () => {
      const result = await withRetries(clock, untilMs, attempt, isTemporary).catch((bug) => {
        failed(bug);
        return coordinatorError(Errors.UNKNOWN_SERVER_ERROR);
      });
      if (!('errorCode' in result)) return result;
      if (isTemporary(result) || result.errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED) {
        const error = errorName(result.errorCode);
        logger.recurring('warn', 'share coordinator call failed', { key: id, error }, error);
      }
      return result;
    });
  }

  async #attempt<Name extends Operation>(
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
  ): Promise<ResultOf<Name>> {
    const { settings, image } = this.options;
    if (this.#isClosed) return coordinatorError(Errors.NOT_COORDINATOR);
    if (image().topicByName(SHARE_STATE_TOPIC) === undefined) {
      await this.#createTopic();
      await this.#takeTurn();
    }
    const index = this.coordinator.partitionFor(coordinatorKey(key)) ?? -1;
    const leader = image().topicByName(SHARE_STATE_TOPIC)?.partitions.get(index)?.leader ?? -1;
    if (leader < 0) return coordinatorError(Errors.COORDINATOR_NOT_AVAILABLE);
    if (leader === settings.nodeId) return this.coordinator.call(operation, key, fields);
    return this.#remote.call(leader, operation, key, fields);
  }

  /** All partitions of a new group need the topic at the same time, and share one request. */
  #createTopic(): Promise<unknown> {
    this.#topicCreation ??= createCoordinatorTopic(this.coordinator.topic, this.options).finally(
      () => {
        this.#topicCreation = undefined;
      },
    );
    return this.#topicCreation;
  }

  #exists({ topicId, partition }: SharePartitionKey): boolean {
    return this.options.image().partition(topicId, partition) !== undefined;
  }
}

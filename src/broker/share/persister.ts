/** Brings each call to the share coordinator of its key, on this broker or on another one. */
import { type LeaderEpoch, type Offset, SHARE_STATE_TOPIC } from '../../base/ids';
import { after } from '../../base/times';
import { type ErrorCode, Errors, errorName } from '../../protocol/errors';
import { createCoordinatorTopic } from '../../server/handlers/topics/auto-topic-creation';
import type { FieldsOf, Operation, ResultOf } from '../../share/coordinator/coordinator';
import {
  coordinatorKey,
  type Persisted,
  type Persister,
  type SharePartitionKey,
  type StateChange,
} from '../../share/persister';
import type { InterBrokerClient } from '../connections/inter-broker-client';
import { coordinatorError, type ShareCoordinatorService } from './coordinator';
import type { ShareServiceOptions } from './options';
import { RemoteCoordinators } from './remote-coordinators';
import { withRetries } from './retries';

/** Longer than a failover, and shorter than the 30 s that clients wait for a response. */
const RETRY_FOR_MS = 15_000;

const TEMPORARY: ReadonlySet<ErrorCode> = new Set([
  Errors.NOT_COORDINATOR,
  Errors.COORDINATOR_NOT_AVAILABLE,
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.NETWORK_EXCEPTION,
  // The coordinator may not know a new topic yet.
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
]);

export class StatePersister implements Persister {
  readonly #remote: RemoteCoordinators;
  /** The newest call for each key. Each call waits for the one before it. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();
  #topicCreation: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(
    private readonly options: ShareServiceOptions,
    private readonly coordinator: ShareCoordinatorService,
    client: InterBrokerClient,
  ) {
    this.#remote = new RemoteCoordinators(options, client);
  }

  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: Offset) {
    return this.#enqueue('initialize', key, { stateEpoch, startOffset });
  }

  read(key: SharePartitionKey, leaderEpoch: LeaderEpoch) {
    return this.#enqueue('read', key, { leaderEpoch });
  }

  write(key: SharePartitionKey, change: StateChange) {
    return this.#enqueue('write', key, change);
  }

  async delete(key: SharePartitionKey): Promise<Persisted> {
    const result = await this.#enqueue('delete', key, {});
    // The coordinator removes the state of a deleted topic by itself.
    return this.#exists(key) ? result : { isStored: true };
  }

  readSummary(key: SharePartitionKey) {
    // The request has this field, but no coordinator reads it.
    return this.#enqueue('readSummary', key, { leaderEpoch: 0 });
  }

  /** Whether no call is in progress. */
  get isIdle(): boolean {
    return this.#lastCalls.size === 0;
  }

  /** Calls that are in progress end with their next result. */
  close(): void {
    this.#isClosed = true;
  }

  #enqueue<Name extends Operation>(
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
  ): Promise<ResultOf<Name>> {
    const { clock, logger, failed } = this.options;
    const id = coordinatorKey(key);
    const untilMs = after(clock.monotonicMs(), RETRY_FOR_MS);
    const isTemporary = (result: ResultOf<Name>): boolean =>
      'errorCode' in result &&
      TEMPORARY.has(result.errorCode) &&
      this.#exists(key) &&
      !this.#isClosed;
    const previous = this.#lastCalls.get(id);
    const run = async (): Promise<ResultOf<Name>> => {
      if (previous !== undefined) await previous;
      const attempt = () => this.#attempt(operation, key, fields);
      const result = await withRetries(clock, untilMs, attempt, isTemporary).catch((bug) => {
        failed(bug);
        return coordinatorError(Errors.UNKNOWN_SERVER_ERROR);
      });
      if (this.#lastCalls.get(id) === call) this.#lastCalls.delete(id);
      if (!('errorCode' in result)) return result;
      if (isTemporary(result) || result.errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED) {
        const error = errorName(result.errorCode);
        logger.recurring('warn', 'share coordinator cannot be used', { key: id, error }, error);
      }
      return result;
    };
    const call = run();
    this.#lastCalls.set(id, call);
    return call;
  }

  async #attempt<Name extends Operation>(
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
  ): Promise<ResultOf<Name>> {
    const { settings, image } = this.options;
    if (this.#isClosed) return coordinatorError(Errors.NOT_COORDINATOR);
    if (image().topicByName(SHARE_STATE_TOPIC) === undefined) await this.#createTopic();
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

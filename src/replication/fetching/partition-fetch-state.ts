/** The state of one partition that a fetcher fetches, in one leader epoch. */
import type { NodeId, Offset, Uuid } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { Clock, Logger } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import type { FollowerRole } from '../partition/follower-role';
import type { Partition } from '../partition/partition';

export interface PartitionFetchStateOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  readonly leaderId: NodeId;
  /** `replica.fetch.backoff.ms`: the longest pause after an error. */
  readonly backoffMs: number;
}

/** The pause after the first of several errors. It doubles with each further one. */
export const MIN_BACKOFF_MS = 20;

export class PartitionFetchState {
  readonly key: string;
  readonly partition: Partition;
  readonly followerRole: FollowerRole;
  /** True while a request for the leader's log start and end offsets is in flight. */
  isFetchingOffsets = false;
  readonly #options: PartitionFetchStateOptions;
  #pausedUntilMs: MonotonicMs | undefined;
  #failures = 0;
  #lag: Offset | undefined;

  constructor(partition: Partition, role: FollowerRole, options: PartitionFetchStateOptions) {
    this.key = partitionKey(partition.topicId, partition.index);
    this.partition = partition;
    this.followerRole = role;
    this.#options = options;
  }

  /** After an error: when to fetch again. */
  get pausedUntilMs(): MonotonicMs | undefined {
    return this.#pausedUntilMs;
  }

  /** Records behind the leader's high watermark; undefined before the first response. */
  get lag(): Offset | undefined {
    return this.#lag;
  }

  succeeded(lag: Offset): void {
    this.#lag = lag;
    this.#failures = 0;
    this.#pausedUntilMs = undefined;
  }

  /** Pauses and logs the error. Transient errors are only logged after some time. */
  failed(errorCode: number, reason: string): void {
    const { clock, logger, leaderId, backoffMs } = this.#options;
    this.#failures += 1;
    const pauseMs = Math.min(MIN_BACKOFF_MS * 2 ** (this.#failures - 1), backoffMs);
    this.#pausedUntilMs = after(clock.monotonicMs(), pauseMs);
    if (TRANSIENT.has(errorCode) && this.#failures < LOGGED_TRANSIENT_FAILURES) return;
    const { topic, index: partition } = this.partition;
    const { leaderEpoch } = this.followerRole;
    const fields = { topic, partition, leaderId, leaderEpoch, error: reason };
    logger.recurring('warn', 'fetching from the leader failed', fields, `${this.key} ${reason}`);
  }
}

/** These errors are normal while a metadata change has not reached all brokers. */
const TRANSIENT: ReadonlySet<number> = new Set([
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.UNKNOWN_LEADER_EPOCH,
  Errors.FENCED_LEADER_EPOCH,
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
  Errors.UNKNOWN_TOPIC_ID,
  Errors.NETWORK_EXCEPTION,
  Errors.OFFSET_OUT_OF_RANGE,
]);
/** With the default backoff, this takes about three seconds. */
const LOGGED_TRANSIENT_FAILURES = 8;

export const partitionKey = (topicId: Uuid, partition: number): string => `${topicId}:${partition}`;

/**
 * Copies records from one leader to the replicas on this broker. It uses two connections. On the
 * main one, a request with a fetch session nearly always waits at the leader. The express
 * connection fetches what cannot wait for that request to return (new partitions, and records that
 * were just flushed), until the next main request contains it.
 */

import type { NodeId } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { after, type MonotonicMs } from '../../base/times';
import { ChannelError } from '../../client/channel';
import type { Clock, Logger, Timer } from '../../platform/platform';
import type { ResponseOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import { Errors, errorName } from '../../protocol/errors';
import type { FetchedPartition, FetchPosition } from '../partition/follower-role';
import type { Partition } from '../partition/partition';
import { FetchPlan, type FetchPlanOptions, type RequestedPartition } from './fetch-plan';
import { FetchSessionHandler } from './fetch-session-handler';
import { LagReporter } from './lag-reporter';
import { LeaderConnection, type LeaderConnectionOptions, partitionsOf } from './leader-connection';
import { PartitionFetchState, partitionKey } from './partition-fetch-state';

export interface ReplicaFetcherOptions
  extends Omit<LeaderConnectionOptions, 'connect' | 'waitMs' | 'session'>,
    Omit<FetchPlanOptions, 'session'> {
  readonly leaderId: NodeId;
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer' | 'afterTurn' | 'nextTurn'>;
  readonly logger: Logger;
  readonly connectMain: LeaderConnectionOptions['connect'];
  readonly connectExpress: LeaderConnectionOptions['connect'];
  /** Called for unexpected errors, which are bugs. */
  readonly failed: (error: unknown) => void;
}

/**
 * How long the leader may wait on the express connection. A short time, because partitions that
 * change meanwhile are only in the next request.
 */
const EXPRESS_WAIT_MS = 50;
/** How long the main request is delayed so that records of the last response can be flushed. */
const FLUSH_WAIT_MS = 20;
/** The fetcher appends at most this much in one turn of the event loop. */
const TURN_BYTES = 1 << 20;

export class ReplicaFetcher {
  readonly #options: ReplicaFetcherOptions;
  readonly #session = new FetchSessionHandler();
  readonly #plan: FetchPlan;
  readonly #main: LeaderConnection;
  readonly #express: LeaderConnection;
  readonly #lagReporter: LagReporter;
  /** Partitions whose last records are not flushed yet. */
  readonly #flushing = new Set<string>();
  readonly #running = new Set<Promise<void>>();
  #flushWaitUntilMs: MonotonicMs | undefined;
  #timer: Timer | undefined;
  #isScheduled = false;
  #isStopped = false;

  constructor(options: ReplicaFetcherOptions) {
    this.#options = options;
    const { settings, connectMain, connectExpress, leaderId, logger } = options;
    const session = this.#session;
    this.#lagReporter = new LagReporter(leaderId, logger);
    this.#plan = new FetchPlan({ ...options, session });
    this.#main = new LeaderConnection({
      ...options,
      connect: connectMain,
      waitMs: settings.waitMaxMs,
      session,
    });
    this.#express = new LeaderConnection({
      ...options,
      connect: connectExpress,
      waitMs: Math.min(EXPRESS_WAIT_MS, settings.waitMaxMs),
      session: undefined,
    });
  }

  get partitionCount(): number {
    return this.#plan.partitionCount;
  }

  /** Starts to fetch the partition, or continues in its new leader epoch. */
  add(partition: Partition): void {
    const { followerRole, topicId, index } = partition;
    const key = partitionKey(topicId, index);
    if (followerRole === undefined) return;
    if (this.#plan.get(key)?.followerRole === followerRole) return;
    const { clock, logger, leaderId, settings } = this.#options;
    const { backoffMs } = settings;
    const options = { clock, logger, leaderId, backoffMs };
    this.#plan.add(new PartitionFetchState(partition, followerRole, options));
    this.#flushing.delete(key);
    this.#schedule();
  }

  remove({ topicId, index }: Partition): void {
    const key = partitionKey(topicId, index);
    this.#plan.remove(key);
    this.#flushing.delete(key);
    this.#lagReporter.remove(key);
  }

  /** The partition's last records are flushed. */
  readyToFetch({ topicId, index }: Partition): void {
    const key = partitionKey(topicId, index);
    const state = this.#plan.get(key);
    if (state === undefined) return;
    this.#flushing.delete(key);
    this.#markChanged(state);
  }

  /** Ends all pauses, because the leader's address or a quota changed. */
  retry(): void {
    this.#main.resume();
    this.#express.resume();
    this.#plan.retryDelayed();
    this.#schedule();
  }

  #markChanged(state: PartitionFetchState): void {
    this.#plan.markChanged(state);
    this.#schedule();
  }

  /** Resolves when nothing is running. The caller closes the channels, which ends the requests. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await Promise.all(this.#running);
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#options.clock.afterTurn(() => {
      this.#isScheduled = false;
      this.#sendRequests();
    });
  }

  /** Sends the requests that can be sent now, and sets a timer for the others. */
  #sendRequests(): void {
    if (this.#isStopped || this.#plan.partitionCount === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    this.#timer?.cancel();
    const dueMs = this.#plan.retryDue(nowMs);
    const readyMs = this.#sendNext(nowMs);
    const nextMs = Math.min(dueMs ?? Infinity, readyMs ?? Infinity);
    if (nextMs === Infinity) return;
    const delayMs = Math.max(0, nextMs - nowMs);
    this.#timer = this.#options.clock.setTimer(delayMs, () => this.#sendRequests());
  }

  /** Sends the next request if there is one. Returns when to try again if it must wait. */
  #sendNext(nowMs: MonotonicMs): MonotonicMs | undefined {
    const main = this.#main;
    const express = this.#express;
    if (!main.isBusy) {
      if (isPaused(main, nowMs)) return main.pausedUntilMs;
      if (this.#plan.isEmpty) return undefined;
      if (this.#waitsForFlush(nowMs)) return this.#flushWaitUntilMs;
      this.#run(main);
    } else if (main.requested.size > 0 && !express.isBusy) {
      // While the main connection is still connecting, the express one would not be faster.
      if (isPaused(express, nowMs)) return express.pausedUntilMs;
      if (this.#plan.hasExpress(main.requested)) this.#run(express);
    }
    return undefined;
  }

  /** Whether to delay the main request, so that it can contain records that are being flushed. */
  #waitsForFlush(nowMs: MonotonicMs): boolean {
    const untilMs = this.#flushWaitUntilMs;
    return this.#flushing.size > 0 && untilMs !== undefined && nowMs < untilMs;
  }

  #run(connection: LeaderConnection): void {
    connection.isBusy = true;
    const running: Promise<void> = this.#fetch(connection)
      .catch((error: unknown) => this.#connectionFailed(connection, error))
      .finally(() => {
        this.#running.delete(running);
        connection.done();
        this.#schedule();
      });
    this.#running.add(running);
  }

  async #fetch(connection: LeaderConnection): Promise<void> {
    const channel = await connection.connect();
    if (this.#isStopped) return;
    // Connecting takes time, so the partitions are selected only now.
    const isMain = connection === this.#main;
    const nowMs = this.#options.clock.monotonicMs();
    const requested = isMain
      ? this.#plan.mainRequest(nowMs)
      : this.#plan.expressRequest(this.#main.requested, nowMs);
    if (requested.size === 0) return;
    connection.requested = requested;
    // Delayed partitions may be due before the main request returns. Set the timer for them.
    if (isMain && this.#plan.hasDelayed) this.#schedule();
    const partitions = isMain
      ? []
      : Array.from(requested.values(), (one) => this.#plan.toFetchPartition(one));
    const response = await connection.fetch(channel, partitions);
    if (response === undefined) {
      connection.pause();
      return;
    }
    connection.resume();
    await this.#applyResponse(connection, response);
  }

  /** Applies a response partition by partition, and lets other work run in between. */
  async #applyResponse(
    connection: LeaderConnection,
    response: ResponseOf<typeof Fetch>,
  ): Promise<void> {
    const { clock } = this.#options;
    let bytesThisTurn = 0;
    for (const [key, fetched] of partitionsOf(response)) {
      const requested = connection.requested.get(key);
      if (requested === undefined || !this.#plan.has(requested.state)) continue;
      this.#plan.markChanged(requested.state);
      bytesThisTurn += this.#applyPartition(requested, {
        errorCode: fetched.errorCode,
        highWatermark: fetched.highWatermark,
        startOffset: fetched.logStartOffset,
        records: fetched.records,
        divergingEpoch: fetched.divergingEpoch,
      });
      if (bytesThisTurn < TURN_BYTES) continue;
      await nextTurn(clock);
      if (this.#isStopped) return;
      bytesThisTurn = 0;
    }
    const nowMs = clock.monotonicMs();
    if (connection === this.#main) this.#flushWaitUntilMs = after(nowMs, FLUSH_WAIT_MS);
    this.#lagReporter.report(nowMs);
  }

  /** Returns the number of bytes that were appended. */
  #applyPartition({ state, position }: RequestedPartition, fetched: FetchedPartition): number {
    const outcome = state.followerRole.applyFetch(position, fetched);
    switch (outcome.kind) {
      case 'appended':
        state.succeeded(outcome.lag);
        this.#appended(state, outcome.bytes);
        return outcome.bytes;
      case 'out-of-range':
        this.#resetOffset(state, position);
        return 0;
      case 'failed':
        state.failed(outcome.errorCode, outcome.reason);
        return 0;
      case 'corrupt':
        this.#lagReporter.remove(state.key);
        return 0;
      case 'truncated':
      case 'stale':
      case 'offline':
        // The next request fetches it again, if it still has a position.
        return 0;
    }
  }

  #appended(state: PartitionFetchState, bytes: number): void {
    const { key, partition, followerRole } = state;
    this.#lagReporter.record(key, bytes, state.lag ?? 0);
    if (bytes === 0) return;
    if (this.#plan.isThrottled(partition)) this.#options.quota.record(bytes);
    if (followerRole.fetchPosition() === undefined) this.#flushing.add(key);
    this.#session.moveLast(key);
  }

  /** The leader does not have the fetch offset, so this requests its log start and end offsets. */
  #resetOffset(state: PartitionFetchState, position: FetchPosition): void {
    state.isFetchingOffsets = true;
    const running = this.#fetchLeaderRange(state, position)
      .catch((error: unknown) => {
        if (!(error instanceof ChannelError)) throw error;
        if (!this.#isStopped) state.failed(Errors.NETWORK_EXCEPTION, error.message);
      })
      .catch((error: unknown) => this.#options.failed(error))
      .finally(() => {
        state.isFetchingOffsets = false;
        this.#running.delete(running);
        this.#markChanged(state);
      });
    this.#running.add(running);
  }

  async #fetchLeaderRange(state: PartitionFetchState, position: FetchPosition): Promise<void> {
    const { topic, index } = state.partition;
    const offsets = await this.#express.fetchOffsets(topic, index, position.leaderEpoch);
    if (!this.#plan.has(state)) return;
    const { errorCode, startOffset, endOffset } = offsets;
    if (errorCode !== Errors.NONE) {
      state.failed(errorCode, errorName(errorCode));
      return;
    }
    state.followerRole.applyLeaderRange(position, startOffset, endOffset);
    // Pause: while the leader's log changes, the next fetch may be out of range again.
    state.failed(Errors.OFFSET_OUT_OF_RANGE, 'the fetch offset was out of range');
  }

  #connectionFailed(connection: LeaderConnection, error: unknown): void {
    if (this.#isStopped) return;
    if (!(error instanceof ChannelError)) {
      this.#isStopped = true;
      this.#options.failed(error);
      return;
    }
    const { logger, leaderId } = this.#options;
    const fields = { leaderId, partitions: this.#plan.partitionCount, error: error.message };
    logger.recurring('warn', 'leader cannot be reached', fields, String(leaderId));
    connection.pause();
  }
}

const isPaused = ({ pausedUntilMs }: LeaderConnection, nowMs: MonotonicMs): boolean =>
  pausedUntilMs !== undefined && pausedUntilMs > nowMs;

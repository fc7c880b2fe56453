/**
 * Reads and writes `_schemas` as a client of any Kafka. Any number of registries can write, because
 * each append is a compare-and-swap: writers that have read the same log use the same producer id
 * and sequence, so the partition accepts only the first of their batches. That producer id derives
 * from the turn, the offset after the last batch of any ottla registry. A writer learns whether it
 * has won by looking in the log for its receipt, a random string at the end of its batch. See
 * docs/decisions/schema-registry.md.
 */
import type { NodeId, Offset } from '../../base/ids';
import { Mutex } from '../../base/mutex';
import { inTurns } from '../../base/steps';
import { clientWallMs, type Platform } from '../../platform/platform';
import { Fetch } from '../../protocol/apis/fetch';
import { Produce } from '../../protocol/apis/produce';
import { ApiError, Errors } from '../../protocol/errors';
import { batchPositions } from '../../protocol/records/batches';
import { NO_BYTES } from '../../protocol/schema';
import {
  type ClusterClient,
  catchRequestError,
  checkResult,
  isRequestError,
  isRetriableError,
} from '../admin/cluster-client';
import { NO_LEADER } from '../admin/partitions';
import { HttpError } from '../http/types';
import { type Change, encodeBatch, type Plan, takeFirstBatch } from './changes';
import { RegistryError } from './errors';
import { type BatchOutcome, MAX_RECORD_BYTES, Replay } from './replay';
import { State } from './state';
import {
  checkNoOtherOwner,
  createTopic,
  ensureUsableTopic,
  fetchOffsetRange,
  findLeader,
  isSuperseded,
  type Leadership,
} from './topic';

const MAX_FETCH_BYTES = 256 * 1024;
const ACKS_ALL = -1;
const RECEIPT_BYTES = 8;
/** The leader and one follower confirm a read, so that the crash of another delays nothing. */
const READ_CONFIRMATIONS = 2;
const ALL_CONFIRMATIONS = Infinity;
/** How long the loser of a write race waits for the winner's batch to be replicated. */
const WINNER_WAIT_MS = 500;
/** How long `readOrUseCache` waits for the leader. */
const QUICK_READ_TIMEOUT_MS = 100;
/** With these errors, the partition already has a batch for this turn. */
const LOST_RACE_ERRORS: readonly number[] = [
  Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  Errors.DUPLICATE_SEQUENCE_NUMBER,
];
const SIZE_ERRORS: readonly number[] = [Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE];

/** The point in the log at which changes were planned. They may be appended only there. */
type WriteBase = Readonly<Pick<Replay, 'state' | 'turnOffset' | 'topicId'>>;

/** Keeps the state of a registry in step with its topic. Kafka's errors become HttpErrors. */
export class Store {
  #replay: Replay;
  /** Undefined before the first read, and while the topic does not exist. */
  #leadership: Leadership | undefined;
  readonly #readMutex = new Mutex();
  /** The read that has not started yet. Concurrent callers share it. */
  #nextRead: Promise<void> | undefined;
  readonly #writeMutex = new Mutex();
  /** The latest batch that this store has sent, and whether the replay has applied it. */
  #sentBatch: { readonly receipt: string; isApplied: boolean } | undefined;
  #isClosed = false;

  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'random' | 'log'>,
    private readonly client: ClusterClient,
    private readonly topic: string,
    maxBytes: number | undefined,
  ) {
    const onReceipt = ({ receipt, isApplied }: BatchOutcome): void => {
      if (this.#sentBatch?.receipt === receipt) this.#sentBatch.isApplied = isApplied;
    };
    this.#replay = new Replay({ topic, log: platform.log, onReceipt }, new State(0, maxBytes));
  }

  /** The state as of the latest read, which may lack recent writes of other registries. */
  get cachedState(): State {
    return this.#replay.state;
  }

  /** A request to NO_LEADER fails with a retriable error. */
  get #leaderId(): NodeId {
    return this.#leadership?.leader ?? NO_LEADER;
  }

  /** Returns the state with all writes acknowledged so far. Later reads update it in place. */
  async read(): Promise<State> {
    await this.#retry(() => this.#catchUp());
    return this.cachedState;
  }

  /** Like `read`, but returns the cached state if the leader fails or is slow. Never rejects. */
  readOrUseCache(): Promise<State> {
    return new Promise((resolve) => {
      const finish = () => resolve(this.cachedState);
      const timer = this.platform.clock.setTimer(QUICK_READ_TIMEOUT_MS, finish);
      // The error is ignored here. If its cause lasts, the next `read` reports it.
      void Promise.allSettled([this.#catchUp()]).then(() => {
        timer.cancel();
        finish();
      });
    });
  }

  /**
   * Runs a request. Clients take a 404 as final, so before this rejects with one, all running
   * replicas must confirm the leader. If they name a new leader, the request runs again.
   */
  async runAndConfirmNotFound<Result>(runRequest: () => Promise<Result>): Promise<Result> {
    const oldLeadership = this.#leadership;
    try {
      return await runRequest();
    } catch (error) {
      if (!(error instanceof HttpError) || error.status !== 404) throw error;
      const leadership = await this.#retry(() =>
        findLeader(this.client, this.topic, ALL_CONFIRMATIONS),
      );
      const isSameTopic = leadership?.topicId === oldLeadership?.topicId;
      if (isSameTopic && leadership?.leaderEpoch === oldLeadership?.leaderEpoch) throw error;
      return runRequest();
    }
  }

  /** Fetches the id of the Kafka cluster that has the topic. */
  async fetchClusterId(): Promise<string | null> {
    const metadata = await this.#retry(() => this.client.fetchMetadata([]));
    return metadata.clusterId;
  }

  /**
   * Appends the changes that `createPlan` derives from the current state. It plans again if another
   * registry writes first, and after each batch if the changes need several. Resolves with the
   * result of the first plan that was written, because later plans see only what was left over.
   */
  write<Result>(
    createPlan: (state: State) => Promise<Plan<Result>> | Plan<Result>,
  ): Promise<Result> {
    const { clock } = this.platform;
    // The wait for the mutex counts, so that a long queue times out. Each batch renews the time.
    let deadlineMs = clock.monotonicMs() + this.client.timeoutMs;
    return this.#writeMutex.run(async () => {
      let firstWrittenPlan: Plan<Result> | undefined;
      while (clock.monotonicMs() < deadlineMs) {
        await this.read();
        const { state, turnOffset, topicId } = this.#replay;
        const plan = await createPlan(state);
        const changes = takeFirstBatch(plan.changes);
        const isWritten = await this.#tryWrite(changes, { state, turnOffset, topicId });
        if (!isWritten) continue;

        firstWrittenPlan ??= plan;
        if (changes.length === plan.changes.length) return firstWrittenPlan.result;
        deadlineMs = clock.monotonicMs() + this.client.timeoutMs;
      }
      throw new RegistryError('timedOut', `Other requests kept ${this.topic} busy. Try again.`);
    });
  }

  /** Makes reads and writes fail at their next attempt. It does not close the client. */
  close(): void {
    this.#isClosed = true;
  }

  /** Returns false if the changes were not written, and must be planned again. */
  async #tryWrite(changes: readonly Change[], base: WriteBase): Promise<boolean> {
    if (changes.length === 0) return true;
    if (this.#replay.hasOtherWriters) {
      await this.#retry(() => checkNoOtherOwner(this.client, this.topic));
    }
    if (base.topicId === undefined) {
      await this.#retry(() => this.#createTopic());
      return false;
    }
    return this.#tryAppend(changes, base);
  }

  /** Returns false if the batch was not written, because the log has moved on from `base`. */
  async #tryAppend(changes: readonly Change[], base: WriteBase): Promise<boolean> {
    const { clock, random } = this.platform;
    const receipt = random.bytes(RECEIPT_BYTES).toString('hex');
    const records = encodeBatch(changes, {
      turnOffset: base.turnOffset,
      receipt,
      maxId: base.state.maxId,
      timestampMs: clientWallMs(clock),
    });
    // The replay skips a larger record even if the topic accepts it. No record exceeds its batch.
    if (records.length > MAX_RECORD_BYTES) {
      throw new RegistryError(
        'tooLarge',
        `The schema is too large (${records.length} bytes). Split it with references.`,
      );
    }
    if (!this.#isStillAt(base)) return false;

    const sentBatch = { receipt, isApplied: false };
    this.#sentBatch = sentBatch;
    await this.#retry(() => this.#produceAndReadBack(records, base));
    if (sentBatch.isApplied) return true;
    // A replay that is still the same has seen every record. A new one may have missed the receipt.
    if (this.cachedState === base.state) return false;
    throw new RegistryError(
      'storeFailed',
      `${this.topic} was compacted or replaced during the change, so it may or may not be ` +
        'stored. Try again.',
    );
  }

  /**
   * Sends a batch, and then reads the log, because only the log shows whose batch was appended.
   * Rejects with a retriable error if nobody's was. The same batch must then be sent again.
   */
  async #produceAndReadBack(records: Buffer, base: WriteBase): Promise<void> {
    // Between two attempts, another read may have found the winner. Nothing is sent then.
    const error = this.#isStillAt(base)
      ? await catchRequestError(() => this.#produce(records))
      : undefined;
    if (error instanceof ApiError && LOST_RACE_ERRORS.includes(error.code)) {
      // This fetch only waits until the winner's batch is readable. `#catchUp` then applies it.
      await this.#fetch(this.#replay.nextOffset, WINNER_WAIT_MS);
    } else if (isRequestError(error) && !isRetriableError(error)) {
      throw error;
    }

    await this.#catchUp();
    if (!this.#isStillAt(base)) return;
    throw isRetriableError(error)
      ? error
      : new ApiError(Errors.REQUEST_TIMED_OUT, 'it is not readable');
  }

  /** Whether the replay is the same as at `base`, and has read no batch of ottla since. */
  #isStillAt({ state, turnOffset }: WriteBase): boolean {
    return this.#replay.state === state && this.#replay.turnOffset === turnOffset;
  }

  async #produce(records: Buffer): Promise<void> {
    const { client, topic } = this;
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const request = { acks: ACKS_ALL, timeoutMs: client.timeoutMs, topicData };
    const { responses } = await client.sendToBroker(this.#leaderId, Produce, request);

    const result = responses[0]?.partitionResponses[0];
    if (result !== undefined && SIZE_ERRORS.includes(result.errorCode)) {
      throw new RegistryError(
        'tooLarge',
        `The schema is too large (${records.length} bytes). Split it with references, or raise ` +
          `max.message.bytes of the topic ${topic}.`,
      );
    }
    checkResult(result, `topic ${topic}`);
  }

  async #createTopic(): Promise<void> {
    await createTopic(this.client, this.topic);
    await this.#catchUp();
    if (this.#replay.topicId === undefined) {
      throw new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'the new topic is not visible');
    }
  }

  /** Waits for a read that starts after this call. A running one could miss the latest writes. */
  #catchUp(): Promise<void> {
    this.#nextRead ??= this.#readMutex.run(() => {
      this.#nextRead = undefined;
      return this.#readToEnd();
    });
    return this.#nextRead;
  }

  async #readToEnd(): Promise<void> {
    const { client, topic } = this;
    const replay = this.#replay;
    const leadership = await this.#refreshLeadership();
    const isSameTopic = leadership?.topicId === replay.topicId;
    if (leadership === undefined) {
      if (!isSameTopic) this.#replay = replay.createSuccessor();
      return;
    }
    // A topic with extra partitions is checked at each read, because they must stay empty.
    if (!isSameTopic || leadership.partitionCount !== 1) {
      await ensureUsableTopic(client, topic, this.platform.log);
    }

    const { start, end } = await fetchOffsetRange(client, topic, leadership);
    const isSameLog = isSameTopic && replay.startOffset === start && replay.nextOffset <= end;
    if (isSameLog && !replay.hasGaps) {
      await this.#advanceReplay(replay, end);
      if (!replay.hasGaps) return;
    }

    // The log was replaced or truncated, or compaction may have removed a tombstone in a gap. A
    // replay from the start needs no such tombstone, so its own gaps do no harm.
    const newReplay = replay.createSuccessor(leadership.topicId, start);
    await this.#advanceReplay(newReplay, end);
    newReplay.forgetGaps();
    this.#replay = newReplay;
  }

  async #refreshLeadership(): Promise<Leadership | undefined> {
    const leadership = await findLeader(this.client, this.topic, READ_CONFIRMATIONS);
    if (isSuperseded(leadership, this.#leadership)) {
      throw new ApiError(Errors.FENCED_LEADER_EPOCH, 'a broker has outdated metadata');
    }
    this.#leadership = leadership;
    return leadership;
  }

  async #advanceReplay(replay: Replay, endOffset: Offset): Promise<void> {
    while (replay.nextOffset < endOffset) {
      const { records, highWatermark } = await this.#fetch(replay.nextOffset);
      const bytes = records ?? NO_BYTES;
      const positions = batchPositions(bytes);
      if (positions.length > 0) {
        await inTurns(this.platform.clock, replay.applyBatches(bytes, positions));
      } else if (highWatermark >= endOffset) {
        // Compaction has removed all remaining records.
        replay.skipGap(endOffset);
      } else {
        throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, 'the leader is behind');
      }
    }
  }

  async #fetch(offset: Offset, maxWaitMs = 0) {
    const { client, topic } = this;
    const partitions = [
      { partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: MAX_FETCH_BYTES },
    ];
    const topics = [{ topic, partitions }];
    const request = { maxWaitMs, minBytes: 1, maxBytes: MAX_FETCH_BYTES, topics };
    const response = await client.sendToBroker(this.#leaderId, Fetch, request);

    const result = checkResult(response, `topic ${topic}`).responses[0]?.partitions[0];
    if (result?.errorCode === Errors.OFFSET_OUT_OF_RANGE) {
      // This error is retriable, and the next attempt looks up the new range of offsets.
      throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, 'the log has changed while it was read');
    }
    return checkResult(result, `topic ${topic}`);
  }

  /** Retries until the client's timeout, and turns Kafka's errors into those of the REST API. */
  async #retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
    try {
      return await this.client.retry(() => {
        if (!this.#isClosed) return attempt();
        throw new RegistryError('storeFailed', 'The schema registry has stopped.');
      });
    } catch (error) {
      if (!isRequestError(error)) throw error;
      const message = `The schema registry cannot use the topic ${this.topic}: ${error.message}.`;
      throw new RegistryError(isRetriableError(error) ? 'timedOut' : 'storeFailed', message);
    }
  }
}

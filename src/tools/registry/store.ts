/**
 * Reads and writes `_schemas` as a client of any Kafka. Any number of registries can write, because
 * each append is a compare-and-swap: docs/decisions/schema-registry.md.
 */
import type { Offset } from '../../base/ids';
import { Mutex } from '../../base/mutex';
import { inTurns, type Steps } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import { clientWallMs, type Platform } from '../../platform/platform';
import { Fetch } from '../../protocol/apis/fetch';
import { Produce } from '../../protocol/apis/produce';
import { ApiError, Errors } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { buildBatch } from '../../protocol/records/builder';
import { prepareZstd } from '../../protocol/records/compression/zstd';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { type BatchRecord, readRecords } from '../../protocol/records/record';
import {
  type ClusterClient,
  checked,
  isRequestError,
  isTemporary,
  orError,
} from '../admin/cluster-client';
import { listGroupsUnsorted } from '../admin/groups';
import { offsetRanges } from '../admin/partitions';
import { HttpError } from '../http/types';
import { registryError } from './errors';
import { isTooComplex } from './requests';
import {
  BadRecordError,
  type Change,
  isNumber,
  RegistryFullError,
  State,
  type Writer,
} from './state';
import { checkTopic, createTopic, findLeader, NO_TOPIC } from './topic';

/** Brokers count their producer ids from 0, and never get this far. */
const FIRST_PRODUCER_ID = 2 ** 52;
/**
 * Each batch ends with this key. Other registries ignore its value. The space keeps their own NOOP
 * records from replacing it when the log is compacted.
 */
const RECEIPT_KEY = '{"keytype":"NOOP", "magic":0}';
/** A decision that exceeds these limits is written in several batches. */
const MAX_KEYS_LENGTH = 32 * 1024;
const MAX_VALUES_LENGTH = 256 * 1024;
const MAX_FETCH_BYTES = 256 * 1024;
/** The event loop parses a key or a value at once, and decompresses a batch at once. */
const MAX_RECORD_BYTES = 4 * 1024 * 1024;
const MAX_BATCH_BYTES = 32 * 1024 * 1024;
/** Ten times what librdkafka sends by default. Skipping a million one by one takes seconds. */
const MAX_BATCH_RECORDS = 100_000;
/** gzip's highest ratio is 1,032. With zstd, 1 MiB could delay each startup by minutes. */
const MAX_COMPRESSION_RATIO = 1100;
const SEARCH_STEP_BYTES = 64 * 1024;
/** The leader and one follower, so that the crash of another follower delays no read. */
const READ_CONFIRMATIONS = 2;
/** How long the loser of a write race waits for the winner's batch to be replicated. */
const WINNER_WAIT_MS = 500;
const WRITE_TIMEOUT_MS = 100;
const LOST_ERRORS: readonly number[] = [
  Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  Errors.DUPLICATE_SEQUENCE_NUMBER,
];
const SIZE_ERRORS: readonly number[] = [Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE];

export interface Decision<Result> {
  readonly changes: readonly Change[];
  readonly result: Result;
}

/** What has been read of the topic. */
interface Replay {
  readonly topicId: string | undefined;
  readonly start: Offset;
  readonly state: State;
  offset: Offset;
  /** The end of the last batch that a registry of ottla wrote. It names the next producer id. */
  turn: Offset;
  /** Whether compaction has removed records before they were read. */
  hasGaps: boolean;
  /** Whether another product has written to the topic. */
  isShared: boolean;
}

const newReplay = (topicId: string | undefined, old: State, start = 0): Replay => ({
  topicId,
  start,
  state: new State(old.maxId, old.maxBytes),
  offset: start,
  turn: start,
  hasGaps: false,
  isShared: false,
});

/** All methods reject with an HttpError. */
export class Store {
  #replay: Replay;
  #leadership = NO_TOPIC;
  readonly #reads = new Mutex();
  /** The read that has not started yet. Concurrent callers share it. */
  #nextRead: Promise<void> | undefined;
  readonly #writes = new Mutex();
  /** The receipt of the batch in flight, and whether the replay has accepted that batch. */
  #pending = { receipt: '', isWritten: false };
  isClosed = false;

  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'random' | 'log'>,
    private readonly client: ClusterClient,
    private readonly topic: string,
    maxBytes?: number,
  ) {
    this.#replay = newReplay(undefined, new State(0, maxBytes));
  }

  /** The cached state, which may lack recent writes of other registries. */
  get known(): State {
    return this.#replay.state;
  }

  /** The state with all that any registry had acknowledged before this call. */
  async current(): Promise<State> {
    await this.#retry(() => this.#catchUp());
    return this.known;
  }

  /** Like `current` if the leader responds promptly. Otherwise it is `known`. Never rejects. */
  recent(): Promise<State> {
    return new Promise((resolve) => {
      const timer = this.platform.clock.setTimer(WRITE_TIMEOUT_MS, () => resolve(this.known));
      void Promise.allSettled([this.#catchUp()]).then(() => {
        timer.cancel();
        resolve(this.known);
      });
    });
  }

  /**
   * Runs `request`. Clients take a 404 as final, so all running replicas must confirm the leader
   * first. If that is a new one, `request` runs again.
   */
  async confirmingAbsence<Result>(request: () => Promise<Result>): Promise<Result> {
    const before = this.#leadership;
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof HttpError) || error.status !== 404) throw error;
      const now = await this.#retry(() => findLeader(this.client, this.topic, Infinity));
      if (now.topicId === before.topicId && now.leaderEpoch === before.leaderEpoch) throw error;
      return request();
    }
  }

  async clusterId(): Promise<string | null> {
    return (await this.#retry(() => this.client.metadata([]))).clusterId;
  }

  /** Calls `decide` again if another registry writes first, or if not all changes fit a batch. */
  write<Result>(decide: (state: State) => Promise<Decision<Result>> | Decision<Result>) {
    const { clock } = this.platform;
    let deadlineMs = clock.monotonicMs() + this.client.timeoutMs;
    return this.#writes.run(async () => {
      let firstDecision: Decision<Result> | undefined;
      while (clock.monotonicMs() < deadlineMs) {
        await this.current();
        const { state, turn, topicId } = this.#replay;
        const decision = await decide(state);
        const changes = firstBatchOf(decision.changes);
        if (changes.length > 0 && this.#replay.isShared) await this.#checkOwner();
        if (changes.length > 0 && topicId === undefined) await this.#retry(() => this.#create());
        else if (changes.length === 0 || (await this.#append(changes, state, turn))) {
          firstDecision ??= decision;
          if (changes.length === decision.changes.length) return firstDecision.result;
          deadlineMs = clock.monotonicMs() + this.client.timeoutMs;
        }
      }
      throw registryError('timedOut', `Other requests kept ${this.topic} busy. Try again.`);
    });
  }

  /**
   * Confluent's registry and Karapace elect their only writer in a group of the protocol `sr`.
   * They ignore our compare-and-swap, so they could give an id of ours to another schema.
   */
  async #checkOwner(): Promise<void> {
    const groups = await this.#retry(() => listGroupsUnsorted(this.client));
    const owner = groups.find(
      ({ protocol, state }) => protocol === 'sr' && !/Empty|Dead/.test(state),
    );
    if (owner === undefined) return;
    const problem = `Another schema registry owns ${this.topic} (its group is ${owner.group})`;
    throw registryError('notPermitted', `${problem}. Send changes to that registry, or stop it.`);
  }

  /** False if the batch was not written, because the log has changed since `turn`. */
  async #append(changes: readonly Change[], state: State, turn: Offset): Promise<boolean> {
    const { clock, random } = this.platform;
    const pending = { receipt: random.bytes(8).toString('hex'), isWritten: false };
    this.#pending = pending;
    const ids = changes.map(({ value }) => (value as { id?: number } | null)?.id ?? 0);
    const value = { receipt: pending.receipt, maxId: Math.max(state.maxId, ...ids) };
    const timestamp = clientWallMs(clock);
    const records = buildBatch(
      [...changes, { key: RECEIPT_KEY, value }].map(({ key, value }) => ({
        key,
        value: value && JSON.stringify(value),
        timestamp,
      })),
      { producerId: FIRST_PRODUCER_ID + turn, producerEpoch: 0, baseSequence: 0 },
    );
    // The replay would skip it, even if the topic accepts it.
    if (records.length > MAX_RECORD_BYTES) throw tooLarge(records, '');
    const isOpen = () => this.known === state && this.#replay.turn === turn;
    if (!isOpen()) return false;
    // After a failure, the same batch is sent again. Only the log shows whose batch was appended.
    await this.#retry(async () => {
      const sent = isOpen() && (await orError(() => this.#produce(records)));
      if (sent instanceof ApiError && LOST_ERRORS.includes(sent.code)) {
        await this.#fetch(this.#replay.offset, WINNER_WAIT_MS);
      } else if (isRequestError(sent) && !isTemporary(sent)) throw sent;
      await this.#catchUp();
      if (!isOpen()) return;
      throw isTemporary(sent) ? sent : new ApiError(Errors.REQUEST_TIMED_OUT, 'it is not readable');
    });
    if (pending.isWritten || this.known === state) return pending.isWritten;
    const problem = `${this.topic} was compacted or replaced during the change`;
    throw registryError('storeFailed', `${problem}, so it may or may not be stored. Try again.`);
  }

  async #produce(records: Buffer): Promise<void> {
    const { client, topic } = this;
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const request = { acks: -1, timeoutMs: client.timeoutMs, topicData };
    const { responses } = await client.toBroker(this.#leadership.leader, Produce, request);
    const result = responses[0]?.partitionResponses[0];
    if (SIZE_ERRORS.includes(result?.errorCode ?? 0)) {
      throw tooLarge(records, `, or raise max.message.bytes of the topic ${topic}`);
    }
    checked(result, `topic ${topic}`);
  }

  async #create(): Promise<void> {
    await createTopic(this.client, this.topic);
    await this.#catchUp();
    if (this.#replay.topicId !== undefined) return;
    throw new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'the new topic is not visible');
  }

  #catchUp(): Promise<void> {
    this.#nextRead ??= this.#reads.run(() => {
      this.#nextRead = undefined;
      return this.#read();
    });
    return this.#nextRead;
  }

  async #read(): Promise<void> {
    const { client, topic } = this;
    const old = this.#replay;
    const found = await findLeader(client, topic, READ_CONFIRMATIONS);
    const { topicId, leader, leaderEpoch } = found;
    const isSame = topicId === old.topicId;
    if (topicId === this.#leadership.topicId && leaderEpoch < this.#leadership.leaderEpoch) {
      throw new ApiError(Errors.FENCED_LEADER_EPOCH, 'a broker has outdated metadata');
    }
    this.#leadership = found;
    if (topicId === undefined) {
      if (!isSame) this.#replay = newReplay(undefined, old.state);
      return;
    }
    if (!isSame || found.partitions !== 1) await checkTopic(client, topic, this.platform.log);
    // Unlike Fetch, this waits until a new leader knows all that its predecessor acknowledged.
    const partition = { topic, partition: 0, leader, currentLeaderEpoch: leaderEpoch };
    const [{ start = 0, end = 0 } = {}] = (await offsetRanges(client, [partition])).values();
    if (isSame && old.start === start && old.offset <= end && !old.hasGaps) {
      await this.#readTo(end, old);
      if (!old.hasGaps) return;
    }
    // Compaction may have removed a tombstone in the gap, so replay from the start.
    const replay = newReplay(topicId, old.state, start);
    await this.#readTo(end, replay);
    this.#replay = { ...replay, hasGaps: false };
  }

  async #readTo(end: Offset, replay: Replay): Promise<void> {
    while (replay.offset < end) {
      const { records, highWatermark } = await this.#fetch(replay.offset, 0);
      const positions = records === null ? [] : batchPositions(records);
      if (records !== null && positions.length > 0) {
        const isZstd = (at: number) => batch.compression(records, at) === 'zstd';
        if (positions.some(isZstd)) await prepareZstd();
        await inTurns(this.platform.clock, this.#replayBatches(replay, records, positions));
      } else if (highWatermark >= end) {
        replay.hasGaps = true;
        replay.offset = end;
      } else throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, 'the leader is behind');
    }
  }

  async #fetch(offset: Offset, maxWaitMs: number) {
    const { client, topic } = this;
    const from = { partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: MAX_FETCH_BYTES };
    const topics = [{ topic, partitions: [from] }];
    const request = { maxWaitMs, minBytes: 1, maxBytes: MAX_FETCH_BYTES, topics };
    const response = await client.toBroker(this.#leadership.leader, Fetch, request);
    const result = checked(response, `topic ${topic}`).responses[0]?.partitions[0];
    if (result?.errorCode !== Errors.OFFSET_OUT_OF_RANGE) return checked(result, `topic ${topic}`);
    throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, 'the log has changed while it was read');
  }

  *#replayBatches(replay: Replay, bytes: Uint8Array, positions: readonly number[]): Steps {
    for (const at of positions) {
      const end = batch.lastOffset(bytes, at) + 1;
      if (batch.recordCount(bytes, at) < end - replay.offset) replay.hasGaps = true;
      const writer = batch.producerId(bytes, at) >= FIRST_PRODUCER_ID ? 'registry' : 'other';
      const limit = Math.min(MAX_BATCH_BYTES, MAX_COMPRESSION_RATIO * batch.sizeInBytes(bytes, at));
      let isIntact = true;
      const skip = (offset: Offset, error: unknown): void => {
        const kinds = [BadRecordError, SyntaxError, CorruptRecordError];
        if (!kinds.some((kind) => error instanceof kind)) throw error;
        isIntact = false;
        const fields = { topic: this.topic, offset, reason: errorMessage(error) };
        const kind = error instanceof RegistryFullError ? 'full' : 'bad';
        this.platform.log.warnOncePerMinute('the schema registry skips a record', fields, kind);
      };
      try {
        if (batch.recordCount(bytes, at) > MAX_BATCH_RECORDS) {
          throw new BadRecordError(`its batch has more than ${MAX_BATCH_RECORDS} records`);
        }
        const records = batch.isControl(bytes, at) ? [] : readRecords(bytes, at, limit);
        for (const record of records) {
          try {
            yield* this.#replayRecord(replay.state, record, writer, isIntact);
          } catch (error) {
            skip(record.offset, error);
            if (record.value !== null) yield* reserveIds(replay.state, record.value);
          }
          yield;
        }
      } catch (error) {
        skip(replay.offset, error);
      }
      replay.offset = end;
      if (writer === 'registry') replay.turn = end;
      else replay.isShared = true;
    }
  }

  /** `isIntact` says that the records before it in its batch were accepted. */
  *#replayRecord(state: State, record: BatchRecord, writer: Writer, isIntact: boolean): Steps {
    const key = yield* fieldsOf(record.key);
    // Karapace writes an empty value instead of null.
    const value = record.value?.length ? yield* fieldsOf(record.value) : null;
    if (key.keytype === 'NOOP') {
      if (isNumber(value?.maxId)) state.maxId = Math.max(state.maxId, value.maxId);
      if (value?.receipt === this.#pending.receipt) this.#pending.isWritten = isIntact;
      return;
    }
    // Redpanda's writers put the offset that they expect into the key. This writer lost the race.
    if (value !== null && (key.seq ?? record.offset) !== record.offset) return;
    yield* state.replay(key, value, record.timestamp, writer);
  }

  async #retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
    try {
      return await this.client.retry(() => {
        if (this.isClosed) throw registryError('storeFailed', 'The schema registry has stopped.');
        return attempt();
      });
    } catch (error) {
      if (!isRequestError(error)) throw error;
      const message = `The schema registry cannot use the topic ${this.topic}: ${error.message}.`;
      throw registryError(isTemporary(error) ? 'timedOut' : 'storeFailed', message);
    }
  }
}

/** Returns at least one change. Tombstones can follow a schema of any size. */
function firstBatchOf(changes: readonly Change[]): readonly Change[] {
  let [keys, values] = [0, 0];
  const end = changes.findIndex(({ key, value }, at) => {
    keys += key.length;
    if (value !== null) values += JSON.stringify(value).length;
    return at > 0 && (keys > MAX_KEYS_LENGTH || (value !== null && values > MAX_VALUES_LENGTH));
  });
  return end === -1 ? changes : changes.slice(0, end);
}

function tooLarge({ length }: Buffer, otherFix: string) {
  const fix = `Split it with references${otherFix}`;
  return registryError('tooLarge', `The schema is too large (${length} bytes). ${fix}.`);
}

/**
 * The registry that wrote a skipped record may have given out its id. This finds the id without
 * parsing. The text of a schema does not match, because its quotes are escaped.
 */
function* reserveIds(state: State, value: Buffer): Steps {
  for (let at = 0; at < value.length; at += SEARCH_STEP_BYTES) {
    // The chunks overlap, so that no id is split.
    const text = value.toString('latin1', at, at + SEARCH_STEP_BYTES + 100);
    for (const [, id] of text.matchAll(/"id"\s*:\s*(\d+)\D/g)) {
      if (isNumber(Number(id))) state.maxId = Math.max(state.maxId, Number(id));
    }
    yield;
  }
}

function* fieldsOf(bytes: Buffer | null): Steps<Record<string, unknown>> {
  if (bytes !== null && bytes.length > MAX_RECORD_BYTES) {
    throw new BadRecordError(`more than ${MAX_RECORD_BYTES} bytes`);
  }
  const text = String(bytes);
  if (yield* isTooComplex(text)) throw new BadRecordError('too many values');
  const fields = JSON.parse(text);
  if (typeof fields === 'object' && fields !== null) return fields;
  throw new BadRecordError('expected a JSON object');
}

/** Counts the records in ranges of logs, from the headers of their batches. */
import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, ProducerId } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import { Fetch } from '../../protocol/apis/fetch';
import { Errors } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { transactionMarkerOf } from '../../protocol/records/control';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { deliveredBatches } from '../../protocol/records/fetched';
import {
  INLINE_DECOMPRESSED_BYTES,
  isSmallBatch,
  readRecords,
} from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import {
  byTopic,
  type ClusterClient,
  isRequestError,
  orError,
  partitionName,
  type RequestError,
  ResponseError,
} from './cluster-client';
import type { Fetched } from './fetcher';
import type { Contents, Range } from './lag';
import type { LeaderPartitionState } from './partitions';

export interface LogRange extends LeaderPartitionState, Range {
  /** The end of the log, if it is after `to`: a transaction in the range may end there. */
  readonly logEnd?: Offset;
  /** The caller knows that the range is small enough to read completely. */
  readonly isSmall?: boolean;
}

export interface Counted extends Contents {
  /**
   * The time of the first record that is not aborted, or of the first in its batch if that is
   * compressed. Null if there is none, or if it is unknown.
   */
  readonly oldestMs: number | null;
  /** An open transaction hides that record from consumers with `read_committed`. */
  readonly isHeldBack: boolean;
}

/** How much a counter may read. */
export interface Budget {
  readonly bytes: number;
  readonly requests: number;
  /** A range that seems to be larger than this is read only until it has shown a record. */
  readonly rangeBytes: number;
}

const MIB = 1024 * 1024;
/** For a page that polls every few seconds. */
export const POLLING_BUDGET: Budget = { bytes: 8 * MIB, requests: 256, rangeBytes: MIB };
/** Reads as much as it takes to tell whether a range is empty. */
export const EXACT_ZERO_BUDGET: Budget = { bytes: Infinity, requests: Infinity, rangeBytes: MIB };

/** The first fetch is small: most ranges are either short or too long to read completely. */
const FIRST_BYTES = 16 * 1024;
const RESPONSE_BYTES = 512 * 1024;
const RANGES_PER_REQUEST = 25;

/** Create one per poll. Offsets that fail or exceed the budget stay `unseen`. */
export class RecordCounter {
  /** The last error of a request or of a partition. */
  failure: RequestError | undefined;
  readonly #counters = new Map<string, RangeCounter>();
  /** Brokers that did not respond. They are skipped, because each request would time out again. */
  readonly #unresponsive = new Set<NodeId>();
  #bytes = 0;
  #requests = 0;

  constructor(
    private readonly client: ClusterClient,
    private readonly budget: Budget,
  ) {}

  get isExhausted(): boolean {
    return this.#bytes >= this.budget.bytes || this.#requests >= this.budget.requests;
  }

  /** In the same order. It reads equal ranges only once. */
  async count(ranges: readonly LogRange[]): Promise<Counted[]> {
    const added: RangeCounter[] = [];
    const counters = ranges.map((range) => {
      const key = `${partitionName(range)} ${range.from} ${range.to}`;
      const counter = this.#counters.get(key) ?? new RangeCounter(range);
      if (!this.#counters.has(key) && range.from < range.to) added.push(counter);
      this.#counters.set(key, counter);
      return counter;
    });
    const byLeader = groupBy(added, ({ range }) => range.leader);
    await Promise.all(Array.from(byLeader, ([leader, led]) => this.#readAll(leader, led)));
    return counters.map((counter) => counter.result());
  }

  /** Works in rounds, so that each range gets its first bytes before any gets more. */
  async #readAll(leader: NodeId, all: RangeCounter[]): Promise<void> {
    for (let open = all; open.length > 0; ) {
      const byIsolation = groupBy(open, ({ isStable }) => isStable).values();
      for (const some of [...byIsolation].flatMap((same) => chunksOf(same, RANGES_PER_REQUEST))) {
        if (this.isExhausted || this.#unresponsive.has(leader)) return;
        await this.#read(leader, some);
        await nextTurn(this.client.platform.clock);
      }
      open = open.filter((counter) => counter.wantsMore(this.budget.rangeBytes));
    }
  }

  async #read(leader: NodeId, counters: readonly RangeCounter[]): Promise<void> {
    // A request can name a partition only once. Its other ranges wait for the next round.
    const requested = new Map(counters.map((counter) => [partitionName(counter.range), counter]));
    const cursors = Array.from(requested.values(), ({ range, next, bytes }) => ({
      ...range,
      fetchOffset: BigInt(next),
      partitionMaxBytes: bytes === 0 ? FIRST_BYTES : RESPONSE_BYTES,
    }));
    const request = {
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: RESPONSE_BYTES,
      isolationLevel: Number(counters[0]?.isStable),
      topics: byTopic(cursors, (cursor) => cursor).map(({ name, partitions }) => ({
        topic: name,
        partitions,
      })),
    };
    this.#requests++;
    const response = await orError(() => this.client.toBroker(leader, Fetch, request));
    if (isRequestError(response)) this.failure = response;
    if (response instanceof ChannelError) this.#unresponsive.add(leader);
    const results = (isRequestError(response) ? [] : response.responses).flatMap(
      ({ topic, partitions }) =>
        partitions.map((found) => ({ ...found, topic, partition: found.partitionIndex })),
    );
    const missing = new Map(requested);
    let hasMoved = false;
    for (const result of results) {
      const name = partitionName(result);
      this.#bytes += result.records?.length ?? 0;
      if (result.errorCode === Errors.NONE) {
        if (requested.get(name)?.add(result)) hasMoved = true;
        missing.delete(name);
      } else this.failure = new ResponseError(result.errorCode, `partition ${name}`, undefined);
    }
    // A partition gets no batch if others have filled the response. If none got one, none will.
    for (const counter of (hasMoved ? missing : requested).values()) counter.isOver = true;
  }
}

/** Records with the same transaction outcome, and the first of them. */
interface Run {
  readonly count: number;
  readonly offset: Offset;
  readonly timeMs: number | null;
}

/** The progress of counting one range. */
class RangeCounter {
  next: Offset;
  bytes = 0;
  isOver = false;
  /**
   * Before the last stable offset, the broker names the aborted transactions. After it, only their
   * markers show the outcome. That offset is unknown until the first response.
   */
  #stableEnd = Infinity;
  #highWatermark = Infinity;
  #committed: Run | undefined;
  #aborted = 0;
  readonly #undecided = new Map<ProducerId, Run>();
  #unreadable = 0;

  constructor(readonly range: LogRange) {
    this.next = range.from;
  }

  get isStable(): boolean {
    return this.next < this.#stableEnd;
  }

  /** Whether a marker that has not been read may end a transaction of the range. */
  get #needsMarkers(): boolean {
    return this.#undecided.size > 0 && this.next < (this.range.logEnd ?? this.range.to);
  }

  wantsMore(maxBytes: number): boolean {
    const { from, to } = this.range;
    if (this.isOver || (this.next >= to && !this.#needsMarkers)) return false;
    if (this.#committed === undefined || this.range.isSmall) return true;
    return (this.bytes / (this.next - from)) * (to - from) <= maxBytes;
  }

  /** Returns whether the next request would differ from this one. */
  add(result: Fetched): boolean {
    const { isStable, next: fetchOffset } = this;
    const bytes = result.records ?? NO_BYTES;
    const delivered = new Set(
      deliveredBatches(bytes, fetchOffset, result.abortedTransactions ?? []).positions,
    );
    for (const at of batchPositions(bytes)) {
      const producerId = batch.producerId(bytes, at);
      const undecided = this.#undecided.get(producerId);
      if (batch.isControl(bytes, at)) {
        const isCommit = transactionMarkerOf(bytes, at)?.type === 'commit';
        if (isCommit) this.#committed = joined(this.#committed, undecided);
        else this.#aborted += undecided?.count ?? 0;
        this.#undecided.delete(producerId);
      } else {
        const isOpen = !isStable && batch.isTransactional(bytes, at);
        const earlier = isOpen ? undecided : this.#committed;
        const run = this.#runIn(bytes, at, earlier === undefined);
        if (!delivered.has(at)) this.#aborted += run?.count ?? 0;
        else if (!isOpen) this.#committed = joined(earlier, run);
        else if (run !== undefined) this.#undecided.set(producerId, joined(earlier, run) ?? run);
      }
      this.bytes += batch.sizeInBytes(bytes, at);
      this.next = batch.lastOffset(bytes, at) + 1;
    }
    if (isStable) this.#stableEnd = result.lastStableOffset;
    this.#highWatermark = result.highWatermark;
    return this.next > fetchOffset || this.isStable !== isStable;
  }

  result(): Counted {
    const undecided = [...this.#undecided.values()].reduce(joined, undefined);
    const first = joined(this.#committed, undecided);
    const pending = undecided?.count ?? 0;
    const open = this.#needsMarkers && this.next < this.#highWatermark ? 0 : pending;
    return {
      records: this.#committed?.count ?? 0,
      aborted: this.#aborted,
      open,
      unseen: Math.max(0, this.range.to - this.next) + this.#unreadable + pending - open,
      oldestMs: first?.timeMs ?? null,
      isHeldBack: undecided !== undefined && (first?.offset ?? 0) >= this.#stableEnd,
    };
  }

  /** The records of a batch that are in the range. Undefined if there are none. */
  #runIn(bytes: Uint8Array, at: number, needsTime: boolean): Run | undefined {
    const [base, end] = [batch.baseOffset(bytes, at), batch.lastOffset(bytes, at) + 1];
    const [from, to] = [Math.max(base, this.range.from), Math.min(end, this.range.to)];
    if (from >= to) return undefined;
    const all = batch.recordCount(bytes, at);
    const isInside = ({ offset }: { offset: Offset }) => offset >= from && offset < to;
    try {
      let count = to - from === end - base ? all : to - from;
      // Only a batch that has gaps and lies at an edge of the range must be decoded.
      if (all < end - base && to - from < end - base) {
        if (!isSmallBatch(bytes.subarray(at))) return this.#skip(to - from);
        count = 0;
        for (const record of readRecords(bytes, at, INLINE_DECOMPRESSED_BYTES)) {
          if (isInside(record)) count += 1;
        }
      }
      if (count <= 0) return undefined;
      return { count, offset: from, timeMs: needsTime ? timeOf(bytes, at, from) : null };
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      return this.#skip(to - from);
    }
  }

  /** For a batch that is corrupt, or too large to decode on the event loop. */
  #skip(offsets: number): undefined {
    this.#unreadable += offsets;
  }
}

function joined(run: Run | undefined, other: Run | undefined): Run | undefined {
  if (run === undefined || other === undefined) return run ?? other;
  return { ...(run.offset <= other.offset ? run : other), count: run.count + other.count };
}

/** Decompressing a batch for each partition would cost too much. Null if the time is unknown. */
function timeOf(bytes: Uint8Array, at: number, from: Offset): number | null {
  const known = (ms: number) => (ms < 0 ? null : ms);
  if (batch.timestampType(bytes, at) === 'LogAppendTime')
    return known(batch.maxTimestamp(bytes, at));
  if (batch.compressionId(bytes, at) !== 0) {
    return batch.hasDeleteHorizon(bytes, at) ? null : known(batch.baseTimestamp(bytes, at));
  }
  for (const { offset, timestamp } of readRecords(bytes, at)) {
    if (offset >= from) return known(timestamp);
  }
  return null;
}

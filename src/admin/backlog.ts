/** Looks at what follows a committed offset. That gives the lag in time, and shows if it is real. */
import type { Offset } from '../base/ids';
import { Fetch } from '../protocol/apis/fetch';
import { Errors } from '../protocol/errors';
import * as batch from '../protocol/records/batch';
import { CorruptRecordError } from '../protocol/records/corrupt-record-error';
import { deliveredBatches } from '../protocol/records/fetched';
import { readRecords } from '../protocol/records/record';
import { NO_BYTES } from '../protocol/schema';
import { byTopic, type ClusterClient, partitionName } from './cluster-client';
import type { Fetched } from './fetcher';
import type { PartitionState } from './partitions';

export type Backlog =
  /** The time of the oldest one. In a compressed batch, it is the time of the batch's first record. */
  | { readonly kind: 'records'; readonly oldestMs: number | null }
  /** Only markers and aborted records are left. Most consumers never commit past them. */
  | { readonly kind: 'markers' }
  /** All records that are left are in an open transaction, or after the start of one. */
  | { readonly kind: 'open-transaction' }
  /** The partition now starts after the offset. */
  | { readonly kind: 'deleted' };

/** `offset` is before `end`, the high watermark. */
export type Probe = PartitionState & { readonly offset: Offset; readonly end: Offset };

const PARTITION_BYTES = 16 * 1024;
const RESPONSE_BYTES = 512 * 1024;

/** Reads at most about 8 MiB with 64 requests in its life. After that, it finds out nothing new. */
export class BacklogReader {
  /** Undefined if the partition had an error. */
  readonly #known = new Map<string, Backlog | undefined>();
  #bytesLeft = 8 * 1024 * 1024;
  #requestsLeft = 64;

  constructor(private readonly client: ClusterClient) {}

  /** Undefined unless `read` has found it out. */
  get(probe: Probe): Backlog | undefined {
    return this.#known.get(keyOf(probe));
  }

  /** All probes have the same leader. Rejects if that does not respond. */
  async read(probes: readonly Probe[]): Promise<void> {
    const open = new Map(probes.map((probe) => [keyOf(probe), { probe, next: probe.offset }]));
    for (const key of open.keys()) if (this.#known.has(key)) open.delete(key);
    // A batch above the limit arrives only if it comes first, so some partitions need another round.
    while (open.size > 0 && this.#bytesLeft > 0 && this.#requestsLeft-- > 0) {
      const round = new Map([...open.values()].map((one) => [partitionName(one.probe), one]));
      const cursors = [...round.values()].map(({ probe, next }) => ({ ...probe, offset: next }));
      for (const result of await this.#fetch(cursors)) {
        const cursor = round.get(partitionName(result));
        if (cursor === undefined) continue;
        this.#bytesLeft -= result.records?.length ?? 0;
        const found = backlogIn(result, cursor.next, cursor.probe.end);
        if (typeof found === 'number') cursor.next = found;
        else {
          this.#known.set(keyOf(cursor.probe), found);
          open.delete(keyOf(cursor.probe));
        }
      }
    }
  }

  async #fetch(cursors: readonly Probe[]): Promise<Fetched[]> {
    const topics = byTopic(cursors, ({ partition, offset }) => ({
      partition,
      fetchOffset: BigInt(offset),
      partitionMaxBytes: PARTITION_BYTES,
    })).map(({ name, partitions }) => ({ topic: name, partitions }));
    const request = {
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: RESPONSE_BYTES,
      isolationLevel: 1,
      topics,
    };
    const { responses } = await this.client.toBroker(cursors[0]?.leader ?? -1, Fetch, request);
    return responses.flatMap(({ topic, partitions }) =>
      partitions.map((one) => ({ ...one, topic, partition: one.partitionIndex })),
    );
  }
}

const keyOf = (probe: Probe): string => `${partitionName(probe)}@${probe.offset}`;

/** Returns the offset at which to read on if these batches do not tell. */
function backlogIn(result: Fetched, from: Offset, end: Offset): Backlog | Offset | undefined {
  const { errorCode, abortedTransactions, lastStableOffset, highWatermark } = result;
  if (errorCode === Errors.OFFSET_OUT_OF_RANGE) return { kind: 'deleted' };
  if (errorCode !== Errors.NONE) return undefined;
  const bytes = result.records ?? NO_BYTES;
  const { positions, nextOffset } = deliveredBatches(bytes, from, abortedTransactions ?? []);
  const at = positions.find((position) => batch.recordCount(bytes, position) > 0);
  if (at !== undefined) return { kind: 'records', oldestMs: timeOf(bytes, at, from) };
  if (nextOffset >= end) return { kind: 'markers' };
  const isHeldBack = nextOffset >= lastStableOffset && lastStableOffset < highWatermark;
  return isHeldBack ? { kind: 'open-transaction' } : nextOffset;
}

/** Decompressing a batch for each partition would cost too much. Null if the time is unknown. */
function timeOf(bytes: Uint8Array, at: number, from: Offset): number | null {
  const known = (ms: number) => (ms < 0 ? null : ms);
  if (batch.timestampType(bytes, at) === 'LogAppendTime')
    return known(batch.maxTimestamp(bytes, at));
  if (batch.compressionId(bytes, at) !== 0) {
    return batch.hasDeleteHorizon(bytes, at) ? null : known(batch.baseTimestamp(bytes, at));
  }
  try {
    for (const { offset, timestamp } of readRecords(bytes, at)) {
      if (offset >= from) return known(timestamp);
    }
  } catch (error) {
    // The lag in records is still right.
    if (!(error instanceof CorruptRecordError)) throw error;
  }
  return null;
}

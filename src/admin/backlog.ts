/** Looks at what follows a committed offset. That gives the lag in time, and its reason. */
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

export interface Backlog {
  /**
   * - `markers`: only markers and aborted records are left. Most consumers never commit past them.
   * - `open-transaction`: the next record is in an open transaction, or after the start of one.
   * - `deleted`: the partition now starts after the offset.
   */
  readonly kind: 'records' | 'markers' | 'open-transaction' | 'deleted';
  /** The time of the next record, or of the first in its batch if that is compressed. */
  readonly oldestMs: number | null;
}

/** `offset` is before `end`, the high watermark. */
export type Probe = PartitionState & { readonly offset: Offset; readonly end: Offset };

const PARTITION_BYTES = 16 * 1024;
const RESPONSE_BYTES = 512 * 1024;

/** One reader sends at most 256 requests and reads about 8 MiB. After that, it stops reading. */
export class BacklogReader {
  /** Undefined if the partition had an error. */
  readonly #known = new Map<string, Backlog | undefined>();
  #bytesLeft = 8 * 1024 * 1024;
  #requestsLeft = 256;

  constructor(private readonly client: ClusterClient) {}

  /** Undefined unless `read` has found it out. */
  get(probe: Probe): Backlog | undefined {
    return this.#known.get(keyOf(probe));
  }

  /** All probes have the same leader. Rejects if that does not respond. */
  async read(probes: readonly Probe[]): Promise<void> {
    const unknown = probes.filter((probe) => !this.#known.has(keyOf(probe)));
    const cursors = new Map(unknown.map((probe) => [keyOf(probe), { probe, next: probe.offset }]));
    await this.#follow(new Set(cursors.values()), true, (probe, found) =>
      this.#known.set(keyOf(probe), found),
    );
    const held = [...cursors.values()].filter(
      ({ probe }) => this.get(probe)?.kind === 'open-transaction',
    );
    await this.#follow(new Set(held), false, (probe, found) =>
      this.#known.set(keyOf(probe), {
        kind: 'open-transaction',
        oldestMs: found?.oldestMs ?? null,
      }),
    );
  }

  /** A batch above the limit arrives only if it comes first, so this can take several rounds. */
  async #follow(
    open: Set<{ readonly probe: Probe; next: Offset }>,
    isCommitted: boolean,
    report: (probe: Probe, found: Backlog | undefined) => void,
  ): Promise<void> {
    while (open.size > 0 && this.#bytesLeft > 0 && this.#requestsLeft-- > 0) {
      const round = new Map(Array.from(open, (one) => [partitionName(one.probe), one]));
      const cursors = Array.from(round.values(), ({ probe, next }) => ({ ...probe, offset: next }));
      const results = await this.#fetch(cursors, isCommitted);
      const bytes = results.reduce((sum, { records }) => sum + (records?.length ?? 0), 0);
      this.#bytesLeft -= bytes;
      for (const result of results) {
        const cursor = round.get(partitionName(result));
        if (cursor === undefined) continue;
        const found = backlogIn(result, cursor.next, cursor.probe.end, isCommitted);
        // If nothing at all has arrived, another round would not help.
        if (typeof found === 'number' && bytes > 0) cursor.next = found;
        else if (open.delete(cursor))
          report(cursor.probe, typeof found === 'number' ? undefined : found);
      }
    }
  }

  async #fetch(cursors: readonly Probe[], isCommitted: boolean): Promise<Fetched[]> {
    const topics = byTopic(cursors, ({ partition, offset }) => ({
      partition,
      fetchOffset: BigInt(offset),
      partitionMaxBytes: PARTITION_BYTES,
    })).map(({ name, partitions }) => ({ topic: name, partitions }));
    const request = {
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: RESPONSE_BYTES,
      isolationLevel: Number(isCommitted),
      topics,
    };
    const { responses } = await this.client.toBroker(cursors[0]?.leader ?? -1, Fetch, request);
    return responses.flatMap(({ topic, partitions }) =>
      partitions.map((one) => ({ ...one, topic, partition: one.partitionIndex })),
    );
  }
}

/** With a later end, records may follow where there were only markers. */
const keyOf = (probe: Probe): string => `${partitionName(probe)} ${probe.offset} ${probe.end}`;

/** Returns the offset at which to read on if these batches do not tell. */
function backlogIn(
  result: Fetched,
  from: Offset,
  end: Offset,
  isCommitted: boolean,
): Backlog | Offset | undefined {
  const { errorCode, abortedTransactions, lastStableOffset, highWatermark } = result;
  if (errorCode === Errors.OFFSET_OUT_OF_RANGE) return { kind: 'deleted', oldestMs: null };
  if (errorCode !== Errors.NONE) return undefined;
  const bytes = result.records ?? NO_BYTES;
  const { positions, nextOffset } = deliveredBatches(bytes, from, abortedTransactions ?? []);
  const at = positions.find((position) => batch.recordCount(bytes, position) > 0);
  if (at !== undefined) return { kind: 'records', oldestMs: timeOf(bytes, at, from) };
  if (nextOffset >= end) return { kind: 'markers', oldestMs: null };
  const isHeldBack = nextOffset >= lastStableOffset && lastStableOffset < highWatermark;
  return isCommitted && isHeldBack ? { kind: 'open-transaction', oldestMs: null } : nextOffset;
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

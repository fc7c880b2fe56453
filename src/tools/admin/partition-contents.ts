/**
 * Reads the offsets, sizes and record counts of many partitions, for the console and the commands.
 * A value that cannot be read is null, and does not affect the others.
 */
import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import { DescribeLogDirs } from '../../protocol/apis/describe-log-dirs';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
  nestByTopic,
  type RequestError,
  toPartitionName,
} from './cluster-client';
import type { RecordCounts } from './lag';
import {
  EARLIEST,
  hasLeader,
  LATEST,
  listOffsetsOnLeader,
  type PartitionState,
} from './partitions';
import type { LogRange } from './range-counter';
import { POLLING_BUDGET, RecordCounter } from './record-counter';

/** A value is null if the leader did not report it, for example because an ACL is missing. */
export interface PartitionContents extends PartitionState {
  /** The log start offset. */
  readonly start: Offset | null;
  /** The high watermark. */
  readonly end: Offset | null;
  /** The size of the leader's log. */
  readonly bytes: number | null;
  /** Null unless the records are few enough to count them. */
  readonly counts: RecordCounts | null;
}

/** The contents of a partition while the reader fills them in. */
type DraftRow = { -readonly [Field in keyof PartitionContents]: PartitionContents[Field] };

/** Sums over several partitions. Each is null unless all its parts are known. */
export interface ContentTotals {
  /** The records, also those of aborted and open transactions. Markers do not count. */
  readonly messages: number | null;
  readonly aborted: number | null;
  /** This can exceed `messages`, because markers and the gaps of compaction also have offsets. */
  readonly offsets: number | null;
  /** The sum of the high watermarks. */
  readonly end: number | null;
  /** The size on the leaders, without the followers' copies. */
  readonly bytes: number | null;
}

/** Counts by partition name. An entry is valid while the log has the same offsets and size. */
type CountCache = Map<string, { readonly fingerprint: string; readonly counts: RecordCounts }>;

/** This many partitions fit into one turn of the event loop, here and on the broker. */
export const PARTITIONS_PER_TURN = 200;

const UNKNOWN_CONTENTS = { start: null, end: null, bytes: null, counts: null };
/**
 * A log with at most this many offsets is counted whatever its size. The size includes deleted
 * records for a while, and not every user may request it.
 */
const SHORT_LOG_OFFSETS = 1_000;
const MAX_CACHED_COUNTS = 50_000;

/** Counts outlive a reader, because most logs do not change between two polls of the console. */
const countCaches = new WeakMap<ClusterClient, CountCache>();

/** Reads the contents of partitions. Create one per poll, because it has the budget for one. */
export class ContentsReader {
  readonly #failures = new Map<NodeId, RequestError>();
  readonly #counter: RecordCounter;

  constructor(private readonly client: ClusterClient) {
    this.#counter = new RecordCounter(client, POLLING_BUDGET);
  }

  /** The last error of each broker whose request failed as a whole. */
  get failures(): ReadonlyMap<NodeId, RequestError> {
    return this.#failures;
  }

  /** Returns the contents of the partitions, in their order. */
  async read(partitions: readonly PartitionState[]): Promise<PartitionContents[]> {
    const allRows: PartitionContents[] = [];
    for (const chunk of chunksOf(partitions, PARTITIONS_PER_TURN)) {
      const rows: DraftRow[] = chunk.map((state) => ({ ...state, ...UNKNOWN_CONTENTS }));
      const rowsByLeader = groupBy(rows.filter(hasLeader), ({ leader }) => leader);
      await Promise.all(
        Array.from(rowsByLeader, ([leader, leaderRows]) => this.#queryLeader(leader, leaderRows)),
      );
      await this.#fillCounts(rows);
      allRows.push(...rows);
    }
    return allRows;
  }

  async #queryLeader(leader: NodeId, rows: readonly DraftRow[]): Promise<void> {
    // The start comes first, so that it is never after the end.
    await this.#tryRequest(leader, () => this.#fillOffsets(leader, rows, 'start'));
    await this.#tryRequest(leader, () => this.#fillOffsets(leader, rows, 'end'));
    await this.#tryRequest(leader, () => this.#fillSizes(leader, rows));
  }

  async #tryRequest(nodeId: NodeId, send: () => Promise<void>): Promise<void> {
    // Each further request to an unresponsive broker would time out again.
    if (this.#failures.get(nodeId) instanceof ChannelError) return;
    const result = await catchRequestError(send);
    if (isRequestError(result)) this.#failures.set(nodeId, result);
    await nextTurn(this.client.platform.clock);
  }

  async #fillOffsets(
    leader: NodeId,
    rows: readonly DraftRow[],
    field: 'start' | 'end',
  ): Promise<void> {
    const timestamp = field === 'start' ? EARLIEST : LATEST;
    const results = await listOffsetsOnLeader(this.client, leader, rows, { timestamp });
    for (const { partition: row, result } of results) {
      if (result.errorCode === Errors.NONE) row[field] = result.offset;
    }
  }

  async #fillSizes(leader: NodeId, rows: readonly DraftRow[]): Promise<void> {
    const topics = nestByTopic(rows, ({ partition }) => partition);
    const { results } = await this.client.sendToBroker(leader, DescribeLogDirs, {
      topics: topics.map(({ name, partitions }) => ({ topic: name, partitions })),
    });

    const rowsByName = new Map(rows.map((row) => [toPartitionName(row), row]));
    for (const { name: topic, partitions } of results.flatMap((logDir) => logDir.topics)) {
      for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
        const row = rowsByName.get(toPartitionName({ topic, partition }));
        // A future log is the incomplete copy of a partition that is moving to another directory.
        if (row !== undefined && !isFutureKey) row.bytes = Number(partitionSize);
      }
    }
  }

  /** Takes the counts of unchanged logs from the cache, and reads the others if they are small. */
  async #fillCounts(rows: readonly DraftRow[]): Promise<void> {
    const cache = getOrCreateCountCache(this.client);
    // Nothing else removes the entries of deleted topics. Later polls refill the cache.
    if (cache.size > MAX_CACHED_COUNTS) cache.clear();

    const ranges: (LogRange & { row: DraftRow })[] = [];
    for (const row of rows) {
      row.counts = findCachedCounts(cache, row);
      if (row.counts !== null) continue;
      const range = getCountableRange(row);
      if (range !== undefined) ranges.push({ ...range, row });
    }

    const results = await this.#counter.count(ranges);
    for (const [index, { row, from, to }] of ranges.entries()) {
      const counts = results[index];
      const isComplete = counts?.unseen === 0;
      if (!isComplete) continue;
      row.counts = counts;
      if (isCacheable(counts, to - from)) {
        cache.set(toPartitionName(row), { fingerprint: toFingerprint(row), counts });
      }
    }
  }
}

/** Adds up the contents of partitions, for example those of one topic. */
export function sumContents(partitions: readonly PartitionContents[]): ContentTotals {
  function sumIfKnown(getValue: (row: PartitionContents) => number | null): number | null {
    let total = 0;
    for (const row of partitions) {
      const value = getValue(row);
      if (value === null) return null;
      total += value;
    }
    return total;
  }

  return {
    messages: sumIfKnown(({ counts }) =>
      counts === null ? null : counts.records + counts.aborted + counts.open,
    ),
    aborted: sumIfKnown(({ counts }) => counts?.aborted ?? null),
    offsets: sumIfKnown(({ start, end }) => (start === null || end === null ? null : end - start)),
    end: sumIfKnown(({ end }) => end),
    bytes: sumIfKnown(({ bytes }) => bytes),
  };
}

/** Returns the whole log as a range, or undefined if it is too large or its offsets are unknown. */
function getCountableRange(row: PartitionContents): LogRange | undefined {
  const { topic, partition, leader, start, end, bytes } = row;
  if (start === null || end === null) return undefined;
  const hasFewBytes = bytes !== null && bytes <= POLLING_BUDGET.rangeBytes;
  const hasFewOffsets = end - start <= SHORT_LOG_OFFSETS;
  if (!hasFewBytes && !hasFewOffsets) return undefined;
  return { topic, partition, leader, from: start, to: end, isSmall: hasFewBytes };
}

function getOrCreateCountCache(client: ClusterClient): CountCache {
  const cache: CountCache = countCaches.get(client) ?? new Map();
  countCaches.set(client, cache);
  return cache;
}

function findCachedCounts(cache: CountCache, row: PartitionContents): RecordCounts | null {
  // Offsets alone do not show whether compaction has removed records.
  if (row.bytes === null) return null;
  const entry = cache.get(toPartitionName(row));
  return entry?.fingerprint === toFingerprint(row) ? entry.counts : null;
}

/**
 * A `PartitionState` has no topic id, so a recreated topic with exactly the same offsets and size
 * gets the old counts until it changes. `isCacheable` excludes the logs where that is likely.
 */
function toFingerprint({ start, end, bytes }: PartitionContents): string {
  return `${start} ${end} ${bytes}`;
}

/**
 * Excludes short logs that may have transactions. After a test broker is reset, the next test can
 * write a log with the same fingerprint whose transactions end differently.
 */
function isCacheable(counts: RecordCounts, offsetCount: number): boolean {
  // Markers and aborted or open records take offsets, but are not among `counts.records`.
  const mayHaveTransactions = counts.records < offsetCount;
  return offsetCount > SHORT_LOG_OFFSETS || !mayHaveTransactions;
}

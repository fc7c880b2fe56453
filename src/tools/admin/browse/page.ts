/**
 * Reads one page of the console's message list, or all of its records for an export. A page starts
 * at a cursor, streams its rows as they are found, and ends with the cursors of the adjacent pages.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import { MAX_INT64 } from '../../../base/int64';
import { unreachable } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import { eachInTurns } from '../../../base/steps';
import { sumBy } from '../../../base/sum';
import { type ClusterClient, toPartitionName } from '../cluster-client';
import {
  type Direction,
  mergePartitions,
  PartitionScanner,
  precedesOnTie,
  summarizeUndecoded,
  type UndecodedRecords,
} from './merge';
import { fetchBatches, MAX_FETCH_BYTES, type Reader, runScanTask } from './read';
import type { Row } from './rows';
import { exportTask } from './scan';
import {
  hasRecords,
  lookUpOffsets,
  type ProblemSummary,
  type Source,
  summarizeProblems,
} from './sources';

/** A position between two records in each partition. */
export type Cursor =
  | { readonly kind: 'earliest' | 'latest' }
  /** Before this offset, or before the first record with at least this timestamp. */
  | { readonly kind: 'offset' | 'time'; readonly value: number }
  /** Before these offsets, by `toPartitionName`. The other partitions are at their start. */
  | { readonly kind: 'offsets'; readonly values: ReadonlyMap<string, Offset> }
  /** Before this offset in one partition, and at this timestamp in the others. */
  | ({
      readonly kind: 'row';
      readonly offset: Offset;
      readonly timestamp: bigint;
    } & TopicPartition);

export interface PageProgress {
  readonly kind: 'progress';
  /** The next rows in the direction of the page. */
  readonly rows: readonly Row[];
  readonly offsetsRead: number;
  /** How many offsets there are in the direction of the page. */
  readonly offsets: number;
  /** The uncompressed size of the scanned records. */
  readonly bytesRead: number;
  readonly undecoded: UndecodedRecords;
}

export interface PageEnd {
  readonly kind: 'end';
  /** Where the page of older records starts. Null if there are none. */
  readonly older: Cursor | null;
  /** Where the page of newer records starts. Null if there are none. */
  readonly newer: Cursor | null;
  /** How many partitions are selected. */
  readonly partitions: number;
  /** The offsets that the page covers, if they are in one partition. */
  readonly range: (TopicPartition & { readonly first: Offset; readonly last: Offset }) | null;
  readonly problems: ProblemSummary | null;
}

/** The first record of a partition at or after some time. */
interface TimedOffset {
  readonly offset: Offset;
  readonly timestampMs: number;
}

/** Asks ListOffsets for the record with the greatest timestamp (KIP-734). */
const MAX_TIMESTAMP = -3;
const PROGRESS_INTERVAL_MS = 100;
/** With more partitions, a backward page reads each only when it reaches its max timestamp. */
const MAX_EAGER_PARTITIONS = 16;
/** A cursor has to fit into a URL. */
const MAX_CURSOR_CHARACTERS = 4000;

/**
 * Yields the rows of a page with the progress of the search, and then a `PageEnd`. Ends without one
 * if `signal` is aborted. `refreshRanges` must have set the ranges of `sources`.
 */
export async function* readPage(
  reader: Reader,
  sources: readonly Source[],
  { cursor, direction, signal }: { cursor: Cursor; direction: Direction; signal: AbortSignal },
): AsyncGenerator<PageProgress | PageEnd> {
  const { clock } = reader.client.platform;
  const readableSources = sources.filter(hasRecords);
  const scanners = await createScanners(reader.client, readableSources, cursor, direction);
  const offsets = sumBy(scanners, (scanner) => scanner.offsetsLeft);
  const rows: Row[] = [];
  let sentRowCount = 0;
  let bytesRead = 0;
  const takeProgress = (): PageProgress => {
    const newRows = rows.slice(sentRowCount);
    sentRowCount = rows.length;
    const offsetsRead = sumBy(scanners, (scanner) => scanner.offsetsRead);
    const undecoded = summarizeUndecoded(scanners);
    return { kind: 'progress', rows: newRows, offsetsRead, offsets, bytesRead, undecoded };
  };

  let progressDueMs = clock.monotonicMs() + PROGRESS_INTERVAL_MS;
  for await (const step of mergePartitions(reader, scanners, direction)) {
    if (signal.aborted) return;
    if (step.kind === 'row') rows.push(step.row);
    else bytesRead += step.bytesRead;
    if (clock.monotonicMs() < progressDueMs) continue;
    yield takeProgress();
    progressDueMs = clock.monotonicMs() + PROGRESS_INTERVAL_MS;
  }
  yield takeProgress();

  if (direction === 'older') rows.reverse();
  yield {
    kind: 'end',
    older: findOlderCursor(scanners, rows[0], cursor),
    newer: findNewerCursor(scanners, rows.at(-1), cursor),
    partitions: sources.length,
    range: findSingleRange(scanners),
    problems: summarizeProblems(sources),
  };
}

/**
 * Yields the matching records as lines of JSON, one partition after another. Like a consumer of
 * committed records, it ends each partition before its first open transaction. Throws an
 * OperatorError at a source with a `problem` or at a record that it cannot export, and passes on
 * the error of a failed Fetch.
 */
export async function* exportLines(
  reader: Reader,
  sources: readonly Source[],
): AsyncGenerator<{ lines: string; undecoded: number }> {
  const { filter, formats } = reader;
  for (const source of sources) {
    const { topic, partition, name, end: to } = source;
    if (source.problem !== undefined) {
      throw new OperatorError(`cannot read ${name}: ${source.problem}`);
    }
    let from = source.start;
    while (from < to) {
      const batches = await fetchBatches(reader.client, source, from, MAX_FETCH_BYTES);
      const isPastStableOffset = batches.aborted === undefined;
      if (isPastStableOffset) break;

      const input = { ...batches, topic, partition, from, to, filter, formats };
      const { lines, nextOffset, problem, undecodedCount } = await runScanTask(
        reader,
        exportTask,
        input,
      );
      yield { lines, undecoded: undecodedCount };
      if (problem !== undefined) {
        throw new OperatorError(`cannot read ${name} near offset ${nextOffset - 1}: ${problem}`);
      }
      // Each pass advances, even if the response has no complete batch.
      from = Math.max(nextOffset, from + 1);
    }
  }
}

async function createScanners(
  client: ClusterClient,
  sources: readonly Source[],
  cursor: Cursor,
  direction: Direction,
): Promise<PartitionScanner[]> {
  const isBackward = direction === 'older';
  const needsMaxTimestamps = isBackward && sources.length > MAX_EAGER_PARTITIONS;
  const maxTimestamps = needsMaxTimestamps ? await fetchMaxTimestamps(client, sources) : undefined;
  const timedOffsets = await lookUpCursorTime(client, sources, cursor);

  return eachInTurns(client.platform.clock, sources, (source) => {
    const { start, end } = source;
    const timedOffset = timedOffsets.get(source);
    // Without either offset, the partition has only older records, or its lookup has failed.
    const offset = getExplicitOffset(cursor, source) ?? timedOffset?.offset ?? end;
    const startOffset = Math.min(Math.max(offset, start), end);
    const stopOffset = isBackward ? start : end;
    const expectedTimestampMs = isBackward ? maxTimestamps?.get(source) : timedOffset?.timestampMs;
    return new PartitionScanner(source, {
      direction,
      startOffset,
      stopOffset,
      expectedTimestampMs,
    });
  });
}

/** Omits the partitions whose lookup fails. `sources` must have no `problem`, as this clears it. */
async function fetchMaxTimestamps(
  client: ClusterClient,
  sources: readonly Source[],
): Promise<Map<Source, number>> {
  const timestamps = new Map<Source, number>();
  await lookUpOffsets(client, sources, MAX_TIMESTAMP, (source, _offset, timestamp) => {
    timestamps.set(source, Number(timestamp));
  });
  // Kafka before 3.0 does not support this. It is only an optimization, so no partition fails.
  for (const source of sources) source.problem = undefined;
  return timestamps;
}

/** Resolves the time of a cursor, if it has one. Omits partitions with only older records. */
async function lookUpCursorTime(
  client: ClusterClient,
  sources: readonly Source[],
  cursor: Cursor,
): Promise<Map<Source, TimedOffset>> {
  const timedOffsets = new Map<Source, TimedOffset>();
  const seek = (targets: readonly Source[], time: bigint) =>
    // Negative timestamps have other meanings in ListOffsets.
    lookUpOffsets(client, targets, time < 0n ? 0n : time, (source, offset, timestamp) => {
      if (offset >= 0) timedOffsets.set(source, { offset, timestampMs: Number(timestamp) });
    });

  if (cursor.kind === 'time') await seek(sources, BigInt(cursor.value));
  if (cursor.kind === 'row') {
    // In the partitions that sort before the row's, records with its timestamp precede the cursor.
    const name = toPartitionName(cursor);
    const earlierSources = sources.filter((source) => precedesOnTie(source.name, name));
    const laterSources = sources.filter((source) => !precedesOnTie(source.name, name));
    const { timestamp } = cursor;
    await seek(earlierSources, timestamp < MAX_INT64 ? timestamp + 1n : timestamp);
    await seek(laterSources, timestamp);
  }
  return timedOffsets;
}

/** Returns undefined if the cursor gives only a time for this partition. */
function getExplicitOffset(cursor: Cursor, source: Source): Offset | undefined {
  switch (cursor.kind) {
    case 'earliest':
      return source.start;
    case 'latest':
      return source.end;
    case 'offset':
      return cursor.value;
    case 'offsets':
      return cursor.values.get(source.name) ?? source.start;
    case 'row':
      return source.name === toPartitionName(cursor) ? cursor.offset : undefined;
    case 'time':
      return undefined;
    default:
      return unreachable(cursor, 'Unknown kind of cursor');
  }
}

// In either direction, a page covers the offsets [start, end) of each partition.
const getPageStart = ({ startOffset, resumeOffset }: PartitionScanner): Offset =>
  Math.min(startOffset, resumeOffset);
const getPageEnd = ({ startOffset, resumeOffset }: PartitionScanner): Offset =>
  Math.max(startOffset, resumeOffset);

function findOlderCursor(
  scanners: readonly PartitionScanner[],
  oldestRow: Row | undefined,
  pageCursor: Cursor,
): Cursor | null {
  if (!scanners.some((scanner) => getPageStart(scanner) > scanner.source.start)) return null;
  const fallback = oldestRow ? toRowCursor(oldestRow, oldestRow.offset) : pageCursor;
  return toOffsetsCursor(scanners, getPageStart) ?? fallback;
}

function findNewerCursor(
  scanners: readonly PartitionScanner[],
  newestRow: Row | undefined,
  pageCursor: Cursor,
): Cursor | null {
  if (!scanners.some((scanner) => getPageEnd(scanner) < scanner.source.end)) return null;
  const fallback = newestRow ? toRowCursor(newestRow, newestRow.offset + 1) : pageCursor;
  return toOffsetsCursor(scanners, getPageEnd) ?? fallback;
}

/** Returns an exact cursor, or undefined if there are too many partitions to name them in a URL. */
function toOffsetsCursor(
  scanners: readonly PartitionScanner[],
  getOffset: (scanner: PartitionScanner) => Offset,
): Cursor | undefined {
  const values = new Map<string, Offset>();
  let characters = 0;
  for (const scanner of scanners) {
    const { name, start } = scanner.source;
    const offset = getOffset(scanner);
    if (offset === start) continue;
    values.set(name, offset);
    characters += `${name}:${offset},`.length;
    if (characters > MAX_CURSOR_CHARACTERS) return undefined;
  }
  return { kind: 'offsets', values };
}

/** Returns a short cursor, which can skip or repeat records whose timestamps are out of order. */
function toRowCursor({ topic, partition, timestamp }: Row, offset: Offset): Cursor {
  return { kind: 'row', topic, partition, offset, timestamp };
}

function findSingleRange(scanners: readonly PartitionScanner[]): PageEnd['range'] {
  const [scanner] = scanners;
  if (scanner === undefined || scanners.length > 1) return null;
  const { topic, partition } = scanner.source;
  const start = getPageStart(scanner);
  const end = getPageEnd(scanner);
  return start < end ? { topic, partition, first: start, last: end - 1 } : null;
}

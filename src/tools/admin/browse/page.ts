/** One page of the records of some partitions, or of the matches of a search. */
import type { Offset, TopicPartition } from '../../../base/ids';
import { OperatorError } from '../../../base/operator-error';
import { eachInTurns } from '../../../base/steps';
import { type ClusterClient, partitionName } from '../cluster-client';
import {
  type Direction,
  isBefore,
  merge,
  PartitionScanner,
  type Undecoded,
  undecodedIn,
} from './merge';
import { fetchBatches, MAX_FETCH_BYTES, type Reader, runScanTask } from './read';
import { exportTask, type Row } from './scan';
import { hasRecords, lookUp, problemsIn, type Source } from './sources';

/** A position between two records in each partition. */
export type Cursor =
  | { readonly kind: 'earliest' | 'latest' }
  /** Before this offset, or before the first record with at least this timestamp. */
  | { readonly kind: 'offset' | 'time'; readonly value: number }
  /** Before these offsets, by `partitionName`. The other partitions are at their start. */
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
  /** The uncompressed size. */
  readonly bytesRead: number;
  readonly undecoded: Undecoded;
}

export interface PageEnd {
  readonly kind: 'end';
  /** Where the adjacent pages start. Null if there is no such page. */
  readonly older: Cursor | null;
  readonly newer: Cursor | null;
  readonly partitions: number;
  /** The offsets that the page covers, if they are in one partition. */
  readonly range: (TopicPartition & { readonly first: Offset; readonly last: Offset }) | null;
  readonly problems: ReturnType<typeof problemsIn>;
}

const MAX_TIMESTAMP = -3;
const PROGRESS_MS = 100;
/** Above this many partitions, their max timestamps are used to skip some of them. */
const FEW_PARTITIONS = 16;
/** A cursor has to fit into a URL. */
const MAX_CURSOR_CHARACTERS = 4000;

/** `sources` must have their ranges. Ends early, without a `PageEnd`, if `signal` is aborted. */
export async function* readPage(
  reader: Reader,
  sources: readonly Source[],
  cursor: Cursor,
  direction: Direction,
  signal: AbortSignal,
): AsyncGenerator<PageProgress | PageEnd> {
  const { clock } = reader.client.platform;
  const scanners = await scannersAt(reader.client, sources.filter(hasRecords), cursor, direction);
  const sum = (of: (scanner: PartitionScanner) => number) =>
    scanners.reduce((all, scanner) => all + of(scanner), 0);
  const offsets = sum((scanner) => scanner.offsetsLeft);
  const rows: Row[] = [];
  let sent = 0;
  let bytesRead = 0;
  const progress = (): PageProgress => {
    const added = rows.slice(sent);
    sent = rows.length;
    const offsetsRead = sum((scanner) => scanner.offsetsRead);
    const undecoded = undecodedIn(scanners);
    return { kind: 'progress', rows: added, offsetsRead, offsets, bytesRead, undecoded };
  };
  let dueMs = clock.monotonicMs() + PROGRESS_MS;
  for await (const step of merge(reader, scanners, direction)) {
    if (signal.aborted) return;
    if (typeof step === 'number') bytesRead += step;
    else rows.push(step);
    if (clock.monotonicMs() < dueMs) continue;
    yield progress();
    dueMs = clock.monotonicMs() + PROGRESS_MS;
  }
  yield progress();

  if (direction === 'older') rows.reverse();
  const low = (scanner: PartitionScanner) => Math.min(scanner.origin, scanner.boundary);
  const high = (scanner: PartitionScanner) => Math.max(scanner.origin, scanner.boundary);
  const hasOlder = scanners.some((scanner) => low(scanner) > scanner.source.start);
  const hasNewer = scanners.some((scanner) => high(scanner) < scanner.source.end);
  const [only] = scanners.length === 1 ? scanners : [];
  const { topic = '', partition = 0 } = only?.source ?? {};
  yield {
    kind: 'end',
    older: hasOlder ? (exactly(scanners, low) ?? beside(rows[0], 0) ?? cursor) : null,
    newer: hasNewer ? (exactly(scanners, high) ?? beside(rows.at(-1), 1) ?? cursor) : null,
    partitions: sources.length,
    range:
      only && low(only) < high(only)
        ? { topic, partition, first: low(only), last: high(only) - 1 }
        : null,
    problems: problemsIn(sources),
  };
}

/** Undefined if there are too many partitions to name them. */
function exactly(
  scanners: readonly PartitionScanner[],
  offsetOf: (scanner: PartitionScanner) => Offset,
): Cursor | undefined {
  const values = new Map<string, Offset>();
  let characters = 0;
  for (const scanner of scanners) {
    if (offsetOf(scanner) === scanner.source.start) continue;
    values.set(scanner.source.name, offsetOf(scanner));
    characters += `${scanner.source.name}:${offsetOf(scanner)},`.length;
    if (characters > MAX_CURSOR_CHARACTERS) return undefined;
  }
  return { kind: 'offsets', values };
}

function beside(row: Row | undefined, step: number): Cursor | undefined {
  if (row === undefined) return undefined;
  const { topic, partition, offset, timestamp } = row;
  return { kind: 'row', topic, partition, offset: offset + step, timestamp };
}

async function scannersAt(
  client: ClusterClient,
  sources: readonly Source[],
  cursor: Cursor,
  direction: Direction,
): Promise<PartitionScanner[]> {
  const origins = new Map<Source, Offset>();
  const expected = new Map<Source, number>();
  const seek = (some: readonly Source[], timestamp: bigint) =>
    // Negative timestamps have other meanings in ListOffsets.
    lookUp(client, some, timestamp < 0n ? 0n : timestamp, (source, offset, found) => {
      if (offset < 0) return;
      origins.set(source, offset);
      if (direction === 'newer') expected.set(source, Number(found));
    });
  if (direction === 'older' && sources.length > FEW_PARTITIONS) {
    await lookUp(client, sources, MAX_TIMESTAMP, (source, _, newest) => {
      expected.set(source, Number(newest));
    });
    // Kafka before 3.0 does not support this. It is only an optimization, so no partition fails.
    for (const source of sources) source.problem = undefined;
  }
  if (cursor.kind === 'time') await seek(sources, BigInt(cursor.value));
  const name = cursor.kind === 'row' ? partitionName(cursor) : '';
  if (cursor.kind === 'row') {
    const next = BigInt.asIntN(64, cursor.timestamp + 1n);
    await seek(
      sources.filter((one) => isBefore(one, { name })),
      next > cursor.timestamp ? next : cursor.timestamp,
    );
    await seek(
      sources.filter((one) => !isBefore(one, { name })),
      cursor.timestamp,
    );
  }
  const originOf = (source: Source): Offset => {
    if (cursor.kind === 'earliest') return 0;
    if (cursor.kind === 'offset') return cursor.value;
    if (cursor.kind === 'offsets') return cursor.values.get(source.name) ?? 0;
    if (cursor.kind === 'row' && source.name === name) return cursor.offset;
    return origins.get(source) ?? source.end;
  };
  return eachInTurns(client.platform.clock, sources, (source) => {
    const { start, end } = source;
    const origin = Math.min(Math.max(originOf(source), start), end);
    const bound = direction === 'older' ? start : end;
    return new PartitionScanner(source, direction, origin, bound, expected.get(source));
  });
}

/**
 * Yields the matching records as lines of JSON, one partition after another. Like a consumer of
 * committed records, it ends each partition before its first open transaction.
 */
export async function* exportLines(reader: Reader, sources: readonly Source[]) {
  const { filter, formats } = reader;
  for (const source of sources) {
    const { topic, partition, name, end: to } = source;
    if (source.problem !== undefined) throw unreadable(name, source.problem);
    for (let from = source.start; from < to; ) {
      const batches = await fetchBatches(reader.client, source, from, MAX_FETCH_BYTES);
      if (batches.aborted === undefined) break;
      const input = { ...batches, topic, partition, from, to, filter, formats };
      const { lines, next, problem, undecoded } = await runScanTask(reader, exportTask, input);
      yield { lines, undecoded };
      if (problem !== undefined) throw unreadable(`${name} near offset ${next - 1}`, problem);
      from = Math.max(next, from + 1);
    }
  }
}

const unreadable = (where: string, problem: string) =>
  new OperatorError(`cannot read ${where}: ${problem}`);

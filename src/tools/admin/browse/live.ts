/**
 * Tails partitions for the console's live list. It polls their end offsets instead of fetching from
 * all of them, so an idle partition costs little, and a flood can be skipped without being read.
 * One poll is called a round. A full round covers all partitions, and the others only those with
 * rows on the page. Rows are matched to their batches by the batch checksum (`crc`).
 */
import { BoundedMap } from '../../../base/bounded-map';
import type { Offset } from '../../../base/ids';
import { eachInTurns } from '../../../base/steps';
import { ApiError, Errors } from '../../../protocol/errors';
import * as batch from '../../../protocol/records/batch';
import { toPartitionName } from '../cluster-client';
import { EARLIEST, LATEST } from '../partitions';
import type { Outcome } from './find-records';
import {
  MAX_PAGE_ROWS,
  mergePartitions,
  PartitionScanner,
  summarizeUndecoded,
  type UndecodedRecords,
} from './merge';
import { fetchBatches, type Reader, readRow } from './read';
import type { Row } from './rows';
import {
  describeRequestFailure,
  hasRecords,
  listSources,
  lookUpOffsets,
  type ProblemSummary,
  type Selection,
  type Source,
  summarizeProblems,
} from './sources';

/** What has changed since the last round. */
export interface LiveChanges {
  readonly kind: 'live';
  /** Partitions, by `toPartitionName`, whose earlier rows are no longer in the log. */
  readonly gone: string[];
  /** Batches of earlier rows whose transaction outcome has changed. */
  readonly ended: { name: string; crc: number; outcome: Outcome }[];
  /** The new rows, newest first. After `MAX_ROUND_BYTES`, that holds only within a partition. */
  readonly rows: Row[];
  /** How many new offsets were skipped. */
  skipped: number;
  undecoded: UndecodedRecords;
  /** How many partitions are selected. */
  partitions: number;
  problems: ProblemSummary | null;
}

/** A partition that has rows on the page. */
interface VisiblePartition {
  newestRow: Pick<Row, 'offset' | 'crc'>;
  /** The batches whose outcome can still change, oldest first, by `crc`. */
  readonly pendingBatches: Map<number, PendingBatch>;
}

interface PendingBatch {
  /** The offset of one of its rows. */
  readonly offset: Offset;
  readonly producerId: bigint;
  outcome: Outcome;
}

/** The time between two polls. */
export const ROUND_MS = 200;
/** Full rounds are spaced to poll this many partitions per round on average: 10,000 in 3 s. */
const PARTITIONS_PER_ROUND = 700;
/** Checking an idle partition reads a whole batch, so most rounds skip it. */
const ROUNDS_PER_IDLE_CHECK = 5;
/** Beyond this, the partition that got a row least recently is no longer checked for changes. */
const MAX_VISIBLE_PARTITIONS = 500;
/** Beyond this, the rows of the oldest batch keep the outcome that they show. */
const MAX_PENDING_BATCHES_PER_PARTITION = 1000;
/** A Fetch returns the first batch even if it exceeds the limit, so this asks for exactly one. */
const ONE_BATCH_BYTES = 1;
/** A round ends with the Fetch that exceeds this size, and skips the rest. */
const MAX_ROUND_BYTES = 16 * 1024 * 1024;

const isPending = (outcome: Outcome | undefined) => outcome === 'open' || outcome === 'unknown';

/** Finds new records for one open page, and changes to the rows that it already shows. */
export class LiveTail {
  /** The selected partitions by name. Their `start` is the next offset to read. */
  #sources = new Map<string, Source>();
  /** The partitions on the page by name. The last entry has the latest rows. */
  readonly #visiblePartitions = new Map<string, VisiblePartition>();
  #roundCount = 0;
  #nextFullRound = 0;

  /** Takes ownership of `sources`, and moves the `start` of each readable one to its `end`. */
  constructor(
    private readonly reader: Reader,
    private readonly selection: Selection,
    sources: readonly Source[],
  ) {
    for (const source of sources) {
      if (source.problem === undefined) source.start = source.end;
      this.#sources.set(source.name, source);
    }
  }

  /** Records that the page shows these rows, which are newest first. */
  trackRows(rows: readonly Row[]): void {
    for (const row of [...rows].reverse()) {
      const name = toPartitionName(row);
      const { offset, crc, transaction } = row;
      const partition: VisiblePartition = this.#visiblePartitions.get(name) ?? {
        newestRow: { offset, crc },
        pendingBatches: new BoundedMap(MAX_PENDING_BATCHES_PER_PARTITION),
      };
      if (offset > partition.newestRow.offset) partition.newestRow = { offset, crc };
      if (transaction && isPending(transaction.outcome)) {
        partition.pendingBatches.set(crc, { offset, ...transaction });
      }
      // Deleting the entry first moves it to the end of the map.
      this.#visiblePartitions.delete(name);
      this.#visiblePartitions.set(name, partition);
    }

    // Evicting inside the loop could lose the pending batches of a partition with a later row.
    const oldestNames = [...this.#visiblePartitions.keys()].slice(0, -MAX_VISIBLE_PARTITIONS);
    for (const name of oldestNames) this.#visiblePartitions.delete(name);
  }

  /**
   * Polls for changes. Call it every `ROUND_MS`, after the last call has settled. It rejects if the
   * topics cannot be listed, but reports a failed request for a partition in `problems`.
   */
  async poll(): Promise<LiveChanges> {
    const changes: LiveChanges = {
      kind: 'live',
      gone: [],
      ended: [],
      rows: [],
      skipped: 0,
      undecoded: { count: 0 },
      partitions: 0,
      problems: null,
    };
    const isFullRound = this.#roundCount >= this.#nextFullRound;
    this.#roundCount += 1;
    if (isFullRound) await this.#refreshSources(changes);

    const sources = [...this.#sources.values()];
    const visibleSources = [...this.#visiblePartitions.keys()]
      .map((name) => this.#sources.get(name))
      .filter((source) => source !== undefined);
    const candidates = await this.#refreshEndOffsets(
      isFullRound ? sources : visibleSources,
      changes,
    );
    const idleSource = this.#pickIdleSource(visibleSources);
    if (idleSource) candidates.add(idleSource);

    for (const source of candidates) await this.#refreshVisibleRows(source, changes);
    await this.#readNewRows([...candidates].filter(hasRecords), changes);
    this.trackRows(changes.rows);
    return { ...changes, partitions: sources.length, problems: summarizeProblems(sources) };
  }

  /** Finds new and deleted partitions, and new leaders. */
  async #refreshSources(changes: LiveChanges): Promise<void> {
    const { client } = this.reader;
    const { clock } = client.platform;
    const { sources, listedCount } = await listSources(client, this.selection);
    const oldSources = this.#sources;
    this.#sources = new Map();
    await eachInTurns(clock, sources, (source) => {
      const oldSource = oldSources.get(source.name);
      if (oldSource?.topicId === source.topicId) {
        oldSource.leader = source.leader;
        oldSources.delete(source.name);
        this.#sources.set(source.name, oldSource);
      } else {
        this.#sources.set(source.name, source);
      }
    });

    // The remaining old sources belong to topics that were deleted, and maybe created again.
    await eachInTurns(clock, oldSources.values(), (source) => this.#discardRows(source, changes));
    this.#nextFullRound = this.#roundCount + Math.floor(listedCount / PARTITIONS_PER_ROUND);
  }

  /** Updates the end offsets, and returns the partitions that have unread records. */
  async #refreshEndOffsets(sources: readonly Source[], changes: LiveChanges): Promise<Set<Source>> {
    const grownSources = new Set<Source>();
    await lookUpOffsets(this.reader.client, sources, LATEST, (source, end) => {
      source.end = end;
      // A log that has become shorter was truncated or reset.
      if (end < source.start) this.#discardRows(source, changes);
      if (source.start < end) grownSources.add(source);
    });
    return grownSources;
  }

  /**
   * Picks the visible partitions in turn for a check of their rows. An unchanged end offset proves
   * nothing, because a log that was reset can have grown to its old length between two rounds.
   */
  #pickIdleSource(visibleSources: readonly Source[]): Source | undefined {
    if (visibleSources.length === 0) return undefined;
    if (this.#roundCount % ROUNDS_PER_IDLE_CHECK !== 0) return undefined;
    const checkCount = this.#roundCount / ROUNDS_PER_IDLE_CHECK;
    return visibleSources[checkCount % visibleSources.length];
  }

  /** Tells the page to remove the rows of a partition, which is then read from its start. */
  #discardRows(source: Source, changes: LiveChanges): void {
    if (source.start > 0) changes.gone.push(source.name);
    source.start = 0;
    this.#visiblePartitions.delete(source.name);
  }

  /** Finds rows that are no longer in the log, and transactions that have ended. */
  async #refreshVisibleRows(source: Source, changes: LiveChanges): Promise<void> {
    const partition = this.#visiblePartitions.get(source.name);
    if (partition === undefined) return;
    try {
      const isIntact = await this.#isInLog(source, partition.newestRow);
      if (isIntact) await this.#updateOutcomes(source, partition, changes);
      else this.#discardRows(source, changes);
    } catch (error) {
      source.problem = describeRequestFailure(error);
    }
  }

  async #isInLog(source: Source, { offset, crc }: Pick<Row, 'offset' | 'crc'>): Promise<boolean> {
    try {
      const { bytes } = await fetchBatches(this.reader.client, source, offset, ONE_BATCH_BYTES);
      return bytes.length > 0 && batch.crc(bytes, 0) === crc;
    } catch (error) {
      // Retention has removed the record.
      if (error instanceof ApiError && error.code === Errors.OFFSET_OUT_OF_RANGE) return false;
      throw error;
    }
  }

  async #updateOutcomes(
    source: Source,
    { pendingBatches }: VisiblePartition,
    changes: LiveChanges,
  ): Promise<void> {
    // The later batches of a producer cannot end before its earlier ones.
    const pendingProducers = new Set<bigint>();
    for (const [crc, pendingBatch] of pendingBatches) {
      const { offset, producerId } = pendingBatch;
      if (pendingProducers.has(producerId)) continue;
      const row = await readRow(this.reader, source, offset);
      const outcome = row?.transaction?.outcome;
      if (outcome !== undefined && outcome !== pendingBatch.outcome) {
        changes.ended.push({ name: source.name, crc, outcome });
        pendingBatch.outcome = outcome;
      }
      if (isPending(outcome)) pendingProducers.add(producerId);
      else pendingBatches.delete(crc);
    }
  }

  /** Reads backward from the ends, so that a flood shows its newest records and skips the rest. */
  async #readNewRows(sources: readonly Source[], changes: LiveChanges): Promise<void> {
    // The log can start after `source.start`, for example because of retention.
    await lookUpOffsets(this.reader.client, sources, EARLIEST, (source, start) => {
      source.start = Math.min(Math.max(source.start, start), source.end);
    });
    const scanners = sources.map(
      (source) =>
        new PartitionScanner(source, {
          direction: 'older',
          startOffset: source.end,
          stopOffset: source.start,
        }),
    );

    let bytesRead = 0;
    // A round cannot show more partitions than rows. `finishScan` counts the others as skipped.
    const mergedScanners = scanners.slice(-MAX_PAGE_ROWS);
    for await (const step of mergePartitions(this.reader, mergedScanners, 'older')) {
      if (step.kind === 'row') changes.rows.push(step.row);
      else bytesRead += step.bytesRead;
      if (bytesRead > MAX_ROUND_BYTES) break;
    }
    changes.undecoded = summarizeUndecoded(scanners);
    for (const scanner of scanners) finishScan(scanner, changes);
  }
}

/** Adds the rows that were read but not merged in time, and skips the partition's other offsets. */
function finishScan(scanner: PartitionScanner, changes: LiveChanges): void {
  while (changes.rows.length < MAX_PAGE_ROWS) {
    const row = scanner.take();
    if (row === undefined) break;
    changes.rows.push(row);
  }
  // A partition that failed before its first row is read again in a later round.
  if (scanner.source.problem !== undefined && scanner.resumeOffset === scanner.startOffset) return;
  changes.skipped += scanner.offsetsLeft;
  scanner.source.start = scanner.source.end;
}

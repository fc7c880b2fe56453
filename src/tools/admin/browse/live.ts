/**
 * Tails partitions. It polls their end offsets instead of fetching from all of them, so an
 * idle partition costs little, and a flood can be skipped without being read.
 */
import { BoundedMap } from '../../../base/bounded-map';
import { eachInTurns } from '../../../base/steps';
import * as batch from '../../../protocol/records/batch';
import { partitionName } from '../cluster-client';
import { EARLIEST, LATEST } from '../partitions';
import { merge, PAGE_ROWS, PartitionScanner, type Undecoded, undecodedIn } from './merge';
import { fetchBatches, type Reader, readRow } from './read';
import type { Outcome, Row } from './scan';
import { lookUp, problemOf, problemsIn, type Selection, type Source, sourcesOf } from './sources';

/** What has changed since the last round. */
export interface LiveChanges {
  readonly kind: 'live';
  /** Partitions, by `partitionName`, whose earlier rows are no longer in the log. */
  readonly gone: string[];
  /** Batches of earlier rows whose transaction outcome has changed. */
  readonly ended: { name: string; crc: number; outcome: Outcome }[];
  /** Newest first. */
  readonly rows: Row[];
  /** How many new offsets were skipped. */
  skipped: number;
  undecoded: Undecoded;
  partitions: number;
  problems: ReturnType<typeof problemsIn>;
}

/** A partition that has rows on the page. */
interface Shown {
  newest: Pick<Row, 'offset' | 'crc'>;
  /** A row of each batch whose outcome can still change, oldest first, by `crc`. */
  readonly pending: Map<number, Pick<Row, 'offset' | 'transaction'>>;
}

export const ROUND_MS = 200;
/** Limits polling: 10,000 partitions take 3 s. Partitions with rows are polled in every round. */
const PARTITIONS_PER_ROUND = 700;
/** The check reads a whole batch. */
const ROUNDS_PER_IDLE_CHECK = 5;
const MAX_SHOWN = 500;
/** Per partition. */
const MAX_PENDING_BATCHES = 1000;
/** The most that one round reads. The rest is skipped. */
const ROUND_BYTES = 16 * 1024 * 1024;

const isPending = (outcome: Outcome | undefined) => outcome === 'open' || outcome === 'unknown';

export class LiveTail {
  /** Keyed by partition name. `start` is the next offset to read. */
  #sources: Map<string, Source>;
  /** Keyed by partition name. The last entry has the latest rows. */
  readonly #shown = new Map<string, Shown>();
  #rounds = 0;
  #sweepAtRound = 0;

  /** Starts at the `end` of each source. */
  constructor(
    private readonly reader: Reader,
    private readonly selection: Selection,
    sources: readonly Source[],
  ) {
    this.#sources = new Map();
    for (const source of sources) {
      if (source.problem === undefined) source.start = source.end;
      this.#sources.set(source.name, source);
    }
  }

  /** Records that the page shows these rows, which are newest first. */
  show(rows: readonly Row[]): void {
    for (const row of [...rows].reverse()) {
      const name = partitionName(row);
      const { offset, crc, transaction } = row;
      const shown: Shown = this.#shown.get(name) ?? {
        newest: { offset, crc },
        pending: new BoundedMap(MAX_PENDING_BATCHES),
      };
      const { pending } = shown;
      if (offset > shown.newest.offset) shown.newest = { offset, crc };
      if (isPending(transaction?.outcome)) pending.set(crc, { offset, transaction });
      this.#shown.delete(name);
      this.#shown.set(name, shown);
    }
    for (const name of [...this.#shown.keys()].slice(0, -MAX_SHOWN)) this.#shown.delete(name);
  }

  /** Call it every `ROUND_MS`. Rejects only if no broker lists the topics. */
  async round(): Promise<LiveChanges> {
    const { client } = this.reader;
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
    const isSweep = this.#rounds++ >= this.#sweepAtRound;
    if (isSweep) await this.#refresh(changes);
    const all = [...this.#sources.values()];
    const shown = [...this.#shown.keys()].flatMap((name) => this.#sources.get(name) ?? []);
    const moved: Source[] = [];
    await lookUp(client, isSweep ? all : shown, LATEST, (source, end) => {
      source.end = end;
      if (end < source.start) this.#remove(source, changes);
      if (source.start < end) moved.push(source);
    });
    // After a reset, a log can have its old length again. So idle partitions are checked in turn.
    const turn = this.#rounds / ROUNDS_PER_IDLE_CHECK;
    const idle = Number.isInteger(turn) ? shown[turn % shown.length] : undefined;
    for (const source of new Set([...moved, ...(idle ? [idle] : [])])) {
      await this.#checkShown(source, changes).catch((error: unknown) => {
        source.problem = problemOf(error);
      });
    }
    if (idle && idle.start < idle.end && !moved.includes(idle)) moved.push(idle);
    await this.#readNew(
      moved.filter(({ problem }) => problem === undefined),
      changes,
    );
    this.show(changes.rows);
    return { ...changes, partitions: all.length, problems: problemsIn(all) };
  }

  /** Finds new and deleted partitions, and new leaders. */
  async #refresh(changes: LiveChanges): Promise<void> {
    const { client } = this.reader;
    const before = this.#sources;
    const { sources, listed } = await sourcesOf(client, this.selection);
    this.#sources = new Map();
    await eachInTurns(client.platform.clock, sources, (source) => {
      const known = before.get(source.name);
      const isSame = known?.topicId === source.topicId;
      if (isSame) {
        known.leader = source.leader;
        before.delete(source.name);
      }
      this.#sources.set(source.name, isSame ? known : source);
    });
    await eachInTurns(client.platform.clock, before.values(), (one) => this.#remove(one, changes));
    this.#sweepAtRound = this.#rounds + Math.floor(listed / PARTITIONS_PER_ROUND);
  }

  #remove(source: Source, changes: LiveChanges): void {
    if (source.start > 0) changes.gone.push(source.name);
    source.start = 0;
    this.#shown.delete(source.name);
  }

  /** Finds rows that are no longer in the log, and transactions that have ended. */
  async #checkShown(source: Source, changes: LiveChanges): Promise<void> {
    const shown = this.#shown.get(source.name);
    if (shown === undefined) return;
    const { offset } = shown.newest;
    const batches = await fetchBatches(this.reader.client, source, offset, 1).catch((error) => {
      // Retention has removed the record.
      if (problemOf(error) === 'OFFSET_OUT_OF_RANGE') return undefined;
      throw error;
    });
    if (!batches?.bytes.length || batch.crc(batches.bytes, 0) !== shown.newest.crc) {
      return this.#remove(source, changes);
    }
    // The later batches of a producer cannot end before its earlier ones.
    const waiting = new Set<bigint>();
    for (const [crc, { offset, transaction }] of shown.pending) {
      if (transaction === undefined || waiting.has(transaction.producerId)) continue;
      const outcome = (await readRow(this.reader, source, offset, false))?.transaction?.outcome;
      if (outcome !== undefined && outcome !== transaction.outcome) {
        changes.ended.push({ name: source.name, crc, outcome });
        transaction.outcome = outcome;
      }
      if (isPending(outcome)) waiting.add(transaction.producerId);
      else shown.pending.delete(crc);
    }
  }

  async #readNew(sources: readonly Source[], changes: LiveChanges): Promise<void> {
    await lookUp(this.reader.client, sources, EARLIEST, (source, start) => {
      source.start = Math.min(Math.max(source.start, start), source.end);
    });
    const scanners = sources.map(
      (source) => new PartitionScanner(source, 'older', source.end, source.start),
    );
    let bytes = 0;
    for await (const step of merge(this.reader, scanners.slice(-PAGE_ROWS), 'older')) {
      if (typeof step !== 'number') changes.rows.push(step);
      else bytes += step;
      if (bytes > ROUND_BYTES) break;
    }
    changes.undecoded = undecodedIn(scanners);
    // Show what was read, even if the round could not wait for the other partitions.
    for (const scanner of scanners) {
      while (changes.rows.length < PAGE_ROWS) {
        const row = scanner.take();
        if (row === undefined) break;
        changes.rows.push(row);
      }
      // A partition that failed before its first row is read again in a later round.
      if (scanner.source.problem !== undefined && scanner.boundary === scanner.origin) continue;
      changes.skipped += scanner.offsetsLeft;
      scanner.source.start = scanner.source.end;
    }
  }
}

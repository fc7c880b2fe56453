/** Reads every batch of one log, and checks its offsets and leader epochs. */
import { join } from 'node:path';
import { METADATA_TOPIC, type Offset } from '../../base/ids';
import {
  parseSegmentFile,
  SEGMENT_SUFFIXES,
  type SegmentSuffix,
  segmentPath,
} from '../../storage/files/names';
import { decodeEpochs, EPOCH_FILE, LeaderEpochCache } from '../../storage/log/leader-epochs';
import * as header from '../../storage/segment/batch-header';
import { disk, readBatches } from './files';
import type { Findings } from './findings';
import { type DecodedRecord, decodeBatch } from './records';
import { IndexCheck } from './verify-indexes';
import { ProducerCheck } from './verify-producers';

interface LogToVerify {
  readonly path: string;
  readonly topic: string;
  /** The recovery point; Infinity after a clean shutdown. Past it, indexes and epochs can lag. */
  readonly recoveryPoint: Offset;
  readonly startOffset: Offset;
  /** A compacted log can have gaps in its offsets. */
  readonly mayBeCompacted: boolean;
  readonly onRecord: (record: DecodedRecord) => void;
}

/** Returns the end offset, or undefined if the end of the log is corrupt. */
export function verifyLog(findings: Findings, log: LogToVerify): Offset | undefined {
  findings.checked.logs++;
  return findings.read(log.path, () => new LogCheck(findings, log).run());
}

class LogCheck {
  readonly #files;
  readonly #producers: ProducerCheck;
  readonly #epochFile: string;
  /** Undefined once the file is known to be wrong. */
  #epochs: LeaderEpochCache | undefined;
  /** Undefined before the first segment and after corruption. */
  #nextOffset: Offset | undefined;
  #leaderEpoch = -1;
  #mayHaveGaps: boolean;

  constructor(
    private readonly findings: Findings,
    private readonly log: LogToVerify,
  ) {
    this.#files = disk.list(log.path).flatMap(({ name }) => parseSegmentFile(name) ?? []);
    this.#producers = new ProducerCheck(findings, log.path, this.#offsetsOf('.snapshot'));
    this.#mayHaveGaps = log.mayBeCompacted;
    this.#epochFile = join(log.path, EPOCH_FILE);
    this.#epochs = findings.read(this.#epochFile, (file) => {
      const bytes = disk.exists(file) ? disk.readFile(file) : undefined;
      const entries = bytes?.length ? decodeEpochs(bytes) : [];
      const epochs = new LeaderEpochCache(entries);
      if (epochs.entries.length === entries.length) return epochs;
      findings.add(file, 'epochs and offsets do not increase from line to line');
      return undefined;
    });
  }

  run(): Offset | undefined {
    const { findings, log } = this;
    const isClean = log.recoveryPoint === Number.POSITIVE_INFINITY;
    const bases = this.#offsetsOf('.log');
    // The next startup finishes a compaction that was interrupted. Until then, files do not match.
    const isSwapping = this.#files.some(({ state }) => state === '.swap');
    // Each startup recovers the metadata log, and Kafka can leave its last indexes incomplete.
    const isClosed = isClean && log.topic !== METADATA_TOPIC;
    for (const [at, baseOffset] of bases.entries()) {
      const isFlushed = (bases[at + 1] ?? Number.POSITIVE_INFINITY) < log.recoveryPoint;
      const indexes = isSwapping
        ? undefined
        : new IndexCheck(findings, log.path, baseOffset, isClosed || isFlushed);
      this.#checkSegment(baseOffset, indexes);
    }
    const endOffset = bases.length === 0 ? 0 : this.#nextOffset;
    this.#producers.finish(endOffset);
    if (!isClean) return endOffset;
    const indexed = SEGMENT_SUFFIXES.flatMap((suffix) => this.#offsetsOf(suffix));
    for (const offset of new Set(indexed)) {
      const file = segmentPath(log.path, offset, '.log');
      if (!disk.exists(file)) findings.add(file, 'the file is missing, but its index exists');
    }
    const last = this.#epochs?.entries.at(-1);
    if (last !== undefined && endOffset !== undefined && last.startOffset > endOffset) {
      findings.add(
        this.#epochFile,
        `epoch ${last.epoch} starts after the end of the log, ${endOffset}`,
      );
    }
    return endOffset;
  }

  #offsetsOf(wanted: SegmentSuffix): Offset[] {
    return this.#files.flatMap(({ offset, suffix, state }) =>
      suffix === wanted && state === '' ? [offset] : [],
    );
  }

  #checkSegment(baseOffset: Offset, indexes: IndexCheck | undefined): void {
    const { findings, log } = this;
    const file = segmentPath(log.path, baseOffset, '.log');
    const problemsBefore = findings.problems.length;
    findings.checked.segments++;
    this.#continueAt(baseOffset, (problem) => findings.add(file, `the segment ${problem}`));
    const isReadable = findings.read(file, () => {
      for (const { position, bytes } of readBatches(file)) {
        this.#checkBatch(file, position, bytes, indexes);
      }
      return true;
    });
    if (isReadable === undefined) this.#skipCorruption();
    // If the segment is corrupt, mismatches with its indexes are expected.
    if (findings.problems.slice(problemsBefore).every((found) => found.file !== file))
      indexes?.finish();
  }

  #checkBatch(
    file: string,
    position: number,
    bytes: Buffer,
    indexes: IndexCheck | undefined,
  ): void {
    const { findings, log } = this;
    const baseOffset = header.baseOffset(bytes, 0);
    const report = (text: string): void =>
      findings.add(file, `the batch at position ${position} (offset ${baseOffset}) ${text}`);
    const { records, problem } = decodeBatch(bytes, log.topic);
    findings.checked.batches++;
    findings.checked.records += records.length;
    if (problem !== undefined) {
      report(problem);
      this.#skipCorruption();
      return;
    }
    // In the formats 0 and 1, a batch has only its last offset.
    const isLegacy = header.recordCount(bytes, 0) < 0;
    if (!isLegacy) this.#continueAt(baseOffset, report);
    this.#nextOffset = header.lastOffset(bytes, 0) + 1;
    // Compaction removes records without a key, so it has not reached this offset.
    if (!header.isControl(bytes, 0) && records.some(({ key }) => key === null))
      this.#mayHaveGaps = false;
    records.forEach(log.onRecord);
    this.#checkEpoch(bytes, report);
    const abort = this.#producers.add(bytes, report);
    indexes?.add(position, bytes, abort);
  }

  #continueAt(offset: Offset, report: (problem: string) => void): void {
    const expected = this.#nextOffset ?? offset;
    this.#nextOffset = offset;
    if (offset === expected) return;
    this.#producers.reset();
    if (offset < expected) report(`is out of order: the next offset is ${expected}`);
    else if (!this.#mayHaveGaps)
      report(`follows a gap: the offsets ${expected} to ${offset - 1} are missing`);
  }

  #skipCorruption(): void {
    this.#nextOffset = undefined;
    this.#producers.reset();
  }

  #checkEpoch(bytes: Buffer, report: (problem: string) => void): void {
    const epoch = header.leaderEpoch(bytes, 0);
    const offset = header.lastOffset(bytes, 0);
    if (epoch < this.#leaderEpoch) report(`has leader epoch ${epoch} after ${this.#leaderEpoch}`);
    this.#leaderEpoch = epoch;
    const { startOffset, recoveryPoint, topic } = this.log;
    if (this.#epochs === undefined || epoch < 0 || offset < startOffset || offset >= recoveryPoint)
      return;
    const saved = this.#epochs.epochForOffset(offset);
    // The file begins at the start offset, which is not always in a checkpoint.
    const isStartKnown = recoveryPoint === Number.POSITIVE_INFINITY && topic !== METADATA_TOPIC;
    if (saved === epoch || (saved === undefined && !isStartKnown)) return;
    this.findings.add(
      this.#epochFile,
      `offset ${offset} has leader epoch ${epoch} in the log, but ${saved ?? 'none'} here`,
    );
    this.#epochs = undefined;
  }
}

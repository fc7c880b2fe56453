/** Reads every batch of one log, and checks its offsets and leader epochs. */
import { join } from 'node:path';
import { METADATA_TOPIC, type Offset } from '../../base/ids';
import { NO_LEADER_EPOCH } from '../../protocol/records/batch';
import {
  parseSegmentFile,
  SEGMENT_SUFFIXES,
  type SegmentFileName,
  type SegmentSuffix,
  segmentPath,
} from '../../storage/files/names';
import { decodeEpochs, EPOCH_FILE, LeaderEpochCache } from '../../storage/log/leader-epochs';
import * as header from '../../storage/segment/batch-header';
import { disk, readBatches, type StoredBatch } from './files';
import type { Findings } from './findings';
import { type DecodedRecord, decodeBatch, isLegacyBatch } from './records';
import { IndexCheck } from './verify-indexes';
import { ProducerCheck } from './verify-producers';

interface LogToVerify {
  readonly path: string;
  readonly topic: string;
  readonly hadCleanShutdown: boolean;
  /** Past this offset, indexes and epochs can lag. It is infinite after a clean shutdown. */
  readonly recoveryPoint: Offset;
  readonly startOffset: Offset;
  /** A compacted log can have gaps in its offsets. */
  readonly mayBeCompacted: boolean;
  readonly onRecord: (record: DecodedRecord) => void;
}

/** Adds a log's problems to `findings`. Returns its end offset, unless the end is unreadable. */
export function verifyLog(findings: Findings, log: LogToVerify): Offset | undefined {
  findings.countChecked('logs');
  return findings.readOrReport(log.path, () => new LogCheck(findings, log).run());
}

class LogCheck {
  readonly #files: readonly SegmentFileName[];
  readonly #producerCheck: ProducerCheck;
  readonly #epochFile: string;
  /** The contents of the epoch file. Undefined once that file is known to be wrong. */
  #epochs: LeaderEpochCache | undefined;
  /** Where the next batch should begin. Undefined before the first segment and after corruption. */
  #nextOffset: Offset | undefined;
  #previousEpoch = NO_LEADER_EPOCH;
  /** True while the check is in the part of the log that compaction can have reached. */
  #mayHaveGaps: boolean;

  constructor(
    private readonly findings: Findings,
    private readonly log: LogToVerify,
  ) {
    this.#files = disk
      .list(log.path)
      .map(({ name }) => parseSegmentFile(name))
      .filter((file) => file !== undefined);
    this.#producerCheck = new ProducerCheck(findings, log.path, this.#listBaseOffsets('.snapshot'));
    this.#mayHaveGaps = log.mayBeCompacted;
    this.#epochFile = join(log.path, EPOCH_FILE);
    this.#epochs = findings.readOrReport(this.#epochFile, (file) => this.#readEpochs(file));
  }

  run(): Offset | undefined {
    const baseOffsets = this.#listBaseOffsets('.log');
    // The next startup finishes a compaction that was interrupted. Until then, files do not match.
    const isSwapping = this.#files.some(({ state }) => state === '.swap');
    for (const [index, baseOffset] of baseOffsets.entries()) {
      const indexCheck = isSwapping
        ? undefined
        : this.#createIndexCheck(baseOffset, baseOffsets[index + 1]);
      this.#checkSegment(baseOffset, indexCheck);
    }

    const endOffset = baseOffsets.length === 0 ? 0 : this.#nextOffset;
    this.#producerCheck.finish(endOffset);
    if (this.log.hadCleanShutdown) {
      this.#checkIndexesHaveSegments();
      if (endOffset !== undefined) this.#checkLastEpoch(endOffset);
    }
    return endOffset;
  }

  /** Each startup recovers the metadata log, and Kafka can leave its last indexes incomplete. */
  #needsRecovery(): boolean {
    return !this.log.hadCleanShutdown || this.log.topic === METADATA_TOPIC;
  }

  #readEpochs(file: string): LeaderEpochCache | undefined {
    const bytes = disk.exists(file) ? disk.readFile(file) : Buffer.alloc(0);
    const entries = bytes.length > 0 ? decodeEpochs(bytes) : [];
    // The cache drops the entries that are out of order.
    const epochs = new LeaderEpochCache(entries);
    if (epochs.entries.length === entries.length) return epochs;
    this.findings.add(file, 'epochs and offsets do not increase from line to line');
    return undefined;
  }

  #createIndexCheck(baseOffset: Offset, nextBaseOffset: Offset | undefined): IndexCheck {
    // If the next segment begins exactly at the recovery point, missing entries are tolerated.
    const isFlushed = nextBaseOffset !== undefined && nextBaseOffset < this.log.recoveryPoint;
    const hasCompleteIndexes = isFlushed || !this.#needsRecovery();
    return new IndexCheck(this.findings, {
      partitionDir: this.log.path,
      baseOffset,
      hasCompleteIndexes,
    });
  }

  #checkIndexesHaveSegments(): void {
    const baseOffsets = SEGMENT_SUFFIXES.flatMap((suffix) => this.#listBaseOffsets(suffix));
    for (const baseOffset of new Set(baseOffsets)) {
      const file = segmentPath(this.log.path, baseOffset, '.log');
      if (!disk.exists(file)) this.findings.add(file, 'the file is missing, but its index exists');
    }
  }

  #checkLastEpoch(endOffset: Offset): void {
    const entry = this.#epochs?.entries.at(-1);
    if (entry === undefined || entry.startOffset <= endOffset) return;
    this.findings.add(
      this.#epochFile,
      `epoch ${entry.epoch} starts after the end of the log, ${endOffset}`,
    );
  }

  /** Lists in ascending order, without the files that have a suffix such as `.deleted`. */
  #listBaseOffsets(suffix: SegmentSuffix): Offset[] {
    return this.#files
      .filter((file) => file.suffix === suffix && file.state === '')
      .map((file) => file.offset)
      .sort((left, right) => left - right);
  }

  #checkSegment(baseOffset: Offset, indexCheck: IndexCheck | undefined): void {
    const { findings, log } = this;
    const file = segmentPath(log.path, baseOffset, '.log');
    findings.countChecked('segments');
    this.#advanceToOffset(baseOffset, (problem) => findings.add(file, `the segment ${problem}`));
    const isReadable = findings.readOrReport(file, () => {
      for (const batch of readBatches(file)) {
        this.#checkBatch(file, batch, indexCheck);
      }
      return true;
    });
    if (!isReadable) this.#skipCorruption();
    // If the segment is corrupt, mismatches with its indexes are expected.
    if (!findings.hasProblem(file)) indexCheck?.finish();
  }

  #checkBatch(
    file: string,
    { position, bytes }: StoredBatch,
    indexCheck: IndexCheck | undefined,
  ): void {
    const { findings, log } = this;
    const baseOffset = header.baseOffset(bytes, 0);
    const report = (text: string): void =>
      findings.add(file, `the batch at position ${position} (offset ${baseOffset}) ${text}`);
    const { records, problem } = decodeBatch(bytes, log.topic);
    findings.countChecked('batches');
    findings.countChecked('records', records.length);
    if (problem !== undefined) {
      report(problem);
      this.#skipCorruption();
      return;
    }

    // In the formats 0 and 1, a batch has only its last offset.
    if (!isLegacyBatch(bytes)) this.#advanceToOffset(baseOffset, report);
    this.#nextOffset = header.lastOffset(bytes, 0) + 1;
    // Compaction removes records without a key, so it has not come this far and left no gaps.
    if (!header.isControl(bytes, 0) && records.some(({ key }) => key === null)) {
      this.#mayHaveGaps = false;
    }

    records.forEach(log.onRecord);
    this.#checkEpoch(bytes, report);
    const abort = this.#producerCheck.checkBatch(bytes, report);
    indexCheck?.checkBatch({ position, bytes }, abort);
  }

  /** Continues at `offset`, and reports an overlap or an unexpected gap before it. */
  #advanceToOffset(offset: Offset, report: (problem: string) => void): void {
    const expectedOffset = this.#nextOffset ?? offset;
    this.#nextOffset = offset;
    if (offset === expectedOffset) return;
    this.#producerCheck.reset();
    if (offset < expectedOffset) {
      report(`is out of order: the next offset is ${expectedOffset}`);
    } else if (!this.#mayHaveGaps) {
      report(`follows a gap: the offsets ${expectedOffset} to ${offset - 1} are missing`);
    }
  }

  #skipCorruption(): void {
    this.#nextOffset = undefined;
    this.#producerCheck.reset();
  }

  #checkEpoch(bytes: Buffer, report: (problem: string) => void): void {
    const epoch = header.leaderEpoch(bytes, 0);
    const offset = header.lastOffset(bytes, 0);
    if (epoch < this.#previousEpoch) {
      report(`has leader epoch ${epoch} after ${this.#previousEpoch}`);
    }
    this.#previousEpoch = epoch;

    const shouldBeInEpochFile = offset >= this.log.startOffset && offset < this.log.recoveryPoint;
    if (this.#epochs === undefined || epoch < 0 || !shouldBeInEpochFile) return;
    const savedEpoch = this.#epochs.epochForOffset(offset);
    if (savedEpoch === epoch) return;
    // The file begins at the log start offset, whose checkpoint can lag until recovery.
    if (savedEpoch === undefined && this.#needsRecovery()) return;
    this.findings.add(
      this.#epochFile,
      `offset ${offset} has leader epoch ${epoch} in the log, but ${savedEpoch ?? 'none'} here`,
    );
    this.#epochs = undefined;
  }
}

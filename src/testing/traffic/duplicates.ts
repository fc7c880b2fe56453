/**
 * The fault `duplicate`, which appends each record twice, as if its sender had written it again.
 * Unlike other faults, it intercepts the append and not the request, so it also hits `produce()`.
 */
import { isSystemTopic, type Offset } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { buildBatch } from '../../protocol/records/builder';
import { readAllRecords } from '../../protocol/records/record';
import type { AppendOutcome, Partition } from '../../replication/partition/partition';
import { ProducerAppendInfo } from '../../storage/producers/append-info';
import type { MessagePosition } from '../helpers/types';
import type { BrokerOptions } from '../options/types';
import type { Faults } from './faults';

/** `duplicateRecords` supports no other number. */
const COPIES_PER_RECORD = 2;

export interface DuplicateOptions extends Pick<BrokerOptions, 'duplicate'> {
  /** Reports how many records of a batch were duplicated, so that a command can count them. */
  readonly onDuplicated?: ((topic: string, recordCount: number) => void) | undefined;
}

/** Appends the batches of topics that an injected fault or the option `duplicate` names. */
export class Duplicates {
  constructor(
    private readonly faults: Faults,
    private readonly options: DuplicateOptions,
    private readonly getWallMs: () => number,
  ) {}

  appliesTo(topic: string): boolean {
    if (isSystemTopic(topic)) return false;
    return this.faults.isDuplicating(topic) || this.options.duplicate?.includes(topic) === true;
  }

  /**
   * Returns how often each record of a batch is written. The batch may still be invalid. Batches of
   * transactions are written once, because the half without a producer id could not be aborted.
   */
  countCopies(topic: string, bytes: Buffer): number {
    const isTransactional = bytes.length >= batch.BATCH_OVERHEAD && batch.isTransactional(bytes, 0);
    return this.appliesTo(topic) && !isTransactional ? COPIES_PER_RECORD : 1;
  }

  /** Appends each record twice. Returns undefined if the caller must append the batch as usual. */
  append(partition: Partition, bytes: Buffer, isAllAcks: boolean): AppendOutcome | undefined {
    const { topic } = partition;
    if (this.countCopies(topic, bytes) === 1) return undefined;
    // The usual append must recognize a retry, and reject an invalid or oversized batch.
    if (!isNextInSequence(partition, bytes)) return undefined;
    if (bytes.length > partition.settings.log.segmentBytes) return undefined;

    // A single append writes all or nothing. It may exceed `segment.bytes`, because the fault must
    // not reject a batch that the log would accept without it.
    const copies = duplicateRecords(bytes);
    const outcome = partition.appendAsLeader(copies, isAllAcks, { maxBytes: copies.length });
    if (outcome.kind === 'rejected') return outcome;

    const recordCount = batch.recordCount(bytes, 0);
    this.faults.onDuplicated(topic, recordCount, this.getWallMs());
    this.options.onDuplicated?.(topic, recordCount);
    return outcome;
  }
}

/**
 * Corrects the positions that a producer reports, so that each points to the first copy of its
 * record. A producer assumes that the offsets of a batch are consecutive.
 */
export function toFirstCopyPositions(positions: readonly MessagePosition[]): MessagePosition[] {
  const nextOffsetByPartition = new Map<number, Offset>();
  return positions.map(({ partition, offset: assumedOffset }) => {
    const offset = Math.max(assumedOffset, nextOffsetByPartition.get(partition) ?? 0);
    nextOffsetByPartition.set(partition, offset + COPIES_PER_RECORD);
    return { partition, offset };
  });
}

/** Returns false for the retry of an idempotent producer, and for a batch that the log rejects. */
function isNextInSequence({ log }: Partition, bytes: Buffer): boolean {
  if (log === undefined || !batch.hasProducerId(bytes, 0)) return true;
  const conflict = new ProducerAppendInfo(log.producers, 'client').add(bytes, 0, log.endOffset);
  return conflict === undefined;
}

/**
 * Turns the batch `abc` into `aab` and `bcc`. Only `bcc` has the producer's id, so the log
 * has exactly the sequence numbers that the producer has sent. If `aab` had the id, a new
 * leader with only that half would ignore the producer's retry, and `c` would be lost.
 */
function duplicateRecords(bytes: Buffer): Buffer {
  const records = readAllRecords(bytes).flatMap(({ exactTimestamp, key, value, headers }) => {
    const record = { timestamp: exactTimestamp, key, value, headers };
    return [record, record];
  });

  const compression = batch.compression(bytes, 0) ?? 'none';
  const isLogAppendTime = batch.timestampType(bytes, 0) === 'LogAppendTime';
  const options = isLogAppendTime
    ? { compression, logAppendTimeMs: batch.maxTimestamp(bytes, 0) }
    : { compression };

  const half = records.length / 2;
  return Buffer.concat([
    buildBatch(records.slice(0, half), options),
    buildBatch(records.slice(half), { ...options, ...readProducer(bytes) }),
  ]);
}

function readProducer(bytes: Buffer) {
  if (!batch.hasProducerId(bytes, 0)) return undefined;
  return {
    producerId: batch.exactProducerId(bytes, 0),
    producerEpoch: batch.producerEpoch(bytes, 0),
    baseSequence: batch.baseSequence(bytes, 0),
  };
}

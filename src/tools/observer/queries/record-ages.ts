/**
 * Handles the query `recordAges`: how long the next records after some offsets have waited. This
 * turns a group's lag into a time. It reads only batch headers, never records.
 */
import type { Offset } from '../../../base/ids';
import { eachInTurns } from '../../../base/steps';
import { systemErrorCode } from '../../../base/system-error';
import type { Clock } from '../../../platform/platform';
import { ApiError, Errors } from '../../../protocol/errors';
import { BATCH_OVERHEAD, NO_LEADER_EPOCH } from '../../../protocol/records/batch';
import type { Partition } from '../../../replication/partition/partition';
import { isControl, lastOffset, maxTimestamp } from '../../../storage/segment/batch-header';
import { type LogPosition, MAX_AGE_POSITIONS } from '../reports/inspection';
import type { QueryHandler } from './query';

/** After this many transaction markers in a row, the age stays unknown. */
const MAX_SKIPPED_MARKERS = 32;

/** Reports an age for each position: 0 if no record follows it, and null if it is unknown. */
export const reportRecordAges: QueryHandler<'recordAges'> = async ({ positions }, context) => {
  const isBoundedList = Array.isArray(positions) && positions.length <= MAX_AGE_POSITIONS;
  if (!isBoundedList || !positions.every(isLogPosition)) {
    const message = `The query needs at most ${MAX_AGE_POSITIONS} "positions".`;
    throw new ApiError(Errors.INVALID_REQUEST, message);
  }

  const { clock, replicas } = context.services;
  const agesMs = await eachInTurns(clock, positions, ({ topic, partition, offset }) => {
    if (!context.session.isAllowed('describe', { type: 'topic', name: topic })) return null;
    const replica = replicas.get(topic, partition);
    return replica === undefined ? null : measureNextBatchAgeMs(replica, offset, clock);
  });
  return { agesMs };
};

function isLogPosition(value: unknown): value is LogPosition {
  if (typeof value !== 'object' || value === null) return false;
  const { topic, partition, offset }: Partial<Record<keyof LogPosition, unknown>> = value;
  return typeof topic === 'string' && [partition, offset].every(Number.isSafeInteger);
}

/** Skips transaction markers: many clients never commit the offset after the last one. */
function measureNextBatchAgeMs(
  partition: Partition,
  startOffset: Offset,
  clock: Clock,
): number | null {
  let offset = Math.max(startOffset, partition.startOffset);
  for (let count = 0; count < MAX_SKIPPED_MARKERS; count++) {
    const header = readBatchHeader(partition, offset);
    if (header === 'end') return 0;
    if (header === 'unavailable') return null;
    if (!isControl(header, 0)) return computeAgeMs(partition, header, clock);
    offset = lastOffset(header, 0) + 1;
  }
  return null;
}

/** Returns null for a batch without a timestamp. */
function computeAgeMs(partition: Partition, header: Buffer, clock: Clock): number | null {
  const timestamp = maxTimestamp(header, 0);
  if (timestamp < 0) return null;

  // A test can advance the broker's clock, but producers still stamp records with the real time.
  const logId = { topicId: partition.topicId, partition: partition.index };
  const brokerTimeMs = clock.shift?.toBrokerTime(logId, lastOffset(header, 0), timestamp);
  return Math.max(0, clock.wallMs() - (brokerTimeMs ?? timestamp));
}

/**
 * Reads the header of the batch at `offset`. Returns `end` at the high watermark, and `unavailable`
 * if this broker does not lead the partition or cannot read it.
 */
function readBatchHeader(partition: Partition, offset: Offset): Buffer | 'end' | 'unavailable' {
  const { errorCode, slice } = partition.read({
    fetchOffset: BigInt(offset),
    leaderEpoch: NO_LEADER_EPOCH,
    lastFetchedEpoch: NO_LEADER_EPOCH,
    isLeaderRequired: true,
    // The smallest limit selects exactly one batch.
    maxBytes: 1,
    isAtLeastOneBatch: true,
    upTo: 'high-watermark',
  });
  if (errorCode !== Errors.NONE) return 'unavailable';
  if (slice === undefined) return 'end';

  try {
    const header = Buffer.alloc(BATCH_OVERHEAD);
    slice.file.read(header, 0, Math.min(header.length, slice.length), slice.position);
    return header;
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    // An I/O error in one partition must not fail the ages of the others.
    return 'unavailable';
  } finally {
    slice.release();
  }
}

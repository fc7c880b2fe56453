/** The query `recordAges`: how long the next records after some offsets have waited. */
import type { Offset } from '../../../base/ids';
import { eachInTurns } from '../../../base/steps';
import { systemErrorCode } from '../../../base/system-error';
import type { Clock } from '../../../platform/platform';
import { ApiError, Errors } from '../../../protocol/errors';
import { BATCH_OVERHEAD } from '../../../protocol/records/batch';
import type { Partition } from '../../../replication/partition/partition';
import { isControl, lastOffset, maxTimestamp } from '../../../storage/segment/batch-header';
import { MAX_AGE_POSITIONS, type Query } from '../reports/inspection';
import type { QueryHandler } from './query';

type Position = Query<'recordAges'>['positions'][number];

/** After this many markers in a row, the age stays unknown. */
const MAX_BATCHES = 32;

export const recordAges: QueryHandler<'recordAges'> = async ({ positions }, context) => {
  const isList = Array.isArray(positions) && positions.length <= MAX_AGE_POSITIONS;
  if (!isList || !positions.every(isPosition)) {
    const message = `The query needs at most ${MAX_AGE_POSITIONS} "positions".`;
    throw new ApiError(Errors.INVALID_REQUEST, message);
  }
  const { clock, replicas } = context.services;
  const agesMs = await eachInTurns(clock, positions, ({ topic, partition, offset }) => {
    if (!context.session.isAllowed('describe', { type: 'topic', name: topic })) return null;
    const found = replicas.get(topic, partition);
    return found === undefined ? null : ageOfNextBatch(found, offset, clock);
  });
  return { agesMs };
};

function isPosition(value: unknown): value is Position {
  const { topic, partition, offset } = (value ?? {}) as Partial<Position>;
  return typeof topic === 'string' && [partition, offset].every(Number.isSafeInteger);
}

/** Skips transaction markers: many clients never commit the offset after the last one. */
function ageOfNextBatch(partition: Partition, from: Offset, clock: Clock): number | null {
  let offset = Math.max(from, partition.startOffset);
  for (let count = 0; count < MAX_BATCHES; count++) {
    const header = headerAt(partition, offset);
    if (header === 'end') return 0;
    if (header === undefined) return null;
    if (!isControl(header, 0)) {
      const timestamp = maxTimestamp(header, 0);
      if (timestamp < 0) return null;
      const log = { topicId: partition.topicId, partition: partition.index };
      const writtenAtMs = clock.shift?.brokerTimeOf(log, lastOffset(header, 0), timestamp);
      return Math.max(0, clock.wallMs() - (writtenAtMs ?? timestamp));
    }
    offset = lastOffset(header, 0) + 1;
  }
  return null;
}

/** Undefined if this broker does not lead the partition, or cannot read it. */
function headerAt(partition: Partition, offset: Offset): Buffer | 'end' | undefined {
  const { errorCode, slice } = partition.read({
    fetchOffset: BigInt(offset),
    leaderEpoch: -1,
    lastFetchedEpoch: -1,
    isLeaderRequired: true,
    maxBytes: 1,
    isAtLeastOneBatch: true,
    upTo: 'high-watermark',
  });
  if (errorCode !== Errors.NONE) return undefined;
  if (slice === undefined) return 'end';
  try {
    const header = Buffer.alloc(BATCH_OVERHEAD);
    slice.file.read(header, 0, Math.min(header.length, slice.length), slice.position);
    return header;
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return undefined;
  } finally {
    slice.release();
  }
}

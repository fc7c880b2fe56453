/** Finds the record batches in a buffer that contains several. */
import { BATCH_OVERHEAD, HEADER_UP_TO_MAGIC, LOG_OVERHEAD, magic, sizeInBytes } from './batch';

/** Result of `batchSizeAt`: the buffer ends before the batch does. */
export const TORN = 0;
/** Result of `batchSizeAt`: there is no valid batch at this position. */
export const CORRUPT = -1;

/** The smallest batch of magic 0 after its length field: CRC, magic, attributes and two sizes. */
const MIN_LENGTH = 14;

/**
 * The size of the batch at `position`, TORN if it extends beyond `end`, or CORRUPT if the magic or
 * the length is invalid. Does not check anything else.
 */
export function batchSizeAt(buffer: Uint8Array, position: number, end: number): number {
  const remaining = end - position;
  if (remaining < LOG_OVERHEAD) return TORN;
  const size = sizeInBytes(buffer, position);
  if (size < LOG_OVERHEAD + MIN_LENGTH) return CORRUPT;
  if (remaining < HEADER_UP_TO_MAGIC) return TORN;
  const version = magic(buffer, position);
  if (version < 0 || version > 2) return CORRUPT;
  if (version === 2 && size < BATCH_OVERHEAD) return CORRUPT;
  return remaining < size ? TORN : size;
}

export interface BatchesWalk {
  /** The end of the last complete batch. */
  readonly end: number;
  readonly batchCount: number;
  /** What follows `end`: nothing, an incomplete batch, or invalid bytes. */
  readonly rest: 'none' | 'torn' | 'corrupt';
}

/** Passes the position and size of each complete batch in [start, end) to `visit`. Never throws. */
export function walkBatches(
  buffer: Uint8Array,
  start: number,
  end: number,
  visit: (position: number, size: number) => void,
): BatchesWalk {
  let position = start;
  let batchCount = 0;
  while (position < end) {
    const size = batchSizeAt(buffer, position, end);
    if (size === TORN) return { end: position, batchCount, rest: 'torn' };
    if (size === CORRUPT) return { end: position, batchCount, rest: 'corrupt' };
    visit(position, size);
    batchCount++;
    position += size;
  }
  return { end: position, batchCount, rest: 'none' };
}

/** The positions of the batches in [start, end), up to the first incomplete or invalid one. */
export function batchPositions(buffer: Uint8Array, start = 0, end = buffer.length): number[] {
  const positions: number[] = [];
  walkBatches(buffer, start, end, (position) => positions.push(position));
  return positions;
}

/** Applies DeleteRecords to the log of a leader or a follower. */
import type { Offset } from '../../base/ids';
import { wallMs } from '../../base/times';
import type { Log } from './log';

/**
 * Moves the start offset to `offset`. On disk, the segments below it stay until the next retention
 * check, as in Kafka. In memory, they are deleted now, because producers may need the room.
 */
export function deleteRecordsBelow(log: Log, offset: Offset): void {
  log.increaseStartOffset(offset);
  if (!log.segments.isInMemory) return;
  // The active segment is never deleted, and the memory may be full long before it rolls.
  if (offset > log.segments.active.baseOffset) log.roll();
  // Without `isDeleting`, only the start offset counts, and the time does not matter.
  log.deleteOldSegments(wallMs(0), { ...log.settings, isDeleting: false });
}

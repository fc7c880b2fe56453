/** Copies the log of a partition into memory, and from there into a new log. */
import type { Offset } from '../../base/ids';
import { type WallMs, wallMs } from '../../base/times';
import { offsetRecord } from '../../group/offset-record';
import { GROUP_RECORDS } from '../../group/records';
import type { GroupState } from '../../group/state';
import { recordCodec } from '../../machine/record-codec';
import * as batch from '../../protocol/records/batch';
import { buildBatch } from '../../protocol/records/builder';
import { buildTransactionMarker } from '../../protocol/records/control';
import { appendFetched } from '../../replication/partition/follower-role';
import type { Log } from '../../storage/log/log';

/**
 * Saved batches get producer ids that no client has. Otherwise a restored log would expect the
 * sequence number that a producer had at the time of the snapshot.
 */
const PRODUCER_ID_SHIFT = 2 ** 32;

export interface SavedLog {
  readonly startOffset: Offset;
  /** Without it, the cleaner would take all tombstones for new, and keep them longer. */
  readonly firstDirtyOffset?: Offset | undefined;
  /** The batches of each segment. The last segment may be empty. */
  readonly segments: readonly Buffer[];
}

/** The copy ends with an abort marker for each open transaction. */
export function saveRecords(log: Log, nowMs: WallMs): SavedLog {
  const { startOffset, endOffset } = log;
  const segments: Buffer[] = [];
  for (let offset = startOffset; offset < endOffset; ) {
    // One read returns at most one segment.
    const read = log.readBytes(offset, { maxBytes: log.sizeInBytes });
    if (read === undefined || read.bytes.length === 0) break;
    segments.push(read.bytes);
    offset = read.nextOffset;
  }
  const markers = log
    .activeProducers()
    .filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
    .map((producer) => buildTransactionMarker({ ...producer, type: 'abort', timestampMs: nowMs }));
  const isRolled = log.positionOf(endOffset).position === 0;
  if (isRolled || markers.length > 0) segments.push(segmentOf(markers, endOffset, log));
  for (const bytes of segments) shiftProducerIds(bytes);
  return { startOffset, firstDirtyOffset: log.segments.firstDirtyOffset, segments };
}

/** For a partition of `__consumer_offsets`: only the committed offsets, without the members. */
export function saveOffsets(log: Log, state: GroupState, timestamp: WallMs): SavedLog {
  const codec = recordCodec(GROUP_RECORDS);
  const batches: Buffer[] = [];
  for (const groupId of state.groupIds()) {
    for (const [topic, partitions] of state.offsets.ofGroup(groupId)) {
      for (const [partition, offset] of partitions) {
        const record = codec.encode(offsetRecord(groupId, topic, partition, offset));
        batches.push(buildBatch([{ timestamp, ...record }], {}));
      }
    }
  }
  return { startOffset: 0, segments: [segmentOf(batches, 0, log)] };
}

/** `log` must be new. */
export function fillLog(log: Log, { startOffset, firstDirtyOffset, segments }: SavedLog): void {
  if (startOffset > 0) log.truncateFullyAndStartAt(startOffset);
  for (const bytes of segments) {
    log.roll();
    appendFetched(log, bytes);
  }
  if (firstDirtyOffset !== undefined) {
    log.segments.firstDirtyOffset = Math.min(firstDirtyOffset, log.segments.active.baseOffset);
  }
  log.setHighWatermark(log.endOffset);
  // The first batch may begin before the start offset.
  log.increaseStartOffset(startOffset);
  log.removeExpiredProducers(wallMs(Number.MAX_SAFE_INTEGER));
}

/** Each batch has one record. */
function segmentOf(batches: readonly Buffer[], baseOffset: Offset, log: Log): Buffer {
  for (const [index, bytes] of batches.entries()) {
    batch.setBaseOffset(bytes, 0, baseOffset + index);
    batch.setLeaderEpoch(bytes, 0, log.latestEpoch ?? 0);
  }
  return Buffer.concat(batches);
}

function shiftProducerIds(bytes: Buffer): void {
  for (let at = 0; at < bytes.length; at += batch.sizeInBytes(bytes, at)) {
    if (batch.magic(bytes, at) < 2 || !batch.hasProducerId(bytes, at)) continue;
    batch.setProducerId(bytes, at, batch.producerId(bytes, at) + PRODUCER_ID_SHIFT);
  }
}

/** Decides whether a log is due for compaction, up to where, and which segments are merged. */
import type { Offset } from '../../base/ids';
import type { WallMs } from '../../base/times';
import { BATCH_OVERHEAD } from '../../protocol/records/batch';
import { SAME_TIME } from '../context';
import type { Log } from '../log/log';
import { TIME_ENTRY_BYTES } from '../segment/indexes';
import type { LogSegment } from '../segment/segment';

/** Kafka's LogToClean. */
export interface CleaningPlan {
  readonly log: Log;
  /** Below this offset, each key has at most one record. */
  readonly firstDirtyOffset: Offset;
  /** The base offset of the first segment that must stay as it is. */
  readonly endOffset: Offset;
  /** The fraction of the bytes below `endOffset` that was never compacted, from 0 to 1. */
  readonly dirtyRatio: number;
}

/** Undefined if the log is not due. With `isForced`, it is due even without dirty records. */
export function planCleaning(
  log: Log,
  now: WallMs,
  brokerTimeOf = SAME_TIME,
  isForced = false,
): CleaningPlan | undefined {
  const { segments, settings } = log;
  const firstDirtyOffset = Math.max(segments.firstDirtyOffset ?? 0, log.startOffset);
  const first = segments.indexOf(firstDirtyOffset);
  // This leaves out the active segment, and records that may still be aborted or truncated.
  const dirty = segments.list.slice(first, segments.indexOf(log.lastStableOffset));
  if (settings.minCompactionLagMs > 0) {
    const young = dirty.findIndex(
      (segment) => ageMs(segment, now, brokerTimeOf) < settings.minCompactionLagMs,
    );
    if (young >= 0) dirty.length = young;
  }
  const dirtyBytes = sizeOf(dirty);
  const endOffset = segments.at(first + dirty.length).baseOffset;
  if (isForced && endOffset >= firstDirtyOffset && endOffset > log.startOffset) {
    return { log, firstDirtyOffset, endOffset, dirtyRatio: 1 };
  }
  if (dirtyBytes === 0) return undefined;
  const clean = segments.list.filter(({ baseOffset }) => baseOffset < firstDirtyOffset);
  const dirtyRatio = dirtyBytes / (dirtyBytes + sizeOf(clean));
  const isOverdue = ({ baseOffset, firstTimestamp }: LogSegment): boolean =>
    firstTimestamp > 0 &&
    now - brokerTimeOf(baseOffset, firstTimestamp) > settings.maxCompactionLagMs;
  if (dirtyRatio <= settings.minCleanableDirtyRatio && !dirty.some(isOverdue)) return undefined;
  return { log, firstDirtyOffset, endOffset, dirtyRatio };
}

/**
 * Divides the segments that start below `endOffset` into groups. Each group becomes one segment, so
 * it must fit into one even if no record is removed.
 */
export function groupSegments({ segments, settings }: Log, endOffset: Offset): LogSegment[][] {
  const indexEntries = settings.segmentIndexBytes / TIME_ENTRY_BYTES;
  const indexableBytes = indexEntries * Math.max(settings.indexIntervalBytes, BATCH_OVERHEAD);
  const maxBytes = Math.min(segments.active.rollBytes(settings), indexableBytes);
  const groups: LogSegment[][] = [];
  let group: LogSegment[] = [];
  let bytes = 0;
  for (let at = 0; segments.at(at).baseOffset < endOffset; at++) {
    const segment = segments.at(at);
    const [first] = group;
    const canIndex = segment.size === 0 || first?.canIndex(segments.at(at + 1).baseOffset - 1);
    if (first === undefined || !canIndex || bytes + segment.size > maxBytes) {
      group = [];
      groups.push(group);
      bytes = 0;
    }
    group.push(segment);
    bytes += segment.size;
  }
  return groups;
}

/** The age of the newest record. */
function ageMs(segment: LogSegment, now: WallMs, brokerTimeOf: typeof SAME_TIME): number {
  const { baseOffset, size, maxTimestamp, modifiedAt } = segment;
  if (size === 0) return Number.POSITIVE_INFINITY;
  return now - (maxTimestamp >= 0 ? brokerTimeOf(baseOffset, maxTimestamp) : (modifiedAt ?? now));
}

const sizeOf = (segments: readonly LogSegment[]): number =>
  segments.reduce((sum, { size }) => sum + size, 0);

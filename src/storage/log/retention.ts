/** Decides which old segments to delete: `retention.ms`, `retention.bytes` and the start offset. */
import type { Offset } from '../../base/ids';
import type { WallMs } from '../../base/times';
import { type RetentionTimeOf, SAME_TIME } from '../context';
import type { LogSettings } from '../settings';

export interface RetentionView {
  /** From oldest to newest. The last one is the active segment. */
  readonly segments: readonly {
    readonly baseOffset: Offset;
    readonly size: number;
    /** -1 if no record has a timestamp. */
    readonly maxTimestamp: number;
    /** Used instead of `maxTimestamp` if that is -1. Undefined: still being appended to. */
    readonly modifiedAt: WallMs | undefined;
  }[];
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  /** Segments with records at or above the high watermark are kept. */
  readonly highWatermark: Offset;
}

/**
 * Returns how many segments to delete, counted from the oldest. If it is all of them, the caller
 * must roll first. An empty active segment is never counted. Without `cleanup.policy=delete` only
 * segments below the start offset are deleted.
 */
export function deletableSegments(
  view: RetentionView,
  settings: LogSettings,
  now: WallMs,
  timeOf: RetentionTimeOf = SAME_TIME,
): number {
  const retentionBytes = settings.isDeleting ? settings.retentionBytes : -1;
  const retentionMs = settings.isDeleting ? settings.retentionMs : -1;
  let excessBytes = retentionBytes < 0 ? -1 : sizeOf(view) - retentionBytes;
  let count = 0;
  for (const [at, segment] of view.segments.entries()) {
    const next = view.segments[at + 1];
    const end = next?.baseOffset ?? view.endOffset;
    if (view.highWatermark < end || (next === undefined && segment.size === 0)) break;
    const isBelowStart = next !== undefined && next.baseOffset <= view.startOffset;
    excessBytes -= segment.size;
    const isTooMuch = excessBytes >= 0;
    // Compaction leaves empty segments. They must not keep the older records after them alive.
    const filled =
      segment.size > 0 ? segment : view.segments.slice(at).find(({ size }) => size > 0);
    const { maxTimestamp, modifiedAt = now } = filled ?? segment;
    const filledEnd =
      view.segments[view.segments.indexOf(filled ?? segment, at) + 1]?.baseOffset ?? view.endOffset;
    const newest = maxTimestamp >= 0 ? timeOf(filledEnd - 1, maxTimestamp, modifiedAt) : modifiedAt;
    const isTooOld = retentionMs >= 0 && now - newest > retentionMs;
    if (!isBelowStart && !isTooMuch && !isTooOld) break;
    count++;
  }
  return count;
}

function sizeOf(view: RetentionView): number {
  let size = 0;
  for (const segment of view.segments) size += segment.size;
  return size;
}

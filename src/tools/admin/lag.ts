/**
 * The formulas for how far a group is behind. The console, the metrics, the commands and the
 * helpers all use them. They send no request: `group-progress.ts` collects what they need.
 */
import type { Offset } from '../../base/ids';
import { sum } from '../../base/sum';

/** A number of records. One that is not exact is an upper bound, never too small. */
export interface Count {
  readonly count: number;
  readonly isExact: boolean;
}

/** A range of offsets. It includes `from` and excludes `to`. */
export interface Range {
  readonly from: Offset;
  readonly to: Offset;
}

/** What a range of a log contains. Transaction markers are in none of these numbers. */
export interface RecordCounts {
  /** The records that were written without a transaction, or in one that has committed. */
  readonly records: number;
  /** The records of transactions that have aborted. */
  readonly aborted: number;
  /** The records of transactions that are still open. */
  readonly open: number;
  /** The number of offsets that were not read. Each may hold a record. */
  readonly unseen: number;
}

/** A group's position in a partition. */
export interface GroupPosition {
  /** Null if the group has not committed. For a share group, its start offset. */
  readonly committed: Offset | bigint | null;
  /** The log start offset. Null if no leader has reported it. */
  readonly start: Offset | null;
  /** The high watermark. Null if no leader has reported it. */
  readonly end: Offset | null;
  /**
   * The lag that the broker reports for a share group, which finishes records in any order. Null if
   * it is unknown, and undefined for other types of groups.
   */
  readonly shareLag?: number | null | undefined;
}

export interface CountOptions {
  /** Also counts the records of open and aborted transactions, as `read_uncommitted` does. */
  readonly countsAbortedAndOpen?: boolean | undefined;
}

export const ZERO_COUNTS: RecordCounts = { records: 0, aborted: 0, open: 0, unseen: 0 };

/**
 * Computes the lag as Kafka defines it, which includes deleted records and transaction markers.
 * Returns null if the group has not committed, or if the end is unknown.
 */
export function computePartitionLag({
  committed,
  end,
  shareLag,
}: Omit<GroupPosition, 'start'>): number | null {
  if (shareLag !== undefined) return shareLag;
  if (committed === null || end === null) return null;
  return Math.max(0, end - Number(committed));
}

/**
 * Returns the offsets that a group has not passed and that still exist, or null if they are
 * unknown. Without a commit, that is the whole log.
 */
export function getUnreadRange({ committed, start, end }: GroupPosition): Range | null {
  if (start === null || end === null) return null;
  const nextOffset = committed ?? 0;
  // After a commit beyond the end, the consumer resets its offset and may continue anywhere.
  if (nextOffset > end) return null;

  const firstUnreadOffset = Math.max(Number(nextOffset), start);
  // The start and the end come from separate requests, so they may contradict each other.
  return { from: Math.min(firstUnreadOffset, end), to: end };
}

/**
 * Counts the records that a group still has to process in a partition, or returns null if that is
 * unknown. `contents` describes the unread range. Without it, each offset counts as a record.
 */
export function computeUnread(
  position: GroupPosition,
  contents?: RecordCounts,
  { countsAbortedAndOpen = false }: CountOptions = {},
): Count | null {
  const range = getUnreadRange(position);
  if (range === null) return null;

  const rangeContents = contents ?? { ...ZERO_COUNTS, unseen: range.to - range.from };
  let count = rangeContents.records + rangeContents.unseen;
  if (countsAbortedAndOpen) count += rangeContents.aborted + rangeContents.open;
  if (count === 0) return { count, isExact: true };

  const { committed, shareLag } = position;
  // Without a commit, the consumer may have begun at the end.
  const isExact = rangeContents.unseen === 0 && committed !== null;
  if (shareLag === undefined) return { count, isExact };
  if (shareLag === null) return { count, isExact: false };

  // Unlike `range`, this includes offsets that have been deleted from the log.
  const offsetsSinceCommit = range.to - Number(committed ?? 0);
  return limitToShareLag({ count, isExact }, shareLag, offsetsSinceCommit);
}

/** Deducts what a share group has finished among the `offsetCount` offsets from its start on. */
function limitToShareLag(unread: Count, shareLag: number, offsetCount: number): Count {
  if (shareLag >= offsetCount) return unread;

  // The start offset itself is never finished.
  const unfinishedOffsets = Math.max(shareLag, 1);
  // The lag counts offsets, so it equals the number of records only if each offset has one.
  const hasNoGaps = unread.count === offsetCount;
  return { count: Math.min(unread.count, unfinishedOffsets), isExact: unread.isExact && hasNoGaps };
}

/** Adds up counts. Returns null if one is unknown, because a partial sum would be misleading. */
export function sumCounts(parts: Iterable<Count | null>): Count | null {
  const total = { count: 0, isExact: true };
  for (const part of parts) {
    if (part === null) return null;
    total.count += part.count;
    total.isExact &&= part.isExact;
  }
  return total;
}

/** Computes Kafka's lag for a whole group: the sum of the known lags, or null if there is none. */
export function sumLags(partitions: readonly { readonly lag: number | null }[]): number | null {
  const knownLags = partitions.map(({ lag }) => lag).filter((lag) => lag !== null);
  return knownLags.length === 0 ? null : sum(knownLags);
}

/** Says why Kafka's lag differs from a group's unread records. Returns null if it does not. */
export function explainLagDifference(lag: number | null, unread: Count | null): string | null {
  if (lag === null || lag === unread?.count) return null;
  if (unread === null) {
    return "The unread records of a partition are unknown, so Kafka's lag may be too low.";
  }
  if (lag < unread.count) {
    return "Kafka's lag is lower because it omits partitions without a commit.";
  }
  return (
    "Kafka's lag is higher because it includes transaction markers, " +
    'and records that are deleted, aborted or in an open transaction.'
  );
}

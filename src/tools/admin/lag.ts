/**
 * The formulas for how far a group is behind. The console, the metrics, the commands and the
 * helpers all use them. They send no request: `group-progress.ts` collects what they need.
 */
import type { Offset } from '../../base/ids';

/** A number of records. One that is not exact is an upper bound, never too small. */
export interface Count {
  readonly count: number;
  readonly isExact: boolean;
}

/** `to` is the first offset after the range. */
export interface Range {
  readonly from: Offset;
  readonly to: Offset;
}

/** What a range of a log contains. Transaction markers are in none of these numbers. */
export interface Contents {
  /** The records that were written without a transaction, or in one that has committed. */
  readonly records: number;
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
  /** The log start offset and the high watermark. Null if no leader has reported them. */
  readonly start: Offset | null;
  readonly end: Offset | null;
  /** Only for share groups, which finish records in any order. Null if it is unknown. */
  readonly shareLag?: number | null | undefined;
}

/** The lag as Kafka defines it. Includes deleted records and markers. Null without a commit. */
export function lagIn({ committed, end, shareLag }: Omit<GroupPosition, 'start'>): number | null {
  if (shareLag !== undefined) return shareLag;
  return committed === null || end === null ? null : Math.max(0, end - Number(committed));
}

/**
 * The offsets that a group has not passed and that still exist. Without a commit, that is the whole
 * log. Null if it is unknown, as after a commit beyond the end: the consumer may continue anywhere.
 */
export function unreadRange({ committed, start, end }: GroupPosition): Range | null {
  if (start === null || end === null || (committed ?? 0) > end) return null;
  return { from: Math.min(Math.max(Number(committed ?? 0), start), end), to: end };
}

/**
 * The records that a group still has to process in a partition, or null if that is unknown.
 * `contents` describes the `unreadRange`. Without it, each offset counts as a record.
 * `readsAborted` says that the group also gets the records of open and aborted transactions.
 */
export function unreadIn(
  position: GroupPosition,
  contents?: Contents,
  readsAborted = false,
): Count | null {
  const range = unreadRange(position);
  if (range === null) return null;
  const offsets = range.to - range.from;
  const { records = 0, aborted = 0, open = 0, unseen = offsets } = contents ?? {};
  const count = records + unseen + (readsAborted ? aborted + open : 0);
  const { committed, shareLag } = position;
  if (count === 0) return { count, isExact: true };
  // Without a commit, the consumer may have begun at the end.
  const isExact = unseen === 0 && committed !== null && shareLag !== null;
  if (shareLag == null || shareLag >= range.to - Number(committed)) return { count, isExact };
  // The share group has finished some records after its start offset, but never the first.
  const isDense = count === range.to - Number(committed);
  return { count: Math.min(count, Math.max(shareLag, 1)), isExact: isExact && isDense };
}

/** Null if a part is unknown, because a partial sum would be misleading. */
export function sumOf(parts: Iterable<Count | null>): Count | null {
  const sum = { count: 0, isExact: true };
  for (const part of parts) {
    if (part === null) return null;
    sum.count += part.count;
    sum.isExact &&= part.isExact;
  }
  return sum;
}

/** Kafka's lag for a whole group: the sum of the lags that are known, or null if none is. */
export function lagOfAll(partitions: readonly { readonly lag: number | null }[]): number | null {
  const known = partitions.flatMap(({ lag }) => lag ?? []);
  return known.length === 0 ? null : known.reduce((sum, lag) => sum + lag);
}

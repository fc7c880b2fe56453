/**
 * The state of the record list, and pure functions that update it from the server's stream. Each
 * connection sends `start`, then a page as `progress` lines, then `end`. For the live list, `live`
 * and `failed` lines follow until the client disconnects.
 */
import { formatPartition } from '../../../lib/format';
import { formatRecordId } from '../record-id';
import type { EndLine, LiveLine, ProgressLine, Row, StreamLine } from '../types';

export interface Feed {
  /** The rows of the list, newest first. */
  readonly rows: readonly Row[];
  /** Live rows that the list does not show yet because it is paused, newest first. */
  readonly pendingRows: readonly Row[];
  /** How many rows have arrived during the pause, including those that no longer fit. */
  readonly pendingCount: number;
  /** How many live records the server has skipped because they arrived too fast. */
  readonly skippedCount: number;
  /** The live records that the search could not decode. `progress` counts those of the page. */
  readonly liveUndecoded: LiveLine['undecoded'];
  /** Whether the oldest rows were dropped to make room. */
  readonly isTrimmed: boolean;
  /** Whether the rows are from an earlier connection. They stay until the next `progress`. */
  readonly isStale: boolean;
  /** The latest report on the page. */
  readonly progress?: ProgressLine;
  /** Present once the page is complete. */
  readonly end?: EndLine | undefined;
  /** Why the server currently cannot follow new records. */
  readonly failureMessage?: string | undefined;
}

/** The order in which the server sends the rows of a page. */
type PageOrder = 'oldest-first' | 'newest-first';

const MAX_ROWS = 1000;

/** The state before the first line. */
export const EMPTY_FEED: Feed = {
  rows: [],
  pendingRows: [],
  pendingCount: 0,
  skippedCount: 0,
  liveUndecoded: { count: 0 },
  isTrimmed: false,
  isStale: false,
};

/** Returns the state after a line. Live rows stay pending until `flushPendingRows`. */
export function applyLine(feed: Feed, line: StreamLine, order: PageOrder): Feed {
  switch (line.kind) {
    case 'start':
      return { ...feed, isStale: true };
    case 'progress':
      return applyProgress(feed.isStale ? EMPTY_FEED : feed, line, order);
    case 'end':
      return { ...feed, end: line };
    case 'live':
      return applyLiveLine(feed, line);
    case 'failed':
      return { ...feed, failureMessage: line.error };
  }
}

/** Moves the pending rows to the top of the list, and drops the oldest rows beyond the limit. */
export function flushPendingRows(feed: Feed): Feed {
  if (feed.pendingRows.length === 0) return feed;

  // The server rereads a partition that failed during the page, so a row can arrive twice.
  const pendingIds = new Set(feed.pendingRows.map(formatRecordId));
  const olderRows = feed.rows.filter((row) => !pendingIds.has(formatRecordId(row)));
  const rows = [...feed.pendingRows, ...olderRows];
  return {
    ...feed,
    rows: rows.slice(0, MAX_ROWS),
    pendingRows: [],
    pendingCount: 0,
    isTrimmed: feed.isTrimmed || rows.length > MAX_ROWS,
  };
}

function applyProgress(feed: Feed, line: ProgressLine, order: PageOrder): Feed {
  const rows =
    order === 'oldest-first'
      ? [...line.rows.toReversed(), ...feed.rows]
      : [...feed.rows, ...line.rows];
  return { ...feed, rows, progress: line };
}

function applyLiveLine(feed: Feed, line: LiveLine): Feed {
  const earlierPendingRows = applyLogChanges(feed.pendingRows, line);
  // The count includes rows that no longer fit, whose partitions are unknown. If only some of the
  // pending rows have left the log, it cannot be corrected, and stays too high until the flush.
  const earlierPendingCount = earlierPendingRows.length === 0 ? 0 : feed.pendingCount;
  const undecodedCount = feed.liveUndecoded.count + line.undecoded.count;
  return {
    ...feed,
    rows: applyLogChanges(feed.rows, line),
    // The extra row tells `flushPendingRows` that the list has overflowed.
    pendingRows: [...line.rows, ...earlierPendingRows].slice(0, MAX_ROWS + 1),
    pendingCount: earlierPendingCount + line.rows.length,
    skippedCount: feed.skippedCount + line.skipped,
    liveUndecoded: { ...feed.liveUndecoded, ...line.undecoded, count: undecodedCount },
    end: feed.end && { ...feed.end, partitions: line.partitions, problems: line.problems },
    failureMessage: undefined,
  };
}

/** Removes the rows that are no longer in the log, and updates the outcomes of transactions. */
function applyLogChanges(rows: readonly Row[], line: LiveLine): Row[] {
  const removedPartitions = new Set(line.gone);
  // The server identifies a batch by the name of its partition and its checksum.
  const outcomeByBatch = new Map(
    line.ended.map(({ name, crc, outcome }) => [`${name} ${crc}`, outcome]),
  );

  const remainingRows = rows.filter((row) => !removedPartitions.has(formatPartition(row)));
  return remainingRows.map((row) => {
    const outcome = outcomeByBatch.get(`${formatPartition(row)} ${row.crc}`);
    if (outcome === undefined || row.transaction === undefined) return row;
    return { ...row, transaction: { ...row.transaction, outcome } };
  });
}

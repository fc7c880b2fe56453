/** Counts the records in many ranges of logs, and reads the offsets that they share only once. */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { type ClusterClient, toPartitionName } from './cluster-client';
import { type RecordCounts, ZERO_COUNTS } from './lag';
import type { LogRange } from './range-counter';
import { EMPTINESS_CHECK_BUDGET, RecordCounter } from './record-counter';

/**
 * Counts the records in a range. It may leave a part of a large range `unseen`, but only after it
 * has found a record. Offsets that cannot be fetched yet or decoded also stay `unseen`. Rejects if
 * a request fails.
 */
export async function countRange(client: ClusterClient, range: LogRange): Promise<RecordCounts> {
  const counter = new RecordCounter(client, EMPTINESS_CHECK_BUDGET);
  const [contents] = await counter.count([range]);
  if (counter.failure !== undefined) throw counter.failure;
  invariant(contents !== undefined, 'the counter returns a result for each range');
  return contents;
}

/**
 * Counts each range as `countRange` does. The result leaves out the ranges without offsets. All
 * ranges of one partition must have the same `leader` and `logEnd`.
 */
export async function countRanges(
  client: ClusterClient,
  ranges: readonly LogRange[],
): Promise<Map<LogRange, RecordCounts>> {
  const contentsByRange = new Map<LogRange, RecordCounts>();
  const nonEmptyRanges = ranges.filter(({ from, to }) => from < to);
  for (const partitionRanges of groupBy(nonEmptyRanges, toPartitionName).values()) {
    const prefixSums = await readPrefixSums(client, partitionRanges);
    for (const range of partitionRanges) {
      const sumAtStart = prefixSums.get(range.from);
      const sumAtEnd = prefixSums.get(range.to);
      invariant(sumAtStart && sumAtEnd, 'both ends of each range have a prefix sum');
      contentsByRange.set(range, subtractCounts(sumAtEnd, sumAtStart));
    }
  }
  return contentsByRange;
}

/**
 * Cuts one partition at each offset where a range starts or ends, and counts the pieces that lie in
 * a range. Returns, for each of these offsets, the sum of the pieces before it.
 */
async function readPrefixSums(
  client: ClusterClient,
  ranges: readonly LogRange[],
): Promise<Map<Offset, RecordCounts>> {
  const boundaries = ranges
    .flatMap((range) => [range.from, range.to].map((offset) => ({ offset, range })))
    .sort((left, right) => left.offset - right.offset);

  const prefixSums = new Map<Offset, RecordCounts>();
  let sum = ZERO_COUNTS;
  let pieceStart = 0;
  // This is the highest end of the ranges that have started so far.
  let coveredEnd = 0;
  for (const { offset, range } of boundaries) {
    const isInSomeRange = offset <= coveredEnd;
    if (pieceStart < offset && isInSomeRange) {
      const piece = await countRange(client, { ...range, from: pieceStart, to: offset });
      sum = addCounts(sum, piece);
    }
    prefixSums.set(offset, sum);
    pieceStart = offset;
    coveredEnd = Math.max(coveredEnd, range.to);
  }
  return prefixSums;
}

function addCounts(left: RecordCounts, right: RecordCounts): RecordCounts {
  return {
    records: left.records + right.records,
    aborted: left.aborted + right.aborted,
    open: left.open + right.open,
    unseen: left.unseen + right.unseen,
  };
}

function subtractCounts(left: RecordCounts, right: RecordCounts): RecordCounts {
  return {
    records: left.records - right.records,
    aborted: left.aborted - right.aborted,
    open: left.open - right.open,
    unseen: left.unseen - right.unseen,
  };
}

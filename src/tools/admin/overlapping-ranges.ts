/** Counts the records in many ranges of logs, and reads the offsets that they share only once. */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { type ClusterClient, partitionName } from './cluster-client';
import type { Contents } from './lag';
import { EXACT_ZERO_BUDGET, type LogRange, RecordCounter } from './record-counter';

const EMPTY: Contents = { records: 0, aborted: 0, open: 0, unseen: 0 };

/** Reads enough to tell whether the range has a record. Rejects if a request fails. */
export async function countRange(client: ClusterClient, range: LogRange): Promise<Contents> {
  const counter = new RecordCounter(client, EXACT_ZERO_BUDGET);
  const [contents] = await counter.count([range]);
  if (counter.failure !== undefined) throw counter.failure;
  return contents as Contents;
}

/**
 * As `countRange` for each range. The result leaves out the ranges without offsets. Those of one
 * partition must have the same `leader` and `logEnd`.
 */
export async function countRanges(
  client: ClusterClient,
  ranges: readonly LogRange[],
): Promise<Map<LogRange, Contents>> {
  const contents = new Map<LogRange, Contents>();
  const nonEmpty = ranges.filter(({ from, to }) => from < to);
  for (const ofPartition of groupBy(nonEmpty, partitionName).values()) {
    const sums = await readPrefixSums(client, ofPartition);
    for (const range of ofPartition) {
      const upToEnd = sums.get(range.to) as Contents;
      contents.set(range, subtract(upToEnd, sums.get(range.from) as Contents));
    }
  }
  return contents;
}

/** For each offset at which a range starts or ends: what the union of the ranges has below it. */
async function readPrefixSums(client: ClusterClient, ranges: readonly LogRange[]) {
  const boundaries = ranges
    .flatMap((range) => [range.from, range.to].map((offset) => ({ offset, range })))
    .sort((left, right) => left.offset - right.offset);
  const sums = new Map<Offset, Contents>();
  let sum = EMPTY;
  let previous = 0;
  let coveredUpTo = 0;
  for (const { offset, range } of boundaries) {
    if (previous < offset && offset <= coveredUpTo) {
      sum = add(sum, await countRange(client, { ...range, from: previous, to: offset }));
    }
    sums.set(offset, sum);
    previous = offset;
    coveredUpTo = Math.max(coveredUpTo, range.to);
  }
  return sums;
}

const add = (left: Contents, right: Contents): Contents => ({
  records: left.records + right.records,
  aborted: left.aborted + right.aborted,
  open: left.open + right.open,
  unseen: left.unseen + right.unseen,
});

const subtract = (left: Contents, right: Contents): Contents => ({
  records: left.records - right.records,
  aborted: left.aborted - right.aborted,
  open: left.open - right.open,
  unseen: left.unseen - right.unseen,
});

/** The figures of a whole topic. */
import type { PartitionContents } from '../../admin/partition-contents';

export function summaryOf(partitions: readonly PartitionContents[]) {
  const count = (isCounted: (one: PartitionContents) => boolean) =>
    partitions.filter(isCounted).length;
  /** Null unless all parts are known, because a smaller sum would look just as true. */
  const sum = (figure: 'start' | 'end' | 'bytes') =>
    partitions.some((one) => one[figure] === null)
      ? null
      : partitions.reduce((total, one) => total + (one[figure] ?? 0), 0);
  const [start, end] = [sum('start'), sum('end')];
  return {
    partitions: partitions.length,
    replicas: partitions[0]?.replicas.length ?? 0,
    offline: count(({ leader }) => leader < 0),
    underReplicated: count(
      ({ leader, isr, replicas }) => leader >= 0 && isr.length < replicas.length,
    ),
    /** At most so many: markers, aborted records and the gaps of compaction also have offsets. */
    messages: start === null || end === null ? null : end - start,
    /** The sum of the high watermarks. */
    end,
    /** Without the copies on followers. */
    bytes: sum('bytes'),
  };
}

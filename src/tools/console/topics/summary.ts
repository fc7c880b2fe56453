/** The totals of a topic. */
import { type PartitionContents, totalsOf } from '../../admin/partition-contents';

export function summaryOf(partitions: readonly PartitionContents[]) {
  const count = (isCounted: (one: PartitionContents) => boolean) =>
    partitions.filter(isCounted).length;
  return {
    partitions: partitions.length,
    replicas: partitions[0]?.replicas.length ?? 0,
    offline: count(({ leader }) => leader < 0),
    underReplicated: count(
      ({ leader, isr, replicas }) => leader >= 0 && isr.length < replicas.length,
    ),
    ...totalsOf(partitions),
  };
}

/** The totals of a topic, which both the list of topics and the page of one topic show. */
import { type PartitionContents, sumContents } from '../../admin/partition-contents';
import { hasLeader } from '../../admin/partitions';

/** Adds up the partitions of one topic. An offline partition does not count as under-replicated. */
export function summarizeTopic(partitions: readonly PartitionContents[]) {
  const onlinePartitions = partitions.filter(hasLeader);
  const underReplicated = onlinePartitions.filter(
    ({ isr, replicas }) => isr.length < replicas.length,
  );
  return {
    partitions: partitions.length,
    replicas: partitions[0]?.replicas.length ?? 0,
    offline: partitions.length - onlinePartitions.length,
    underReplicated: underReplicated.length,
    ...sumContents(partitions),
  };
}

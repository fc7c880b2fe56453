/** The lag of a group as Kafka defines it. `unread.ts` counts the messages that are left. */
import type { Offset, TopicPartition } from '../base/ids';
import { type ClusterClient, partitionName } from './cluster-client';
import { currentOffsets } from './group-offsets';
import type { GroupDescription } from './groups';
import { byPartition, offsetRanges, partitionsOfAll } from './partitions';

export interface PartitionLag extends TopicPartition {
  /** Null if the group has not committed. For a share group, its start offset. */
  readonly committed: Offset | null;
  /** The high watermark. Null if the partition has no leader. */
  readonly end: Offset | null;
  /**
   * `end` minus `committed`, but at least 0. Null if one of them is null. A share group also
   * subtracts the later records that it has finished.
   */
  readonly lag: number | null;
  /** The client id of the member that has the partition. In a share group, of one of them. */
  readonly clientId: string | null;
}

/**
 * Each partition that is assigned to a member or has a committed offset, sorted. The `lag` of the
 * group is the sum of those that are known, or null if none is.
 */
export async function lagOf(
  client: ClusterClient,
  { group, type, members }: GroupDescription,
): Promise<{ lag: number | null; partitions: PartitionLag[] }> {
  const offsets = await currentOffsets(client, { group, type });
  const assigned = new Map(
    members.flatMap(({ assignment, clientId }) =>
      assignment.map((one) => [partitionName(one), { ...one, clientId }] as const),
    ),
  );
  const all = new Map<string, TopicPartition>([...offsets, ...assigned]);
  const topics = [...all.values()].map(({ topic }) => topic);
  const led = (await partitionsOfAll(client, topics)).filter(
    (one) => one.leader >= 0 && all.has(partitionName(one)),
  );
  const ranges = await offsetRanges(client, led);
  const partitions = [...all].map(([name, { topic, partition }]) => {
    const committed = offsets.get(name)?.offset ?? null;
    const end = ranges.get(name)?.end ?? null;
    const distance = committed === null || end === null ? null : Math.max(0, end - committed);
    const lag = type === 'share' ? (offsets.get(name)?.lag ?? null) : distance;
    const clientId = assigned.get(name)?.clientId ?? null;
    return { topic, partition, committed, end, lag, clientId };
  });
  const known = partitions.flatMap(({ lag }) => lag ?? []);
  const lag = known.length === 0 ? null : known.reduce((sum, one) => sum + one);
  return { lag, partitions: partitions.sort(byPartition) };
}

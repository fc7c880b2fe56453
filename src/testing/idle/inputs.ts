/** Which partitions a group has to read before it is idle. */
import type { Offset, TopicPartition } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import { partitionName } from '../../tools/admin/cluster-client';
import type { CoordinatedGroup } from '../state/coordinated-groups';
import type { Traffic } from '../traffic/traffic';

/**
 * A client that has disconnected looks the same whether it has exited or is about to rejoin. Some
 * back off for 5 s before they rejoin, such as kafka-go.
 */
export const REJOIN_TIMEOUT_MS = 7000;

export interface InputPartition extends TopicPartition {
  /** Where a consumer with `assign()` began to read. For members, `GroupReads` knows that. */
  readonly firstFetchOffset?: Offset | undefined;
}

/**
 * By group id, the partitions of the connected consumers that use `assign()`. Such a consumer never
 * joins. It reads or commits the group's offsets, and fetches with the same client id.
 */
export function manualAssignments({ connections, reads }: Traffic): Map<string, InputPartition[]> {
  const assignments = new Map<string, InputPartition[]>();
  const usedByAny = new Set(
    [...connections.values()].flatMap(({ usedOffsets }) =>
      [...usedOffsets.values()].flatMap((used) => [...used]),
    ),
  );
  for (const { clientId, usedOffsets } of connections.values()) {
    for (const [groupId, used] of usedOffsets) {
      for (const other of connections.values()) {
        if (other.clientId !== clientId || other.consumer === undefined) continue;
        const fetched = [...other.consumer.topics].flatMap(([topic, partitions]) =>
          [...partitions]
            .filter(([, progress]) => progress.fetch && reads.groupsOf(progress).length === 0)
            .map(([partition, { fetch }]) => ({
              topic,
              partition,
              firstFetchOffset: fetch?.first,
            })),
        );
        if (!fetched.some((id) => used.has(partitionName(id)))) continue;
        // It has no offset for a partition that was empty so far. But a partition with offsets of
        // another group is probably that group's, which has the same client id.
        const own = fetched.filter(
          (id) => used.has(partitionName(id)) || !usedByAny.has(partitionName(id)),
        );
        assignments.set(groupId, [...(assignments.get(groupId) ?? []), ...own]);
      }
    }
  }
  return assignments;
}

/** The topics of the running members, or else those that the group has read before. */
export function topicsOf(group: CoordinatedGroup, { reads }: Traffic, image: MetadataImage) {
  if (group.running.length > 0) return group.subscribed;
  return [...group.committedTopics, ...reads.of(group.groupId, image).map(({ topic }) => topic)];
}

/** All partitions of the topics, also those that the group has not noticed yet. */
export function partitionsOf(topics: readonly string[], image: MetadataImage): InputPartition[] {
  return [...new Set(topics)].flatMap((topic) =>
    Array.from({ length: image.topicByName(topic)?.partitions.length ?? 0 }, (_, partition) => ({
      topic,
      partition,
    })),
  );
}

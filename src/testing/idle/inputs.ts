/**
 * Works out which partitions a group has to read before it is idle. Its subscription alone does not
 * tell: a consumer with `assign()` has none, and a subscribed changelog is no input.
 */
import { addTo } from '../../base/group-by';
import type { Offset, TopicPartition } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { Log } from '../../storage/log/log';
import { toPartitionName } from '../../tools/admin/cluster-client';
import type { CoordinatedGroup } from '../state/coordinated-groups';
import type { ClientConnection } from '../traffic/client-connection';
import type { Traffic } from '../traffic/traffic';

export interface InputPartition extends TopicPartition {
  /** Where a consumer with `assign()` began to read. `GroupReads` has it for members. */
  readonly firstFetchOffset?: Offset | undefined;
}

/**
 * Returns the partitions of the connected consumers that use `assign()`, by group id. Such a
 * consumer never joins. It is recognized because it reads or commits the group's offsets of a
 * partition, and fetches that partition with the same client id.
 */
export function findManualAssignments(traffic: Traffic): Map<string, InputPartition[]> {
  const connections = [...traffic.connections.values()];
  const partitionSets = connections.flatMap(({ usedOffsets }) => [...usedOffsets.values()]);
  const partitionsOfAnyGroup = new Set(partitionSets.flatMap((names) => [...names]));

  const assignments = new Map<string, InputPartition[]>();
  for (const { clientId, usedOffsets } of connections) {
    if (usedOffsets.size === 0) continue;
    // A client can fetch on other connections than the one to its coordinator.
    const fetchesPerConnection = connections
      .filter((connection) => connection.clientId === clientId)
      .map((connection) => listFetchesWithoutGroup(traffic, connection));
    for (const [groupId, partitionsOfGroup] of usedOffsets) {
      const inputs = fetchesPerConnection.flatMap((fetches) =>
        selectInputs(fetches, partitionsOfGroup, partitionsOfAnyGroup),
      );
      for (const input of inputs) addTo(assignments, groupId, input);
    }
  }
  return assignments;
}

/** Lists the partitions that a connection has fetched, but not for a member of any group. */
function listFetchesWithoutGroup(
  { reads }: Traffic,
  { consumer }: ClientConnection,
): InputPartition[] {
  if (consumer === undefined) return [];
  const fetches: InputPartition[] = [];
  for (const [topic, partitions] of consumer.topics) {
    for (const [partition, progress] of partitions) {
      if (!progress.fetch || reads.getPossibleGroups(progress).length > 0) continue;
      fetches.push({ topic, partition, firstFetchOffset: progress.fetch.firstOffset });
    }
  }
  return fetches;
}

/**
 * Selects the fetches of a connection that belong to a group. The sets name the partitions whose
 * offsets clients have read or committed.
 */
function selectInputs(
  fetches: readonly InputPartition[],
  partitionsOfGroup: ReadonlySet<string>,
  partitionsOfAnyGroup: ReadonlySet<string>,
): InputPartition[] {
  if (!fetches.some((fetch) => partitionsOfGroup.has(toPartitionName(fetch)))) return [];
  // The group has no offset for a partition that was empty so far. But a partition with offsets of
  // another group is probably that group's, which has the same client id.
  return fetches.filter((fetch) => {
    const name = toPartitionName(fetch);
    return partitionsOfGroup.has(name) || !partitionsOfAnyGroup.has(name);
  });
}

/** Lists the topics of the running members, or else those that the group has read before. */
export function listInputTopics(
  group: CoordinatedGroup,
  { reads }: Traffic,
  image: MetadataImage,
): string[] {
  if (group.hasRunningMembers) return [...group.subscribedTopics];
  const readTopics = reads.listPartitionReads(group.groupId, image).map(({ topic }) => topic);
  return [...group.committedTopics, ...readTopics];
}

/** Lists all partitions of the topics, also those that the group has not noticed yet. */
export function listPartitions(topics: readonly string[], image: MetadataImage): InputPartition[] {
  return [...new Set(topics)].flatMap((topic) => {
    const length = image.topicByName(topic)?.partitions.length ?? 0;
    return Array.from({ length }, (_, partition) => ({ topic, partition }));
  });
}

/**
 * Whether a partition looks like the group's changelog: it is compacted, and the group neither
 * commits nor fetches it. A stateful service may subscribe to one only to restore its state.
 * A topic to which the test has produced is always an input.
 */
export function isChangelog(
  traffic: Traffic,
  groupId: string,
  { topic, partition, settings, startOffset }: Log,
  committedOffset: Offset | undefined,
): boolean {
  // A reset commits the start offset on behalf of each running group.
  const hasCommitted = committedOffset !== undefined && committedOffset > startOffset;
  if (!settings.isCompacting || hasCommitted || traffic.producedTopics.has(topic)) return false;

  const fetches = traffic.reads.listFetchedPartitions(groupId);
  const isFetched = fetches.some((fetch) => fetch.topic === topic && fetch.partition === partition);
  // A member that fetches no other topic may not have started yet.
  return !isFetched && fetches.some((fetch) => fetch.topic !== topic);
}

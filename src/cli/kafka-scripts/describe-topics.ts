/** The output of `kafka-topics --describe`. */
import { ZERO_UUID } from '../../base/ids';
import { inHashMapOrder, javaHash, tableSize } from '../../base/java-hash-map';
import { type ClusterClient, partitionName } from '../../tools/admin/cluster-client';
import { describeConfigs } from '../../tools/admin/configs';
import {
  type PartitionDetails,
  partitionDetails,
  reassignments,
} from '../../tools/admin/topic-details';
import type { Arguments } from './arguments';

interface Health {
  readonly hasLeader: boolean;
  readonly inSync: number;
  readonly replicationFactor: number;
  readonly minInSync: number;
}

/** With several of these options, a partition must match one of them. */
export const PARTITION_FILTERS: Readonly<Record<string, (health: Health) => boolean>> = {
  'under-replicated-partitions': ({ inSync, replicationFactor }) => inSync < replicationFactor,
  'unavailable-partitions': ({ hasLeader }) => !hasLeader,
  'under-min-isr-partitions': (one) => !one.hasLeader || one.inSync < one.minInSync,
  'at-min-isr-partitions': ({ inSync, minInSync }) => inSync === minInSync,
};

/** Resolves with the lines. Topics and settings are in the order of the original's hash maps. */
export async function describeTopics(
  client: ClusterClient,
  topics: readonly { readonly name: string; readonly topicId: string }[],
  args: Arguments,
): Promise<string[]> {
  const filters = args.among(...Object.keys(PARTITION_FILTERS));
  const names = topics.map(({ name }) => name);
  const pageSize = args.integer('partition-size-limit-per-response');
  const details = await partitionDetails(client, names, pageSize);
  const moving = await reassignments(client);
  const lines: string[] = [];
  for (const { name: topic, topicId } of inHashMapOrder(topics, hashOfName)) {
    const all = await describeConfigs(client, { type: 'topic', name: topic });
    const minInSync = Number(all.find(({ name }) => name === 'min.insync.replicas')?.value);
    const settings = inHashMapOrder(all, hashOfName, tableSize(all.length, 16))
      .filter(({ source }) => source !== 'default')
      .map(({ name, value }) => `${name}=${value}`);
    const partitions = (details.get(topic) ?? []).map((one) => {
      const move = moving.get(partitionName({ topic, partition: one.partitionIndex }));
      const added = one.replicaNodes.filter((id) => move?.addingReplicas.includes(id));
      const replicationFactor = one.replicaNodes.length - added.length;
      const health = { hasLeader: one.leaderId >= 0, inSync: one.isrNodes.length, minInSync };
      return { ...one, ...health, replicationFactor, move };
    });
    const isOnlySettings = args.has('topics-with-overrides');
    if (filters.length === 0 && (!isOnlySettings || settings.length > 0)) {
      lines.push(
        fields({
          Topic: topic,
          TopicId: topicId === ZERO_UUID ? undefined : topicId,
          PartitionCount: partitions.length,
          ReplicationFactor: partitions[0]?.replicationFactor,
          Configs: settings,
        }),
      );
    }
    for (const one of isOnlySettings ? [] : partitions) {
      if (filters.length > 0 && !filters.some((name) => PARTITION_FILTERS[name]?.(one))) continue;
      lines.push(partitionLine(topic, one, one.move, args.has('topic-id')));
    }
  }
  return lines;
}

const hashOfName = ({ name }: { readonly name: string }): number => javaHash(name);

/** The original finds a topic id with an older request, which has no eligible leader replicas. */
function partitionLine(
  topic: string,
  one: PartitionDetails,
  move: { addingReplicas: readonly number[]; removingReplicas: readonly number[] } | undefined,
  isById: boolean,
): string {
  const hasElr = !isById && one.eligibleLeaderReplicas !== undefined;
  return `\t${fields({
    Topic: topic,
    Partition: one.partitionIndex,
    Leader: one.leaderId < 0 ? 'none' : one.leaderId,
    Replicas: one.replicaNodes,
    Isr: one.isrNodes,
    'Adding Replicas': move?.addingReplicas,
    'Removing Replicas': move?.removingReplicas,
    Elr: hasElr ? (one.eligibleLeaderReplicas ?? []) : 'N/A',
    LastKnownElr: hasElr ? (one.lastKnownElr ?? []) : 'N/A',
  })}`;
}

/** Commas separate the items of a list. */
const fields = (values: Readonly<Record<string, unknown>>): string =>
  Object.entries(values)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${value}`)
    .join('\t');

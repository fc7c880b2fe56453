/**
 * Remembers the preferred leaders for a reset. The metadata does not keep them, because
 * `moveLeader()` has to put the new leader first in the list of replicas.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { NodeId, Uuid } from '../../base/ids';
import type { MetadataDelta } from '../../metadata/image/delta';
import { isReassigning } from '../../metadata/image/topics';

/** The entries of deleted topics stay, because a restore can create those topics again. */
const MAX_PARTITIONS = 100_000;

export const sortReplicas = (replicas: readonly NodeId[]) => [...replicas].sort((a, b) => a - b);

/** A reassignment to other nodes gets a new key, and thus has its own preferred leader. */
const toKey = (topicId: Uuid, index: number, replicas: readonly NodeId[]) =>
  `${topicId} ${index} ${sortReplicas(replicas)}`;

export class PreferredLeaders {
  readonly #firstOrders = new BoundedMap<string, readonly NodeId[]>(MAX_PARTITIONS);

  onMetadataUpdate({ topics }: MetadataDelta): void {
    for (const { topic, partitions, isNew } of topics.values()) {
      for (const index of partitions) {
        const partition = topic.partitions.get(index);
        if (partition === undefined || isReassigning(partition)) continue;
        const { replicas, isr } = partition;
        const key = toKey(topic.id, index, replicas);
        if (this.#firstOrders.has(key)) continue;
        // The controller puts fenced nodes last, so they would lead nothing in the later tests.
        const isCreatedInOutage = isNew && isr.length < replicas.length;
        this.#firstOrders.set(key, isCreatedInOutage ? roundRobin(replicas, index) : replicas);
      }
    }
  }

  /** Returns the same replicas, with the preferred leader first. */
  getOrder(topicId: Uuid, index: number, replicas: readonly NodeId[]): readonly NodeId[] {
    return this.#firstOrders.get(toKey(topicId, index, replicas)) ?? replicas;
  }
}

function roundRobin(replicas: readonly NodeId[], partitionIndex: number): NodeId[] {
  const nodeIds = sortReplicas(replicas);
  const start = partitionIndex % nodeIds.length;
  return [...nodeIds.slice(start), ...nodeIds.slice(0, start)];
}

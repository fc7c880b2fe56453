/** Partitions and brokers as clients of a listener see them. */
import type { NodeId } from '../../../base/ids';
import { type Broker, endpointOf, hasOnlineDirectory } from '../../../metadata/image/brokers';
import type { MetadataImage } from '../../../metadata/image/image';
import { directoryOf, NO_LEADER, type PartitionRegistration } from '../../../metadata/image/topics';

export interface PartitionMetadata {
  /** -1 if there is no leader, or if it does not have this listener. */
  readonly leaderId: NodeId;
  readonly leaderEpoch: number;
  readonly replicaNodes: readonly NodeId[];
  readonly isrNodes: readonly NodeId[];
  readonly offlineReplicas: readonly NodeId[];
}

export function partitionMetadata(
  image: MetadataImage,
  partition: PartitionRegistration,
  listener: string,
): PartitionMetadata {
  const leader = image.broker(partition.leader);
  const isReachable = leader !== undefined && endpointOf(leader, listener) !== undefined;
  return {
    leaderId: isReachable ? partition.leader : NO_LEADER,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas,
    isrNodes: partition.isr,
    offlineReplicas: partition.replicas.filter((id) => {
      const broker = image.broker(id);
      return broker === undefined || isOffline(partition, broker, listener);
    }),
  };
}

/** Whether clients can connect to the broker. */
export const isAlive = (broker: Broker | undefined, listener: string): boolean =>
  broker !== undefined && !broker.isFenced && endpointOf(broker, listener) !== undefined;

function isOffline(partition: PartitionRegistration, broker: Broker, listener: string): boolean {
  if (!isAlive(broker, listener)) return true;
  const directory = directoryOf(partition, broker.id);
  return directory !== undefined && !hasOnlineDirectory(broker, directory);
}

/**
 * The broker that responses name as the controller. Every broker forwards requests to the active
 * controller, so this is the node itself if possible, which saves the client a connection.
 */
export function controllerFor(image: MetadataImage, nodeId: NodeId): NodeId {
  const self = image.broker(nodeId);
  if (self !== undefined && !self.isFenced) return nodeId;
  for (const broker of image.brokers.values()) if (!broker.isFenced) return broker.id;
  return -1;
}

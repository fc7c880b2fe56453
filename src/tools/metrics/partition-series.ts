/**
 * Adds the series of topics and partitions to a scrape. Each loop follows one immutable metadata
 * image, so no series appears twice even though the loop pauses between partitions.
 */
import type { NodeId } from '../../base/ids';
import type { Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { MetadataImage } from '../../metadata/image/image';
import { NO_LEADER } from '../../metadata/image/topics';
import type { Partition } from '../../replication/partition/partition';
import { hostAndPort } from '../../settings/listeners';
import type { Exposition } from './exposition';

/** How many replicas this broker has, and how many of them are in each state. */
interface ReplicaCounts {
  replicas: number;
  leaders: number;
  underReplicated: number;
  underMinIsr: number;
}

/**
 * Adds the series of the replicas on this broker. `includesOffsets` adds the offsets of those that
 * it leads. Turn that off if another broker may have taken over and report the same series.
 */
export function* addReplicaSeries(
  out: Exposition,
  { nodeId, replicas }: KafkaNode,
  image: MetadataImage,
  { includesOffsets }: { readonly includesOffsets: boolean },
): Steps {
  const counts: ReplicaCounts = { replicas: 0, leaders: 0, underReplicated: 0, underMinIsr: 0 };
  for (const { name, id, partitions } of image.topics()) {
    // A topic without a log on this broker gets no series for its size.
    let topicBytes: number | undefined;
    for (const [index, registration] of partitions.entries()) {
      yield;
      if (!registration.replicas.includes(nodeId)) continue;
      const partition = replicas.get(name, index);
      if (partition?.topicId !== id) continue;
      addIsrSeries(out, partition);
      countReplica(counts, partition);

      const { log, isLeader } = partition;
      if (log === undefined) continue;
      const { sizeInBytes } = log;
      topicBytes = (topicBytes ?? 0) + sizeInBytes;
      out.add('kafka_log_log_size', sizeInBytes, name, index);
      if (!isLeader || !includesOffsets) continue;
      out.add('kafka_topic_partition_current_offset', log.highWatermark, name, index);
      out.add('kafka_topic_partition_oldest_offset', log.startOffset, name, index);
    }
    out.add('ottla_topic_size_bytes', topicBytes, name);
  }

  out.add('kafka_server_replicamanager_partitioncount', counts.replicas);
  out.add('kafka_server_replicamanager_leadercount', counts.leaders);
  out.add('kafka_server_replicamanager_underreplicatedpartitions', counts.underReplicated);
  out.add('kafka_server_replicamanager_underminisrpartitioncount', counts.underMinIsr);
  const offlineDirs = replicas.dirs.filter(({ isOffline }) => isOffline);
  out.add('kafka_log_logmanager_offlinelogdirectorycount', offlineDirs.length);
}

/** Adds the replication state of one partition. Followers report 0. */
function addIsrSeries(out: Exposition, partition: Partition): void {
  const { topic, index, leaderState, isUnderMinIsr, settings } = partition;
  const minIsr = leaderState?.effectiveMinIsr(settings.minInsyncReplicas);
  const isAtMinIsr = minIsr !== undefined && getIsrSize(partition) === minIsr;
  out.add('kafka_cluster_partition_atminisr', isAtMinIsr, topic, index);
  out.add('kafka_cluster_partition_underminisr', isUnderMinIsr, topic, index);
  out.add('kafka_cluster_partition_replicascount', getReplicaCount(partition), topic, index);
}

function countReplica(counts: ReplicaCounts, partition: Partition): void {
  counts.replicas += 1;
  if (partition.isLeader) counts.leaders += 1;
  if (getIsrSize(partition) < getReplicaCount(partition)) counts.underReplicated += 1;
  if (partition.isUnderMinIsr) counts.underMinIsr += 1;
}

/** Returns 0 on a follower. */
const getIsrSize = ({ leaderState }: Partition): number => leaderState?.isr.size ?? 0;

/** Returns 0 on a follower. */
const getReplicaCount = ({ isLeader, registration }: Partition): number =>
  isLeader && registration ? registration.replicas.length : 0;

/** Adds the series about the whole cluster, if this is the unfenced broker with the lowest id. */
export function* addClusterSeries(out: Exposition, nodeId: NodeId, image: MetadataImage): Steps {
  const brokers = [...image.brokers.values()].filter(({ isFenced }) => !isFenced);
  const lowestId = Math.min(...brokers.map(({ id }) => id));
  if (lowestId !== nodeId) return;

  out.add('kafka_brokers', brokers.length);
  for (const { id, endpoints } of brokers) {
    const [endpoint] = endpoints;
    out.add('kafka_broker_info', 1, id, endpoint === undefined ? '' : hostAndPort(endpoint));
  }

  for (const { name, partitions } of image.topics()) {
    out.add('kafka_topic_partitions', partitions.length, name);
    for (const [index, { leader, replicas, isr }] of partitions.entries()) {
      const isUnderReplicated = isr.length < replicas.length;
      out.add('kafka_topic_partition_leader', leader, name, index);
      out.add('kafka_topic_partition_replicas', replicas.length, name, index);
      out.add('kafka_topic_partition_in_sync_replica', isr.length, name, index);
      out.add('kafka_topic_partition_leader_is_preferred', leader === replicas[0], name, index);
      out.add('kafka_topic_partition_under_replicated_partition', isUnderReplicated, name, index);
      yield;
    }
  }
}

/** Adds a controller's series. Dashboards sum them, so only the active one counts partitions. */
export function* addControllerSeries(out: Exposition, { quorum }: KafkaNode): Steps {
  const isActive = quorum.activeController !== undefined;
  const offlineCount = isActive ? yield* countOfflinePartitions(quorum.metadata.image) : 0;
  out.add('kafka_controller_kafkacontroller_activecontrollercount', isActive);
  out.add('kafka_controller_kafkacontroller_offlinepartitionscount', offlineCount);
  out.add('kafka_controller_controllerstats_uncleanleaderelections_total', quorum.uncleanElections);
}

function* countOfflinePartitions(image: MetadataImage): Steps<number> {
  let count = 0;
  for (const { partitions } of image.topics()) {
    for (const { leader } of partitions) {
      if (leader === NO_LEADER) count += 1;
      yield;
    }
  }
  return count;
}

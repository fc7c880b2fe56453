/** The series of topics and partitions. They follow one image, so none appears twice. */
import type { NodeId } from '../../base/ids';
import type { Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { MetadataImage } from '../../metadata/image/image';
import { NO_LEADER } from '../../metadata/image/topics';
import { hostAndPort } from '../../settings/listeners';
import type { Exposition } from './exposition';

/** The replicas on this broker. Without a session, another broker may report the same offsets. */
export function* replicaSeries(
  out: Exposition,
  { nodeId, replicas }: KafkaNode,
  image: MetadataImage,
  hasSession: boolean,
): Steps {
  const count = { replicas: 0, leaders: 0, underReplicated: 0, underMinIsr: 0 };
  for (const { name, id, partitions } of image.topics()) {
    let topicBytes: number | undefined;
    for (const [index, registration] of partitions.entries()) {
      yield;
      const partition = registration.replicas.includes(nodeId) && replicas.get(name, index);
      if (!partition || partition.topicId !== id) continue;
      const { log, leaderState, isLeader, isUnderMinIsr, settings } = partition;
      const replicaCount = isLeader ? (partition.registration?.replicas.length ?? 0) : 0;
      const minIsr = leaderState?.effectiveMinIsr(settings.minInsyncReplicas);
      const isrSize = leaderState?.isr.size ?? 0;
      count.replicas += 1;
      if (isLeader) count.leaders += 1;
      if (isrSize < replicaCount) count.underReplicated += 1;
      if (isUnderMinIsr) count.underMinIsr += 1;
      out.add('kafka_cluster_partition_atminisr', isrSize === minIsr, name, index);
      out.add('kafka_cluster_partition_underminisr', isUnderMinIsr, name, index);
      out.add('kafka_cluster_partition_replicascount', replicaCount, name, index);
      if (log === undefined) continue;
      const { sizeInBytes } = log;
      topicBytes = (topicBytes ?? 0) + sizeInBytes;
      out.add('kafka_log_log_size', sizeInBytes, name, index);
      if (!isLeader || !hasSession) continue;
      out.add('kafka_topic_partition_current_offset', log.highWatermark, name, index);
      out.add('kafka_topic_partition_oldest_offset', log.startOffset, name, index);
    }
    out.add('ottla_topic_size_bytes', topicBytes, name);
  }
  out.add('kafka_server_replicamanager_partitioncount', count.replicas);
  out.add('kafka_server_replicamanager_leadercount', count.leaders);
  out.add('kafka_server_replicamanager_underreplicatedpartitions', count.underReplicated);
  out.add('kafka_server_replicamanager_underminisrpartitioncount', count.underMinIsr);
  const offline = replicas.dirs.filter(({ isOffline }) => isOffline);
  out.add('kafka_log_logmanager_offlinelogdirectorycount', offline.length);
}

/** The whole cluster, if this is the unfenced broker with the lowest id. */
export function* clusterSeries(out: Exposition, nodeId: NodeId, image: MetadataImage): Steps {
  const brokers = [...image.brokers.values()].filter(({ isFenced }) => !isFenced);
  if (Math.min(...brokers.map(({ id }) => id)) !== nodeId) return;
  out.add('kafka_brokers', brokers.length);
  for (const { id, endpoints } of brokers) {
    const [first] = endpoints;
    out.add('kafka_broker_info', 1, id, first === undefined ? '' : hostAndPort(first));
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

/** Dashboards add these up, so only the active controller counts the partitions. */
export function* controllerSeries(out: Exposition, { quorum }: KafkaNode): Steps {
  const isActive = quorum.activeController !== undefined;
  let offline = 0;
  for (const { partitions } of isActive ? quorum.metadata.image.topics() : []) {
    for (const { leader } of partitions) {
      if (leader === NO_LEADER) offline += 1;
      yield;
    }
  }
  out.add('kafka_controller_kafkacontroller_activecontrollercount', isActive);
  out.add('kafka_controller_kafkacontroller_offlinepartitionscount', offline);
  out.add('kafka_controller_controllerstats_uncleanleaderelections_total', quorum.uncleanElections);
}

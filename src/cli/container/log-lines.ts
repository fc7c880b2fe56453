/** What `docker logs` shows. */
import type { KafkaNode } from '../../broker/node';

/** Testcontainers and many scripts wait for one of these lines of Kafka. */
export function readyLines({ nodeId }: Pick<KafkaNode, 'nodeId'>): string[] {
  const time = new Date().toISOString().replace('T', ' ').replace('.', ',').slice(0, -1);
  return [
    `[BrokerLifecycleManager id=${nodeId}] The broker has been unfenced. Transitioning from RECOVERY to RUNNING. (kafka.server.BrokerLifecycleManager)`,
    `[BrokerServer id=${nodeId}] Transition from STARTING to STARTED (kafka.server.BrokerServer)`,
    `[KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
    `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`,
  ].map((line) => `[${time}] INFO ${line}`);
}

/** Simulated brokers with a topic, for tests of the share coordinator and of dead letters. */
import { SHARE_STATE_TOPIC } from '../../../src/base/ids';
import { partitionFor } from '../../../src/broker/coordination/key-partitions';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { coordinatorKey, type SharePartitionKey } from '../../../src/share/persister';
import { BrokerCluster, type ClusterOptions } from '../../support/broker-cluster';

const STATE_PARTITIONS = 3;

/** Node 1 is also the only controller. The topic `t` has two partitions on it. */
export async function shareCluster(
  brokers: number,
  settings: Record<string, string> = {},
  more: Partial<ClusterOptions> = {},
) {
  const cluster = await BrokerCluster.start({
    roles: ['broker,controller', ...Array<'broker'>(brokers - 1).fill('broker')],
    settings: {
      'share.coordinator.state.topic.num.partitions': String(STATE_PARTITIONS),
      'share.coordinator.state.topic.replication.factor': String(brokers),
      ...settings,
    },
    ...more,
  });
  const createTopic = async (name: string, replicas: number[][], configs = {}) => {
    const topic = {
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
      configs: Object.entries<string>(configs).map(([name, value]) => ({ name, value })),
    };
    const request = { topics: [topic], timeoutMs: 5_000, validateOnly: false };
    const [created] = (await cluster.ask(1, CreateTopics, request)).topics;
    expect(created?.errorCode).toBe(0);
    return created?.topicId as string;
  };
  const topicId = await createTopic('t', [[1], [1]]);
  const servicesOf = (id: number) => cluster.broker(id).services;
  const statePartitionOf = (key: SharePartitionKey) =>
    partitionFor(coordinatorKey(key), STATE_PARTITIONS);
  return {
    cluster,
    createTopic,
    servicesOf,
    statePartitionOf,
    key: { groupId: 'g', topicId, partition: 0 },
    coordinatorOf: (key: SharePartitionKey) =>
      servicesOf(1).image().topicByName(SHARE_STATE_TOPIC)?.partitions.get(statePartitionOf(key))
        ?.leader as number,
  };
}

/** Creates and checks the topic of a registry, and finds its leader. */
import { type NodeId, SCHEMAS_REPLICAS } from '../../base/ids';
import type { Logger } from '../../platform/platform';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import { Metadata } from '../../protocol/apis/metadata';
import { ApiError, Errors } from '../../protocol/errors';
import { type ClusterClient, type ClusterMetadata, checked } from '../admin/cluster-client';
import { alterConfigs, describeConfigs } from '../admin/configs';
import { offsetRanges, partitionsOf } from '../admin/partitions';
import { createTopics } from '../admin/topics';
import { registryError } from './errors';

const COMPACTED = new Map([['cleanup.policy', 'compact']]);

/** The leader of partition 0, which is the only one that a registry uses. */
export interface Leadership {
  /** Undefined if the topic does not exist. */
  readonly topicId: string | undefined;
  readonly partitions: number;
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly replicas?: readonly NodeId[] | undefined;
}

export const NO_TOPIC: Leadership = {
  topicId: undefined,
  partitions: 0,
  leader: -1,
  leaderEpoch: -1,
};

export async function createTopic(client: ClusterClient, topic: string): Promise<void> {
  // A broker that is down counts too. Otherwise the topic would always have too few replicas.
  const request = (version: number) => ({
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: version >= 2,
  });
  const { brokers } = checked(await client.toAny(DescribeCluster, request), 'the cluster');
  const replicationFactor = Math.min(SCHEMAS_REPLICAS, brokers.length);
  await createTopics(client, [
    { topic, partitions: 1, replicationFactor, settings: COMPACTED, ifNotExists: true },
  ]);
}

/**
 * A client may have auto-created the topic with the broker's defaults. This turns compaction on if
 * the topic is empty. Otherwise it rejects with an HttpError, because the records could be those
 * of an application, which compaction would destroy.
 */
export async function checkTopic(client: ClusterClient, topic: string, log: Logger): Promise<void> {
  const resource = { type: 'topic', name: topic } as const;
  const configs = await describeConfigs(client, resource);
  const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value;
  const partitions = await partitionsOf(client, topic);
  if (partitions.length === 1 && policy === 'compact') return;
  const ranges = [...(await offsetRanges(client, partitions)).values()];
  const used = ranges.filter(({ start, end }) => start < end);
  if (used.some(({ partition }) => partition !== 0)) {
    const problem = `The topic ${topic} has records in partitions other than the first`;
    throw registryError(
      'storeFailed',
      `${problem}. The registry needs one partition. Delete the topic.`,
    );
  }
  if (policy === 'compact') return;
  const problem = `The topic ${topic} has cleanup.policy=${policy}, which would delete schemas`;
  const notCompacted = registryError(
    'storeFailed',
    `${problem}. Set cleanup.policy=compact on it.`,
  );
  if (used.length > 0) throw notCompacted;
  await alterConfigs(client, resource, COMPACTED).catch((error: unknown) => {
    const isDenied = error instanceof ApiError && error.code === Errors.TOPIC_AUTHORIZATION_FAILED;
    throw isDenied ? notCompacted : error;
  });
  log.warn('the schema registry has set cleanup.policy=compact on its empty topic', { topic });
}

/**
 * A broker that was frozen or cut off can still act as the leader while its successor accepts
 * records. That successor is a replica, so this queries the running replicas until `confirmations`
 * of them, or all, know no newer leader. Without the topic, it queries all brokers. Rejects with a
 * retriable error if too few confirm.
 */
export async function findLeader(
  client: ClusterClient,
  topic: string,
  confirmations: number,
): Promise<Leadership> {
  const metadata = await client.metadata([topic]);
  const found = leadershipIn(metadata, topic);
  const brokers = metadata.brokers.filter(({ nodeId }) => found.replicas?.includes(nodeId) ?? true);
  if (brokers.length <= 1) return found;
  const request = { topics: [{ name: topic }], allowAutoTopicCreation: false };
  let missing = Math.min(confirmations, brokers.length);
  return new Promise((resolve, reject) => {
    const results = brokers.map(async ({ nodeId }) => {
      const other = leadershipIn(await client.toBroker(nodeId, Metadata, request), topic);
      if (other.topicId !== found.topicId || other.leaderEpoch > found.leaderEpoch) {
        throw new ApiError(Errors.FENCED_LEADER_EPOCH, 'a broker has outdated metadata');
      }
      if (--missing === 0) resolve(found);
    });
    // Ignore a single failure, because other brokers may still confirm.
    Promise.allSettled(results)
      .then(() => Promise.all(results))
      .catch(reject);
  });
}

function leadershipIn({ topics: [found] }: ClusterMetadata, topic: string): Leadership {
  if (found?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) return NO_TOPIC;
  const { topicId, partitions } = checked(found, `topic ${topic}`);
  const first = partitions.find(({ partitionIndex }) => partitionIndex === 0);
  const { leaderId: leader = -1, leaderEpoch = -1, replicaNodes: replicas } = first ?? {};
  return { topicId, partitions: partitions.length, leader, leaderEpoch, replicas };
}

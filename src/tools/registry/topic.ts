/** Creates and checks the topic in which a registry stores its state, and finds its leader. */
import { type LeaderEpoch, type NodeId, SCHEMAS_REPLICAS, type Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { Logger } from '../../platform/platform';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import { Metadata } from '../../protocol/apis/metadata';
import { ApiError, Errors } from '../../protocol/errors';
import { NO_LEADER_EPOCH } from '../../protocol/records/batch';
import { type ClusterClient, type ClusterMetadata, checkResult } from '../admin/cluster-client';
import { alterConfigs, describeConfigs } from '../admin/configs';
import { listGroupsUnsorted } from '../admin/groups';
import {
  fetchOffsetRanges,
  fetchPartitionStates,
  NO_LEADER,
  type OffsetRange,
} from '../admin/partitions';
import { createTopics } from '../admin/topics';
import { RegistryError } from './errors';

const COMPACTION_SETTINGS = new Map([['cleanup.policy', 'compact']]);
/** The first version of DescribeCluster that can list brokers that are down (KIP-1073). */
const FENCED_BROKERS_VERSION = 2;
/** Confluent's registry and Karapace elect their only writer in a group with this protocol. */
const ELECTION_PROTOCOL = 'sr';

/** An existing topic with the leader of its partition 0, the only one that a registry uses. */
export interface Leadership {
  readonly topicId: Uuid;
  readonly partitionCount: number;
  /** NO_LEADER while the partition has none. */
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
}

/** Creates the topic with one compacted partition, unless it exists. */
export async function createTopic(client: ClusterClient, topic: string): Promise<void> {
  // A broker that is down counts too. Otherwise the topic would always have too few replicas.
  const response = await client.sendToAny(DescribeCluster, (version: number) => ({
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: version >= FENCED_BROKERS_VERSION,
  }));
  const { brokers } = checkResult(response, 'the cluster');
  const replicationFactor = Math.min(SCHEMAS_REPLICAS, brokers.length);
  await createTopics(client, [
    { topic, partitions: 1, replicationFactor, settings: COMPACTION_SETTINGS, ifNotExists: true },
  ]);
}

/**
 * Checks that the topic is compacted and uses only its first partition, because a client may have
 * auto-created it with the broker's defaults. This turns compaction on if the topic is empty.
 * Otherwise it rejects with a RegistryError, because the records could be those of an application,
 * which compaction would destroy.
 */
export async function ensureUsableTopic(
  client: ClusterClient,
  topic: string,
  log: Logger,
): Promise<void> {
  const configs = await describeConfigs(client, { type: 'topic', name: topic });
  const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value;
  const partitions = await fetchPartitionStates(client, topic);
  if (partitions.length === 1 && policy === 'compact') return;

  // Further partitions do no harm while they are empty.
  const ranges = await fetchOffsetRanges(client, partitions);
  const usedRanges = [...ranges.values()].filter(({ start, end }) => start < end);
  if (usedRanges.some(({ partition }) => partition !== 0)) {
    throw new RegistryError(
      'storeFailed',
      `The topic ${topic} has records in partitions other than the first. ` +
        'The registry needs one partition. Delete the topic.',
    );
  }
  if (policy === 'compact') return;

  if (usedRanges.length === 0) {
    const isCompacted = await tryEnableCompaction(client, topic, log);
    if (isCompacted) return;
  }
  throw new RegistryError(
    'storeFailed',
    `The topic ${topic} has cleanup.policy=${policy}, which would delete schemas. ` +
      'Set cleanup.policy=compact on it.',
  );
}

/** Returns false if the ACLs do not let the registry change the settings of the topic. */
async function tryEnableCompaction(
  client: ClusterClient,
  topic: string,
  log: Logger,
): Promise<boolean> {
  try {
    await alterConfigs(client, { type: 'topic', name: topic }, COMPACTION_SETTINGS);
  } catch (error) {
    if (error instanceof ApiError && error.code === Errors.TOPIC_AUTHORIZATION_FAILED) return false;
    throw error;
  }
  log.warn('the schema registry has set cleanup.policy=compact on its empty topic', { topic });
  return true;
}

/**
 * Rejects with a RegistryError while Confluent's registry or Karapace is running. They ignore our
 * compare-and-swap, so they could give an id of ours to another schema.
 */
export async function checkNoOtherOwner(client: ClusterClient, topic: string): Promise<void> {
  const groups = await listGroupsUnsorted(client);
  const owner = groups
    .filter(({ protocol }) => protocol === ELECTION_PROTOCOL)
    .find(({ state }) => state !== 'Empty' && state !== 'Dead');
  if (owner === undefined) return;
  throw new RegistryError(
    'notPermitted',
    `Another schema registry owns ${topic} (its group is ${owner.group}). ` +
      'Send changes to that registry, or stop it.',
  );
}

/**
 * Fetches the start and the end of the log. Unlike Fetch, ListOffsets waits until a new leader
 * knows all that its predecessor has acknowledged.
 */
export async function fetchOffsetRange(
  client: ClusterClient,
  topic: string,
  { leader, leaderEpoch }: Leadership,
): Promise<OffsetRange> {
  const partition = { topic, partition: 0, leader, currentLeaderEpoch: leaderEpoch };
  const [range] = (await fetchOffsetRanges(client, [partition])).values();
  invariant(range !== undefined, 'each requested partition gets a range');
  return range;
}

/**
 * Finds the leader, and has other brokers confirm it. A broker that was frozen or cut off can still
 * act as the leader while its successor accepts records. That successor is a replica, so this
 * queries the running replicas until `confirmations` of them (at least 1), or all, know no newer
 * leader. Without replicas, it queries all brokers.
 *
 * Resolves with undefined if the topic does not exist. If too few brokers confirm, it rejects with
 * the error of one that did not, which is FENCED_LEADER_EPOCH if that broker disagrees.
 */
export async function findLeader(
  client: ClusterClient,
  topic: string,
  confirmations: number,
): Promise<Leadership | undefined> {
  const metadata = await client.fetchMetadata([topic]);
  const leadership = toLeadership(metadata, topic);
  const replicas = leadership?.replicas ?? [];
  const brokers = metadata.brokers.filter(
    ({ nodeId }) => replicas.length === 0 || replicas.includes(nodeId),
  );
  // With at most one running replica, no successor can be running beside the leader.
  if (brokers.length <= 1) return leadership;

  const request = { topics: [{ name: topic }], allowAutoTopicCreation: false };
  const attempts = brokers.map(async ({ nodeId }) => {
    const response = await client.sendToBroker(nodeId, Metadata, request);
    const brokerView = toLeadership(response, topic);
    if (brokerView?.topicId !== leadership?.topicId || isSuperseded(leadership, brokerView)) {
      throw new ApiError(Errors.FENCED_LEADER_EPOCH, 'a broker has outdated metadata');
    }
  });
  await waitForSuccesses(attempts, Math.min(confirmations, brokers.length));
  return leadership;
}

/** Whether both are leaderships of the same topic, and `other` has a later epoch. */
export function isSuperseded(
  leadership: Leadership | undefined,
  other: Leadership | undefined,
): boolean {
  if (leadership === undefined || other === undefined) return false;
  return other.topicId === leadership.topicId && other.leaderEpoch > leadership.leaderEpoch;
}

/** Resolves as soon as enough attempts have succeeded. It rejects only after all have ended. */
function waitForSuccesses(attempts: readonly Promise<void>[], minCount: number): Promise<void> {
  invariant(minCount >= 1 && minCount <= attempts.length, 'one of the attempts ends the wait');
  return new Promise((resolve, reject) => {
    let successCount = 0;
    const countedAttempts = attempts.map(async (attempt) => {
      await attempt;
      successCount += 1;
      if (successCount === minCount) resolve();
    });
    void Promise.allSettled(countedAttempts).then((outcomes) => {
      const failure = outcomes.find((outcome) => outcome.status === 'rejected');
      if (failure !== undefined && successCount < minCount) reject(failure.reason);
    });
  });
}

/** Reads the response to a request for `topic` alone. Returns undefined if it does not exist. */
function toLeadership(metadata: ClusterMetadata, topic: string): Leadership | undefined {
  const [topicMetadata] = metadata.topics;
  if (topicMetadata?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) return undefined;

  const { topicId, partitions } = checkResult(topicMetadata, `topic ${topic}`);
  const partition = partitions.find(({ partitionIndex }) => partitionIndex === 0);
  // If the response lacks the partition, it counts as leaderless, so that the caller retries.
  return {
    topicId,
    partitionCount: partitions.length,
    leader: partition?.leaderId ?? NO_LEADER,
    leaderEpoch: partition?.leaderEpoch ?? NO_LEADER_EPOCH,
    replicas: partition?.replicaNodes ?? [],
  };
}

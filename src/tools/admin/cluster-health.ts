/** Finds out which nodes of a cluster are up, and how well its partitions are replicated. */

import type { NodeId } from '../../base/ids';
import { inTurns, type Steps, sortInTurns } from '../../base/steps';
import { ChannelError, withResponseTimeout } from '../../client/channel';
import type { RequestDraft } from '../../protocol/api';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import { Metadata } from '../../protocol/apis/metadata';
import {
  type ClusterClient,
  type ClusterMetadata,
  checkResult,
  isRetriableError,
} from './cluster-client';
import { hasLeader, type PartitionState, toPartitionStates } from './partitions';
import type { Quorum } from './quorum';

/** A node counts as unreachable if it does not respond for this long. */
export const UNREACHABLE_MS = 2_000;

export interface BrokerHealth {
  readonly id: NodeId;
  /** `host:port`. Null if the cluster does not report it. */
  readonly address: string | null;
  readonly rack: string | null;
  /** A broker is `unreachable` from its failure until the controller fences it. */
  readonly state: 'running' | 'unreachable' | 'fenced';
}

/** The state of a controller, as the leader of the metadata quorum sees it. */
export interface VoterHealth {
  readonly id: NodeId;
  /** `host:port`. Null if the cluster does not report it. */
  readonly address: string | null;
  readonly isUnresponsive: boolean;
  /** In records of the metadata log. Null if the voter has not fetched from this leader. */
  readonly lag: number | null;
}

/** From worst to best. `leader-unreachable` lasts until a controller replaces the leader. */
const CONDITIONS = ['offline', 'leader-unreachable', 'under-replicated', 'healthy'] as const;
export type Condition = (typeof CONDITIONS)[number];

/** The replicas on one broker. Each is either leading, following or out of sync. */
export interface ReplicaCounts {
  leading: number;
  following: number;
  outOfSync: number;
  /** How many partitions that the broker leads have no running in-sync replica to take over. */
  irreplaceable: number;
}

export const NO_REPLICAS: Readonly<ReplicaCounts> = {
  leading: 0,
  following: 0,
  outOfSync: 0,
  irreplaceable: 0,
};

/** Selects the partitions to list. It does not affect the counts by condition or broker. */
export interface PartitionQuery {
  readonly isWanted: (partition: {
    readonly topic: string;
    readonly isInternal: boolean;
    readonly condition: Condition;
  }) => boolean;
  readonly limit: number;
}

type PartitionRow = PartitionState & { readonly condition: Condition };

export interface PartitionHealth {
  readonly counts: Readonly<Record<Condition, number>>;
  readonly byBroker: ReadonlyMap<NodeId, Readonly<ReplicaCounts>>;
  /** For each leader, the brokers that follow it. */
  readonly followers: ReadonlyMap<NodeId, ReadonlySet<NodeId>>;
  /** How many partitions match the query, regardless of its limit. */
  readonly matchCount: number;
  /** The matches up to the limit: the worst first, and then by name. */
  readonly matches: readonly PartitionRow[];
}

/** The first version of DescribeCluster that can list fenced brokers (KIP-1073). */
const FENCED_BROKERS_VERSION = 2;

/** Creates a DescribeCluster request that also lists fenced brokers, which Metadata omits. */
export function createDescribeBrokersRequest(
  version: number,
): RequestDraft<typeof DescribeCluster> {
  return {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: version >= FENCED_BROKERS_VERSION,
  };
}

/** Probes each broker in `metadata`, and adds the fenced ones. Takes at most `UNREACHABLE_MS`. */
export async function probeBrokers(
  client: ClusterClient,
  metadata: ClusterMetadata,
): Promise<BrokerHealth[]> {
  const [brokers, cluster] = await Promise.all([
    Promise.all(metadata.brokers.map((broker) => probeBroker(client, broker))),
    waitForResponse(client, client.sendToAny(DescribeCluster, createDescribeBrokersRequest)),
  ]);
  if (cluster === undefined) return brokers;
  checkResult(cluster, 'cluster');

  const probedIds = new Set(brokers.map(({ id }) => id));
  for (const { brokerId: id, host, port, rack, isFenced } of cluster.brokers) {
    if (probedIds.has(id)) continue;
    // A broker that is not fenced has joined since `metadata` was fetched.
    brokers.push({ id, address: `${host}:${port}`, rack, state: isFenced ? 'fenced' : 'running' });
  }
  return brokers;
}

async function probeBroker(
  client: ClusterClient,
  { nodeId, host, port, rack }: ClusterMetadata['brokers'][number],
): Promise<BrokerHealth> {
  const request = { topics: [], allowAutoTopicCreation: false };
  const response = await waitForResponse(client, client.sendToBroker(nodeId, Metadata, request));
  const state = response === undefined ? 'unreachable' : 'running';
  return { id: nodeId, address: `${host}:${port}`, rack, state };
}

/** Resolves with undefined if the node is down, slow, or too old for the request. */
async function waitForResponse<T>(
  client: ClusterClient,
  response: Promise<T>,
): Promise<T | undefined> {
  try {
    return await withResponseTimeout(client.platform.clock, 'the node', response, UNREACHABLE_MS);
  } catch (error) {
    if (error instanceof ChannelError || isRetriableError(error)) return undefined;
    throw error;
  }
}

/** Derives the state of each voter from its latest fetch. */
export function assessVoters({
  leaderId,
  currentVoters,
  highWatermark,
  nodes,
}: Quorum): VoterHealth[] {
  // The leader reports its current time as its own last fetch. Before Kafka 3.3, all times are -1.
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId);
  const leaderTimeMs = leader?.lastFetchTimestamp ?? -1;

  return currentVoters.map(({ replicaId: id, logEndOffset, lastFetchTimestamp }) => {
    const listener = nodes.find(({ nodeId }) => nodeId === id)?.listeners[0];
    const hasFetched = logEndOffset >= 0;
    return {
      id,
      address: listener === undefined ? null : `${listener.host}:${listener.port}`,
      isUnresponsive: !hasFetched || leaderTimeMs - lastFetchTimestamp > UNREACHABLE_MS,
      lag: hasFetched ? Math.max(0, highWatermark - logEndOffset) : null,
    };
  });
}

/** Counts all partitions and lists those that match `query`, without blocking the event loop. */
export async function assessPartitions(
  client: ClusterClient,
  metadata: ClusterMetadata,
  runningBrokers: ReadonlySet<NodeId>,
  query: PartitionQuery,
): Promise<PartitionHealth> {
  const { clock } = client.platform;
  // `localeCompare` would be too slow for thousands of topics.
  const topics = await sortInTurns(clock, metadata.topics, (left, right) =>
    (left.name ?? '') < (right.name ?? '') ? -1 : 1,
  );
  return inTurns(clock, assessInSteps(topics, runningBrokers, query));
}

function* assessInSteps(
  topics: ClusterMetadata['topics'],
  runningBrokers: ReadonlySet<NodeId>,
  { isWanted, limit }: PartitionQuery,
): Steps<PartitionHealth> {
  const counts = { offline: 0, 'leader-unreachable': 0, 'under-replicated': 0, healthy: 0 };
  const byBroker = new Map<NodeId, ReplicaCounts>();
  const followers = new Map<NodeId, Set<NodeId>>();
  const rows: Record<Condition, PartitionRow[]> = {
    offline: [],
    'leader-unreachable': [],
    'under-replicated': [],
    healthy: [],
  };
  let matchCount = 0;

  for (const topic of topics) {
    for (const partition of toPartitionStates(topic)) {
      yield;
      const condition = classifyPartition(partition, runningBrokers);
      counts[condition] += 1;
      addReplicaCounts(partition, runningBrokers, byBroker);
      if (hasLeader(partition)) addFollowers(partition, followers);

      if (!isWanted({ topic: partition.topic, isInternal: topic.isInternal, condition })) continue;
      matchCount += 1;
      if (rows[condition].length < limit) rows[condition].push({ ...partition, condition });
    }
  }

  const worstRows = CONDITIONS.flatMap((condition) => rows[condition]).slice(0, limit);
  return { counts, byBroker, followers, matchCount, matches: worstRows };
}

function classifyPartition(
  partition: PartitionState,
  runningBrokers: ReadonlySet<NodeId>,
): Condition {
  if (!hasLeader(partition)) return 'offline';
  if (!runningBrokers.has(partition.leader)) return 'leader-unreachable';
  return partition.isr.length < partition.replicas.length ? 'under-replicated' : 'healthy';
}

function addReplicaCounts(
  partition: PartitionState,
  runningBrokers: ReadonlySet<NodeId>,
  countsByBroker: Map<NodeId, ReplicaCounts>,
): void {
  const { leader, replicas, isr } = partition;
  for (const replica of replicas) {
    const counts = countsByBroker.get(replica) ?? { ...NO_REPLICAS };
    countsByBroker.set(replica, counts);
    if (replica === leader) {
      counts.leading += 1;
      const canFailOver = isr.some((id) => id !== leader && runningBrokers.has(id));
      if (!canFailOver) counts.irreplaceable += 1;
    } else if (hasLeader(partition) && isr.includes(replica)) {
      counts.following += 1;
    } else {
      counts.outOfSync += 1;
    }
  }
}

function addFollowers(
  { leader, replicas }: PartitionState,
  followersByLeader: Map<NodeId, Set<NodeId>>,
): void {
  const followers = followersByLeader.get(leader) ?? new Set();
  for (const replica of replicas) {
    if (replica !== leader) followers.add(replica);
  }
  followersByLeader.set(leader, followers);
}

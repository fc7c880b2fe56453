/** The nodes of a cluster, which of them are up, and how well the partitions are replicated. */
import type { NodeId } from '../../base/ids';
import { inTurns, type Steps, sortInTurns } from '../../base/steps';
import { ChannelError, withResponseTimeout } from '../../client/channel';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import { Metadata } from '../../protocol/apis/metadata';
import { type ClusterClient, type ClusterMetadata, checked, isTemporary } from './cluster-client';
import type { PartitionState } from './partitions';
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

/** Probes each broker in `metadata`, which takes at most `UNREACHABLE_MS`. */
export async function brokerHealth(
  client: ClusterClient,
  metadata: ClusterMetadata,
): Promise<BrokerHealth[]> {
  const probes = metadata.brokers.map(async ({ nodeId: id, host, port, rack }) => {
    const probe = client.toBroker(id, Metadata, { topics: [], allowAutoTopicCreation: false });
    const state = (await responseInTime(client, probe)) === undefined ? 'unreachable' : 'running';
    return { id, address: `${host}:${port}`, rack, state } as const;
  });
  const described = client.toAny(DescribeCluster, (version) => ({
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: version >= 2,
  }));
  const [listed, cluster] = await Promise.all([
    Promise.all(probes),
    responseInTime(client, described),
  ]);
  const fenced = (cluster === undefined ? [] : checked(cluster, 'cluster').brokers)
    .filter(({ brokerId }) => !listed.some(({ id }) => id === brokerId))
    .map(({ brokerId: id, host, port, rack, isFenced }): BrokerHealth => {
      return { id, address: `${host}:${port}`, rack, state: isFenced ? 'fenced' : 'running' };
    });
  return [...listed, ...fenced];
}

/** Undefined if the node is down, slow, or too old for the request. */
async function responseInTime<T>(
  client: ClusterClient,
  response: Promise<T>,
): Promise<T | undefined> {
  try {
    return await withResponseTimeout(client.platform.clock, 'the node', response, UNREACHABLE_MS);
  } catch (error) {
    if (error instanceof ChannelError || isTemporary(error)) return undefined;
    throw error;
  }
}

/** `lag` is in records of the metadata log, or null if this leader has not heard of the voter. */
export function voterHealth({ leaderId, currentVoters, highWatermark, nodes }: Quorum) {
  const nowMs = currentVoters.find(({ replicaId }) => replicaId === leaderId)?.lastFetchTimestamp;
  return currentVoters.map(({ replicaId: id, logEndOffset, lastFetchTimestamp }) => {
    const [listener] = nodes.find(({ nodeId }) => nodeId === id)?.listeners ?? [];
    // Before Kafka 3.3, all times are -1.
    const isUnresponsive = logEndOffset < 0 || (nowMs ?? -1) - lastFetchTimestamp > UNREACHABLE_MS;
    return {
      id,
      address: listener === undefined ? null : `${listener.host}:${listener.port}`,
      isUnresponsive,
      lag: logEndOffset < 0 ? null : Math.max(0, highWatermark - logEndOffset),
    };
  });
}

/** From worst to best. Without a quorum, an unreachable leader stays the leader. */
const CONDITIONS = ['offline', 'leader-unreachable', 'under-replicated', 'healthy'] as const;
export type Condition = (typeof CONDITIONS)[number];

/** The replicas on one broker. Each counts in one of the first three. */
export interface ReplicaCounts {
  leading: number;
  following: number;
  outOfSync: number;
  /** How many partitions that it leads have no other in-sync replica that could take over. */
  irreplaceable: number;
}

export interface PartitionQuery {
  /** Which partitions to list. All are counted. */
  readonly isWanted: (partition: PartitionState, isInternal: boolean, is: Condition) => boolean;
  readonly limit: number;
}

/** Counts all partitions, and lists the wanted ones: the worst first, and then by name. */
export async function partitionHealth(
  client: ClusterClient,
  metadata: ClusterMetadata,
  running: ReadonlySet<NodeId>,
  { isWanted, limit }: PartitionQuery,
) {
  const counts = { offline: 0, 'leader-unreachable': 0, 'under-replicated': 0, healthy: 0 };
  const byBroker = new Map<NodeId, ReplicaCounts>();
  /** For each leader, the brokers that follow it. */
  const followers = new Map<NodeId, Set<NodeId>>();
  const rows = CONDITIONS.map((): (PartitionState & { condition: Condition })[] => []);
  let wanted = 0;
  const { clock } = client.platform;
  // `localeCompare` would be too slow for thousands of topics.
  const topics = await sortInTurns(clock, metadata.topics, (one, other) =>
    (one.name ?? '') < (other.name ?? '') ? -1 : 1,
  );
  function* counting(): Steps {
    for (const { name, isInternal, partitions } of topics) {
      for (const one of [...partitions].sort((a, b) => a.partitionIndex - b.partitionIndex)) {
        yield;
        const { leaderId: leader, replicaNodes: replicas, isrNodes: isr } = one;
        const state = { topic: name ?? '', partition: one.partitionIndex, leader, replicas, isr };
        const condition = conditionOf(state, running);
        counts[condition] += 1;
        countReplicas(state, running, byBroker);
        if (leader >= 0) {
          const others = followers.get(leader) ?? new Set();
          for (const id of replicas) if (id !== leader) others.add(id);
          followers.set(leader, others);
        }
        if (!isWanted(state, isInternal, condition)) continue;
        wanted += 1;
        const list = rows[CONDITIONS.indexOf(condition)];
        if (list !== undefined && list.length < limit) list.push({ ...state, condition });
      }
    }
  }
  await inTurns(clock, counting());
  return { counts, byBroker, followers, wanted, listed: rows.flat().slice(0, limit) };
}

function conditionOf(
  { leader, replicas, isr }: PartitionState,
  running: ReadonlySet<NodeId>,
): Condition {
  if (leader < 0) return 'offline';
  if (!running.has(leader)) return 'leader-unreachable';
  return isr.length < replicas.length ? 'under-replicated' : 'healthy';
}

function countReplicas(
  { leader, replicas, isr }: PartitionState,
  running: ReadonlySet<NodeId>,
  byBroker: Map<NodeId, ReplicaCounts>,
): void {
  for (const id of replicas) {
    const counts = byBroker.get(id) ?? { ...NO_REPLICAS };
    byBroker.set(id, counts);
    if (id === leader) {
      counts.leading += 1;
      if (!isr.some((other) => other !== id && running.has(other))) counts.irreplaceable += 1;
    } else if (leader >= 0 && isr.includes(id)) counts.following += 1;
    else counts.outOfSync += 1;
  }
}

export const NO_REPLICAS: Readonly<ReplicaCounts> = {
  leading: 0,
  following: 0,
  outOfSync: 0,
  irreplaceable: 0,
};

/** The endpoints for one partition, and for an overview that works even if nodes are down. */
import { MAX_TOPIC_LENGTH, type NodeId } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { withResponseTimeout } from '../../../client/channel';
import { isRetriableError, isUnsupportedApiError } from '../../admin/cluster-client';
import {
  assessPartitions,
  assessVoters,
  type BrokerHealth,
  NO_REPLICAS,
  type PartitionHealth,
  type PartitionQuery,
  probeBrokers,
  type ReplicaCounts,
  UNREACHABLE_MS,
  type VoterHealth,
} from '../../admin/cluster-health';
import { fetchPartitionStates } from '../../admin/partitions';
import { describeQuorum } from '../../admin/quorum';
import { readFlag, readInteger, readOptional, readString } from '../arguments';
import type { ConsoleContext } from '../context';
import { type ControlStatus, fetchControlStatus } from '../controls';
import { defineRead } from '../endpoint';
import { type Failure, toFailure } from '../failures';

/** A broker or a controller, with all that the brokers, the quorum and the test controls report. */
export interface ClusterNode extends Omit<BrokerHealth, 'state'> {
  /** Only the test controls know `stopped` and `paused`. */
  readonly state: BrokerHealth['state'] | 'stopped' | 'paused' | 'unknown';
  readonly isBroker: boolean;
  /** Null if no active controller has responded since the console started. */
  readonly isVoter: boolean | null;
  /** How many records of the metadata log a voter lacks. Null if that is not known. */
  readonly metadataLag: number | null;
  /** Null if the node is not a broker, or if no broker responds. */
  readonly replicas: ReplicaCounts | null;
  /** The brokers that replicate partitions from this one. */
  readonly followers: readonly NodeId[];
}

export type QuorumState =
  | { readonly state: 'active'; readonly leaderId: NodeId; readonly epoch: number }
  /** No active controller responds. */
  | { readonly state: 'unresponsive' }
  /** The cluster does not use KRaft. */
  | { readonly state: 'absent' }
  | ({ readonly state: 'failed' } & Failure);

export interface ClusterOverview {
  readonly clusterId: string | null;
  readonly quorum: QuorumState;
  readonly nodes: readonly ClusterNode[];
  /** Null if no broker responds. */
  readonly partitions: {
    readonly counts: PartitionHealth['counts'];
    /** How many partitions match the query. */
    readonly matchCount: number;
    /** The least healthy of the matching partitions. */
    readonly listed: PartitionHealth['matches'];
  } | null;
}

interface BrokerReport {
  readonly clusterId: string | null;
  readonly brokers: readonly BrokerHealth[];
  readonly health: PartitionHealth;
}

/** What each source knows about the nodes. An unavailable source is empty or undefined. */
interface NodeSources {
  readonly brokers: readonly BrokerHealth[];
  readonly health: PartitionHealth | undefined;
  /** The last known voters. Their health is outdated unless `isQuorumActive`. */
  readonly voters: readonly VoterHealth[] | undefined;
  readonly isQuorumActive: boolean;
  readonly controlledNodes: ControlStatus['nodes'];
}

const MAX_LISTED_PARTITIONS = 200;
/**
 * The voters that each console saw last. Only an active controller reports them, but the page needs
 * them most when no controller is active.
 */
const lastVoters = new WeakMap<ConsoleContext, readonly VoterHealth[]>();

/**
 * Reports the health of the quorum, the nodes and the partitions. It lists the partitions whose
 * topic contains `topic`, but healthy partitions of internal topics only with `internal`.
 */
export const overview = defineRead(
  '/cluster',
  async (context, { query }): Promise<ClusterOverview> => {
    const partitionQuery = readPartitionQuery(query);
    const [report, quorum, controlStatus] = await Promise.all([
      fetchBrokerReport(context, partitionQuery),
      refreshQuorumState(context),
      context.controls && fetchControlStatus(context),
    ]);

    const health = report?.health;
    const sources: NodeSources = {
      brokers: report?.brokers ?? [],
      health,
      // If the quorum is active, `refreshQuorumState` has just updated these.
      voters: lastVoters.get(context),
      isQuorumActive: quorum.state === 'active',
      controlledNodes: controlStatus?.nodes ?? [],
    };
    return {
      clusterId: report?.clusterId ?? null,
      quorum,
      nodes: listNodeIds(sources).map((id) => describeNode(id, sources)),
      partitions: health
        ? { counts: health.counts, matchCount: health.matchCount, listed: health.matches }
        : null,
    };
  },
);

/** Reports the leader and the replicas of one `partition` of `topic`. */
export const partitionDetail = defineRead('/cluster/partition', async ({ client }, { query }) => {
  const topic = readString(query, 'topic', MAX_TOPIC_LENGTH);
  const [state] = await fetchPartitionStates(client, topic, readInteger(query, 'partition'));
  invariant(state !== undefined, 'Fetching a partition fails if it does not exist.');
  return state;
});

function readPartitionQuery(query: URLSearchParams): PartitionQuery {
  const topicFilter = readOptional(query, 'topic', readString, MAX_TOPIC_LENGTH) ?? '';
  const withInternal = readFlag(query, 'internal');
  return {
    limit: MAX_LISTED_PARTITIONS,
    isWanted({ topic, isInternal, condition }) {
      const isHidden = isInternal && !withInternal && condition === 'healthy';
      return !isHidden && topic.includes(topicFilter);
    },
  };
}

function listNodeIds({ brokers, health, voters = [], controlledNodes }: NodeSources): NodeId[] {
  const ids = new Set(health?.byBroker.keys());
  for (const { id } of [...brokers, ...voters]) ids.add(id);
  for (const { nodeId } of controlledNodes) ids.add(nodeId);
  return [...ids].sort((a, b) => a - b);
}

function describeNode(id: NodeId, sources: NodeSources): ClusterNode {
  const { brokers, health, voters, isQuorumActive, controlledNodes } = sources;
  const broker = brokers.find((node) => node.id === id);
  const voter = voters?.find((node) => node.id === id);
  const currentVoter = isQuorumActive ? voter : undefined;
  const controlledState = controlledNodes.find(({ nodeId }) => nodeId === id)?.state;
  const replicas = health?.byBroker.get(id);
  // Before Kafka 4, a fenced broker shows only as a replica.
  const isBroker = broker !== undefined || controlledState !== undefined || replicas !== undefined;
  const hasMetadata = health !== undefined;

  function determineState(): ClusterNode['state'] {
    if (controlledState === 'paused' || controlledState === 'stopped') return controlledState;
    if (broker !== undefined) return broker.state;
    // A broker that is missing from the cluster's own list of brokers is fenced.
    if (isBroker && hasMetadata) return 'fenced';
    if (currentVoter === undefined) return 'unknown';
    return currentVoter.isUnresponsive ? 'unreachable' : 'running';
  }

  return {
    id,
    address: broker?.address ?? voter?.address ?? null,
    rack: broker?.rack ?? null,
    state: determineState(),
    isBroker,
    isVoter: voters === undefined ? null : voter !== undefined,
    metadataLag: currentVoter?.lag ?? null,
    replicas: isBroker && hasMetadata ? (replicas ?? NO_REPLICAS) : null,
    followers: Array.from(health?.followers.get(id) ?? []),
  };
}

/** Resolves with undefined if no broker responds and the test controls are on. */
async function fetchBrokerReport(
  { client, controls }: ConsoleContext,
  query: PartitionQuery,
): Promise<BrokerReport | undefined> {
  const metadata = await client.fetchMetadata(null).catch((error: unknown) => {
    // With the test controls, the overview is useful without brokers, because it can start them.
    if (controls !== undefined && isRetriableError(error)) return undefined;
    throw error;
  });
  if (metadata === undefined) return undefined;

  const brokers = await probeBrokers(client, metadata);
  const runningIds = brokers.filter(({ state }) => state === 'running').map(({ id }) => id);
  const health = await assessPartitions(client, metadata, new Set(runningIds), query);
  return { clusterId: metadata.clusterId, brokers, health };
}

/** Asks the active controller for the state of the quorum, and updates `lastVoters`. */
async function refreshQuorumState(context: ConsoleContext): Promise<QuorumState> {
  // Without an active controller, this request would block the connection of the shared client.
  const client = context.createClient();
  try {
    const { clock } = context.platform;
    const quorum = await withResponseTimeout(
      clock,
      'the controller',
      describeQuorum(client),
      UNREACHABLE_MS,
    );
    lastVoters.set(context, assessVoters(quorum));
    return { state: 'active', leaderId: quorum.leaderId, epoch: quorum.leaderEpoch };
  } catch (error) {
    if (isUnsupportedApiError(error)) return { state: 'absent' };
    if (isRetriableError(error)) return { state: 'unresponsive' };
    return { state: 'failed', ...toFailure(error) };
  } finally {
    client.close();
  }
}

/** The endpoint for the overview of the cluster. It works even if nodes or the quorum are down. */
import { MAX_TOPIC_LENGTH } from '../../../base/ids';
import { ChannelError, withResponseTimeout } from '../../../client/channel';
import { isTemporary } from '../../admin/cluster-client';
import {
  type BrokerHealth,
  brokerHealth,
  NO_REPLICAS,
  type PartitionQuery,
  partitionHealth,
  type ReplicaCounts,
  UNREACHABLE_MS,
  voterHealth,
} from '../../admin/cluster-health';
import { type PartitionState, partitionsOf } from '../../admin/partitions';
import { describeQuorum } from '../../admin/quorum';
import { flag, integer, optional, string } from '../arguments';
import type { ConsoleContext } from '../context';
import { controlStatus } from '../controls';
import { read } from '../endpoint';
import { type Failure, failureOf } from '../failures';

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
  readonly followers: readonly number[];
}

type Voter = ReturnType<typeof voterHealth>[number];

export type QuorumState =
  | { readonly state: 'active'; readonly leaderId: number; readonly epoch: number }
  /** No active controller responds, or the cluster does not use KRaft. */
  | { readonly state: 'unresponsive' | 'absent' }
  | ({ readonly state: 'failed' } & Failure);

const MAX_LISTED = 200;
/** Only the active controller reports the voters, and they matter most when there is none. */
const lastVoters = new WeakMap<ConsoleContext, readonly Voter[]>();

/**
 * `topic` (a part of its name) and `internal` choose the partitions in the list. Unhealthy internal
 * partitions are always included. `partitions` is null if no broker runs.
 */
export const overview = read('/cluster', async (context, { query }) => {
  const topic = optional(query, 'topic', string, MAX_TOPIC_LENGTH) ?? '';
  const withInternal = flag(query, 'internal');
  const isWanted: PartitionQuery['isWanted'] = (partition, isInternal, condition) =>
    (withInternal || !isInternal || condition !== 'healthy') && partition.topic.includes(topic);
  const [seen, quorum, status] = await Promise.all([
    readBrokers(context, { isWanted, limit: MAX_LISTED }),
    readQuorum(context),
    context.controls && controlStatus(context),
  ]);
  const voters = lastVoters.get(context);
  const { brokers = [], health } = seen ?? {};
  const ids = new Set([
    ...[...brokers, ...(voters ?? [])].map(({ id }) => id),
    ...(health?.byBroker.keys() ?? []),
    ...(status?.nodes ?? []).map(({ nodeId }) => nodeId),
  ]);
  const nodeOf = (id: number): ClusterNode => {
    const broker = brokers.find((one) => one.id === id);
    const voter = voters?.find((one) => one.id === id);
    const process = status?.nodes.find(({ nodeId }) => nodeId === id);
    // Before Kafka 4, a fenced broker shows only as a replica.
    const isBroker = (broker ?? process ?? health?.byBroker.get(id)) !== undefined;
    const reported = quorum.state === 'active' ? voter : undefined;
    const asVoter =
      reported === undefined ? 'unknown' : reported.isUnresponsive ? 'unreachable' : 'running';
    const state = broker?.state ?? (isBroker && health !== undefined ? 'fenced' : asVoter);
    return {
      id,
      address: broker?.address ?? voter?.address ?? null,
      rack: broker?.rack ?? null,
      state: (process && PROCESS_STATES[process.state]) ?? state,
      isBroker,
      isVoter: voters === undefined ? null : voter !== undefined,
      metadataLag: reported?.lag ?? null,
      replicas: isBroker && health !== undefined ? (health.byBroker.get(id) ?? NO_REPLICAS) : null,
      followers: [...(health?.followers.get(id) ?? [])],
    };
  };
  return {
    clusterId: seen?.clusterId ?? null,
    quorum,
    nodes: [...ids].sort((one, other) => one - other).map(nodeOf),
    partitions: health
      ? { counts: health.counts, wanted: health.wanted, listed: health.listed }
      : null,
  };
});

/** The leader and the replicas of one partition. */
export const onePartition = read('/cluster/partition', async ({ client }, { query }) => {
  const [state] = await partitionsOf(
    client,
    string(query, 'topic', MAX_TOPIC_LENGTH),
    integer(query, 'partition'),
  );
  return state as PartitionState;
});

export type ClusterOverview = Awaited<ReturnType<typeof overview.handle>>;

const PROCESS_STATES = { running: undefined, paused: 'paused', stopped: 'stopped' } as const;

/** Undefined if no broker responds, but the test controls can start one. */
async function readBrokers({ client, controls }: ConsoleContext, query: PartitionQuery) {
  const metadata = await client.metadata(null).catch((error: unknown) => {
    if (controls === undefined || !isTemporary(error)) throw error;
  });
  if (metadata === undefined) return undefined;
  const brokers = await brokerHealth(client, metadata);
  const running = new Set(brokers.filter(({ state }) => state === 'running').map(({ id }) => id));
  const health = await partitionHealth(client, metadata, running, query);
  return { clusterId: metadata.clusterId, brokers, health };
}

async function readQuorum(context: ConsoleContext): Promise<QuorumState> {
  // Without an active controller, this request blocks its connection to the broker.
  const client = context.newClient();
  try {
    const { clock } = context.platform;
    const quorum = await withResponseTimeout(
      clock,
      'the controller',
      describeQuorum(client),
      UNREACHABLE_MS,
    );
    lastVoters.set(context, voterHealth(quorum));
    return { state: 'active', leaderId: quorum.leaderId, epoch: quorum.leaderEpoch };
  } catch (error) {
    if (error instanceof ChannelError && error.failure === 'unsupported')
      return { state: 'absent' };
    return isTemporary(error)
      ? { state: 'unresponsive' }
      : { state: 'failed', ...failureOf(error) };
  } finally {
    client.close();
  }
}

/**
 * `kafka-cluster cluster-id` and `kafka-metadata-quorum describe`, with the same output as Kafka's
 * scripts. ottla has only these two of their commands, which health checks call.
 */
import { ZERO_UUID } from '../../base/ids';
import { hostAndPort } from '../../settings/listeners';
import { describeQuorum, type Quorum } from '../../tools/admin/quorum';
import { retryUntilTimeout } from '../shared/retry';
import { defineFlag, UsageError } from './arguments';
import { CONNECTION_OPTIONS, CONTROLLER_OPTION, waitForCluster } from './connection';
import { alignCells } from './table';
import type { Tool } from './tool';

type Replica = Quorum['currentVoters'][number];

/** Kafka's value for a timestamp or duration that is not known. */
const UNKNOWN_TIME = -1;
const STATUS_LABEL_WIDTH = 24;
const REPLICATION_HEADINGS = [
  'NodeId',
  'DirectoryId',
  'LogEndOffset',
  'Lag',
  'LastFetchTimestamp',
  'LastCaughtUpTimestamp',
  'Status',
];

const CLUSTER_COMMANDS = ['cluster-id'];
const QUORUM_COMMANDS = ['describe'];
const COMMON_OPTIONS = {
  'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], aliases: ['b'] },
  'bootstrap-controller': { ...CONTROLLER_OPTION, aliases: ['C'] },
  'command-config': { ...CONNECTION_OPTIONS['command-config'], aliases: ['config', 'c'] },
};

export const CLUSTER: Tool = {
  summary: 'with the command cluster-id, prints the id of the cluster',
  isArgparse: true,
  commands: CLUSTER_COMMANDS,
  options: COMMON_OPTIONS,
  async run(args, context) {
    args.requireCommand(CLUSTER_COMMANDS);
    const { clusterId } = await waitForCluster(args, context);
    await context.print(`Cluster ID: ${clusterId}`);
  },
};

export const QUORUM: Tool = {
  summary: 'with the command describe, prints the state of the controllers',
  isArgparse: true,
  commands: QUORUM_COMMANDS,
  options: {
    ...COMMON_OPTIONS,
    status: defineFlag('print a summary'),
    replication: defineFlag('print how far each node has replicated the metadata log'),
    'human-readable': defineFlag('with --replication, print ages instead of timestamps'),
  },
  async run(args, context) {
    args.requireCommand(QUORUM_COMMANDS);
    args.checkExcludes('status', ['replication', 'human-readable']);
    if (!args.hasAny('status', 'replication')) {
      throw new UsageError('describe needs --status or --replication');
    }

    const { clusterId, client } = await waitForCluster(args, context);
    const quorum = await retryUntilTimeout(client.timeoutMs, context.warn, () =>
      describeQuorum(client),
    );
    if (args.has('status')) return context.print(...formatStatus(clusterId, quorum));

    const formatTime = args.has('human-readable') ? formatAge : String;
    return context.print(...formatReplication(quorum, formatTime));
  },
};

function findLeader({ currentVoters, leaderId }: Quorum): Replica | undefined {
  return currentVoters.find(({ replicaId }) => replicaId === leaderId);
}

function formatStatus(clusterId: string | null, quorum: Quorum): string[] {
  const leader = findLeader(quorum);
  const [slowestVoter] = [...quorum.currentVoters].sort(
    (left, right) => left.logEndOffset - right.logEndOffset,
  );
  const formatReplicas = (replicas: readonly Replica[]): string =>
    `[${replicas.map((replica) => formatReplica(replica, quorum)).join(', ')}]`;

  const fields = {
    'ClusterId:': clusterId,
    'LeaderId:': quorum.leaderId,
    'LeaderEpoch:': quorum.leaderEpoch,
    'HighWatermark:': quorum.highWatermark,
    'MaxFollowerLag:': computeOffsetLag(leader, slowestVoter),
    'MaxFollowerLagTimeMs:': computeTimeLagMs(leader, slowestVoter),
    'CurrentVoters:': formatReplicas(quorum.currentVoters),
    'CurrentObservers:': formatReplicas(quorum.observers),
  };
  return Object.entries(fields).map(
    ([label, value]) => `${label.padEnd(STATUS_LABEL_WIDTH)}${value}`,
  );
}

/** A replica that the response does not list counts as having an empty log. */
function computeOffsetLag(leader: Replica | undefined, replica: Replica | undefined): number {
  return (leader?.logEndOffset ?? 0) - (replica?.logEndOffset ?? 0);
}

function computeTimeLagMs(leader: Replica | undefined, replica: Replica | undefined): number {
  if (leader === replica) return 0;
  const leaderMs = leader?.lastCaughtUpTimestamp ?? UNKNOWN_TIME;
  const replicaMs = replica?.lastCaughtUpTimestamp ?? UNKNOWN_TIME;
  if (leaderMs === UNKNOWN_TIME || replicaMs === UNKNOWN_TIME) return UNKNOWN_TIME;
  return leaderMs - replicaMs;
}

/** Builds the JSON by hand, because Kafka puts a space after each colon and comma. */
function formatReplica({ replicaId, replicaDirectoryId }: Replica, { nodes }: Quorum): string {
  const fields = [`"id": ${replicaId}`];
  if (replicaDirectoryId !== ZERO_UUID) fields.push(`"directoryId": "${replicaDirectoryId}"`);

  const listeners = nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
  const endpoints = listeners.map((listener) => `"${listener.name}://${hostAndPort(listener)}"`);
  if (endpoints.length > 0) fields.push(`"endpoints": [${endpoints.join(', ')}]`);
  return `{${fields.join(', ')}}`;
}

function formatReplication(quorum: Quorum, formatTime: (timestampMs: number) => string): string[] {
  const leader = findLeader(quorum);
  const toRow = (replica: Replica, status: string): string[] => [
    String(replica.replicaId),
    replica.replicaDirectoryId,
    String(replica.logEndOffset),
    String(computeOffsetLag(leader, replica)),
    formatTime(replica.lastFetchTimestamp),
    formatTime(replica.lastCaughtUpTimestamp),
    status,
  ];

  const rows = [REPLICATION_HEADINGS];
  if (leader !== undefined) rows.push(toRow(leader, 'Leader'));
  for (const voter of quorum.currentVoters) {
    if (voter !== leader) rows.push(toRow(voter, 'Follower'));
  }
  for (const observer of quorum.observers) rows.push(toRow(observer, 'Observer'));
  // Kafka ends every cell with a tab, even the last one.
  return alignCells(rows).map((cells) => `${cells.join('\t')}\t`);
}

function formatAge(timestampMs: number): string {
  return timestampMs === UNKNOWN_TIME ? String(timestampMs) : `${Date.now() - timestampMs} ms ago`;
}

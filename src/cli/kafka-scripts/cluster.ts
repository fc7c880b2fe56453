/** `kafka-cluster cluster-id` and `kafka-metadata-quorum describe`. Health checks call them. */
import { ZERO_UUID } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import { hostAndPort } from '../../settings/listeners';
import { describeControllers, describeQuorum, type Quorum } from '../../tools/admin/quorum';
import { readProperties } from '../shared/properties-file';
import { retryUntilTimeout } from '../shared/retry';
import { type Arguments, flag, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import type { Tool, ToolContext } from './tool';

const OPTIONS = {
  'bootstrap-server': string(CONNECTION_OPTIONS['bootstrap-server'].describe, 'b'),
  'bootstrap-controller': string('controllers to connect to instead of brokers: host:port,…', 'C'),
  'command-config': string(CONNECTION_OPTIONS['command-config'].describe, 'config', 'c'),
};

export const CLUSTER: Tool = {
  summary: 'with the command cluster-id, prints the id of the cluster',
  isArgparse: true,
  options: OPTIONS,
  async run(args, context) {
    checkCommand(args, 'cluster-id');
    await context.print(`Cluster ID: ${(await waitForCluster(args, context)).clusterId}`);
  },
};

export const QUORUM: Tool = {
  summary: 'with the command describe, prints the state of the controllers',
  isArgparse: true,
  options: {
    ...OPTIONS,
    status: flag('print a summary'),
    replication: flag('print how far each node has replicated the metadata log'),
    'human-readable': flag('with --replication, print ages instead of timestamps'),
  },
  async run(args, context) {
    checkCommand(args, 'describe');
    args.forbid('status', 'replication', 'human-readable');
    if (!args.has('status') && !args.has('replication')) {
      throw new UsageError('describe needs --status or --replication');
    }
    const { clusterId, client } = await waitForCluster(args, context);
    const quorum = await retryUntilTimeout(client.timeoutMs, context.warn, () =>
      describeQuorum(client),
    );
    const lines = args.has('status')
      ? statusOf(clusterId, quorum)
      : replicationOf(quorum, args.has('human-readable'));
    await context.print(...lines);
  },
};

function checkCommand({ positionals }: Arguments, supported: string): void {
  if (positionals.join(' ') === supported) return;
  throw new UsageError(
    `ottla supports only the command ${supported}, not '${positionals.join(' ')}'`,
  );
}

/** Waits for a broker, or for the active controller. */
export async function waitForCluster(args: Arguments, { connect, open, warn }: ToolContext) {
  args.forbid('bootstrap-controller', 'bootstrap-server');
  const controllers = args.string('bootstrap-controller');
  if (controllers === undefined) {
    const client = await connect();
    return { client, clusterId: `${(await client.retry(() => client.metadata([]))).clusterId}` };
  }
  const file = args.string('command-config');
  const given = file === undefined ? [] : readProperties(file);
  const clientAt = (servers: string) => open(new Map([...given, ['bootstrap.servers', servers]]));
  const first = clientAt(controllers);
  return retryUntilTimeout(first.timeoutMs, warn, async () => {
    const { clusterId, controllerId, brokers } = await describeControllers(first);
    const active = brokers.find(({ brokerId }) => brokerId === controllerId);
    if (active !== undefined) return { client: clientAt(hostAndPort(active)), clusterId };
    throw new ApiError(Errors.NOT_CONTROLLER, 'the controllers have no leader');
  });
}

type Replica = Quorum['currentVoters'][number];

const leaderOf = ({ currentVoters, leaderId }: Quorum): Replica[] =>
  currentVoters.filter(({ replicaId }) => replicaId === leaderId);

function statusOf(clusterId: string, quorum: Quorum): string[] {
  const [leader] = leaderOf(quorum);
  const [last] = [...quorum.currentVoters].sort(
    (one, other) => one.logEndOffset - other.logEndOffset,
  );
  const [ahead = -1, behind = -1] = [leader, last].map((one) => one?.lastCaughtUpTimestamp);
  const lagMs = Math.min(ahead, behind) < 0 ? -1 : ahead - behind;
  const list = (replicas: readonly Replica[]): string =>
    `[${replicas.map((one) => replicaText(one, quorum)).join(', ')}]`;
  return Object.entries({
    ClusterId: clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: (leader?.logEndOffset ?? 0) - (last?.logEndOffset ?? 0),
    MaxFollowerLagTimeMs: leader === last ? 0 : lagMs,
    CurrentVoters: list(quorum.currentVoters),
    CurrentObservers: list(quorum.observers),
  }).map(([name, value]) => `${`${name}:`.padEnd(24)}${value}`);
}

function replicaText({ replicaId, replicaDirectoryId }: Replica, { nodes }: Quorum): string {
  const { listeners = [] } = nodes.find(({ nodeId }) => nodeId === replicaId) ?? {};
  const endpoints = listeners.map((one) => `"${one.name}://${hostAndPort(one)}"`).join(', ');
  const directory =
    replicaDirectoryId === ZERO_UUID ? '' : `, "directoryId": "${replicaDirectoryId}"`;
  return `{"id": ${replicaId}${directory}${endpoints && `, "endpoints": [${endpoints}]`}}`;
}

const HEADINGS =
  'NodeId DirectoryId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status';

function replicationOf(quorum: Quorum, showsAges: boolean): string[] {
  const leader = leaderOf(quorum);
  const followers = quorum.currentVoters.filter((one) => !leader.includes(one));
  const time = (ms: number) => (showsAges && ms >= 0 ? `${Date.now() - ms} ms ago` : ms);
  const byStatus = { Leader: leader, Follower: followers, Observer: quorum.observers };
  const rows = [HEADINGS.split(' ')];
  for (const [status, replicas] of Object.entries(byStatus)) {
    for (const { replicaId, replicaDirectoryId, logEndOffset, ...times } of replicas) {
      const lag = (leader[0]?.logEndOffset ?? 0) - logEndOffset;
      const when = [times.lastFetchTimestamp, times.lastCaughtUpTimestamp].map(time);
      rows.push([replicaId, replicaDirectoryId, logEndOffset, lag, ...when, status].map(String));
    }
  }
  const widthAt = (at: number): number => Math.max(...rows.map((row) => row[at]?.length ?? 0));
  return rows.map((row) => row.map((cell, at) => `${cell.padEnd(widthAt(at))}\t`).join(''));
}

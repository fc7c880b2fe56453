/** The table in the Cluster view that shows where the replicas of each partition are. */
import type { ClusterOverview } from '../../../../src/tools/console/cluster/overview';
import { formatNumber, formatPartition } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { buildHref, getParam, isFlagSet, setParams } from '../../../lib/route';
import {
  Badge,
  Checkbox,
  type Column,
  Search,
  Section,
  Table,
  type Tone,
  TopicLink,
} from '../../../ui';
import { REPLICA_STATE_LABELS, type ReplicaState } from './node-labels';

/** The number of partitions in each condition, and the first partitions that match the filter. */
type PartitionSummary = NonNullable<ClusterOverview['partitions']>;

type Partition = PartitionSummary['listed'][number];

/** How the page displays each condition of a partition. */
export const PARTITION_APPEARANCES: Readonly<
  Record<Partition['condition'], { label: string; tone: Tone }>
> = {
  offline: { label: 'No leader', tone: 'danger' },
  'leader-unreachable': { label: 'Leader is down', tone: 'danger' },
  'under-replicated': { label: 'Under-replicated', tone: 'warning' },
  healthy: { label: 'In sync', tone: 'neutral' },
};

const COLUMNS: Column<Partition>[] = [
  {
    title: 'Partition',
    cell: ({ topic, partition }) => (
      <span class="cell">
        <TopicLink topic={topic} />
        <span class="mono muted">{partition}</span>
      </span>
    ),
  },
  { title: 'Replicas', cell: (partition) => <ReplicasCell partition={partition} /> },
  {
    title: 'State',
    width: 130,
    isOptional: true,
    cell: ({ condition }) => <ConditionBadge condition={condition} />,
  },
];

const MOVE_LEADER_COLUMN: Column<Partition> = {
  title: 'Control',
  width: 110,
  isOptional: true,
  cell: ({ topic, partition }) => (
    <a href={buildHref('controls', { topic, partition })}>Move leader</a>
  ),
};

/** Lists partitions, unhealthy ones first. Its filters change the URL; the server applies them. */
export function PartitionSection({ partitions }: { partitions: PartitionSummary }) {
  const { listed: rows, matchCount } = partitions;
  const search = getParam('topic') ?? '';
  const canMoveLeaders = getServerInfo().hasControls && !getServerInfo().isReadOnly;

  return (
    <Section title="Partitions" actions={<PartitionFilters search={search} />}>
      <Table
        label="Partitions"
        columns={[...COLUMNS, canMoveLeaders && MOVE_LEADER_COLUMN]}
        rows={rows}
        getKey={formatPartition}
        maxRows={12}
        empty={search ? 'No topic matches.' : 'There are no topics yet.'}
      />
      {matchCount > rows.length && (
        <small>
          These are {formatNumber(rows.length)} of {formatNumber(matchCount)} partitions, unhealthy
          ones first. Search to see others.
        </small>
      )}
    </Section>
  );
}

function PartitionFilters({ search }: { search: string }) {
  return (
    <>
      <Checkbox
        label="Internal topics"
        value={isFlagSet('internal')}
        onChange={(internal) => setParams({ internal })}
      />
      <Search
        label="Search topics"
        value={search}
        onInput={(text) => setParams({ topic: text || undefined }, { replace: true })}
      />
    </>
  );
}

function ConditionBadge({ condition }: Pick<Partition, 'condition'>) {
  const { label, tone } = PARTITION_APPEARANCES[condition];
  return <Badge tone={tone}>{label}</Badge>;
}

function ReplicasCell({ partition }: { partition: Partition }) {
  return (
    <span class="cell">
      {partition.replicas.map((nodeId) => (
        <ReplicaBadge key={nodeId} nodeId={nodeId} state={getReplicaState(partition, nodeId)} />
      ))}
    </span>
  );
}

function getReplicaState({ leader, isr }: Partition, nodeId: number): ReplicaState {
  if (nodeId === leader) return 'leading';

  // A partition without a leader (-1) can still list in-sync replicas, but they follow nobody.
  const hasLeader = leader >= 0;
  return hasLeader && isr.includes(nodeId) ? 'following' : 'outOfSync';
}

/** Shows a node id in the colour of the replica's state, and spells it out for screen readers. */
function ReplicaBadge({ nodeId, state }: { nodeId: number; state: ReplicaState }) {
  const label = REPLICA_STATE_LABELS[state].toLowerCase();
  return (
    <span class={`replica ${state}`} title={`Node ${nodeId}: ${label}`}>
      {nodeId}
      <span class="unseen"> {label},</span>
    </span>
  );
}

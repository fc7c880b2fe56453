/** Labels for the states and roles of nodes, and the table of nodes. */
import type { ClusterNode, ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { Badge, type Column, Name, None, Num, Table, type Tone, Unknown } from '../../ui';

export const STATES: Record<ClusterNode['state'], { label: string; tone: Tone; hint: string }> = {
  running: { label: 'Running', tone: 'neutral', hint: 'It is responding.' },
  unreachable: { label: 'Unreachable', tone: 'danger', hint: 'It is not responding.' },
  fenced: {
    label: 'Fenced',
    tone: 'danger',
    hint: 'It is down or still starting, so the controller does not send clients to it.',
  },
  stopped: { label: 'Stopped', tone: 'danger', hint: 'It was killed or stopped.' },
  paused: {
    label: 'Paused',
    tone: 'warning',
    hint: 'Its connections stay open, but it does not respond.',
  },
  unknown: {
    label: 'Unknown',
    tone: 'warning',
    hint: 'Its state is unknown without an active controller.',
  },
};

export const activeControllerOf = ({ quorum }: ClusterOverview): number | undefined =>
  quorum.state === 'active' ? quorum.leaderId : undefined;

export function rolesOf({ id, isBroker, isVoter }: ClusterNode, overview: ClusterOverview): string {
  const controller = id === activeControllerOf(overview) ? 'active controller' : 'controller';
  return [isBroker && 'broker', isVoter && controller].filter(Boolean).join(', ');
}

export function StateBadge({ state }: Pick<ClusterNode, 'state'>) {
  const { label, tone, hint } = STATES[state];
  return (
    <Badge tone={tone} title={hint}>
      {label}
    </Badge>
  );
}

export const Address = ({ address }: Pick<ClusterNode, 'address'>) =>
  address === null ? <Unknown /> : <Name text={address} />;

export const replicaCount = (node: ClusterNode, kind: 'leading' | 'following' | 'outOfSync') =>
  node.isBroker ? <Num value={node.replicas?.[kind]} /> : <None />;

interface Props {
  overview: ClusterOverview;
  selected: string | undefined;
  onOpen: (node: ClusterNode) => void;
}

export function NodeTable({ overview, selected, onOpen }: Props) {
  const count = (title: string, kind: Parameters<typeof replicaCount>[1]): Column<ClusterNode> => ({
    title,
    width: kind === 'outOfSync' ? 92 : 68,
    isNumber: true,
    isOptional: true,
    cell: (node) => replicaCount(node, kind),
  });
  const columns: Column<ClusterNode>[] = [
    { title: 'Node', width: 56, cell: ({ id }) => <strong>{id}</strong> },
    { title: 'State', width: 104, cell: ({ state }) => <StateBadge state={state} /> },
    { title: 'Roles', cell: (node) => rolesOf(node, overview) },
    count('Leads', 'leading'),
    count('Follows', 'following'),
    count('Out of sync', 'outOfSync'),
    { title: 'Address', isOptional: true, cell: ({ address }) => <Address address={address} /> },
  ];
  return (
    <Table
      label="Nodes"
      columns={columns}
      rows={overview.nodes}
      keyOf={({ id }) => String(id)}
      selected={selected}
      onOpen={onOpen}
      maxRows={8}
    />
  );
}

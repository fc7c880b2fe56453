/** Words for the states and roles of nodes, and the table of nodes. */
import type { ClusterNode, ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { Badge, type Column, Name, None, Num, Table, type Tone, Unknown } from '../../ui';

export const STATES: Record<ClusterNode['state'], { word: string; tone: Tone; hint: string }> = {
  running: { word: 'Running', tone: 'neutral', hint: 'It responds.' },
  unreachable: { word: 'Unreachable', tone: 'danger', hint: 'It does not respond.' },
  fenced: {
    word: 'Fenced',
    tone: 'danger',
    hint: 'It is down or still starts, so the controller keeps clients away from it.',
  },
  stopped: { word: 'Stopped', tone: 'danger', hint: 'It was killed or stopped.' },
  paused: { word: 'Paused', tone: 'warning', hint: 'It keeps its connections, but is silent.' },
  unknown: { word: 'Unknown', tone: 'warning', hint: 'Only the active controller could tell.' },
};

export const activeControllerOf = ({ quorum }: ClusterOverview): number | undefined =>
  quorum.state === 'active' ? quorum.leaderId : undefined;

export function rolesOf({ id, isBroker, isVoter }: ClusterNode, overview: ClusterOverview): string {
  const controller = id === activeControllerOf(overview) ? 'active controller' : 'controller';
  return [isBroker && 'broker', isVoter && controller].filter(Boolean).join(', ');
}

export function StateBadge({ state }: Pick<ClusterNode, 'state'>) {
  const { word, tone, hint } = STATES[state];
  return (
    <Badge tone={tone} title={hint}>
      {word}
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

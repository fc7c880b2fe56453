/** The table of brokers and controllers that appears beside the diagram of the Cluster view. */
import type { ClusterNode, ClusterOverview } from '../../../../src/tools/console/cluster/overview';
import { setParams } from '../../../lib/route';
import { type Column, Table } from '../../../ui';
import {
  formatRoles,
  NodeAddress,
  NodeStateBadge,
  ReplicaCount,
  type ReplicaState,
} from './node-labels';

interface NodeTableProps {
  overview: ClusterOverview;
  /** The id of the node whose detail pane is open, as the URL spells it. */
  selectedNodeId: string | undefined;
}

/** Lists the nodes with their states and replica counts. Opening a row shows its detail pane. */
export function NodeTable({ overview, selectedNodeId }: NodeTableProps) {
  return (
    <Table
      label="Nodes"
      columns={buildColumns(overview)}
      rows={overview.nodes}
      getKey={({ id }) => String(id)}
      selectedKey={selectedNodeId}
      onOpen={({ id }) => setParams({ node: id })}
      maxRows={8}
    />
  );
}

function buildColumns(overview: ClusterOverview): Column<ClusterNode>[] {
  return [
    { title: 'Node', width: 56, cell: ({ id }) => <strong>{id}</strong> },
    { title: 'State', width: 104, cell: ({ state }) => <NodeStateBadge state={state} /> },
    { title: 'Roles', cell: (node) => formatRoles(node, overview) },
    { ...buildCountColumn('Leads', 'leading'), width: 68 },
    { ...buildCountColumn('Follows', 'following'), width: 68 },
    { ...buildCountColumn('Out of sync', 'outOfSync'), width: 92 },
    {
      title: 'Address',
      isOptional: true,
      cell: ({ address }) => <NodeAddress address={address} />,
    },
  ];
}

function buildCountColumn(title: string, state: ReplicaState): Column<ClusterNode> {
  return {
    title,
    isNumber: true,
    isOptional: true,
    cell: (node) => <ReplicaCount node={node} state={state} />,
  };
}

/** The Connections tab of a client's detail pane: its open and recently closed connections. */
import { escapeInvisible, formatNumber } from '../../../lib/format';
import { setParams } from '../../../lib/route';
import { Age, Badge, type Column, Name, Num, Table, Unknown } from '../../../ui';
import { formatAddress, UNKNOWN_USER_REASON } from '../labels';
import { useStableRows } from '../stable-rows';
import type { Connection } from '../types';

const COLUMNS: Column<Connection>[] = [
  { title: 'Address', cell: (connection) => <Name text={formatAddress(connection)} /> },
  { title: 'State', width: 84, cell: (connection) => <ConnectionState connection={connection} /> },
  { title: 'Node', width: 52, isNumber: true, cell: ({ nodeId }) => nodeId },
  {
    title: 'Requests',
    width: 76,
    isNumber: true,
    cell: ({ requests }) => <Num value={requests} />,
  },
  { title: 'Listener', width: 140, isOptional: true, cell: ({ listener }) => listener },
  { title: 'Opened', width: 100, isOptional: true, cell: ({ openedMs }) => <Age ms={openedMs} /> },
  {
    title: 'User',
    isOptional: true,
    cell: ({ principal }) =>
      principal ? <Name text={principal} /> : <Unknown reason={UNKNOWN_USER_REASON} />,
  },
];

/** Lists a client's connections to all brokers. Opening a row shows that connection's requests. */
export function ConnectionsTab({ connections }: { connections: readonly Connection[] }) {
  const { rows, newCount, setPaused } = useStableRows(connections, getConnectionKey);

  return (
    <div class="section">
      <Table
        label="Connections"
        rows={rows}
        columns={COLUMNS}
        getKey={getConnectionKey}
        maxRows={14}
        onHold={setPaused}
        onOpen={openRequestsTab}
      />
      <small>
        Open a connection to see only its requests.{' '}
        {newCount > 0 && `(${formatNumber(newCount)} new)`}
      </small>
    </div>
  );
}

function getConnectionKey({ nodeId, connectionId }: Connection): string {
  return `${nodeId} ${connectionId}`;
}

function openRequestsTab({ nodeId, connectionId }: Connection): void {
  // Without the parameter `show`, the pane returns to its default tab, Requests.
  setParams({ show: undefined, node: nodeId, connection: connectionId });
}

/** Distinguishes an ordinary close from one for which the broker has recorded an error. */
function ConnectionState({ connection }: { connection: Connection }) {
  const { closedMs, closeReason } = connection;
  if (closedMs === null) return 'open';
  if (closeReason === null) return <span class="muted">closed</span>;
  return (
    <Badge tone="danger" title={escapeInvisible(closeReason)}>
      disconnected
    </Badge>
  );
}

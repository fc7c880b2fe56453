/** The first tab of the Clients view: a table with one row for each client id. */
import { formatNumber, pluralize } from '../../lib/format';
import { getServerInfo } from '../../lib/info';
import { buildHrefWith, setParams } from '../../lib/route';
import {
  Age,
  buildOttlaCommand,
  Code,
  type Column,
  Empty,
  Name,
  NameLink,
  None,
  Num,
  Table,
  Time,
  Unknown,
} from '../../ui';
import { buildDetailParams } from './detail/client-detail';
import { UNKNOWN_SOFTWARE_REASON, UNKNOWN_USER_REASON } from './labels';
import type { StableRows } from './stable-rows';
import type { Client, ClientReport } from './types';

const COLUMNS: Column<Client>[] = [
  {
    title: 'Client id',
    minWidth: 200,
    cell: ({ clientId }) => (
      <NameLink text={clientId} to={buildHrefWith(buildDetailParams(clientId))} />
    ),
    sortBy: ({ clientId }) => clientId,
  },
  {
    title: 'Errors',
    width: 100,
    cell: (client) => <ErrorsLink client={client} />,
    startsDescending: true,
    sortBy: ({ errors }) => errors,
  },
  {
    title: 'Connections',
    width: 112,
    isOptional: true,
    isNumber: true,
    hint: 'The open connections to all brokers',
    cell: ({ openConnections }) =>
      openConnections === 0 ? <span class="muted">closed</span> : <Num value={openConnections} />,
    sortBy: ({ openConnections }) => openConnections,
  },
  {
    title: 'Requests',
    width: 96,
    isNumber: true,
    isOptional: true,
    cell: ({ requests }) => <Num value={requests} />,
    sortBy: ({ requests }) => requests,
  },
  {
    title: 'Last active',
    width: 110,
    isNumber: true,
    isOptional: true,
    cell: ({ lastActiveMs }) => <Age ms={lastActiveMs} />,
    sortBy: ({ lastActiveMs }) => lastActiveMs,
  },
  {
    title: 'Software',
    isOptional: true,
    cell: ({ software }) => <NamesCell names={software} unknownReason={UNKNOWN_SOFTWARE_REASON} />,
    sortBy: ({ software }) => software[0] ?? null,
  },
  {
    title: 'User',
    isOptional: true,
    cell: ({ principals }) => <NamesCell names={principals} unknownReason={UNKNOWN_USER_REASON} />,
    sortBy: ({ principals }) => principals[0] ?? null,
  },
  {
    title: 'Address',
    width: 140,
    isOptional: true,
    cell: ({ hosts }) => <NamesCell names={hosts} />,
    sortBy: ({ hosts }) => hosts[0] ?? null,
  },
];

interface ClientTableProps {
  tableRows: StableRows<Client>;
  /** The client whose detail pane is open. */
  selectedClientId: string | undefined;
}

/** Lists the clients. Opening a row shows the client's detail pane. */
export function ClientTable({ tableRows, selectedClientId }: ClientTableProps) {
  return (
    <Table
      label="Clients"
      rows={tableRows.rows}
      columns={COLUMNS}
      getKey={({ clientId }) => clientId}
      selectedKey={selectedClientId}
      sortParam="sort"
      onOpen={({ clientId }) => setParams(buildDetailParams(clientId))}
      onHold={tableRows.setPaused}
      empty="No client matches."
    />
  );
}

function ErrorsLink({ client }: { client: Client }) {
  if (client.errors === 0) return <None />;

  const link = buildHrefWith(buildDetailParams(client.clientId, 'errors'));
  return (
    <a class="badge danger" href={link}>
      {pluralize(client.errors, 'error')}
    </a>
  );
}

interface NamesCellProps {
  names: readonly string[];
  /** The tooltip if there are no names. */
  unknownReason?: string;
}

/** Shows the first name and counts the others, because a cell has room for only one. */
function NamesCell({ names, unknownReason }: NamesCellProps) {
  const [firstName, ...otherNames] = names;
  if (firstName === undefined) return <Unknown reason={unknownReason} />;

  return (
    <span class="cell">
      <Name text={firstName} />
      {otherNames.length > 0 && <span class="muted">+{otherNames.length}</span>}
    </span>
  );
}

interface ClientTableFooterProps {
  report: ClientReport;
  tableRows: StableRows<Client>;
}

/** Counts the rows, and says what the server left out and since when it has counted requests. */
export function ClientTableFooter({ report, tableRows }: ClientTableFooterProps) {
  const { sinceMs, omittedClients, omittedConnections } = report;
  return (
    <>
      <span>
        {pluralize(tableRows.rows.length, 'client')}
        {tableRows.newCount > 0 && ` (${formatNumber(tableRows.newCount)} new)`}
      </span>
      {omittedClients > 0 && <span>{pluralize(omittedClients, 'client')} left out</span>}
      {omittedConnections > 0 && (
        <span>{pluralize(omittedConnections, 'connection')} left out</span>
      )}
      {sinceMs !== null && (
        <span>
          Requests since <Time ms={sinceMs} isShort />
        </span>
      )}
    </>
  );
}

/** Takes the place of the table until the first client connects, and says how to connect one. */
export function NoClients() {
  return (
    <Empty title="No clients yet">
      <p>A client appears here as soon as it connects to this address:</p>
      <Code text={getServerInfo().bootstrapServers} label="Copy the address" />
      <p>To try it, run:</p>
      <Code
        text={`npx --no-install ${buildOttlaCommand(['topics', 'list'])}`}
        label="Copy the command"
      />
    </Empty>
  );
}

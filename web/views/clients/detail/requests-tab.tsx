/** The Requests tab of a client's detail pane: a live log of what the client has sent. */
import { useRef } from 'preact/hooks';
import { formatBytes, formatNumber } from '../../../lib/format';
import { getParam, isFlagSet, setParams } from '../../../lib/route';
import {
  Badge,
  Button,
  Checkbox,
  type Column,
  getTimeColumnWidthPx,
  Table,
  Time,
} from '../../../ui';
import { formatAddress, formatRequestDuration, RequestSubject } from '../labels';
import { useStableRows } from '../stable-rows';
import type { Connection, LoggedRequest } from '../types';
import { RequestCard } from './request-card';

const MAX_ROWS = 14;
/** The table shrinks to make room for the card of the selected request. */
const MAX_ROWS_WITH_CARD = 7;

const buildColumns = (rows: readonly LoggedRequest[]): Column<LoggedRequest>[] => [
  { title: 'Request', minWidth: 190, cell: (request) => <ApiCell request={request} /> },
  {
    title: 'Error or subject',
    minWidth: 220,
    hint: 'The error of the response, or else the group and topic of the request',
    cell: (request) => <ErrorOrSubjectCell request={request} />,
  },
  {
    title: 'Duration',
    width: 84,
    isNumber: true,
    isOptional: true,
    hint: 'Until the response was ready. This includes the wait time that a request allows',
    cell: formatRequestDuration,
  },
  {
    title: 'Time',
    width: getTimeColumnWidthPx(rows.map(({ lastMs }) => lastMs)),
    isOptional: true,
    cell: ({ lastMs }) => <Time ms={lastMs} isShort />,
  },
  {
    title: 'In / out',
    width: 130,
    isNumber: true,
    isOptional: true,
    hint: 'The sizes of the request and the response',
    cell: ({ requestBytes, responseBytes }) =>
      `${formatBytes(requestBytes)} / ${formatBytes(responseBytes)}`,
  },
];

interface RequestsTabProps {
  requests: readonly LoggedRequest[];
  /** The client's connections, which supply the address that a request came from. */
  connections: readonly Connection[];
}

/** Lists a client's recent requests, and shows the selected one in a card below the table. */
export function RequestsTab({ requests, connections }: RequestsTabProps) {
  // The broker marks heartbeats and empty fetches as idle.
  const hidesIdle = isFlagSet('hideIdle');
  const matchingRequests = hidesIdle ? requests.filter(({ isIdle }) => !isIdle) : requests;
  const filterKey = String(hidesIdle);
  const { rows, newCount, setPaused } = useStableRows(matchingRequests, getRequestKey, filterKey);

  const selectedKey = getParam('request');
  const selectedRequest = useSelectedRequest(rows, selectedKey);

  return (
    <div class="section">
      <div class="row">
        <Checkbox
          label="Hide heartbeats and empty fetches"
          value={hidesIdle}
          onChange={(hideIdle) => setParams({ hideIdle })}
        />
        <span class="spacer" />
        {newCount > 0 && <Badge tone="accent">{formatNumber(newCount)} new</Badge>}
        <ConnectionFilterButton connections={connections} />
      </div>
      <Table
        label="Requests"
        rows={rows}
        columns={buildColumns(rows)}
        getKey={getRequestKey}
        maxRows={selectedRequest ? MAX_ROWS_WITH_CARD : MAX_ROWS}
        onHold={setPaused}
        selectedKey={selectedKey}
        onOpen={(request) => setParams({ request: getRequestKey(request) }, { replace: true })}
        empty="No requests were logged. A pending request appears once it has a response."
      />
      {selectedRequest && <RequestCard request={selectedRequest} connections={connections} />}
    </div>
  );
}

function getRequestKey({ nodeId, id }: LoggedRequest): string {
  return `${nodeId} ${id}`;
}

/** Finds the selected request, and remembers it after newer ones have pushed it out of the log. */
function useSelectedRequest(
  requests: readonly LoggedRequest[],
  selectedKey: string | undefined,
): LoggedRequest | undefined {
  const selection = useRef<LoggedRequest>(undefined);
  const isSelected = (request: LoggedRequest) => getRequestKey(request) === selectedKey;

  if (selection.current && !isSelected(selection.current)) selection.current = undefined;
  selection.current = requests.find(isSelected) ?? selection.current;
  return selection.current;
}

/** Appears while the log is filtered to one connection. A click removes the filter. */
function ConnectionFilterButton({ connections }: { connections: readonly Connection[] }) {
  const nodeParam = getParam('node');
  const connectionParam = getParam('connection');
  if (connectionParam === undefined) return null;

  const connection = connections.find(
    ({ nodeId, connectionId }) =>
      String(nodeId) === nodeParam && String(connectionId) === connectionParam,
  );
  return (
    <Button icon="close" onClick={() => setParams({ node: undefined, connection: undefined })}>
      Only {connection ? formatAddress(connection) : 'one connection'}
    </Button>
  );
}

function ApiCell({ request }: { request: LoggedRequest }) {
  const { api, version, count, isIdle } = request;
  // The suffix covers Fetch and ShareFetch.
  const isEmptyFetch = isIdle && api.endsWith('Fetch');

  return (
    <span class="cell">
      <span class={isIdle ? 'client-api muted' : 'client-api'}>
        {api}{' '}
        <small>
          v{version}
          {isEmptyFetch && ' empty'}
        </small>
      </span>
      {count > 1 && <Badge>×{formatNumber(count)}</Badge>}
    </span>
  );
}

function ErrorOrSubjectCell({ request }: { request: LoggedRequest }) {
  const { error, isFailure } = request;
  if (error === null) return <RequestSubject request={request} />;
  return (
    <Badge tone={isFailure ? 'danger' : 'neutral'} title={error}>
      {error}
    </Badge>
  );
}

/** One client: its problems, its latest requests and its connections. */
import { useRef } from 'preact/hooks';
import { formatBytes, formatDuration, formatNumber, plural, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { param, setParams } from '../../lib/route';
import {
  Age,
  Badge,
  Button,
  Checkbox,
  type Column,
  Detail,
  Empty,
  Facts,
  GroupLink,
  Loaded,
  Name,
  None,
  Notice,
  Num,
  Table,
  Tabs,
  Time,
  TopicLink,
  Unknown,
} from '../../ui';
import {
  type Client,
  type ClientList,
  type ClientRequests,
  type Connection,
  type Request,
  useStableRows,
} from './data';
import { meaningOf } from './errors';
import { Card, Denials, MissingNodes, Rejections } from './incidents';

const MAX_ROWS = 14;
const MAX_ERROR_CARDS = 10;

export const NO_DETAIL = {
  clientId: null,
  show: null,
  node: null,
  connection: null,
  request: null,
};

export function ClientPane({ clientId, list }: { clientId: string; list: ClientList | undefined }) {
  const only = { node: param('node'), connection: param('connection') };
  const read = useRead<ClientRequests>('/clients/requests', { clientId, ...only });
  const client = list?.clients.find((one) => one.clientId === clientId);
  const denials = list?.denials.filter((one) => one.clientId === clientId) ?? [];
  const rejections = list?.rejections.filter((one) => one.clientId === clientId) ?? [];
  const problems = (client?.errors ?? 0) + denials.length + rejections.length;
  const show = param('show');
  const tab = show === 'errors' || show === 'connections' ? show : 'requests';
  return (
    <Detail label="Client" title={<Name text={clientId} />} onClose={() => setParams(NO_DETAIL)}>
      {client && <Summary client={client} />}
      <MissingNodes failures={read.data?.failures ?? []} />
      <Tabs
        label="Parts of the client"
        value={tab}
        tabs={{
          requests: 'Requests',
          errors: <>Errors {problems > 0 && <ProblemSummary client={client} />}</>,
          connections: 'Connections',
        }}
        onChange={(next) => setParams({ show: next === 'requests' ? null : next })}
      />
      <Loaded read={read}>
        {({ connections, requests }) => {
          if (tab === 'errors') return <Errors {...{ requests, denials, rejections }} />;
          if (connections.length === 0) {
            return (
              <Empty title="No connection has this client id">
                <p>The brokers keep only the most recently closed connections.</p>
              </Empty>
            );
          }
          if (tab === 'connections') return <Connections connections={connections} />;
          return <Requests requests={requests} connections={connections} />;
        }}
      </Loaded>
    </Detail>
  );
}

const ProblemSummary = ({ client }: { client: Client | undefined }) => (
  <Badge tone="danger">{client?.errors ? formatNumber(client.errors) : 'rejected'}</Badge>
);

const Names = ({ names, why }: { names: readonly string[]; why: string }) =>
  names.length === 0 ? (
    <Unknown why={why} />
  ) : (
    <span class="row">
      {names.map((name) => (
        <Name key={name} text={name} />
      ))}
    </span>
  );

export const NO_SOFTWARE = 'The client has not reported its software';
export const NO_USER = 'The client has not logged in';

const Summary = ({ client }: { client: Client }) => (
  <>
    <Facts
      facts={{
        Software: <Names names={client.software} why={NO_SOFTWARE} />,
        User: <Names names={client.principals} why={NO_USER} />,
        Address: <Names names={client.hosts} why="" />,
        Requests: <Num value={client.requests} />,
        'Last active': <Age ms={client.lastActiveMs} />,
      }}
    />
    {client.hints.length > 0 && (
      <Notice>
        <ul class="client-hints" aria-label="Hints">
          {client.hints.map((hint) => (
            <li key={hint}>{hint}</li>
          ))}
        </ul>
      </Notice>
    )}
  </>
);

function Subject({ request: { topics, moreTopics, group } }: { request: Request }) {
  const [topic] = topics;
  const more = topics.length - 1 + moreTopics;
  if (group === null && topic === undefined) return <None />;
  return (
    <span class="cell">
      {group !== null && <GroupLink group={group} />}
      {group !== null && topic !== undefined && <span class="muted">·</span>}
      {topic !== undefined && <TopicLink topic={topic} />}
      {more > 0 && (
        <span class="muted" title={visible(topics.join(', '))}>
          +{formatNumber(more)}
        </span>
      )}
    </span>
  );
}

const durationOf = ({ durationMs }: Request): string =>
  durationMs === 0 ? '<1 ms' : formatDuration(durationMs);

const REQUEST_COLUMNS: Column<Request>[] = [
  {
    title: 'Request',
    minWidth: 190,
    cell: ({ api, version, count, isIdle }) => (
      <span class="cell">
        <span class={isIdle ? 'client-api muted' : 'client-api'}>
          {api}{' '}
          <small>
            v{version}
            {isIdle && api.endsWith('Fetch') && ' empty'}
          </small>
        </span>
        {count > 1 && <Badge>×{formatNumber(count)}</Badge>}
      </span>
    ),
  },
  {
    title: 'Error or subject',
    minWidth: 220,
    hint: 'The error of the response, or else the group and topic of the request',
    cell: (request) =>
      request.error === null ? (
        <Subject request={request} />
      ) : (
        <Badge tone={request.isFailure ? 'danger' : 'neutral'} title={request.error}>
          {request.error}
        </Badge>
      ),
  },
  {
    title: 'Duration',
    width: 84,
    isNumber: true,
    isOptional: true,
    hint: 'Until the response was ready. This includes the wait time that a request allows',
    cell: durationOf,
  },
  {
    title: 'Time',
    width: 150,
    isOptional: true,
    cell: ({ lastMs }) => <Time ms={lastMs} isShort />,
  },
  {
    title: 'In / out',
    width: 130,
    isNumber: true,
    isOptional: true,
    hint: 'The sizes of the request and the response',
    cell: (one) => `${formatBytes(one.requestBytes)} / ${formatBytes(one.responseBytes)}`,
  },
];

const requestKey = ({ nodeId, id }: Request): string => `${nodeId} ${id}`;
const addressOf = ({ host, port }: Connection): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

function Requests(props: Pick<ClientRequests, 'requests' | 'connections'>) {
  const hidesIdle = param('hideIdle') !== undefined;
  const chosen = props.connections.find(
    (one) => `${one.nodeId}` === param('node') && `${one.connectionId}` === param('connection'),
  );
  const wanted = props.requests.filter(({ isIdle }) => !(hidesIdle && isIdle));
  const { rows, newCount, onHold } = useStableRows(wanted, requestKey, `${hidesIdle}`);
  // The request stays open when newer ones have pushed it out of the list.
  const last = useRef<Request>(undefined);
  const opened = [...rows, last.current].find((one) => one && requestKey(one) === param('request'));
  last.current = opened;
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
        {param('connection') !== undefined && (
          <Button icon="close" onClick={() => setParams({ node: null, connection: null })}>
            Only {chosen ? addressOf(chosen) : 'one connection'}
          </Button>
        )}
      </div>
      <Table
        label="Requests"
        rows={rows}
        columns={REQUEST_COLUMNS}
        keyOf={requestKey}
        maxRows={opened ? MAX_ROWS / 2 : MAX_ROWS}
        onHold={onHold}
        selected={param('request')}
        onOpen={(one) => setParams({ request: requestKey(one) }, { replace: true })}
        empty="No requests were logged. A pending request appears once it has a response."
      />
      {opened && <RequestFacts request={opened} connections={props.connections} />}
    </div>
  );
}

function RequestFacts(props: { request: Request; connections: readonly Connection[] }) {
  const { api, version, count, error, isFailure, group, topics, moreTopics } = props.request;
  const { nodeId, connectionId, firstMs, lastMs, requestBytes, responseBytes } = props.request;
  const from = props.connections.find(
    (one) => one.nodeId === nodeId && one.connectionId === connectionId,
  );
  return (
    <section class="card client-card client-request" aria-label="Request">
      <div class="row">
        <strong>
          {api} v{version}
        </strong>
        {error && <Badge tone={isFailure ? 'danger' : 'neutral'}>{error}</Badge>}
        {count > 1 && <small>the latest of {formatNumber(count)}</small>}
      </div>
      {error && <p>{isFailure ? meaningOf(error) : 'This is a normal step of the protocol.'}</p>}
      <Facts
        facts={{
          Time: <Time ms={lastMs} isShort />,
          First: count > 1 && <Time ms={firstMs} isShort />,
          Duration: durationOf(props.request),
          'Request size': formatBytes(requestBytes),
          'Response size': formatBytes(responseBytes),
          From: from && <Name text={addressOf(from)} />,
          'To node': nodeId,
          Group: group !== null && <GroupLink group={group} />,
          Topics: topics.length > 0 && (
            <span class="row">
              {topics.map((topic) => (
                <TopicLink key={topic} topic={topic} />
              ))}
              {moreTopics > 0 && `and ${formatNumber(moreTopics)} more`}
            </span>
          ),
        }}
      />
    </section>
  );
}

function Errors(
  props: Pick<ClientRequests, 'requests'> & Pick<ClientList, 'denials' | 'rejections'>,
) {
  const { denials, rejections } = props;
  // Clients retry on other connections.
  const kinds = new Map<string, Request>();
  for (const one of props.requests.filter(({ isFailure }) => isFailure)) {
    const key = JSON.stringify([one.error, one.api, one.group, one.topics[0]]);
    const latest = kinds.get(key) ?? { ...one, count: 0 };
    kinds.set(key, { ...latest, count: latest.count + one.count });
  }
  if (kinds.size + denials.length + rejections.length === 0) {
    return <p class="muted">No request of this client has failed recently.</p>;
  }
  // An error that repeats must keep its place.
  const cards = [...kinds]
    .slice(0, MAX_ERROR_CARDS)
    .sort(([one], [other]) => (one < other ? -1 : 1));
  return (
    <div class="section">
      {denials.length > 0 && <Denials denials={denials} />}
      {rejections.length > 0 && <Rejections rejections={rejections} />}
      {cards.length > 0 && (
        <ul class="client-cards" aria-label="Failed requests">
          {cards.map(([key, one]) => (
            <Card
              key={key}
              badge={<Badge tone="danger">{one.error}</Badge>}
              count={one.count}
              lastMs={one.lastMs}
            >
              <div class="cell">
                <strong>{one.api}</strong>
                {(one.group !== null || one.topics.length > 0) && <Subject request={one} />}
              </div>
              <p class="muted">{meaningOf(one.error ?? '')}</p>
            </Card>
          ))}
        </ul>
      )}
      {kinds.size > cards.length && (
        <small>{plural(kinds.size - cards.length, 'older error')} can be found in Requests.</small>
      )}
    </div>
  );
}

const CONNECTION_COLUMNS: Column<Connection>[] = [
  { title: 'Address', cell: (one) => <Name text={addressOf(one)} /> },
  {
    title: 'State',
    width: 84,
    cell: ({ closedMs, closeReason }) => {
      if (closedMs === null) return 'open';
      if (closeReason === null) return <span class="muted">closed</span>;
      return (
        <Badge tone="danger" title={visible(closeReason)}>
          disconnected
        </Badge>
      );
    },
  },
  { title: 'Node', width: 52, isNumber: true, cell: ({ nodeId }) => nodeId },
  { title: 'Requests', width: 76, isNumber: true, cell: (one) => <Num value={one.requests} /> },
  { title: 'Listener', width: 140, isOptional: true, cell: ({ listener }) => listener },
  { title: 'Opened', width: 100, isOptional: true, cell: ({ openedMs }) => <Age ms={openedMs} /> },
  {
    title: 'User',
    isOptional: true,
    cell: ({ principal }) => (principal ? <Name text={principal} /> : <Unknown why={NO_USER} />),
  },
];

const connectionKey = (one: Connection): string => `${one.nodeId} ${one.connectionId}`;

function Connections({ connections }: Pick<ClientRequests, 'connections'>) {
  const { rows, newCount, onHold } = useStableRows(connections, connectionKey);
  return (
    <div class="section">
      <Table
        label="Connections"
        rows={rows}
        columns={CONNECTION_COLUMNS}
        keyOf={connectionKey}
        maxRows={MAX_ROWS}
        onHold={onHold}
        onOpen={(one) => setParams({ show: null, node: one.nodeId, connection: one.connectionId })}
      />
      <small>
        Open a connection to see only its requests.{' '}
        {newCount > 0 && `(${formatNumber(newCount)} new)`}
      </small>
    </div>
  );
}

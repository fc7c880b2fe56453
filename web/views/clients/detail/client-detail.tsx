/** The detail pane of the Clients view, which opens when the user selects a client id. */
import { formatNumber } from '../../../lib/format';
import { useRead } from '../../../lib/hooks';
import { getParam, setParams } from '../../../lib/route';
import {
  Age,
  Badge,
  Detail,
  Empty,
  Facts,
  Loaded,
  Name,
  Notice,
  Num,
  Tabs,
  Unknown,
} from '../../../ui';
import { MissingNodeNotices, UNKNOWN_SOFTWARE_REASON, UNKNOWN_USER_REASON } from '../labels';
import type { Client, ClientActivity, ClientReport, Denial, Rejection } from '../types';
import { ConnectionsTab } from './connections-tab';
import { ErrorsTab } from './errors-tab';
import { RequestsTab } from './requests-tab';

const TABS = ['requests', 'errors', 'connections'] as const;
type Tab = (typeof TABS)[number];

const DEFAULT_TAB: Tab = 'requests';

/** Removes the pane's state from the URL, to close it or to start afresh with another client. */
const CLEARED_DETAIL_PARAMS = {
  clientId: undefined,
  show: undefined,
  node: undefined,
  connection: undefined,
  request: undefined,
};

/** Returns the URL parameters that open the pane, without the state of the previous client. */
export function buildDetailParams(clientId: string, tab?: Tab) {
  return { ...CLEARED_DETAIL_PARAMS, clientId, show: tab };
}

interface ClientDetailProps {
  clientId: string;
  /** What the brokers report about all clients. It is undefined while it loads. */
  report: ClientReport | undefined;
}

/** Shows a summary of one client, and tabs for its requests, errors and connections. */
export function ClientDetail({ clientId, report }: ClientDetailProps) {
  const tab = TABS.find((name) => name === getParam('show')) ?? DEFAULT_TAB;
  const connectionFilter = { node: getParam('node'), connection: getParam('connection') };
  const read = useRead<ClientActivity>('/clients/requests', { clientId, ...connectionFilter });

  const belongsToClient = (entry: { clientId: string }) => entry.clientId === clientId;
  const client = report?.clients.find(belongsToClient);
  const denials = report?.denials.filter(belongsToClient) ?? [];
  const rejections = report?.rejections.filter(belongsToClient) ?? [];

  const wasDeniedOrRejected = denials.length > 0 || rejections.length > 0;
  const errorBadge = (
    <ErrorBadge errorCount={client?.errors ?? 0} wasDeniedOrRejected={wasDeniedOrRejected} />
  );

  return (
    <Detail
      label="Client"
      title={<Name text={clientId} />}
      onClose={() => setParams(CLEARED_DETAIL_PARAMS)}
    >
      {client && <ClientSummary client={client} />}
      <MissingNodeNotices failures={read.data?.failures ?? []} />
      <Tabs
        label="Parts of the client"
        value={tab}
        tabs={{
          requests: 'Requests',
          errors: <>Errors {errorBadge}</>,
          connections: 'Connections',
        }}
        onChange={(nextTab) => setParams({ show: nextTab === DEFAULT_TAB ? undefined : nextTab })}
      />
      <Loaded read={read}>
        {(activity) => (
          <TabContent tab={tab} activity={activity} denials={denials} rejections={rejections} />
        )}
      </Loaded>
    </Detail>
  );
}

interface TabContentProps {
  tab: Tab;
  activity: ClientActivity;
  denials: readonly Denial[];
  rejections: readonly Rejection[];
}

function TabContent({ tab, activity, denials, rejections }: TabContentProps) {
  const { requests, connections } = activity;
  // Denials and rejections can outlast the connections, so this tab needs no connection.
  if (tab === 'errors') {
    return <ErrorsTab requests={requests} denials={denials} rejections={rejections} />;
  }
  if (connections.length === 0) {
    return (
      <Empty title="No connection has this client id">
        <p>The brokers keep only the most recently closed connections.</p>
      </Empty>
    );
  }
  if (tab === 'connections') return <ConnectionsTab connections={connections} />;
  return <RequestsTab requests={requests} connections={connections} />;
}

interface ErrorBadgeProps {
  /** How many requests of the client have failed. */
  errorCount: number;
  wasDeniedOrRejected: boolean;
}

function ErrorBadge({ errorCount, wasDeniedOrRejected }: ErrorBadgeProps) {
  if (errorCount > 0) return <Badge tone="danger">{formatNumber(errorCount)}</Badge>;
  if (wasDeniedOrRejected) return <Badge tone="danger">rejected</Badge>;
  return null;
}

function ClientSummary({ client }: { client: Client }) {
  return (
    <>
      <Facts
        facts={{
          Software: <NameList names={client.software} unknownReason={UNKNOWN_SOFTWARE_REASON} />,
          User: <NameList names={client.principals} unknownReason={UNKNOWN_USER_REASON} />,
          Address: <NameList names={client.hosts} />,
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
}

interface NameListProps {
  names: readonly string[];
  /** The tooltip if there are no names. */
  unknownReason?: string;
}

function NameList({ names, unknownReason }: NameListProps) {
  if (names.length === 0) return <Unknown reason={unknownReason} />;
  return (
    <span class="row">
      {names.map((name) => (
        <Name key={name} text={name} />
      ))}
    </span>
  );
}

/** The Clients view: who is connected, what they send, and who was rejected. */
import { formatNumber, plural } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { hrefWith, param, setParams } from '../../lib/route';
import {
  Age,
  Badge,
  Checkbox,
  Code,
  type Column,
  Empty,
  Loaded,
  Name,
  NameLink,
  None,
  Num,
  ottlaCommand,
  Page,
  Search,
  Table,
  Tabs,
  Time,
  Unknown,
} from '../../ui';
import './clients.css';
import { type Client, type ClientList, useStableRows } from './data';
import { ClientPane, NO_DETAIL, NO_SOFTWARE, NO_USER } from './detail';
import { Denials, MissingNodes, Rejections } from './incidents';

const TABS = ['clients', 'denied', 'logins', 'closed'] as const;
type Tab = (typeof TABS)[number];

/** Anyone can choose these names, so the list says how many it hides, and a search finds them. */
const isNode = ({ clientId, software }: Client): boolean =>
  /^(broker|raft-client)-\d+/.test(clientId) && software.every((one) => one.startsWith('ottla '));

const First = ({ names, why }: { names: readonly string[]; why: string }) =>
  names[0] === undefined ? (
    <Unknown why={why} />
  ) : (
    <span class="cell">
      <Name text={names[0]} />
      {names.length > 1 && <span class="muted">+{names.length - 1}</span>}
    </span>
  );

const COLUMNS: Column<Client>[] = [
  {
    title: 'Client id',
    minWidth: 200,
    cell: ({ clientId }) => <NameLink text={clientId} to={hrefWith({ ...NO_DETAIL, clientId })} />,
    sortBy: ({ clientId }) => clientId,
  },
  {
    title: 'Errors',
    width: 100,
    cell: ({ clientId, errors }) =>
      errors === 0 ? (
        <None />
      ) : (
        <a class="badge danger" href={hrefWith({ ...NO_DETAIL, clientId, show: 'errors' })}>
          {plural(errors, 'error')}
        </a>
      ),
    sortBy: ({ errors }) => -errors,
  },
  {
    title: 'Connections',
    width: 112,
    isOptional: true,
    isNumber: true,
    hint: 'The open connections to all brokers',
    cell: ({ openConnections: open }) =>
      open === 0 ? <span class="muted">closed</span> : <Num value={open} />,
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
    cell: ({ software }) => <First names={software} why={NO_SOFTWARE} />,
    sortBy: ({ software }) => software[0] ?? null,
  },
  {
    title: 'User',
    isOptional: true,
    cell: ({ principals }) => <First names={principals} why={NO_USER} />,
    sortBy: ({ principals }) => principals[0] ?? null,
  },
  {
    title: 'Address',
    width: 140,
    isOptional: true,
    cell: ({ hosts }) => <First names={hosts} why="" />,
    sortBy: ({ hosts }) => hosts[0] ?? null,
  },
];

export default function Clients() {
  const read = useRead<ClientList>('/clients');
  const [clientId, search = ''] = [param('clientId'), param('search')];
  const tab = TABS.find((one) => one === param('tab')) ?? 'clients';
  const isOnlyErrors = param('errors') !== undefined;
  const list = read.data;
  const showsNodes = param('nodes') === 'true';
  const nodeCount = list?.clients.filter(isNode).length ?? 0;
  const offered = (list?.clients ?? []).filter(
    (one) => showsNodes || search !== '' || one.clientId === clientId || !isNode(one),
  );
  const withErrors = offered.filter(({ errors }) => errors > 0).length;
  const lists = listsOf(list && { ...list, clients: offered }, search, isOnlyErrors);
  const filter = `${isOnlyErrors} ${showsNodes} ${search}`;
  const stable = useStableRows(lists.clients, (one) => one.clientId, filter);
  const titled = (title: string, count: number) => (
    <>
      {title} {count > 0 && <Badge tone="danger">{formatNumber(count)}</Badge>}
    </>
  );
  return (
    <Page
      title="Clients"
      toolbar={
        <>
          <Search
            label="Search clients"
            value={search}
            onInput={(text) => setParams({ search: text || null }, { replace: true })}
          />
          {tab === 'clients' && (
            <Checkbox
              label={`Only with errors${list ? ` (${withErrors})` : ''}`}
              value={isOnlyErrors}
              onChange={(errors) => setParams({ errors })}
            />
          )}
          {tab === 'clients' && nodeCount > 0 && (
            <Checkbox
              label={`Clients of the nodes (${formatNumber(nodeCount)})`}
              value={showsNodes}
              onChange={(nodes) => setParams({ nodes })}
            />
          )}
        </>
      }
      detail={clientId !== undefined && <ClientPane clientId={clientId} list={list} />}
      footer={list && tab === 'clients' && <Footer list={list} {...stable} />}
    >
      <Tabs
        label="Lists"
        value={tab}
        tabs={{
          clients: 'Clients',
          denied: titled('Denied', lists.denied.filter((one) => !one.isAllowedNow).length),
          logins: titled('Failed logins', lists.logins.length),
          closed: titled('Disconnected', lists.closed.length),
        }}
        onChange={(next) => setParams({ tab: next === 'clients' ? null : next })}
      />
      <Loaded read={read}>
        {({ failures }) => (
          <>
            <MissingNodes failures={failures} />
            {tab === 'clients' && offered.length > 0 ? (
              <Table
                label="Clients"
                rows={stable.rows}
                columns={COLUMNS}
                keyOf={(one) => one.clientId}
                selected={clientId}
                sortParam="sort"
                onOpen={(one) => setParams({ ...NO_DETAIL, clientId: one.clientId })}
                onHold={stable.onHold}
                empty="No client matches."
              />
            ) : lists[tab].length === 0 ? (
              <Nothing tab={tab} isSearching={search !== ''} />
            ) : (
              <div class="section" key={`${tab} ${search}`}>
                {tab === 'denied' && <Denials denials={lists.denied} />}
                {(tab === 'logins' || tab === 'closed') && <Rejections rejections={lists[tab]} />}
                {tab === 'logins' && (
                  <small>
                    Unknown user names are not shown, because they could be misplaced passwords.
                  </small>
                )}
              </div>
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function listsOf(list: ClientList | undefined, search: string, isOnlyErrors: boolean) {
  const wanted = search.toLowerCase();
  const matches = (...strings: (string | null)[]) =>
    strings.some((text) => text?.toLowerCase().includes(wanted));
  const { clients = [], denials = [], rejections = [] } = list ?? {};
  const rejected = rejections.filter((one) =>
    matches(one.clientId, one.host, one.user, one.reason),
  );
  return {
    clients: clients
      .filter((one) => matches(one.clientId, ...one.software, ...one.principals, ...one.hosts))
      .filter(({ errors }) => !isOnlyErrors || errors > 0)
      .sort((one, other) => Number(isNode(one)) - Number(isNode(other))),
    denied: denials.filter((one) => matches(one.clientId, one.host, one.principal, one.name)),
    logins: rejected.filter(({ kind }) => kind !== 'closed'),
    closed: rejected.filter(({ kind }) => kind === 'closed'),
  };
}

function Footer(props: { list: ClientList; rows: readonly Client[]; newCount: number }) {
  const { sinceMs, omittedClients, omittedConnections } = props.list;
  return (
    <>
      <span>
        {plural(props.rows.length, 'client')}
        {props.newCount > 0 && ` (${formatNumber(props.newCount)} new)`}
      </span>
      {omittedClients > 0 && <span>{plural(omittedClients, 'client')} left out</span>}
      {omittedConnections > 0 && <span>{plural(omittedConnections, 'connection')} left out</span>}
      {sinceMs !== null && (
        <span>
          Requests since <Time ms={sinceMs} isShort />
        </span>
      )}
    </>
  );
}

const NOTHING = {
  denied: ['Nothing was denied', 'If an ACL is missing, the command that adds it appears here.'],
  logins: ['No failed logins', 'Failed logins and TLS handshakes appear here, with the reason.'],
  closed: [
    'No client was disconnected',
    'If a broker closes a connection because of an error, it appears here.',
  ],
} as const;

function Nothing({ tab, isSearching }: { tab: Tab; isSearching: boolean }) {
  if (tab !== 'clients') {
    const [title, text] = NOTHING[tab];
    return (
      <Empty title={isSearching ? 'Nothing matches' : title}>
        <p>{text}</p>
      </Empty>
    );
  }
  return (
    <Empty title="No clients yet">
      <p>A client appears here as soon as it connects to this address:</p>
      <Code text={info().bootstrapServers} label="Copy the address" />
      <p>To try it, run:</p>
      <Code text={`npx ${ottlaCommand(['topics', 'list'])}`} label="Copy the command" />
    </Empty>
  );
}

/**
 * The Clients view: who is connected, what they send, and who was rejected. One request loads the
 * rows of all tabs, and the page filters them itself.
 */
import { formatNumber } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { param, setParams } from '../../lib/route';
import { Badge, Checkbox, Loaded, Page, Search, Tabs } from '../../ui';
import { ClientTable, ClientTableFooter, NoClients } from './client-table';
import { ClientDetail } from './detail/client-detail';
import { type ClientFilter, type FilteredLists, filterLists } from './filter';
import { DeniedTab, DisconnectedTab, FailedLoginsTab } from './incident-tabs';
import { MissingNodeNotices } from './labels';
import { type StableRows, useStableRows } from './stable-rows';
import type { Client, ClientList } from './types';
import './clients.css';

const TABS = ['clients', 'denied', 'logins', 'closed'] as const;
type Tab = (typeof TABS)[number];

const INCIDENT_TABS = { denied: DeniedTab, logins: FailedLoginsTab, closed: DisconnectedTab };

/** Shows the tab, the filter and the detail pane that the URL selects. */
export default function Clients() {
  const tab = TABS.find((name) => name === param('tab')) ?? 'clients';
  const selectedClientId = param('clientId');
  const filter = readFilterFromUrl();

  const read = useRead<ClientList>('/clients');
  const list = read.data;
  const lists = filterLists(list, filter, selectedClientId);
  const clients = useStableRows(lists.clients, ({ clientId }) => clientId, JSON.stringify(filter));

  const toolbar = (
    <>
      <Search
        label="Search clients"
        value={filter.search}
        onInput={(text) => setParams({ search: text || null }, { replace: true })}
      />
      {tab === 'clients' && (
        <FilterCheckboxes filter={filter} lists={lists} isLoaded={list !== undefined} />
      )}
    </>
  );
  const detail = selectedClientId !== undefined && (
    <ClientDetail clientId={selectedClientId} list={list} />
  );
  const footer = list && tab === 'clients' && <ClientTableFooter list={list} clients={clients} />;

  return (
    <Page title="Clients" toolbar={toolbar} detail={detail} footer={footer}>
      <TabBar tab={tab} lists={lists} />
      <Loaded read={read}>
        {({ failures }) => (
          <>
            <MissingNodeNotices failures={failures} />
            <TabContent
              tab={tab}
              lists={lists}
              clients={clients}
              search={filter.search}
              selectedClientId={selectedClientId}
            />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function readFilterFromUrl(): ClientFilter {
  return {
    search: param('search') ?? '',
    showsOnlyErrors: param('errors') !== undefined,
    showsNodeClients: param('nodes') === 'true',
  };
}

interface FilterCheckboxesProps {
  filter: ClientFilter;
  lists: FilteredLists;
  /** False until the first response, while the counts are not known. */
  isLoaded: boolean;
}

function FilterCheckboxes({ filter, lists, isLoaded }: FilterCheckboxesProps) {
  const { failingClientCount, nodeClientCount } = lists;
  return (
    <>
      <Checkbox
        label={isLoaded ? `Only with errors (${failingClientCount})` : 'Only with errors'}
        value={filter.showsOnlyErrors}
        onChange={(errors) => setParams({ errors })}
      />
      {/* Any client can pose as a node, so the label says how many clients this hides. */}
      {nodeClientCount > 0 && (
        <Checkbox
          label={`Clients of the nodes (${formatNumber(nodeClientCount)})`}
          value={filter.showsNodeClients}
          onChange={(nodes) => setParams({ nodes })}
        />
      )}
    </>
  );
}

interface TabBarProps {
  /** The selected tab. */
  tab: Tab;
  lists: FilteredLists;
}

function TabBar({ tab, lists }: TabBarProps) {
  const unresolvedDenials = lists.denials.filter(({ isAllowedNow }) => !isAllowedNow);
  return (
    <Tabs
      label="Lists"
      value={tab}
      tabs={{
        clients: 'Clients',
        denied: <TabTitle title="Denied" problemCount={unresolvedDenials.length} />,
        logins: <TabTitle title="Failed logins" problemCount={lists.failedLogins.length} />,
        closed: <TabTitle title="Disconnected" problemCount={lists.disconnections.length} />,
      }}
      onChange={(nextTab) => setParams({ tab: nextTab === 'clients' ? null : nextTab })}
    />
  );
}

function TabTitle({ title, problemCount }: { title: string; problemCount: number }) {
  return (
    <>
      {title} {problemCount > 0 && <Badge tone="danger">{formatNumber(problemCount)}</Badge>}
    </>
  );
}

interface TabContentProps extends TabBarProps {
  /** The rows of the table, which lag behind `lists.clients` while the user points at them. */
  clients: StableRows<Client>;
  search: string;
  selectedClientId: string | undefined;
}

function TabContent({ tab, lists, clients, search, selectedClientId }: TabContentProps) {
  if (tab === 'clients') {
    if (!lists.hasClients) return <NoClients />;
    return <ClientTable clients={clients} selectedClientId={selectedClientId} />;
  }

  // The key remounts the list, so that a new search takes effect even while the list is paused.
  const IncidentTab = INCIDENT_TABS[tab];
  return <IncidentTab key={search} lists={lists} isSearching={search !== ''} />;
}

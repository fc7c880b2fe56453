/**
 * The Clients view: who is connected, what they send, and who was rejected. One request loads the
 * rows of all tabs, and the page filters them itself.
 */
import { formatNumber } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { getParam, isFlagSet, setParams } from '../../lib/route';
import { Badge, Checkbox, Loaded, Page, Search, Tabs } from '../../ui';
import { ClientTable, ClientTableFooter, NoClients } from './client-table';
import { ClientDetail } from './detail/client-detail';
import { type ClientFilter, findMatches, type Matches } from './filter';
import { DeniedTab, DisconnectedTab, FailedLoginsTab } from './incident-tabs';
import { MissingNodeNotices } from './labels';
import { type StableRows, useStableRows } from './stable-rows';
import type { Client, ClientReport } from './types';
import './clients.css';

const TABS = ['clients', 'denied', 'logins', 'closed'] as const;
type Tab = (typeof TABS)[number];

const DEFAULT_TAB: Tab = 'clients';
const INCIDENT_TABS = { denied: DeniedTab, logins: FailedLoginsTab, closed: DisconnectedTab };

/** Shows the tab, the filter and the detail pane that the URL selects. */
export default function Clients() {
  const tab = TABS.find((name) => name === getParam('tab')) ?? DEFAULT_TAB;
  const selectedClientId = getParam('clientId');
  const filter = readFilterFromUrl();

  const read = useRead<ClientReport>('/clients');
  const report = read.data;
  const matches = findMatches(report, filter, selectedClientId);
  const filterKey = JSON.stringify(filter);
  const tableRows = useStableRows(matches.clients, ({ clientId }) => clientId, filterKey);

  const toolbar = (
    <>
      <Search
        label="Search clients"
        value={filter.search}
        onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
      />
      {tab === 'clients' && (
        <FilterCheckboxes filter={filter} matches={matches} isLoaded={report !== undefined} />
      )}
    </>
  );
  const detail = selectedClientId !== undefined && (
    <ClientDetail clientId={selectedClientId} report={report} />
  );
  const footer = report && tab === 'clients' && (
    <ClientTableFooter report={report} tableRows={tableRows} />
  );

  return (
    <Page title="Clients" toolbar={toolbar} detail={detail} footer={footer}>
      <TabBar tab={tab} matches={matches} />
      <Loaded read={read}>
        {({ failures }) => (
          <>
            <MissingNodeNotices failures={failures} />
            <TabContent
              tab={tab}
              matches={matches}
              tableRows={tableRows}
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
    search: getParam('search') ?? '',
    showsOnlyErrors: isFlagSet('errors'),
    showsNodeClients: isFlagSet('nodes'),
  };
}

interface FilterCheckboxesProps {
  filter: ClientFilter;
  matches: Matches;
  /** False until the first response, while the counts are not known. */
  isLoaded: boolean;
}

function FilterCheckboxes({ filter, matches, isLoaded }: FilterCheckboxesProps) {
  const { failingClientCount, nodeClientCount } = matches;
  const errorsLabel = isLoaded
    ? `Only with errors (${formatNumber(failingClientCount)})`
    : 'Only with errors';

  return (
    <>
      <Checkbox
        label={errorsLabel}
        value={filter.showsOnlyErrors}
        onChange={(errors) => setParams({ errors })}
      />
      {/* The count helps to notice an application that was mistaken for a node and hidden. */}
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

function TabBar({ tab, matches }: { tab: Tab; matches: Matches }) {
  const unresolvedDenials = matches.denials.filter(({ isAllowedNow }) => !isAllowedNow);
  return (
    <Tabs
      label="Lists"
      value={tab}
      tabs={{
        clients: 'Clients',
        denied: <TabTitle title="Denied" problemCount={unresolvedDenials.length} />,
        logins: <TabTitle title="Failed logins" problemCount={matches.failedLogins.length} />,
        closed: <TabTitle title="Disconnected" problemCount={matches.disconnections.length} />,
      }}
      onChange={(nextTab) => setParams({ tab: nextTab === DEFAULT_TAB ? undefined : nextTab })}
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

interface TabContentProps {
  tab: Tab;
  matches: Matches;
  /** The rows of the table, which lag behind `matches.clients` while the user points at them. */
  tableRows: StableRows<Client>;
  search: string;
  selectedClientId: string | undefined;
}

function TabContent({ tab, matches, tableRows, search, selectedClientId }: TabContentProps) {
  if (tab === 'clients') {
    if (!matches.hasClients) return <NoClients />;
    return <ClientTable tableRows={tableRows} selectedClientId={selectedClientId} />;
  }

  const IncidentTab = INCIDENT_TABS[tab];
  // The key remounts the list, so that a new search takes effect even while the list is paused.
  return <IncidentTab key={search} matches={matches} isSearching={search !== ''} />;
}

/**
 * The Groups view: a table of groups with their lag, and beside it the pane of the selected group.
 * The server filters the list, and truncates it if it is very long.
 */
import { useRef } from 'preact/hooks';
import type { GroupList, GroupRow } from '../../../src/tools/console/groups/list';
import { escapeInvisible, formatNumber, pluralize, shellCommand } from '../../lib/format';
import { type ReadState, useRead } from '../../lib/hooks';
import { getServerInfo } from '../../lib/info';
import { buildHrefWith, getParam, isFlagSet, setParams } from '../../lib/route';
import {
  Badge,
  Checkbox,
  Code,
  type Column,
  Empty,
  Loaded,
  NameLink,
  None,
  Notice,
  Num,
  Page,
  Search,
  Sparkline,
  Table,
  TopicLink,
} from '../../ui';
import { formatGroupKind, UnreadCount } from './common';
import { GroupPane } from './detail';
import './groups.css';

// The server checks each group for problems, so the polling interval grows with their number.
const POLL_INTERVAL_STEP_MS = 2000;
const GROUPS_PER_INTERVAL_STEP = 1000;

const UNREAD_TITLE = 'Unread';
/** The table writes this to the `sort` parameter for the Unread column in descending order. */
const MOST_UNREAD_FIRST = `-${UNREAD_TITLE}`;

const COLUMNS: Column<GroupRow>[] = [
  {
    title: 'Group',
    minWidth: 200,
    cell: ({ group }) => <NameLink text={group} to={buildHrefWith({ group, action: undefined })} />,
    sortBy: ({ group }) => group,
  },
  {
    title: 'State',
    width: 150,
    cell: (row) => <StateCell row={row} />,
    sortBy: ({ summary, state }) => summary?.problems[0] ?? state,
  },
  {
    title: UNREAD_TITLE,
    width: 130,
    isNumber: true,
    hint: 'The records that the group has not committed',
    cell: ({ summary }) => <UnreadCount summary={summary} />,
    sortBy: ({ summary }) => summary?.unread?.count ?? null,
  },
  {
    title: 'Trend',
    width: 92,
    isOptional: true,
    hint: 'The unread records in the last 15 minutes',
    cell: ({ trend }) => <Sparkline points={trend} />,
  },
  {
    title: 'Members',
    width: 90,
    isNumber: true,
    isOptional: true,
    cell: ({ summary }) => <Num value={summary?.members} />,
    sortBy: ({ summary }) => summary?.members ?? null,
  },
  { title: 'Kind', width: 110, isOptional: true, cell: formatGroupKind, sortBy: formatGroupKind },
  { title: 'Topics', isOptional: true, cell: (row) => <TopicsCell row={row} /> },
];

interface GroupFilter {
  /** A substring of the group id. The empty string matches all groups. */
  readonly search: string;
  readonly showsOnlyProblems: boolean;
}

/** The page. It keeps the filter, the order and the selected group in the URL. */
export default function Groups() {
  const selectedGroupId = getParam('group');
  const filter: GroupFilter = {
    search: getParam('search') ?? '',
    showsOnlyProblems: isFlagSet('withProblems'),
  };
  const listRead = useGroupList(filter);
  const list = listRead.data;
  const isFiltered = filter.search !== '' || filter.showsOnlyProblems;
  const mayHaveGroups = isFiltered || list?.total !== 0;
  // While a new filter loads, an empty list may only be the result of the previous filter.
  const showsTable = mayHaveGroups || listRead.isStale;
  const closePane = () => setParams({ group: undefined, tab: undefined, action: undefined });

  return (
    <Page
      title="Groups"
      toolbar={<Toolbar filter={filter} problemCount={list?.withProblems} />}
      detail={
        selectedGroupId !== undefined && <GroupPane groupId={selectedGroupId} onClose={closePane} />
      }
      footer={list && mayHaveGroups && formatFooter(list, filter)}
    >
      <Loaded read={listRead}>
        {({ groups, failures }) => (
          <>
            {failures.map(({ nodeId, error }) => (
              <Notice key={nodeId} tone="warning">
                <strong>The groups of node {nodeId} are missing.</strong> {escapeInvisible(error)}
              </Notice>
            ))}
            {!showsTable && failures.length === 0 && <NoGroups />}
            {showsTable && (
              <GroupTable groups={groups} filter={filter} selectedGroupId={selectedGroupId} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

interface GroupTableProps {
  groups: readonly GroupRow[];
  filter: GroupFilter;
  selectedGroupId: string | undefined;
}

function GroupTable({ groups, filter, selectedGroupId }: GroupTableProps) {
  return (
    <Table
      label="Groups"
      rows={groups}
      columns={COLUMNS}
      getKey={(row) => row.group}
      selectedKey={selectedGroupId}
      sortParam="sort"
      onOpen={(row) => setParams({ group: row.group, action: undefined })}
      empty={filter.showsOnlyProblems ? 'No matching group has a problem.' : 'No group matches.'}
    />
  );
}

interface GroupListRead extends ReadState<GroupList> {
  /** True until the current query has succeeded. Meanwhile, `data` is the previous list. */
  readonly isStale: boolean;
}

/** Polls the list. It keeps the last one, so that the table stays visible while the user types. */
function useGroupList({ search, showsOnlyProblems }: GroupFilter): GroupListRead {
  const lastList = useRef<GroupList>(undefined);
  const checkedCount = lastList.current?.checked ?? 0;
  const intervalSteps = 1 + Math.floor(checkedCount / GROUPS_PER_INTERVAL_STEP);

  // The server needs the order too, because it decides which groups a truncated list contains.
  const sort = getParam('sort') === MOST_UNREAD_FIRST ? 'lag' : 'name';
  const query = { search, withProblems: showsOnlyProblems, sort };
  const { data, error } = useRead<GroupList>(
    '/groups',
    query,
    intervalSteps * POLL_INTERVAL_STEP_MS,
  );

  if (data !== undefined) lastList.current = data;
  return { data: lastList.current, error, isStale: data === undefined };
}

interface ToolbarProps {
  filter: GroupFilter;
  /** How many matching groups have a problem. Undefined until the list has loaded. */
  problemCount: number | undefined;
}

function Toolbar({ filter, problemCount }: ToolbarProps) {
  const problemsLabel =
    problemCount === undefined
      ? 'Only with problems'
      : `Only with problems (${formatNumber(problemCount)})`;
  return (
    <>
      <Search
        label="Search groups"
        value={filter.search}
        onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
      />
      <Checkbox
        label={problemsLabel}
        value={filter.showsOnlyProblems}
        onChange={(withProblems) => setParams({ withProblems })}
      />
    </>
  );
}

function formatFooter(list: GroupList, filter: GroupFilter): string {
  const matchCount = filter.showsOnlyProblems ? list.withProblems : list.total;
  const matches = pluralize(matchCount, 'group');
  const areAllChecked = list.checked >= list.total;
  if (areAllChecked && list.groups.length >= matchCount) return matches;

  const notice = `${formatNumber(list.groups.length)} of ${matches}. Search to find the others.`;
  if (areAllChecked) return notice;
  return `${notice} Only ${formatNumber(list.checked)} were checked for problems.`;
}

/** Shows the group's worst problem, or its state if it has none. */
function StateCell({ row }: { row: GroupRow }) {
  const { state, summary, failure } = row;
  if (failure) {
    return (
      <Badge tone="danger" title={escapeInvisible(failure.error)}>
        cannot be read
      </Badge>
    );
  }

  const [worstProblem, ...otherProblems] = summary?.problems ?? [];
  if (worstProblem === undefined) {
    return <span class={state === 'Stable' ? undefined : 'muted'}>{state}</span>;
  }
  return (
    <Badge tone="warning" title={[state, worstProblem, ...otherProblems].join(', ')}>
      {worstProblem}
      {otherProblems.length > 0 && ` +${otherProblems.length}`}
    </Badge>
  );
}

function TopicsCell({ row: { summary } }: { row: GroupRow }) {
  if (summary === undefined) return null;
  const firstTopic = summary.topics[0]?.topic;
  if (firstTopic === undefined) return <None />;

  return (
    <span class="cell">
      <TopicLink topic={firstTopic} />
      {summary.topicCount > 1 && <span class="muted">+{formatNumber(summary.topicCount - 1)}</span>}
    </span>
  );
}

function NoGroups() {
  const { bootstrapServers } = getServerInfo();
  const consumerCommand = shellCommand([
    'kafka-console-consumer.sh',
    '--bootstrap-server',
    bootstrapServers,
    '--topic',
    'my-topic',
    '--group',
    'my-group',
  ]);
  return (
    <Empty title="No groups yet">
      <p>A group appears here when a consumer joins it. Point your consumer at this address:</p>
      <Code text={bootstrapServers} label="Copy the address" />
      <p>If you have Kafka's scripts, this starts one:</p>
      <Code text={consumerCommand} label="Copy the command" />
    </Empty>
  );
}

/** The Groups view: all groups with their lag, and one of them in detail. */
import { useRef } from 'preact/hooks';
import type { GroupList, GroupRow } from '../../../src/tools/console/groups/list';
import { formatNumber, plural, shellCommand, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { hrefWith, param, setParams } from '../../lib/route';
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
import { GroupPane } from './detail';
import './groups.css';
import { kindOf, Unread } from './labels';

const COLUMNS: Column<GroupRow>[] = [
  {
    title: 'Group',
    minWidth: 200,
    cell: ({ group }) => <NameLink text={group} to={hrefWith({ group, action: undefined })} />,
    sortBy: ({ group }) => group,
  },
  {
    title: 'State',
    width: 150,
    cell: (row) => <State row={row} />,
    sortBy: ({ summary, state }) => summary?.problems[0] ?? state,
  },
  {
    title: 'Unread',
    width: 130,
    isNumber: true,
    hint: 'The records that the group has not committed',
    cell: ({ summary }) => <Unread summary={summary} />,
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
  { title: 'Kind', width: 110, isOptional: true, cell: kindOf, sortBy: kindOf },
  { title: 'Topics', isOptional: true, cell: (row) => <Topics row={row} /> },
];

export default function Groups() {
  const [group, search = ''] = [param('group'), param('search')];
  const withProblems = param('withProblems') !== undefined;
  const query = { search, withProblems, sort: param('sort') === '-Unread' ? 'lag' : 'name' };
  const last = useRef<GroupList>(undefined);
  // Thousands of groups cost the broker more, so the page polls less often.
  const everyMs = 2000 * Math.ceil(((last.current?.checked ?? 0) + 1) / 1000);
  const read = useRead<GroupList>('/groups', query, everyMs);
  // The list stays while a new search is loading.
  last.current = read.data ?? last.current;
  const list = last.current;
  const isFiltered = search !== '' || withProblems;
  const close = () => setParams({ group: undefined, tab: undefined, action: undefined });
  return (
    <Page
      title="Groups"
      toolbar={
        <>
          <Search
            label="Search groups"
            value={search}
            onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
          />
          <Checkbox
            label={`Only with problems${list ? ` (${formatNumber(list.withProblems)})` : ''}`}
            value={withProblems}
            onChange={(isOn) => setParams({ withProblems: isOn })}
          />
        </>
      }
      detail={group !== undefined && <GroupPane name={group} onClose={close} />}
      footer={list && (list.total > 0 || isFiltered) && footerOf(list, withProblems)}
    >
      <Loaded read={{ data: list, error: read.error }}>
        {({ groups, failures, total }) => (
          <>
            {failures.map(({ nodeId, error }) => (
              <Notice key={nodeId} tone="warning">
                <strong>The groups of node {nodeId} are missing.</strong> {visible(error)}
              </Notice>
            ))}
            {total === 0 && !isFiltered && read.data !== undefined ? (
              failures.length === 0 && <NoGroups />
            ) : (
              <Table
                label="Groups"
                rows={groups}
                columns={COLUMNS}
                keyOf={(row) => row.group}
                selected={group}
                sortParam="sort"
                onOpen={(row) => setParams({ group: row.group, action: undefined })}
                empty={withProblems ? 'No matching group has a problem.' : 'No group matches.'}
              />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function footerOf(list: GroupList, onlyProblems: boolean): string {
  const { groups, total, checked, withProblems } = list;
  const matching = onlyProblems ? withProblems : total;
  const isCut = groups.length < matching || checked < total;
  return [
    isCut
      ? `${formatNumber(groups.length)} of ${plural(matching, 'group')}. Search to find the others.`
      : plural(matching, 'group'),
    checked < total && `Only ${formatNumber(checked)} were checked for problems.`,
  ]
    .filter(Boolean)
    .join(' ');
}

function State({ row: { state, summary, failure } }: { row: GroupRow }) {
  if (failure)
    return (
      <Badge tone="danger" title={visible(failure.error)}>
        cannot be read
      </Badge>
    );
  const [worst, ...others] = summary?.problems ?? [];
  if (worst === undefined)
    return <span class={state === 'Stable' ? undefined : 'muted'}>{state}</span>;
  return (
    <Badge tone="warning" title={[state, worst, ...others].join(', ')}>
      {worst}
      {others.length > 0 && ` +${others.length}`}
    </Badge>
  );
}

function Topics({ row: { summary } }: { row: GroupRow }) {
  const first = summary?.topics[0];
  if (summary === undefined || first === undefined) return summary ? <None /> : null;
  return (
    <span class="cell">
      <TopicLink topic={first.topic} />
      {summary.topicCount > 1 && <span class="muted">+{formatNumber(summary.topicCount - 1)}</span>}
    </span>
  );
}

const NoGroups = () => (
  <Empty title="No groups yet">
    <p>A group appears here when a consumer joins it. Point your consumer at this address:</p>
    <Code text={info().bootstrapServers} label="Copy the address" />
    <p>If you have Kafka's scripts, this starts one:</p>
    <Code
      text={shellCommand([
        'kafka-console-consumer.sh',
        '--bootstrap-server',
        info().bootstrapServers,
        '--topic',
        'my-topic',
        '--group',
        'my-group',
      ])}
      label="Copy the command"
    />
  </Empty>
);

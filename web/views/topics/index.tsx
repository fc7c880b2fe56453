/** The Topics view: the list, and beside it one topic or the form for a new one. */
import './topics.css';
import { useMemo } from 'preact/hooks';
import { sum } from '../../../src/base/sum';
import { escapeInvisible, formatBytes, formatNumber, pluralize } from '../../lib/format';
import { isNetworkError, type ReadState } from '../../lib/hooks';
import { getServerInfo } from '../../lib/info';
import { buildHrefWith, getParam, isFlagSet, type Params, setParams } from '../../lib/route';
import {
  Amount,
  Badge,
  Button,
  Bytes,
  buildOttlaCommand,
  Checkbox,
  Code,
  type Column,
  Empty,
  getSortOrder,
  IfWritable,
  Loaded,
  NameLink,
  None,
  Notice,
  Num,
  Page,
  Search,
  Sparkline,
  sortRows,
  Table,
  Unknown,
} from '../../ui';
import {
  getRateValue,
  getUnreadCount,
  type Reader,
  type Readers,
  type TopicRow,
  useReaders,
  useTopics,
} from './data';
import { TopicDetail } from './detail';
import { CreateTopicPane } from './forms';
import { HealthBadge, MessageCount, Rate } from './stats';

const SORT_PARAM = 'sort';

interface TopicFilter {
  readonly search: string;
  readonly showsInternal: boolean;
  /** Shows only unhealthy topics, including internal ones regardless of `showsInternal`. */
  readonly showsOnlyProblems: boolean;
}

/** The page. It keeps the filter, the order and the selected topic in the URL. */
export default function Topics() {
  const topicsRead = useTopics();
  const readersRead = useReaders({ pollIntervalMs: topicsRead.pollIntervalMs });
  const topics = topicsRead.data?.topics ?? [];

  const filter = readFilterFromUrl();
  const { search, showsInternal, showsOnlyProblems } = filter;
  const listedCount = topics.filter((row) => isListed(row, showsInternal)).length;
  const problemCount = topics.filter(isUnhealthy).length;
  // The table caches its order for each array. It may be sorted by lag, so the readers are a
  // dependency although the filter does not use them.
  const rows = useMemo(
    () => filterTopics(topics, { search, showsInternal, showsOnlyProblems }),
    [topics, search, showsInternal, showsOnlyProblems, readersRead.data],
  );
  const columns = buildColumns(topics, readersRead.data);
  const openFirstRow = () => {
    const [firstRow] = sortRows(rows, columns, getSortOrder(SORT_PARAM));
    if (firstRow !== undefined) selectTopic(firstRow.topic);
  };

  return (
    <Page
      title="Topics"
      toolbar={<Toolbar filter={filter} problemCount={problemCount} onSearchEnter={openFirstRow} />}
      detail={renderPane(topics)}
      footer={rows.length > 0 && <Footer rows={rows} readersRead={readersRead} />}
    >
      <Loaded read={topicsRead}>
        {({ failures }) => (
          <>
            {failures.map(({ nodeId, error }) => (
              <Notice key={nodeId} tone="warning">
                <strong>Statistics from node {nodeId} are missing.</strong> {escapeInvisible(error)}
              </Notice>
            ))}
            {listedCount === 0 && !showsOnlyProblems ? (
              <NoTopics />
            ) : (
              <Table
                label="Topics"
                columns={columns}
                rows={rows}
                getKey={(row) => row.topic}
                selectedKey={getParam('topic')}
                onOpen={(row) => selectTopic(row.topic)}
                sortParam={SORT_PARAM}
                empty={describeEmptyTable(filter, listedCount, problemCount)}
              />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function describeEmptyTable(
  filter: TopicFilter,
  listedCount: number,
  problemCount: number,
): string {
  if (filter.showsOnlyProblems && problemCount === 0) return 'No topic has problems.';
  if (filter.showsOnlyProblems) return 'No topic with problems matches the search.';
  return `None of the ${pluralize(listedCount, 'topic')} matches the search.`;
}

function readFilterFromUrl(): TopicFilter {
  return {
    search: getParam('search') ?? '',
    showsInternal: isFlagSet('internal'),
    showsOnlyProblems: isFlagSet('withProblems'),
  };
}

function isUnhealthy({ offline, underReplicated }: TopicRow): boolean {
  return offline > 0 || underReplicated > 0;
}

/** Tells whether the table shows a topic before the user searches or asks for problems. */
function isListed({ isInternal }: TopicRow, showsInternal: boolean): boolean {
  return showsInternal || !isInternal;
}

function filterTopics(topics: readonly TopicRow[], filter: TopicFilter): TopicRow[] {
  const candidates = filter.showsOnlyProblems
    ? topics.filter(isUnhealthy)
    : topics.filter((row) => isListed(row, filter.showsInternal));
  const searchTerm = filter.search.trim().toLowerCase();
  return candidates.filter(({ topic }) => topic.toLowerCase().includes(searchTerm));
}

/** Returns the URL parameters that select a topic and close any open form or setting. */
function buildSelectionParams(topic: string | undefined): Params {
  return { topic, do: undefined, setting: undefined };
}

function selectTopic(topic: string | undefined): void {
  setParams(buildSelectionParams(topic));
}

/** Returns the pane that the URL asks for, or undefined if the list has the page to itself. */
function renderPane(topics: readonly TopicRow[]) {
  const closePane = () => selectTopic(undefined);
  if (getParam('do') === 'create' && !getServerInfo().isReadOnly) {
    return <CreateTopicPane onClose={closePane} onCreated={selectTopic} />;
  }

  const topic = getParam('topic');
  if (topic === undefined) return undefined;
  const listRow = topics.find((row) => row.topic === topic);
  return <TopicDetail key={topic} topic={topic} listRow={listRow} onClose={closePane} />;
}

interface ToolbarProps {
  filter: TopicFilter;
  problemCount: number;
  onSearchEnter: () => void;
}

function Toolbar({ filter, problemCount, onSearchEnter }: ToolbarProps) {
  const openCreatePane = () => setParams({ ...buildSelectionParams(undefined), do: 'create' });

  return (
    <>
      <Search
        label="Search topics"
        value={filter.search}
        onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
        onEnter={onSearchEnter}
      />
      <Checkbox
        label="Internal topics"
        value={filter.showsInternal}
        onChange={(internal) => setParams({ internal })}
      />
      {(problemCount > 0 || filter.showsOnlyProblems) && (
        <Checkbox
          label={`Only with problems (${formatNumber(problemCount)})`}
          value={filter.showsOnlyProblems}
          onChange={(withProblems) => setParams({ withProblems })}
        />
      )}
      <span class="spacer" />
      <IfWritable>
        <Button icon="plus" onClick={openCreatePane}>
          New topic
        </Button>
      </IfWritable>
    </>
  );
}

interface FooterProps {
  rows: readonly TopicRow[];
  readersRead: ReadState<Readers>;
}

function Footer({ rows, readersRead }: FooterProps) {
  const { data: readers, error } = readersRead;
  const partitionCount = sum(rows.map((row) => row.partitions));
  return (
    <>
      <span>{pluralize(rows.length, 'topic')}</span>
      <span>{pluralize(partitionCount, 'partition')}</span>
      {error && !isNetworkError(error) && <span>The lag is not current: {error.message}</span>}
      {readers?.isComplete === false && <span>The lag of some groups is missing.</span>}
    </>
  );
}

function NoTopics() {
  const createCommand = buildOttlaCommand(['topics', 'create', 'orders']);
  const produceCommand = buildOttlaCommand(['produce', 'orders', 'hello']);
  return (
    <Empty title="No topics yet">
      <p>Point a client at this address:</p>
      <Code text={getServerInfo().bootstrapServers} label="Copy the address" />
      <p>Or create a topic and write to it from a terminal:</p>
      <Code
        label="Copy the commands"
        text={`npx --no-install ${createCommand}\nnpx --no-install ${produceCommand}`}
      />
    </Empty>
  );
}

const OPTIONAL_NUMBER_COLUMN = { isNumber: true, isOptional: true };

function buildColumns(
  topics: readonly TopicRow[],
  readers: Readers | undefined,
): Column<TopicRow>[] {
  // Only ottla's brokers count traffic. With others, `countedBy` is null for every topic. An empty
  // list does not tell which broker it is, and gets all columns.
  const hasTraffic = topics.length === 0 || topics.some(({ countedBy }) => countedBy !== null);
  const columns: Column<TopicRow>[] = [
    {
      title: 'Topic',
      minWidth: 240,
      cell: (row) => <NameCell row={row} />,
      sortBy: ({ topic }) => topic,
    },
    {
      title: 'Messages',
      hint: 'The record count of a small topic, or the number of offsets of a large one',
      width: 150,
      isNumber: true,
      cell: (row) => <MessageCount {...row} />,
      sortBy: ({ messages, offsets }) => messages ?? offsets,
    },
    {
      ...OPTIONAL_NUMBER_COLUMN,
      title: 'Unread',
      hint: 'The unread records of the group that is furthest behind',
      width: 170,
      cell: ({ topic }) => readers && <UnreadCell topic={topic} readers={readers} />,
      sortBy: ({ topic }) => getUnreadCount(findSlowestReader(readers, topic)),
    },
    {
      ...OPTIONAL_NUMBER_COLUMN,
      title: 'Rate',
      hint: hasTraffic ? 'New messages per second' : 'New offsets per second',
      width: 136,
      cell: ({ rates, rateTrend }) => (
        <span class="cell">
          <Sparkline points={rateTrend} />
          <Rate value={rates.messagesIn} />
        </span>
      ),
      sortBy: ({ rates }) => getRateValue(rates.messagesIn),
    },
    {
      ...OPTIONAL_NUMBER_COLUMN,
      title: 'Size',
      hint: 'Excludes the replicas on followers',
      width: 96,
      cell: ({ bytes }) => <Bytes value={bytes} />,
      sortBy: ({ bytes }) => bytes,
    },
    {
      ...OPTIONAL_NUMBER_COLUMN,
      title: 'Partitions',
      width: 96,
      cell: ({ partitions }) => <Num value={partitions} />,
      sortBy: ({ partitions }) => partitions,
    },
    {
      ...OPTIONAL_NUMBER_COLUMN,
      title: 'Replicas',
      width: 88,
      cell: ({ replicas }) => <Num value={replicas} />,
      sortBy: ({ replicas }) => replicas,
    },
  ];
  if (hasTraffic) {
    columns.push(
      buildByteRateColumn('Written', 'bytesIn'),
      buildByteRateColumn('Read', 'bytesOut'),
    );
  }
  return columns;
}

function buildByteRateColumn(title: string, counter: 'bytesIn' | 'bytesOut'): Column<TopicRow> {
  return {
    ...OPTIONAL_NUMBER_COLUMN,
    title,
    width: 110,
    cell: ({ rates }) => <Rate value={rates[counter]} format={formatBytes} />,
    sortBy: ({ rates }) => getRateValue(rates[counter]),
  };
}

function NameCell({ row }: { row: TopicRow }) {
  return (
    <span class="cell">
      <NameLink text={row.topic} to={buildHrefWith(buildSelectionParams(row.topic))} />
      {row.isInternal && <Badge>internal</Badge>}
      <HealthBadge {...row} />
    </span>
  );
}

interface UnreadCellProps {
  topic: string;
  readers: Readers;
}

function UnreadCell({ topic, readers }: UnreadCellProps) {
  const slowestReader = findSlowestReader(readers, topic);
  if (slowestReader === undefined) return readers.isComplete ? <None /> : <Unknown />;
  return (
    <span class="cell">
      <Sparkline points={readers.lagTrends.get(topic)} />
      <Amount value={slowestReader.unread} />
    </span>
  );
}

function findSlowestReader(readers: Readers | undefined, topic: string): Reader | undefined {
  return readers?.byTopic.get(topic)?.[0];
}

/**
 * The pane beside the list of topics, with the statistics, tabs and actions of one topic. The URL
 * parameters `tab` and `do` hold the open tab and form.
 */
import type { topicDetail } from '../../../src/tools/console/topics/detail';
import type { ResponseOf } from '../../lib/api';
import { formatBytes, formatNumber } from '../../lib/format';
import { isNotFoundError, type ReadState, useRead } from '../../lib/hooks';
import { guessSubjectTopic, useRegistry } from '../../lib/registry';
import { buildHref, getParam, navigate, setParams } from '../../lib/route';
import {
  Amount,
  Badge,
  Button,
  Bytes,
  type Column,
  Detail,
  Facts,
  GroupLink,
  IfWritable,
  Loaded,
  Name,
  Notice,
  Num,
  SubjectLink,
  Table,
  Tabs,
} from '../../ui';
import { getUnreadCount, type Reader, type Readers, type TopicRow, useReaders } from './data';
import { AddPartitionsForm, DeleteTopicForm, EmptyTopicForm } from './forms';
import { Settings } from './settings';
import { HealthBadge, MessageCount, Rate } from './stats';

type TopicDescription = ResponseOf<typeof topicDetail>;
type Partition = TopicDescription['partitions'][number];

const TABS = ['partitions', 'groups', 'settings'] as const;
const TAB_TITLES = { partitions: 'Partitions', groups: 'Groups', settings: 'Settings' };
/** The values of the URL parameter `do` that open a form in this pane. */
const ACTIONS = { addPartitions: 'grow', empty: 'empty', delete: 'delete' } as const;
const MAX_VISIBLE_ROWS = 14;
const MAX_SUBJECT_LINKS = 6;

interface TopicDetailProps {
  topic: string;
  /** The topic's row in the list, which has its rates. Undefined until the list contains it. */
  listRow: TopicRow | undefined;
  /** Runs when the user closes the pane or has deleted the topic. */
  onClose: () => void;
}

/** Polls and shows a topic. The topic need not exist yet. */
export function TopicDetail({ topic, listRow, onClose }: TopicDetailProps) {
  const topicRead = useRead<TopicDescription>('/topics/detail', { topic });
  const readersRead = useReaders({ topic });
  const subjectsRead = useTopicSubjects(topic);
  // Growing, emptying or deleting an internal topic would make the coordinators lose their state.
  const canModify = listRow !== undefined && !listRow.isInternal;

  const actions = topicRead.data && (
    <>
      <a class="button" href={buildHref('messages', { topic })}>
        Messages
      </a>
      {canModify && <ActionButtons />}
    </>
  );

  return (
    <Detail label="Topic" title={<Name text={topic} />} actions={actions} onClose={onClose}>
      <Loaded read={topicRead}>
        {(description) => (
          <>
            {canModify && (
              <ActionForm
                topic={topic}
                description={description}
                readers={readersRead.data}
                onDeleted={onClose}
              />
            )}
            <TopicFacts
              topic={topic}
              description={description}
              listRow={listRow}
              subjectsRead={subjectsRead}
            />
            <TopicTabs topic={topic} description={description} readersRead={readersRead} />
          </>
        )}
      </Loaded>
      {isNotFoundError(topicRead.error) && (
        <p class="muted">Check the name. The topic appears here as soon as someone creates it.</p>
      )}
    </Detail>
  );
}

function useTopicSubjects(topic: string): ReadState<string[]> {
  // Here `subject` is a prefix, and `orders-` also matches the subjects of the topic `orders-eu`.
  const { data, error } = useRegistry('subjects', { subject: `${topic}-` });
  return { data: data?.filter((subject) => guessSubjectTopic(subject) === topic), error };
}

function ActionButtons() {
  return (
    <IfWritable>
      <Button onClick={() => setParams({ do: ACTIONS.addPartitions })}>Add partitions</Button>
      <Button onClick={() => setParams({ do: ACTIONS.empty })}>Empty</Button>
      <Button onClick={() => setParams({ do: ACTIONS.delete })}>Delete</Button>
    </IfWritable>
  );
}

interface TopicProps {
  topic: string;
  description: TopicDescription;
}

interface ActionFormProps extends TopicProps {
  readers: Readers | undefined;
  onDeleted: () => void;
}

function ActionForm({ topic, description, readers, onDeleted }: ActionFormProps) {
  const { summary, partitions } = description;
  const action = getParam('do');
  const closeForm = () => setParams({ do: undefined });
  return (
    <IfWritable>
      {action === ACTIONS.addPartitions && (
        <AddPartitionsForm topic={topic} currentCount={summary.partitions} onClose={closeForm} />
      )}
      {action === ACTIONS.empty && (
        <EmptyTopicForm
          topic={topic}
          summary={summary}
          countsByPartition={partitions}
          onClose={closeForm}
        />
      )}
      {action === ACTIONS.delete && (
        <DeleteTopicForm
          topic={topic}
          summary={summary}
          readers={readers}
          onCancel={closeForm}
          onDeleted={onDeleted}
        />
      )}
    </IfWritable>
  );
}

interface TopicFactsProps extends TopicProps {
  listRow: TopicRow | undefined;
  subjectsRead: ReadState<string[]>;
}

function TopicFacts({ topic, description: { summary }, listRow, subjectsRead }: TopicFactsProps) {
  const hasTraffic = listRow !== undefined && listRow.traffic !== null;
  const facts = {
    Messages: <MessageCount {...summary} />,
    'Of which aborted': Boolean(summary.aborted) && <Num value={summary.aborted} />,
    Size: <Bytes value={summary.bytes} />,
    Partitions: (
      <span class="cell">
        <Num value={summary.partitions} />
        <HealthBadge {...summary} />
      </span>
    ),
    Replicas: <Num value={summary.replicas} />,
    Rate: listRow && <Rate value={listRow.rates.messagesIn} />,
    Written: hasTraffic && <Rate value={listRow.rates.bytesIn} format={formatBytes} />,
    Read: hasTraffic && <Rate value={listRow.rates.bytesOut} format={formatBytes} />,
    Schemas: renderSubjectLinks(topic, subjectsRead),
  };
  return <Facts facts={facts} />;
}

/** Returns undefined if the topic has no subjects, so that `Facts` omits the entry. */
function renderSubjectLinks(topic: string, { data: subjects = [], error }: ReadState<string[]>) {
  if (error) return <a href={buildHref('schemas')}>Cannot read the registry</a>;
  if (subjects.length === 0) return undefined;

  const omittedCount = subjects.length - MAX_SUBJECT_LINKS;
  return (
    <span class="row">
      {subjects.slice(0, MAX_SUBJECT_LINKS).map((subject) => (
        <SubjectLink key={subject} subject={subject} />
      ))}
      {omittedCount > 0 && (
        <a href={buildHref('schemas', { search: `${topic}-` })}>
          and {formatNumber(omittedCount)} more
        </a>
      )}
    </span>
  );
}

interface TopicTabsProps extends TopicProps {
  readersRead: ReadState<Readers>;
}

function TopicTabs({ topic, description, readersRead }: TopicTabsProps) {
  const tab = TABS.find((name) => name === getParam('tab')) ?? 'partitions';
  return (
    <>
      <Tabs
        label="About the topic"
        tabs={TAB_TITLES}
        value={tab}
        onChange={(newTab) => setParams({ tab: newTab, setting: undefined })}
      />
      {tab === 'partitions' && <PartitionsTab topic={topic} description={description} />}
      {tab === 'groups' && <GroupsTab topic={topic} readersRead={readersRead} />}
      {tab === 'settings' && <Settings topic={topic} />}
    </>
  );
}

function PartitionsTab({ topic, description: { summary, partitions } }: TopicProps) {
  return (
    <>
      <Table
        label="Partitions"
        columns={buildPartitionColumns(topic)}
        rows={partitions}
        getKey={({ partition }) => String(partition)}
        sortParam="sortPartitions"
        maxRows={MAX_VISIBLE_ROWS}
      />
      {partitions.length < summary.partitions && (
        <p class="muted">These are the first {formatNumber(partitions.length)} partitions.</p>
      )}
    </>
  );
}

function buildPartitionColumns(topic: string): Column<Partition>[] {
  return [
    {
      title: 'Partition',
      width: 76,
      cell: ({ partition }) => (
        <a
          class="partition-link"
          href={buildHref('messages', { topic, partition })}
          title={`Messages of partition ${partition}`}
        >
          {partition}
        </a>
      ),
      sortBy: ({ partition }) => partition,
    },
    {
      title: 'Leader',
      width: 64,
      cell: (row) => (hasLeader(row) ? row.leader : 'none'),
      sortBy: ({ leader }) => leader,
    },
    { title: 'Replicas', width: 76, isOptional: true, cell: ({ replicas }) => replicas.join(', ') },
    { title: 'In sync', minWidth: 124, cell: (row) => <InSyncReplicas partition={row} /> },
    {
      title: 'First offset',
      width: 90,
      isNumber: true,
      isOptional: true,
      cell: ({ start }) => <Num value={start} />,
      sortBy: ({ start }) => start,
    },
    {
      title: 'End offset',
      hint: 'The high watermark',
      width: 104,
      isNumber: true,
      cell: ({ end }) => <Num value={end} />,
      sortBy: ({ end }) => end,
    },
    {
      title: 'Size',
      width: 84,
      isNumber: true,
      isOptional: true,
      cell: ({ bytes }) => <Bytes value={bytes} />,
      sortBy: ({ bytes }) => bytes,
    },
  ];
}

/** Kafka reports the leader of an offline partition as -1. */
function hasLeader({ leader }: Partition): boolean {
  return leader >= 0;
}

function InSyncReplicas({ partition }: { partition: Partition }) {
  if (!hasLeader(partition)) return <Badge tone="danger">offline</Badge>;

  const { isr, replicas } = partition;
  const inSyncIds = replicas.filter((nodeId) => isr.includes(nodeId));
  const laggingIds = replicas.filter((nodeId) => !isr.includes(nodeId));
  return (
    <span class="cell">
      {inSyncIds.join(', ')}
      {laggingIds.length > 0 && <Badge tone="warning">lacks node {laggingIds.join(', ')}</Badge>}
    </span>
  );
}

const READER_COLUMNS: readonly Column<Reader>[] = [
  {
    title: 'Group',
    cell: ({ group }) => <GroupLink group={group} />,
    sortBy: ({ group }) => group,
  },
  { title: 'State', width: 150, isOptional: true, cell: ({ state }) => <Badge>{state}</Badge> },
  {
    title: 'Unread',
    width: 130,
    isNumber: true,
    cell: ({ unread }) => <Amount value={unread} />,
    sortBy: getUnreadCount,
  },
];

interface GroupsTabProps {
  topic: string;
  readersRead: ReadState<Readers>;
}

function GroupsTab({ topic, readersRead }: GroupsTabProps) {
  return (
    <Loaded read={readersRead}>
      {({ byTopic, isComplete }) => (
        <>
          {!isComplete && (
            <Notice tone="warning">Some groups could not be read, and may be missing here.</Notice>
          )}
          <Table
            label="Groups"
            columns={READER_COLUMNS}
            rows={byTopic.get(topic) ?? []}
            getKey={({ group }) => group}
            onOpen={({ group }) => navigate(buildHref('groups', { group }))}
            sortParam="sortGroups"
            maxRows={MAX_VISIBLE_ROWS}
            empty="No group subscribes to this topic or has an offset in it."
          />
        </>
      )}
    </Loaded>
  );
}

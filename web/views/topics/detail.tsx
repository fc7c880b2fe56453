/** One topic: its statistics, partitions, groups and settings. */
import type { topicDetail } from '../../../src/tools/console/topics/detail';
import { RequestError, type ResponseOf } from '../../lib/api';
import { formatBytes, formatNumber } from '../../lib/format';
import { type Read, useRead } from '../../lib/hooks';
import { topicOf, useRegistry } from '../../lib/registry';
import { go, href, param, setParams } from '../../lib/route';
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
import { behind, type Reader, type Readers, type Topic, useReaders } from './data';
import { AddPartitions, DeleteTopic, EmptyTopic } from './forms';
import { Settings } from './settings';
import { Health, Messages, Rate } from './stats';

type Data = ResponseOf<typeof topicDetail>;
type Partition = Data['partitions'][number];

const TABS = { partitions: 'Partitions', groups: 'Groups', settings: 'Settings' };
const MAX_ROWS = 14;
const MAX_SUBJECTS = 6;

interface Props {
  topic: string;
  /** Its row in the list, which has the rates. */
  listed: Topic | undefined;
  onClose: () => void;
}

export function TopicDetail({ topic, listed, onClose }: Props) {
  const read = useRead<Data>('/topics/detail', { topic });
  const readers = useReaders(topic);
  const registry = useRegistry('subjects', { subject: `${topic}-` });
  const subjects = registry.data?.filter((subject) => topicOf(subject) === topic);
  const tab =
    (Object.keys(TABS) as (keyof typeof TABS)[]).find((one) => one === param('tab')) ??
    'partitions';
  const action = param('do');
  const cancel = () => setParams({ do: undefined });
  const actions = read.data && (
    <>
      <a class="button" href={href('messages', { topic })}>
        Messages
      </a>
      {/* More partitions or none would make the coordinators lose their state. */}
      {listed?.isInternal === false && (
        <IfWritable>
          <Button onClick={() => setParams({ do: 'grow' })}>Add partitions</Button>
          <Button onClick={() => setParams({ do: 'empty' })}>Empty</Button>
          <Button onClick={() => setParams({ do: 'delete' })}>Delete</Button>
        </IfWritable>
      )}
    </>
  );
  return (
    <Detail label="Topic" title={<Name text={topic} />} actions={actions} onClose={onClose}>
      <Loaded read={read}>
        {({ summary, partitions }) => (
          <>
            {listed?.isInternal === false && (
              <IfWritable>
                {action === 'grow' && (
                  <AddPartitions topic={topic} current={summary.partitions} onClose={cancel} />
                )}
                {action === 'empty' && (
                  <EmptyTopic
                    topic={topic}
                    summary={summary}
                    partitions={partitions}
                    onClose={cancel}
                  />
                )}
                {action === 'delete' && (
                  <DeleteTopic
                    topic={topic}
                    summary={summary}
                    readers={readers.data}
                    onCancel={cancel}
                    onDeleted={onClose}
                  />
                )}
              </IfWritable>
            )}
            <Facts
              facts={{
                Messages: <Messages {...summary} />,
                'Of which aborted': Boolean(summary.aborted) && <Num value={summary.aborted} />,
                Size: <Bytes value={summary.bytes} />,
                Partitions: (
                  <span class="cell">
                    <Num value={summary.partitions} />
                    <Health {...summary} />
                  </span>
                ),
                Replicas: <Num value={summary.replicas} />,
                Rate: listed && <Rate value={listed.rates.messagesIn} />,
                Written: listed?.traffic ? (
                  <Rate value={listed.rates.bytesIn} format={formatBytes} />
                ) : undefined,
                Read: listed?.traffic ? (
                  <Rate value={listed.rates.bytesOut} format={formatBytes} />
                ) : undefined,
                Schemas: registry.error ? (
                  <a href={href('schemas')}>Cannot read the registry</a>
                ) : (
                  subjects?.[0] !== undefined && <Subjects topic={topic} subjects={subjects} />
                ),
              }}
            />
            <Tabs
              label="About the topic"
              tabs={TABS}
              value={tab}
              onChange={(next) => setParams({ tab: next, setting: undefined })}
            />
            {tab === 'partitions' && (
              <Table
                label="Partitions"
                columns={partitionColumns(topic)}
                rows={partitions}
                keyOf={({ partition }) => String(partition)}
                sortParam="sortPartitions"
                maxRows={MAX_ROWS}
              />
            )}
            {tab === 'partitions' && partitions.length < summary.partitions && (
              <p class="muted">These are the first {formatNumber(partitions.length)} partitions.</p>
            )}
            {tab === 'groups' && <Groups topic={topic} read={readers} />}
            {tab === 'settings' && <Settings topic={topic} />}
          </>
        )}
      </Loaded>
      {read.error instanceof RequestError && read.error.status === 404 && (
        <p class="muted">Check the name. The topic appears here as soon as someone creates it.</p>
      )}
    </Detail>
  );
}

const Subjects = ({ topic, subjects }: { topic: string; subjects: readonly string[] }) => (
  <span class="row">
    {subjects.slice(0, MAX_SUBJECTS).map((subject) => (
      <SubjectLink key={subject} subject={subject} />
    ))}
    {subjects.length > MAX_SUBJECTS && (
      <a href={href('schemas', { search: `${topic}-` })}>
        and {formatNumber(subjects.length - MAX_SUBJECTS)} more
      </a>
    )}
  </span>
);

function InSync({ partition: { leader, isr, replicas } }: { partition: Partition }) {
  const missing = replicas.filter((id) => !isr.includes(id));
  if (leader < 0) return <Badge tone="danger">offline</Badge>;
  return (
    <span class="cell">
      {replicas.filter((id) => isr.includes(id)).join(', ')}
      {missing.length > 0 && <Badge tone="warning">lacks node {missing.join(', ')}</Badge>}
    </span>
  );
}

const partitionColumns = (topic: string): Column<Partition>[] => [
  {
    title: 'Partition',
    width: 76,
    cell: ({ partition }) => (
      <a
        class="partition-link"
        href={href('messages', { topic, partition })}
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
    cell: ({ leader }) => (leader < 0 ? 'none' : leader),
    sortBy: ({ leader }) => leader,
  },
  { title: 'Replicas', width: 76, isOptional: true, cell: ({ replicas }) => replicas.join(', ') },
  { title: 'In sync', minWidth: 124, cell: (one) => <InSync partition={one} /> },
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
    sortBy: behind,
  },
];

const Groups = ({ topic, read }: { topic: string; read: Read<Readers> }) => (
  <Loaded read={read}>
    {({ byTopic, isComplete }) => (
      <>
        {!isComplete && (
          <Notice tone="warning">Some groups could not be read, and may be missing here.</Notice>
        )}
        <Table
          label="Groups"
          columns={READER_COLUMNS}
          rows={byTopic.get(topic) ?? []}
          keyOf={({ group }) => group}
          onOpen={({ group }) => go(href('groups', { group }))}
          sortParam="sortGroups"
          maxRows={MAX_ROWS}
          empty="No group subscribes to this topic or has an offset in it."
        />
      </>
    )}
  </Loaded>
);

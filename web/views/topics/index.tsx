/** The Topics view: the list, and beside it one topic or the form for a new one. */
import './topics.css';
import { useMemo } from 'preact/hooks';
import { formatBytes, formatNumber, plural } from '../../lib/format';
import { isNetworkError } from '../../lib/hooks';
import { info } from '../../lib/info';
import { hrefWith, param, setParams } from '../../lib/route';
import {
  Amount,
  Badge,
  Button,
  Bytes,
  Checkbox,
  Code,
  type Column,
  Empty,
  IfWritable,
  Loaded,
  NameLink,
  None,
  Notice,
  Num,
  ottlaCommand,
  Page,
  Search,
  Sparkline,
  Table,
  Unknown,
} from '../../ui';
import { behind, type Readers, type Topic, useReaders, useTopics } from './data';
import { TopicDetail } from './detail';
import { CreateTopic } from './forms';
import { Health, Messages, Rate } from './stats';

/** The parameters that open a topic, and close what belonged to the one before. */
const opening = (topic: string | undefined) => ({ topic, do: undefined, setting: undefined });
const startCreating = () => setParams({ ...opening(undefined), do: 'create' });
const hasProblems = ({ offline, underReplicated }: Topic) => offline + underReplicated > 0;

export default function Topics() {
  const read = useTopics();
  const readers = useReaders(undefined, read.everyMs);
  const [topic, search = ''] = [param('topic'), param('search')];
  const [showsInternal, onlyProblems] = [
    param('internal') === 'true',
    param('withProblems') === 'true',
  ];
  const all = read.data?.topics ?? [];
  const offered = all.filter(({ isInternal }) => showsInternal || !isInternal);
  const withProblems = all.filter(hasProblems);
  const rows = useMemo(() => {
    const wanted = search.trim().toLowerCase();
    return (onlyProblems ? withProblems : offered).filter((one) =>
      one.topic.toLowerCase().includes(wanted),
    );
    // The order can depend on the lag.
  }, [read.data, readers.data, search, showsInternal, onlyProblems]);
  const close = () => setParams(opening(undefined));
  const isCreating = param('do') === 'create' && !info().isReadOnly;

  const toolbar = (
    <>
      <Search
        label="Search topics"
        value={search}
        onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
        onEnter={() => rows[0] && setParams(opening(rows[0].topic))}
      />
      <Checkbox
        label="Internal topics"
        value={showsInternal}
        onChange={(internal) => setParams({ internal })}
      />
      {(withProblems.length > 0 || onlyProblems) && (
        <Checkbox
          label={`Only with problems (${formatNumber(withProblems.length)})`}
          value={onlyProblems}
          onChange={(withProblems) => setParams({ withProblems })}
        />
      )}
      <span class="spacer" />
      <IfWritable>
        <Button icon="plus" onClick={startCreating}>
          New topic
        </Button>
      </IfWritable>
    </>
  );
  const detail = isCreating ? (
    <CreateTopic onClose={close} onCreated={(name) => setParams(opening(name))} />
  ) : (
    topic !== undefined && (
      <TopicDetail
        key={topic}
        topic={topic}
        listed={all.find((one) => one.topic === topic)}
        onClose={close}
      />
    )
  );
  const footer = rows.length > 0 && (
    <>
      <span>{plural(rows.length, 'topic')}</span>
      <span>
        {plural(
          rows.reduce((sum, one) => sum + one.partitions, 0),
          'partition',
        )}
      </span>
      {readers.error && !isNetworkError(readers.error) && (
        <span>The lag is not current: {readers.error.message}</span>
      )}
      {readers.data?.isComplete === false && <span>The lag of some groups is missing.</span>}
    </>
  );
  return (
    <Page title="Topics" toolbar={toolbar} detail={detail} footer={footer}>
      <Loaded read={read}>
        {({ failures }) => (
          <>
            {failures.map(({ nodeId, error }) => (
              <Notice key={nodeId} tone="warning">
                <strong>Statistics from node {nodeId} are missing.</strong> {error}
              </Notice>
            ))}
            {offered.length === 0 && !onlyProblems ? (
              <NoTopics />
            ) : (
              <Table
                label="Topics"
                columns={columnsFor(readers.data, all[0]?.counted.countedBy !== null)}
                rows={rows}
                keyOf={(one) => one.topic}
                selected={topic}
                onOpen={(one) => setParams(opening(one.topic))}
                sortParam="sort"
                empty={`None of the ${plural(offered.length, 'topic')} matches the search.`}
              />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

const NoTopics = () => (
  <Empty title="No topics yet">
    <p>Point a client at this address:</p>
    <Code text={info().bootstrapServers} label="Copy the address" />
    <p>Or create a topic and write to it from a terminal:</p>
    <Code
      label="Copy the commands"
      text={[
        ['topics', 'create', 'orders'],
        ['produce', 'orders', 'hello'],
      ]
        .map((args) => `npx ${ottlaCommand(args)}`)
        .join('\n')}
    />
  </Empty>
);

function columnsFor(readers: Readers | undefined, hasTraffic: boolean): (Column<Topic> | false)[] {
  const worstOf = ({ topic }: Topic) => readers?.byTopic.get(topic)?.[0];
  const numeric = { isNumber: true, isOptional: true };
  const bytesColumn = (title: string, name: 'bytesIn' | 'bytesOut'): Column<Topic> => ({
    ...numeric,
    title,
    width: 110,
    cell: ({ rates }) => <Rate value={rates[name]} format={formatBytes} />,
    sortBy: ({ rates }) => rates[name] ?? null,
  });
  return [
    {
      title: 'Topic',
      minWidth: 240,
      cell: (one) => (
        <span class="cell">
          <NameLink text={one.topic} to={hrefWith(opening(one.topic))} />
          {one.isInternal && <Badge>internal</Badge>}
          <Health {...one} />
        </span>
      ),
      sortBy: ({ topic }) => topic,
    },
    {
      title: 'Messages',
      hint: 'The record count of a small topic, or the number of offsets of a large one',
      width: 150,
      isNumber: true,
      cell: (topic) => <Messages {...topic} />,
      sortBy: ({ messages, offsets }) => messages ?? offsets,
    },
    {
      ...numeric,
      title: 'Unread',
      hint: 'The unread records of the group that is furthest behind',
      width: 170,
      cell(one) {
        const worst = worstOf(one);
        if (worst === undefined) return readers?.isComplete ? <None /> : readers && <Unknown />;
        return (
          <span class="cell">
            <Sparkline points={readers?.trends.get(one.topic)} />
            <Amount value={worst.unread} />
          </span>
        );
      },
      sortBy(one) {
        const worst = worstOf(one);
        return worst ? behind(worst) : null;
      },
    },
    {
      ...numeric,
      title: 'Rate',
      hint: `New ${hasTraffic ? 'messages' : 'offsets'} per second`,
      width: 136,
      cell: ({ rates, trend }) => (
        <span class="cell">
          <Sparkline points={trend} />
          <Rate value={rates.messagesIn} />
        </span>
      ),
      sortBy: ({ rates }) => rates.messagesIn ?? null,
    },
    {
      ...numeric,
      title: 'Size',
      hint: 'Excludes the replicas on followers',
      width: 96,
      cell: ({ bytes }) => <Bytes value={bytes} />,
      sortBy: ({ bytes }) => bytes,
    },
    {
      ...numeric,
      title: 'Partitions',
      width: 96,
      cell: ({ partitions }) => <Num value={partitions} />,
      sortBy: ({ partitions }) => partitions,
    },
    {
      ...numeric,
      title: 'Replicas',
      width: 88,
      cell: ({ replicas }) => <Num value={replicas} />,
      sortBy: ({ replicas }) => replicas,
    },
    hasTraffic && bytesColumn('Written', 'bytesIn'),
    hasTraffic && bytesColumn('Read', 'bytesOut'),
  ];
}

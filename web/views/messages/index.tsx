/** The first page: the latest records of all topics, live. */
import { useState } from 'preact/hooks';
import { formatBytes, formatNumber, plural, visible } from '../../lib/format';
import { isNetworkError, windowWidth } from '../../lib/hooks';
import { info } from '../../lib/info';
import { useRegistry } from '../../lib/registry';
import { href, hrefWith, type Params, param, queryOf, setParams } from '../../lib/route';
import {
  Button,
  Checkbox,
  Code,
  type Column,
  detailWidth,
  Empty,
  ErrorBox,
  IfWritable,
  Loading,
  None,
  Notice,
  Num,
  ottlaCommand,
  Page,
  Table,
  TopicLink,
} from '../../ui';
import { Preview, Schema, Timestamp, Value } from './cells';
import { Chips, ConditionForm, conditionError } from './conditions';
import { type Feed, idOf, type Row, useFeed } from './feed';
import { ExportPane, ImportPane } from './files';
import { Filters, isOldestFirst, turnPage } from './filters';
import { ProducePane } from './produce';
import { isSearch, LIVE, listOf, paramsOf, setList } from './query';
import { RecordPane } from './record';
import './messages.css';

const isLive = (): boolean => (param('from') ?? param('before')) === undefined;
const openPane = (pane: string) => () => setParams({ pane, record: undefined });

export default function Messages() {
  const filter = paramsOf('topic', 'partition', 'internal', 'search', 'where', 'formats');
  const query = { ...filter, ...paramsOf('before', 'from', 'columns') };
  const record = param('record');
  const [isPointedAt, setPointedAt] = useState(false);
  const [edited, setEdited] = useState<string>();
  const list = useFeed(query, isPointedAt || (record !== undefined && param('pane') === undefined));
  const { feed, error, isStopped } = list;
  const { end, failure } = feed;
  const undecoded = (feed.progress?.undecoded.count ?? 0) + feed.undecoded.count;
  const example = feed.progress?.undecoded.example ?? feed.undecoded.example;
  const showNew = (event: MouseEvent) => {
    const body = (event.currentTarget as HTMLElement).parentElement;
    body?.querySelector('table')?.focus();
    body?.querySelector('.table')?.scrollTo(0, 0);
    list.release();
  };
  const topic = onlyTopicOf(feed.rows);
  const pane = paneOf(filter, topic);
  const toolbar = (
    <>
      <Filters />
      <Button icon="filter" onClick={() => setEdited('')}>
        Add filter
      </Button>
      <span class="spacer" />
      <div class="row">
        <Button onClick={openPane('export')}>Export</Button>
        <IfWritable>
          <Button onClick={openPane('import')}>Import</Button>
          <Button kind="primary" icon="plus" onClick={openPane('produce')}>
            Produce
          </Button>
        </IfWritable>
      </div>
    </>
  );
  return (
    <Page title="Messages" toolbar={toolbar} detail={pane} footer={<Footer {...list} />}>
      <Chips onEdit={setEdited} />
      {edited !== undefined && (
        <ConditionForm
          key={edited}
          edited={edited}
          rows={feed.rows}
          onClose={() => setEdited(undefined)}
        />
      )}
      {!isNetworkError(error) && <ErrorBox error={error} />}
      {failure && (
        <Notice tone="warning">
          <strong>This data is stale.</strong> {visible(failure.error)}
        </Notice>
      )}
      {end?.problems && (
        <Notice tone="warning">
          <strong>Cannot read {plural(end.problems.count, 'partition')}.</strong> Partition{' '}
          {end.problems.partition} of <TopicLink topic={end.problems.topic} />:{' '}
          {visible(end.problems.why ?? '')}.
        </Notice>
      )}
      {undecoded > 0 && (
        <Notice tone="warning">
          <strong>The search could not check {plural(undecoded, 'record')}.</strong> The key or the
          value has a schema id, but cannot be decoded.{' '}
          {example && <a href={hrefWith({ record: idOf(example), pane: undefined })}>See why</a>}
        </Notice>
      )}
      {feed.rows.length > 0 ? (
        <div class="records">
          {feed.newCount > 0 && (
            <Button kind="primary" icon="up" onClick={showNew}>
              {formatNumber(feed.newCount)} new
            </Button>
          )}
          <Table
            key={queryOf(query)}
            label="Records"
            rows={isOldestFirst() ? feed.rows.toReversed() : feed.rows}
            columns={columnsOf(feed.rows, Boolean(pane), topic)}
            keyOf={idOf}
            selected={record}
            onOpen={(row) =>
              setParams({ record: idOf(row), pane: undefined }, { replace: record !== undefined })
            }
            onHold={setPointedAt}
          />
        </div>
      ) : end || isStopped ? (
        <Nothing feed={feed} />
      ) : (
        !error && (isSearch() ? <Empty title="Searching…" /> : <Loading />)
      )}
    </Page>
  );
}

/** The topic box names one topic, unless the server has taken its text as a prefix. */
function onlyTopicOf(rows: readonly Row[]): string | undefined {
  const topic = param('topic');
  return topic?.endsWith('*') || rows.some((row) => row.topic !== topic) ? undefined : topic;
}

function paneOf(filter: Params, topic: string | undefined) {
  const pane = param('pane');
  const record = param('record');
  if (pane === 'export') return <ExportPane filter={filter} topic={topic} />;
  if (pane === 'import' && !info().isReadOnly) return <ImportPane topic={topic} />;
  if (pane === 'produce' && !info().isReadOnly) return <ProducePane key={record} topic={topic} />;
  return record && <RecordPane id={record} />;
}

/** What the longest text needs in the font for data, in coarse steps so that it seldom changes. */
function widthFor(lengths: readonly number[], min: number, max: number): number {
  const characters = 4 * Math.ceil(Math.max(0, ...lengths) / 4);
  return Math.min(max, Math.max(min, Math.ceil(7.3 * characters) + 24));
}

/** The columns leave as much as they can to the value. The key outranks the position. */
function columnsOf(
  rows: readonly Row[],
  hasPane: boolean,
  topic: string | undefined,
): (Column<Row> | false)[] {
  const width = windowWidth.value - (hasPane ? detailWidth() : 0);
  const share = Math.max(120, Math.round(0.2 * width));
  const lengths = (of: (row: Row) => string) => rows.map((row) => of(row).length);
  const fields = listOf('columns').map((field, at) => {
    // The space keeps the title of a field apart from those of the other columns.
    const title = `${visible(field.replace(/^value\./, ''))} `;
    return {
      title,
      width: widthFor([title.length, ...lengths(({ fields }) => fields?.[at] ?? '')], 64, share),
      cell: ({ fields }: Row) =>
        fields?.[at] ? <span class="preview">{visible(fields[at])}</span> : <None />,
    };
  });
  const today = new Date(info().nowMs).toDateString();
  const hasDates = rows.some(
    ({ timestamp }) => timestamp !== '-1' && new Date(Number(timestamp)).toDateString() !== today,
  );
  // Bytes take three characters each, after a badge.
  const keyLengths = rows.map(({ key }) =>
    key?.encoding === 'bytes' || key?.decodeError ? 24 : (key?.text.length ?? 0),
  );
  // In the internal topics, the key is the most informative part.
  const hasDecodedKeys = rows.some(({ key }) => key?.isDecoded && !key.schema);
  const schemas = rows.flatMap(({ key, value }) => value?.schema ?? key?.schema ?? []);
  const topicLengths = lengths(({ topic }) => topic);
  const offsetLengths = lengths(({ offset }) => formatNumber(offset));
  const place = (title: string, width: number, name: 'partition' | 'offset') => ({
    title,
    width,
    isNumber: true,
    isMinor: true,
    cell: (row: Row) => <Num value={row[name]} />,
  });
  return [
    topic === undefined && {
      title: 'Topic',
      width: widthFor(topicLengths, 96, share),
      cell: (row) => <TopicLink topic={row.topic} />,
    },
    {
      title: 'Time',
      width: hasDates ? 245 : 150,
      isOptional: true,
      cell: (row) => <Timestamp ms={row.timestamp} isShort />,
    },
    place('Partition', 72, 'partition'),
    place('Offset', widthFor(offsetLengths, 64, 230), 'offset'),
    {
      title: 'Key',
      width: widthFor(keyLengths, 80, hasDecodedKeys && !hasPane ? 2.5 * share : share),
      isOptional: true,
      cell: (row) =>
        row.kind === 'record' && (
          <span class="cell">{row.key ? <Preview of={row.key} /> : <None />}</span>
        ),
    },
    schemas.length > 0 &&
      !hasPane && {
        title: 'Schema',
        width: widthFor(
          schemas.map(({ subject = '' }) => subject.length + 4),
          96,
          share,
        ),
        isOptional: true,
        cell: (row) => <Schema row={row} />,
      },
    ...fields,
    { title: 'Value', minWidth: 200, cell: (row) => <Value row={row} /> },
  ];
}

/** What the page has read, for example `offsets 0 to 1,203 of orders, partition 0`. */
function rangeOf({ end, progress }: Feed): string {
  const { range } = end ?? {};
  if (range) {
    const offsets = `offsets ${formatNumber(range.first)} to ${formatNumber(range.last)}`;
    return `${offsets} of ${range.topic}, partition ${range.partition}`;
  }
  const { offsetsRead = 0, offsets = 0 } = progress ?? {};
  const side = param('from') === undefined ? 'newest' : 'first';
  const some = offsetsRead < offsets ? `the ${side} ${formatNumber(offsetsRead)} of ` : '';
  const partition = param('partition') === undefined ? '' : `, partition ${param('partition')}`;
  const from = /:/.test(param('from') ?? param('before') ?? '') ? ' from this position on' : '';
  const topic = param('topic') ?? 'all topics';
  return `${some}${plural(offsets, 'offset')} of ${topic}${partition}${from}`;
}

function Nothing({ feed }: { feed: Feed }) {
  const topic = param('topic');
  const search = param('search');
  const { end } = feed;
  const isMissing = topic !== undefined && end?.partitions === 0;
  if (!isMissing && (isSearch() || end === undefined)) {
    return (
      <Empty title="Nothing found">
        <p>
          Nothing found in {visible(rangeOf(feed))}.{' '}
          {end && isLive() && 'New records that match will appear here.'}
        </p>
        {search && !conditionError(search) && (
          <Button
            icon="filter"
            onClick={() => setList('where', [...listOf('where'), search], { search: undefined })}
          >
            Use this text as a filter
          </Button>
        )}
        {param('where') && (
          <p>
            Filters compare JSON and text. For numbers or MessagePack, first open a record and
            choose its format.
          </p>
        )}
        {!info().hasRegistry && (
          <p>
            To search the fields of Avro and Protobuf,{' '}
            <a href={href('schemas')}>connect a schema registry</a>.
          </p>
        )}
      </Empty>
    );
  }
  if (end?.problems) return null;
  if (end?.older || end?.newer) {
    return (
      <Empty title="No records at this position">
        <Button onClick={() => setParams(LIVE)}>Show the latest records</Button>
      </Empty>
    );
  }
  const missing =
    param('partition') === undefined
      ? 'No topic has this name or starts with it'
      : 'This partition does not exist';
  return (
    <Empty title={isMissing ? missing : 'No records yet'}>
      <p>
        {isLive() && 'Records appear here as soon as they are written. '}Point your producer at this
        address:
      </p>
      <Code text={info().bootstrapServers} label="Copy the address" />
      <FirstCommand topic={onlyTopicOf([]) ?? 'orders'} />
      <IfWritable>
        <Button icon="plus" onClick={openPane('produce')}>
          Write a record here
        </Button>
      </IfWritable>
    </Empty>
  );
}

/** Plain text can crash the consumers of a topic that has a subject. */
function FirstCommand({ topic }: { topic: string }) {
  const subjects = useRegistry('subjects').data;
  if (info().hasRegistry && subjects === undefined) return null;
  if (subjects?.includes(`${topic}-key`) || subjects?.includes(`${topic}-value`)) {
    return <p>The topic {visible(topic)} has a schema, so use a serializer for it.</p>;
  }
  return (
    <>
      <p>Or write one from a terminal:</p>
      <Code text={`npx ${ottlaCommand(['produce', topic, '{"id":1}'])}`} label="Copy the command" />
    </>
  );
}

function Footer({ feed, error, isStopped, stop, restart }: ReturnType<typeof useFeed>) {
  const { rows, progress, end, skipped } = feed;
  const last = rows.at(-1);
  const older = feed.isTrimmed && last ? `row:${idOf(last)}:${last.timestamp}` : end?.older;
  const found = isSearch()
    ? plural(rows.length, 'match', 'matches')
    : plural(rows.length, 'record');
  const read =
    progress &&
    `${formatNumber(progress.offsetsRead)} of ${plural(progress.offsets, 'offset')} ` +
      `(${formatBytes(progress.bytesRead)})`;
  const isRunning = end === undefined && !isStopped && !error;
  const isFollowing = end && isLive() && !error && !feed.failure;
  return (
    <>
      {isFollowing && <span class="live">Live</span>}
      {progress && (
        <span class="number">
          {found}
          {isOldestFirst() && ', oldest first'}
        </span>
      )}
      {isRunning && progress && (
        <progress
          aria-label="Progress of the search"
          max={progress.offsets}
          value={progress.offsetsRead}
        />
      )}
      {read && (isSearch() || !end) && (
        <span class="number">
          {isStopped ? 'Stopped after' : 'Searched'} {read}
        </span>
      )}
      {isRunning && (progress || isSearch()) && <Button onClick={stop}>Stop</Button>}
      {(isStopped || (error && !isNetworkError(error))) && (
        <Button onClick={restart}>Start again</Button>
      )}
      {skipped > 0 && (
        <span
          class="number"
          title="They arrived too fast for the list. Choose Newest to page through all."
        >
          Skipped {plural(skipped, 'record')}
        </span>
      )}
      <span class="spacer" />
      {param('topic') === undefined && (
        <Checkbox
          label="Internal topics"
          value={param('internal') === 'true'}
          onChange={(internal) => setParams({ internal })}
        />
      )}
      {(older || !isLive()) && (
        <span class="cell">
          <Button
            kind="quiet"
            disabled={isLive() || !end}
            onClick={() => turnPage('from', end?.newer)}
          >
            Newer
          </Button>
          <Button kind="quiet" disabled={!older} onClick={() => turnPage('before', older)}>
            Older
          </Button>
        </span>
      )}
    </>
  );
}

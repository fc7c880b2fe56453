/** Takes the place of the record list while it has no rows: says why, and what to do next. */
import { escapeInvisible, formatNumber, pluralize } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { useRegistry } from '../../../lib/registry';
import { buildHref, getParam, setParams } from '../../../lib/route';
import { Button, buildOttlaCommand, Code, Empty, IfWritable, Loading } from '../../../ui';
import { isValidCondition } from '../filters/condition';
import {
  getCursor,
  getListParam,
  getLiteralTopic,
  isLive,
  isSearchActive,
  LIVE_POSITION,
  openPane,
  setListParam,
} from '../query';
import type { Feed } from './feed';
import type { FeedStream } from './use-feed';

const EXAMPLE_TOPIC = 'orders';

/** Explains why the list is empty, unless a notice above the list already gives the reason. */
export function EmptyList({ stream }: { stream: FeedStream }) {
  const { feed, error, isStopped } = stream;
  // The server sends `end` once it has read the whole page.
  const { end } = feed;
  if (end === undefined) {
    if (isStopped) return <NoMatches feed={feed} />;
    if (error) return null;
    return isSearchActive() ? <Empty title="Searching…" /> : <Loading />;
  }

  const selectionExists = getParam('topic') === undefined || end.partitions > 0;
  if (selectionExists && isSearchActive()) return <NoMatches feed={feed} />;
  if (end.problems) return null;
  const hasOtherPages = Boolean(end.older || end.newer);
  if (hasOtherPages) return <NoRecordsAtPosition />;
  if (selectionExists) return <HowToProduce title="No records yet" />;
  if (getParam('partition') !== undefined) {
    return <HowToProduce title="This partition does not exist" />;
  }
  return <HowToProduce title="No topic has this name or starts with it" />;
}

function NoMatches({ feed }: { feed: Feed }) {
  const searchText = getParam('search') ?? '';
  const convertSearchToFilter = () =>
    setListParam('where', [...getListParam('where'), searchText], { search: undefined });

  return (
    <Empty title="Nothing found">
      <p>
        Nothing found in {escapeInvisible(describeSearchedRange(feed))}.{' '}
        {feed.end && isLive() && 'New records that match will appear here.'}
      </p>
      {isValidCondition(searchText) && (
        <Button icon="filter" onClick={convertSearchToFilter}>
          Use this text as a filter
        </Button>
      )}
      {getParam('where') && (
        <p>
          Filters compare JSON and text. For numbers or MessagePack, first open a record and choose
          its format.
        </p>
      )}
      {!getServerInfo().hasRegistry && (
        <p>
          To search the fields of Avro and Protobuf,{' '}
          <a href={buildHref('schemas')}>connect a schema registry</a>.
        </p>
      )}
    </Empty>
  );
}

/** Describes what the search has read, for example `offsets 0 to 1,203 of orders, partition 0`. */
function describeSearchedRange(feed: Feed): string {
  if (feed.end?.range) {
    const { first, last, topic, partition } = feed.end.range;
    const offsets = `${formatNumber(first)} to ${formatNumber(last)}`;
    return `offsets ${offsets} of ${topic}, partition ${partition}`;
  }

  const range = `${describeOffsetCount(feed)} of ${describeSelection()}`;
  const cursor = getCursor();
  const startsMidLog = cursor !== undefined && cursor !== 'earliest' && cursor !== 'latest';
  return startsMidLog ? `${range} from this position on` : range;
}

function describeOffsetCount({ progress }: Feed): string {
  const { offsetsRead = 0, offsets = 0 } = progress ?? {};
  const total = pluralize(offsets, 'offset');
  if (offsetsRead >= offsets) return total;
  if (getParam('from') === undefined) return `the newest ${formatNumber(offsetsRead)} of ${total}`;
  return `the first ${formatNumber(offsetsRead)} of ${total}`;
}

function describeSelection(): string {
  const topics = getParam('topic') ?? 'all topics';
  const partition = getParam('partition');
  return partition === undefined ? topics : `${topics}, partition ${partition}`;
}

function NoRecordsAtPosition() {
  return (
    <Empty title="No records at this position">
      <Button onClick={() => setParams(LIVE_POSITION)}>Show the latest records</Button>
    </Empty>
  );
}

function HowToProduce({ title }: { title: string }) {
  return (
    <Empty title={title}>
      <p>
        {isLive() && 'Records appear here as soon as they are written. '}Point your producer at this
        address:
      </p>
      <Code text={getServerInfo().bootstrapServers} label="Copy the address" />
      <ExampleCommand topic={getLiteralTopic() ?? EXAMPLE_TOPIC} />
      <IfWritable>
        <Button icon="plus" onClick={() => openPane('produce')}>
          Write a record here
        </Button>
      </IfWritable>
    </Empty>
  );
}

/** Suggests a command, unless the topic may have a schema: plain text could crash its consumers. */
function ExampleCommand({ topic }: { topic: string }) {
  const subjects = useRegistry('subjects').data;
  if (getServerInfo().hasRegistry && subjects === undefined) return null;
  if (subjects?.includes(`${topic}-key`) || subjects?.includes(`${topic}-value`)) {
    return <p>The topic {escapeInvisible(topic)} has a schema, so use a serializer for it.</p>;
  }

  const command = buildOttlaCommand(['produce', topic, '{"id":1}']);
  return (
    <>
      <p>Or write one from a terminal:</p>
      <Code text={`npx --no-install ${command}`} label="Copy the command" />
    </>
  );
}

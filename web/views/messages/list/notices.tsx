/** The notices above the record list, which say why it may be incomplete. */
import { escapeInvisible, pluralize } from '../../../lib/format';
import { isNetworkError } from '../../../lib/hooks';
import { buildHrefWith } from '../../../lib/route';
import { ErrorBox, Notice, StaleNotice, TopicLink } from '../../../ui';
import { formatRecordId } from '../record-id';
import type { Feed } from './feed';
import type { FeedStream } from './use-feed';

/** Shows all current problems of the stream, except network errors, which the shell reports. */
export function ListNotices({ stream }: { stream: FeedStream }) {
  const { feed, error } = stream;
  return (
    <>
      {!isNetworkError(error) && <ErrorBox error={error} />}
      {feed.failureMessage !== undefined && <StaleNotice reason={feed.failureMessage} />}
      <UnreadablePartitionsNotice feed={feed} />
      <UndecodedRecordsNotice feed={feed} />
    </>
  );
}

function UnreadablePartitionsNotice({ feed }: { feed: Feed }) {
  const problems = feed.end?.problems;
  if (!problems) return null;

  // The server counts all such partitions, and describes one of them.
  const { count, topic, partition, why: reason = '' } = problems;
  return (
    <Notice tone="warning">
      <strong>Cannot read {pluralize(count, 'partition')}.</strong> Partition {partition} of{' '}
      <TopicLink topic={topic} />: {escapeInvisible(reason)}.
    </Notice>
  );
}

function UndecodedRecordsNotice({ feed }: { feed: Feed }) {
  const pageUndecoded = feed.progress?.undecoded;
  const count = (pageUndecoded?.count ?? 0) + feed.liveUndecoded.count;
  if (count === 0) return null;

  const example = pageUndecoded?.example ?? feed.liveUndecoded.example;
  const exampleLink =
    example && buildHrefWith({ record: formatRecordId(example), pane: undefined });
  return (
    <Notice tone="warning">
      <strong>The search could not check {pluralize(count, 'record')}.</strong> The key or the value
      has a schema id, but cannot be decoded. {exampleLink && <a href={exampleLink}>See why</a>}
    </Notice>
  );
}

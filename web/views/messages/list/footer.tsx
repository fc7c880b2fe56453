/** The status line below the record list of the Messages view. */
import { formatBytes, formatNumber, pluralize } from '../../../lib/format';
import { isNetworkError } from '../../../lib/hooks';
import { getParam, isFlagSet, setParams } from '../../../lib/route';
import { Button, Checkbox } from '../../../ui';
import { isLive, isOldestFirst, isSearchActive, turnPage } from '../query';
import { formatRecordId } from '../record-id';
import type { ProgressLine } from '../types';
import type { Feed } from './feed';
import type { FeedStream } from './use-feed';

/** Shows the number of rows, the progress of a search, and the buttons that turn pages. */
export function ListFooter({ stream }: { stream: FeedStream }) {
  const { feed, error } = stream;
  const isHealthy = error === undefined && feed.failureMessage === undefined;
  const isFollowing = isLive() && feed.end !== undefined && isHealthy;
  return (
    <>
      {isFollowing && <span class="live">Live</span>}
      {feed.progress && <RowCount count={feed.rows.length} />}
      <SearchStatus stream={stream} />
      {feed.skippedCount > 0 && (
        <span
          class="number"
          title="They arrived too fast for the list. Choose Newest to page through all."
        >
          Skipped {pluralize(feed.skippedCount, 'record')}
        </span>
      )}
      <span class="spacer" />
      {getParam('topic') === undefined && (
        <Checkbox
          label="Internal topics"
          value={isFlagSet('internal')}
          onChange={(isChecked) => setParams({ internal: isChecked })}
        />
      )}
      <PageButtons feed={feed} />
    </>
  );
}

function RowCount({ count }: { count: number }) {
  return (
    <span class="number">
      {isSearchActive() ? pluralize(count, 'match', 'matches') : pluralize(count, 'record')}
      {isOldestFirst() && ', oldest first'}
    </span>
  );
}

function SearchStatus({ stream }: { stream: FeedStream }) {
  const { feed, error, isStopped } = stream;
  const { progress } = feed;
  const isComplete = feed.end !== undefined;
  const isRunning = !isComplete && !isStopped && error === undefined;
  const showsAmountRead = isSearchActive() || !isComplete;
  const canStop = isRunning && (progress !== undefined || isSearchActive());
  // After a network error, the stream reconnects by itself.
  const canRestart = isStopped || (error !== undefined && !isNetworkError(error));

  return (
    <>
      {progress && isRunning && (
        <progress
          aria-label="Progress of the search"
          max={progress.offsets}
          value={progress.offsetsRead}
        />
      )}
      {progress && showsAmountRead && (
        <span class="number">
          {isStopped ? 'Stopped after' : 'Searched'} {formatAmountRead(progress)}
        </span>
      )}
      {canStop && <Button onClick={stream.stop}>Stop</Button>}
      {canRestart && <Button onClick={stream.restart}>Start again</Button>}
    </>
  );
}

function formatAmountRead({ offsetsRead, offsets, bytesRead }: ProgressLine): string {
  const size = formatBytes(bytesRead);
  return `${formatNumber(offsetsRead)} of ${pluralize(offsets, 'offset')} (${size})`;
}

function PageButtons({ feed }: { feed: Feed }) {
  const olderCursor = getOlderCursor(feed);
  // The newest page has no such cursor, and Newer then returns to the live list.
  const newerCursor = feed.end?.newer ?? undefined;
  if (isLive() && !olderCursor) return null;
  return (
    <span class="cell">
      <Button
        kind="quiet"
        disabled={isLive() || !feed.end}
        onClick={() => turnPage('from', newerCursor)}
      >
        Newer
      </Button>
      <Button kind="quiet" disabled={!olderCursor} onClick={() => turnPage('before', olderCursor)}>
        Older
      </Button>
    </span>
  );
}

/** Returns the cursor of the next older page, or undefined if no older page is known. */
function getOlderCursor({ rows, isTrimmed, end }: Feed): string | undefined {
  const oldestRow = rows.at(-1);
  // The server's cursor would skip the rows that the live list has dropped to make room.
  if (isTrimmed && oldestRow) return `row:${formatRecordId(oldestRow)}:${oldestRow.timestamp}`;
  return end?.older ?? undefined;
}

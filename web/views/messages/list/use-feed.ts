/** Connects the record list to the server's stream, and lets the user pause, stop or restart it. */
import { useEffect, useState } from 'preact/hooks';
import { useStream } from '../../../lib/hooks';
import { formatQuery, type Params } from '../../../lib/route';
import type { StreamLine } from '../types';
import { applyLine, EMPTY_FEED, type Feed, flushPendingRows } from './feed';

/** The state of the record list, with the controls of the connection that fills it. */
export interface FeedStream {
  readonly feed: Feed;
  /** Why the last connection failed. */
  readonly error: Error | undefined;
  /** Whether the user has stopped the search. */
  readonly isStopped: boolean;
  /** Shows the rows that have arrived while the list was paused. */
  readonly showPendingRows: () => void;
  /** Ends a search, and keeps what it has found. */
  readonly stop: () => void;
  /** Clears the list and reads it again, after `stop` or an error. */
  readonly restart: () => void;
}

interface FeedState {
  /** The query that this state belongs to. */
  readonly queryString: string;
  readonly feed: Feed;
  readonly isStopped: boolean;
}

/** Streams the records that `query` selects. While `isPaused`, new records stay pending. */
export function useFeed(query: Params, { isPaused }: { isPaused: boolean }): FeedStream {
  const queryString = formatQuery(query);
  const initialState: FeedState = { queryString, feed: EMPTY_FEED, isStopped: false };
  const [storedState, setState] = useState(initialState);
  // Resetting in an effect would show the rows of the previous query for one more render.
  const resetIfQueryChanged = (candidate: FeedState) =>
    candidate.queryString === queryString ? candidate : initialState;
  const state = resetIfQueryChanged(storedState);

  const updateFeed = (update: (feed: Feed) => Feed) =>
    setState((previousState) => {
      const currentState = resetIfQueryChanged(previousState);
      return { ...currentState, feed: update(currentState.feed) };
    });
  const showPendingRows = () => updateFeed(flushPendingRows);

  const pageOrder = query.from === undefined ? 'newest-first' : 'oldest-first';
  const handleLines = (lines: StreamLine[]) =>
    updateFeed((previousFeed) => {
      let feed = previousFeed;
      for (const line of lines) feed = applyLine(feed, line, pageOrder);
      // An empty list has no rows that could move, so it never needs to pause.
      return isPaused && feed.rows.length > 0 ? feed : flushPendingRows(feed);
    });
  const connection = useStream(state.isStopped ? undefined : '/messages', query, handleLines);

  useEffect(() => {
    if (!isPaused) showPendingRows();
  }, [isPaused]);

  return {
    feed: state.feed,
    error: connection.error,
    isStopped: state.isStopped,
    showPendingRows,
    stop: () => setState({ ...state, isStopped: true }),
    restart() {
      setState(initialState);
      connection.restart();
    },
  };
}

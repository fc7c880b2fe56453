/** Turns the lines of the stream into the list of records. */
import { useEffect, useState } from 'preact/hooks';
import type { messages } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { useStream } from '../../lib/hooks';
import { type Params, queryOf } from '../../lib/route';

type Line = ResponseOf<typeof messages>;
type LineOf<Kind> = Extract<Line, { kind: Kind }>;
export type Row = LineOf<'progress'>['rows'][number];

export interface Feed {
  /** Newest first. */
  readonly rows: readonly Row[];
  /** New rows that wait while the list is paused, and how many have arrived in that time. */
  readonly waiting: readonly Row[];
  readonly newCount: number;
  readonly skipped: number;
  /** Of the records that came after `progress`. */
  readonly undecoded: LineOf<'live'>['undecoded'];
  /** Whether the oldest rows were dropped to make room. */
  readonly isTrimmed: boolean;
  /** The rows are from an earlier connection. They stay until the new one has its own. */
  readonly isStale?: boolean;
  readonly progress?: LineOf<'progress'>;
  readonly end?: LineOf<'end'>;
  readonly failure?: LineOf<'failed'> | undefined;
}

const MAX_ROWS = 1000;
const EMPTY: Feed = {
  rows: [],
  waiting: [],
  newCount: 0,
  skipped: 0,
  undecoded: { count: 0 },
  isTrimmed: false,
};

export const idOf = (row: Pick<Row, 'topic' | 'partition' | 'offset'>): string =>
  `${row.topic}:${row.partition}:${row.offset}`;

function withLine(feed: Feed, line: Line, isForward: boolean): Feed {
  if (line.kind === 'start') return { ...feed, isStale: true };
  if (line.kind === 'failed') return { ...feed, failure: line };
  if (line.kind === 'end') return { ...feed, end: line };
  if (line.kind === 'progress') {
    const base = feed.isStale ? EMPTY : feed;
    const rows = isForward
      ? [...line.rows.toReversed(), ...base.rows]
      : [...base.rows, ...line.rows];
    return { ...base, rows, progress: line };
  }
  const gone = new Set(line.gone);
  const ended = new Map(line.ended.map(({ name, crc, outcome }) => [`${name} ${crc}`, outcome]));
  const updated = (rows: readonly Row[]): Row[] =>
    rows.flatMap((row) => {
      const name = `${row.topic}-${row.partition}`;
      const { transaction } = row;
      if (gone.has(name)) return [];
      const outcome = ended.get(`${name} ${row.crc}`);
      return outcome && transaction ? { ...row, transaction: { ...transaction, outcome } } : row;
    });
  const waiting = updated(feed.waiting);
  const { partitions, problems } = line;
  return {
    ...feed,
    rows: updated(feed.rows),
    waiting: [...line.rows, ...waiting].slice(0, MAX_ROWS + 1),
    newCount: (waiting.length === 0 ? 0 : feed.newCount) + line.rows.length,
    skipped: feed.skipped + line.skipped,
    undecoded: {
      ...feed.undecoded,
      ...line.undecoded,
      count: feed.undecoded.count + line.undecoded.count,
    },
    failure: undefined,
    ...(feed.end && { end: { ...feed.end, partitions, problems } }),
  };
}

function released(feed: Feed): Feed {
  if (feed.waiting.length === 0) return feed;
  // A partition that failed during the first page is read again.
  const ids = new Set(feed.waiting.map(idOf));
  const all = [...feed.waiting, ...feed.rows.filter((row) => !ids.has(idOf(row)))];
  const isTrimmed = feed.isTrimmed || all.length > MAX_ROWS;
  return { ...feed, rows: all.slice(0, MAX_ROWS), waiting: [], newCount: 0, isTrimmed };
}

/** While `isHeld`, new rows wait for `release`. `stop` ends a search, and keeps what it found. */
export function useFeed(query: Params, isHeld: boolean) {
  const key = queryOf(query);
  const [state, setState] = useState({ key, feed: EMPTY, isStopped: false });
  const own = state.key === key ? state : { key, feed: EMPTY, isStopped: false };
  const change = (how: (feed: Feed) => Feed) =>
    setState((old) => ({
      ...(old.key === key ? old : own),
      feed: how(old.key === key ? old.feed : EMPTY),
    }));
  const stream = useStream<Line>(own.isStopped ? undefined : '/messages', query, {
    onLines: (lines) =>
      change((old) => {
        const feed = lines.reduce(
          (one, line) => withLine(one, line, query.from !== undefined),
          old,
        );
        return isHeld && feed.rows.length > 0 ? feed : released(feed);
      }),
  });
  useEffect(() => {
    if (!isHeld) change(released);
  }, [isHeld]);
  return {
    feed: own.feed,
    error: stream.error,
    isStopped: own.isStopped,
    release: () => change(released),
    stop: () => setState({ ...own, isStopped: true }),
    restart() {
      setState({ key, feed: EMPTY, isStopped: false });
      stream.restart();
    },
  };
}

/** Reads the list of topics, and derives rates and trends from successive responses. */
import { useMemo, useRef, useState } from 'preact/hooks';
import type { topicList } from '../../../src/tools/console/topics/list';
import type { topicReaders } from '../../../src/tools/console/topics/readers';
import type { ResponseOf } from '../../lib/api';
import { type Read, useRead } from '../../lib/hooks';
import type { Point } from '../../ui';

type Line = ResponseOf<typeof topicList>;
type ReadersLine = ResponseOf<typeof topicReaders>;
export type Reader = ReadersLine['readers'][number];

/** Per second. Null if it is not known, undefined until the second response. */
type Rate = number | null | undefined;

export type Topic = Line['topics'][number] & {
  readonly rates: Readonly<Record<'messagesIn' | 'bytesIn' | 'bytesOut', Rate>>;
  /** The rate of messages while this view has been open. */
  readonly trend: readonly Point[];
  readonly counted: Pick<Line, 'atMs' | 'countedBy'>;
};

const TREND_POINTS = 30;
/** With more topics, a response is expensive enough to poll less often. */
const MANY_TOPICS = 1000;

export function useTopics() {
  const [everyMs, setEveryMs] = useState(2000);
  const { data: lines, error } = useRead<Line[]>('/topics', {}, everyMs);
  const before = useRef(new Map<string, Topic>());
  const data = useMemo(() => {
    if (lines === undefined) return undefined;
    const topics = lines.flatMap(({ topics, atMs, countedBy }) =>
      topics.map((row) => withRates(row, { atMs, countedBy }, before.current.get(row.topic))),
    );
    before.current = new Map(topics.map((one) => [one.topic, one]));
    setEveryMs(topics.length > MANY_TOPICS ? 6000 : 2000);
    topics.sort((one, other) => (one.topic < other.topic ? -1 : 1));
    return { topics, failures: lines.at(-1)?.failures ?? [] };
  }, [lines]);
  return { data, error, everyMs };
}

function withRates(row: Line['topics'][number], counted: Topic['counted'], old?: Topic): Topic {
  const seconds = (counted.atMs - (old?.counted.atMs ?? 0)) / 1000;
  const rate = (now: number | null | undefined, then: number | null | undefined): Rate => {
    if (now == null) return null;
    if (old === undefined) return undefined;
    // Counters start again with their node, and with a new topic of the same name.
    const isComparable = old.counted.countedBy === counted.countedBy && seconds > 0;
    return isComparable && then != null && now >= then ? (now - then) / seconds : null;
  };
  const rates = {
    messagesIn:
      counted.countedBy === null
        ? rate(row.end, old?.end)
        : rate(row.traffic?.messagesIn, old?.traffic?.messagesIn),
    bytesIn: rate(row.traffic?.bytesIn, old?.traffic?.bytesIn),
    bytesOut: rate(row.traffic?.bytesOut, old?.traffic?.bytesOut),
  };
  const point: Point = [Date.now(), rates.messagesIn ?? null];
  const trend = old === undefined ? [] : [...old.trend.slice(1 - TREND_POINTS), point];
  return { ...row, counted, rates, trend };
}

export interface Readers {
  /** The group that is furthest behind comes first, or one that may be: its lag is unknown. */
  readonly byTopic: ReadonlyMap<string, readonly Reader[]>;
  /** The greatest lag of each topic while this view has been open. */
  readonly trends: ReadonlyMap<string, readonly Point[]>;
  readonly isComplete: boolean;
}

export const behind = ({ unread }: Reader): number | null => unread?.count ?? null;

/** The readers of one topic, or of all. */
export function useReaders(topic: string | undefined, everyMs?: number): Read<Readers> {
  const { data: lines, error } = useRead<ReadersLine[]>('/topics/readers', { topic }, everyMs);
  const before = useRef<Readers['trends']>(new Map());
  const data = useMemo(() => {
    if (lines === undefined) return undefined;
    const all = lines.flatMap(({ readers }) => readers);
    const rank = (reader: Reader) => behind(reader) ?? Number.MAX_SAFE_INTEGER;
    all.sort((reader, other) => rank(other) - rank(reader));
    const byTopic = Map.groupBy(all, (one) => one.topic);
    const trends = new Map<string, Point[]>();
    for (const [name, [worst]] of byTopic) {
      const earlier = before.current.get(name)?.slice(1 - TREND_POINTS) ?? [];
      trends.set(name, [...earlier, [Date.now(), worst ? behind(worst) : null]]);
    }
    before.current = trends;
    return { byTopic, trends, isComplete: lines.every(({ isComplete }) => isComplete) };
  }, [lines]);
  return { data, error };
}

/**
 * The hooks that poll topics and the groups that read them. The server sends only current values,
 * so the hooks derive rates and trends from successive responses. A response arrives in chunks.
 */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { topicList } from '../../../src/tools/console/topics/list';
import type { topicReaders } from '../../../src/tools/console/topics/readers';
import type { ResponseOf } from '../../lib/api';
import { type ReadState, useRead } from '../../lib/hooks';
import type { Point } from '../../ui';

type TopicsChunk = ResponseOf<typeof topicList>;
type ReadersChunk = ResponseOf<typeof topicReaders>;

/** A group that subscribes to a topic or has an offset in it. */
export type Reader = ReadersChunk['readers'][number];

/** A rate is `measuring` until the second response, and `unknown` if it cannot be computed. */
export type RatePerSecond = number | 'measuring' | 'unknown';

/** A topic in one response, with the time of its counters and the nodes that supplied them. */
type Sample = TopicsChunk['topics'][number] & Pick<TopicsChunk, 'atMs' | 'countedBy'>;
type Counter = 'messagesIn' | 'bytesIn' | 'bytesOut';

/** A row in the table of topics. */
export interface TopicRow extends Sample {
  readonly rates: Readonly<Record<Counter, RatePerSecond>>;
  /** The most recent message rates. */
  readonly rateTrend: readonly Point[];
}

interface TopicList {
  /** All topics, sorted by name. */
  readonly topics: readonly TopicRow[];
  /** The nodes whose statistics are missing. */
  readonly failures: TopicsChunk['failures'];
}

interface TopicListRead extends ReadState<TopicList> {
  readonly pollIntervalMs: number;
}

/** The groups that read the topics, and how far they are behind. */
export interface Readers {
  /** The readers of each topic by descending lag. Unknown lag counts as the largest. */
  readonly byTopic: ReadonlyMap<string, readonly Reader[]>;
  /** The most recent values of each topic's largest lag. */
  readonly lagTrends: ReadonlyMap<string, readonly Point[]>;
  /** False if the server could not read some groups. */
  readonly isComplete: boolean;
}

const MAX_TREND_POINTS = 30;
const FAST_POLL_INTERVAL_MS = 2000;
const SLOW_POLL_INTERVAL_MS = 6000;
const MAX_TOPICS_FOR_FAST_POLLING = 1000;

/** Polls all topics. A long list is expensive for the broker, so it is polled less often. */
export function useTopics(): TopicListRead {
  const [pollIntervalMs, setPollIntervalMs] = useState(FAST_POLL_INTERVAL_MS);
  const { data: chunks, error } = useRead<TopicsChunk[]>('/topics', {}, pollIntervalMs);
  const list = useAccumulated(chunks, buildTopicList);

  const isLongList = list !== undefined && list.topics.length > MAX_TOPICS_FOR_FAST_POLLING;
  useEffect(() => {
    setPollIntervalMs(isLongList ? SLOW_POLL_INTERVAL_MS : FAST_POLL_INTERVAL_MS);
  }, [isLongList]);

  return { data: list, error, pollIntervalMs };
}

interface ReadersOptions {
  /** Limits the result to this topic. */
  readonly topic?: string;
  readonly pollIntervalMs?: number;
}

/** Polls the groups that read each topic, with their lag. */
export function useReaders({ topic, pollIntervalMs }: ReadersOptions): ReadState<Readers> {
  const { data: chunks, error } = useRead<ReadersChunk[]>(
    '/topics/readers',
    { topic },
    pollIntervalMs,
  );
  const readers = useAccumulated(chunks, buildReaders);
  return { data: readers, error };
}

/** Returns a reader's number of unread records, or null if it is unknown or there is no reader. */
export function getUnreadCount(reader: Reader | undefined): number | null {
  return reader?.unread?.count ?? null;
}

/** Returns a rate for sorting or plotting, where null stands for a missing value. */
export function getRateValue(rate: RatePerSecond): number | null {
  return typeof rate === 'number' ? rate : null;
}

/**
 * Calls `build` once for each response, and passes it the result for the previous response. It uses
 * a memo, because with an effect each response would first render with the old result.
 * `build` must be the same function on each render.
 */
function useAccumulated<Input, Result>(
  response: Input | undefined,
  build: (response: Input, previous: Result | undefined) => Result,
): Result | undefined {
  const lastResult = useRef<Result>(undefined);
  return useMemo(() => {
    if (response === undefined) return undefined;
    lastResult.current = build(response, lastResult.current);
    return lastResult.current;
  }, [response, build]);
}

function buildTopicList(
  chunks: readonly TopicsChunk[],
  previous: TopicList | undefined,
): TopicList {
  const previousByName = new Map(previous?.topics.map((row) => [row.topic, row]));
  const topics = chunks.flatMap(({ topics: rows, atMs, countedBy }) =>
    rows.map((row) => buildTopicRow({ ...row, atMs, countedBy }, previousByName.get(row.topic))),
  );
  // Names are unique, so there are no ties.
  topics.sort((left, right) => (left.topic < right.topic ? -1 : 1));
  // Each chunk repeats the failures of the earlier ones.
  return { topics, failures: chunks.at(-1)?.failures ?? [] };
}

function buildTopicRow(sample: Sample, previous: TopicRow | undefined): TopicRow {
  const rates = {
    messagesIn: computeRate('messagesIn', sample, previous),
    bytesIn: computeRate('bytesIn', sample, previous),
    bytesOut: computeRate('bytesOut', sample, previous),
  };
  const rateTrend =
    previous === undefined ? [] : extendTrend(previous.rateTrend, getRateValue(rates.messagesIn));
  return { ...sample, rates, rateTrend };
}

function computeRate(
  counter: Counter,
  sample: Sample,
  previous: Sample | undefined,
): RatePerSecond {
  const count = readCounter(sample, counter);
  if (count === null) return 'unknown';
  if (previous === undefined) return 'measuring';

  const elapsedSeconds = (sample.atMs - previous.atMs) / 1000;
  const hasSameNodes = sample.countedBy === previous.countedBy;
  if (!hasSameNodes || elapsedSeconds <= 0) return 'unknown';

  const previousCount = readCounter(previous, counter);
  // A counter starts again from 0 when its node restarts, or when the topic is recreated.
  if (previousCount === null || count < previousCount) return 'unknown';
  return (count - previousCount) / elapsedSeconds;
}

function readCounter(sample: Sample, counter: Counter): number | null {
  // Only ottla reports traffic. Otherwise `end`, the sum of the end offsets, is the best estimate.
  if (counter === 'messagesIn' && sample.countedBy === null) return sample.end;
  return sample.traffic?.[counter] ?? null;
}

function buildReaders(chunks: readonly ReadersChunk[], previous: Readers | undefined): Readers {
  const getSortKey = (reader: Reader) => getUnreadCount(reader) ?? Number.MAX_SAFE_INTEGER;
  const readers = chunks.flatMap((chunk) => chunk.readers);
  readers.sort((left, right) => getSortKey(right) - getSortKey(left));
  const byTopic = Map.groupBy(readers, (reader) => reader.topic);

  const lagTrends = new Map<string, Point[]>();
  for (const [topic, [slowestReader]] of byTopic) {
    const previousTrend = previous?.lagTrends.get(topic) ?? [];
    lagTrends.set(topic, extendTrend(previousTrend, getUnreadCount(slowestReader)));
  }
  return { byTopic, lagTrends, isComplete: chunks.every((chunk) => chunk.isComplete) };
}

/** Adds a point at the browser's current time, and drops the oldest one if the trend is full. */
function extendTrend(trend: readonly Point[], value: number | null): Point[] {
  const point: Point = [Date.now(), value];
  return [...trend, point].slice(-MAX_TREND_POINTS);
}

/** The query `rates`: how much went into and out of each topic that the client may describe. */
import type { TopicTotals } from '../reports/inspection';
import type { QueryHandler } from './query';

const MAX_TOPICS = 10_000;

export const rates: QueryHandler<'rates'> = (_query, { session, services }) => {
  const topics: TopicTotals['topics'][number][] = [];
  let isTruncated = false;
  for (const [topic, { messagesIn, bytesIn, bytesOut }] of services.counters.topics) {
    if (!session.isAllowedSilently('describe', { type: 'topic', name: topic })) continue;
    isTruncated = topics.length === MAX_TOPICS;
    if (isTruncated) break;
    topics.push({ topic, messagesIn, bytesIn, bytesOut });
  }
  return { topics, isTruncated };
};

/** Handles the query `rates`. It reports totals, and the caller derives rates from two results. */
import type { TopicTraffic } from '../reports/inspection';
import { canDescribeTopic, type QueryHandler } from './query';

const MAX_TOPICS = 10_000;

/** Reports how much went into and out of each topic that the caller may describe. */
export const reportRates: QueryHandler<'rates'> = (_query, { session, services }) => {
  const topics: TopicTraffic[] = [];
  for (const [topic, { messagesIn, bytesIn, bytesOut }] of services.counters.topics) {
    if (!canDescribeTopic(session, topic)) continue;
    if (topics.length === MAX_TOPICS) return { topics, isTruncated: true };
    topics.push({ topic, messagesIn, bytesIn, bytesOut });
  }
  return { topics, isTruncated: false };
};

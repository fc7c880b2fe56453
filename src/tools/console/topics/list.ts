/** The list of all topics, with their statistics. */
import { groupBy } from '../../../base/group-by';
import { SCHEMAS_TOPIC } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns } from '../../../base/steps';
import type { ClusterClient, ClusterMetadata } from '../../admin/cluster-client';
import { inspectAll } from '../../admin/inspect';
import { ContentsReader, PARTITIONS_PER_TURN } from '../../admin/partition-contents';
import { partitionsInTopic } from '../../admin/partitions';
import { stream } from '../endpoint';
import { failureOf } from '../failures';
import { summaryOf } from './summary';

/** The traffic counters of a topic since its nodes started. */
type Traffic = Record<'messagesIn' | 'bytesIn' | 'bytesOut', number>;
const NO_TRAFFIC: Traffic = { messagesIn: 0, bytesIn: 0, bytesOut: 0 };

/**
 * All topics, in no order. The response has many lines, because one JSON document for thousands of
 * topics would stall the broker. Rates are the differences between two responses with the same
 * `countedBy`.
 */
export const topicList = stream('/topics', async function* ({ client, platform }, { signal }) {
  const counted = await trafficOf(client);
  const countedAtMs = platform.clock.monotonicMs();
  const metadata = await client.metadata(null);
  const reader = new ContentsReader(client);
  for (const topics of linesOf(metadata)) {
    await nextTurn(platform.clock);
    if (signal.aborted) return;
    const contents = await reader.of(topics.flatMap(partitionsInTopic));
    const byTopic = groupBy(contents, ({ topic }) => topic);
    yield {
      /** The nodes whose counters are in `traffic`. Null if the brokers are not ottla. */
      countedBy: counted?.nodeIds.join() ?? null,
      /** When `traffic`, or else `end`, was read. Only differences have a meaning. */
      atMs: counted === undefined ? platform.clock.monotonicMs() : countedAtMs,
      topics: topics.map(({ name, isInternal }) => ({
        topic: name ?? '',
        isInternal: isInternal || name === SCHEMAS_TOPIC,
        ...summaryOf(byTopic.get(name ?? '') ?? []),
        /** Null if it is unknown. Coordinators' writes to internal topics are not counted. */
        traffic: isInternal ? null : (counted?.of(name ?? '') ?? null),
      })),
      failures: Array.from(reader.failures, ([nodeId, error]) => ({ nodeId, ...failureOf(error) })),
    };
  }
});

/** At least one chunk, so that a cluster without topics also has a line. */
function* linesOf({ topics }: ClusterMetadata) {
  let from = 0;
  let partitions = 0;
  for (const [index, topic] of topics.entries()) {
    if (partitions >= PARTITIONS_PER_TURN) {
      yield topics.slice(from, index);
      [from, partitions] = [index, 0];
    }
    partitions += topic.partitions.length;
  }
  yield topics.slice(from);
}

async function trafficOf(client: ClusterClient) {
  const { reports, failures } = await inspectAll(client, { kind: 'rates' });
  if (reports.length === 0) return undefined;
  const sums = new Map<string, Traffic>();
  for (const { report } of reports) {
    await eachInTurns(
      client.platform.clock,
      report.topics,
      ({ topic, messagesIn, bytesIn, bytesOut }) => {
        const sum = sums.get(topic) ?? NO_TRAFFIC;
        sums.set(topic, {
          messagesIn: sum.messagesIn + messagesIn,
          bytesIn: sum.bytesIn + bytesIn,
          bytesOut: sum.bytesOut + bytesOut,
        });
      },
    );
  }
  const isComplete = failures.length === 0 && !reports.some(({ report }) => report.isTruncated);
  return {
    nodeIds: reports.map(({ nodeId }) => nodeId),
    of: (topic: string) => (isComplete ? (sums.get(topic) ?? NO_TRAFFIC) : null),
  };
}

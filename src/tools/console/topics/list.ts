/** The endpoint for the list in the Topics view: all topics with their sizes and their traffic. */
import { groupBy } from '../../../base/group-by';
import { type NodeId, SCHEMAS_TOPIC } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns } from '../../../base/steps';
import type { ClusterClient, ClusterMetadata } from '../../admin/cluster-client';
import { inspectAll } from '../../admin/inspect';
import {
  ContentsReader,
  PARTITIONS_PER_TURN,
  type PartitionContents,
} from '../../admin/partition-contents';
import { toPartitionStates } from '../../admin/partitions';
import { defineStream } from '../endpoint';
import { toFailure } from '../failures';
import { summarizeTopic } from './summary';

/** The traffic counters of a topic since its nodes started. */
type Traffic = Readonly<Record<'messagesIn' | 'bytesIn' | 'bytesOut', number>>;
const NO_TRAFFIC: Traffic = { messagesIn: 0, bytesIn: 0, bytesOut: 0 };

interface ClusterTraffic {
  /** The nodes that reported their counters. */
  readonly nodeIds: readonly NodeId[];
  readonly byTopic: ReadonlyMap<string, Traffic>;
  /** False if a node failed or truncated its report, so that the sums may be too low. */
  readonly isComplete: boolean;
}

type TopicMetadata = ClusterMetadata['topics'][number];

/**
 * Lists all topics, in no order. The response has many lines, because one JSON document for
 * thousands of topics would stall the broker. The page computes rates from the differences between
 * two responses with the same `countedBy`.
 */
export const topicList = defineStream('/topics', async function* (context, { signal }) {
  const { client, platform } = context;
  const traffic = await fetchTraffic(client);
  const trafficReadAtMs = platform.clock.monotonicMs();
  const metadata = await client.fetchMetadata(null);
  const reader = new ContentsReader(client);

  for (const topics of splitIntoChunks(metadata.topics)) {
    await nextTurn(platform.clock);
    if (signal.aborted) return;

    const contents = await reader.read(topics.flatMap(toPartitionStates));
    const contentsByTopic = groupBy(contents, ({ topic }) => topic);
    yield {
      /** The ids of the nodes that reported traffic, as in `1,2`. Null if none did. */
      countedBy: traffic?.nodeIds.join(',') ?? null,
      /**
       * The monotonic time of the traffic counters. If there are none, the page derives rates from
       * the end offsets, and this is the time of those.
       */
      atMs: traffic === undefined ? platform.clock.monotonicMs() : trafficReadAtMs,
      topics: topics.map((topic) => toTopicRow(topic, contentsByTopic, traffic)),
      /** The nodes that have failed so far, including those of earlier lines. */
      failures: Array.from(reader.failures, ([nodeId, error]) => ({ nodeId, ...toFailure(error) })),
    };
  }
});

function toTopicRow(
  { name, isInternal }: TopicMetadata,
  contentsByTopic: ReadonlyMap<string, PartitionContents[]>,
  traffic: ClusterTraffic | undefined,
) {
  // The protocol allows a null name only for a topic that was requested by its id.
  const topic = name ?? '';
  // Nodes do not count what coordinators write to internal topics.
  const isTrafficKnown = !isInternal && traffic?.isComplete === true;
  return {
    topic,
    isInternal: isInternal || topic === SCHEMAS_TOPIC,
    ...summarizeTopic(contentsByTopic.get(topic) ?? []),
    traffic: isTrafficKnown ? (traffic.byTopic.get(topic) ?? NO_TRAFFIC) : null,
  };
}

/** Yields at least one chunk, so that the response for a cluster without topics has a line. */
function* splitIntoChunks(topics: readonly TopicMetadata[]): Generator<TopicMetadata[]> {
  let chunk: TopicMetadata[] = [];
  let partitionCount = 0;
  for (const topic of topics) {
    if (partitionCount >= PARTITIONS_PER_TURN) {
      yield chunk;
      chunk = [];
      partitionCount = 0;
    }
    chunk.push(topic);
    partitionCount += topic.partitions.length;
  }
  yield chunk;
}

/** Adds up the counters of all nodes. Resolves with undefined if no node reports any. */
async function fetchTraffic(client: ClusterClient): Promise<ClusterTraffic | undefined> {
  const { reports, failures } = await inspectAll(client, { kind: 'rates' });
  if (reports.length === 0) return undefined;

  const byTopic = new Map<string, Traffic>();
  for (const { report } of reports) {
    await eachInTurns(client.platform.clock, report.topics, (counters) => {
      const sum = byTopic.get(counters.topic) ?? NO_TRAFFIC;
      byTopic.set(counters.topic, {
        messagesIn: sum.messagesIn + counters.messagesIn,
        bytesIn: sum.bytesIn + counters.bytesIn,
        bytesOut: sum.bytesOut + counters.bytesOut,
      });
    });
  }

  const isComplete = failures.length === 0 && !reports.some(({ report }) => report.isTruncated);
  return { nodeIds: reports.map(({ nodeId }) => nodeId), byTopic, isComplete };
}
